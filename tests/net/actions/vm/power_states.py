"""The power verbs in each of libvirt's states, and starts that depend on the host's files."""
import os
import struct
from pathlib import Path
from typing import Any

import counter
from backup_site import Repository
from case import case
from cluster import expect, wait_for
from everyday_site import MIB, local_file, refused, run, site
from hosts import Hosts
from migration_site import FOLDER, Site
from vm_needs import xml_file

VERBS = ("reboot", "reset", "pause", "resume", "start", "shutdown", "stop")
# The state after each verb, or the command that its refusal advises.
OUTCOMES = {
    "off": ("vm start", "vm start", "vm start", "vm start", "running", "off", "off"),
    "running": ("running", "running", "paused", "running", "running", "off", "off"),
    "paused": ("vm resume", "vm resume", "paused", "running", "vm resume", "vm resume", "off"),
    "pmsuspended": ("vm resume", "vm resume", "vm resume", "running", "running", "off", "off"),
    "crashed": ("vm start", "vm start", "vm start", "vm start", "running", "off", "off"),
    "saved": ("vm start", "vm start", "vm start", "vm start", "running", "saved", "saved"),
}
WAYS = {"off": "destroy", "paused": "suspend"}
KEYS = {"pmsuspended": b"s", "crashed": b"c"}


class Guest:
    def __init__(self, s: Site, folder: str) -> None:
        self.s, self.node, self.path = s, 1, f"{folder}/web.raw"
        s.file(1, self.path).write_bytes(counter.image(20, "-DKEYS") + os.urandom(48 * MIB))
        definition = counter.DOMAIN.format(name="web", path=self.path, more="<panic model='isa'/>")
        definition = definition.replace("<devices>", "<on_crash>preserve</on_crash><devices>")
        run(s, "vm", "define", xml_file(s.h, definition), "--node", "n1")

    def state(self) -> str:
        return str(self.s.h[self.node].virsh("list", "--all", "--managed-save").stdout.split()[-1])

    def read(self) -> Any:
        return counter.read(self.s.file(self.node, self.path))

    def becomes(self, state: str) -> None:
        wait_for(lambda: self.state() == state, f"it is {state}", 60, 0.1)
        if state == "running":
            before = self.read().count
            wait_for(lambda: self.read().count > before + 1, "it counts", 60)
        reported = {"pmsuspended": "asleep", "saved": "off"}.get(state, state)
        wait_for(lambda: self.s.h.seen(3, "web").get(f"n{self.node}") == reported, f"it is reported as {reported}", 60)

    def enter(self, state: str) -> None:
        now = self.state()
        if now not in (state, "running"):
            run(self.s, "vm", "resume" if now == "paused" else "start", "web")
            self.becomes("running")
        if state != now and state in KEYS:
            terminal = os.open(self.s.h[self.node].virsh("ttyconsole", "web").stdout.strip(), os.O_RDWR | os.O_NOCTTY)
            os.write(terminal, KEYS[state])
            self.becomes(state)
            os.close(terminal)
        elif state != now and state == "saved":
            self.s.h[self.node].save("web", paused=True)
            self.becomes(state)
        elif state != now and state in WAYS:
            self.s.h[self.node].virsh(WAYS[state], "web")
            self.becomes(state)

    def obeys(self, state: str, words: tuple[str, ...], outcome: str) -> None:
        print(state, *words)
        self.enter(state)
        if outcome.startswith("vm "):
            return refused(self.s, *words, says=f"essaim {outcome} web")
        boots = self.read().boots
        run(self.s, *words, "--dry-run")
        expect(self.state() == state, "a dry run changes nothing")
        run(self.s, *words)
        if words[1] in ("reboot", "reset"):
            wait_for(lambda: self.read().boots > boots, "it boots again", 60)


@case("power: each verb and its dry run in each of libvirt's states", lasts=60, long=True)
def verbs(clusters: list[Any]) -> None:
    s = site(clusters)
    guest = Guest(s, s.h.shared)
    for state, outcomes in OUTCOMES.items():
        for verb, outcome in zip(VERBS, outcomes):
            guest.obeys(state, ("vm", verb, "web"), outcome)
            guest.becomes(state if outcome.startswith("vm ") else outcome)
    guest.obeys("crashed", ("vm", "migrate", "web", "--to", "n2"), "vm stop")


