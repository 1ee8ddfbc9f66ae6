"""backup run --incremental. The machine has no system, so only the case writes to its disks."""
import os
import re
import signal
import subprocess
from pathlib import Path
from typing import Any

from backup_site import MIB, Vault
from case import case
from cluster import expect, wait_for
from everyday_site import disks
from migration_site import FOLDER
from vm_needs import define, disk

MANUAL = Path(__file__).parents[4] / "docs/incremental-backups.md"
SIZE = 30 * MIB + 512
CHANGES, FIRST = "only the changes", "first such backup"


class Series(Vault):
    """`data` is what vda should hold."""

    def __init__(self, clusters: list[Any], image: str = "raw") -> None:
        super().__init__(clusters)
        self.add()
        self.data = bytearray((bytes(512) + os.urandom(9 * MIB)).ljust(SIZE, b"\0"))
        self.path, self.node, self.pattern = f"{self.s.h.shared}/vda.img", 1, 0
        (self.tools / "data").write_bytes(self.data)
        for path in (self.path, f"{self.s.h.shared}/vdb.img"):
            subprocess.run(["qemu-img", "convert", "-O", image, self.tools / "data", path], check=True)
        define(self.s.h, "web", disk(self.path, image=image) + disk(path, "vdb", image))
        self.run("vm", "start", "web")

    def write(self, offset: int, size: int = 512) -> None:
        self.pattern += 1
        self.as_guest("web", f"write -P {self.pattern} {offset} {size}", node=self.node)
        self.data[offset:offset + size] = bytes([self.pattern]) * size

    def save(self, says: str, *words: str, to: str = "vault") -> str:
        """Also restores vda as the manual says, and compares it. Returns the ID of the backup."""
        said = self.run("backup", "run", "web", "--incremental", "--to", to, *words)
        expect(says in said, f"it should say '{says}': {said}")
        backup = self.listed()[0]
        folder = self.tools / backup["id"]
        folder.mkdir()
        script, = re.findall(r"    restic restore.*?    done", MANUAL.read_text(), re.S)
        subprocess.run(["sh", "-ec", script], cwd=folder, check=True, stdout=subprocess.DEVNULL, env={
            "RESTIC_REPOSITORY": str(self.folder.with_name(to)), "RESTIC_PASSWORD": self.password,
            "RESTIC_CACHE_DIR": str(folder), "DATA": backup["data"]})
        expect((folder / "vda.raw").read_bytes() == self.data and (folder / "definition.xml").exists(),
               f"it restores without essaim: {said}")
        return str(backup["id"])

    def restored(self, name: str) -> list[bytes]:
        self.run("backup", "restore", "web", "--as", name, "--storage", "local", "--node", "n1")
        return [self.s.file(1, path).read_bytes() for path in disks(self.s, name)]

    def bitmaps(self) -> int:
        nodes = self.s.h[1].virsh("qemu-monitor-command", "web", '{"execute": "query-named-block-nodes"}').stdout
        return len(set(re.findall(r"essaim\.\w{16}\.\w{16}", nodes)))


@case("backup: incremental runs miss nothing across two repositories, failures and lost parents", lasts=60)
def repositories(clusters: list[Any]) -> None:
    v = Series(clusters)
    second = bytes(v.data)
    v.save(FIRST)
    v.write(16 * MIB - 512, 1024)
    v.write(SIZE - 512)
    v.as_guest("web", "write -z -u 4M 4M")
    v.data[4 * MIB:8 * MIB] = bytes(4 * MIB)
    v.save(CHANGES, "--keep", "1")
    v.as_guest("web", "write -P 0 0 1M", disk=1)
    v.save(CHANGES, "--keep", "1")
    expect([v.manifest(backup)["read"] for backup in v.listed()] == [4 * MIB + (SIZE - 28 * MIB) + 4 * MIB],
           "the changed piece was read, and the last one with data of each disk")
    expect([data[:SIZE] for data in v.restored("copy")] == [v.data, bytes(MIB) + second[MIB:]],
           "it restores after its parents have expired")

    v.add("other").save(FIRST, to="other")
    for offset, to in ((1, "vault"), (5, "other"), (9, "vault")):
        v.write(offset * MIB)
        v.save(CHANGES, to=to)
    with v.held("--incremental", "--to", "vault") as number:
        v.write(21 * MIB)
    expect(v.s.outcome(number)[0] == 0, "a write during one backup is left for the next")
    v.save(CHANGES)

    for victim in (lambda: v.stopped, lambda: v.helpers()[0]):
        v.write(2 * MIB)
        with v.held("--incremental", "--to", "vault") as number:
            os.kill(victim(), signal.SIGKILL)
        expect(v.s.outcome(number)[0] == 1 and not v.guest_files(), "the run fails, and releases the guest")
        wait_for(lambda: not v.processes("essaim-restic"), "restic ends")
        parent = v.save("has a gap")
    v.run("backup", "remove", parent, "--from", "vault", "--confirm", parent)
    v.save("not found in the repository")
    v.save(CHANGES, to="other")
    expect(2 <= v.bitmaps() <= 4, "old bitmaps are removed")


