"""The random walk of tests/walk on thin LVM or ZFS, and DRBD or NFS. Its output is a script that replays it.

ESSAIM_WALK_SEED, ESSAIM_WALK_COMMANDS  choose the walk
ESSAIM_WALK_SCRIPT                      names a script to replay instead
ESSAIM_WALK_GO_ON=1                     continues after a fault
ESSAIM_LAB_LIMIT_S                      gives a long walk its time: allow 30 seconds for each command
"""
import os
import sys
from pathlib import Path
from typing import Any

import walk_hosts
from case import case
from site_of import expect

NEEDS_WHOLE_IMAGE = True
# The lab is too slow for a random walk to reach these states.
OPENING = """
901 n1 cli vm create web --memory 16M --node n1 --disk 1M@ssd --disk 1M@nas --firmware uefi --tpm
902 n1 cli backup run web
903 n1 cli backup restore web --confirm web
904 n1 cli vm migrate web --to n2
905 n2 cli vm revert web --to {state:903.state} --confirm web
906 n1 cli vm delete web --confirm web
907 n1 cli vm revert web --to {state:906.state} --confirm web
908 n1 cli volume confirm {operation:905.state}
909 n1 cli backup run web --incremental
"""


def chosen_walk() -> dict[str, Any]:
    order = {"go_on": os.environ.get("ESSAIM_WALK_GO_ON") == "1"}
    if path := os.environ.get("ESSAIM_WALK_SCRIPT"):
        return order | {"script": Path(path).read_text()}
    return order | {"script": OPENING, "seed": int(os.environ.get("ESSAIM_WALK_SEED", 1)),
                    "commands": int(os.environ.get("ESSAIM_WALK_COMMANDS", 12))}


def take_walk(new_site: Any, zfs: bool, nas: str = walk_hosts.NAS_ON_DRBD) -> None:
    sys.path.append(str(walk_hosts.ROOT / "tests/walk"))  # Other scenarios must not see these modules.
    from lab_site import LabSite, ZfsLabSite
    from trial import walk
    order = chosen_walk()
    journal = list(walk((ZfsLabSite if zfs else LabSite)(walk_hosts.start(new_site, zfs, nas)), order))
    faults = [f"{line['step']}: {fault}" for line in journal for fault in line["faults"]]
    expect(not faults, "\n".join(faults))
    expect(any(line["given"] for line in journal), "the walk gave a command")


@case("walk: random commands on thin LVM and DRBD", lasts=900)
def on_thin_lvm(new_site: Any) -> None:
    take_walk(new_site, False)


@case("walk: random commands on ZFS and DRBD", lasts=900)
def on_zfs(new_site: Any) -> None:
    take_walk(new_site, True)


@case("walk: random commands on ZFS and NFS", lasts=900)
def on_zfs_and_nfs(new_site: Any) -> None:
    take_walk(new_site, True, walk_hosts.NAS_ON_NFS)
