"""vms.py: virtual machines of real libvirt daemons: of QEMU with a real guest, and, where no guest matters, of libvirt's test driver."""
import os
import re
import select
import shutil
import signal
import socket
import subprocess
import time

import daemon
import lab

from case import case
from cluster import expect, wait_for
from daemon import kill_companion
from hand import child_of, kill_daemon
from hosts import Hosts


def essaim(h, node, *words):
    return h.c.essaim(node, "vm", *words, as_json=False)


def die(h, node, *names):
    """The power of that host goes: its hand, its daemon and its guests with it."""
    essaimd = child_of(h.c[node].process.pid)
    h.c[node].kill()
    kill_companion(essaimd)
    kill_daemon(essaimd)
    for name in names:
        h[node].virsh("destroy", name)


def row_of(h, viewer, name):
    """What the ledger says, as that node knows it."""
    return next((vm for vm in h.c[viewer].ask("vm list")["vms"] if vm["name"] == name and vm["managed"]), None)


@case("vms: any node shows every node's machines, and what libvirt no longer answers for is said to be old", lasts=20)
def seen_from_anywhere(clusters):
    h = Hosts(clusters, 3, 2)
    c = h.c
    h[1].virsh("define", h.definition("web"))
    h[2].virsh("define", h.definition("shop"))
    for viewer in (1, 2, 3):
        h.become(viewer, "web", {"n1": "off"})
        h.become(viewer, "shop", {"n2": "off"})
    h[2].virsh("start", "shop")
    h.become(3, "shop", {"n2": "running"})
    shown = c.essaim(3, "vm", "show", "shop")["vms"][0]
    expect((shown["memory"], shown["cpus"], shown["disks"][0]["source"]) == (16 << 20, 1, f"{h.shared}/shop.raw"), f"{shown}")
    c.refused(3, "vm", "show", "shpo", says=["did you mean 'shop'"])
    h[2].stop_libvirt()
    wait_for(lambda: h.libvirt(1)["n2"] == "unknown", "its libvirt does not answer", 60)
    expect(h.seen(1, "shop") == {"n2": "running"}, "it is shown as it was last")
    expect("its libvirt has not answered for" in c.essaim(1, "vm", as_json=False), "and that is said")
    c.refused(1, "vm", "define", h.definition("new"), "--node", "n2", says=["libvirt does not answer on 'n2'"])
    h[1].virsh("undefine", "web")
    h.become(3, "web", {})


@case("vms: defined, started, paused, shut down and forgotten from a node without libvirt, each as often as one likes", lasts=40)
def from_anywhere(clusters):
    h = Hosts(clusters, 3, 2)
    c = h.c
    definition = h.definition("web")
    c.refused(3, "vm", "define", definition, says=["does not report its libvirt state"])
    essaim(h, 3, "define", definition, "--node", "n2")
    expect(h[2].virsh("list", "--all", "--name").stdout.split() == ["web"], "libvirt of n2 has it")
    wait_for(lambda: (row_of(h, 1, "web") or {}).get("placed") == "n2", "n1 knows where it is placed")
    c.refused(1, "vm", "define", definition, says=["essaim already manages a virtual machine 'web'"])
    for _ in range(2):
        essaim(h, 3, "start", "web")
    expect(h[2].running() == {"web"}, "it runs on n2")
    c.refused(1, "vm", "undefine", "web", says=["it is running: essaim vm shutdown web"])
    for node in (1, 2, 3):
        c.caused(node, "failed", "running", "vm", "undefine", "web")
        c.caused(node, "vm_not_found", "vm_not_found", "vm", "resume", "wbe")
    c.refused(1, "vm", "resume", "wbe", says=["did you mean 'web'"])
    for _ in range(2):
        essaim(h, 1, "pause", "web")
    h.become(3, "web", {"n2": "paused"})
    for verb in ("start", "shutdown"):
        c.refused(1, "vm", verb, "web", says=["it is paused", "essaim vm resume web"])
    for _ in range(2):
        essaim(h, 1, "resume", "web")
    essaim(h, 3, "reboot", "web")
    for _ in range(2):
        essaim(h, 3, "shutdown", "web")
    expect(h[2].running() == set(), "its guest has switched itself off")
    c.refused(1, "vm", "reboot", "web", says=["it is off: essaim vm start web"])
    h[2].virsh("undefine", "web")
    essaim(h, 1, "start", "web")
    expect(h[2].running() == {"web"}, "libvirt had lost it, and the ledger had it")
    essaim(h, 1, "stop", "web")
    expect(h[2].running() == set(), "the plug was pulled")
    for verb, state in (("start", "running"), ("pause", "paused"), ("resume", "running"), ("stop", "off")) * 5:
        essaim(h, 3, verb, "web")
        seen = h.seen(3, "web")
        expect(seen == {"n2": state}, f"whoever was told of '{verb}' reads it, too: {seen}")
    essaim(h, 3, "undefine", "web")
    expect(h[2].virsh("list", "--all", "--name").stdout.split() == [], "libvirt has forgotten it")
    wait_for(lambda: row_of(h, 1, "web") is None, "and so has the ledger")


@case("vms: a node whose essaim was built without libvirt says so, and has consoles of the others all the same", lasts=30)
def without_libvirt(clusters):
    h = Hosts(clusters, 2, 1)
    c = h.c
    bare = os.path.join(c.folder, "bare")
    os.mkdir(bare)
    hand = shutil.copy(daemon.HAND_HELD, os.path.join(bare, "essaim-hand"))
    c[2].terminate()
    c[2].before, c[2].observes = [hand, "--"], True
    c[2].start()
    wait_for(lambda: h.libvirt(1).get("n2") == "none", "n2 says that it has no libvirt", 30)
    c.refused(1, "vm", "define", h.definition("web"), "--node", "n2", says=["'n2' runs no virtual machines: there, apt install essaim-virt"])
    c.refused(2, "vm", "create", "web", "--disk", "8M@vms", says=["no storage is called 'vms'"])
    c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", as_json=False)
    wait_for(lambda: c[2].ask("storage list")["declared"], "n2 knows the storage")
    c.refused(2, "vm", "create", "web", "--disk", "8M@vms", says=["'n2' runs no virtual machines"])
    essaim(h, 2, "define", h.definition("web"), "--node", "n1")
    essaim(h, 2, "start", "web")
    c.refused(1, "vm", "start", "web", "--on", "n2", says=["'n2' runs no virtual machines"])
    expect(h[1].running() == {"web"}, "it runs on")


