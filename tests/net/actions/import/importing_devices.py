"""The helper of `vm import` on block devices. Network namespaces have no LVM, so loop devices stand in."""
import contextlib
import json
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import daemon
from case import Skip, case
from cluster import expect
from import_files import MIB, contents, image, vma_parts, write
from importing import SMALL, UUID

HELPER = f"{daemon.BUILD}/node/hand/essaim-copy"
DISK_DEVICE = 2


@contextlib.contextmanager
def loop_device(file: Path) -> Iterator[str]:
    attached = subprocess.run(["losetup", "--find", "--show", file], text=True, capture_output=True)
    if attached.returncode != 0:
        raise Skip(f"there is no loop device: {attached.stderr}")
    try:
        yield attached.stdout.strip()
    finally:
        subprocess.run(["losetup", "--detach", attached.stdout.strip()], check=True)


def unpack(source: object, device: str) -> None:
    request = json.dumps({"file": str(source), "name": "a", "domain_type": "qemu"})
    digest = json.loads(subprocess.check_output([HELPER, "examine", request]))["digest"]
    disks = [{"from": {"kind": 0, "path": "/imported"}, "to": {"kind": DISK_DEVICE, "path": device}}]
    subprocess.run([HELPER, "unpack", request, digest, "none", UUID], check=True, text=True, stdout=subprocess.DEVNULL,
                   input=json.dumps({"tag": "essaim-1", "owner": "a", "disks": disks}) + "\n")


@case("import: a device that is larger than the disk keeps none of its old data", lasts=10, alone=True)
def old_data(clusters: list[Any]) -> None:
    data = contents(2 * MIB + 512)
    with tempfile.TemporaryDirectory() as name, loop_device(write(Path(name, "source"), data)) as block_source:
        folder = Path(name)
        image(folder / "sparse/vm-disk-ide0.raw", data, "raw")
        write(folder / "sparse/qemu-server.conf", f"{SMALL}#vzdump#map:ide0:vm-disk-ide0.raw:{len(data)}:local:\n")
        subprocess.run(["tar", "-cSzf", "../a.tgz", "qemu-server.conf", "vm-disk-ide0.raw"], cwd=folder / "sparse",
                       check=True)
        for source in (write(folder / "a.vma", b"".join(vma_parts(SMALL, {"drive-ide0": data}))), folder / "a.tgz",
                       folder / "sparse/qemu-server.conf", image(folder / "a.qcow2", data, "qcow2"), block_source):
            with loop_device(write(folder / "target", b"\xff" * 4 * MIB)) as device:
                unpack(source, device)
                expect(Path(device).read_bytes() == data.ljust(4 * MIB, b"\0"), f"{source} arrives with its zeros")
