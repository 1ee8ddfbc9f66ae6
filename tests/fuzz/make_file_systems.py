#!/usr/bin/env python3
"""Writes the corpus of guest_files.py. It needs root. New images change the meaning of each seed."""
import lzma
import os
import struct
import sys
import tempfile
from pathlib import Path

from guest_files import CORPUS

sys.path.append(str(Path(__file__).parents[1] / "net/fixtures"))
import guest_disks  # noqa: E402

# Checksums would reject nearly all damage before it reaches our code.
FEATURES = {"ext2": "^resize_inode", "ext4": "^resize_inode,^metadata_csum,^has_journal,inline_data"}
NTFS_COMPRESSED = 0x800


def fill(root: Path) -> None:
    folder = root / "folder"
    (folder / "inner").mkdir(parents=True)
    for name, size in (("a", 0), (".b", 50), ("..c", 100), ("inner/d", 70000)):
        (folder / name).write_bytes(b"x" * size)
    with open(root / "sparse", "wb") as file:
        for number in range(6):  # An inode of ext4 holds four extents.
            file.seek(number * 100000)
            file.write(b"x")
    os.setxattr(folder / "a", "user.large", b"x" * 300)
    os.link(folder / ".b", root / "twin")
    (root / "long").symlink_to("./" * 50 + "folder")
    os.mkfifo(root / "pipe")


def make_ntfs(image: Path) -> Path:
    with guest_disks.ntfs(image, 2) as root:
        for name in ("folder", "link"):
            (root / name).mkdir()
        os.setxattr(root / "folder", "system.ntfs_attrib", struct.pack("<I", NTFS_COMPRESSED))
        fill(root)
        guest_disks.junction(root / "link", "C:\\folder")
    return image


def main(work: Path) -> None:
    fill(work / "tree")
    (work / "tree/link").symlink_to("long")
    images = [guest_disks.ext4(work / kind, 1, work / "tree", "-O", features, kind=kind)
              for kind, features in FEATURES.items()]
    for image in (*images, make_ntfs(work / "ntfs")):
        (CORPUS / f"{image.name}.xz").write_bytes(lzma.compress(image.read_bytes()))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        main(Path(temporary))