@case("vms: what speaks against a start is said, all at once, and nothing was begun", lasts=40)
def refused_starts(clusters):
    h = Hosts(clusters, 2, 2)
    c = h.c
    essaim(h, 1, "define", h.definition("web", more="<interface type='bridge'><source bridge='br7'/></interface>"))
    text = c.refused(2, "vm", "start", "web", says=["there is no bridge 'br7'"])
    os.rename(f"{h.shared}/web.raw", f"{h.shared}/away.raw")
    text = c.refused(2, "vm", "start", "web", says=["there is no bridge 'br7'", "web.raw cannot be used: No such file"])
    expect("was rolled back" in text and h[1].running() == set(), text)
    c.refused(1, "vm", "define", c[1].log, says=["not a valid libvirt domain definition"])
    disks = "".join(f"<disk type='file' device='disk'><source file='{h.shared}/{i}.raw'/><target dev='vd{i}'/></disk>" for i in "bcdefghijklmnopqrstuvwxy")
    c.refused(1, "vm", "define", h.definition("many", more=disks), says=["it has 25 disks"])
    c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", as_json=False)
    one, other = h.definition("one"), h.definition("other")
    with open(other) as source:
        text = source.read()
    with open(other, "w") as out:
        out.write(text.replace("other.raw", "one.raw"))
    essaim(h, 1, "define", one, "--node", "n1")
    essaim(h, 1, "define", other, "--node", "n2")
    essaim(h, 2, "start", "one")
    for node in (1, 2):
        c.refused(node, "vm", "start", "other", says=["one.raw is in use by 'one' on 'n1'"])
        c.caused(node, "state_conflict", "in_use", "vm", "start", "other", "--dry-run")
        c.refused(node, "vm", "start", "other", "--dry-run", says=["one.raw is in use by 'one' on 'n1'"])
    expect(h[2].running() == set(), "it was not started")
    essaim(h, 2, "stop", "one")
    essaim(h, 1, "start", "other")
    expect(h[2].running() == {"other"}, "now its disk is free")
    essaim(h, 1, "create", "db", "--disk", "8M@vms", "--memory", "16M", "--node", "n2")
    essaim(h, 1, "start", "db")
    copy = ("volume", "copy", "vms/db", "vms/copy")
    c.refused(1, *copy, says=["in use by 'db' on 'n2'"])
    h[2].virsh("destroy", "db")
    c.essaim(1, *copy, as_json=False)


@case("vms: a host that is shutting down neither starts nor receives a machine", lasts=15, long=True)
def shutting_down(clusters):
    h = Hosts(clusters, 2, 2, emulated=True)
    h.c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", as_json=False)
    essaim(h, 1, "define", h.definition("web"), "--node", "n1")
    essaim(h, 1, "define", h.definition("db"), "--node", "n2")
    folder = "/run/essaim-hand"
    subprocess.run([*h[2].within(), "sh", "-ec", f"mkdir -p {folder}; mount -t tmpfs tmpfs {folder}; : >{folder}/shutdown"], check=True)
    h.c.refused(1, "vm", "start", "db", says=["is shutting down"])
    h.c.refused(1, "vm", "start", "web", "--on", "n2", says=["is shutting down"])
    essaim(h, 1, "start", "web")
    h.c.refused(1, "vm", "migrate", "web", "--to", "n2", says=["is shutting down"])
    expect(h[1].running() == {"web"} and not h[2].running(), "it stays on its host")
    subprocess.run([*h[2].within(), "rm", f"{folder}/shutdown"], check=True)
    essaim(h, 1, "start", "db")


def at_once(h, *commands):
    """Each (node, words…) by somebody else, at one moment: how many were done."""
    started = [subprocess.Popen([daemon.ESSAIM, "--socket", h.c[node].socket, "vm", *words], stdin=subprocess.DEVNULL,
                                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, env=daemon.SANITIZED) for node, *words in commands]
    return [child.wait(60) for child in started].count(0)


@case("vms: of two starts at one moment, of one machine on two hosts or of two with one disk, one is done", lasts=40)
def started_at_once(clusters):
    h = Hosts(clusters, 3, 2)
    h.c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", "--nodes", "n1,n2", as_json=False)
    one, other = h.definition("one"), h.definition("other")
    with open(other) as source:
        text = source.read()
    with open(other, "w") as out:
        out.write(text.replace("other.raw", "one.raw"))
    essaim(h, 3, "define", one, "--node", "n1")
    essaim(h, 3, "define", other, "--node", "n2")
    wait_for(lambda: all(row_of(h, i, name) for i in (1, 2, 3) for name in ("one", "other")), "all know both")
    wait_for(lambda: "place and start" in essaim(h, 3, "start", "one", "--on", "n2", "--dry-run"), "n2 sees the storage", 30)
    for i in range(6):
        both = ((1, "start", "one"), (3, "start", "one", "--on", "n2")) if i < 2 else ((1, "start", "one"), (2, "start", "other"))
        expect(at_once(h, *both) == 1, f"one start was done: {both}")
        running = [(node, name) for node in (1, 2) for name in h[node].running()]
        expect(len(running) == 1, f"and one runs: {running}")
        for viewer in (1, 2, 3):  # or the "off" below could be a report from before the start
            h.become(viewer, running[0][1], {f"n{running[0][0]}": "running"})
        essaim(h, 3, "stop", running[0][1])
        if i < 2:  # what that host told last may still be that it runs: nobody has to wait for it
            essaim(h, 3, "start", "one", "--on", f"n{3 - running[0][0]}")
            essaim(h, 3, "stop", "one")
            essaim(h, 3, "start", "one", "--on", "n1")
            essaim(h, 3, "stop", "one")
        for viewer in (1, 2, 3):  # the master judges the next start by its own view
            h.become(viewer, "one", {"n1": "off"})
            h.become(viewer, "other", {"n2": "off"})
    essaim(h, 1, "start", "one")  # and n1 has told nobody yet
    essaim(h, 1, "set", "one", "--tags", "new")
    h.c.refused(2, "vm", "start", "other", says=["one.raw is in use by 'one' on 'n1'"])


