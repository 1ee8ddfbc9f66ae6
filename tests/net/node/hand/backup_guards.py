"""The checks of essaim-backup before it publishes a restored disk. A script stands in for restic."""
import ctypes
import io
import json
import os
import tarfile
from pathlib import Path
from typing import Any

import lab
import restic_service
from case import Skip, case
from cluster import expect
from file_guards import COPY, listing
from guard_site import HELPERS, call, private_folder, put, with_fault

ROOT, RESTIC = Path("/run/guards"), "/usr/bin/restic"
DATA = b"x" * 512
STREAM_BUFFER = 1 << 20  # as in backup.h
# The helper ends if descriptor 3, its channel to the daemon, is closed.
FILL = ("sh", "-c", 'exec "$0" fill 3>&1', HELPERS / "essaim-backup")
REQUEST = {"backup": "0000000a", "repository": {"name": "vault", "location": f"{ROOT}/vault", "password": "secret"}}


class Hash(ctypes.Structure):
    _fields_ = [("low", ctypes.c_uint64), ("high", ctypes.c_uint64)]


def checksum(data: bytes) -> str:
    function = ctypes.CDLL("libxxhash.so.0").XXH3_128bits
    function.restype = Hash
    result = function(data, ctypes.c_size_t(len(data)))
    return f"{result.high:016x}{result.low:016x}"


def archive(name: str, data: bytes) -> bytes:
    """The padding reaches beyond the helper's first read."""
    member, stream = tarfile.TarInfo(name), io.BytesIO()
    member.size = len(data)
    with tarfile.open(fileobj=stream, mode="w") as tar:
        tar.addfile(member, io.BytesIO(data))
    return stream.getvalue() + bytes(STREAM_BUFFER)


def restore(tar: bytes, refusal: str = "", fault: tuple[str, ...] = (), only: str = "", **changes: Any) -> None:
    """The manifest matches `tar`, except for `changes`."""
    manifest = {"format": 1, "data": "0000000b", "disks": [{"target": "vda"}], "xxh128": checksum(tar), **changes}
    put(ROOT / "manifest.json", json.dumps(manifest))
    (ROOT / ("machine.tar" if manifest["format"] == 1 else "vda")).write_bytes(tar)
    disks, target = listing(ROOT / "old"), ROOT / "new"
    call(COPY, "create", given=disks)
    call(*fault, *FILL, given=f"{json.dumps(dict(REQUEST, disk=only))}\n{json.dumps(disks)}\n", refusal=refusal)
    expect(not target.exists() if refusal else target.read_bytes() == DATA, "only a verified disk is published")
    call(COPY, "remove", given=disks)


@case("guards: a restore publishes no disk that differs from its backup")
def damaged_backup(clusters: list[Any]) -> None:
    if not os.path.exists(RESTIC):
        raise Skip("restic is not installed: tools/install-deps")
    private_folder(str(ROOT))
    script = put(ROOT / "restic", f'#!/bin/sh\nfor last; do :; done\nexec cat "{ROOT}$last"\n', 0o755)
    lab.run("mount", "--bind", str(script), RESTIC)
    restic_service.start()
    good = archive("vda.raw", DATA)
    restore(good)
    for damaged in (archive("vda.raw", b"y" + DATA[1:]), good[:-1] + b"y", good[:-1]):
        restore(damaged, "checksum is wrong", xxh128=checksum(good))
    restore(good, "checksum is wrong", xxh128=None)
    restore(good, "verification failed", fault=with_fault("pwrite64"))
    restore(good, "another backup", disks=[{"target": "vda"}, {"target": "vdb"}])
    restore(archive("vdb.raw", DATA), "lacks vda.raw")
    restore(archive("vda.raw", DATA[1:]), "wrong size")

    piece = "vda/000000/000000000"
    disk = {"target": "vda", "xxh128": checksum(f"{checksum(DATA)}  {piece}\n".encode())}
    restore(archive(piece, DATA), format=2, disks=[{"target": "sda"}, disk], only="vda")
    for tar, refusal in ((archive(piece, b"y" + DATA[1:]), "checksum is wrong"), (bytes(10240), "checksum is wrong"),
                         (archive(piece + "1", DATA), "longer than"), (archive("vda/x", DATA), "not a piece")):
        restore(tar, refusal, format=2, disks=[disk])
    restore(good, "later version", format=3)
