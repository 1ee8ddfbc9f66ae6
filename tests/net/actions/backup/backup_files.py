"""`backup files` and `backup extract` on file systems that the usual tools have made."""
import base64
import contextlib
import json
import os
import random
import shutil
import signal
import stat
import struct
import subprocess
import tarfile
from pathlib import Path
from typing import Any, Iterator

import container_site
import container_template
import daemon
import guest_disks
import release
from api_routes import Calls
from backup_containers import repository
from backup_site import MIB, Vault
from case import case
from cluster import expect, wait_for
from migration_site import FOLDER
from vm_needs import define, disk

ACL = struct.pack("<I" + "HHi" * 5, 2, 1, 6, -1, 2, 4, 1234, 4, 4, -1, 16, 4, -1, 32, 0, -1)  # user:1234:r--
SFTP_SERVER = "/usr/lib/openssh/sftp-server"
NAMES = (b"two words", b"line\nbreak", b"latin1-\xe9", "e\u0301 composed".encode(), b"-dash", b"n" * 255)


class Site(Vault):
    def __init__(self, clusters: list[Any]) -> None:
        super().__init__(clusters)
        self.add()
        self.work, self.out = Path(self.c.folder, "work"), Path(self.c.folder, "out")
        self.work.mkdir()
        self.out.mkdir()

    def tree(self, name: str, files: dict[str, bytes]) -> Path:
        for path, data in files.items():
            (self.work / name / path).parent.mkdir(parents=True, exist_ok=True)
            (self.work / name / path).write_bytes(data)
        return self.work / name

    def guest(self, *images: Path) -> None:
        for image in images:
            guest_disks.run("cp", "--sparse=always", image, self.s.file(1, f"{FOLDER}/{image.name}"))
        define(self.s.h, "web", "".join(disk(f"{FOLDER}/{image.name}", f"vd{letter}")
                                        for image, letter in zip(images, "abc")))

    def files(self, *words: object) -> Any:
        return self.c.essaim(1, "backup", "files", "web", *words, timeout=300)

    def start_extract(self, *words: object) -> Any:
        return subprocess.Popen([daemon.ESSAIM, "--socket", self.c[1].socket, "backup", "extract", "web",
                                 *map(str, words)], cwd=self.out, env=daemon.SANITIZED, stdin=subprocess.DEVNULL,
                                stdout=subprocess.PIPE, stderr=subprocess.PIPE)

    def extract(self, *words: object, code: int = 0, says: str = "") -> bytes:
        """Runs in the folder `out`, and returns its output."""
        command = self.start_extract(*words)
        output, errors = command.communicate(timeout=300)
        said = " ".join(errors.decode().split())
        expect(command.returncode == code and says in said, f"extract {words}: exit {command.returncode}: {said}")
        return bytes(output)

    def read(self, *words: object) -> bytes:
        return self.extract(*words, "--output", "-")

    def unpacked(self, path: str, **expected: Any) -> Path:
        """With GNU tar."""
        folder = self.work / f"unpacked-{len(list(self.work.iterdir()))}"
        folder.mkdir()
        subprocess.run(["tar", "-x", "--xattrs", "--xattrs-include=*", "--numeric-owner", "--warning=none"], cwd=folder,
                       input=self.extract(path, "--output", "-", **expected), check=True)
        return folder

    def is_idle(self) -> bool:
        return not (self.helpers() or self.processes("(essaim-restic|restic)"))


def describe(root: Path) -> dict[Path, tuple[object, ...]]:
    def one(path: Path, s: os.stat_result) -> tuple[object, ...]:
        regular = stat.S_ISREG(s.st_mode)
        names = sorted(os.listxattr(path, follow_symlinks=False))
        return (s.st_mode, s.st_uid, s.st_gid, s.st_rdev, int(s.st_mtime), regular and (s.st_nlink, path.read_bytes()),
                path.is_symlink() and os.readlink(path), [(name, os.getxattr(path, name)) for name in names])
    return {path.relative_to(root): one(path, path.lstat()) for path in root.rglob("*")}


def write_scattered(path: Path, dice: random.Random) -> None:
    with open(path, "wb") as file:
        for _ in range(dice.randrange(4)):
            file.seek(dice.choice((0, 1, 4095, 5000, MIB)), os.SEEK_CUR)
            file.write(dice.randbytes(dice.choice((1, 59, 100, 4096, 70000))))
        file.truncate(file.tell() + dice.choice((0, 0, 9000)))


