"""Kept states where the random walk does not go: prompts, waiting jobs, lost copies, changed storages, dead hosts."""
import os
import select
import subprocess
import time
from pathlib import Path
from typing import Any

import daemon
from case import case
from cluster import expect, wait_for
from everyday_site import disks, refused, run, site, volumes
from guest_history import revert, states
from migration_site import FOLDER, Site
from vm_needs import shown
from vms import die

UNREADABLE = "/sys/bus/cpu/uevent"  # A regular file with a size, which not even root can read.


def create(s: Site, name: str, storage: str, *more: str, node: str = "n1") -> None:
    run(s, "vm", "create", name, "--memory", "16M", "--disk", f"1M@{storage}", "--node", node, *more)


def last_state(s: Site, name: str) -> dict[str, Any]:
    run(s, "node", "sync")
    return states(s, name)[-1]


def delete(s: Site, name: str) -> dict[str, Any]:
    run(s, "vm", "delete", name, "--confirm", name)
    return last_state(s, name)


def delete_at_prompt(s: Site, name: str, *meanwhile: str) -> tuple[int, str]:
    keyboard, terminal = os.openpty()
    command = subprocess.Popen([daemon.ESSAIM, "--socket", s.c[3].socket, "--timeout", "50s", "vm", "delete", name],
                               stdin=terminal, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    expect(select.select([command.stdout], [], [], 60)[0], "it shows its plan")
    for words in meanwhile:
        run(s, *words.split())
    os.write(keyboard, f"{name}\n".encode())
    output = command.communicate(timeout=120)[0]
    return command.returncode, " ".join(output.split())


@case("kept states: neither a prompt nor a job passes to another guest of the same name", lasts=20)
def namesakes(clusters: list[Any]) -> None:
    s = site(clusters)
    for name in ("web", "next"):
        create(s, name, "local")
    code, output = delete_at_prompt(s, "web", "vm rename web old", "vm rename next web")
    expect(code == 1 and "is now another machine" in output, f"the other guest stays: {output}")
    code, output = delete_at_prompt(s, "web")
    expect(code == 0, f"without a rename it is deleted: {output}")

    run(s, "job", "add", "purge", "--at", "2099-01-01T00:00", "--", "volume", "confirm", "web")
    run(s, "volume", "confirm", last_state(s, "web")["id"])
    run(s, "vm", "rename", "old", "web")
    state = delete(s, "web")
    refused(s, "job", "run", "purge", says="that the job was added for no longer exists", dry_run=False)
    revert(s, "web", state)
    entries = [entry for entry in s.c.essaim(3, "audit")
               if entry["verb"] in ("delete", "confirm") and entry["state"] == "done"]
    expect(entries and all(entry["guests"] for entry in entries), f"the audit log names the guests: {entries}")


@case("kept states: the only copy of a detached disk stays, and a missing file or storage is named", lasts=20)
def lost_copies(clusters: list[Any]) -> None:
    s = site(clusters)
    create(s, "web", "local", "--disk", "1M@local")
    run(s, "vm", "migrate", "web", "--to", "n2")
    copy = s.file(2, disks(s, "web", 2)[1])
    run(s, "vm", "detach", "web", "vdb")
    run(s, "vm", "confirm", "web", "--dry-run")
    copy.write_bytes(b"")
    refused(s, "vm", "confirm", "web", says="may be the only copy")
    copy.unlink()
    copy.symlink_to(UNREADABLE)
    refused(s, "vm", "confirm", "web", says="may be the only copy")
    copy.unlink()
    refused(s, "vm", "confirm", "web", says="may be the only copy")
    old, = s.file(1, FOLDER).glob("web.raw.kept-*")
    old.rename(old.with_name("saved"))
    output = run(s, "vm", "confirm", "web", "--assume-unused")
    expect(f"{old.name} was not found" in output and not list(old.parent.glob("*.kept-*")), output)

    s.add_storage("old")
    create(s, "db", "old")
    run(s, "vm", "migrate", "db", "--storage", "local")
    run(s, "storage", "remove", "old")
    refused(s, "vm", "revert", "db", "--confirm", "db", says="declare it again")
    s.declare("old")
    revert(s, "db", last_state(s, "db"))
    expect("old/db" in volumes(s), "it is a volume again")


@case("kept states: shared disks of a dead host are deleted with consent, and expire once it is removed", lasts=50)
def host_is_gone(clusters: list[Any]) -> None:
    s = site(clusters)
    for name in ("early", "late", "moved", "taken"):
        create(s, name, "vms", node="n2")
    early = delete(s, "early")
    delete(s, "late")
    run(s, "vm", "migrate", "moved", "--to", "n1", "--storage", "vda=local")
    s.lead(3)
    wait_for(lambda: [vm["name"] for vm in s.c.essaim(3, "vm", "list")["vms"] if vm["node"] == "n2"] == ["taken"]
             and shown(s.h, "taken")["state"] == "off", "the last report of n2 is current")
    die(s.h, 2)
    wait_for(lambda: s.c.essaim(3, "node", "declare-dead", "n2", "--confirm", "n2", check=False).returncode == 0,
             "n2 is declared dead", 90, step=1)

    def files() -> set[str]:
        return {path.name.split(".")[0] for path in Path(s.h.shared).glob("*.raw*")}

    refused(s, "vm", "delete", "taken", "--confirm", "taken", says="vm migrate")
    run(s, "vm", "migrate", "taken", "--to", "n1")
    expect("leave its old definition on n2" in run(s, "vm", "delete", "taken", "--dry-run"), "the plan says what stays")
    delete(s, "taken")
    expect("vms/taken" not in volumes(s), "its own definition on the dead host does not hold its volume")
    refused(s, "vm", "confirm", "moved", says="--assume-unused")
    run(s, "volume", "confirm", early["id"], "--assume-unused")
    expect(files() == {"late", "moved", "taken"}, f"only that disk is gone: {files()}")
    run(s, "node", "remove", "n2", "--yes")
    run(s, "cluster", "set", "keep-sources", "1s")
    wait_for(lambda: not s.c.essaim(3, "volume", "kept")["kept"], "the other states expire", step=1)
    expect(not files(), f"with their disks: {files()}")


@case("kept states: nothing expires that a removed host may use, and its local states are out of reach", lasts=40)
def host_is_removed_alive(clusters: list[Any]) -> None:
    s = site(clusters)
    states = {}
    for name, storage, node in (("own", "vms", "n2"), ("other", "vms", "n1"), ("lost", "local", "n2")):
        create(s, name, storage, node=node)
        states[name] = delete(s, name)["id"]
    s.lead(3)
    run(s, "node", "remove", "n2", "--yes")
    time.sleep(1)  # A record has its time in whole seconds.
    create(s, "later", "vms")
    delete(s, "later")
    run(s, "cluster", "set", "keep-sources", "1s")

    def listed() -> dict[str, bool]:
        return {row["owner"]: row["expires"] for row in s.c.essaim(3, "volume", "kept")["kept"]}

    wait_for(lambda: "later" not in listed(), "a state from after the removal expires", step=1)
    expect(listed() == dict.fromkeys(states, False), f"the earlier ones stay: {listed()}")
    history = run(s, "vm", "history", "lost")
    expect("out of reach" in history and "vm revert" not in history, history)
    expect("vm revert own" in run(s, "vm", "history", "own"), "a shared state can return")
    expect("may still use" in run(s, "volume", "confirm", states["own"], "--dry-run"), "the plan says what stays")
    run(s, "volume", "confirm", states["own"], "--assume-unused")
    run(s, "volume", "confirm", states["other"])
    expect(not list(Path(s.h.shared).glob("*.raw*")), "both are deleted on request")