@case("power: a sleeping guest is backed up, migrated and evacuated", lasts=50)
def sleeping(clusters: list[Any]) -> None:
    s = site(clusters)
    guest, repository = Guest(s, FOLDER), Repository(s.c, lambda *words: s.run(1, *words)).add()
    guest.enter("pmsuspended")
    repository.run("backup", "run", "web")
    expect(counter.read(repository.unpack(repository.listed()[0]) / "vda.raw") == guest.read(), "its disk is saved")
    expect(guest.state() == "pmsuspended", "a backup lets it sleep")
    number = s.begin(2)
    guest.becomes("running")
    guest.enter("pmsuspended")
    code, said = s.outcome(number)
    expect(code == 1 and "fell asleep" in said, f"it stays if it sleeps again during the transfer: {said}")
    for words, node, folder in ((("vm", "migrate", "web", "--to", "n2"), 2, FOLDER),
                                (("vm", "migrate", "web", "--storage", "vms"), 2, s.h.shared),
                                (("node", "evacuate", "n2"), 1, s.h.shared)):
        guest.obeys("pmsuspended", words, "running")
        guest.node, guest.path = node, f"{folder}/web.raw"
        guest.becomes("running")
    expect(guest.read().errors == 0, "no write was lost")


def starts_on_large_sectors(s: Site) -> None:
    image, folder = local_file(s, "4k.img", bytes(32 * MIB)), f"{FOLDER}/4k"
    s.run(1, "sh", "-ec", f"mkfs.ext4 -q -b 4096 {image}; mkdir {folder}; loop=$(losetup -f --show -b 4096 {image});"
          f"trap 'losetup -d $loop' EXIT; mount $loop {folder}")
    s.c.essaim(1, "storage", "add", "large", "--type", "dir", "--path", folder, "--nodes", "n1", as_json=False)
    wait_for(lambda: all(seen["state"] == "fine" for storage in s.c.essaim(3, "storage", "list")["declared"]
                         for seen in storage["seen"]), "the storage is seen")
    run(s, "vm", "import", local_file(s, "odd.raw", counter.image() + b"x" * 512), "--storage", "large", node=1)
    run(s, "vm", "start", "odd")
    disk = s.file(1, f"{folder}/odd.raw")
    expect(disk.read_bytes()[MIB:] == b"x" * 512 + bytes(4096 - 512), "its last sector is filled with zeros")
    run(s, "vm", "stop", "odd")
    run(s, "volume", "extend", "large/odd", "2M")
    run(s, "vm", "delete", "odd", "--confirm", "odd")


def names_a_closed_folder(s: Site) -> None:
    host, folder = s.h[1], "/mnt/home"
    host.stop_libvirt()
    config = Path(host.folder, "etc/qemu.conf")
    config.write_text(config.read_text().replace('"root"', '"libvirt-qemu"').replace("ownership = 0", "ownership = 1"))
    s.run(1, "sh", "-ec", f"mount -t tmpfs tmpfs /mnt; mkdir -m 700 {folder}; truncate -s 1M {folder}/cd.iso /mnt/web")
    host.start_libvirt()
    drive = f"<disk device='cdrom'><source file='{folder}/cd.iso'/><target dev='hdc'/></disk>"
    wait_for(lambda: all(s.h.libvirt(node.index)["n1"] == "seen" for node in s.c), "libvirt is back")
    run(s, "vm", "define", xml_file(s.h, counter.DOMAIN.format(name="web", path="/mnt/web", more=drive)), node=1)
    refused(s, "vm", "start", "web", says=f"essaim volume upload {folder}/cd.iso")
    home, user = s.file(1, folder), int(s.run(1, "id", "-u", "libvirt-qemu"))
    entries = ((1, 7, -1), (2, 1, user), (4, 0, -1), (16, 1, -1), (32, 0, -1))  # Only root and that user may enter.
    acl = b"\2\0\0\0" + b"".join(struct.pack("<HHi", *entry) for entry in entries)
    for way in ("group", "hook", "acl"):
        s.run(1, "sh", "-ec", f"chgrp {'libvirt-qemu' if way == 'group' else 0} {folder}; chmod 710 {folder}")
        hook = s.hook(1, "prepare", f"chmod o+x {folder}")
        if way != "hook":
            hook.unlink()
        if way == "acl":
            os.setxattr(home, "system.posix_acl_access", acl)
        for words in (("start", "--dry-run"), ("start",), ("stop",)):
            run(s, "vm", *words, "web")


@case("power: an odd image starts on 4 KiB sectors, and a folder that is closed to QEMU is named", lasts=25, long=True)
def files(clusters: list[Any]) -> None:
    s = site(clusters)
    starts_on_large_sectors(s)
    names_a_closed_folder(s)


@case("power: one command takes more names than fit its arguments", lasts=20, long=True)
def many(clusters: list[Any]) -> None:
    h = Hosts(clusters, 1, 1)
    wait_for(lambda: h.c[1].status()["level"] >= 7, "the level is 7")
    names = [f"machine-{number}-".ljust(60, "x") for number in range(30)]
    for name in names:
        h.c.essaim(1, "vm", "define", h.definition(name), as_json=False)
    expect("'absent'" in h.c.refused(1, "vm", "start", *names, "absent"), "the last name is checked")
    h.c.essaim(1, "vm", "shutdown", *names, "--dry-run", as_json=False)
    h.c.essaim(1, "vm", "start", *names, as_json=False, timeout=300)
    expect(h[1].running() == set(names), "all of them run")
