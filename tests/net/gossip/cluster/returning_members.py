"""Accidents that users of etcd, Consul and Proxmox VE have reported, one on top of another."""
import shutil
from typing import Any

from case import case
from cluster import expect, new, wait_for
from restored_disks import copy_while_running, restore, status, wait_standing


def votes(node: Any) -> None:
    wait_for(lambda: status(node).get("votes"), f"{node.name} votes", step=0.2)


def restore_and_restart(c: Any, i: int, copy: str) -> None:
    """Its peers know a later start than the copy's, whoever is master."""
    c[i].kill()
    restore(c[i], copy)
    c[i].process = c[i].spawn()
    expect(c[i].process.wait(60) == 1, c[i].tail())
    c.start(i)
    wait_standing(c[i], "member")


def restart_until_known(c: Any, i: int) -> None:
    c[i].kill()
    c.start(i)
    c.wait_out_quarantine()


@case("returning: one snapshot is restored twice, and a rejoin waits while another voter is down", lasts=25)
def restored_twice(clusters: Any) -> None:
    c = new(clusters, 3, profile="lan").start().form()
    copy = copy_while_running(c[2])
    restart_until_known(c, 2)
    c.put(1, "first", "1")
    restore_and_restart(c, 2, copy)
    c.essaim(2, "node", "rejoin")
    votes(c[2])
    c.wait_out_quarantine()
    c.put(1, "second", "2")
    restore_and_restart(c, 2, copy)
    c[3].kill()
    c.essaim(2, "node", "rejoin")
    wait_for(lambda: (s := status(c[1])) and not s["master"], "one voter is no majority", step=0.2)
    expect(not status(c[2]).get("votes"), "n2 has no vote without a majority of the others")
    c.start(3)
    votes(c[2])
    c[1].kill()
    expect([c.get(2, key)["value"] for key in ("first", "second")] == ["1", "2"], "both writes are kept")


@case("returning: an emptied node joins under its name after a removal, and its old disk stays out", lasts=15)
def emptied(clusters: Any) -> None:
    c = new(clusters, 3, profile="lan").start().form()
    copy = copy_while_running(c[3])
    c[3].kill()
    shutil.rmtree(c[3].data)
    c.start(3)
    wait_standing(c[3], "uninitialised")
    token = c.token(1)
    wait_for(lambda: "name" in c.essaim(3, "join", c[1].address, "--token", token, check=False, as_json=False).stderr,
             "the name is taken", step=0.2)
    wait_for(lambda: c.essaim(1, "node", "remove", "n3", "--yes", check=False).returncode == 0, "a removal", step=0.2)
    c.join(3, 1, c.token(1))
    c.wait_whole()
    c[3].kill()
    restore(c[3], copy)
    c[3].process = c[3].spawn()
    wait_for(lambda: not c[3].running(), "the removed key is refused")
    c.put(1, "key", "x")


@case("returning: a backup restored beside the running cluster does not mix with it", lasts=10)
def restored_in_place(clusters: Any) -> None:
    c = new(clusters, 3, profile="lan").start().form()
    backup = f"{c[3].data}.backup"
    c.put(1, "key", "old")
    c.essaim(1, "cluster", "backup", backup)
    c[3].kill()
    c.put(1, "key", "new")
    shutil.rmtree(c[3].data)
    c.start(3)
    c.essaim(3, "cluster", "restore", backup, "--yes")
    wait_for(lambda: status(c[3]).get("dropped", {}).get("stranger"), "the old members have reached its address")
    expect([c.get(i, "key")["value"] for i in (1, 2, 3)] == ["new", "new", "old"], "two separate clusters")
