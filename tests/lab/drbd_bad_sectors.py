"""A DRBD pair with single bad sectors."""
import contextlib
import re
from typing import Any

from case import case
from degraded_site import BLOCK, GUEST_SCOPE, MIB, DegradedPair, found
from drbd_fencing import stop_daemon
from drbd_healing import await_notes_removed, break_disk, repair_disk, start_guest, stop_guest
from site_of import LOG, expect, wait_for

BAD = 700


def volumes_on(pair: DegradedPair, host: str) -> list[str]:
    return re.findall(rf"{pair.name}-op\d+", pair.sh(host, "lvs --noheadings -o lv_name"))


def request_fails(pair: DegradedPair, direction: str) -> None:
    status, said = pair.site["a"].try_(f"dd bs={BLOCK} count=1 {direction} 2>&1", limit=120)
    expect(status == 1 and "error" in said, f"the request for the bad sector fails: {status} {said}")


def bad_sector_on_the_last_copy(pair: DegradedPair) -> None:
    pair.create("mirror/x")
    start_guest(pair, "a")
    pair.cut()
    pair.put("a", BAD + 1, "neighbour")
    with pair.writer("a"), pair.bad_block("a", BAD):
        request_fails(pair, f"if={pair.device} of=/dev/null skip={BAD} iflag=direct")
        pair.await_writes("a")
        request_fails(pair, f"if=/dev/zero of={pair.device} seek={BAD} oflag=direct")
        expect(pair.has("a", BAD + 1, "neighbour", pair.device), "the next block is readable")
        pair.site["b"].link(1, True)
        advice = found(pair, "DRBD_BAD_SECTOR", f"sector {BAD * 8} of mirror/x")
        pair.essaim(advice)
        pair.await_writes("a", 20)
        expect("replace" not in str(pair.shown()["problems"]), "nothing advises giving up the last good copy")
        expect(pair.state("b", pair.name)["disk"] == "UpToDate", "no resync has begun on the older copy")
    pair.essaim(advice)
    pair.healthy()
    pair.expect_equal()
    expect(pair.name not in pair.sh("a", "dmsetup ls"), "no mapping is left")
    stop_guest(pair, "a")


def older_copy_is_chosen(pair: DegradedPair) -> None:
    """Nobody has read the second bad sector."""
    pair.create("mirror/y", "2M")
    start_guest(pair, "a")
    pair.put("a", 400, "older")
    pair.cut()
    pair.put("a", 5, "newer")
    with pair.bad_block("a", 100, 400):
        request_fails(pair, f"if={pair.device} of=/dev/null skip=100 iflag=direct")
        wait_for(lambda: f"{pair.name}': cannot connect" in pair.sh("a", f"cat {LOG}"), "the first probe is over")
    with pair.bad_block("a", 400):
        pair.site["b"].link(1, True)
        pair.essaim(found(pair, "DRBD_BAD_SECTOR", "sector 800 "))
        found(pair, "DRBD_BAD_SECTOR", "sector 3200 ")
        stop_guest(pair, "a")
        pair.await_reported_role("a", "Secondary")
        pair.essaim("drbd use-copy mirror/y --node b --confirm mirror/y")
        pair.essaim("drbd connect mirror/y", check=False)
        found(pair, "DRBD_SPLIT_BRAIN")
        expect(pair.state("b", pair.name)["disk"] == "UpToDate" and not pair.has("b", 5, "newer"), "b is untouched")
        pair.site.refused("a", "drbd recover mirror/y --keep b", "sector 3200 ")
    pair.essaim("drbd recover mirror/y --keep b")
    pair.healthy()
    pair.expect_block(400, "older")
    pair.expect_equal()


