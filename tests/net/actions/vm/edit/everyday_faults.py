"""The everyday commands while storages fill, daemons die and guests hang."""
import ctypes
import os
import signal
from pathlib import Path
from typing import Any

from case import case
from cluster import expect, wait_for
from everyday_site import MIB, disks, result_of, run, site, volumes
from migration_guests import small_storage
from migration_site import FOLDER, Site
from vm_needs import define, disk
from web import fetch

IN_OPEN = 0x20
EMPTY_DRIVE = "<disk type='file' device='cdrom'><target dev='sdc' bus='sata'/></disk>"
# Runs `before` and then waits, the first time that essaim-virt gets the word whose file exists.
HOLDING = """#!/bin/sh
if mv "{folder}/hold-$1" "{folder}/before" 2>/dev/null; then
    sh "{folder}/before" >/dev/null </dev/null
    touch "{folder}/held"
    while [ -e "{folder}/held" ]; do sleep 0.1; done
    exit 70
fi
exec "$0.real" "$@"
"""


class Interrupter:
    """Kills n1's daemon in the middle of one command of its essaim-virt."""

    def __init__(self, s: Site) -> None:
        self.s, self.held = s, Path(s.c.folder, "held")
        virt = Path(s.h[1].hand).with_name("essaim-virt")
        os.link(virt, f"{virt}.real")
        script = virt.with_name("script")
        script.write_text(HOLDING.format(folder=s.c.folder))
        script.chmod(0o755)
        script.rename(virt)
        s.lead(2)
        s.c[1].terminate()
        s.h[1].set_hand_apart()
        s.c[1].start()
        self.wait_for_reports()

    def wait_for_reports(self) -> None:
        self.s.c.wait_caught_up(1)
        wait_for(lambda: all(self.s.h.libvirt(node).get("n1") == "seen" and self.s.observed(node, "local")
                             for node in (1, 2, 3)), "n1 reports again", 60)

    def begin(self, word: str, before: str, *command: str) -> int:
        """Returns the operation, with the daemon dead. `before` is the part of the command that has happened."""
        Path(self.s.c.folder, f"hold-{word}").write_text(before)
        number = int(result_of(self.s, *command, "--detach")["operation"])
        wait_for(self.held.exists, f"essaim-virt {word} runs", 120)
        self.s.c[1].crash()
        self.held.unlink()
        return number

    def end(self, number: int) -> tuple[int, str]:
        self.s.c[1].start()
        code, said = self.s.outcome(number)
        self.wait_for_reports()
        return int(code), str(said)


def fill(s: Site, folder: str) -> None:
    s.run(1, "sh", "-c", f"cat /dev/zero >{folder}/filler 2>/dev/null; true")


@case("everyday: a clone and a live local move end when their storage fills, and leave nothing", lasts=30)
def full_storage(clusters: list[Any]) -> None:
    s = site(clusters)
    folder = small_storage(s, (48, 2))
    s.create(FOLDER, ballast_mib=32)
    number = result_of(s, "vm", "migrate", "web", "--storage", "small", "--limit-rate", "64K", "--detach")["operation"]
    wait_for(lambda: "<mirror " in s.h[1].virsh("dumpxml", "web").stdout, "the copy has begun", 60, 0.2)
    fill(s, folder)
    code, said = s.outcome(number)
    expect(code == 1 and "the copy" in said and os.listdir(s.file(1, folder)) == ["filler"], f"the move fails: {said}")
    expect(disks(s, "web") == disks(s, "web", live=True) == [s.path], "the guest keeps its disk")
    s.counts_on(1, 1)

    run(s, "vm", "stop", "web")
    s.run(1, "sh", "-c", f"rm {folder}/filler; fallocate --punch-hole --offset 1M --length 1M {s.path}")
    clone = ("vm", "clone", "web", "twin", "--storage", "small", "--limit-rate", "1M")
    wait_for(lambda: s.c.essaim(3, *clone, "--dry-run", check=False).returncode == 0, "the space is reported", 60, 1)
    number = result_of(s, *clone, "--detach")["operation"]
    wait_for(lambda: any(path.stat().st_blocks for path in s.file(1, folder).iterdir()), "the copy has begun", 60)
    fill(s, folder)
    code, said = s.outcome(number)
    expect(code == 1 and "space" in said and os.listdir(s.file(1, folder)) == ["filler"], f"the clone fails: {said}")
    expect(s.defined(1) == ["web"] and not volumes(s), "no machine or volume is left")


@case("everyday: a local move ends on the new disks if its daemon dies around the first pivot", lasts=40)
def pivot(clusters: list[Any]) -> None:
    s = site(clusters)
    data, interrupter = os.urandom(MIB), Interrupter(s)
    s.create(FOLDER, more=disk(f"{FOLDER}/data.raw", "vdb"), files={f"{FOLDER}/data.raw": data})
    pause = "virsh -c qemu:///system suspend web"
    for storage, folder, before in (("vms", s.h.shared, pause),
                                    ("local", FOLDER, f"{pause}; virsh -c qemu:///system blockjob web vda --pivot")):
        number = interrupter.begin("switch", before, "vm", "migrate", "web", "--storage", storage)
        if storage == "local":
            expect(disks(s, "web", live=True) == [f"{FOLDER}/web.raw", f"{s.h.shared}/data.raw"], "one has moved")
            s.h[1].stop_libvirt()
            s.h[1].start_libvirt()
        code, said = interrupter.end(number)
        paths = [f"{folder}/web.raw", f"{folder}/data.raw"]
        expect(code == 0 and disks(s, "web") == disks(s, "web", live=True) == paths, f"both have moved: {said}")
        expect(all(path in s.c[3].ask("vm definition", {"name": "web"})["definition"] for path in paths), "recorded")
        s.path = paths[0]
        s.counts_on(1, 1)
        expect(s.file(1, paths[1]).read_bytes() == data, "the data is the same")
        run(s, "vm", "confirm", "web")