def random_tree(root: Path, dice: random.Random) -> None:
    folders = [root]
    for number, name in enumerate([*map(os.fsdecode, NAMES), *map(str, range(60))]):
        path = dice.choice(folders) / name
        if number % 7 == 6:
            path.mkdir()
            folders.append(path)
        else:
            write_scattered(path, dice)
        os.chown(path, dice.choice((0, 1000, 100000)), dice.choice((0, 70000)))
        path.chmod(dice.choice((0o644, 0o700, 0o4755, 0o2750)))
        os.utime(path, (0, dice.randrange(1 << 31)))
    for name, target in (("short", "marked"), ("long", "./" * 50 + "marked"), ("loop", "loop"), ("up", "/etc/../etc")):
        (root / name).symlink_to(target)
    (root / "marked").write_text("marked")
    os.setxattr(root / "marked", "user.colour", b"\0red")
    os.setxattr(root / "marked", "system.posix_acl_access", ACL)
    os.link(root / "marked", root / "twin")
    os.mkfifo(root / "pipe")
    for name, device in (("null", os.makedev(1, 3)), ("large", os.makedev(259, 70000))):
        os.mknod(root / name, stat.S_IFCHR | 0o600, device)


@case("backup files: ext4 arrives as it was, from both formats and from a backup of 0.2.0", lasts=60)
def ext4(clusters: list[Any]) -> None:
    v = Site(clusters)
    big = random.Random(1).randbytes(9 * MIB + 1)
    root = v.tree("root", {"etc/fstab": b"root", "big": big, "data/0/.keep": b"", "etc/bad-\udce9": b"bytes"})
    os.truncate(v.tree("root", {"hollow": b"start"}) / "hollow", 8 * MIB)
    shutil.rmtree(root / "data/0")
    random_tree(root / "data", random.Random(2))
    os.truncate(v.tree("root", {"log/lastlog": b"start"}) / "log/lastlog", 1 << 30)
    boot = guest_disks.ext4(v.work / "boot", 8, v.tree("boot-tree", {"grub.cfg": b"menu"}), "-O", "inline_data")
    v.guest(guest_disks.partitioned(v.work / "a.img", "gpt", boot, guest_disks.ext4(v.work / "a2", 64, root)),
            guest_disks.ext4(v.work / "b.img", 8, v.tree("other", {"etc/fstab": b"other"}), "-L", "more", kind="ext2"))
    helper = Path(v.c.folder, "old-helper")
    shutil.copy(release.helper(6, "essaim-virt-backup"), helper)
    present = Path(v.s.h[1].hand).with_name("essaim-virt-backup")
    v.s.run(1, "mount", "--bind", str(helper), str(present))
    v.run("backup", "run", "web", "--label", "old")
    v.s.run(1, "umount", "--lazy", str(present))
    v.run("backup", "run", "web", "--label", "tar")
    v.run("vm", "start", "web")
    v.run("backup", "run", "web", "--label", "pieces", "--incremental")
    v.run("vm", "stop", "web")  # It runs an empty boot sector, which takes a whole core.
    expect([(v.manifest(one)["format"], "disks" in one) for one in v.listed()] == [(2, True), (1, True), (1, False)],
           "the backups are of three kinds")

    expect([(fs["name"], fs["type"], fs["label"]) for fs in v.files()["file_systems"]] ==
           [("vda1", "ext4", ""), ("vda2", "ext4", ""), ("vdb", "ext2", "more")], v.files())
    wanted = describe(root / "data")
    for label in ("old", "tar", "pieces"):
        expect(v.read("/big", "--label", label) == big, f"{label}: a large file is whole")
        expect(v.read("/vdb/etc/fstab", "--label", label) == b"other", f"{label}: so is one on the second disk")
    got = describe(v.unpacked("/data", says="not frozen") / "data")
    expect(got == wanted, f"a folder is whole: {[path for path in wanted if got.get(path) != wanted[path]]}")
    expect(len(v.read("/log")) < MIB and (v.unpacked("/log") / "log/lastlog").stat().st_size == 1 << 30, "with holes")

    listed = v.files("data/up")
    expect(listed["path"] == "/vda2/etc" and [one["name"] for one in listed["entries"]] == ["bad-%E9", "fstab"], listed)
    for path, data in (("/vda2/etc/bad-%E9", b"bytes"), ("//data/./long", b"marked"), ("grub.cfg", b"menu")):
        expect(v.read(path) == data, path)
    for path, says in (("/etc/fstab", "choose one: /vda2/etc/fstab, /vdb/etc/fstab"), ("/data/loop", "form a loop"),
                       ("/ETC", "was not found"), ("/big/more", "was not found"), ("/data/pipe", "neither a file"),
                       ("/", "one of its file systems")):
        v.extract(path, code=1, says=says)
    expect(not list(v.out.iterdir()), "a failure leaves no file")

    expect(b"would be written to ./big" in v.extract("/big", "--dry-run") and not list(v.out.iterdir()), "a dry run")
    v.extract("/vda2/etc/")
    v.extract("/vda2/etc/fstab")
    for words in ((), ("--dry-run",), ("--output", "fstab"), ("--output", v.out)):
        v.extract("/vdb/etc/fstab", *words, code=1, says="File exists")
    expect(sorted(os.listdir(v.out)) == ["etc.tar", "fstab"] and (v.out / "fstab").read_text() == "root",
           f"nothing is overwritten: {os.listdir(v.out)}")
    v.extract("/hollow")
    expect((v.out / "hollow").read_bytes() == (root / "hollow").read_bytes() and
           (v.out / "hollow").stat().st_blocks * 512 < 2 * MIB, "a single file has holes too")


