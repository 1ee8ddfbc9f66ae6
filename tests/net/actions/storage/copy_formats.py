"""copy_formats.py: essaim-copy on images that qemu-img made. The test connects the two helpers, as a daemon would."""
import contextlib
import json
import os
import socket
import subprocess
import tempfile
from pathlib import Path

import daemon
import lab
from case import case
from cluster import expect

HELPER = os.path.join(os.path.dirname(daemon.HAND), "essaim-copy")
LOCAL_GRANT = b"\1" + bytes(160 + 320)  # struct channel_grant


def spawn(disks, *words):
    ours, theirs = socket.socketpair(type=socket.SOCK_SEQPACKET)
    with theirs, tempfile.TemporaryFile("w+") as listing:
        json.dump({"tag": "essaim-7-0123456789abcdef", "disks": disks}, listing)
        listing.seek(0)
        return ours, subprocess.Popen(["bash", "-c", f'exec "$@" 3<&{theirs.fileno()}', "bash", HELPER, *words],
                                      pass_fds=[theirs.fileno()], stdin=listing, stdout=subprocess.PIPE,
                                      stderr=subprocess.STDOUT, text=True, env=daemon.SANITIZED)


def run(disks, word, code=0):
    link, helper = spawn(disks, word)
    senders = []
    while wish := link.recv(100):
        far_link, sender = spawn(disks, "send", wish[8:].rstrip(b"\0").split()[1])
        senders.append(sender)
        for receiver, end in zip((link, far_link), socket.socketpair()):
            with end:
                socket.send_fds(receiver, [LOCAL_GRANT], [end.fileno()])
    output = "".join(process.communicate()[0] for process in (helper, *senders))
    expect(helper.returncode == code and not any(s.returncode for s in senders), f"{word}: {output}")
    return output


def disk(source, target):
    return {side: {"path": str(path), "qcow2": path.suffix == ".qcow2"}
            for side, path in (("from", source), ("to", target))}


def make_images(folder):
    base, middle, top, plain = (folder / name for name in ("base.raw", "middle.qcow2", "a, b:é.qcow2", "plain.qcow2"))
    base.write_bytes(os.urandom(300 << 10) + bytes(2 << 20) + os.urandom(512))
    lab.run("qemu-img", "create", "-f", "qcow2", "-b", "base.raw", "-F", "raw", middle, "3G")
    lab.run("qemu-io", "-c", "write -P 1 2G 5k", "-c", "write -z 64k 64k", middle)
    lab.run("qemu-img", "create", "-f", "qcow2", "-b", middle, "-F", "qcow2", top)
    lab.run("qemu-io", "-c", "write -P 2 1000 3000", top)
    lab.run("qemu-img", "convert", "-c", "-O", "qcow2", top, plain)
    lab.run("qemu-img", "snapshot", "-c", "monday", plain)
    return base, top, plain


@case("volume copy: backing chains are flattened, raw and qcow2 are converted, and snapshots are never lost")
def formats(clusters):
    with tempfile.TemporaryDirectory() as name:
        base, top, plain = make_images(Path(name))
        new = Path(name, "new, too")
        new.mkdir()
        expect("snapshots" in run([disk(plain, new / "x.raw")], "inspect", 1), "a conversion is refused")
        pairs = [(top, new / "0.qcow2"), (top, new / "1.raw"), (base, new / "2.qcow2"), (plain, new / "3.qcow2")]
        disks = [disk(*pair) for pair in pairs]
        numbers = map(int, run(disks, "inspect").split())
        for one in disks:
            one.update(size=next(numbers), data=next(numbers), verbatim=bool(next(numbers)))
        run(disks, "create")
        run(disks, "create")
        expect("advanced" in run(disks, "pull"), "data is copied")
        expect("advanced" not in run(disks, "pull"), "a repeated copy sends no data")
        for source, target in pairs:
            lab.run("qemu-img", "compare", "-F", target.suffix[1:], source, target)
            expect("backing" not in lab.run("qemu-img", "info", target), f"{target} stands alone")
            expect(target.stat().st_blocks < 4096, f"{target} is sparse")
        lab.run("qemu-img", "check", new / "0.qcow2")
        expect(plain.read_bytes() == (new / "3.qcow2").read_bytes(), "an image without a backing file is unchanged")
        (new / "1.raw").unlink()
        (new / "1.raw").write_text("another's")
        run(disks, "remove")
        expect(os.listdir(new) == ["1.raw"], f"only the operation's own files are removed: {os.listdir(new)}")


@case("volume copy: a channel is forwarded to a socket of libvirt, but not through a link or to another folder")
def forwarding(clusters):
    os.makedirs("/run/libvirt", exist_ok=True)  # /run is private to this case
    with socket.create_server("/run/libvirt/test", family=socket.AF_UNIX) as server:
        os.symlink("test", "/run/libvirt/link")
        for path, code in (("/run/libvirt/link", 1), ("/run/libvirt/../libvirt/test", 1), ("/run/libvirt/test", 0)):
            near, far = socket.socketpair()
            near.sendall(b"\0\0\0\2hi" + bytes(4))
            link, helper = spawn([], "forward", path)
            with far, contextlib.suppress(ConnectionError):
                socket.send_fds(link, [LOCAL_GRANT], [far.fileno()])
            if code == 0:
                with server.accept()[0] as connection:
                    expect(connection.recv(9, socket.MSG_WAITALL) == b"hi", "the data and its end arrive")
                    connection.sendall(b"ho")
                expect(near.recv(99, socket.MSG_WAITALL) == b"\0\0\0\1+\0\0\0\2ho" + bytes(4), "the answer arrives")
            output = helper.communicate(timeout=60)[0]
            expect(helper.returncode == code, f"{path}: {output}")
