"""`vm adopt` for machines with unusual names, and for those whose node has left the cluster."""
import os
import re
import shlex
import shutil
from pathlib import Path
from xml.sax.saxutils import escape

from case import case
from cluster import expect, wait_for
from hosts import Hosts
from vms import essaim, row_of


def run(h, *words):
    return h.c.essaim(1, *words, as_json=False)


def advice(talk, start):
    """The suggested command that begins so, split as a shell would, without its first word."""
    return shlex.split(re.search(re.escape(start) + ".*", talk).group())[1:]


def define(h, file, name):
    path = Path(h.definition(file))
    path.write_text(path.read_text().replace(f"<name>{file}<", f"<name>{escape(name)}<"), encoding="utf-8")
    h[1].virsh("define", str(path))
    h.become(1, name, {"n1": "off"})


@case("vm adopt: any name that libvirt has is taken, also after virsh domrename, and advice is quoted", lasts=10)
def names(clusters):
    h = Hosts(clusters, 1, 1)
    for i, name in enumerate(("Windows 10", "Comptabilité", "srv(old)", "R&D's \"$HOME\" <%s>")):
        define(h, f"m{i}", name)
        talk = h.c.refused(1, "vm", "migrate", name, "--to", "n1")
        expect(advice(talk, "essaim vm adopt") == ["vm", "adopt", name], talk)
        essaim(h, 1, "adopt", name)
        essaim(h, 1, "start", name)
        talk = h.c.refused(1, "vm", "define", os.path.join(h.c.folder, f"m{i}.xml"))
        expect(advice(talk, "essaim vm show") == ["vm", "show", name], talk)
        essaim(h, 1, "stop", name)
    essaim(h, 1, "rename", name, "plain")
    expect("plain" in h[1].virsh("list", "--all", "--name").stdout.split(), "libvirt has the new name")

    essaim(h, 1, "set", "Windows 10", "--tags", "office")
    h[1].virsh("domrename", "Windows 10", "Windows 11")
    essaim(h, 1, "adopt", "Windows 10", "--dry-run")
    expect(row_of(h, 1, "Windows 10"), "a dry run changes nothing")
    wait_for(lambda: h.c.essaim(1, "vm", "show", "Windows 11", check=False).returncode == 0, "the new name is seen")
    essaim(h, 1, "adopt", "Windows 11")
    expect(row_of(h, 1, "Windows 11")["tags"] == "office" and not row_of(h, 1, "Windows 10"), "the record follows")
    define(h, "dash", "-x")
    h.c.refused(1, "vm", "adopt", "--", "-x", says=["virsh domrename -- -x NEW"])


def restore(h):
    """Backs the cluster up, empties every node, and restores it. libvirt and the disks stay."""
    c, backup = h.c, os.path.join(h.c.folder, "backup")
    run(h, "cluster", "backup", backup)
    for node in c:
        node.terminate()
        shutil.rmtree(node.data)
    c.start()
    run(h, "cluster", "restore", backup, "--name", "n1", "--yes")
    wait_for(c.master, "the restored cluster has a master")
    c.join(2, 1, c.token(1))
    wait_for(lambda: h.libvirt(1) == h.libvirt(2) == {"n1": "seen", "n2": "seen"}, "both hosts report their libvirt")
    h.become(2, "db", {"n1": "running"})
    wait_for(lambda: c[1].status()["level"] >= 5, "the level is 5")


def placements(h):
    return sorted((vm["name"], vm["placed"]) for vm in h.c[1].ask("vm list")["vms"])


@case("vm adopt: after cluster restore every machine is taken back with its volumes, or forgotten", lasts=25)
def after_restore(clusters):
    h = Hosts(clusters, 2, 2)
    c, folder = h.c, Path(h.shared)
    run(h, "storage", "add", "local", "--type", "dir", "--path", folder)
    essaim(h, 1, "create", "db", "--memory", "16M", *["--disk", "1M@local"] * 3)
    essaim(h, 1, "create", "web", "--memory", "16M", "--disk", "1M@local")
    essaim(h, 1, "create", "reinstalled", "--memory", "16M", "--disk", "1M@local", "--node", "n2")
    run(h, "volume", "snapshot", "local/db", "monday")
    for node in ("n1", "n2"):  # Both hosts have a volume of this name; in this test they share the folder.
        (folder / "twin.raw").unlink(missing_ok=True)
        run(h, "volume", "create", "local/twin", "1M", "--node", node)
    for name in ("unproven", "obsolete"):
        essaim(h, 1, "define", h.definition(name), "--node", "n2")
    essaim(h, 1, "set", "db", "--tags", "prod")
    essaim(h, 1, "start", "db")
    for name in ("reinstalled", "unproven", "obsolete"):
        h[2].virsh("undefine", name)
    restore(h)

    orphans = [(name, "a node that left") for name in ("db", "obsolete", "reinstalled", "unproven", "web")]
    c.found(1, "VM_ORPHANED", says=("db",))
    c.refused(1, "vm", "stop", "db", says=["essaim vm adopt db --node NODE"])
    c.refused(1, "vm", "adopt", "db", "--node", "n2", says=["it runs on 'n1'"])
    c.refused(1, "vm", "adopt", "web", "--node", "n2", says=["it is defined on 'n1'"])
    plan = c.essaim(1, "vm", "adopt", "--node", "n1", "--dry-run")["text"]
    expect(all(plan.count(word) == 1 for word in ("'db'", "'web'", "local/db-disk3")), plan)
    expect(placements(h) == orphans, placements(h))

    essaim(h, 2, "adopt", "--node", "n1")
    wait_for(lambda: {("db", "n1"), ("web", "n1")} <= set(placements(h)), "both are placed on n1")
    expect(h[1].running() == {"db"} and row_of(h, 1, "db")["tags"] == "prod", "db runs on, with its settings")
    essaim(h, 1, "adopt", "--node", "n1")
    essaim(h, 1, "stop", "db")
    essaim(h, 1, "start", "web")
    taken = {volume["name"] for volume in c[1].ask("volume list")["recorded"] if volume["node"] == "n1"}
    expect(taken == {"db", "db-disk2", "db-disk3", "monday", "web"}, taken)
    run(h, "volume", "remove", "local/monday")
    talk = c.refused(1, "volume", "adopt", "local/twin", "--node", "n1", says=["2 former nodes"])
    run(h, "volume", "adopt", "local/twin", "--node", "n1", "--from", re.search(r"--from\s+(\w+)", talk).group(1))

    c.refused(1, "vm", "adopt", "reinstalled", says=["no member has it"])
    (folder / "reinstalled.raw").rename(folder / "away")
    c.refused(1, "vm", "adopt", "reinstalled", "--node", "n2", says=["cannot take back the volume"])
    (folder / "away").rename(folder / "reinstalled.raw")
    essaim(h, 1, "adopt", "reinstalled", "--node", "n2")
    essaim(h, 1, "start", "reinstalled")
    expect(h[2].running() == {"reinstalled"}, "it was defined from its record")

    essaim(h, 1, "undefine", "obsolete")
    expect(not row_of(h, 1, "obsolete") and (folder / "obsolete.raw").exists(), "only its record is gone")
    declare = advice(c.refused(1, "vm", "adopt", "unproven", "--node", "n2"), "essaim node declare-dead")
    run(h, *declare, "--confirm", declare[-1])
    essaim(h, 1, "adopt", "unproven", "--node", "n2")
    expect(row_of(h, 1, "unproven")["placed"] == "n2", "it is placed once its former host is declared dead")
