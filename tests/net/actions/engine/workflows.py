"""Workflows with real daemons and libvirt: they outlive the client and the master, and can be cancelled."""
import json
import os
import subprocess
from pathlib import Path

import counter
import daemon
from case import case
from cluster import expect, wait_for
from migration_site import Site
from vm_creating import definition, host_with_storage, qemu_img, volumes
from vm_needs import xml_file
from vms import essaim, row_of

NAMES = {"web", "db", "mail"}
CREATE = ("vm", "create", "web", "--disk", "8M@vms", "--disk", "1M@vms", "--disk", "1M@vms")


class Gate:
    """A shell command that waits until the case opens the gate."""

    def __init__(self, c):
        self.reached, self.opened = Path(c.folder, "gate-reached"), Path(c.folder, "gate-opened")
        self.command = f": > {self.reached}; until [ -e {self.opened} ]; do sleep 0.05; done"

    def wait(self):
        wait_for(self.reached.exists, "the operation has reached the gate", 60)

    def open(self):
        self.opened.touch()


def three_guests(clusters):
    """They run on n1, and n3 is master. A migration to n2 waits at the gate."""
    s = Site(clusters)
    image = counter.image()
    for name in sorted(NAMES):
        path = s.h.disk(name)
        Path(path).write_bytes(image)
        essaim(s.h, 3, "define", xml_file(s.h, counter.DOMAIN.format(name=name, path=path, more="")), "--node", "n1")
        essaim(s.h, 3, "start", name)
    s.lead(3)
    gate = Gate(s.c)
    s.hook(2, "prepare", gate.command)
    return s, gate


def show(c, viewer, number):
    return c.essaim(viewer, "op", "show", number)


def ended(c, viewer, number):
    wait_for(lambda: all(row["operation"] != number for row in c[viewer].ask("op list")), "the operation ends", 90)
    return show(c, viewer, number)


def children(parent):
    return [(child["verb"], child["state"]) for child in parent.get("children", [])]


def answer(c, node, *words):
    return json.loads(c.essaim(node, *words, check=False).stdout)


def cancel(c, node, number):
    c.essaim(node, "op", "cancel", number)
    wait_for(lambda: show(c, node, number)["state"] == "cancelling", "the cancel is committed")


@case("workflows: an evacuation outlives its client and its master, shows its children and excludes others", lasts=40)
def evacuation_survives(clusters):
    s, gate = three_guests(clusters)
    c = s.c
    client = subprocess.Popen([daemon.ESSAIM, "--socket", c[3].socket, "node", "evacuate", "n1"],
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, env=daemon.SANITIZED)
    gate.wait()
    client.kill()
    client.wait()
    number, = (row["operation"] for row in c[3].ask("op list") if row["verb"] == "evacuate")
    parent = show(c, 3, number)
    expect(children(parent) == [("evacuate", "done"), ("migrate", "running")], f"{parent}")
    expect(parent["steps"] == 4 and "progress" in parent, f"it counts its children: {parent}")
    refusals = [answer(c, 2, "node", verb, "n1") for verb in ("evacuate", "restore")]

    c[3].kill()
    wait_for(lambda: c.agree([1, 2]), "there is a new master", 60)
    gate.open()
    parent = ended(c, 1, number)
    expect(parent["state"] == "done", f"{parent}")
    expect(children(parent) == [("evacuate", "done")] + [("migrate", "done")] * 3, f"{parent}")
    for child in parent["children"]:
        expect(show(c, 1, child["operation"])["parent"] == number, f"it names its parent: {child}")
    expect((s.h[1].running(), s.h[2].running()) == (set(), NAMES), "all machines have left")
    expect([refusal["error"]["code"] for refusal in refusals] == ["operation_conflict"] * 2, f"{refusals}")


