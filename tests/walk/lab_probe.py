"""Serves lab_site.py inside an emulated host. It stays running, because Python takes seconds to start there.

Calls and answers are numbered pickles on a serial port of its own, so that a call starts no process.
"""
import contextlib
import functools
import http.client
import http.server
import json
import mmap
import os
import pickle
import re
import socket
import subprocess
import threading
import traceback
import uuid
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, BinaryIO, Iterator

import stamps

HERE = Path(__file__).parent
REPLICATED_SNAPSHOT = re.compile(r"/essaim-\d+-op\d+\.kept-s[0-9a-f]+$")
STORAGE_MARKS = (".essaim-storage", ".essaim-probe-")  # The second exists while a daemon tests the folder.
PORT = "/dev/virtio-ports/walk"
WRITING = threading.Lock()
ON_ZFS = os.path.exists("/sbin/zfs")


def run(*words: str) -> bytes:
    done = subprocess.run(words, capture_output=True)
    if done.returncode:
        raise OSError(f"{words}: {done.stderr.decode()}")
    return done.stdout


def read_device(path: str, size: int = 0) -> bytes:
    """DRBD writes past the page cache of its backing volume."""
    with open(os.open(path, os.O_RDONLY | os.O_DIRECT), "rb", buffering=0) as device:
        with mmap.mmap(-1, size or device.seek(0, os.SEEK_END)) as buffer:
            return buffer[:os.preadv(device.fileno(), [buffer], 0)]


@functools.lru_cache(maxsize=1)
def list_volumes(header: bytes) -> dict[str, str]:
    rows = map(str.split, run("lvs", "--noheadings", "-o", "name,uuid", "vg0").decode().splitlines())
    return {f"/dev/vg0/{name}": key for name, key in rows if name != "pool"}


@functools.cache
def list_zvols() -> dict[str, str]:
    """It is cached for one call. A snapshot of ZFS that no clone needs is listed too, and so shows as stray."""
    rows = [line.split("\t") for line in
            run("zfs", "list", "-Hp", "-t", "volume,snapshot", "-o", "name,guid,clones").decode().splitlines()]
    zvols = {f"/dev/zvol/{name}": key for name, key, clones in rows if "@" not in name or clones in ("", "-")}
    if any(not os.path.exists(path) for path in zvols):
        run("udevadm", "settle")
    return zvols


def volumes() -> dict[str, str]:
    """The UUID for each path. The header of the physical volume has the checksum of LVM's metadata."""
    return list_zvols() if ON_ZFS else list_volumes(read_device("/dev/vdb", 8192))


def backing(path: str) -> str:
    """The volume beneath a DRBD device. Empty for any other path."""
    if path.startswith(("/srv/", "/dev/zvol/")):
        return ""
    minor = re.fullmatch(r"/dev/drbd(\d+)", os.path.realpath(path))
    return next((name for name in volumes() if re.search(rf"/essaim-{minor[1]}-op\d+$", name)), "") if minor else ""


@contextlib.contextmanager
def active(path: str) -> Iterator[None]:
    with contextlib.ExitStack() as undo:
        if not ON_ZFS and not os.path.exists(path) and path in volumes():
            run("lvchange", "-ay", "-K", path)
            undo.callback(run, "lvchange", "-an", path)
        yield


def read(path: str) -> bytes:
    if lower := backing(path):
        return read_device(lower, 512 * int(Path("/sys/block", Path(path).resolve().name, "size").read_text()))
    with active(path), contextlib.suppress(FileNotFoundError):
        data = read_device(path) if path.startswith("/dev/") else Path(path).read_bytes()
        if REPLICATED_SNAPSHOT.search(path):  # DRBD's last block begins with the number of sectors of data.
            return data[:512 * int.from_bytes(data[-4096:][:8], "big")]
        return data
    return b""


def write(path: str, data: bytes, offset: int) -> bool:
    """Returns False if the other host is the device's Primary."""
    with active(path), contextlib.ExitStack() as undo:
        if backing(path):
            minor = os.path.realpath(path).removeprefix("/dev/drbd")
            own, peer = re.findall(rf"{minor}: cs:\w+ ro:(\w+)/(\w+)", Path("/proc/drbd").read_text())[0]
            if own != "Primary":
                if peer == "Primary":
                    return False
                run("drbdsetup", "primary", minor)
                undo.callback(run, "drbdsetup", "secondary", minor)
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(os.open(path, os.O_WRONLY | os.O_CREAT | os.O_SYNC, 0o644), "wb") as out:
            out.seek(offset)
            out.write(data)
    return True


def identity(path: str) -> str:
    if REPLICATED_SNAPSHOT.search(path):  # Its name is unique, and the same on both hosts.
        return path if path in volumes() else ""
    if path.startswith("/dev/zvol/"):
        return volumes().get(path, "")
    if path.startswith("/dev/"):  # The name of a backing volume has the number of the operation that made it.
        real = os.path.realpath(path)
        return backing(path) or next((key for name, key in volumes().items() if os.path.realpath(name) == real), "")
    if not os.path.isfile(path):
        return ""
    with contextlib.suppress(FileExistsError):
        os.setxattr(path, "user.walk", uuid.uuid4().hex.encode(), os.XATTR_CREATE)
    return f"{os.stat(path).st_ino}-{os.getxattr(path, 'user.walk').decode()}"


def describe(path: str) -> tuple[str, stamps.Contents, str, str]:
    data = read(path)
    return identity(path), stamps.contents(data), "qcow2" if stamps.is_qcow2(data) else "raw", stamps.backing_path(data)


def images(folders: list[str], ignored: str) -> dict[str, Any]:
    """A backing volume without a link counts as an image of its own, and so shows as stray."""
    paths = [str(path) for folder in folders for path in sorted(Path(folder).glob("*"))
             if not path.name.startswith(STORAGE_MARKS)]
    paths += sorted(volumes().keys() - set(map(backing, paths)))
    return {path: describe(path) for path in paths if not re.fullmatch(ignored, path)}


def definitions() -> list[tuple[str, str]]:
    return [(definition.decode(), read(f"/run/libvirt/qemu/{file.name}").decode())
            for file in sorted(Path("/etc/libvirt/qemu").glob("*.xml")) if (definition := read(str(file)))]


def request(method: str, path: str, body: Any) -> tuple[int, bytes]:
    connection = http.client.HTTPConnection("localhost")
    with socket.socket(socket.AF_UNIX) as connection.sock:
        connection.sock.connect("/run/essaim/essaim.sock")
        connection.request(method, path, json.dumps(body) if body else None)
        response = connection.getresponse()
        return response.status, response.read()


def answer(out: BinaryIO, number: int, name: str, arguments: tuple[Any, ...]) -> None:
    try:
        list_zvols.cache_clear()
        result = globals()[name](*arguments)
    except Exception:
        result = OSError(traceback.format_exc())
    with WRITING:
        pickle.dump((number, result), out)
        out.flush()


def main() -> None:
    files = functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(HERE))
    threading.Thread(target=http.server.HTTPServer(("127.0.0.1", 8080), files).serve_forever).start()
    port = os.open(PORT, os.O_RDWR)
    with open(port, "rb") as calls, open(os.dup(port), "wb") as out, ThreadPoolExecutor() as pool:
        while True:
            pool.submit(answer, out, *pickle.load(calls))


if __name__ == "__main__":
    main()
