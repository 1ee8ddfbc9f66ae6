"""The jobs, volumes and backups of version 0.2.0 during and after a rolling upgrade."""
import os
from pathlib import Path
from typing import Any

import daemon
import release
from backup_site import Repository
from case import case
from cluster import expect, wait_for
from everyday_site import disks, refused, run
from migration_site import FOLDER, Site
from vm_needs import disk, machine


def upgrade(s: Site, index: int) -> None:
    s.c[index].terminate()
    s.c[index].essaimd = daemon.ESSAIMD
    s.c[index].start()
    wait_for(s.c.master, "there is a master")
    s.c.wait_caught_up(index)


def drops_nothing_silently(s: Site) -> None:
    for line in ("vm create db --disk 1M@local --tags a", "backup restore web --disk vda", "vm set web --os linux",
                 "backup run web --incremental"):
        said = s.c.refused(1, *line.split())
        expect("daemon is older" in said or "has no argument" in said, f"{line}: {said}")
    file = Path(s.c.folder, "7.conf")
    file.write_text("memory: 64\ntags: shop\n")
    for node, carried in ((1, False), (3, True)):
        guest = s.c.essaim(node, "vm", "import", file, "--node", "n1", "--dry-run")["guest"]
        expect(("tags" in guest) == carried != ("tags" in guest["unused"]), f"{guest}")


@case("identity: under a master of 0.2.0 a command still asks the hosts, and its jobs and backups get IDs", lasts=50)
def from_previous(clusters: list[Any]) -> None:
    old = release.previous(6)[0]
    s = Site(clusters, daemons={1: old, 2: old})
    wait_for(lambda: all(node.status().get("level", 0) == 6 for node in s.c), "the level is 6")
    v = Repository(s.c, lambda *words: s.run(1, *words)).add()
    s.lead(1)
    v.run("vm", "create", "web", "--disk", "1M@local", "--node", "n1")
    v.run("backup", "run", "web", "--label", "old")
    v.run("backup", "run", "web")
    drops_nothing_silently(s)
    v.run("job", "add", "later", "--at", "2037-01-01", "--", "backup", "run", "db")
    v.run("job", "add", "night", "--at", "2037-01-01", "--", "backup", "run", "web")
    run(s, "volume", "create", "vms/data", "1M")
    os.link(f"{s.h.shared}/data.raw", f"{s.h.shared}/link")
    s.h[2].virsh("define", machine(s.h, "stranger", disk(f"{s.h.shared}/link")))
    refused(s, "volume", "remove", "vms/data", says="'stranger' on 'n2' has it as a disk")
    for _ in range(2):
        v.run("vm", "create", "twice", "--disk", "1M@vms", "--node", "n1")
        v.run("vm", "delete", "twice", "--confirm", "twice")
    s.c.wait_caught_up(3)
    refused(s, "volume", "confirm", "twice", says="several deleted machines")
    expect(len(list(Path(s.h.shared).glob("twice*"))) == 2, "the old master was not asked to delete them")
    v.run("vm", "create", "moved", "--disk", "1M@local", "--node", "n1")
    v.run("vm", "migrate", "moved", "--storage", "vms")
    s.lead(3)
    refused(s, "vm", "revert", "moved", "--to", "1", "--confirm", "moved", says="every member")
    run(s, "vm", "revert", "moved", "--confirm", "moved")

    for index in (2, 1):
        upgrade(s, index)
    wait_for(lambda: all(node.status().get("level", 0) >= 7 for node in s.c), "the level is 7")
    wait_for(lambda: v.attempt("backup", "restore", "web", "--dry-run")[0] == 0, "the hosts report again", 90, step=1)
    for whole, path in ((False, f"{s.h.shared}/moved.raw"), (True, f"{FOLDER}/moved.raw")):
        state, = s.c.essaim(3, "vm", "history", "moved")["states"]
        run(s, "vm", "revert", "moved", "--to", state["id"], "--confirm", "moved")
        expect(state["whole"] == whole and disks(s, "moved") == [path], f"it returns to {state}")
    v.run("backup", "run", "web", "--label", "new")
    for label in ("old", "old", "new"):
        plan = v.run("backup", "restore", "web", "--label", label, "--dry-run")
        expect(f"in place of {FOLDER}/web" in plan, f"the {label} backup recognizes its disk: {plan}")
        v.run("backup", "restore", "web", "--label", label, "--confirm", "web")
    run(s, "vm", "create", "db", "--disk", "1M@local", "--node", "n1")
    run(s, "job", "run", "later")
    run(s, "vm", "rename", "web", "shop")
    wait_for(lambda: s.c.essaim(3, "job", "show", "night")["arguments"]["name"] == "shop", "the job follows its guest")
    expect("will not expire" in v.run("backup", "run", "shop", "--job", "night", "--keep", "1"), "an old backup stays")
    expect("2 backups adopted" in v.run("backup", "adopt", "shop", "--job", "night"), "until it is adopted")
    v.run("backup", "run", "shop", "--job", "night", "--keep", "1")
    expect([backup["label"] for backup in v.listed("shop")] == ["", "new", "old"], "and then only a label keeps it")
