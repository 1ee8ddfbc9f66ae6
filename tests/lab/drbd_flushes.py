"""DRBD 8.4 loses a flush that its disk completes while I/O is suspended."""
from typing import Any

from case import case
from degraded_site import BLOCK, DegradedPair, found
from drbd_fencing import stop_daemon
from drbd_healing import start_guest, stop_guest
from site_of import expect, wait_for

BAD = 700


def begin_flush(pair: DegradedPair, first: str = ":") -> None:
    flush = f"dd if=/dev/null of={pair.device} conv=notrunc,fsync"
    pair.sh("a", f"rm -f /run/flushed; setsid sh -c '{first}; {flush} && touch /run/flushed' "
                 "</dev/null >/dev/null 2>&1 &")


def has_flushed(pair: DegradedPair) -> bool:
    return bool(pair.site["a"].try_("test -e /run/flushed")[0] == 0)


def kernel_says(pair: DegradedPair, words: str) -> None:
    minor = pair.name.removeprefix("essaim-")
    wait_for(lambda: words in pair.sh("a", f"grep -A1 ^{minor}: /proc/drbd"), f"/proc/drbd shows '{words}'", step=1)


def read_fails(pair: DegradedPair) -> None:
    pair.sh("a", "dmesg -c")
    status, said = pair.site["a"].try_(
        f"dd if={pair.device} of=/dev/null bs={BLOCK} skip={BAD} count=1 iflag=direct 2>&1", limit=120)
    expect(status == 1, f"the read fails: {said}")
    wait_for(lambda: "susp( 1 -> 0 )" in pair.sh("a", "dmesg").partition("IO ERROR")[2], "I/O resumes", step=1)


def flush_while_requests_are_held(pair: DegradedPair) -> None:
    pair.create("mirror/held", "4M")
    start_guest(pair, "a")
    pair.cut()
    pair.put("a", 5, "alone")
    with pair.bad_block("a", BAD):
        begin_flush(pair, f"until name=$(grep -l {pair.name}-good /sys/block/dm-*/dm/name); do sleep 0.1; done; "
                          "until read held <${name%name}suspended && [ $held = 1 ]; do usleep 5000; done")
        read_fails(pair)
        wait_for(lambda: has_flushed(pair), "the flush completes", 60)
        pair.sh("a", "rmmod dm_delay")
        read_fails(pair)
        expect("delay: unknown target" in pair.sh("a", "dmesg"), "the second read failed without that module")
        pair.put("a", 5, "later")
    pair.site["b"].link(1, True)
    pair.essaim("drbd connect mirror/held")
    pair.healthy()
    pair.expect_block(5, "later")
    stop_guest(pair, "a")


def lost_flush_is_reported(pair: DegradedPair) -> None:
    """Fencing suspends I/O. The next connection then waits for the lost flush too."""
    pair.create("mirror/lost", "4M")
    start_guest(pair, "a")
    pair.put("a", 5, "kept")
    pair.sh("a", f"dmsetup suspend {pair.mapping('a')}")
    begin_flush(pair)
    kernel_says(pair, " ap:1 ")
    stop_daemon(pair, "a")
    pair.site["b"].link(1, False)
    kernel_says(pair, " C s")
    pair.sh("a", f"dmsetup resume {pair.mapping('a')}")
    pair.site.start_daemon("a")
    kernel_says(pair, " C r")
    pair.site["b"].link(1, True)
    kernel_says(pair, "cs:WFReportParams")
    found(pair, "DRBD_DISK_HANGS", "mirror/lost")
    expect(not has_flushed(pair) and pair.shown()["verdict"] == "hangs", "the flush is lost, and the verdict says so")
    pair.power_on("a")
    pair.healthy()
    pair.expect_block(5, "kept")


@case("drbd holds no flush for a bad sector, and the doctor reports a flush that DRBD has lost", lasts=200)
def flushes(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    for part in (flush_while_requests_are_held, lost_flush_is_reported):
        part(pair)