def replacement_compares_first(pair: DegradedPair) -> None:
    pair.sh("a", "dmesg -c")
    old = pair.backing("b")
    with pair.bad_block("a", BAD):
        pair.site.refused("a", "drbd replace mirror/x --node b --with b", "the copy that would stay has a read error")
        expect(pair.backing("b") == old and pair.state("b", pair.name)["disk"] == "UpToDate", "the old copy serves")
        expect(len(volumes_on(pair, "b")) == 1, "the new volume is removed")
        wait_for(lambda: "Becoming sync target due to disk states" in pair.sh("a", "dmesg"), "a is repaired from b")
    pair.healthy()
    await_notes_removed(pair)


def fail_a_replacement(pair: DegradedPair, target: str) -> None:
    """The old copy is detached, so nothing can be compared first."""
    pair.sh("b", f"drbdadm detach {pair.name}")
    pair.site.refused("a", f"drbd replace {pair.volume} --node b --with {target}", "the old copy is kept")
    found(pair, "DRBD_BAD_SECTOR", pair.volume)
    expect(pair.shown()["outdated"] == [target], "the incomplete copy is outdated")


def failed_replacement_is_resumed(pair: DegradedPair) -> None:
    with pair.bad_block("a", BAD):
        fail_a_replacement(pair, "b")
        expect(len(volumes_on(pair, "b")) == 2, "the old copy is kept")
    pair.essaim(found(pair, "DRBD_OLD_COPY"))
    pair.healthy()
    pair.expect_equal()
    expect(len(volumes_on(pair, "b")) == 1, "the old copy is deleted in the end")


def old_copy_is_revived(pair: DegradedPair) -> None:
    start_guest(pair, "a")
    pair.put("a", BAD, "precious")
    stop_guest(pair, "a")
    with pair.bad_block("a", BAD):
        fail_a_replacement(pair, "c")
        pair.site.refused("a", "drbd use-copy mirror/x --node b", "confirm")
        pair.essaim("drbd use-copy mirror/x --node b --confirm mirror/x")
        start_guest(pair, "b")
        expect(pair.has("b", BAD, "precious", pair.device), "the old copy has the block that a cannot read")
        expect(pair.essaim("storage show mirror")["nodes"] == ["a", "b"], "its host is a node of the storage again")
    wait_for(lambda: not pair.state("c", pair.name), "the abandoned copy is taken down", step=1)
    found(pair, "DRBD_SPLIT_BRAIN")
    stop_guest(pair, "b")
    wait_for(lambda: pair.state("a", pair.name).get("disk") in ("UpToDate", "Consistent", "Outdated", "Inconsistent"),
             "a attaches its disk again", 180, 1)
    pair.essaim("drbd recover mirror/x --keep b")
    pair.healthy()
    pair.expect_equal()
    pair.essaim(found(pair, "DRBD_OLD_COPY"))
    expect(not volumes_on(pair, "c"), "the incomplete copy is deleted")


