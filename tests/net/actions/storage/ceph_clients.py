"""Clients of a real Ceph that are locked out, blocklisted or killed."""
import concurrent.futures
import os
import signal
import subprocess
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

from case import case
from ceph import POOL, USER
from ceph_site import CephSite
from ceph_volumes import create, delete
from cluster import Failure, expect, wait_for
from everyday_site import local_file, values

REMOVAL = "rbd\0rm\0"
UNKNOWN_FEATURE = "<cpu><model>qemu64</model><feature policy='require' name='no-such-feature'/></cpu>"


def process_with(*words: str) -> int:
    """The case has a PID namespace of its own. 0: there is none."""
    for folder in Path("/proc").glob("[0-9]*"):
        try:
            line = (folder / "cmdline").read_text(errors="replace")
        except OSError:
            continue
        if all(word in line for word in words):
            return int(folder.name)
    return 0


def grant_on_monitors(s: CephSite, rights: str) -> None:
    s.ceph.run("ceph", "auth", "caps", f"client.{USER}", "mon", rights, "osd", "profile rbd")


@case("ceph: a machine that could not write is not started, and a blocklisted one is paused and reported", lasts=100)
def cannot_write(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    image = f"{POOL}/web"
    create(s, "web")
    s.do("volume", "create", "pool/data", "4M")
    for locked, words in ((image, "vm start web"), (f"{POOL}/data", "vm attach web --volume pool/data")):
        s.ceph.run("rbd", "lock", "add", locked, "by-hand")
        s.fails(*words.split(), says="another program has locked")
        s.ceph.run("rbd", "lock", "rm", locked, "by-hand", s.ceph.ask("rbd", "lock", "ls", locked)[0]["locker"])
        s.do(*words.split())
    s.counts_in("web")
    expect(values(s.live_xml("web"), "devices/disk/driver", "error_policy") == ["stop"] * 2, "both disks can pause it")

    s.ceph.run("ceph", "osd", "blocklist", "add", s.ceph.ask("rbd", "status", image)["watchers"][0]["address"])
    s.c.found(3, "VM_IO_ERROR", says=("web",))
    s.do("vm", "stop", "web")
    s.do("vm", "start", "web")
    s.counts_in("web", boots=2)

    grant_on_monitors(s, "allow r")
    os.kill(process_with("qemu-system", "guest=web"), signal.SIGKILL)
    wait_for(lambda: "shut off" in s.h[1].virsh("domstate", "web").stdout, "libvirt notices the crash", 60, 0.5)
    s.fails("vm", "start", "web", says="could not start again after a crash")
    grant_on_monitors(s, "profile rbd")
    s.do("vm", "start", "web")
    s.counts_in("web", boots=3)


@case("ceph: a definition that libvirt has refused to start can be corrected", lasts=40)
def corrected_definition(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    create(s, "web")
    correct = s.h[1].virsh("dumpxml", "web").stdout
    mistaken = ElementTree.fromstring(correct)
    mistaken[:] = [*(child for child in mistaken if child.tag != "cpu"), ElementTree.fromstring(UNKNOWN_FEATURE)]
    s.h[1].virsh("define", local_file(s, "mistaken.xml", ElementTree.tostring(mistaken)))
    s.fails("vm", "start", "web", says="no-such-feature")
    s.h[1].virsh("define", local_file(s, "correct.xml", correct.encode()))
    expect("no-such-feature" not in s.h[1].virsh("dumpxml", "--inactive", "web").stdout, "the correction is stored")
    s.do("vm", "start", "web")
    s.counts_in("web")


def make_slow_to_remove(s: CephSite, name: str) -> None:
    """Without an object map, Ceph tries to delete every object that the image could have."""
    s.ceph.run("rbd", "resize", "--size", "40G", f"{POOL}/{name}")
    s.ceph.run("rbd", "feature", "disable", f"{POOL}/{name}", "fast-diff", "object-map")
    subprocess.run(s.qemu_io(name, "write -P 7 39G 4M"), check=True, stdout=subprocess.DEVNULL)


def has_half_removed_image(s: CephSite) -> bool:
    try:
        s.ceph.run("rbd", "ls", "--long", POOL)
    except Failure:
        return True
    return False


def take_lock_from_removal(s: CephSite, header: str) -> None:
    """Leaves the state of a removal that has opened the image and not yet locked it."""
    def lockers() -> Any:
        return s.ceph.ask("rados", "-p", POOL, "lock", "info", header, "rbd_lock")["lockers"]

    wait_for(lockers, "the removal has the lock", 60, 0.1)
    os.kill(process_with(REMOVAL), signal.SIGSTOP)
    locker, = lockers()
    s.ceph.run("rados", "-p", POOL, "lock", "break", header, "rbd_lock", locker["name"],
               "--lock-cookie", locker["cookie"])


def run_with_killed_removals(s: CephSite, count: int, *words: str,
                             unlock: str = "") -> "subprocess.CompletedProcess[str]":
    killed = [0]
    with concurrent.futures.ThreadPoolExecutor() as threads:
        command = threads.submit(s.c.essaim, 1, "--timeout", "300s", *words, as_json=False, check=False, timeout=320)
        wait_for(lambda: process_with(REMOVAL) and has_half_removed_image(s), "a removal has begun", 120, 0.1)
        if unlock:
            take_lock_from_removal(s, unlock)
        for _ in range(count):
            wait_for(lambda: process_with(REMOVAL) not in killed, "a removal runs", 120, 0.05)
            killed.append(process_with(REMOVAL))
            expect(killed[-1] != 0, "it still runs")
            os.kill(killed[-1], signal.SIGKILL)
        return command.result()


@case("ceph: a removal that was killed is finished, and is not reported as done before", lasts=90)
def killed_removals(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    s.do("volume", "create", "pool/first", "4M")
    make_slow_to_remove(s, "first")
    header = "rbd_header." + s.ceph.ask("rbd", "info", f"{POOL}/first")["id"]
    done = run_with_killed_removals(s, 1, "volume", "remove", "pool/first", unlock=header)
    expect(done.returncode == 0, f"it is tried again: {done}")
    s.expect_empty()

    create(s, "web")
    s.do("vm", "snapshot", "web", "good")
    snapshot, = set(s.ceph.images()) - {"web"}
    make_slow_to_remove(s, snapshot)
    if run_with_killed_removals(s, 2, "vm", "remove-snapshot", "web", "good").returncode != 0:
        wait_for(lambda: not s.c.essaim(1, "vm", "history", "web")["states"], "the master deletes the remains", 240, 2)
    delete(s, "web")
    s.expect_empty()
    expect(b"rbd_data" not in s.ceph.run("rados", "-p", POOL, "ls"), "no data is left")

    s.do("volume", "create", "pool/second", "4M")
    make_slow_to_remove(s, "second")
    done = run_with_killed_removals(s, 2, "volume", "remove", "pool/second")
    rest, = s.ceph.images()
    expect(done.returncode != 0 and f"rbd rm {POOL}/{rest}" in done.stdout + done.stderr, f"it names the rest: {done}")
    removal = ["rbd", "-c", s.ceph.configuration, "rm", f"{POOL}/{rest}"]
    wait_for(lambda: subprocess.run(removal, capture_output=True, timeout=120, check=False).returncode == 0,
             "that command succeeds once Ceph has dropped the killed clients", 120, 1)
    s.do("volume", "forget", "pool/second", "--missing")
    s.expect_empty()