@case("backup files: a journal is replayed, and a damaged or unknown file system is an error", lasts=40)
def half_broken(clusters: list[Any]) -> None:
    v = Site(clusters)
    source = v.tree("new", {"file": b"synced"}) / "file"
    dirty = guest_disks.ext4(v.work / "dirty", 16, v.tree("tree", {"old": b"deleted"}))
    guest_disks.only_in_journal(dirty, f"write {source} new", "rm old")
    expect("synced" not in guest_disks.run("debugfs", "-R", "cat new", dirty), "only the journal has the new file")
    odd = guest_disks.ext4(v.work / "odd", 8, v.tree("odd-tree", {
        f"d/{name}": b"data" for name in ("good", "secret", "freed", "___escape", "no-type", "endless", "no-map",
                                          "outside", "folder/lost", "twice-1", "twice-2")}), "-O", "^metadata_csum")
    guest_disks.debugfs(odd, "sif d/secret flags 0x80800", "sif d/freed links_count 0", "ln d d/self",
                        "sif d/no-type mode 0644", f"sif d/endless size {1 << 60}", "sif d/no-map block[0] 1",
                        "sif d/folder block[0] 1", "sif d/outside block[5] 999999")
    odd.write_bytes(odd.read_bytes().replace(b"___escape", b"../escape").replace(b"twice-2", b"twice-1"))
    swap = guest_disks.empty(v.work / "swap", 2)
    guest_disks.run("mkswap", swap)
    many = v.tree("many-tree", {f"many/{number:05}": b"" for number in range(10002)})
    v.guest(guest_disks.partitioned(v.work / "a.img", "dos", dirty, odd, swap),
            guest_disks.large_sectors(v.work / "b.img", guest_disks.ext4(v.work / "b1", 16, many, "-N", "11000")))
    v.run("backup", "run", "web")

    expect([fs["name"] for fs in v.files()["file_systems"]] == ["vda1", "vda5", "vda6", "vdb1"], v.files())
    expect(v.read("/new") == b"synced", "what the guest has synced is there")
    v.extract("/vda1/old", code=1, says="no such file")
    advice = f"essaim backup restore web --id {v.listed()[0]['id']} --from vault --disk vda"
    for path in ("/vda6/x", "/old"):
        v.extract(path, code=1, says="its type is swap, and not ext4 or NTFS")
        v.extract(path, code=1, says=advice)
    v.run(*advice.split()[1:])
    v.extract("/d/secret", code=1, says="encrypted")
    v.extract("/d", code=1, says="skipped /vda5/d/../escape: its name is illegal")
    with tarfile.open(v.out / "d.tar") as tar:
        expect(tar.getnames() == ["d", "d/good", "d/twice-1"], f"the tar has only what can be read: {tar.getnames()}")
    expect(json.loads(v.extract("/d", "--json", "--output", "again", code=1))["skipped_count"] == 10, "in JSON too")
    listed = v.files("/many")
    expect((len(listed["entries"]), listed["not_listed"]) == (10000, 2), "a long list says what it leaves out")


