"""Restores and reverts after names and targets were reused."""
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

from backup_site import Vault
from case import case
from cluster import expect, wait_for
from everyday_site import MIB, disks, refused, run, site, volumes, xml
from migration_site import FOLDER, Site
from vm_needs import LOCAL, define, disk
from vms import die

NETWORK_DISK = ("<disk type='network'><driver type='raw'/><target dev='vdc'/>"
                "<source protocol='nbd'><host transport='unix' socket='/run/unused'/></source></disk>")


def stamp(s: Site, name: str, *texts: str) -> None:
    for path, text in zip(disks(s, name), texts):
        s.file(1, path).write_text(text.ljust(MIB))


def stamps(s: Site, name: str, node: int = 1) -> list[str]:
    return [s.file(node, path).read_text().strip() for path in disks(s, name, node)]


@case("identity: a restore follows a moved disk, and spares a new one with a saved disk's name and target", lasts=40)
def reused_target(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s = v.s
    v.run("vm", "create", "web", "--disk", "1M@local", "--disk", "1M@local", "--node", "n1")
    stamp(s, "web", "saved a", "saved b")
    v.run("backup", "run", "web")
    v.run("vm", "detach", "web", "vdb")
    v.run("vm", "migrate", "web", "--storage", "vms")
    v.run("volume", "remove", "local/web-disk2")
    v.run("vm", "attach", "web", "--disk", "1M@local")
    stamp(s, "web", "newer a", "in no backup")
    moved, new = disks(s, "web")
    plan = v.run("backup", "restore", "web", "--dry-run")
    expect(f"in place of {moved}" in plan and f"{new} is not in the backup" in plan, f"the plan names both: {plan}")
    v.run("backup", "restore", "web", "--confirm", "web")
    expect(stamps(s, "web") == ["saved a", "saved b"], "both disks are restored")
    v.run("vm", "revert", "web", "--confirm", "web")
    expect(stamps(s, "web") == ["newer a", "saved b"], "a revert brings back the replaced disk")
    said = v.run("backup", "restore", "web", "--confirm", "web")
    expect("not in the backup" not in said, f"restored and reverted disks keep their identity: {said}")
    v.run("vm", "confirm", "web")
    expect(not Path(moved).exists(), "the replaced disk is deleted")
    expect(new == f"{FOLDER}/web-disk2.raw" and s.file(1, new).read_text().strip() == "in no backup", "the other stays")


@case("identity: a restore leaves the XML of excluded disks alone, and refuses the name of two guests", lasts=40)
def excluded_and_namesakes(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s = v.s
    for name in ("root", "data"):
        v.run("volume", "create", f"local/{name}", "1M", "--node", "n1")
    s.run(1, "ln", "-s", f"{FOLDER}/data.raw", f"{LOCAL}/by-id")
    define(s.h, "web", disk(f"{FOLDER}/root.raw") + disk(f"{LOCAL}/by-id", "vdb") + NETWORK_DISK)
    s.h.become(3, "web", {"n1": "off"})

    def excluded() -> list[bytes]:
        return [ElementTree.tostring(element) for element in xml(s, "web").findall("devices/disk")[1:]]
    before = excluded()
    v.run("backup", "run", "web", "--exclude", "vdb,vdc")
    v.run("backup", "restore", "web", "--confirm", "web")
    expect(excluded() == before and len(before) == 2, f"the link and the network disk are unchanged: {excluded()}")

    v.run("vm", "delete", "web", "--confirm", "web")
    v.run("vm", "create", "web", "--disk", "1M@local", "--node", "n1")
    v.run("backup", "run", "web")
    v.run("vm", "delete", "web", "--confirm", "web")
    code, said = v.attempt("backup", "restore", "web")
    expect(code == 1 and said.count("essaim backup restore web --id") == 2, f"it lists both machines: {said}")
    expect(v.run("backup", "list").count("web (") == 2, "and so does the list")


@case("identity: generated volume names are free on all hosts, and a revert takes no namesake of a disk", lasts=20)
def names(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "vm", "create", "web", "--disk", "1M@local", "--node", "n1")
    stamp(s, "web", "first")
    run(s, "vm", "rename", "web", "old")
    run(s, "vm", "clone", "old", "web")
    run(s, "vm", "rename", "web", "copy")
    run(s, "vm", "create", "web", "--disk", "1M@local", "--node", "n2")
    expect(volumes(s) == {"local/web", "local/web-2", "local/web-3"}, f"each has its own name: {volumes(s)}")
    run(s, "volume", "create", "local/web", "1M", "--node", "n2")
    run(s, "vm", "migrate", "old", "--to", "n2")
    expect(stamps(s, "old", 2) == ["first"], "a migration avoids a volume of the same name")
    for node in ("n1", "n2"):
        run(s, "volume", "create", "local/data", "1M", "--node", node)
    run(s, "vm", "attach", "old", "--volume", "local/data")
    refused(s, "vm", "revert", "old", "--confirm", "old", says="essaim vm detach old vdb")
    s.lead(3)
    die(s.h, 2)
    wait_for(lambda: s.c.essaim(3, "node", "declare-dead", "n2", "--confirm", "n2", check=False).returncode == 0,
             "n2 is declared dead", 90, step=1)
    run(s, "vm", "revert", "old", "--confirm", "old")
    expect(disks(s, "old") == [f"{FOLDER}/web.raw"], "it is back on its first disk, without the dead host's")
