"""A write that failed on the only copy. DRBD 8.4 loses it for good if it connects before that disk is in use again."""
from typing import Any, Callable

from case import case
from drbd_fencing import Pair, freeze, per_disk
from drbd_healing import (await_equal_copies, await_notes_removed, break_disk, found, repair_disk, start_guest,
                          stop_guest)
from site_of import expect, wait_for


def fail_write(pair: Pair, word: str) -> None:
    break_disk(pair, "b")
    pair.begin_write("b", word)
    pair.await_state("b", disk="Diskless", suspended="no-data")


def expect_healed(pair: Pair, word: str) -> None:
    pair.await_write("b")
    await_equal_copies(pair)
    pair.holds("b", word)
    await_notes_removed(pair)


def after_a_late_commit(pair: Pair, link_returns_first: bool) -> None:
    """Only the ledger knows that a is outdated, because DRBD's handler has given up."""
    freeze(pair, "late")
    pair.site["b"].link(0, True)
    pair.await_write("b")
    fail_write(pair, "first")
    if link_returns_first:
        pair.site["b"].link(1, True)
        wait_for(lambda: "Can only connect to data" in pair.sh("b", "dmesg"), "b refuses the older copy", step=1)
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
