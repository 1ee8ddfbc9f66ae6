"""`vm migrate --storage` within one host, folders on the target, and snapshots in an offline migration."""
import os
from typing import Any

from case import case
from cluster import expect, wait_for
from everyday_site import MIB, disks, refused, result_of, run, site, volumes
from migration_site import FOLDER, Site
from vm_needs import LOCAL, define, disk, share

SLOW = f"{LOCAL}/slow"


def begin(s: Site, storage: str) -> int:
    """Returns once QEMU copies. At this rate that takes minutes."""
    number = result_of(s, "vm", "migrate", "web", "--storage", storage, "--limit-rate", "64K", "--detach")["operation"]
    wait_for(lambda: s.h[1].virsh("dumpxml", "web").stdout.count("<mirror ") == 2, "the copies have begun", 60, 0.2)
    return int(number)


def stays_on(s: Site, folder: str) -> None:
    paths = [f"{folder}/web.raw", f"{folder}/data.raw"]
    s.path = paths[0]
    s.counts_on(1, 1)
    expect(disks(s, "web") == disks(s, "web", live=True) == paths, f"libvirt has {paths}")
    expect("<mirror " not in s.h[1].virsh("dumpxml", "web").stdout, "no copy goes on")
    wait_for(lambda: s.c.essaim(3, "vm", "show", "web")["vms"][0]["edited"] is False, "the ledger agrees")


@case("everyday: disks move within a host under a running guest, through a cancel and restarts of daemons", lasts=30)
def live(clusters: list[Any]) -> None:
    s = site(clusters)
    s.add_storage("slow")
    data = os.urandom(64 * MIB)
    s.create(FOLDER, more=disk(f"{FOLDER}/data.raw", "vdb"), files={f"{FOLDER}/data.raw": data})
    refused(s, "vm", "migrate", "web", "--storage", "local", says="already on that storage")
    expect("while it runs" in run(s, "vm", "migrate", "web", "--storage", "slow", "--dry-run"), "the plan says how")

    number = begin(s, "slow")
    s.c.essaim(3, "op", "cancel", number)
    s.outcome(number)
    stays_on(s, FOLDER)
    expect(os.listdir(s.file(1, SLOW)) == [], "the new disks are removed")

    number = begin(s, "slow")
    s.c[1].terminate()
    s.h[1].stop_libvirt()
    s.h[1].start_libvirt()
    s.c[1].start()
    for target in ("vda", "vdb"):
        s.h[1].virsh("blockjob", "web", target, "--bandwidth", "0")
    code, said = s.outcome(number)
    expect(code == 0, f"it goes on: {said}")
    stays_on(s, SLOW)
    expect(s.file(1, f"{SLOW}/data.raw").read_bytes() == data, "the data is the same")
    expect(volumes(s) == {"slow/web", "slow/data"} and len(s.c.essaim(3, "volume", "kept")["kept"]) == 2, "recorded")
    run(s, "vm", "confirm", "web")
    expect(s.files(1) == [], "the old disks are deleted")

    number = begin(s, "local")
    s.h[1].virsh("destroy", "web")
    code, said = s.outcome(number)
    expect(code == 1 and "stopped the copy" in said and s.files(1) == [], f"a guest that ends leaves no copy: {said}")
    expect(disks(s, "web") == [f"{SLOW}/web.raw", f"{SLOW}/data.raw"], "and keeps its disks")
    run(s, "vm", "migrate", "web", "--to", "n1", "--storage", "vdb=vms")
    expect(disks(s, "web") == [f"{SLOW}/web.raw", f"{s.h.shared}/data.raw"], "one disk moves while it is off")
    run(s, "vm", "start", "web")
    s.counts_on(1, 2)


@case("everyday: a guest with ha = restart runs again once the ledger has its new disks", lasts=20)
def guarded(clusters: list[Any]) -> None:
    s = site(clusters)
    other = f"{s.c.folder}/other"
    os.mkdir(other)
    share(s.h, "other", other)
    wait_for(lambda: s.observed(3, "other"), "both hosts see the storage")
    s.create(s.h.shared)
    run(s, "vm", "set", "web", "--ha", "restart")
    wait_for(lambda: s.c.essaim(3, "vm", "show", "web")["vms"][0]["ha"] == "restart", "it is armed")
    refused(s, "vm", "migrate", "web", "--storage", "local", says="could not fail over")
    refused(s, "vm", "attach", "web", "--disk", "1M@local", says="could not fail over")
    run(s, "vm", "migrate", "web", "--storage", "other")
    s.path = f"{other}/web.raw"
    s.counts_on(1, 1)


@case("everyday: an offline migration takes snapshots along and creates folders, and a failed one restores them",
      lasts=20)
def snapshots(clusters: list[Any]) -> None:
    s = site(clusters)
    s.add_storage("slow")
    path = f"{FOLDER}/images/100/web.qcow2"
    s.run(1, "sh", "-ec", f"mkdir -p {os.path.dirname(path)}; qemu-img create -f qcow2 {path} 1M")
    define(s.h, "web", disk(path, image="qcow2"))
    for number in (1, 2):
        s.run(1, "qemu-io", "-c", f"write -P {number} 0 4k", path)
        s.h[1].virsh("snapshot-create-as", "web", f"s{number}")

    def has_snapshots(node: int, image: str) -> None:
        expect(s.h[node].virsh("snapshot-parent", "web", "--current").stdout.strip() == "s1", "the tree is whole")
        for number in (1, 2):
            s.h[node].virsh("snapshot-revert", "web", f"s{number}")
            expect(disks(s, "web", node) == [image], "a snapshot names the present disk")
            s.run(node, "qemu-io", "-c", f"read -P {number} 0 4k", image)
        expect(not list(s.file(node, "/var/lib/libvirt/qemu").glob("essaim-snapshots-*.json")), "no record is left")

    s.file(2, f"{FOLDER}/images").write_text("not a folder")
    refused(s, "vm", "migrate", "web", "--to", "n2", says="images", dry_run=False)
    has_snapshots(1, path)
    s.file(2, f"{FOLDER}/images").unlink()
    run(s, "vm", "migrate", "web", "--to", "n2")
    has_snapshots(2, path)
    run(s, "vm", "migrate", "web", "--storage", "slow")
    has_snapshots(2, f"{SLOW}/web.qcow2")
    run(s, "vm", "start", "web")
    refused(s, "vm", "migrate", "web", "--to", "n1", says="--offline")

    s.run(1, "qemu-img", "create", "-f", "qcow2", f"{FOLDER}/db.qcow2", "1M")
    define(s.h, "db", disk(f"{FOLDER}/db.qcow2", image="qcow2"))
    define(s.h, "none", "")
    run(s, "vm", "migrate", "db", "none", "--to", "n2")
    run(s, "vm", "migrate", "db", "--to", "n1", "--format", "raw")
    expect("local/db" in volumes(s) and "none" in s.defined(2), "a file that becomes raw in a storage is a volume")
    s.h[1].virsh("snapshot-create-as", "db", "outer", "--disk-only")
    refused(s, "vm", "migrate", "db", "--to", "n2", says="has files of its own")
