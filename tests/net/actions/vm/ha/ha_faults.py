"""Faults that must neither stop a machine with `ha = restart` nor keep it down."""
import contextlib
import os
import shutil
import signal
import time
from pathlib import Path
from typing import Any

import lab
from case import case
from cluster import expect, wait_for
from ha_wanted import lead, lose, placed_row, protect, shows
from hosts import Hosts
from operations import WAITS, hook, let_go, ran
from restart import PERMIT_S, WATCHDOG_S, sharing_hosts
from vms import essaim


def fill_disk(h: Hosts, index: int, via: int) -> Path:
    """Moves the node's data folder to a small file system, and returns the file that fills it."""
    node = h.c[index]
    node.terminate()
    saved = shutil.copytree(node.data, f"{node.data}.saved")
    host = h.hosts.get(index)  # A host has its own mount namespace.
    lab.run(*(host.within() if host else []), "mount", "-t", "tmpfs", "-o", "size=8m", "tmpfs", node.data)
    folder = Path(f"/proc/{host.holder.pid if host else 'self'}/root{node.data}")
    shutil.copytree(saved, folder, dirs_exist_ok=True)
    node.start()
    h.c.wait_whole()
    with open(folder / "filler", "wb", buffering=0) as out, contextlib.suppress(OSError):
        while True:
            out.write(bytes(4096))

    def write_fails() -> bool:
        h.c.put(via, f"ballast/{time.monotonic()}", "x" * 8000)
        return bool(node.status()["disk_failed"])
    wait_for(write_fails, "the store has no room left", step=0.2)
    return folder / "filler"


@case("ha: a host with a full disk declines a start and is no target of a fail-over", lasts=70)
def full_target(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 5, 3)
    lead(h, 5)
    protect(h, 5, "web", "n1")
    shows(h, 5, "web", protected=True)
    full = int(placed_row(h, 5, "web")["failover_to"][1:])
    other = 5 - full
    essaim(h, 5, "define", h.definition("db"), "--node", f"n{full}")
    filler = fill_disk(h, full, 5)
    wait_for(lambda: h.libvirt(5).get(f"n{full}") == "seen", "its libvirt is reported")
    h.c.refused(5, "vm", "start", "db", "--timeout", "50s", says=("cannot write to its data folder",))
    shows(h, 5, "web", protected=True, failover_to=f"n{other}")
    h.c.refused(5, "vm", "migrate", "web", "--to", f"n{full}", "--offline", "--dry-run", says=("cannot write",))
    lose(h, 1)
    wait_for(lambda: "web" in h[other].running(), "it starts on the able host", 120, 1)
    filler.unlink()
    shows(h, 5, "web", protected=True, failover_to=f"n{full}")
    expect(h[full].running() == set(), "the declined start does not run later")


@case("ha: a target whose disk fills up after the plan declines the migration", lasts=40)
def full_migration_target(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 2)
    hooks = ["--hooks", os.path.join(h.c.folder, "hooks", "n1")]
    h.c[1].terminate()
    h.c[1].more = [*hooks, "--http", "off"]
    h.c[1].before[-1:-1] = hooks
    h.c[1].start()
    h.c.wait_whole()
    wait_for(lambda: all(h.libvirt(i).get("n1") == "seen" for i in (1, 2, 3)), "n1 sees its machines again")
    lead(h, 3)
    protect(h, 3, "web", "n1")
    shows(h, 3, "web", protected=True)
    hook(h.c, 1, "before", "wait", WAITS)
    number = h.c.essaim(3, "vm", "migrate", "web", "--to", "n2", "--offline", "--detach")["operation"]
    wait_for(lambda: ran(h.c, 1), "the operation waits in the hook")
    filler = fill_disk(h, 2, 3)
    let_go(h.c, 1)
    h.c.refused(3, "op", "wait", str(number), "--timeout", "50s", says=("n2 cannot write",))
    expect(h[1].running() == {"web"}, "it still runs on the source")
    filler.unlink()
    wait_for(lambda: not h.c[2].status()["disk_failed"], "it can write again")


