"""`vm history` and `vm revert --to` where the random walk does not go: real firmware, settings and dead hosts."""
import fcntl
from pathlib import Path
from typing import Any

from backup_site import Vault
from case import case
from cluster import expect, wait_for
from everyday_site import disks, refused, run, site, volumes
from migration_site import Site
from restore_identity import stamp, stamps
from vm_needs import define, shown, state_files
from vms import die


def states(s: Site, name: str) -> list[dict[str, Any]]:
    return s.c.essaim(3, "vm", "history", name)["states"]


def revert(s: Site, name: str, state: dict[str, Any]) -> None:
    run(s, "vm", "revert", name, "--to", state["id"], "--confirm", name)


@case("history: a deleted machine returns with its settings and firmware and boots, despite namesakes", lasts=30)
def deleted(clusters: list[Any]) -> None:
    s = site(clusters)
    create = ("vm", "create", "web", "--memory", "64M", "--disk", "1M@local", "--node", "n1")
    run(s, *create, "--firmware", "uefi", "--tpm")
    for words in (("set", "web", "--tags", "prod"), ("start", "web"), ("stop", "web")):
        run(s, "vm", *words)
    stamp(s, "web", "first")
    before = shown(s.h, "web")
    files = {file: file.read_bytes() for file in state_files(s.h, 1, "web", before["uuid"])}
    run(s, "vm", "delete", "web", "--confirm", "web")
    first, = states(s, "web")
    refused(s, "vm", "revert", "web", "--confirm", "web", says="essaim vm history web")
    run(s, *create)
    expect(s.c.essaim(3, "vm", "history", "web")["namesakes"] == [before["uuid"]], "the new one points to the old")
    refused(s, "vm", "revert", "web", "--to", first["id"], "--confirm", "web", says="essaim vm rename web")
    run(s, "vm", "delete", "web", "--confirm", "web")
    s.c.refused(3, "vm", "history", "web", says=[before["uuid"]])
    revert(s, before["uuid"], first)
    s.h.become(2, "web", {"n1": "off"})
    after = shown(s.h, "web")
    expect((after["uuid"], after["tags"]) == (before["uuid"], before["tags"]), f"it is the same machine: {after}")
    expect(stamps(s, "web") == ["first"] and "local/web" in volumes(s), "its volume has its name again")
    expect(all(file.read_bytes() == data for file, data in files.items()), "its firmware has the same state")
    left = list(Path(s.h[1].folder).rglob(f"*.kept-{first['id']}-*"))
    expect(not left and not states(s, "web"), f"nothing is left of the state: {left}")
    run(s, "vm", "start", "web")


@case("history: states can be reached while a host is dead, and its disks stay protected", lasts=50)
def dead_host(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s = v.s
    for name, storage, node in (("web", "local", "n1"), ("db", "vms", "n2")):
        run(s, "vm", "create", name, "--disk", f"1M@{storage}", "--node", node)
    stamp(s, "web", "on n1")
    shared = Path(disks(s, "db", 2)[0])
    v.run("backup", "run", "db")
    with shared.open("r+") as file:
        file.write("after the backup")
    v.run("backup", "restore", "db", "--confirm", "db")
    run(s, "vm", "migrate", "db", "--to", "n1")
    run(s, "vm", "migrate", "web", "--to", "n2")
    newer = s.file(2, disks(s, "web", 2)[0])
    s.lead(3)
    die(s.h, 2)
    wait_for(lambda: s.c.essaim(3, "node", "declare-dead", "n2", "--confirm", "n2", check=False).returncode == 0,
             "n2 is declared dead", 90, step=1)
    for name in ("web", "db"):
        revert(s, name, states(s, name)[0])
    expect(disks(s, "db") == [str(shared)] and shared.read_text().startswith("after the backup"),
           "a state on shared storage does not need its host")
    expect(stamps(s, "web") == ["on n1"] and newer.exists(), "the other is back, and its newer disk is untouched")
    kept, = states(s, "web")
    expect((kept["node"], kept["whole"], kept["expires"], kept["disks"][0]["contents"]) ==
           ("n2", True, False, "present"), f"the replaced state is kept: {kept}")
    run(s, "volume", "confirm", kept["id"])
    expect(newer.exists() and not states(s, "web"), "a state without disks of its own goes without its host")


@case("history: a lost disk and a failed confirmation block no revert, but another guest's device does", lasts=30)
def obstacles(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "vm", "create", "web", "--disk", "1M@local", "--disk", "1M@local", "--node", "n1")
    stamp(s, "web", "a", "b")
    for storage in ("vms", "local"):
        run(s, "vm", "migrate", "web", "--storage", storage)
    s.file(1, disks(s, "web")[1]).unlink()
    revert(s, "web", states(s, "web")[0])
    expect(stamps(s, "web") == ["a", "b"], "both disks are back")

    run(s, "vm", "create", "db", "--disk", "1M@vms", "--node", "n1")
    run(s, "vm", "delete", "db", "--confirm", "db")
    state, = states(s, "db")
    with open(state["disks"][0]["path"], "r+b") as held:
        fcntl.lockf(held, fcntl.LOCK_SH)
        s.c.refused(3, "volume", "confirm", state["id"], says=["in use"])
    revert(s, "db", state)

    device = "<disk type='block'><source dev='/dev/essaim-test-disk'/><target dev='vda'/></disk>"
    define(s.h, "first", device)
    run(s, "vm", "delete", "first", "--confirm", "first")
    define(s.h, "second", device)
    refused(s, "vm", "revert", "first", "--to", states(s, "first")[0]["id"], "--confirm", "first", says="'second'")
