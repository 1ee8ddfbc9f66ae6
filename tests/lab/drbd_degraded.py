"""A DRBD pair while one copy is missing, behind or damaged."""
from typing import Any

from case import case
from degraded_site import BLOCK, MIB, DegradedPair, found
from drbd_fencing import stop_daemon
from drbd_healing import start_guest, stop_guest
from site_of import SOCKET, expect, wait_for


# ---- a dead host ----

def work_without_the_peer(pair: DegradedPair) -> None:
    for name in ("gone", "idle", "used"):
        pair.create(f"mirror/{name}", "4M")
    start_guest(pair, "a")
    pair.site["b"].link(1, False)
    number = pair.essaim("volume create mirror/new 4M --detach")["operation"]
    wait_for(lambda: "new" in pair.sh("a", "ls /dev/essaim/mirror"), "the creation waits for its first sync")
    pair.kill("b")
    pair.essaim(f"op cancel {number}", check=False)
    pair.site.refused("a", "volume create mirror/other 4M", "essaim node declare-dead b")
    pair.declare_dead("b")
    pair.site.refused("a", f"op wait {number}", "essaim volume remove mirror/new")
    for words in ("remove mirror/new", "remove mirror/gone", "extend mirror/idle +8M", "extend mirror/used +8M"):
        pair.essaim(f"volume {words}")
    pair.put("a", 3071, "grown")
    pair.sh("a", "echo uploaded | dd of=/run/image bs=1M conv=sync")
    pair.essaim("volume upload /run/image mirror/image")
    pair.create("mirror/new", "4M")
    pair.essaim("volume extend mirror/new 8M")
    pair.run("a", "promote")
    pair.put("a", 2047, "single")
    expect(pair.shown()["outdated"] == pair.shown()["missing"] == ["b"], "the missing copy is recorded")
    found(pair, "DRBD_COPY_MISSING", "mirror/new")
    wait_for(lambda: "UpToDate, 8.0 MiB" in pair.sh("a", f"essaim --socket {SOCKET} drbd show mirror/new; true"),
             "the new size is shown", step=1)


def the_peer_returns(pair: DegradedPair) -> None:
    pair.power_on("a")
    pair.power_on("b")
    for name, size, block, word in (("used", 12, 3071, "grown"), ("new", 8, 2047, "single"),
                                    ("image", 1, 0, "uploaded"), ("idle", 12, 0, "")):
        wait_for(lambda: name in pair.sh("a", "ls /dev/essaim/mirror; true"), f"{name} is up", step=1)
        pair.select(f"mirror/{name}")
        pair.healthy()
        expect(pair.size("a") == pair.size("b") == size * MIB, f"both copies of {name} have its size")
        pair.expect_equal()
        if word:
            pair.expect_block(block, word)
    wait_for(lambda: pair.sh("b", "lvs; ls /etc/drbd.d").count("essaim-1") == 8, "the removed copies go", step=2)
    wait_for(lambda: len(pair.essaim("drbd")["resources"]) == 4, "and so do their records", step=1)


def the_peer_is_replaced(pair: DegradedPair) -> None:
    pair.kill("b")
    pair.declare_dead("b")
    for name in ("idle", "image", "used"):
        pair.essaim(f"volume remove mirror/{name}")
    pair.create("mirror/late", "1M")
    pair.essaim("drbd replace mirror --node b --with c")
    for name in ("new", "late"):
        pair.select(f"mirror/{name}")
        pair.healthy()
        pair.expect_equal("ac")


