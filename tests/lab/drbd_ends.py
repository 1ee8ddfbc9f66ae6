"""Writes to the last 256 KiB of a volume, whose marks the kernel drops when it loads DRBD's bitmap."""
import subprocess
from pathlib import Path
from typing import Any

import release
from case import case
from degraded_site import BLOCK, MIB, DegradedPair, found
from drbd_fencing import stop_daemon
from drbd_healing import break_disk, repair_disk, start_guest, stop_guest
from site_of import drbd_resource, expect, wait_for

LAST = 8 * MIB // BLOCK - 1
PROGRAMS = ("node/essaimd", "node/hand/essaim-drbd")


def write_alone(pair: DegradedPair, word: str, last: int = LAST) -> None:
    """The first and the last block of the bitmap's last word."""
    pair.cut()
    start_guest(pair, "a")
    for block in (last - 63, last):
        pair.put("a", block, word)


def expect_resynchronized(pair: DegradedPair, word: str, last: int = LAST) -> None:
    pair.reconnect()
    for block in (last - 63, last):
        pair.expect_block(block, word)
    pair.expect_equal()
    expect(pair.size("a") == pair.size("b") == (last + 1) * BLOCK, "the size is unchanged")


def power_cut(pair: DegradedPair) -> None:
    pair.create("mirror/x")
    write_alone(pair, "cut")
    pair.power_on("a")
    expect_resynchronized(pair, "cut")
    expect(pair.resynchronized() <= 4 * MIB, "only the extent in use is copied")


def failover(pair: DegradedPair) -> None:
    """A write has reached only the disk of the host that dies."""
    start_guest(pair, "a")
    pair.put("a", LAST - 1, "complete")
    pair.put("a", LAST - 1, "torn", pair.backing("a"))
    pair.site["a"].power_off()
    pair.await_state("b", connection="Connecting")
    start_guest(pair, "b")
    pair.power_on("a")
    pair.healthy()
    pair.expect_block(LAST - 1, "complete")
    stop_guest(pair, "b")


def disk_returns_under_a_guest(pair: DegradedPair) -> None:
    write_alone(pair, "detached")
    break_disk(pair, "a")
    pair.begin_write("a", "waits")
    pair.await_state("a", disk="Diskless")
    repair_disk(pair, "a")
    pair.await_write("a")
    expect_resynchronized(pair, "detached")
    stop_guest(pair, "a")


def interrupted_attachment(pair: DegradedPair) -> None:
    """The power fails while the device is one block short."""
    write_alone(pair, "short")
    stop_guest(pair, "a")
    pair.site["a"].put("/run/drbdsetup", '#!/bin/sh\n[ $1 != resize ] && exec /lib/drbd/drbdsetup-84 "$@"\n')
    pair.sh("a", f"chmod +x /run/drbdsetup; mount --bind /run/drbdsetup /usr/sbin/drbdsetup; drbdadm down {pair.name}")
    pair.await_state("a", size=str(LAST * 4))
    pair.refuses("a", "promote", "resize")
    pair.power_on("a")
    expect_resynchronized(pair, "short")


def attached_by_hand(pair: DegradedPair) -> None:
    """The marks are lost, so the copy must not count as current."""
    write_alone(pair, "manual")
    stop_guest(pair, "a")
    pair.sh("a", f"drbdadm down {pair.name}; drbdadm up {pair.name}")
    pair.site["b"].link(1, True)
    found(pair, "DRBD_DIFFERS", "--keep")
    expect(pair.shown()["outdated"] == ["b"], "the stale copy stays outdated")
    pair.essaim("drbd verify mirror/x --repair --keep a")
    expect_resynchronized(pair, "manual")


def extended(pair: DegradedPair) -> None:
    last = LAST + 4 * MIB // BLOCK
    pair.essaim("volume extend mirror/x +4M")
    write_alone(pair, "grown", last)
    stop_guest(pair, "a")
    pair.sh("a", f"drbdadm down {pair.name}")
    expect_resynchronized(pair, "grown", last)
    expect(pair.resynchronized() == 2 * BLOCK, "only the written blocks are copied")


