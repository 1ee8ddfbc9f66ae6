"""A write that failed on the only copy. DRBD 8.4 loses it for good if it connects before that disk is in use again."""
import time
from typing import Any, Callable

from case import case
from drbd_fencing import Pair, freeze, per_disk, stop_daemon
from drbd_healing import (await_equal_copies, await_notes_removed, break_disk, found, repair_disk, start_guest,
                          stop_guest)
from site_of import expect, wait_for

REQUEST_TIMEOUT_S = 42  # DRBD's defaults of ko-count and timeout. Its timer can fire up to one period late.


def fail_write(pair: Pair, word: str) -> None:
    break_disk(pair, "b")
    pair.begin_write("b", word)
    pair.await_state("b", disk="Diskless", suspended="no-data")


def expect_healed(pair: Pair, word: str) -> None:
    pair.await_write("b")
    await_equal_copies(pair)
    pair.holds("b", word)
    await_notes_removed(pair)


def meet_the_older_copy(pair: Pair) -> None:
    """essaim avoids this connection, but DRBD can be faster."""
    script = f"drbdadm connect {pair.name}; dmesg"
    wait_for(lambda: "Can only connect to data" in pair.sh("b", script), "b refuses the copy on a", step=1)


def after_a_late_commit(pair: Pair, link_returns_first: bool) -> None:
    """Only the ledger knows that a is outdated, because DRBD's handler has given up."""
    freeze(pair, "late")
    pair.site["b"].link(0, True)
    pair.await_write("b")
    if link_returns_first:  # The daemon reads the new generation before the counters, and cannot without the disk.
        wait_for(lambda: pair.essaim(f"drbd show {pair.name}", on="b")["resources"][0]["out_of_sync"] > 0,
                 "b reports that it has written alone", step=1)
    fail_write(pair, "first")
    if link_returns_first:
        pair.await_state("b", connection="StandAlone")
        pair.site["b"].link(1, True)
        meet_the_older_copy(pair)
    repair_disk(pair, "b")
    pair.await_write("b")
    pair.site["b"].link(1, True)
    expect_healed(pair, "first")


def after_a_resume_without_a_master(pair: Pair) -> None:
    freeze(pair, "forced")
    pair.essaim("drbd resume mirror/web --confirm mirror/web", on="b")
    pair.await_write("b")
    fail_write(pair, "second")
    repair_disk(pair, "b")
    pair.await_state("b", disk="Consistent")  # Until then, the finding can be that of the first freeze.
    found(pair, "DRBD_FROZEN", "b", "essaim drbd resume mirror/web")
    pair.site["b"].link(1, True)
    pair.refuses("b", "reconnect", "must resume first")
    pair.refuses("b", "resume", "was not recorded")
    expect(not pair.written("b"), "the write waits for a master or an administrator")
    pair.essaim("drbd resume mirror/web --confirm mirror/web", on="b")
    pair.await_write("b")
    pair.site["b"].link(0, True)
    expect_healed(pair, "second")


@case("drbd last copy: a failed write completes when the disk returns, if DRBD has not fenced the peer", lasts=200)
def peer_not_fenced(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    start_guest(pair, "b")
    for link_returns_first in (False, True):
        after_a_late_commit(pair, link_returns_first)
    after_a_resume_without_a_master(pair)
    stop_guest(pair, "b")


@case("drbd last copy: a failed write outlives a broken link while neither host has a disk", lasts=200)
def link_breaks_without_disks(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    start_guest(pair, "b")
    for order in ("ab", "ba"):
        break_disk(pair, "a")
        pair.write("b", "alone")
        pair.await_outdated("a")
        fail_write(pair, order)
        pair.site["b"].link(1, False)
        wait_for(lambda: pair.state("b", pair.name)["connection"] != "Connected", "b misses a", step=1)
        pair.sh("b", "sleep 10")
        pair.site["b"].link(1, True)
        for host in order:
            pair.sh("b", "sleep 15")  # DRBD and the reconciler have time to connect.
            repair_disk(pair, host)
        expect_healed(pair, order)
    stop_guest(pair, "b")


@case("drbd last copy: I/O waits for minutes while the connected hosts have no disk", lasts=250)
def long_wait_without_disks(new_site: Callable[..., Any]) -> None:
    """If DRBD gave up on the peer, it would connect again at once and fail the requests."""
    pair = per_disk(Pair(new_site))
    start_guest(pair, "b")
    break_disk(pair, "b")
    pair.write("b", "remote")
    pair.await_outdated("b")
    break_disk(pair, "a")
    pair.sh("b", f"setsid sh -c 'dd if={pair.device} of=/dev/null bs=4096 skip=9 count=1 iflag=direct "
                 "&& touch /run/read' </dev/null >/dev/null 2>&1 &")
    pair.await_state("b", suspended="no-data")
    pair.begin_write("b", "waited")
    time.sleep(2 * REQUEST_TIMEOUT_S + 10)
    expect(pair.state("b", pair.name)["suspended"] == "no-data", "the I/O still waits")
    repair_disk(pair, "a")
    pair.await_write("b")
    wait_for(lambda: pair.site["b"].try_("test -e /run/read")[0] == 0, "the read completes")
    repair_disk(pair, "b")
    expect_healed(pair, "waited")


def start_before_the_disk(pair: Pair) -> None:
    """The resource comes up on a without its disk, as if a pool were imported late."""
    pair.site["b"].link(1, False)
    break_disk(pair, "a")
    pair.site.start_daemon("a")
    pair.await_state("a", disk="Diskless")
    repair_disk(pair, "a")
    pair.await_state("a", disk="Outdated")
    pair.site["b"].link(1, True)


@case("drbd last copy: a host that left without a master is not taken for current after the other disk fails",
      lasts=200)
def outdated_copy_meets_no_disk(new_site: Callable[..., Any]) -> None:
    """DRBD 8.4 calls an Outdated disk UpToDate once it has met a peer without a disk."""
    pair = per_disk(Pair(new_site))
    start_guest(pair, "b")
    for leave, late_disk in (("down", False), ("disconnect", False), ("down", True)):
        word = f"{leave}-{late_disk}"
        for host in "abc":
            stop_daemon(pair, host)
        pair.sh("a", f"drbdadm {leave} {pair.name}")
        pair.write("b", "alone")
        fail_write(pair, word)
        pair.sh("b", "dmesg -c")
        if late_disk:
            start_before_the_disk(pair)
        else:
            pair.site.start_daemon("a")
        pair.site.start_daemon("c")
        meet_the_older_copy(pair)
        pair.site.start_daemon("b")
        pair.await_master("a")
        for command in ("take-over", "may-serve"):
            pair.refuses("a", command, "the other copy may be newer")
        pair.run("a", "report-peer")
        pair.await_outdated()
        repair_disk(pair, "b")
        expect_healed(pair, word)
    stop_guest(pair, "b")