@case("workflows: a cancel stops an evacuation, and repeating the command finishes it", lasts=40, long=True)
def evacuation_cancelled(clusters):
    s, gate = three_guests(clusters)
    c = s.c
    number = c.essaim(3, "node", "evacuate", "n1", "--detach")["operation"]
    gate.wait()
    cancel(c, 3, number)
    s.lead(1)
    gate.open()
    parent = ended(c, 1, number)
    expect(parent["state"] == "failed", f"{parent}")
    expect([verb for verb, _ in children(parent)] == ["evacuate", "migrate"], f"no other move began: {parent}")
    left, moved = s.h[1].running(), s.h[2].running()
    expect(len(left) >= 2 and moved == NAMES - left, f"each machine runs once: {left} {moved}")

    c.essaim(2, "node", "evacuate", "n1", as_json=False)
    expect((s.h[1].running(), s.h[2].running()) == (set(), NAMES), "all machines have left")
    wait_for(lambda: "is evacuated" in c.essaim(1, "node", "show", "n1", check=False, as_json=False).stdout, "the mark")


def expect_undone(h, folder, before, number):
    parent = ended(h.c, 1, number)
    expect(parent["state"] == "undone", f"{parent}")
    expect(sorted(os.listdir(folder)) == before and volumes(h) == [], f"{os.listdir(folder)} {volumes(h)}")
    expect(row_of(h, 1, "web") is None and h[1].is_empty(), "there is no machine")
    return children(parent)


def start_creation(c, detach, *options):
    """Returns the client, which ends at once with `detach`, and the number of the workflow."""
    def workflows():
        return {row["operation"] for row in c[1].ask("audit") if row["verb"] == "create" and "parent" not in row}
    earlier = workflows()
    client = subprocess.Popen([daemon.ESSAIM, "--socket", c[1].socket, *CREATE, *options, *["--detach"] * detach],
                              stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
                              env=daemon.SANITIZED)
    number, = wait_for(lambda: workflows() - earlier, "the workflow has begun")
    return client, number


@case("workflows: a machine with three disks leaves no volume if its last step fails", lasts=10)
def creation_fails(clusters):
    h, folder = host_with_storage(clusters, emulated=False)
    qemu_img(folder, "create -f qcow2 broken.qcow2 1M")
    with open(folder / "broken.qcow2", "r+b") as image:
        image.seek(23)
        image.write(bytes([60]))  # An impossible cluster size, which only qemu-img notices.
    before = sorted(os.listdir(folder))
    for detach in (False, True):
        client, number = start_creation(h.c, detach, "--image", "vms/broken.qcow2")
        expect(client.wait(60) == (0 if detach else 1), f"the client exits with {client.returncode}")
        ran = expect_undone(h, folder, before, number)
        expect(ran == [("create", "done")] * 2 + [("create", "undone")] + [("remove", "done")] * 2, f"{ran}")


@case("workflows: a machine with three disks leaves no volume if it is cancelled", lasts=10)
def creation_cancelled(clusters):
    h, folder = host_with_storage(clusters, emulated=False)
    before, gate = sorted(os.listdir(folder)), Gate(h.c)
    tool = Path(h[1].hand).with_name("essaim-files")  # This case has its own copy.
    real = tool.rename(tool.with_name("real-files"))
    tool.write_text(f'#!/bin/sh\n[ "$1 $3" != "create web-disk3" ] || {{ {gate.command}; }}\nexec {real} "$@"\n')
    tool.chmod(0o755)
    for detach in (False, True):
        client, number = start_creation(h.c, detach)
        gate.wait()
        expect(volumes(h) == ["web-disk2"], f"{volumes(h)}")
        cancel(h.c, 1, number)
        gate.open()
        expect(client.wait(60) == (0 if detach else 1), f"the client exits with {client.returncode}")
        expect_undone(h, folder, before, number)
        gate.reached.unlink()
        gate.opened.unlink()


@case("workflows: after a detached creation the ledger gets the MAC address that libvirt chose", lasts=10)
def address_recorded(clusters):
    h, _ = host_with_storage(clusters, emulated=False)

    def address():
        return definition(h, "web").find(".//interface/mac").get("address")
    number = h.c.essaim(1, *CREATE, "--network", "default", "--detach")["operation"]
    expect(ended(h.c, 1, number)["state"] == "done", "the machine is created")
    expect(volumes(h) == ["web", "web-disk2", "web-disk3"], f"{volumes(h)}")
    chosen = address()
    wait_for(lambda: any((row["verb"], row["state"]) == ("sync", "done") for row in h.c[1].ask("audit")),
             "the host records libvirt's definition", 45)
    h[1].virsh("undefine", "web")
    essaim(h, 1, "start", "web")
    expect(address() == chosen, "the definition from the ledger has the same address")
