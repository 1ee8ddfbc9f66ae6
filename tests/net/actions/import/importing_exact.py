"""An imported container has the files of its source, or the result says how it has not.

ESSAIM_SEEDS=N tries more random trees.
"""
import contextlib
import hashlib
import io
import json
import os
import random
import stat
import struct
import subprocess
import tarfile
from pathlib import Path
from typing import Any, Iterator

from case import case
from cluster import expect
from container_site import Site, site
from import_files import write
from importing_containers import HERE, SHIFT

VZDUMP = ("--one-file-system", "-p", "--sparse", "--numeric-owner", "--acls", "--xattrs", "--xattrs-include=user.*",
          "--xattrs-include=security.capability")
SEEDS = range(int(os.environ.get("ESSAIM_SEEDS", 12)))
CONFIGURATION = f"hostname: a\nunprivileged: 1\nrootfs: local:1/root,size={32 + 4 * len(SEEDS)}M\n"
SYLLABLES = (*(text.encode() for text in ("e\u0301", "\xe9", "\u1112\u1161", "\u212b", "\U000e0067", "\U0001f3f4")),
             b"\xe9", b"\xed\xa0\x80", b"a", b"A", b" ", b"\n", b"\\", b"%41", b"=", b"._", b"-", b"x" * 80)
IDS = (0, 1, 4, 33, 1000, 4321, 65534, 65535)
ACCESS, DEFAULT = "system.posix_acl_access", "system.posix_acl_default"


def acl(*entries: tuple[int, int, int]) -> bytes:
    """Each entry is a tag of acl(5), the permissions and an ID."""
    return b"\2\0\0\0" + b"".join(struct.pack("<HHi", *entry) for entry in entries)


def random_acl(r: random.Random, shift: int) -> bytes:
    named = [(tag, shift + number) for tag in (2, 8) for number in r.sample(IDS, r.randrange(3))]
    unnamed = [(tag, -1) for tag in (1, 4, 32, *[16] * (bool(named) or r.randrange(2)))]
    return acl(*((tag, r.randrange(8), number) for tag, number in sorted(named + unnamed)))


def random_name(r: random.Random) -> bytes:
    return b"".join(r.choices(SYLLABLES, k=r.randint(1, 3)))


def random_file(r: random.Random, path: bytes) -> None:
    """tar overlooks a hole that is no larger than the blocks for attributes."""
    with open(path, "wb") as out:
        for _ in range(r.randrange(4)):
            out.seek(r.choice((0, 0, 1, 20480, 300000, 1 << 33)), os.SEEK_CUR)
            out.write(r.randbytes(r.choice((1, 511, 512, 4096, 4097, 270000))))
        out.truncate(out.tell() + r.choice((0, 0, 1 << 20)))


def decorate(r: random.Random, path: bytes, shift: int) -> None:
    mode = os.lstat(path).st_mode
    os.lchown(path, shift + r.choice(IDS), shift + r.choice(IDS))
    if not stat.S_ISLNK(mode):
        os.chmod(path, r.randrange(0o10000))
    if stat.S_ISREG(mode) or stat.S_ISDIR(mode):
        for _ in range(r.randrange(3)):
            os.setxattr(path, b"user." + random_name(r)[:40], r.randbytes(r.choice((0, 1, 300))))
        for name in (ACCESS, DEFAULT)[:1 + stat.S_ISDIR(mode)]:
            if r.random() < 0.4:
                os.setxattr(path, name, random_acl(r, shift))
    if stat.S_ISREG(mode) and r.random() < 0.2:
        os.setxattr(path, "security.capability", struct.pack("<6I", 0x03000001, 1 << 13, 0, 0, 0,
                                                             shift + r.choice((0, 1000))))
    os.utime(path, ns=(0, r.choice((0, -10**15 - 25 * 10**7, r.randrange(10**19)))), follow_symlinks=False)


def random_tree(top: bytes, seed: int, shift: int) -> None:
    r, folders, files, others = random.Random(seed), [top], list[bytes](), list[bytes]()
    os.makedirs(top)
    for kind in r.choices(("folder", "file", "symlink", "link", "special"), (2, 5, 1, 2, 1), k=40):
        path = r.choice(folders) + b"/" + random_name(r)
        if os.path.lexists(path):
            continue
        if kind == "folder":
            os.mkdir(path)
        elif kind == "symlink":
            os.symlink(r.choice((b"", b"/", b"../")) + random_name(r), path)
        elif kind == "link" and files:
            os.link(r.choice(files), path, follow_symlinks=False)
        elif kind == "special":
            os.mknod(path, r.choice((stat.S_IFIFO, stat.S_IFCHR)))
        else:
            random_file(r, path)
        {"folder": folders, "special": others}.get(kind, files).append(path)
    for path in files + others + folders:
        decorate(r, path, shift)


