"""Disks that another guest needs survive every way of deleting them."""
import os
import time
from pathlib import Path
from typing import Any

from case import case
from cluster import expect, wait_for
from everyday_site import MIB, refused, run, site
from migration_site import Site
from vm_needs import LOCAL, define, disk, machine, qcow2, succeeds
from vms import die

IN_USE = "'stranger' on 'n2' has it as a disk"


def kept(s: Site) -> list[str]:
    return [row["path"] for row in s.c.essaim(3, "volume", "kept")["kept"]]


@case("deletion: a command, a job, a child and the expiry all find a user behind a bind mount", lasts=40)
def every_way_in(clusters: list[Any]) -> None:
    s = site(clusters)
    alias = f"{LOCAL}/alias"
    s.file(2, alias).mkdir()
    s.run(2, "mount", "--bind", s.h.shared, alias)
    run(s, "volume", "create", "vms/data", "1M")
    for name in ("web", "gone", "moved"):
        run(s, "vm", "create", name, "--disk", "1M@vms", "--node", "n1")
    run(s, "vm", "delete", "gone", "--confirm", "gone")
    run(s, "vm", "migrate", "moved", "--storage", "local")
    files = sorted(Path(s.h.shared).glob("[!.]*.raw*"))
    expect(len(files) == 4, f"a volume, a disk, a deleted guest's volume and a kept source: {files}")
    devices = "".join(disk(f"{alias}/{path.name}", f"vd{letter}") for path, letter in zip(files, "abcd"))
    s.h[2].virsh("define", machine(s.h, "stranger", devices))

    for words in ("volume remove vms/data", "volume rename vms/data other", "vm delete web --confirm web",
                  "volume migrate vms/data --storage local --to n1", "vm migrate web --storage local",
                  "volume confirm gone", "vm confirm moved"):
        refused(s, *words.split(), says=IN_USE)
        run(s, "job", "add", "once", "--at", "2037-01-01", "--", *words.split())
        refused(s, "job", "run", "once", says=IN_USE, dry_run=False)
        run(s, "job", "remove", "once")

    def refusals() -> int:
        return sum(Path(node.log).read_text().count(IN_USE) for node in s.c)
    before = refusals()
    run(s, "cluster", "set", "keep-sources", "1s")
    wait_for(lambda: refusals() >= before + 2, "the expiry of both records is refused", 60, step=0.5)
    expect(all(path.exists() for path in files), "every disk is still there")
    run(s, "cluster", "set", "keep-sources", "7d")
    former = next(path.name.partition(".kept")[0] for path in files if path.name.startswith("moved"))
    s.h[2].virsh("define", machine(s.h, "unseen", disk(f"{alias}/{former}")))
    s.h[2].virsh("undefine", "stranger")
    refused(s, "vm", "confirm", "moved", says="'unseen' on 'n2'")
    s.h[2].virsh("undefine", "unseen")
    run(s, "volume", "confirm", "gone")
    run(s, "vm", "confirm", "moved")
    expect(not kept(s), "without their user they are deleted")


@case("deletion: a base image in an undeclared common folder stays, and equal local paths are told apart", lasts=20)
def undeclared_folder(clusters: list[Any]) -> None:
    s = site(clusters)
    common = Path(s.c.folder, "common")
    common.mkdir()
    base = qcow2(f"{common}/base.img")
    define(s.h, "tpl", disk(base, image="qcow2"))
    define(s.h, "kid", disk(qcow2(f"{common}/kid.img", "-b", base, "-F", "qcow2"), image="qcow2"), node=2)
    refused(s, "vm", "delete", "tpl", "--confirm", "tpl", says="'kid' on 'n2'")
    refused(s, "vm", "migrate", "tpl", "--storage", "local", says="'kid' on 'n2'")
    run(s, "vm", "start", "kid")

    path = f"{LOCAL}/disk0.img"
    s.file(1, path).write_bytes(bytes(MIB))
    time.sleep(1.1)  # Change times are compared in seconds.
    for spare in (s.file(2, f"{LOCAL}/a"), s.file(2, f"{LOCAL}/b")):
        spare.write_bytes(bytes(MIB))
        if spare.stat().st_ino != s.file(1, path).stat().st_ino:
            os.replace(spare, s.file(2, path))
    for node in (1, 2):
        define(s.h, f"own{node}", disk(path), node=node)
    run(s, "vm", "delete", "own1", "--confirm", "own1")
    run(s, "volume", "confirm", "own1")
    expect(s.file(2, path).exists() and not kept(s), "only the first host's file is deleted")


@case("deletion: the advice of vm delete spares an earlier machine of that name", lasts=15)
def advice(clusters: list[Any]) -> None:
    s = site(clusters)
    lists = []
    for _ in range(2):
        run(s, "vm", "create", "web", "--disk", "1M@local", "--node", "n1")
        said = " ".join(run(s, "vm", "delete", "web", "--confirm", "web").split())
        lists.append(kept(s))
    refused(s, "volume", "confirm", "web", says="several deleted machines")
    run(s, *said.rpartition("essaim ")[2].split())
    expect(kept(s) == lists[0] != lists[1], f"the first machine's disks are still kept: {kept(s)}")


@case("deletion: a host that is down still counts after all other daemons have restarted", lasts=20)
def lost_report(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "volume", "create", "vms/data", "1M")
    s.h[2].virsh("define", machine(s.h, "stranger", disk(f"{s.h.shared}/data.raw")))
    for node in (2, 1):
        die(s.h, node)
    s.c[3].terminate()
    for node in (1, 3):
        s.c[node].start()
    wait_for(lambda: "declare-dead n2" in " ".join(str(s.c.refused(1, "volume", "remove", "vms/data")).split()),
             "the removal is refused for n2", 120, step=1)
    wait_for(lambda: succeeds(s.h, 1, "node", "declare-dead", "n2", "--confirm", "n2"), "n2 is dead", 120, step=1)
    refused(s, "volume", "remove", "vms/data", says="--assume-unused")
    run(s, "vm", "create", "web", "--disk", "1M@vms", "--node", "n1")
    run(s, "vm", "delete", "web", "--confirm", "web")
    refused(s, "volume", "confirm", "web", says="--assume-unused")
    run(s, "volume", "confirm", "web", "--assume-unused")
    expect(not kept(s), "the consent reaches the children of a confirmation")

    run(s, "vm", "create", "db", "--volume", "vms/data", "--node", "n1")
    run(s, "vm", "delete", "db", "--confirm", "db")
    run(s, "volume", "create", "vms/data", "1M")
    s.c[2].start()
    wait_for(lambda: "the former path" in " ".join(str(s.c.refused(1, "volume", "confirm", "db")).split()),
             "a new file does not free the disk of the guest that was overlooked", 120, step=1)