@case("ha: a voter with a full disk does not count for protection", lasts=20)
def full_voter(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 2)
    filler = fill_disk(h, 3, 1)
    protect(h, 1, "web", "n1")
    shows(h, 1, "web", protected=False, ha_status="no_majority")
    filler.unlink()
    shows(h, 1, "web", protected=True)


def qemu_pid(h: Hosts) -> int:
    """0 while 'web' has no QEMU on the first host."""
    try:
        return int(Path(h[1].folder, "run/qemu/web.pid").read_text())
    except (FileNotFoundError, ValueError):
        return 0


@case("ha: a killed QEMU is restarted, and only a stop by the guest or a user is recorded", lasts=60)
def killed(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 1, emulated=True, apart=True)
    protect(h, 3, "web", "n1")
    for number in (signal.SIGTERM, signal.SIGKILL):
        shows(h, 3, "web", state="running", ha_status="no_host")
        pid = qemu_pid(h)
        expect(pid > 0, "it has a QEMU")
        if number == signal.SIGKILL:  # libvirt forgets the reason before the daemon has read it.
            h.c[1].terminate()
        os.kill(pid, number)
        if number == signal.SIGKILL:
            wait_for(lambda: not h[1].running(), "libvirt has seen the end")
            h[1].stop_libvirt()
            h[1].start_libvirt()
            h.c[1].start()
        wait_for(lambda old=pid: qemu_pid(h) not in (0, old) and h[1].running(), f"it runs after {number.name}", 60, 1)
        time.sleep(7)  # A machine counts as interrupted until it has run for five seconds.
        shows(h, 3, "web", wanted="running")

    def obeys() -> bool:
        h[1].virsh("shutdown", "web", check=False)  # A guest that still boots ignores it.
        return bool(placed_row(h, 3, "web").get("wanted") == "off")
    wait_for(obeys, "the guest powers off", 60, 1)
    expect(not h[1].running(), "it stays off")
    essaim(h, 3, "start", "web")
    shows(h, 3, "web", state="running", ha_status="no_host")
    h[1].virsh("destroy", "web")
    shows(h, 3, "web", wanted="off")


@case("ha: a host that changes its address keeps its machine running", lasts=70)
def new_address(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 1, apart=True, networks=2)
    lead(h, 3)
    protect(h, 3, "web", "n1")
    shows(h, 3, "web", state="running")
    domain_id = h[1].virsh("domid", "web").stdout
    h.c[1].terminate()
    h.c[1].nets = [1]
    h.c[1].start()
    wait_for(lambda: "has a new address" in h.c[1].tail(1000), "it has noticed the change")
    time.sleep(PERMIT_S + WATCHDOG_S)
    expect(h[1].virsh("domid", "web").stdout == domain_id, "it outlasts the old daemon's permit")
    shows(h, 3, "web", state="running", wanted="running", ha="restart")


@case("ha: a host with a full disk restarts a crashed machine beside a running one", lasts=50, long=True)
def full_host(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 1, emulated=True, apart=True)
    lead(h, 3)
    for name in ("web", "db"):
        protect(h, 3, name, "n1")
    domain_id = h[1].virsh("domid", "db").stdout
    filler = fill_disk(h, 1, 3)
    shows(h, 3, "web", state="running")
    pid = qemu_pid(h)
    expect(pid > 0, "it has a QEMU")
    os.kill(pid, signal.SIGKILL)
    wait_for(lambda: qemu_pid(h) not in (0, pid) and "web" in h[1].running(), "it runs again", 90, 1)
    expect(h.c[1].status()["disk_failed"], "the disk is still full")
    expect(h[1].virsh("domid", "db").stdout == domain_id, "the other machine was not stopped")
    filler.unlink()
    wait_for(lambda: not h.c[1].status()["disk_failed"], "it can write again")