@case("backup files: NTFS, with compressed, sparse and deduplicated files", lasts=30)
def ntfs(clusters: list[Any]) -> None:
    v = Site(clusters)
    text, image = b"".join(b"line %d\n" % number for number in range(300000)), v.work / "c"
    with guest_disks.ntfs(image, 32) as root:
        home = root / "Users/Zoë"
        (home / "packed").mkdir(parents=True)
        os.setxattr(home / "packed", "system.ntfs_attrib", struct.pack("<I", 0x800))
        (home / "packed/log.txt").write_bytes(text)
        expect((home / "packed/log.txt").stat().st_blocks * 512 < len(text), "the file is compressed")
        (home / "Long report.txt").write_text("small")
        os.setxattr(home / "Long report.txt", "system.ntfs_dos_name", b"LONGRE~1.TXT")
        with open(home / "sparse", "wb") as file:
            file.seek(20 * MIB)
            file.write(b"end")
        wanted = {path.relative_to(root): path.read_bytes() for path in root.rglob("*") if path.is_file()}
        os.truncate(guest_disks.empty(home / "deduplicated", 0), MIB)
        os.setxattr(home / "deduplicated", "system.ntfs_reparse_data", struct.pack("<IHH", 0x80000013, 0, 0))
        for name in ("only-in-cloud", "synced"):
            (home / name).mkdir()
            if name == "synced":
                (home / name / "note").write_bytes(wanted.setdefault(Path("Users/Zoë/synced/note"), b"here"))
            os.setxattr(home / name, "system.ntfs_reparse_data", struct.pack("<IHH", 0x9000001a, 0, 0))
        (home / "endless").write_bytes(text[:54321])
        (root / "Documents").mkdir()
        guest_disks.junction(root / "Documents", "C:\\Users")
    image.write_bytes(image.read_bytes().replace(struct.pack("<2Q", 54321, 54321), struct.pack("<2Q", 1 << 60, 54321)))
    v.guest(guest_disks.partitioned(v.work / "a.img", "gpt", guest_disks.empty(v.work / "reserved", 1), image))
    v.run("backup", "run", "web")

    expect([(one["name"], one["type"]) for one in v.files("/")["entries"]] ==
           [("Documents", "link"), ("Users", "folder")], v.files("/"))
    v.extract("c:\\documents\\ZOË\\long report.TXT")
    expect((v.out / "long report.TXT").read_text() == "small", "a path of Windows is understood")
    v.extract("/Users/Zoë/deduplicated", code=1, says="stores its data elsewhere")
    v.fails("backup", "files", "web", "/Users/Zoë/only-in-cloud", says="stores its data elsewhere")
    v.extract("/Users/Zoë/endless", code=1, says="records are damaged")
    folder = v.unpacked("/Users", code=1, says="skipped /vda2/Users/Zoë/deduplicated")
    got = {path.relative_to(folder): path.read_bytes() for path in folder.rglob("*") if path.is_file()}
    expect(got == wanted, f"the others are whole: {list(got)}")
    expect((folder / "Users/Zoë/sparse").stat().st_blocks * 512 < MIB, "with their holes")


@case("backup files: in a container, /root is the folder of that name", lasts=15)
def container(clusters: list[Any]) -> None:
    with container_site.site(clusters) as s:
        v = repository(s).add()
        s.create("shop", s.template("tiny.tar.gz", container_template.busybox()))
        s.start("shop")
        s.sh("shop", "mkdir -p /root; echo outer >/note; echo inner >/root/note")
        v.run("backup", "run", "shop", "--stop")
        said = v.run("backup", "extract", "shop", "/root/note", "--output", "-")
        expect(said == "inner essaim: the data is from /rootfs/root/note", said)


@case("api routes: the files of a backup are listed and streamed", lasts=20)
def routes(clusters: list[Any]) -> None:
    v = Site(clusters)
    call, data = Calls(v.c), random.Random(4).randbytes(MIB)
    v.guest(guest_disks.ext4(v.work / "a.img", 8, v.tree("root", {"a&b": data})))
    v.run("backup", "run", "web")
    expect(call(2, "GET /v1/backups/files?name=web")["file_systems"][0]["name"] == "vda", "any host lists them")
    expect(call(1, "GET /v1/backups/files?name=web&path=/")["entries"][0]["size"] == MIB, "and a folder")
    *parts, last = call(1, "GET /v1/backups/extract?name=web&path=a%26b")
    expect(b"".join(base64.b64decode(part["data"]) for part in parts) == data and last["size"] == MIB, last)
    call.fails(404, "not_found", 1, "GET /v1/backups/extract?name=web&path=other")
    call.check("backup files")