@case("everyday: an attachment and a deletion are whole or undone after a kill and a cancel", lasts=60)
def killed(clusters: list[Any]) -> None:
    s = site(clusters)
    interrupter = Interrupter(s)
    s.create(FOLDER)
    for word, cancels in (("attach", True), ("plug", True), ("attach", False)):
        before = len(disks(s, "web"))
        number = interrupter.begin(word, "true", "vm", "attach", "web", "--disk", "1M@local")
        if cancels:
            s.c.essaim(3, "op", "cancel", number)
        else:
            s.h[1].stop_libvirt()
            s.h[1].start_libvirt()
        code, said = interrupter.end(number)
        now = disks(s, "web")
        expect((code == 0 or cancels) and len(now) == before + (code == 0), f"after {word} it has {now}: {said}")
        expect(now == disks(s, "web", live=True) and len(s.files(1)) == len(now) == len(volumes(s)) + 1,
               f"the guest, the files and the ledger agree: {s.files(1)}, {said}")
    s.counts_on(1, 1)

    run(s, "vm", "stop", "web")
    files, undefine = s.files(1), "virsh -c qemu:///system undefine web"
    for word, before, cancels in (("archive", "true", True), ("undefine", undefine, True),
                                  ("undefine", undefine, False)):
        number = interrupter.begin(word, before, "vm", "delete", "web", "--confirm", "web")
        if cancels:
            s.c.essaim(3, "op", "cancel", number)
        code, said = interrupter.end(number)
        if not s.defined(1):
            break
        expect(code == 1 and cancels and s.files(1) == files, f"after {word} it is as it was: {s.files(1)}, {said}")
        run(s, "vm", "start", "web")
        run(s, "vm", "stop", "web")
    kept = [row["path"] for row in s.c.essaim(3, "volume", "kept")["kept"]]
    expect(not s.defined(1) and len(s.files(1)) == len(files) and len(kept) == len(files) + 1, f"all is kept: {kept}")
    run(s, "volume", "confirm", "web")
    expect(s.files(1) == [], "and can be deleted")


@case("everyday: reading a guest's usage does not open its disks, which may hang", lasts=10)
def usage_leaves_disks_alone(clusters: list[Any]) -> None:
    """libvirt's block statistics open each disk for which QEMU reports no allocation, such as a block device."""
    s, libc = site(clusters), ctypes.CDLL(None)
    path = s.h.disk("web")
    define(s.h, "web", disk(path) + EMPTY_DRIVE)
    run(s, "vm", "start", "web")
    expect(os.stat(path).st_blocks == 0, "the disk is sparse")
    with open(libc.inotify_init1(os.O_NONBLOCK), "rb", buffering=0) as events:
        expect(libc.inotify_add_watch(events.fileno(), os.fsencode(path), IN_OPEN) > 0, "the disk is watched")
        wait_for(lambda: "read_bytes" in str(s.c.essaim(3, "vm", "list", "--wide")), "its usage is known")
        expect(events.read(4096) is None, "nothing has opened the disk")


@case("everyday: a stopped QEMU does not hide the usage of other guests", lasts=20, long=True)
def stopped_emulator(clusters: list[Any]) -> None:
    s = site(clusters)
    s.create(s.h.shared)
    define(s.h, "stuck", disk(s.h.disk("stuck")))
    run(s, "vm", "start", "stuck")

    def usage() -> dict[str, Any]:
        return {vm["name"]: vm.get("usage", {}) for vm in s.c.essaim(3, "vm", "list", "--wide")["vms"]}
    wait_for(lambda: all("written_bytes" in values for values in usage().values()), "both are known")
    pid = int(Path(s.h[1].folder, "run/qemu/stuck.pid").read_text())
    os.kill(pid, signal.SIGSTOP)
    try:
        now = wait_for(lambda: "written_bytes" in (seen := usage())["web"] and seen, "the other guest is known", 60)
        expect("written_bytes" not in now["stuck"], f"what only QEMU knows is unknown, and not zero: {now}")
        wait_for(lambda: 'written_bytes_total{name="web"}' in fetch(s.c, 1, "/metrics")[1], "the metrics have it")
    finally:
        os.kill(pid, signal.SIGCONT)
    wait_for(lambda: "written_bytes" in usage()["stuck"], "it is known again", 60)


@case("everyday: a guest that ignores a shutdown does not delay the others", lasts=30, long=True)
def deaf_guest(clusters: list[Any]) -> None:
    s = site(clusters)
    for name in ("deaf", "off", "good"):
        run(s, "vm", "define", s.h.definition(name, obeys=name != "deaf"), "--node", "n1")
    run(s, "vm", "start", "deaf", "good")
    s.h.counts("deaf")
    s.h.counts("good")
    number = result_of(s, "vm", "shutdown", "deaf", "off", "good", "--detach")["operation"]
    wait_for(lambda: s.h[1].running() == {"deaf"}, "the last one goes off", 120)
    expect(any(row["operation"] == number for row in s.c.essaim(3, "op", "list")), "while the first is waited for")
    s.h[1].virsh("destroy", "deaf")
    code, said = s.outcome(number)
    expect(code == 0 and "done for 3 machines" in said, f"one that was off counts as done: {said}")
