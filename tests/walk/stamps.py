"""The marks by which the walk recognizes a disk's contents.

The stamp near the start of a disk changes with every write. The origin at the end of the first MiB is written once,
and an overlay has that of its base. Both are found by a search, so that they work in raw and qcow2 images alike.
"""
import re
from typing import NamedTuple

MIB = 1 << 20
CLUSTER = 1 << 16  # of qcow2
STAMP, ORIGIN = b"walk-stamp:", b"walk-origin:"
BOOT_SECTOR = bytes.fromhex(
    "ba0206 b80001 ef"  # Enable the ACPI power button.
    "fb f4 ba0006 ed f6c401 74f5"  # Halt until it is pressed.
    "ba0406 b80020 ef ebfe"  # Switch off.
).ljust(510, b"\0") + b"\x55\xaa"


class Contents(NamedTuple):
    size: int
    stamp: int = 0  # 0: blank
    origin: int = 0


def mark(kind: bytes, number: int) -> bytes:
    return kind + b"%08d" % number


def find(kind: bytes, data: bytes) -> int:
    found = re.search(kind + rb"(\d{8})", data)
    return int(found[1]) if found else 0


def is_qcow2(data: bytes) -> bool:
    return data.startswith(b"QFI\xfb")


def backing_path(data: bytes) -> str:
    offset, length = int.from_bytes(data[8:16], "big"), int.from_bytes(data[16:20], "big")
    return data[offset:offset + length].decode() if is_qcow2(data) else ""


def contents(data: bytes) -> Contents:
    size = int.from_bytes(data[24:32], "big") if is_qcow2(data) else len(data)
    return Contents(size, find(STAMP, data), find(ORIGIN, data))


def header(number: int) -> bytes:
    return (BOOT_SECTOR + mark(STAMP, number)).ljust(CLUSTER, b"\0")


def image(number: int) -> bytes:
    return header(number) + mark(ORIGIN, number).rjust(MIB - CLUSTER, b"\0")


def patches(data: bytes, number: int) -> dict[int, bytes]:
    """What to write at which offsets, to give an image that stamp."""
    if STAMP in data:
        return {data.index(STAMP): mark(STAMP, number)}
    origin = mark(ORIGIN, number)
    return {} if is_qcow2(data) or len(data) < MIB else {0: header(number), MIB - len(origin): origin}