@contextlib.contextmanager
def stalled(v: Site, *words: str) -> Iterator[Any]:
    """An extraction whose reader has taken one byte."""
    with v.start_extract("/big", "--output", "-", *words) as command:
        expect(command.stdout.read(1), "the data begins")
        try:
            yield command
        finally:
            command.kill()


def lose_sftp_server(v: Site) -> None:
    """The server of SFTP itself stands in for ssh."""
    guest_disks.run(SFTP_SERVER, "-Q", "requests")
    (v.tools / "ssh").write_text(f"#!/bin/sh\nexec {SFTP_SERVER}\n")
    (v.tools / "ssh").chmod(0o755)
    v.s.run(1, "mount", "--bind", str(v.tools / "ssh"), "/usr/bin/ssh")
    far = shutil.copytree(v.folder, v.work / "far")
    v.run("repository", "add", "far", f"sftp:root@127.0.0.1:{far}", "--password-file", v.tools / "password")
    with stalled(v, "--from", "far") as command:
        os.kill(v.processes("sftp-server")[0], signal.SIGKILL)
        command.communicate(timeout=120)
        expect(command.returncode == 1, "a lost SFTP server is an error, long before the limit of 10 minutes")
    wait_for(v.is_idle, "and ends the other processes")
    v.run("repository", "remove", "far", "--confirm", "far")


@case("backup files: the reader is confined, and an interruption or a damaged backup leaves nothing", lasts=40)
def endings(clusters: list[Any]) -> None:
    v = Site(clusters)
    big = random.Random(3).randbytes(24 * MIB)
    v.guest(guest_disks.ext4(v.work / "a.img", 48, v.tree("root", {"big": big})))
    v.run("backup", "run", "web")

    with stalled(v) as first:
        reader, = (Path(f"/proc/{pid}") for launcher in v.processes("essaim-restic")
                   for pid in Path(f"/proc/{launcher}/task/{launcher}/children").read_text().split()
                   if int(pid) not in v.processes("restic"))
        status = (reader / "status").read_text()
        expect("Uid:\t65534\t65534" in status and "CapPrm:\t" + 16 * "0" in status and "NoNewPrivs:\t1" in status,
               status)
        expect(len((reader / "net/unix").read_text().splitlines()) == 1 and os.listdir(reader / "root/run") ==
               ["essaim-restic"], "it has no network, and no socket of the host")
        expect(v.password.encode() not in (reader / "environ").read_bytes(), "and no password")
        with stalled(v):
            v.extract("/big", code=1, says="at most 2 commands")
            expect(v.listed() and v.files(), "other commands still read the repository")
        expect(first.stdout.read() == big[1:] and first.wait() == 0, "a slow client gets everything")
    wait_for(v.is_idle, "all processes end after a client has gone")

    for ignored in (False, True):
        before = signal.signal(signal.SIGHUP, signal.SIG_IGN if ignored else signal.SIG_DFL)
        with v.start_extract("/big") as command:
            signal.signal(signal.SIGHUP, before)
            wait_for(lambda: os.listdir(v.out), "the draft is there", step=0.01)
            command.send_signal(signal.SIGHUP)
            command.wait()
        expect(os.listdir(v.out) == ["big"] * ignored, f"a hang-up ends it, except under nohup: {os.listdir(v.out)}")
    (v.out / "big").unlink()
    wait_for(v.is_idle, "all processes end")

    with stalled(v) as command:
        os.kill(v.processes("restic")[0], signal.SIGKILL)
        expect(len(command.stdout.read()) < len(big) - 1 and command.wait() == 1, "the death of restic is an error")
    wait_for(v.is_idle, "and ends the other processes")

    lose_sftp_server(v)

    for pack in sorted((v.folder / "data").rglob("?" * 64), key=lambda path: path.stat().st_size)[-1:]:
        pack.chmod(0o600)
        with open(pack, "r+b") as file:
            file.seek(pack.stat().st_size // 2)
            file.write(bytes(16))
    v.extract("/big", code=1, says="essaim backup check")
    expect(not list(v.out.iterdir()), "no part of a damaged file is left")
    (v.out / "big").touch()
    v.extract("/big", code=1, says="File exists")  # before any data is fetched
