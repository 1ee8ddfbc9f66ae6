"""`sync` on a host with frozen writes. Before Linux 6.9, DRBD then cannot take or release a disk."""
from typing import Any, Callable

from case import case
from drbd_fencing import Pair, freeze, per_disk
from drbd_healing import await_equal_copies, break_disk, found, repair_disk, start_guest, stop_guest
from drbd_last_copy import fail_write
from site_of import expect, wait_for

STACKS = "cat /proc/[0-9]*/stack 2>&1"


def has_the_deadlock(pair: Pair) -> bool:
    return [int(number) for number in pair.sh("b", "uname -r").split(".")[:2]] < [6, 9]


def begin_sync(pair: Pair) -> None:
    pair.sh("b", "rm -f /run/synced; setsid sh -c 'sync; touch /run/synced' </dev/null >/dev/null 2>&1 &")
    wait_for(lambda: "sync_bdevs" in pair.sh("b", f"{STACKS}; true"), "sync waits for the write")


def await_sync(pair: Pair) -> None:
    wait_for(lambda: pair.site["b"].try_("test -e /run/synced")[0] == 0, "sync ends")


def write_alone(pair: Pair) -> None:
    pair.site["b"].link(1, False)
    pair.write("b", "alone")


def expect_stop_without_deadlock(pair: Pair) -> None:
    """`vm stop` ends frozen requests with `fail-io`."""
    if has_the_deadlock(pair):
        pair.refuses("b", "fail-io", "reset this host")
    else:
        pair.run("b", "fail-io")
        await_sync(pair)
    pair.sh("b", "drbdsetup new-resource other && drbdsetup del-resource other")


def after_the_disk_is_released(pair: Pair) -> None:
    write_alone(pair)
    fail_write(pair, "frozen")
    wait_for(lambda: not pair.sh("b", "ls /sys/block/drbd1000/slaves"), "DRBD has released the disk")
    begin_sync(pair)
    repair_disk(pair, "b")
    if has_the_deadlock(pair):
        wait_for(lambda: "blkdev_open" in pair.sh("b", f"{STACKS}; true"), "the daemon probes the device", step=2)
        found(pair, "DRBD_NO_DATA", "c")
        for _ in range(3):
            pair.refuses("b", "attach", "until its machine is stopped")
        expect(pair.sh("b", f"{STACKS} | grep -c blkdev_open") == "1", "only one probe waits")
        pair.run("b", "fail-io")
    await_sync(pair)
    stop_guest(pair, "b")
    pair.site["b"].link(1, True)
    await_equal_copies(pair)
    start_guest(pair, "b")
    pair.holds("b", "alone" if has_the_deadlock(pair) else "frozen")


def before_the_disk_fails(pair: Pair) -> None:
    """The write of `sync` itself finds the failure."""
    write_alone(pair)
    pair.sh("b", "echo 0 >/proc/sys/vm/dirty_writeback_centisecs")
    # LVM's scans read the first blocks with direct I/O, which would write them back too early.
    pair.sh("b", f"echo cached | dd of={pair.device} bs=4096 seek=100 conv=sync")
    break_disk(pair, "b")
    begin_sync(pair)
    pair.await_state("b", disk="Diskless", suspended="no-data")
    expect_stop_without_deadlock(pair)


@case("drbd answers other commands while sync waits for a write to a failed disk", lasts=80)
def failed_disk(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    start_guest(pair, "b")
    after_the_disk_is_released(pair)
    before_the_disk_fails(pair)


@case("drbd answers other commands while sync waits for a write that fencing has frozen", lasts=80)
def fenced(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    start_guest(pair, "b")
    freeze(pair, "frozen")
    begin_sync(pair)
    expect_stop_without_deadlock(pair)