@case("vms: one that libvirt has is taken over while it runs, and after a boot it is started by us, with a master", lasts=40)
def taken_over(clusters):
    h = Hosts(clusters, 3, 1)
    h[1].virsh("define", h.definition("web"))
    h[1].virsh("autostart", "web")
    h[1].virsh("start", "web")
    h.become(2, "web", {"n1": "running"})
    h.c.refused(2, "vm", "adopt", "wbe", says=["did you mean 'web'"])
    essaim(h, 2, "adopt", "web")
    expect(h[1].running() == {"web"}, "it runs on")
    wait_for(lambda: row_of(h, 2, "web"), "n2 knows that it is ours")
    expect("disable" in h[1].virsh("dominfo", "web").stdout, "libvirt does not start it by itself")
    wait_for(lambda: (row_of(h, 2, "web") or {}).get("autostart"), "but that it shall be is kept")
    h.c[1].terminate()
    h[1].virsh("destroy", "web")
    h.c[1].start()
    wait_for(lambda: row_of(h, 1, "web")["state"] == "off", "n1 sees that it is off")
    expect(not h.c.essaim(1, "op", "list"), "the daemon has only started anew: nothing is begun")
    h.c[1].terminate()
    with open(os.path.join(h.c[1].data, "vm.boot"), "w") as out:
        out.write("another boot\n")
    for i in (2, 3):
        h.c[i].kill()
    h.c[1].start()
    wait_for(lambda: h.libvirt(1) .get("n1") == "seen", "n1 sees its machines")
    time.sleep(8)  # longer than it waits between two looks
    expect(h[1].running() == set(), "without a master nothing is started")
    h.c.start(2, 3)
    wait_for(lambda: h[1].running() == {"web"}, "with a master it is", 90)
    h[1].virsh("destroy", "web")  # at once: hardly anybody has seen it run
    time.sleep(8)
    expect(h[1].running() == set(), "who switches it off afterwards is not gainsaid")


@case("vms: after a boot machines are started in their order, those of the next one when all before them run", lasts=60)
def in_order(clusters):
    h = Hosts(clusters, 3, 1)
    wanted = ["web", "db", "last"]  # neither by name nor as they were made
    for name, order in (("last", None), ("db", "7"), ("web", "2"), ("off", "1")):
        essaim(h, 3, "define", h.definition(name), "--node", "n1")
        if name != "off":
            essaim(h, 3, "set", name, "--autostart", "yes", *(["--order", order] if order else []))
    wait_for(lambda: (row_of(h, 1, "web") or {}).get("order") == 2, "n1 knows their order")
    h.c[1].terminate()
    with open(os.path.join(h.c[1].data, "vm.boot"), "w") as out:
        out.write("another boot\n")
    h.c[1].start()
    wait_for(lambda: h[1].running() == set(wanted), "they run", 90)
    wait_for(lambda: not h.c[3].ask("op list"), "all is done")
    starts = [row for row in h.c[3].ask("audit") if row["verb"] == "start" and row["state"] == "done"]
    starts.sort(key=lambda row: row["operation"])
    expect([row["arguments"]["name"] for row in starts] == wanted, f"in that order: {starts}")
    expect(all(a["ended"] <= b["asked"] for a, b in zip(starts, starts[1:])), f"each after the one before: {starts}")


@case("vms: one is made with its disk from a node without libvirt, gets another name, and starts in its order", lasts=50,
      long=True)
def made(clusters):
    h = Hosts(clusters, 3, 1)
    c = h.c
    c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--nodes", "n1", as_json=False)
    wait_for(lambda: c[3].ask("storage list")["declared"], "n3 knows the storage")
    c.refused(3, "vm", "create", "web", "--disk", "8M@vsm", "--node", "n1", says=["no storage is called 'vsm' (did you mean 'vms'?)"])
    c.refused(3, "vm", "create", "web", "--disk", "8M@vms", "--node", "n2", says=["without essaim-hand"])
    c.refused(3, "vm", "create", "web", "--disk", "8M@vms", "--cpus", "0", "--node", "n1", code=2, says=["--cpus must be 1 or more"])
    c.refused(3, "vm", "create", "web", "--disk", "8M@vms", "--iso", "vms/debian.iso", "--node", "n1", says=["debian.iso, cannot be used"])
    with open(os.path.join(h.shared, "debian.iso"), "w"):
        pass
    essaim(h, 3, "create", "once", "--disk", "8M@vms", "--iso", "vms/debian.iso", "--node", "n1")
    expect(f"{h.shared}/debian.iso" in h[1].virsh("dumpxml", "once").stdout, "it is in its drive")
    h.become(1, "once", {"n1": "off"})
    essaim(h, 3, "undefine", "once")
    c.essaim(3, "volume", "remove", "vms/once", as_json=False)  # nobody has to wait until n1 has told that it is gone
    essaim(h, 3, "create", "once", "--disk", "8M@vms", "--node", "n1")  # nor for its name
    essaim(h, 3, "undefine", "once")
    c.essaim(3, "volume", "remove", "vms/once", as_json=False)
    essaim(h, 3, "create", "web", "--memory", "16M", "--disk", "8M@vms", "--node", "n1", "--autostart")
    row = wait_for(lambda: row_of(h, 3, "web"), "n3 knows of it", step=0.002)
    expect((row["state"], row["memory"]) == ("off", 16 << 20), f"and does not miss it, though n1 has not told of it yet: {row}")
    disk = os.path.join(h.shared, "web.raw")
    expect(os.path.getsize(disk) == 8 << 20, "its disk is there")
    h.become(3, "web", {"n1": "off"})
    c.refused(3, "vm", "create", "web", "--disk", "8M@vms", "--node", "n1", says=["essaim already manages a virtual machine 'web'"])
    expect([v["name"] for v in c[3].ask("volume list")["recorded"]] == ["web"], "one volume is recorded")
    essaim(h, 2, "start", "web")
    expect(h[1].running() == {"web"}, "it runs")
    c.refused(3, "vm", "rename", "web", "shop", says=["it is running: essaim vm shutdown web"])
    essaim(h, 3, "stop", "web")
    h.become(3, "web", {"n1": "off"})
    essaim(h, 3, "rename", "web", "shop")
    h.become(3, "shop", {"n1": "off"})
    h[1].virsh("undefine", "shop")
    wait_for(lambda: row_of(h, 3, "shop")["state"] == "missing", "libvirt has lost it, and that is said", 30)
    essaim(h, 3, "start", "shop")
    expect(h[1].running() == {"shop"}, "the ledger's definition has the new name, too")
    c.refused(2, "vm", "set", "shop", "--order", "0", says=["--order must be 1 to 999"])
    essaim(h, 2, "set", "shop", "--order", "7", "--tags", "prod,web")
    wait_for(lambda: (row_of(h, 3, "shop") or {}).get("tags") == "prod,web", "n3 knows its tags")
    expect([len(c[3].ask("vm list", {"tag": tag})["vms"]) for tag in ("web", "prod", "we", "")] == [1, 1, 0, 0], "by its tags")
    row = row_of(h, 3, "shop")
    expect((row["order"], row["autostart"]) == (7, True), f"{row}")


