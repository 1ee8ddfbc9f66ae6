"""Reads snapshots and backing volumes on the hosts of soak_site.py, without asking DRBD."""
import base64
import gzip
from typing import Any

from site_of import expect, wait_for
from soak_guest import MIB, VOLUME_MIB, Write, missing_anywhere
from soak_site import HOSTS, SoakSite


def snapshots(site: SoakSite, guest: str = "web") -> dict[str, Any]:
    return {state["snapshot"]: state for state in site.order(f"vm history {guest}")["states"] if "snapshot" in state}


def contents(site: SoakSite, host: str, path: str, mib: int) -> bytes:
    script = (f"path={path}; [ -e $path ] || lvchange -ay -K $path >/dev/null 2>&1; "
              f"dd if=$path iflag=direct bs=1M count={mib} status=none | gzip -1 | base64")
    data = gzip.decompress(base64.b64decode(site[host].sh(script, limit=120)))
    expect(len(data) == mib * MIB, f"{host} has {path}")
    return data


def on_both_hosts(site: SoakSite, path: str, mib: int) -> bytes:
    copies = site.at_once(lambda host: contents(site, host.name, path, mib), HOSTS)
    expect(copies["a"] == copies["b"], f"both hosts have the same data in {path}")
    return bytes(copies["a"])


def await_no_copies(site: SoakSite, guest: str = "web") -> None:
    wait_for(lambda: not snapshots(site, guest), "no snapshot is listed", 400, 3)
    for host in HOSTS:
        names = site[host].sh("lvs -o name; [ ! -e /sbin/zfs ] || zfs list -o name", limit=120)
        expect(".kept-s" not in names, f"{host} has no copy of a snapshot")


def check_and_remove(site: SoakSite, earlier: list[Write]) -> int:
    """Each whole snapshot has the writes from before it was asked for. Returns their number."""
    whole = [state for state in snapshots(site).values() if state["whole"]]
    for state in whole:
        hosts = {state["node"], state.get("peer", state["node"])}
        copies = {contents(site, host, state["disks"][0]["path"], VOLUME_MIB) for host in hosts}
        expect(len(copies) == 1 or site.records_are_in_a_file, f"the copies of a snapshot are equal: {state}")
        expect(not any(missing_anywhere(earlier, copy) for copy in copies), f"it has the earlier writes: {state}")
    wait_for(lambda: all(state["whole"] for state in snapshots(site).values()), "failed snapshots are removed", 700, 3)
    for state in whole:
        site.order(f"vm remove-snapshot web {state['id']}")
    await_no_copies(site)
    return len(whole)