@case("drbd with one copy: volumes are created, extended and removed while a host is dead", lasts=240)
def dead_host(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    for part in (work_without_the_peer, the_peer_returns, the_peer_is_replaced):
        part(pair)


# ---- copies that differ, and thin copies ----

def repair_keeps_either_side(pair: DegradedPair) -> None:
    pair.create("mirror/web")
    start_guest(pair, "a")
    pair.put("a", 30, "good")
    pair.put("a", 30, "damaged", pair.backing("a"))
    for words in ("drbd replace mirror/web --node b --with b", "storage set mirror --network cluster"):
        pair.site.refused("a", words, "--repair --keep NODE")  # No verification has recorded the difference yet.
    pair.expect_block(30, "good", "b")
    pair.site.refused("a", "drbd verify mirror/web", f"differ at byte {30 * BLOCK}; both versions are saved")
    pair.site.refused("a", "drbd replace mirror/web --node b --with b", "--repair --keep NODE")
    pair.site.refused("a", "storage set mirror --network cluster", "--repair --keep NODE")
    with pair.writer("a"):
        pair.essaim(found(pair, "DRBD_DIFFERS", "--keep NODE").replace("NODE", "b"))
    pair.healthy()
    pair.expect_block(30, "good")
    pair.expect_equal()


def repair_is_undone(pair: DegradedPair) -> None:
    for block in (30, 31, 2047):
        pair.put("a", block, "good")
        pair.put("a", block, "damaged", pair.backing("a"))
    undo = "drbd undo mirror/web --keep b"
    expect(undo in pair.essaim("drbd verify mirror/web --repair")["text"], "the repair names its undo")
    pair.healthy()
    pair.expect_block(30, "damaged")
    pair.put("a", 31, "newer")
    pair.site.refused("a", undo, "it is in use")
    stop_guest(pair, "a")
    pair.site.refused("a", "drbd undo mirror/web", "--keep NODE")
    expect("8.0 KiB written back; 4.0 KiB have newer data" in pair.essaim(undo)["text"], "the undo is reported")
    for block, word in ((30, "good"), (31, "newer"), (2047, "good")):
        pair.expect_block(block, word)
    pair.essaim("drbd undo mirror/web --discard --confirm mirror/web")
    expect(not pair.sh("b", "ls /var/lib/drbd/essaim-saved"), "the saved blocks are deleted")


def difference_found_by_a_replacement(pair: DegradedPair) -> None:
    """At a second call, the row still has the first difference, which is of the same size."""
    start_guest(pair, "a")
    pair.put("a", 40, "good")
    pair.put("a", 40, "damaged", pair.backing("a"))
    before = pair.sh("b", "ls -R /var/lib/drbd").count(".offsets")
    pair.site.refused("a", f"drbd replace {pair.volume} --node b --with b", "the copies differ")
    wait_for(lambda: pair.sh("b", "ls -R /var/lib/drbd").count(".offsets") > before and not pair.essaim("op list"),
             "the difference is saved", step=1)
    pair.cut()
    pair.put("a", 41, "alone")
    pair.reconnect()
    pair.expect_block(40, "damaged")
    found(pair, "DRBD_OVERWRITTEN")
    stop_guest(pair, "a")
    pair.essaim(f"drbd undo {pair.volume} --keep b")
    pair.expect_block(40, "good")


def repair_without_room(pair: DegradedPair) -> None:
    pair.put("b", 30, "damaged", pair.backing("b"))
    pair.sh("b", "mount -t tmpfs -o ro none /var/lib/drbd/essaim-saved")
    pair.site.refused("a", "drbd verify mirror/web --repair --keep a", "--without-undo")
    pair.expect_block(30, "damaged", "b")
    pair.essaim("drbd verify mirror/web --repair --keep a --without-undo")
    pair.expect_block(30, "good")
    start_guest(pair, "a")
    pair.put("b", 30, "damaged", pair.backing("b"))
    pair.healthy()
    pair.await_reported_role("a", "Primary")
    expect("not saved" in pair.essaim("drbd verify mirror/web --repair")["text"], "--repair alone works as before")
    pair.expect_block(30, "good")
    stop_guest(pair, "a")
    pair.sh("b", "umount /var/lib/drbd/essaim-saved")


def allocated(pair: DegradedPair, host: str) -> int:
    return int(pair.sh(host, f"dmsetup status {pair.mapping(host)}").split()[3]) * 512


def thin_copies(pair: DegradedPair) -> None:
    for host in "ab":
        pair.sh(host, "modprobe dm-thin-pool; lvcreate -q -L 16M -T vg0/pool")
    pair.essaim("storage add thin --type lvm-thin --vg vg0 --pool pool --nodes a,b")
    pair.essaim("storage add quick --type drbd --nodes a,b --on thin")
    pair.create("quick/sparse", "24M")
    start_guest(pair, "a")
    for block in (0, 3000, 6143):
        pair.put("a", block, "data")
    pair.essaim("drbd replace quick/sparse --node b --with b")
    pair.healthy()
    pair.essaim("volume extend quick/sparse 48M")
    pair.expect_equal()
    expect(allocated(pair, "b") < 6 * MIB, "the new copy stays thin")
    pair.sh("b", "lvchange -q -Zn vg0/pool")
    for words in ("drbd replace quick/sparse --node b --with b", "volume extend quick/sparse +24M",
                  "volume create quick/large 24M"):
        pair.site.refused("a", words, "a copy cannot stay thin there")
    stop_guest(pair, "a")
    pair.essaim("volume remove quick/sparse")
    pair.sh("a", "lvchange -q -Zn vg0/pool")
    pair.create("quick/full", "6M")
    for host in "ab":
        expect(allocated(pair, host) >= 6 * MIB, f"without zeroing, {host} has no chunk left that could show old data")


@case("drbd repairs keep either side and can be undone, and thin copies stay thin", lasts=180)
def repairs(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    for part in (repair_keeps_either_side, repair_is_undone, difference_found_by_a_replacement,
                 difference_found_by_a_replacement, repair_without_room, thin_copies):
        part(pair)


# ---- the link ----

def large_packets_are_dropped(pair: DegradedPair) -> None:
    pair.create("mirror/net")
    start_guest(pair, "a")
    with pair.writer("a"):
        pair.sh("b", "modprobe nf_tables")
        pair.sh("b", "nft 'add table inet mtu; add chain inet mtu in { type filter hook input priority 0; }; "
                     "add rule inet mtu in iifname eth1 meta length > 1200 drop'")
        advice = found(pair, "DRBD_STALLED", "MTU")
        pair.await_state("a", connection="StandAlone")
        pair.await_writes("a", 10)
        expect(pair.shown()["verdict"] == "stalled" and not pair.shown()["well"], "the pair is not called healthy")
    pair.essaim(advice)  # Without a writer, only the resync shows the fault.
    pair.await_state("a", connection="Connected")
    pair.await_state("a", connection="StandAlone")
    pair.sh("b", "nft delete table inet mtu")
    pair.essaim(advice)
    pair.healthy()
    wait_for(lambda: pair.shown()["verdict"] == "fine", "the finding ends", step=1)


def replication_moves(pair: DegradedPair) -> None:
    with pair.writer("a"):
        pair.site.refused("a", "storage set mirror --network 10.9.7.0/24", "no interface has an address")
        pair.essaim("storage set mirror --network cluster")
        pair.healthy()
        expect("10.9.0.2" in pair.sh("a", f"drbdsetup show {pair.name}"), "DRBD uses the cluster's addresses")
        expect(pair.resynchronized() < MIB, "there is no full resync")
        pair.site["b"].link(1, False)
        pair.site.refused("a", "storage set mirror --network 10.9.1.0/24", "keep their previous addresses")
        pair.healthy()
        pair.site["b"].link(1, True)
        pair.essaim("storage set mirror --network 10.9.1.0/24")


def addresses_change(pair: DegradedPair) -> None:
    for number, host in enumerate("ab", 1):
        pair.sh(host, f"ip address del 10.9.1.{number}/24 dev eth1; ip address add 10.9.1.1{number}/24 dev eth1")
    pair.put("a", 5, "moved")
    advice = found(pair, "DRBD_ADDRESS", "storage set mirror --network 10.9.1.0/24")
    pair.essaim("storage add other --type drbd --nodes a,b --on fast --port 8900")
    pair.essaim("volume create other/unaffected 1M")
    pair.essaim(advice)
    pair.healthy()
    pair.expect_block(5, "moved")
    stop_guest(pair, "a")


@case("drbd keeps a stalled peer out, and moves to other addresses", lasts=300)
def links(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    for part in (large_packets_are_dropped, replication_moves, addresses_change):
        part(pair)


# ---- a promotion that ends after its migration was undone ----

def promote_late(pair: DegradedPair, word: str) -> None:
    """The target's disk holds up the promotion until the link has broken."""
    stop_daemon(pair, "b")
    for host in "ab":
        pair.run(host, "share")
    disk = pair.mapping("b")
    pair.sh("b", f"dmsetup suspend {disk}; setsid essaim-drbd promote-second <{pair.noted_row('b')} >/dev/null 2>&1 &")
    wait_for(lambda: "Primary/Primary" in pair.sh("b", "cat /proc/drbd"), "the promotion has begun")
    pair.cut()
    pair.put("a", 9, word)
    wait_for(lambda: "Primary/Unknown" in pair.sh("b", "cat /proc/drbd"), "b has lost its peer")
    pair.sh("a", f"dmesg -c; drbdadm net-options --allow-two-primaries=yes {pair.name}")
    pair.sh("b", f"dmsetup resume {disk}")
    pair.site["b"].link(1, True)
    wait_for(lambda: "Split-Brain detected but unresolved" in pair.sh("a", "dmesg"), "DRBD sees a split brain", step=1)


def empty_generation_is_dropped(pair: DegradedPair) -> None:
    pair.create("mirror/late")
    start_guest(pair, "a")
    promote_late(pair, "first")
    pair.site.start_daemon("b")
    pair.healthy()
    pair.expect_block(9, "first")


def also_after_a_power_cut(pair: DegradedPair) -> None:
    """The activity log of an earlier guest then marks blocks that nobody has written."""
    stop_guest(pair, "a")
    start_guest(pair, "b")
    pair.put("b", 8, "earlier")
    stop_guest(pair, "b")
    start_guest(pair, "a")
    promote_late(pair, "second")
    pair.power_on("b")
    pair.healthy()
    pair.expect_block(9, "second")
    pair.expect_equal()


def written_generation_stays(pair: DegradedPair) -> None:
    promote_late(pair, "third")
    pair.run("b", "force-resume")
    pair.put("b", 10, "own")
    pair.run("b", "demote")
    pair.site.start_daemon("b")
    pair.refuses("b", "rewind", "may have writes of its own")
    found(pair, "DRBD_SPLIT_BRAIN")
    pair.expect_block(10, "own", "b")


@case("drbd heals the split brain of a late promotion, unless that copy was written", lasts=150)
def late_promotion(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    for part in (empty_generation_is_dropped, also_after_a_power_cut, written_generation_stays):
        part(pair)