@case("vms: memory and processors are set from any node, and a guest has them from its next start on", lasts=40,
      long=True)
def resized(clusters):
    h = Hosts(clusters, 3, 1, emulated=True)
    c = h.c
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    h.become(3, "web", {"n1": "off"})
    h[1].virsh("desc", "web", "--config", "--title", "by virsh")
    essaim(h, 3, "set", "web", "--memory", "900T")
    c.refused(3, "vm", "start", "web", says=["it needs 943718400 MiB of memory"])
    essaim(h, 3, "set", "web", "--memory", "112M")
    essaim(h, 3, "start", "web")
    first = Console(h, 3, "web")
    first.hears(b", 1 cpus")
    first.end()
    said = essaim(h, 2, "set", "web", "--cpus", "2", "--tags", "big")
    expect("when the machine is shut down and started again" in said, f"and that is said: {said}")
    shown = c.essaim(2, "vm", "show", "web")["vms"][0]
    expect((shown["cpus"], shown["defined"]["cpus"]) == (1, 2), f"there, too: {shown}")
    text = c.refused(3, "vm", "set", "web", "--cpus", "5000", "--tags", "huge", says=["Maximum CPUs greater than specified machine type limit"])
    expect("would not start it with 5000 CPUs" in text and "rolled back" not in text, f"refused before any change: {text}")
    wait_for(lambda: row_of(h, 3, "web")["tags"] == "big", "what its libvirt refuses is not kept")
    essaim(h, 3, "shutdown", "web")
    h[1].virsh("undefine", "web")  # so that the ledger's is taken
    essaim(h, 3, "start", "web")
    second = Console(h, 3, "web")
    second.hears(b", 2 cpus")
    second.end()
    there = h[1].virsh("dumpxml", "web").stdout
    expect("<title>by virsh</title>" in there and there.count("unit='KiB'>114688<") == 2, f"nothing else of it has changed: {there}")
    essaim(h, 3, "stop", "web")
    with open(os.path.join(c.folder, "cells.xml"), "w") as out:
        out.write(re.sub(r"<cpu .*?</cpu>|<cpu .*?/>", "", there, flags=re.S).replace(
            "<devices>", "<cpu><numa><cell id='0' cpus='0-1' memory='114688' unit='KiB'/></numa></cpu><devices>"))
    h[1].virsh("define", out.name)
    c.refused(3, "vm", "set", "web", "--memory", "1G", says=["it has NUMA cells", "on n1: virsh edit web", "essaim vm adopt web"])


@case("vms: why one is locked, is off or cannot be started is said, and a dry run asks its own node", lasts=40,
      long=True)
def reasons(clusters):
    h = Hosts(clusters, 3, 1)
    c = h.c
    essaim(h, 3, "define", h.definition("web", more="<interface type='bridge'><source bridge='br7'/></interface>"), "--node", "n1")
    h.become(3, "web", {"n1": "off"})
    os.rename(f"{h.shared}/web.raw", f"{h.shared}/away.raw")
    c.refused(3, "vm", "start", "web", "--dry-run", says=["there is no bridge 'br7'", "web.raw cannot be used", "ip link show type bridge"])
    expect(h[1].running() == set() and not c.essaim(3, "op", "list"), "nothing was begun")
    c.refused(2, "vm", "start", "web", says=["there is no bridge 'br7'"])
    wait_for(lambda: c.essaim(3, "vm", "why", "web")["locked"] is None, "n3 has heard that it is over")
    why = c.essaim(3, "vm", "why", "web")
    expect(why["vm"]["state"] == "off" and why["last"]["verb"] == "start", f"{why}")
    expect({r["command"] for r in why["reasons"]} >= {"ip link show type bridge"}, f"{why['reasons']}")
    expect("could start" in c.essaim(3, "vm", "why", "web", as_json=False), "and people can read it")


@case("vms: without a master one is started only on its own node, by who types its name", lasts=40)
def without_master(clusters):
    h = Hosts(clusters, 3, 1)
    c = h.c
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    wait_for(lambda: row_of(h, 1, "web"), "n1 knows it")
    c.refused(1, "vm", "start", "web", "--without-master", "--confirm", "web", says=["the cluster has a master"])
    c.refused(3, "vm", "start", "web", "--without-master", "--confirm", "web", says=["it is placed on 'n1'"])
    c[2].kill()
    c[3].kill()
    wait_for(lambda: not c[1].status().get("master"), "there is no master")
    c.refused(1, "vm", "start", "web", "--without-master", says=["was not confirmed"])
    c.refused(1, "vm", "start", "web", "--without-master", "--confirm", "wbe", says=["then confirm its name"])
    expect(h[1].running() == set(), "nothing was started")
    essaim(h, 1, "start", "web", "--without-master", "--confirm", "web")
    expect(h[1].running() == {"web"}, "it runs")


