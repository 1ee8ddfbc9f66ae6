"""Backups of containers in folders, on hosts without libvirt. tests/lab has those from LVM snapshots."""
import os
import re
import shutil
import signal
from pathlib import Path
from typing import Any

import daemon
from backup_site import Repository
from case import case
from cluster import expect, wait_for
from container_site import Site, site
from container_template import busybox
from containers_faults import crash


def repository(s: Site) -> Repository:
    shutil.copy(Path(daemon.HAND).with_name("essaim-backup"), Path(s.c.folder, "hand"))
    return Repository(s.c, s.hosts[1].run)


def running_container(s: Site, *options: str) -> Repository:
    v = repository(s).add()
    s.create("shop", s.template("tiny.tar.gz", busybox()), *options)
    s.start("shop")
    s.sh("shop", "echo first >/note")
    return v


def identity(s: Site, name: str) -> set[str]:
    definition, = (text for host in s.hosts.values() for path in host.file("/var/lib/essaim-lxc").glob("*.xml")
                   if f"<name>{name}<" in (text := path.read_text()))
    return set(re.findall(r"<uuid>.*</uuid>|<mac .*/>", definition))


@case("backup: a container is stopped for it, and comes back as a copy and in place", lasts=25)
def stopped_for_it(clusters: list[Any]) -> None:
    with site(clusters) as s:
        v = running_container(s, "--bridge", "br0")
        v.fails("backup", "run", "shop", says="Add --stop")
        said = v.run("backup", "run", "shop", "--stop")
        expect("is complete" in said and "running again" in said, said)
        s.has_booted("shop", 1, 2)
        v.run("backup", "restore", "shop", "--as", "twin", "--node", "n2")
        s.start("twin", 2, 2)
        expect(s.sh("twin", "cat /note") == "first", "the copy has the data")
        expect(len(identity(s, "twin") - identity(s, "shop")) == 2, "and another UUID and MAC address")
        s.sh("shop", "echo second >/note")
        v.run("ct", "stop", "shop")
        v.run("backup", "restore", "shop", "--confirm", "shop")
        s.start("shop", 1, 2)
        expect(s.sh("shop", "cat /note") == "first", "it is rolled back")

        s.sh("shop", "echo third >/note")
        expect("everything was read" in v.run("backup", "run", "shop", "--stop", "--incremental"), "it has no bitmap")
        v.run("backup", "restore", "shop", "--as", "pieces", "--node", "n1")
        s.start("pieces", 1, 3)
        expect(s.sh("pieces", "cat /note") == "third", "a backup in pieces restores too")


def every_ending_restarts_it(s: Site, v: Repository) -> int:
    away = v.folder.rename(v.folder.with_name("away"))
    v.fails("backup", "run", "shop", "--stop", says="cannot open 'vault'")
    away.rename(v.folder)
    s.has_booted("shop", 1, 1)
    for boots, fault in enumerate(("cancel", "helper", "restic", "daemon"), 2):
        with v.holding("shop", "--stop") as number:
            s.becomes("shop", {"n1": "off"})
            v.fails("ct", "start", "shop", says="is locked")
            if fault == "cancel":
                v.attempt("op", "cancel", number)
            elif fault == "daemon":
                crash(s.hosts[1])
                wait_for(lambda: not v.helpers(), "the helper ends")
                s.c[1].start()
            else:
                os.kill(v.stopped if fault == "restic" else v.helpers()[0], signal.SIGKILL)
        code, said = v.attempt("op", "wait", number, node=3)
        expect((code == 0) == (fault == "daemon") == bool(v.listed()), f"after the {fault}: {code} {said}")
        s.has_booted("shop", 1, boots)
    return boots


@case("backup: a container is started again after every ending, and restores on a new cluster", lasts=120)
def endings(clusters: list[Any]) -> None:
    with site(clusters) as s:
        v = running_container(s)
        v.run("vm", "set", "shop", "--tags", "prod", "--ha", "restart")
        s.c.wait_out_quarantine()
        boots = every_ending_restarts_it(s, v)
        s.create("idle", "vms/tiny.tar.gz")
        v.run("vm", "set", "idle", "--tags", "prod")
        with v.holding("idle") as first:
            second = v.begin("shop", "--stop")
            v.run("ct", "reset", "shop")  # It is not locked while it waits for its turn.
            s.has_booted("shop", 1, boots + 1)
        for number in (first, second):
            v.run("op", "wait", number)
        s.has_booted("shop", 1, boots + 2)
        v.run("backup", "run", "--tag", "prod", "--stop", "--keep", "1")
        s.has_booted("shop", 1, boots + 3)
        s.becomes("idle", {"n1": "off"})
        expect(sorted(backup["name"] for backup in v.listed()) == ["idle", "shop"], v.listed())
        v.fails("backup", "run", "idle", "--exclude", "root", says="leaves none of its disks")
        before = identity(s, "shop")
        v.run("ct", "stop", "shop")
        v.lose_cluster(clusters)
    with site(clusters) as s:
        repository(s).inherit(v)
        s.run("backup", "restore", "shop", node=1)
        s.start("shop", 1, boots + 3)
        expect(s.sh("shop", "cat /note") == "first" and identity(s, "shop") == before, "it has its data and identity")
