"""The wanted state, protection, and fail-overs that meet a second fault. Machines use libvirt's test driver."""
import os
import time
from pathlib import Path
from typing import Any

import release
from case import case
from cluster import expect, wait_for
from hosts import Hosts
from restart import armed, sharing_hosts
from vms import essaim


def placed_row(h: Hosts, viewer: int, name: str) -> dict[str, Any]:
    rows = [vm for vm in h.c[viewer].ask("vm list")["vms"] if vm["name"] == name and vm["node"] == vm["placed"]]
    return rows[0] if rows else {}


def shows(h: Hosts, viewer: int, name: str, **fields: Any) -> None:
    try:
        wait_for(lambda: fields.items() <= placed_row(h, viewer, name).items(), f"'{name}' has {fields}", 90)
    except Exception as error:
        raise AssertionError(f"{error}: {placed_row(h, viewer, name)}") from None


def protect(h: Hosts, via: int, name: str, node: str, path: str = "") -> None:
    essaim(h, via, "define", path or h.definition(name), "--node", node)
    essaim(h, via, "set", name, "--ha", "restart")
    armed(h, via, name)
    essaim(h, via, "start", name)


def lead(h: Hosts, node: int) -> None:
    if h.c.master() != node:
        h.c.essaim(node, "master", "transfer", f"n{node}", as_json=False)


def lose(h: Hosts, node: int) -> None:
    """Its last report stays as it is, like that of a host without power."""
    h.c.network.isolate(node)
    for name in h[node].running():
        h[node].virsh("destroy", name)


@case("ha: starts and stops are recorded, whether essaim or virsh made them", lasts=20)
def recorded(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 2)
    protect(h, 3, "web", "n1")
    expect(placed_row(h, 3, "web")["wanted"] == "running", "the start and its record are one transaction")
    shows(h, 3, "web", protected=True, failover_to="n2")
    expect("it would start on n2" in h.c.essaim(3, "vm", "why", "web", as_json=False), "vm why names the host")
    h[1].virsh("shutdown", "web")
    shows(h, 3, "web", wanted="off", ha_status="stopped")
    h[1].virsh("start", "web")
    shows(h, 3, "web", wanted="running", protected=True)
    essaim(h, 3, "stop", "web")
    expect(placed_row(h, 3, "web")["wanted"] == "off", "the stop and its record are one transaction")
    time.sleep(8)  # longer than a report may lag
    expect(h[1].running() == set() and placed_row(h, 3, "web")["wanted"] == "off", "it stays off")


@case("ha: a machine that was started just before the setting is never recorded as stopped", lasts=40, long=True)
def started_just_before(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 2)
    names = [f"vm{i}" for i in range(8)]
    for name in names:
        essaim(h, 3, "define", h.definition(name), "--node", "n1")
        essaim(h, 3, "start", name)
        essaim(h, 3, "set", name, "--ha", "restart")
    for name in names:
        shows(h, 3, name, wanted="running")
    records = [row for row in h.c[3].ask("audit", {"lines": 1000}) if "record" in str(row) and row["state"] == "done"]
    expect(len(records) == len(names), f"each was recorded once, as running: {records}")


@case("ha: a host that has another machine of the same name does not protect it", lasts=20)
def namesake(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 2)
    protect(h, 3, "web", "n1")
    shows(h, 3, "web", protected=True, failover_to="n2")
    h[2].virsh("define", h.definition("web", uuid="22222222-2222-4222-8222-222222222222"))
    shows(h, 3, "web", protected=False, ha_status="not_accepted")
    h[2].virsh("undefine", "web")
    shows(h, 3, "web", protected=True)


@case("ha: a machine is reported as unprotected for each reason, and the doctor names it", lasts=40)
def unprotected(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 2)
    with open("/proc/meminfo") as info:
        total_mib = int(info.readline().split()[1]) // 1024
    names = [f"big{i}" for i in range(5)]
    for name in names:  # The test driver takes no memory, and each of them fits alone.
        path = h.definition(name)
        with open(path) as small:
            text = small.read().replace(">16</memory>", f">{total_mib * 22 // 100}</memory>")
        with open(path, "w") as big:
            big.write(text)
        protect(h, 3, name, "n1", path)
    shows(h, 3, "big3", protected=True)
    shows(h, 3, "big4", protected=False, ha_status="no_memory")
    h.c.found(3, "VM_UNPROTECTED", says=("big4", "memory"))
    h.c[3].terminate()
    shows(h, 2, "big0", ha_status="no_majority")
    h.c[3].start()
    h[2].stop_libvirt()
    shows(h, 1, "big0", ha_status="no_host")


