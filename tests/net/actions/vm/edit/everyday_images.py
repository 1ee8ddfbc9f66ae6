"""`volume upload` and `volume download`."""
import hashlib
import os
import signal
import subprocess
from functools import partial
from typing import Any

import daemon
import everyday_site
from case import case
from cluster import expect, wait_for
from everyday_site import MIB, FileServer, local_file, site, volumes
from migration_guests import small_storage
from migration_site import FOLDER, Site
from vm_needs import qcow2

# The source of a transfer needs essaim-hand, which n3 lacks.
run, refused = partial(everyday_site.run, node=2), partial(everyday_site.refused, node=2)


def begin_upload(s: Site, path: str, name: str, *more: str) -> "subprocess.Popen[str]":
    """Returns once a part has arrived on n1, whose folder must have been empty."""
    client = subprocess.Popen([daemon.ESSAIM, "--socket", s.c[2].socket, "volume", "upload", path, f"local/{name}",
                               "--node", "n1", "--limit-rate", "256K", *more], env=daemon.SANITIZED, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)

    def has_begun() -> bool:
        return any(any(s.file(1, f"{FOLDER}/{file}").read_bytes()[MIB // 4:MIB // 2]) for file in s.files(1))
    wait_for(has_begun, "the first data has arrived", 60)
    return client


def open_operation(s: Site) -> int:
    return int(wait_for(lambda: s.c.essaim(3, "op", "list"), "the operation is open")[0]["operation"])


@case("everyday: an upload arrives whole from another node, and serves as a CD or an image")
def upload(clusters: list[Any]) -> None:
    s = site(clusters)
    data = os.urandom(MIB) + bytes(MIB) + os.urandom(1001)
    path = local_file(s, "odd size.iso", data)
    run(s, "volume", "upload", path, "local/cd.iso", "--node", "n1",
        "--sha256", hashlib.sha256(data).hexdigest().upper())
    expect(s.file(1, f"{FOLDER}/cd.iso.raw").read_bytes() == data + bytes(23), "it is padded to a whole sector")
    said = run(s, "volume", "upload", qcow2(f"{s.c.folder}/a.qcow2"), "vms/image", node=1)
    expect("holds a qcow2 image" in said, f"it says how to use an image: {said}")
    run(s, "vm", "create", "web", "--node", "n1", "--disk", "2M@local", "--image", "vms/image", "--iso", "local/cd.iso")
    expect("as a raw disk" in run(s, "vm", "attach", "web", "--volume", "vms/image"), "so does an attachment")
    refused(s, "vm", "create", "far", "--node", "n2", "--disk", "4M@local", "--image", "local/cd.iso",
            says="if it is on another node")

    small_storage(s, (2, 2))
    refused(s, "volume", "upload", path, "small/cd", "--node", "n1", says="are needed")
    refused(s, "volume", "upload", path, "local/cd.iso", "--node", "n1", says="already")
    refused(s, "volume", "upload", path, "vms/x", says="essaim-hand is not running here", node=3)
    refused(s, "volume", "upload", s.c.folder, "vms/x", says="not a file")
    refused(s, "volume", "upload", local_file(s, "empty", b""), "vms/x", says="it is empty")
    refused(s, "volume", "upload", path, "vms/x", "--sha256", "abc", says="64 hexadecimal digits")
    refused(s, "volume", "upload", path, "vms/x", "--sha256", "0" * 64, says="checksum", dry_run=False)
    expect(volumes(s) == {"local/cd.iso", "vms/image", "local/web"}, "nothing else was recorded")
    expect(sorted(os.listdir(s.h.shared)) == [".essaim-storage", "image.raw"], "or written")


@case("everyday: an upload resumes after its client and then its node's daemon die, and a changed file fails", lasts=40)
def interrupted_upload(clusters: list[Any]) -> None:
    s = site(clusters)
    data = os.urandom(64 * MIB)
    path = local_file(s, "disk.raw", data)
    client = begin_upload(s, path, "disk")
    with open(path, "r+b") as file:
        file.write(b"changed")
    expect(client.wait(120) == 1 and "changed during the upload" in client.communicate()[0], "the change is noticed")
    expect(s.files(1) == [], "nothing is left")

    data = data[:4 * MIB]
    path = local_file(s, "disk.raw", data)
    client = begin_upload(s, path, "disk", "--sha256", hashlib.sha256(data).hexdigest())
    client.send_signal(signal.SIGKILL)
    number = open_operation(s)
    s.c[2].terminate()
    wait_for(lambda: s.c.master() in (1, 3), "there is a master without n2")
    s.c[2].start()
    s.c.wait_whole()
    s.c.wait_caught_up(2)
    if s.c.essaim(3, "op", "list"):  # On a stalled machine, the buffers may have held all the rest.
        expect("disk.raw" not in s.files(1), "the partial file does not have the final name")
        refused(s, "volume", "upload", local_file(s, "newer.raw", data), "local/disk", "--node", "n1",
                says=f"essaim op cancel {number}")
        run(s, "volume", "upload", path, "local/disk", "--node", "n1", "--sha256", hashlib.sha256(data).hexdigest())
    expect(s.outcome(number)[0] == 0 and s.file(1, f"{FOLDER}/disk.raw").read_bytes() == data, "the same one ends well")


@case("everyday: a download resumes, begins again if it cannot, and is refused with a wrong checksum", lasts=20)
def download(clusters: list[Any]) -> None:
    s = site(clusters)
    data = os.urandom(3 * MIB + 7)
    server, checksum = FileServer(s, 2, data), ("--node", "n1", "--sha256", hashlib.sha256(data).hexdigest())
    secret = server.url.replace("//", "//user:secret@")
    server.breaks = [len(data), MIB, MIB]  # The first request only asks for the size.
    run(s, "volume", "download", f"{secret}/moved", "local/a", *checksum)
    expect(server.offsets == [0, 0, MIB, 2 * MIB], f"it continued where it broke off: {server.offsets}")
    expect("secret" not in run(s, "audit") + run(s, "events", "--json"), "the password is not recorded")
    server.breaks, server.ranges = [len(data), MIB], False
    run(s, "volume", "download", f"{server.url}/file", "local/b", *checksum)
    expect(all(s.file(1, f"{FOLDER}/{name}.raw").read_bytes()[:len(data)] == data for name in "ab"), "both are right")

    for path, says in (("missing", "404"), ("unsized", "does not state the size"), ("outside", "curl: (1)")):
        refused(s, "volume", "download", f"{server.url}/{path}", "local/c", *checksum, says=says)
    refused(s, "volume", "download", f"{server.url}/file", "local/c", *checksum, says="essaim-hand", node=3)
    refused(s, "volume", "download", "file:///etc/hostname", "local/c", *checksum, says="begins with http", code=2)
    refused(s, "volume", "download", f"{server.url}/file", "local/c", *checksum[:3], "1" * 64, says=checksum[3],
            dry_run=False)
    expect(s.files(1) == ["a.raw", "b.raw"] and volumes(s) == {"local/a", "local/b"}, "nothing else is left")
