"""An administrator works with `zfs` and LVM's commands beside essaim."""
import contextlib
from typing import Any, Iterator

from case import case
from pool_hosts import DATASET, ZVOLS
from site_of import expect, wait_for
from zfs_real import ZfsSite

NEEDS_WHOLE_IMAGE = True
COMMANDS = {"tank": ("zfs list -H -o name", "zfs rename", "zfs create -s -V 4M", "zfs destroy"),
            "wide": ("lvs --noheadings -o lv_full_name", "lvrename", "lvcreate -y -L 4M -n", "lvremove -y")}


@contextlib.contextmanager
def disk_replaced(lab: ZfsSite, storage: str, ending: str = ".kept") -> Iterator[None]:
    """Another volume has its name. The end fails if that is gone."""
    listing, rename, create, remove = COMMANDS[storage]
    disk, = lab.sh("b", f"{listing} 2>/dev/null | grep 'on-{storage}{ending}'").split()
    lab.sh("b", f"{rename} {disk} {disk}-aside && {create} {disk}")
    yield
    lab.sh("b", f"udevadm settle && {remove} {disk} && {rename} {disk}-aside {disk}")


def is_whole(lab: ZfsSite, guest: str) -> bool:
    state, = lab.essaim(f"vm history {guest}", "b")["states"]
    return state["whole"]


def take_snapshots(lab: ZfsSite) -> None:
    """They come first, because LVM's reports count only for a snapshot that is five minutes old."""
    for storage in COMMANDS:
        guest = f"on-{storage}"
        lab.run(f"vm create {guest} --memory 16M --image /root/image --disk 4M@{storage}")
        lab.run(f"vm snapshot {guest} first")


def no_answer_proves_nothing(lab: ZfsSite) -> None:
    revert = "vm revert on-tank --to first --confirm on-tank --dry-run"
    lab.sh("b", "echo 40 >/run/delay")
    lab.wrap("/usr/sbin/zfs", 'case "$*" in get*.kept-*) sleep $(cat /run/delay);; esac')
    lab.run(revert, says="does not answer, or is not mounted", status=1)
    state, = lab.essaim("vm history on-tank", "b")["states"]
    expect("unchecked" in state and state["disks"][0]["contents"] != "lost", f"the history does not guess: {state}")
    lab.sh("b", "echo 3 >/run/delay")
    lab.run(revert, says="return 'on-tank' to the snapshot")
    lab.sh("b", "mv /usr/real/zfs /usr/sbin/zfs")


def a_replaced_successor_keeps_the_old_disk(lab: ZfsSite, storage: str, number: int) -> None:
    def is_refused() -> bool:
        return "essaim's tag" in lab.sh("b", f"essaim --timeout 2m volume confirm {number} --dry-run 2>&1 || true")
    with disk_replaced(lab, storage, " *$"):
        lab.run(f"volume confirm {number}", says="may be the only copy", status=1)
        wait_for(is_refused, "a dry run notices the other volume", 180, 3)
    wait_for(lambda: not is_refused(), "the successor is back", 180, 3)


def a_name_proves_nothing(lab: ZfsSite) -> None:
    for storage, (listing, *_) in COMMANDS.items():
        guest = f"on-{storage}"
        with disk_replaced(lab, storage):
            wait_for(lambda: not is_whole(lab, guest), "the history shows the loss", 420, 5)
            revert = f"vm revert {guest} --to first --confirm {guest} --dry-run"
            # LVM's report counts once a snapshot is five minutes old, and the master's clock may be behind b's.
            wait_for(lambda: lab.site["b"].try_(f"essaim {revert}")[0] != 0, "the master sees the loss too", 30, 1)
            lab.run(revert, says="lacks the tag", status=1)
            lab.run(f"vm remove-snapshot {guest} first", says="lacks the tag", status=1)
        wait_for(lambda: is_whole(lab, guest), "the snapshot is back", 180, 3)
        number = lab.essaim(f"vm revert {guest} --to first --confirm {guest} --detach", "b")["operation"]
        lab.run(f"op wait {number}")
        lab.run(f"vm remove-snapshot {guest} first")
        with disk_replaced(lab, storage):
            for words in (f"vm revert {guest} --to {number} --confirm {guest}", f"volume confirm {number}"):
                lab.run(words, says="lacks the tag", status=1)
        a_replaced_successor_keeps_the_old_disk(lab, storage, number)
        lab.run(f"volume confirm {number}")
        expect(".kept" not in lab.sh("b", listing), f"essaim's own kept disks on {storage} are deleted")


def a_replaced_zvol_is_missing(lab: ZfsSite) -> None:
    def presence() -> str:
        return next(one["there"] for one in lab.essaim("volume list", "b")["recorded"] if one["name"] == "data")

    lab.run("volume create tank/data 4M")
    lab.sh("b", f"zfs create -s -V 4M tank/new; zfs rename {DATASET}/data tank/old; zfs rename tank/new {DATASET}/data")
    wait_for(lambda: presence() == "not seen", "a zvol without a tag is not the volume", 180, 3)
    lab.sh("b", f"zfs rename {DATASET}/data tank/new; zfs rename tank/old {DATASET}/data")
    wait_for(lambda: presence() == "yes", "the volume is back", 180, 3)


def other_users_are_named(lab: ZfsSite) -> None:
    lab.run("volume snapshot tank/data copy")
    origin = lab.sh("b", f"zfs list -H -o origin {DATASET}/copy")
    for begin, reason, end in ((f"zfs clone {origin} tank/mine", "destroy tank/mine", "zfs destroy tank/mine"),
                               (f"zfs hold keep {origin}", f"zfs holds {origin}", f"zfs release keep {origin}")):
        lab.sh("b", begin)
        lab.run("volume remove tank/data", says=reason, status=1)
        lab.sh("b", f"udevadm settle; {end}")
    lab.run("volume remove tank/data")
    lab.run(f"volume remove tank/copy 3<{ZVOLS}/copy", says="fuser", status=1)
    lab.run("volume remove tank/copy")


@case("zfs beside an administrator: other zvols, clones and holds are neither deleted nor taken for volumes", lasts=500)
def foreign(new_site: Any) -> None:
    lab = ZfsSite(new_site)
    for part in (take_snapshots, a_replaced_zvol_is_missing, other_users_are_named, no_answer_proves_nothing,
                 a_name_proves_nothing):
        part(lab)