def adopted(pair: DegradedPair) -> None:
    """With external metadata, the device has the round size of its disk."""
    text = drbd_resource(volume="/dev/vg0/r0").replace("meta-disk internal", "meta-disk /dev/vg0/meta")
    for host in "ab":
        pair.site[host].put("/etc/drbd.d/r0.res", text)
        pair.sh(host, "set -e; lvcreate -qy -L 8M -n r0 vg0; lvcreate -qy -L 4M -n meta vg0; "
                      "drbdadm create-md --force r0; drbdadm up r0")
    pair.volume, pair.name, pair.device = "r0", "r0", "/dev/drbd0"
    pair.sh("a", "drbdadm primary --force r0; vgcreate -q stack /dev/drbd0")
    pair.settled("r0")
    wait_for(lambda: pair.shown()["verdict"] == "fine", "both hosts report it", step=1)
    pair.essaim("drbd adopt r0")
    wait_for(lambda: pair.shown()["ends_compared"], "the ends of an adopted resource are compared", step=1)
    pair.await_state("b", role="Primary")
    stop_daemon(pair, "b")
    pair.sh("b", "drbdadm secondary r0")
    pair.cut()
    for block in (LAST - 63, LAST):
        pair.put("a", block, "adopted")
    pair.sh("a", "drbdadm down r0")
    pair.await_state("a", connection="Connecting")
    expect_resynchronized(pair, "adopted")


@case("drbd loses no write at the end of a volume, however its disk is attached again", lasts=240)
def ends(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    for part in (power_cut, failover, disk_returns_under_a_guest, interrupted_attachment, attached_by_hand, extended,
                 adopted):
        part(pair)


class UpgradedPair(DegradedPair):
    """It begins with the daemon and the DRBD helper of 0.2.0."""

    def __init__(self, new_site: Any) -> None:
        build = Path(release.previous(6)[0]).parents[1]
        subprocess.run(["ninja", "-C", build, *PROGRAMS], check=True, capture_output=True)

        def old_site(**settings: Any) -> Any:
            site = new_site(**settings)
            form = site.form

            def install_and_form() -> None:
                for machine in site:
                    for path in (build / program for program in PROGRAMS):
                        machine.put(f"/root/{path.name}", path.read_bytes())
                        machine.sh(f"chmod +x /root/{path.name}; mount --bind /root/{path.name} /usr/sbin/{path.name}")
                form()
            site.form = install_and_form
            return site
        super().__init__(old_site)

    def upgrade(self, host: str) -> None:
        stop_daemon(self, host)
        self.sh(host, "umount -l /usr/sbin/essaimd /usr/sbin/essaim-drbd")
        self.site.start_daemon(host)


@case("drbd: an upgrade saves both ends of a volume, and reports a write that 0.2.0 has lost", lasts=120)
def upgrade(new_site: Any) -> None:
    pair = UpgradedPair(new_site)
    pair.create("mirror/intact")
    pair.create("mirror/x")
    write_alone(pair, "lost")
    stop_guest(pair, "a")
    pair.sh("a", f"drbdadm down {pair.name}")
    pair.reconnect()
    expect(not pair.has("b", LAST, "lost"), "that release loses the write")
    start_guest(pair, "b")
    for host in "abc":
        pair.upgrade(host)
    wait_for(lambda: pair.shown()["differing"] == 2 * BLOCK, "the ends are compared", step=1)
    found(pair, "DRBD_DIFFERS", "mirror/x")
    saved = {host: pair.sh(host, f"tail -c {BLOCK} /var/lib/drbd/essaim-saved/{pair.name}-*/end") for host in "ab"}
    expect("lost" in saved["a"] and "lost" not in saved["b"], "each host has saved its own end")
    pair.cut()
    pair.write("b", "alone")
    pair.reconnect()
    expect(not pair.has("a", LAST, "lost"), "a resync from the stale copy overwrites the good block")
    found(pair, "DRBD_OVERWRITTEN", "mirror/x")
    stop_guest(pair, "b")
    pair.essaim("drbd undo mirror/x --keep a")
    expect_resynchronized(pair, "lost")
    pair.select("mirror/intact")
    expect(pair.shown()["ends_compared"] and not pair.shown()["problems"], "equal ends give no finding")
