"""Writes the files of Proxmox and VMware for the cases of `vm import`."""
import hashlib
import io
import os
import random
import struct
import subprocess
import tarfile
from collections.abc import Iterator
from pathlib import Path

MIB, CLUSTER, BLOCK = 1 << 20, 65536, 4096
CORPUS = Path(__file__).parent.parent / "fuzz/corpus/import_text"


def contents(size: int) -> bytes:
    """Random data with holes of several lengths."""
    data = bytearray(os.urandom(size))
    for start, end in ((BLOCK, 3 * BLOCK), (CLUSTER, 4 * CLUSTER + BLOCK)):
        data[start:end] = bytes(len(data[start:end]))
    return bytes(data)


def with_checksum(header: bytearray, place: int) -> bytes:
    header[place:place + 16] = hashlib.md5(header).digest()
    return bytes(header)


def vma_header(configuration: str, disks: dict[str, bytes], uuid: bytes) -> bytes:
    header, blobs = bytearray(12288), bytearray(1)

    def blob(data: bytes) -> int:
        blobs.extend(struct.pack("<H", len(data)) + data)
        return len(blobs) - len(data) - 2
    maps = "".join(f"#qmdump#map:{name.split('-')[1]}:{name}:local:raw:\n" for name in disks)
    struct.pack_into(">I", header, 2044, blob(b"qemu-server.conf\0"))
    struct.pack_into(">I", header, 3068, blob((configuration + maps).encode()))
    for number, (name, data) in enumerate(disks.items(), 1):
        struct.pack_into(">I4xQ", header, 4096 + 32 * number, blob(name.encode() + b"\0"), len(data))
    blobs.extend(bytes(-len(blobs) % 512))
    struct.pack_into(">4sI16s24xIII", header, 0, b"VMA", 1, uuid, len(header), len(blobs), len(header) + len(blobs))
    return with_checksum(header + blobs, 32)


def vma_parts(configuration: str, disks: dict[str, bytes], shuffled: bool = True) -> Iterator[bytes]:
    """The header, then each extent. A running guest's writes change the order of the clusters."""
    uuid = os.urandom(16)
    yield vma_header(configuration, disks, uuid)
    clusters = [(number, data, start) for number, data in enumerate(disks.values(), 1)
                for start in range(0, len(data), CLUSTER)]
    if shuffled:
        random.Random(1).shuffle(clusters)
    for first in range(0, len(clusters), 59):
        header, stored = bytearray(512), []
        for slot, (number, data, start) in enumerate(clusters[first:first + 59]):
            blocks = [data[at:at + BLOCK].ljust(BLOCK, b"\0") for at in range(start, start + CLUSTER, BLOCK)]
            used = [bit for bit, block in enumerate(blocks) if block != bytes(BLOCK)]
            stored += [blocks[bit] for bit in used]
            struct.pack_into(">HxBI", header, 40 + 8 * slot, sum(1 << bit for bit in used), number, start // CLUSTER)
        struct.pack_into(">4s2xH16s", header, 0, b"VMAE", len(stored), uuid)
        yield with_checksum(header, 24) + b"".join(stored)


def tar(members: dict[str, bytes]) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w", format=tarfile.GNU_FORMAT) as archive:
        for name, data in members.items():
            member = tarfile.TarInfo(name)
            member.size = len(data)
            archive.addfile(member, io.BytesIO(data))
    return out.getvalue()


def compressed(program: str, data: bytes) -> bytes:
    return subprocess.run([program, "-1", "-c"], input=data, stdout=subprocess.PIPE, check=True).stdout


def write(path: Path, data: bytes | str) -> Path:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_bytes(data.encode() if isinstance(data, str) else data)
    return path


def image(path: Path, data: bytes, kind: str, *options: str) -> Path:
    raw = write(path.with_name("unconverted"), data)
    subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", kind, *options, raw, path], check=True)
    raw.unlink()
    return path


def tpm_volume(path: Path) -> bytes:
    """Has swtpm create a TPM in one file, as Proxmox does."""
    write(path, bytes(4 * MIB))
    subprocess.run(["swtpm_setup", "--tpm2", "--tpmstate", f"file://{path}", "--overwrite", "--pcr-banks", "sha1"],
                   check=True, stdout=subprocess.DEVNULL)
    return path.read_bytes()


def snapshot(folder: Path) -> dict[Path, tuple[int, bytes]]:
    return {path: (path.stat().st_mtime_ns, path.read_bytes()) for path in folder.rglob("*") if path.is_file()}