@case("backup: incremental runs read everything after an extension, a migration and a write while off", lasts=60)
def lost_bitmaps(clusters: list[Any]) -> None:
    v = Series(clusters)
    v.save(FIRST)
    v.s.h[1].virsh("blockresize", "web", "vda", "31M")
    v.data = v.data.ljust(31 * MIB, b"\0")
    v.save("resized")
    for size in ("6M", "31M"):
        v.s.h[1].virsh("blockresize", "web", "vda", size)
    v.data[6 * MIB:] = bytes(25 * MIB)
    v.write(8 * MIB)
    v.save("was shrunk")
    for v.node in (2, 1):
        v.s.migrate(v.node)
        v.write(v.node * 4 * MIB)
    v.sync()
    v.save(FIRST)
    guests = v.s.file(1, "/var/lib/libvirt/qemu")
    (name, index), = ((path.name, path.read_bytes()) for path in guests.glob("domain-*/essaim.*"))
    v.run("vm", "stop", "web")
    v.data[MIB] ^= 1
    Path(v.path).write_bytes(v.data)
    v.save("no running QEMU")
    v.run("vm", "start", "web")
    left = next(guests.glob("domain-*")) / name
    left.write_bytes(index)  # as after a power cut
    v.save("has a gap")
    left.write_bytes(left.read_bytes()[:-24] + bytes(24))
    v.save("is damaged")


@case("backup: incremental runs on qcow2 read everything after a rollback, and every 30th time", lasts=90)
def rollback(clusters: list[Any]) -> None:
    v = Series(clusters, "qcow2")
    v.save(FIRST)
    before = v.data.copy()
    v.s.h[1].virsh("snapshot-create-as", "web", "before")
    v.write(5 * MIB)
    v.save(CHANGES)
    v.s.h[1].virsh("snapshot-revert", "web", "before")
    v.s.h.become(1, "web", {"n1": "running"})
    v.data = before
    v.save(FIRST)
    for offset in range(1, 29):
        v.write(offset * MIB)
        expect(CHANGES in v.run("backup", "run", "web", "--incremental"), "the series continues")
    v.save(CHANGES)
    v.save("every 30th")


@case("backup: an incremental run finds changes far into a sparse disk, which then still migrates", lasts=30)
def sparse_disk(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    v.s.run(1, "truncate", "-s", "9G", f"{FOLDER}/web.raw")
    define(v.s.h, "web", disk(f"{FOLDER}/web.raw"))
    v.run("vm", "start", "web")
    for offset_mib in (1023, 2047, 8191):
        v.as_guest("web", f"write -P 7 {offset_mib}M 2M")
        v.run("backup", "run", "web", "--incremental")
    expect([v.manifest(backup)["read"] // MIB for backup in v.listed()] == [12, 12, 16],
           "holes are not read, and only one unchanged piece is")
    v.run("backup", "restore", "web", "--as", "copy")
    v.s.run(1, "qemu-img", "compare", "-U", f"{FOLDER}/web.raw", disks(v.s, "copy")[0])
    v.s.migrate(2)
    expect(FIRST in v.run("backup", "run", "web", "--incremental"), "the new host reads everything")


@case("backup: incremental runs miss nothing around an overlay that is committed", lasts=30)
def overlay(clusters: list[Any]) -> None:
    v = Series(clusters, "qcow2")
    v.save(FIRST)
    v.write(MIB)
    v.s.h[1].virsh("snapshot-create-as", "web", "top", "--disk-only", "--no-metadata", "--diskspec",
                   f"vda,file={v.s.h.shared}/top.qcow2", "--diskspec", "vdb,snapshot=no")
    v.write(13 * MIB)
    v.as_guest("web", "write -z -u 4M 4M")
    v.data[4 * MIB:8 * MIB] = bytes(4 * MIB)
    v.save("change of disks")
    v.write(17 * MIB)
    v.s.h[1].virsh("blockcommit", "web", "vda", "--active", "--pivot", "--wait")
    v.save(CHANGES)


@case("backup: an incremental run does not build on data that a repair has dropped", lasts=20)
def repaired_repository(clusters: list[Any]) -> None:
    v = Series(clusters)
    v.save(FIRST)
    max(v.folder.glob("data/*/*"), key=lambda pack: pack.stat().st_size).unlink()
    expect(v.restic("rebuild-index", stdout=subprocess.DEVNULL).wait() == 0, "the index is rebuilt")
    v.fails("backup", "run", "web", "--incremental", says="the next run reads everything")
    expect(len(v.listed()) == 1, "that run is not listed")
    v.save("everything was read")