def small_root(root: Path, shift: int = 0) -> Path:
    write(root / "sbin/init", "")
    write(root / "etc/group", "postgres:x:104:\npostfix:x:110:\nadm:x:77:\n")
    (root / "trees").mkdir()
    subprocess.run(["chown", "-R", f"{shift}:{shift}", root], check=True)
    return root


def extents(path: bytes) -> list[tuple[int, str]]:
    found, end = [], 0
    with open(path, "rb", buffering=0) as file, contextlib.suppress(OSError):  # ENXIO after the last one
        while True:
            start = file.seek(end, os.SEEK_DATA)
            end = file.seek(start, os.SEEK_HOLE)
            found.append((start, hashlib.sha1(os.pread(file.fileno(), end - start, start)).hexdigest()))
    return found


def describe(top: Path) -> dict[bytes, Any]:
    found, first_names = {}, dict[int, bytes]()
    for path in sorted(folder + b"/" + name for folder, a, b in os.walk(bytes(top)) for name in a + b):
        s, name = os.lstat(path), path[len(bytes(top)):]
        found[name] = (oct(s.st_mode), s.st_uid, s.st_gid, s.st_mtime_ns, s.st_rdev,
                       first_names.setdefault(s.st_ino, name), stat.S_ISLNK(s.st_mode) and os.readlink(path),
                       stat.S_ISREG(s.st_mode) and (s.st_size, extents(path)),
                       {key: os.getxattr(path, key) for key in os.listxattr(path, follow_symlinks=False)})
    return found


@contextlib.contextmanager
def imported(s: Site, name: str, *words: object) -> Iterator[tuple[Path, Any]]:
    """The new files, and the comparison."""
    result = json.loads(s.run("--json", "vm", "import", *words, *HERE, "--name", name).splitlines()[-1])
    place = Path(s.c.folder, "mounted")
    place.mkdir(exist_ok=True)
    subprocess.run(["mount", "-o", "ro,loop,nodev,nosuid", s.shared / f"{name}.raw", place], check=True)
    try:
        yield place, result["comparison"]
    finally:
        subprocess.run(["umount", place], check=True)


@case("import: random trees arrive from a backup and from a folder as GNU tar restores them", lasts=15)
def random_trees(clusters: list[Any]) -> None:
    with site(clusters) as s:
        old = Path(s.c.folder, "old")
        for name, shift in ("inside", 0), ("root", SHIFT):
            small_root(old / name, shift)
            for seed in SEEDS:
                random_tree(bytes(old / name / f"trees/seed{seed}"), seed, shift)
        write(old / "inside/etc/vzdump/pct.conf", CONFIGURATION)
        subprocess.run(["tar", "-C", old / "inside", *VZDUMP, "-cf", old / "a.tar", "./etc/vzdump/pct.conf", "."],
                       check=True)
        subprocess.run(["tar", "-C", old, *VZDUMP, "--delay-directory-restore", "--warning=no-timestamp", "-xf",
                        old / "a.tar", "./trees"], check=True)
        source, restored = describe(old / "inside/trees"), describe(old / "trees")
        for name, *words in (("backup", old / "a.tar", "--old-passwd", "/etc/passwd", "--old-group", "/etc/group"),
                             ("folder", write(old / "1.conf", CONFIGURATION))):
            with imported(s, name, *words) as (root, comparison):
                found = describe(root / "trees")
                for title, wanted in ("the source", source), ("tar", restored):
                    for path in sorted(wanted.keys() | found.keys()):
                        expect(found.get(path) == wanted.get(path),
                               f"{path!r} of the {name} is\n{found.get(path)}, but {title} has\n{wanted.get(path)}")
                expect(comparison == {"compared": len(source) + 6, "differences": 0, "kinds": []}, f"{comparison}")
                expect(not os.listdir(root / "lost+found"), "an exact import adds no file")