@case("ha: a command for a dead host does not stop the fail-over, nor does the death of the next host", lasts=110)
def second_failure(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 5, 3)
    c = h.c
    lead(h, 5)
    c.essaim(5, "cluster", "set", "ha-permit", "15s")
    protect(h, 5, "web", "n1")
    protect(h, 5, "db", "n1")
    shows(h, 5, "web", protected=True)
    shows(h, 5, "db", protected=True)  # Planning for db can move web's target.
    second = int(wait_for(lambda: placed_row(h, 5, "web")["failover_to"], "a target is announced")[1:])
    c[1].stop()  # The commands are accepted before the verdict, and never answered.
    essaim(h, 5, "reboot", "web", "--detach")
    essaim(h, 5, "stop", "db", "--detach")
    lose(h, 1)
    c.found(5, "VM_DOWN", says=("web",))
    wait_for(lambda: "web" in h[second].running(), "it starts where it was announced", 120)
    lose(h, second)
    third = 5 - second
    wait_for(lambda: "web" in h[third].running(), "it starts on the third host", 120)
    shows(h, 5, "db", wanted="off")
    expect(h[third].running() == {"web"}, "the stop has counted")
    expect(h.seen(5, "web")["n1"] == "off", "the first host's last report no longer counts")


@case("ha: vm undefine also removes the definition that a fail-over has left behind", lasts=70)
def undefined_everywhere(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 2)
    protect(h, 3, "web", "n1")
    lead(h, 3)
    lose(h, 1)
    shows(h, 3, "web", node="n2", state="running")
    essaim(h, 3, "stop", "web")
    plan = h.c.essaim(3, "vm", "undefine", "web", "--dry-run", as_json=False)
    expect("leave its old definition on n1" in plan, f"the plan names the silent host: {plan}")
    h.c.network.heal()
    h.c.wait_whole()  # `vm list` shows the guest as off on n1 even before n1 answers again.
    essaim(h, 3, "undefine", "web")
    expect([h[node].virsh("list", "--all", "--name").stdout.split() for node in (1, 2)] == [[], []], "no host has it")


@case("ha: an upgrade derives the wanted state without starting or stopping anything", lasts=30)
def derived(clusters: list[Any]) -> None:
    old, _ = release.previous(5)
    h = sharing_hosts(clusters, 3, 2, apart=True, daemons={1: old})
    for name in ("web", "db"):
        protect(h, 2, name, "n1")
    essaim(h, 2, "stop", "db")
    h.become(2, "db", {"n1": "off"})
    shows(h, 2, "web", wanted="unknown", protected=False)
    h.c[1].terminate()
    h.c[1].essaimd = h.c[2].essaimd
    h.c[1].start()
    shows(h, 2, "web", wanted="running", protected=True)
    shows(h, 2, "db", wanted="off")
    starts = [row for row in h.c[2].ask("audit", {"lines": 1000}) if row["verb"] == "start"]
    expect(h[1].running() == {"web"} and len(starts) == 2, f"nothing was started or stopped: {starts}")


@case("ha: a hand that is restarted leaves the watchdog the rest of the permit", lasts=20)
def hand_restart(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 2, apart=True)
    protect(h, 3, "web", "n1")
    timeout = Path(h[1].watchdog + ".timeout")
    h[1].hand_process.terminate()
    expect(h[1].hand_process.wait(60) == 0, "the hand ends in order")
    expect(10 < int(timeout.read_text()) < 40, f"the timeout ends with the permit's: {timeout.read_text()}")
    os.unlink(os.path.join(h[1].folder, "hand.sock"))
    h[1].set_hand_apart()
    wait_for(lambda: timeout.read_text() == "10", "the next hand restores the usual timeout", 30)
    shows(h, 3, "web", state="running", protected=True)
