"""The kept source of a volume that has moved onto real DRBD, while the disks beneath DRBD fail."""
from typing import Any, Callable

from case import case
from drbd_fencing import Pair
from drbd_healing import await_equal_copies, break_disk, repair_disk, start_guest, stop_guest
from site_of import LOG, expect, wait_for

REFUSAL = "no host reports a current copy"


def move_onto_drbd(pair: Pair) -> None:
    pair.add_mirror().essaim("volume create fast/web 4M --node a")
    pair.sh("a", "echo original | dd of=/dev/vg0/web bs=4096 conv=sync,fsync")
    pair.essaim("volume migrate fast/web --storage mirror --to a")
    pair.name, pair.device = pair.resource("mirror/web"), "/dev/essaim/mirror/web"


def is_refused(pair: Pair) -> bool:
    return REFUSAL in str(pair.essaim("volume confirm mirror/web --dry-run", check=False))


def logged_refusals(pair: Pair) -> int:
    return sum(pair.sh(host, f"cat {LOG}").count(REFUSAL) for host in "abc")


@case("drbd successor: a kept source stays while no copy of its DRBD volume has the data", lasts=150)
def both_disks_fail(new_site: Callable[..., Any]) -> None:
    pair = Pair(new_site)
    move_onto_drbd(pair)
    pair.essaim("volume confirm mirror/web --dry-run")
    start_guest(pair, "b")
    break_disk(pair, "a")
    pair.write("b", "alone")
    pair.await_outdated("a")
    pair.essaim("volume confirm mirror/web --dry-run")  # One current copy is enough.

    break_disk(pair, "b")
    pair.begin_write("b", "last")
    pair.await_state("b", disk="Diskless")
    wait_for(lambda: is_refused(pair), "the loss of the last copy is reported", step=1)
    pair.site.refused("a", "volume confirm mirror/web", REFUSAL)
    before = logged_refusals(pair)
    pair.essaim("cluster set keep-sources 1s")
    wait_for(lambda: logged_refusals(pair) > before, "the expiry is refused", step=2)
    expect(pair.sh("a", "head -n 1 /dev/vg0/web.kept-*") == "original", "the source still has its data")

    pair.essaim("cluster set keep-sources 7d")
    for host in "ba":
        repair_disk(pair, host)
    pair.await_write("b")
    await_equal_copies(pair)
    wait_for(lambda: not is_refused(pair), "the copies are reported again", step=1)
    pair.essaim("volume confirm mirror/web")
    expect("web.kept" not in pair.sh("a", "ls /dev/vg0"), "the source is deleted")
    stop_guest(pair, "b")