def odd_backup(outside: Path) -> bytes:
    def with_acl(entry: str) -> dict[str, str]:
        return {"SCHILY.acl.access": f"user::rw-\ngroup::---\n{entry}:r--\nmask::r--\nother::---\n"}
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        def add(name: str, data: bytes = b"", **fields: Any) -> None:
            member = tarfile.TarInfo(name)
            for key, value in (fields | {"size": len(data)}).items():
                setattr(member, key, value)
            tar.addfile(member, io.BytesIO(data))
        add("etc/vzdump/pct.conf", f"{CONFIGURATION}lxc.idmap: u 0 100000 165536\n".encode())
        add("sbin/init")
        add("mail", pax_headers=with_acl("group:postfix"))
        add("share", pax_headers=with_acl("group:domain\\040users"))
        add("etc/group", b"postgres:x:104:\npostfix:x:110:\n")
        add("podman", uid=SHIFT, mode=0o4755)
        add("minus", uid=2**32 - 1, mode=0o4755)
        add("large", pax_headers={"SCHILY.xattr.user.a": "x" * 6000, "SCHILY.xattr.trusted.a": "y"})
        add("null", type=tarfile.CHRTYPE, devmajor=1, devminor=3)
        add("a disk", type=tarfile.BLKTYPE)
        add("null2", type=tarfile.LNKTYPE, linkname="null")
        add("twice", b"one")
        add("twice", b"two")
        add("late", mtime=1 << 40)
        add("/".join(["d" * 200] * 30), b"deeper than PATH_MAX")
        add(str(outside), type=tarfile.DIRTYPE)
        add("door", type=tarfile.SYMTYPE, linkname=f"../../../..{outside}")
        add("door/new")
    return out.getvalue()


def kinds(comparison: Any) -> dict[str, list[str]]:
    return {row["kind"]: row["first"] for row in comparison["kinds"]}


def from_a_backup(s: Site, old: Path) -> None:
    backup = write(old / "odd.tar", odd_backup(old))
    always = {"owner_out_of_range": ["/podman", "/minus"], "attribute_left_out": ["/large"], "replaced": ["/twice"],
              "device_left_out": ["/null", "/a%20disk"], "link_left_out": ["/null2"], "content_differs": ["/twice"],
              "metadata_differs": ["/late"]}
    with imported(s, "guessed", backup) as (root, comparison):
        expect(kinds(comparison) == always | {"name_guessed": ["group:postfix=110"], "acl_guessed": ["/mail"],
                                              "acl_incomplete": ["/share"]}, f"{comparison}")
        listed = (root / comparison["list"][1:]).read_text().splitlines()
        expect(len(listed) == comparison["differences"] and "attribute_left_out /large trusted.a" in listed,
               f"{listed}")
        expect([(root / name).stat().st_uid for name in ("podman", "minus")] == [SHIFT, 65534], "neither is root's")
        expect(os.getxattr(root / "large", "user.a") == b"x" * 6000, "a large attribute is kept")
        expect(not {"null", "null2", "a disk"} & set(os.listdir(root)), "the guest has no device")
        expect(Path(f"{root}{old}/new").exists() and not (old / "new").exists(), "a link stays inside")
    s.refused("vm", "import", backup, *HERE, "--old-group", old, says="the old host's /etc/group")
    groups = write(old / "group", "postfix:x:104:\ndomain users:x:1000:ann\n")
    with imported(s, "known", backup, "--old-group", groups) as (root, comparison):
        expect(kinds(comparison) == always, f"{comparison}")
        for name, group in ("mail", 104), ("share", 1000):
            expect(struct.pack("<HHi", 8, 4, group) in os.getxattr(root / name, ACCESS), f"{name} is for {group}")


def from_folders(s: Site, old: Path) -> None:
    """The mount point is a volume on a btrfs storage."""
    for number in range(20):
        write(old / f"root/data/hidden{number}", "")
    for name in ("root/database", "root/domain", "data/shown"):
        write(old / name, "")
    source = small_root(old / "root", SHIFT)
    os.chown(source / "domain", 1234401104, SHIFT)
    os.setxattr(source / "domain", "security.NTACL", b"\4\0rights")
    os.mknod(source / "socket", stat.S_IFSOCK)
    subprocess.run(["mkfs.ext4", "-q", "-E", f"root_owner={SHIFT}:{SHIFT}", "-d", old / "data",
                    write(old / "images/1/vm-1-disk-1/disk.raw", ""), "8M"], check=True)
    write(old / "storage.cfg", f"btrfs: pool\n\tpath {old}\n")
    file = write(old / "1.conf", f"{CONFIGURATION}mp0: pool:1/vm-1-disk-1.raw,mp=//data/\n")
    with imported(s, "folders", file) as (root, comparison):
        expect({row["kind"]: row["count"] for row in comparison["kinds"]} ==
               {"hidden_left_out": 20, "socket_left_out": 1, "owner_out_of_range": 1, "owner_not_shifted": 1},
               f"{comparison}")
        expect(sorted(os.listdir(root / "data")) == ["lost+found", "shown"] and (root / "database").exists(),
               "only the hidden files are missing")
        expect(os.getxattr(root / "domain", "security.NTACL") == b"\4\0rights", "Samba's rights are kept")


@case("import: each difference from the source is counted and named", lasts=15)
def differences(clusters: list[Any]) -> None:
    with site(clusters) as s:
        from_a_backup(s, Path(s.c.folder, "old"))
        from_folders(s, Path(s.c.folder, "old"))