@case("drbd with a bad sector: only its requests fail, and a replacement keeps the old copy", lasts=240)
def bad_sectors(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    for part in (bad_sector_on_the_last_copy, replacement_compares_first, failed_replacement_is_resumed,
                 old_copy_is_revived, older_copy_is_chosen):
        part(pair)


def last_copy_is_remote(pair: DegradedPair) -> None:
    pair.create("mirror/far")
    start_guest(pair, "a")
    break_disk(pair, "a")
    pair.put("a", BAD + 1, "neighbour")
    wait_for(lambda: pair.shown()["outdated"] == ["a"], "a's copy is outdated", step=1)
    pair.site.refused("a", "storage set mirror --network cluster", "through the connection")
    with pair.bad_block("b", BAD):
        pair.sh("a", f"setsid sh -c 'dd if={pair.device} of=/dev/null bs={BLOCK} skip={BAD} count=1 iflag=direct; "
                     "echo $? >/run/read' </dev/null >/dev/null 2>&1 &")
        pair.await_state("b", disk="Diskless")
        with pair.writer("a"):
            wait_for(lambda: pair.site["a"].try_("grep -q 1 /run/read")[0] == 0, "the read fails", step=1)
            advice = found(pair, "DRBD_BAD_SECTOR", f"sector {BAD * 8} of mirror/far")
            repair_disk(pair, "a")
            pair.essaim(advice)
            pair.await_writes("a", 40)
        expect(pair.state("a", pair.name)["disk"] == "Diskless", "no resync has begun on the older copy")
        expect(pair.has("a", BAD + 1, "neighbour", pair.device), "the next block is readable")
    pair.essaim(advice)
    pair.healthy()
    pair.expect_equal()


def resync_towards_the_guest_fails(pair: DegradedPair) -> None:
    """Only the resync reads the bad sector at first."""
    break_disk(pair, "a")
    pair.put("a", BAD, "remote")
    with pair.bad_block("b", BAD):
        repair_disk(pair, "a")
        advice = found(pair, "DRBD_BAD_SECTOR", f"sector {BAD * 8} of mirror/far")
        with pair.writer("a"):
            pair.await_writes("a", 20)
        status, said = pair.site["a"].try_(  # Only a guest is paused while requests fail.
            f"echo 0 >{GUEST_SCOPE}/cgroup.procs; exec 2>&1; "
            f"! dd if={pair.device} of=/dev/null bs={BLOCK} count=1 skip={BAD} iflag=direct && "
            f"dd if=/dev/zero of={pair.device} bs={BLOCK} count=1 seek=7 oflag=direct conv=fsync", limit=120)
        expect(status == 0, f"the read fails, and a write just after it does not: {said}")
    pair.essaim(advice)
    pair.healthy()
    pair.expect_equal()
    stop_guest(pair, "a")


def bad_sector_at_the_end(pair: DegradedPair) -> None:
    """The comparison of the ends finds it, just after a resync."""
    start_guest(pair, "a")
    pair.cut()
    pair.put("a", 5, "alone")
    stop_guest(pair, "a")
    with pair.bad_block("a", 2040):
        pair.site["b"].link(1, True)
        expect("--node a" in found(pair, "DRBD_DISK_FAILED"), "the doctor names the failed disk")
        wait_for(lambda: "b" not in pair.shown()["outdated"], "the good copy is current", step=1)
    pair.essaim("drbd connect mirror/far")
    pair.healthy()
    pair.expect_block(5, "alone")


@case("drbd outlives a bad sector on the other host, and at the end of a volume", lasts=240)
def remote_bad_sectors(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    for part in (last_copy_is_remote, resync_towards_the_guest_fails, bad_sector_at_the_end):
        part(pair)


def await_failed_resync(pair: DegradedPair) -> None:
    wait_for(lambda: "Inconsistent -> Failed" in pair.sh("a", "dmesg"), "a's disk fails again in its resync")
    pair.await_state("a", disk="Diskless")


def heal(pair: DegradedPair) -> None:
    pair.essaim(f"drbd connect {pair.volume}")
    pair.healthy()
    expect(pair.size("a") == pair.size("b") == 4 * MIB, "the size is unchanged")
    pair.expect_equal()
    stop_guest(pair, "a")


def target_dies_and_the_link_breaks(pair: DegradedPair) -> None:
    pair.create("mirror/dying", "4M")
    start_guest(pair, "a")
    pair.sh("a", "dmesg -c")
    with pair.bad_block("a", BAD):
        pair.put("a", BAD, "remote")
        await_failed_resync(pair)
    break_disk(pair, "a")
    wait_for(lambda: "receiver updated UUIDs" in pair.sh("a", "dmesg").partition("Inconsistent -> Failed")[2],
             "b announces its generation")
    pair.cut()
    pair.begin_write("a", "waited")
    pair.site["b"].link(1, True)
    pair.await_write("a")
    repair_disk(pair, "a")
    heal(pair)


def link_breaks_before_the_announcement(pair: DegradedPair) -> None:
    pair.create("mirror/quick", "4M")
    start_guest(pair, "a")
    with pair.bad_block("a", BAD):
        pair.put("a", BAD, "remote")
        pair.await_outdated("a")
        stop_daemon(pair, "b")
        pair.sh("a", "dmesg -c")
        await_failed_resync(pair)
        pair.cut()
        pair.begin_write("a", "waited")
        pair.site["b"].link(1, True)
        wait_for(lambda: "Can only connect to data" in pair.sh("a", "dmesg"), "DRBD refuses the connection")
        pair.site.start_daemon("b")
        pair.await_write("a")
    heal(pair)


def guest_stops_while_the_disk_is_detached(pair: DegradedPair) -> None:
    """The copies do not connect, so DRBD cannot show that the failed disk is current."""
    pair.create("mirror/stopped", "4M")
    start_guest(pair, "a")
    pair.cut()
    pair.put("a", 5, "alone")
    stop_daemon(pair, "a")
    with pair.bad_block("a", BAD):
        pair.sh("a", f"setsid dd if={pair.device} of=/dev/null bs={BLOCK} skip={BAD} count=1 iflag=direct "
                     "</dev/null >/dev/null 2>&1 &")
        pair.await_state("a", disk="Diskless")
        pair.sh("a", f"drbdadm resume-io {pair.name}")
        stop_guest(pair, "a")
        pair.site.start_daemon("a")
        found(pair, "DRBD_BAD_SECTOR", pair.volume)
        await_notes_removed(pair)
        start_guest(pair, "a")
        expect(pair.has("a", 5, "alone", pair.device), "the guest has its newest data")
    pair.site["b"].link(1, True)
    heal(pair)


def frozen_resync_target_stays_out(pair: DegradedPair) -> None:
    """DRBD would accept this Primary, which would then repeat its write."""
    pair.create("mirror/taken", "4M")
    start_guest(pair, "a")
    pair.sh("b", f"drbdadm pause-sync {pair.name}")
    break_disk(pair, "a")
    pair.write("a", "remote")
    pair.await_outdated("a")
    repair_disk(pair, "a")
    pair.await_state("a", disk="Inconsistent")
    pair.cut()
    pair.begin_write("a", "stale")
    pair.await_state("b", connection="Connecting")
    pair.run("b", "take-over")
    pair.write("b", "taken")
    pair.run("b", "demote")
    pair.sh("b", f"drbdadm down {pair.name}")
    pair.site["b"].link(1, True)
    found(pair, "DRBD_CANNOT_START", "frozen writes")
    expect(not pair.written("a"), "the old write still waits")
    pair.power_on("a")
    pair.healthy()
    pair.expect_block(0, "taken")


def each_copy_has_a_bad_sector(pair: DegradedPair) -> None:
    pair.create("mirror/both", "4M")
    start_guest(pair, "a")
    pair.put("a", 100, "readable")
    with pair.bad_block("a", 100), pair.bad_block("b", BAD):
        pair.site.refused("a", "drbd verify mirror/both", "bad sector")
        with pair.writer("a"):
            pair.await_writes("a", 60)
    pair.essaim("drbd connect mirror/both")
    pair.settled(pair.name)
    pair.essaim("drbd verify mirror/both --repair --keep a")  # as the manual says after both disks have failed
    heal(pair)
    pair.expect_block(100, "readable")


def several_disconnected_volumes(pair: DegradedPair) -> None:
    """DRBD has one thread that repeats the failed reads of all volumes."""
    with contextlib.ExitStack() as stack:
        for name in "pqrs":
            pair.create(f"mirror/{name}", "4M")
            pair.run("a", "promote")
            pair.essaim(f"drbd disconnect {pair.volume}")
            pair.await_state("a", connection="StandAlone")
            pair.put("a", 5, "alone")
            stack.enter_context(pair.bad_block("a", BAD))
        read = f"dd if=/dev/essaim/mirror/$name of=/dev/null bs={BLOCK} skip={BAD} count=1 iflag=direct 2>&1"
        said = pair.site["a"].try_(f"for name in p q r s; do {read} & sleep 1; done; wait", limit=120)[1]
        expect(said.count("error") == 4, f"all reads fail: {said}")
        pair.await_state("a", disk="UpToDate", suspended="no")
        pair.put("a", 5, "later")


@case("drbd meets a bad sector together with a second fault", lasts=300)
def second_faults(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    for part in (guest_stops_while_the_disk_is_detached, frozen_resync_target_stays_out,
                 target_dies_and_the_link_breaks, link_breaks_before_the_announcement, each_copy_has_a_bad_sector,
                 several_disconnected_volumes):
        part(pair)


def differ_and_pause(pair: DegradedPair) -> None:
    """Only a race between two returning disks leads to this state, so the test writes the host's note itself."""
    pair.put("b", 5, "damaged", pair.backing("b"))
    pair.site.refused("a", f"drbd verify {pair.volume}", "1 different")
    pair.sh("a", f"drbdadm pause-sync {pair.name}; echo {BAD * BLOCK} >/var/lib/drbd/{pair.name}.paused")


def repair_from_a(pair: DegradedPair) -> None:
    pair.essaim(f"drbd verify {pair.volume} --repair --keep a")
    pair.healthy()
    pair.expect_block(5, "kept")


@case("drbd repairs a volume whose resync is still paused for a bad sector", lasts=120)
def repair_during_the_pause(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    pair.create("mirror/paused", "4M")
    start_guest(pair, "a")
    pair.put("a", 5, "kept")
    differ_and_pause(pair)
    stop_daemon(pair, "a")
    with pair.bad_block("a", BAD):
        pair.site.start_daemon("a")
        wait_for(lambda: "of this copy cannot be read" in pair.sh("a", f"cat {LOG}"), "the probe fails", step=1)
    repair_from_a(pair)
    differ_and_pause(pair)  # This time the daemon does not know of the note.
    repair_from_a(pair)


@case("drbd fails the read of a bad sector that it meets before the peer's failed disk is marked", lasts=90)
def before_the_mark(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    pair.create("mirror/early", "4M")
    start_guest(pair, "a")
    stop_daemon(pair, "a")
    break_disk(pair, "b")
    pair.put("a", 5, "alone")
    pair.await_state("b", disk="Diskless")
    with pair.bad_block("a", BAD):
        pair.sh("a", f"setsid dd if={pair.device} of=/dev/null bs={BLOCK} skip={BAD} count=1 iflag=direct "
                     "</dev/null >/run/read 2>&1 &")
        pair.await_state("a", disk="Diskless")
        pair.site.start_daemon("a")
        wait_for(lambda: "error" in pair.sh("a", "cat /run/read"), "the read fails", step=1)
    repair_disk(pair, "b")
    heal(pair)
    pair.expect_block(5, "alone")


@case("drbd attaches no disk behind a request that waits for the peer, and the doctor names that deadlock", lasts=120)
def attachment_behind_a_request(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    pair.create("mirror/waiting", "4M")
    start_guest(pair, "a")
    break_disk(pair, "a")
    pair.put("a", 5, "remote")
    pair.await_outdated("a")
    peer_disk = pair.mapping("b")
    pair.sh("a", f"drbdadm net-options --ko-count=0 {pair.name}")
    pair.sh("b", f"dmsetup suspend {peer_disk}")
    pair.begin_write("a", "waited")
    wait_for(lambda: " ap:1 " in pair.sh("a", "cat /proc/drbd"), "the write is under way")
    repair_disk(pair, "a")
    pair.refuses("a", "attach", "its requests do not complete")
    # The reconciler's own attempts hold the disk open for a moment.
    attach = f"for i in $(seq 20); do drbdadm attach {pair.name} && break; sleep 1; done"
    pair.sh("a", f"setsid sh -c '{attach}' </dev/null >/dev/null 2>&1 &")
    found(pair, "DRBD_STUCK")
    pair.sh("b", f"dmsetup resume {peer_disk}")
    pair.await_write("a")
    heal(pair)
    pair.expect_block(0, "waited")