@case("vms: one that is off is started on another host, which has its disk, and belongs there then", lasts=50)
def started_elsewhere(clusters):
    h = Hosts(clusters, 3, 2, emulated=True)
    c = h.c
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    h.become(3, "web", {"n1": "off"})
    c.refused(3, "vm", "start", "web", "--on", "n2", says=["web.raw is not on a storage that is declared as shared"])
    c.refused(3, "vm", "start", "web", "--on", "n3", says=["does not report its libvirt state"])
    c.essaim(3, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", "--nodes", "n1,n2", as_json=False)
    wait_for(lambda: "place and start 'web' on n2" in essaim(h, 3, "start", "web", "--on", "n2", "--dry-run"), "it could be started there", 30)
    essaim(h, 3, "start", "web")
    h.become(3, "web", {"n1": "running"})
    h.counts("web")  # and its host has told of it
    c.refused(3, "vm", "start", "web", "--on", "n2", says=["it is running on 'n1'", "essaim vm shutdown web"])
    essaim(h, 3, "shutdown", "web")
    h.become(3, "web", {"n1": "off"})
    essaim(h, 3, "start", "web", "--on", "n2")
    expect((h[1].running(), h[2].running()) == (set(), {"web"}), "it runs there")
    h.become(1, "web", {"n2": "running"})
    wait_for(lambda: row_of(h, 1, "web")["placed"] == "n2", "where it is placed now")
    essaim(h, 3, "stop", "web")
    h[1].virsh("define", h.definition("web", uuid=row_of(h, 1, "web")["uuid"]))  # somebody brings it back
    refused = h[1].virsh("start", "web", check=False)
    expect("the cluster has placed it on 'n2'" in refused.stderr, refused.stderr)
    h.become(3, "web", {"n1": "off", "n2": "off"})
    os.rename(f"{h.shared}/web.raw", f"{h.shared}/away.raw")
    text = c.refused(3, "vm", "start", "web", "--on", "n1", says=["web.raw cannot be used"])
    expect("was rolled back" in text, text)
    wait_for(lambda: row_of(h, 3, "web")["placed"] == "n2", "it did not start there, and is where it was")
    os.rename(f"{h.shared}/away.raw", f"{h.shared}/web.raw")
    essaim(h, 3, "start", "web", "--on", "n1")
    expect((h[1].running(), h[2].running()) == ({"web"}, set()), "and back again")


@case("vms: a machine takes its network card's address and what was changed by virsh along to another host", lasts=50)
def taken_along(clusters):
    h = Hosts(clusters, 3, 2)
    c = h.c
    for node in (1, 2):
        add = ["ip", "link", "add", "br0", "type", "bridge"]
        subprocess.run(add, check=True, preexec_fn=lambda: lab.enter_namespace(c.network.namespace(node)))
    c.essaim(3, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", "--nodes", "n1,n2", as_json=False)
    essaim(h, 3, "define", h.definition("web", more="<interface type='bridge'><source bridge='br0'/></interface>"), "--node", "n1")
    card = lambda node: re.search("mac address='([^']*)'", h[node].virsh("dumpxml", "web").stdout)[1]
    first = card(1)
    wait_for(lambda: "place and start" in c.essaim(3, "vm", "start", "web", "--on", "n2", "--dry-run", check=False, as_json=False).stdout,
             "it could be started there", 30)
    essaim(h, 3, "start", "web", "--on", "n2")
    expect(card(2) == first, f"its card is still {first}, not {card(2)}")
    essaim(h, 3, "stop", "web")
    changed = os.path.join(c.folder, "changed.xml")
    more = f"<disk type='file' device='disk'><source file='{h.disk('more')}'/><target dev='vdb' bus='virtio'/></disk></devices>"
    with open(changed, "w") as out:
        out.write(h[2].virsh("dumpxml", "--inactive", "web").stdout.replace("</devices>", more))
    h[2].virsh("define", changed)
    essaim(h, 3, "start", "web", "--on", "n1")
    expect("vdb" in h[1].virsh("dumpxml", "web").stdout and card(1) == first, "it has both")


@case("vms: one that was shut down to be started elsewhere, and cannot, runs again where it ran", lasts=50)
def not_started_elsewhere(clusters):
    h = Hosts(clusters, 3, 2, emulated=True)
    c = h.c
    c.essaim(3, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", "--nodes", "n1,n2", as_json=False)
    with open(os.path.join(h[1].folder, "cache", "cd.iso"), "w") as out:  # that folder is each host's own
        out.write("x" * 4096)
    drive = "<disk type='file' device='cdrom'><source file='/var/cache/libvirt/cd.iso'/><target dev='hdc' bus='ide'/><readonly/></disk>"
    essaim(h, 3, "define", h.definition("web", more=drive), "--node", "n1")
    essaim(h, 3, "start", "web")
    h.become(3, "web", {"n1": "running"})
    h.counts("web")
    boot = h.count("web")[1]
    wait_for(lambda: "cd.iso is missing" in c.refused(3, "vm", "start", "web", "--on", "n2", "--shutdown", "--dry-run"), "n2 sees the storage", 30)
    text = c.refused(3, "vm", "start", "web", "--on", "n2", "--shutdown", says=["cd.iso is missing"])
    expect("was rolled back" in text, text)
    h.counts("web")
    expect(h.count("web")[1] == boot, "n2 was asked first: its guest was not shut down for nothing")
    shutil.copy(os.path.join(h[1].folder, "cache", "cd.iso"), os.path.join(h[2].folder, "cache", "cd.iso"))
    with open(os.path.join(h[2].folder, "etc/hooks/qemu.d/another"), "w") as out:
        out.write("#!/bin/sh\n[ \"$2\" != prepare ] || { echo 'not today' >&2; exit 1; }\n")
    os.chmod(out.name, 0o755)
    essaim(h, 3, "start", "web", "--on", "n2", "--shutdown", "--dry-run")
    text = c.refused(3, "vm", "start", "web", "--on", "n2", "--shutdown", says=["not today"])
    expect("was rolled back" in text, text)
    expect((h[1].running(), h[2].running()) == ({"web"}, set()), "it runs on n1 again")
    wait_for(lambda: row_of(h, 3, "web")["placed"] == "n1", "where it is placed")
    expect(h[2].virsh("list", "--all", "--name").stdout.split() == [], "n2 has nothing of it")
    essaim(h, 3, "stop", "web")


@case("vms: a host that died is declared dead, its machine starts elsewhere, and it learns of that when it is back", lasts=80)
def dead(clusters):
    h = Hosts(clusters, 3, 2, emulated=True)
    c = h.c
    c.essaim(3, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", "--nodes", "n1,n2", as_json=False)
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    essaim(h, 3, "start", "web")
    h.become(3, "web", {"n1": "running"})
    c.refused(3, "node", "declare-dead", "n1", "--confirm", "n1", says=["'n1' answers"])
    die(h, 1, "web")
    wait_for(lambda: all(c.state_of(i, 1) == "unreachable" for i in (2, 3)), "nobody hears n1")
    c.refused(3, "vm", "start", "web", "--on", "n2", says=["essaim node declare-dead n1"])
    c.refused(3, "node", "declare-dead", "n1", says=["was not confirmed"])
    c.refused(3, "node", "declare-dead", "n1", "--fence", says=["this node has no fence"])
    c.essaim(3, "node", "declare-dead", "n1", "--confirm", "n1", as_json=False)
    essaim(h, 3, "start", "web", "--on", "n2")
    expect(h[2].running() == {"web"}, "it runs on n2")
    c.start(1)
    refused = h[1].virsh("start", "web", check=False)  # its own ledger may know nothing yet, or no master
    expect("'web' cannot be started here" in refused.stderr, refused.stderr)
    wait_for(lambda: any(row["verb"] == "back" for row in c[3].ask("audit")), "n1 is taken back", 40)
    refused = h[1].virsh("start", "web", check=False)
    expect("the cluster has placed it on 'n2'" in refused.stderr, refused.stderr)
    expect((h[1].running(), h[2].running()) == (set(), {"web"}), "it runs once")


@case("vms: a host is evacuated to another, or nothing is begun, and gets its machines back", lasts=80, long=True)
def evacuated(clusters):
    h = Hosts(clusters, 3, 2, emulated=True)
    c = h.c
    c.essaim(3, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", "--nodes", "n1,n2", as_json=False)
    for name in ("web", "db", "off"):
        essaim(h, 3, "define", h.definition(name), "--node", "n1")
    for name in ("web", "db"):
        essaim(h, 3, "start", name)
        h.become(3, name, {"n1": "running"})
    own = h.definition("own")
    h[1].virsh("define", own)
    h[1].virsh("start", "own")
    h.become(3, "own", {"n1": "running"})
    c.refused(3, "node", "evacuate", "n1", says=["'own' is not managed by essaim", "essaim vm adopt own"])
    expect(h[1].running() == {"web", "db", "own"}, "nothing was begun")
    h[1].virsh("destroy", "own")
    h.become(3, "own", {"n1": "off"})
    for name in ("web", "db"):
        h.counts(name)
    expect("the 2 virtual machines" in c.essaim(3, "node", "evacuate", "n1", "--dry-run", as_json=False), "it says how many")
    c.essaim(3, "node", "evacuate", "n1", "--offline", as_json=False)
    expect((h[1].running(), h[2].running()) == (set(), {"web", "db"}), "they run on n2")
    c.refused(3, "vm", "start", "off", says=["'n1' is evacuated and accepts no machines: essaim node restore n1"])
    for name in ("web", "db"):
        h.become(3, name, {"n2": "running"})
        h.counts(name)
    c.essaim(3, "node", "restore", "n1", as_json=False)
    expect((h[1].running(), h[2].running()) == ({"web", "db"}, set()), "and are back on n1")


@case("vms: a host is emptied to those that have its machines' bridges, or it is said first that none has", lasts=50,
      long=True)
def bridges(clusters):
    h = Hosts(clusters, 3, 3)
    c = h.c

    def told(*words):
        done = c.essaim(3, *words, check=False, as_json=False)
        return done.stdout + done.stderr

    def bridge(node, *words):
        subprocess.run(["ip", "link", *words], check=True, preexec_fn=lambda: lab.enter_namespace(c.network.namespace(node)))
    for node in (1, 3):
        bridge(node, "add", "br0", "type", "bridge")
    c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", as_json=False)
    essaim(h, 3, "define", h.definition("web", more="<interface type='bridge'><source bridge='br0'/></interface>"), "--node", "n1")
    essaim(h, 3, "start", "web")
    h.become(3, "web", {"n1": "running"})
    wait_for(lambda: "there is no bridge 'br0' on 'n2'" in told("vm", "start", "web", "--on", "n2", "--shutdown", "--dry-run"),
             "n2 has said which it has")
    wait_for(lambda: told("node", "evacuate", "n1", "--dry-run").startswith("move the 1"), "n3 can take it", 30)
    c.essaim(3, "node", "evacuate", "n1", as_json=False)
    expect([h[i].running() for i in (1, 2, 3)] == [set(), set(), {"web"}], "it runs on n3")
    h.become(3, "web", {"n3": "running"})
    c.essaim(3, "node", "restore", "n1", as_json=False)
    h.become(3, "web", {"n1": "running"})
    bridge(3, "del", "br0")
    wait_for(lambda: "'web': there is no bridge 'br0'" in told("node", "evacuate", "n1", "--dry-run"), "nobody else can take it now", 30)
    c.refused(3, "node", "evacuate", "n1", says=["'web': there is no bridge 'br0'"])
    expect([h[i].running() for i in (1, 2, 3)] == [{"web"}, set(), set()], "and nothing was begun")


@case("vms: what runs in two places, or where it is not placed, is found with both places, and goes on", lasts=50)
def astray(clusters):
    h = Hosts(clusters, 3, 2)
    definition = h.definition("web", uuid="11111111-1111-4111-8111-111111111111")
    essaim(h, 3, "define", definition, "--node", "n1")
    h[2].virsh("define", definition)
    h[2].virsh("start", "web")
    h.c.found(3, "VM_ELSEWHERE", "n1", says=("web", "n2"))
    h.become(3, "web", {"n1": "off", "n2": "running"})
    h.c.refused(3, "vm", "start", "web", says=["it is running on 'n2', where it is not placed"])
    h[1].virsh("start", "web")
    h.c.found(3, "VM_TWICE", "n1", says=("web", "n2"))
    expect(h[1].running() == h[2].running() == {"web"}, "nobody was switched off")
    h[2].virsh("destroy", "web")
    h.c.over(3, "VM_TWICE")
    h.c.over(3, "VM_ELSEWHERE")


@case("vms: a guest in QEMU runs, is reset, and is off only when it has switched itself off", lasts=40, long=True)
def emulated(clusters):
    h = Hosts(clusters, 2, 1, emulated=True)
    essaim(h, 2, "define", h.definition("web"), "--node", "n1")
    essaim(h, 2, "start", "web")
    h.counts("web")
    boot = h.count("web")[1]
    essaim(h, 2, "reset", "web")
    wait_for(lambda: h.count("web")[1] != boot, "it has booted anew")
    h[1].stop_libvirt()
    h.counts("web")
    h.c.refused(2, "vm", "pause", "web", says=["libvirt does not answer"])
    h[1].start_libvirt()
    h.become(2, "web", {"n1": "running"})
    wait_for(lambda: h.libvirt(2)["n1"] == "seen", "libvirt answers again", 60)
    essaim(h, 2, "pause", "web")
    count = h.count("web")
    essaim(h, 2, "resume", "web")
    wait_for(lambda: h.count("web") != count, "it counts on")
    essaim(h, 2, "shutdown", "web")
    expect(h[1].running() == set(), "its guest has switched itself off")


def libvirtd_of(host):
    with open(os.path.join(host.folder, "run", "lab.pid")) as pid:
        return int(pid.read())


@case("vms: libvirt that dies under a command is told as the reason, and nothing is half done", lasts=90)
def libvirt_dies(clusters):
    h = Hosts(clusters, 3, 1, emulated=True)
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    for wait_s in (0.6, 0.25, 0.05):
        essaim(h, 3, "start", "web")
        essaim(h, 3, "stop", "web")
        start = subprocess.Popen([daemon.ESSAIM, "--socket", h.c[3].socket, "vm", "start", "web"], stdin=subprocess.DEVNULL, text=True,
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=daemon.SANITIZED)
        time.sleep(wait_s)
        os.kill(libvirtd_of(h[1]), signal.SIGKILL)
        time.sleep(0.2)
        h[1].start_libvirt()
        said, _ = start.communicate(timeout=60)
        if "cannot acquire state change lock" in said:
            # killed in the moment in which it starts a QEMU, Debian's libvirtd waits for that one ever after, and lets nobody
            # as much as destroy the machine: what is left to us is to say so
            expect(start.returncode == 1 and "not undone: start it" in said, said)
            return
        expect(start.returncode == 0 or (start.returncode == 1 and "was rolled back" in said and "libvirt" in said), said)
        expect(h[1].running() == ({"web"} if start.returncode == 0 else set()), f"it is as was said: {said}")
        wait_for(lambda: h.libvirt(3)["n1"] == "seen", "libvirt answers again", 60)


@case("vms: libvirt that hangs under a command is told as the reason, and nothing is half done", lasts=80)
def libvirt_hangs(clusters):
    h = Hosts(clusters, 3, 1, emulated=True)
    c = h.c
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    essaim(h, 3, "start", "web")
    h.become(3, "web", {"n1": "running"})
    essaim(h, 3, "stop", "web")  # whoever watches is asking libvirt now
    os.kill(libvirtd_of(h[1]), signal.SIGSTOP)
    text = c.refused(3, "vm", "start", "web", says=["libvirt does not answer"])
    wait_for(lambda: h.libvirt(3)["n1"] == "unknown", "it is known that libvirt hangs", 60)
    c.refused(3, "vm", "start", "web", says=["libvirt does not answer on 'n1'", "systemctl status libvirtd"])
    c.refused(2, "vm", "console", "web", says=["libvirt does not answer on 'n1'"])
    c.refused(2, "vm", "set", "web", "--cpus", "2", says=["'vm set' failed: libvirt does not answer on 'n1'"])
    os.kill(libvirtd_of(h[1]), signal.SIGCONT)
    wait_for(lambda: h.libvirt(3)["n1"] == "seen", "libvirt answers again", 60)
    h.become(3, "web", {"n1": "off"})
    # a libvirtd that goes on where it stood may first close the connections that it did not serve
    wait_for(lambda: c.essaim(3, "vm", "start", "web", check=False, as_json=False).returncode == 0, "it is started", 30)
    expect(h[1].running() == {"web"}, f"nothing of that start was left: {text}")


@case("vms: a guest that is asked to shut down while it boots is asked again, and then obeys", lasts=40, long=True)
def booting(clusters):
    h = Hosts(clusters, 3, 1, emulated=True)
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    essaim(h, 3, "start", "web")
    essaim(h, 3, "shutdown", "web")
    expect(h[1].running() == set(), "its guest has switched itself off")
    said = essaim(h, 3, "list")
    expect("running" not in said, f"which the next command shows: {said}")


@case("vms: a guest that ignores a shutdown runs on, locked with the reason, until its plug is pulled", lasts=30,
      long=True)
def deaf(clusters):
    h = Hosts(clusters, 3, 1, emulated=True)
    essaim(h, 3, "define", h.definition("web", obeys=False), "--node", "n1")
    essaim(h, 3, "start", "web")
    h.counts("web")
    number = essaim(h, 3, "shutdown", "web", "--detach").strip()
    heard = daemon.frames(h.c[2].socket, "op wait", {"operation": int(number)}, timeout=30)
    expect(any("asked to shut down but is still running" in str(frame) for frame in heard), "it is said what is waited for")
    h.c.refused(1, "vm", "pause", "web", says=[f"locked by operation {number}"])
    expect(f"by operation {number}, vm shutdown" in essaim(h, 1, "why", "web"), "and who has it")
    h.counts("web")
    essaim(h, 2, "stop", "web")
    expect(h[1].running() == set(), "who pulls the plug need not wait for the guest")


@case("vms: a start is done once though the master is killed in the middle of it, and who waits sees a pause", lasts=40)
def master_dies(clusters):
    h = Hosts(clusters, 3, 1, emulated=True)
    c = h.c
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    for wait_s in (0, 0.1, 0.4):
        if c.master() != 2:
            c.essaim(2, "master", "transfer", "n2", as_json=False)
            wait_for(lambda: c.master() == 2, "n2 is the master")
        start = subprocess.Popen([daemon.ESSAIM, "--socket", c[3].socket, "vm", "start", "web"], stdin=subprocess.DEVNULL, text=True,
                                 stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env=daemon.SANITIZED)
        wait_for(lambda: c[3].ask("op list") or start.poll() is not None, "it is under way", step=0.002)
        time.sleep(wait_s)
        c[2].kill()
        said, _ = start.communicate(timeout=60)
        expect(start.returncode == 0 and h[1].running() == {"web"}, f"it is done: {start.returncode} {said}")
        h.counts("web")
        c.start(2)
        wait_for(lambda: c[2].status().get("votes") and c.whole(), "n2 is back", 30)
        essaim(h, 3, "stop", "web")
    started = [row for row in c[3].ask("audit") if row["verb"] == "start"]
    expect([row["state"] for row in started] == ["done"] * 3, f"once each: {started}")


@case("vms: libvirt's hook lets a machine start only where it is placed, with a master, or by who knows better", lasts=60)
def vetoed(clusters):
    h = Hosts(clusters, 3, 2, emulated=True)
    web, own = (h.definition(name, uuid=f"{i}1111111-1111-4111-8111-111111111111") for i, name in ((1, "web"), (2, "own")))
    essaim(h, 3, "define", web, "--node", "n1")
    h[2].virsh("define", web)
    h[2].virsh("define", own)
    wait_for(lambda: row_of(h, 2, "web") and row_of(h, 1, "web"), "both know it")
    refused = h[2].virsh("start", "web", check=False)
    expect(refused.returncode != 0 and "the cluster has placed it on 'n1'" in refused.stderr, refused.stderr)
    h[2].virsh("start", "own")
    h[1].virsh("start", "web")
    expect(h[1].running() == {"web"} and h[2].running() == {"own"}, "each where it belongs")
    h[1].virsh("destroy", "web")
    h.become(1, "web", {"n1": "off", "n2": "off"})
    essaim(h, 3, "start", "web")
    expect(h[1].running() == {"web"}, "by the cluster, too")
    essaim(h, 3, "stop", "web")
    h.c[2].terminate()  # its hand, too
    h.c[3].kill()
    wait_for(lambda: not h.c[1].status().get("master"), "there is no master")
    refused = h[1].virsh("start", "web", check=False)
    expect("no master is reachable" in refused.stderr and "--without-master" in refused.stderr, refused.stderr)
    essaim(h, 1, "start", "web", "--without-master", "--confirm", "web")
    expect(h[1].running() == {"web"}, "a person has said that it may")
    h[1].virsh("destroy", "web")
    h.c[1].terminate()
    refused = h[1].virsh("start", "web", check=False)
    expect("essaimd does not answer" in refused.stderr and f"touch {h[1].folder}/start.web" in refused.stderr, refused.stderr)
    h[2].virsh("destroy", "own")
    h[2].virsh("start", "own")
    with open(f"{h[1].folder}/start.web", "w"):
        pass
    h[1].virsh("start", "web")
    h[1].virsh("destroy", "web")
    expect(h[1].virsh("start", "web", check=False).returncode != 0, "that was for once")


@case("vms: a console is had from a node without libvirt, by one at a time, and ends with a sentence", lasts=60,
      long=True)
def console(clusters):
    h = Hosts(clusters, 3, 1, emulated=True)
    essaim(h, 3, "define", h.definition("web", more="<graphics type='vnc' port='-1' autoport='yes' listen='127.0.0.1'/>"), "--node", "n1")
    h.become(3, "web", {"n1": "off"})
    h.c.refused(3, "vm", "console", "web", says=["'vm console' failed"])
    essaim(h, 3, "start", "web")
    h.become(3, "web", {"n1": "running"})
    first = Console(h, 3, "web")
    first.hears(b"count")
    first.child.stdin.write(b"q")
    first.hears(b"q")
    h.c.refused(2, "vm", "console", "web", says=["the console is in use from 'n3'", "--take-over"])
    first.end()
    second = Console(h, 2, "web")
    wait_for(lambda: second.hears(b"count", fails=False) or second.again(), "the next one has it")
    second.end()
    screen = Console(h, 3, "web", "--vnc")
    port = int(screen.hears(b"\n").split(b":")[-1])
    h.c.refused(2, "vm", "console", "web", "--vnc", says=["the console is in use from 'n3'"])
    with socket.create_connection(("127.0.0.1", port), 20) as client:
        expect(client.recv(4) == b"RFB ", "it speaks VNC")
        last = Console(h, 1, "web")
        wait_for(lambda: last.hears(b"count", fails=False) or last.again(), "its own node has it, too")
        essaim(h, 3, "stop", "web")  # no console is in the way
        last.hears(b"the machine was stopped or migrated")
        while client.recv(4096):
            pass
    expect(screen.child.wait(20) == 0, "and the screen is closed")


@case("vms: a console is closed when nothing was said for as long as is set, and one of a machine that moves with a sentence", lasts=60,
      long=True)
def console_ends(clusters):
    h = Hosts(clusters, 3, 2, emulated=True)
    c = h.c
    c[3].terminate()
    c[3].settings = "[limits]\nconsole_idle = 10"
    c[3].start()
    c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", "--nodes", "n1,n2", as_json=False)
    essaim(h, 1, "define", h.definition("web", more="<graphics type='vnc' port='-1' autoport='yes' listen='127.0.0.1'/>"), "--node", "n1")
    essaim(h, 1, "start", "web")
    h.become(3, "web", {"n1": "running"})
    talks = Console(h, 3, "web")  # A guest that boots slowly is silent for longer than the limit.
    wait_for(lambda: talks.hears(b"count", fails=False) or talks.again(), "the guest has booted", 120)
    screen = Console(h, 3, "web", "--vnc")
    with socket.create_connection(("127.0.0.1", int(screen.hears(b"\n").split(b":")[-1])), 40) as client:
        expect(client.recv(64).startswith(b"RFB "), "it speaks VNC, and waits for an answer")
        expect(client.recv(64) == b"", "none came")
    expect(screen.child.wait(20) == 0, "and it is closed")
    talks.hears(b"count")
    wait_for(lambda: "place and start" in c.essaim(2, "vm", "start", "web", "--on", "n2", "--shutdown", "--dry-run", check=False, as_json=False).stdout,
             "n2 sees the storage", 30)
    essaim(h, 2, "start", "web", "--on", "n2", "--shutdown")
    talks.hears(b"the machine was stopped or migrated")
    again = Console(h, 1, "web")
    again.hears(b"count")
    again.end()


class Console:
    """`essaim vm console` with pipes for a terminal."""

    def __init__(self, h, node, *words):
        self.words = [daemon.ESSAIM, "--socket", h.c[node].socket, "vm", "console", *words]
        self.again()

    def again(self):
        self.child = subprocess.Popen(self.words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, bufsize=0,
                                      env=daemon.SANITIZED)
        self.heard = b""

    def end(self):
        self.child.terminate()
        self.child.wait(20)

    def hears(self, what, fails=True):
        """All that was heard up to it."""
        while what not in self.heard:
            ready, _, _ = select.select([self.child.stdout], [], [], 30)
            more = os.read(self.child.stdout.fileno(), 4096) if ready else b""
            if not more:
                expect(not fails, f"the console ends before {what}: {self.heard}")
                return b""
            self.heard += more
        at = self.heard.index(what) + len(what)
        heard, self.heard = self.heard[:at], self.heard[at:]
        return heard
