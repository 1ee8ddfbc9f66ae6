"""`vm import` of LXC and OpenVZ containers, on hosts without libvirt."""
import io
import os
import socket
import struct
import subprocess
import tarfile
from pathlib import Path
from typing import Any

import container_template
import daemon
from case import case
from cluster import expect, wait_for
from container_site import Site, site
from container_template import EXPECTED, INITTAB, LOOK, MARK, busybox
from import_files import MIB, compressed, snapshot, write
from vms import die
from web_pages_browser import Browser
from web_site import Web

HERE = ("--node", "n1", "--storage", "vms", "--bridge", "br0")
SHIFT = 100000
LXC = """arch: amd64
hostname: wiki
memory: 128
cores: 1
rootfs: local:500/vm-500-disk-0.raw,size=24M
mp0: local:500/subvol-500-disk-1.subvol,mp=/srv/pages,backup=1,size=16M
mp1: /etc,mp=/host
net1: name=eth1,bridge=vmbr0,hwaddr=02:00:00:00:05:01,ip=dhcp,type=veth
unprivileged: 1
"""
OPENVZ = """PHYSPAGES="0:unlimited"
VMGUARPAGES="32768:unlimited"
DISKSPACE="30000:32768"
HOSTNAME="old.example.com"
IP_ADDRESS="192.0.2.7"
VE_PRIVATE="/var/lib/vz/private/$VEID"
"""
IDENTITY = (("etc/hostname", b"as-it-was\n"), ("etc/machine-id", b"5" * 32), ("etc/ssh/ssh_host_rsa_key", b"kept"))
SHOW_IDENTITY = "cat /etc/hostname /etc/machine-id /etc/ssh/ssh_host_rsa_key"
KEPT = "as-it-was\n" + "5" * 32 + "kept"


def root_folder(path: Path, *more: tuple[str, bytes | str]) -> Path:
    path.mkdir(parents=True)
    subprocess.run(["tar", "-C", path, "-xz"], input=busybox(*IDENTITY, *more), check=True)
    return path


def dump(root: Path, *first: str) -> bytes:
    """As vzdump does, LXC's has its configuration first, and OpenVZ's wherever it lies."""
    return subprocess.check_output(["tar", "-C", root, "--numeric-owner", "--sparse", "--xattrs", "--acls", "-c",
                                    *first, "."], stderr=subprocess.DEVNULL)


def lxc_dump(root: Path, configuration: str) -> bytes:
    write(root / "etc/vzdump/pct.conf", configuration)
    return dump(root, "./etc/vzdump/pct.conf")


def start_piped(s: Site, *words: str) -> "subprocess.Popen[bytes]":
    return subprocess.Popen([daemon.ESSAIM, "--socket", s.c[1].socket, "vm", "import", "-", *HERE, "--timeout", "50s",
                             *words], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def piped(s: Site, data: bytes, *words: str) -> tuple[int, str]:
    client = start_piped(s, *words)
    said = client.communicate(data, 200)[0].decode()
    return client.returncode, " ".join(said.split())


def report_of(s: Site, *words: object) -> str:
    done = s.c.essaim(3, "--timeout", "50s", "vm", "import", *words, *HERE, as_json=False, check=False, timeout=200)
    expect(done.returncode == 0, f"{done}")
    return " ".join(done.stderr.split())


def leaves_nothing(s: Site) -> None:
    s.is_clean()
    left = [*s.shared.glob("*.raw"), *s.shared.glob(".*.copy"), *s.hosts[1].file("/var/lib/essaim-lxc").glob("*.xml")]
    expect(not left, f"nothing is left: {left}")


def shifted_sources(old: Path) -> None:
    """The volumes of an unprivileged container, with what copies tend to lose."""
    root, images = root_folder(old / "root", ("out", str(old / "secret"))), old / "images/500"
    pages = write(images / "subvol-500-disk-1.subvol/page", "text").parent
    write(old / "secret/file", "of the host")
    os.link(pages / "page", pages / "twin")
    os.mkfifo(pages / "fifo")
    with open(pages / "sparse", "wb") as sparse, socket.socket(socket.AF_UNIX) as listener:
        sparse.seek(500 * MIB)
        sparse.write(b"end")
        listener.bind(f"/proc/self/fd/{os.open(pages, os.O_RDONLY)}/socket")
    Path(os.fsdecode(bytes(pages) + b"/caf\xe9")).touch()
    subprocess.run(["chown", "-hR", f"{SHIFT}:{SHIFT}", root, pages], check=True)
    os.chown(pages / "page", SHIFT + 33, SHIFT + 34)
    (pages / "page").chmod(0o4750)
    acl = ((1, 7, -1), (2, 4, SHIFT + 35), (4, 5, -1), (16, 5, -1), (32, 0, -1))  # The tags of acl(5), in their order.
    os.setxattr(pages / "page", "system.posix_acl_access", b"\2\0\0\0" + b"".join(struct.pack("<HHi", *e) for e in acl))
    os.setxattr(pages / "page", "security.capability", struct.pack("<6I", 0x03000001, 1 << 13, 0, 0, 0, SHIFT))
    subprocess.run(["mkfs.ext4", "-q", "-O", "mmp", "-d", root, images / "vm-500-disk-0.raw", "24M"], check=True,
                   stdout=subprocess.DEVNULL)
    write(old / "storage.cfg", f"dir: local\n\tpath {old}\n")


@case("import: containers arrive from their volumes and from a pipe with their identity, owners and cards", lasts=20)
def arrive(clusters: list[Any]) -> None:
    with site(clusters) as s:
        old = Path(s.c.folder, "old")
        backup = lxc_dump(root_folder(old / "dumped", ("srv/pages/page", b"saved")), LXC)
        members = tarfile.open(fileobj=io.BytesIO(backup)).getmembers()
        code, said = piped(s, backup[:members[-1].offset], "--name", "cut")
        expect(code == 1 and "its end is missing" in said, f"it is cut between two members: {said}")
        leaves_nothing(s)
        code, said = piped(s, compressed("lzop", backup), "--name", "piped", "--copy")
        expect(code == 0 and "mp1 is left out" in said and "--ha restart" in said, said)

        shifted_sources(old)
        file = write(old / "lxc/500.conf", LXC)
        before = (old / "images/500/vm-500-disk-0.raw").read_bytes()
        said = report_of(s, file)
        expect("mp0 becomes a folder" in said and "mp1 is left out" in said and "net1.ip" in said, said)
        expect((old / "images/500/vm-500-disk-0.raw").read_bytes() == before, "the source is unchanged")
        asked = "cd /srv/pages\nea_get -x page security.capability\nea_get -x page system.posix_acl_access\n"
        raw = subprocess.run(["debugfs", "-f", "-", s.shared / "wiki.raw"], text=True, capture_output=True,
                             input=asked).stdout
        expect("(20) = 01 00 00 02 00 20" in raw, f"the capability names no root of another host: {raw}")
        expect("02 00 04 00 23 00 00 00" in raw, f"the ACL names the user 35: {raw}")
        for name in ("piped", "wiki"):
            s.becomes(name, {"n1": "off"})
            s.start(name)
            expect(s.sh(name, SHOW_IDENTITY) == KEPT, "it has its identity")
            mac = s.sh(name, "cat /sys/class/net/eth1/address")
            expect((mac == "02:00:00:00:05:01") == (name == "wiki"), f"and its card, unless it is a copy: {mac}")
        expect(s.sh("piped", "cat /srv/pages/page; [ ! -e /etc/vzdump/pct.conf ]") == "saved", "mp0 is there")
        expect(s.sh("wiki", "cd /srv/pages; stat -c '%u:%g %a %h' page /bin/busybox;"
                            "[ -p fifo -a ! -e /out/file -a ! -e /host/passwd ]").split()[:4] ==
               ["33:34", "4750", "2", "0:0"], "the files have the guest's own IDs")
        expect(s.sh("wiki", "cd /srv/pages; tail -c3 sparse; ls | wc -l") == "end5", "only the socket is missing")


@case("import: OpenVZ containers arrive from their folder and their backup, with a new address", lasts=30)
def openvz(clusters: list[Any]) -> None:
    with site(clusters) as s:
        old = Path(s.c.folder, "old")
        root = root_folder(old / "private/101", ("etc/network", ""), ("sbin/ifup", b""), ("a/inner.ovf", b"<a/>"),
                           *((f"a/{number}", "") for number in range(10100)))
        os.mknod(root / "a/null", 0o20666, os.makedev(1, 3))
        file, before = write(old / "101.conf", OPENVZ), snapshot(old)
        s.refused("vm", "import", file, *HERE, "--name", "small", "--disk", "8M", says="give a larger --disk")
        leaves_nothing(s)
        said = report_of(s, file, "--disk", "256M", "--ip", "192.0.2.7/24")
        expect("venet0 is called eth0" in said and snapshot(old) == before, said)
        s.start("old.example.com")
        expect("address 192.0.2.7/24" in s.sh("old.example.com", "cat /etc/network/interfaces"), "it has the address")

        write(root / "etc/vzdump/vps.conf", OPENVZ)
        write(root / "sbin/getty", "")
        write(root / "etc/inittab", f"{INITTAB}# On a virtual console\nid:2:initdefault:\n")
        backup = write(old / "vzdump-openvz-101-2011.tgz", compressed("gzip", dump(root, "--sort=name")))
        s.run("vm", "import", backup, *HERE, "--name", "dumped", "--disk", "256M@vms")
        s.start("dumped")
        expect(s.sh("dumped", SHOW_IDENTITY) == KEPT, "the configuration was found behind 10,000 members")
        expect(s.sh("dumped", "grep -c 'powerfail:/sbin/init 0\\|getty 38400 console' /etc/inittab") == "2",
               "SysV init gets a shutdown and a console")


@case("import: a container that is in use, damaged or outside of its storages is refused", lasts=40)
def refusals(clusters: list[Any]) -> None:
    with site(clusters) as s:
        old = Path(s.c.folder, "old")
        root = root_folder(old / "root")
        volume = old / "good.raw"
        subprocess.run(["mkfs.ext4", "-q", "-d", root, volume, "16M"], check=True, stdout=subprocess.DEVNULL)
        write(old / "cut.raw", volume.read_bytes()[:8 * MIB])
        write(old / "zeros.raw", bytes(16 * MIB))
        subprocess.run(["debugfs", "-w", "-R", "feature needs_recovery", write(old / "dirty.raw", volume.read_bytes())],
                       check=True, capture_output=True)
        (old / "link").symlink_to(root)
        (old / "empty").mkdir()
        good = "rootfs: local:5/good.raw\n"
        for number, (text, says) in enumerate((
                ("rootfs: local:5/cut.raw", "truncated"), ("rootfs: local:5/zeros.raw", "no ext4"),
                ("rootfs: local:5/dirty.raw", "is mounted"), ("rootfs: local:5/link", "is a link"),
                (f"rootfs: {root}", "--root PATH"), ("rootfs: local:5/../../../etc", "leaves its storage"),
                ("rootfs: local:5/empty,size=1G", "not a root folder"), ("rootfs: local:5/root,size=0", "--disk SIZE"),
                (good + "lxc.idmap: u 0 5 9", "import a backup"), (good + "arch: arm64", "only x86"),
                (good + "mp0: local:5/empty,mp=/../x,size=1M", "cannot unpack"),
                (good + "net0: name=eth3,bridge=x\nnet1: name=eth3,bridge=x", "a name of its own"),
                (good + "".join(f"net{i}: bridge=x\n" for i in range(5)), "--bridge net4=none"))):
            s.refused("vm", "import", write(old / "5.conf", text), *HERE, "--name", f"c{number}", says=says)
        file = write(old / "5.conf", good)
        s.refused("vm", "import", file, *HERE, "--in-place", says="leave out --in-place")
        with subprocess.Popen(["chroot", root, "/bin/sh", "-c", "echo; read a"], stdin=subprocess.PIPE,
                              stdout=subprocess.PIPE) as guest:
            assert guest.stdout
            guest.stdout.readline()
            s.refused("vm", "import", file, *HERE, "--root", root, "--disk", "16M", says="is in use")
        backup = compressed("gzip", lxc_dump(root, LXC))
        damaged = backup[:-20000] + bytes([backup[-20000] ^ 1]) + backup[-19999:]
        s.refused("vm", "import", write(old / "a.tgz", damaged), *HERE, says="says gzip")
        s.refused("vm", "import", write(old / "a.img", bytes(MIB)), *HERE, says="not installed")
        leaves_nothing(s)


@case("import: a cancel, a dead client and a dead daemon leave nothing of a container", lasts=60)
def interrupted(clusters: list[Any]) -> None:
    with site(clusters) as s:
        backup = lxc_dump(root_folder(Path(s.c.folder, "root"), ("data", os.urandom(16 * MIB))), LXC)
        for fault in ("cancel", "client", "both"):
            client = start_piped(s, "--name", "half")
            assert client.stdin is not None
            client.stdin.write(backup[:12 * MIB])  # It returns once the driver reads.
            client.stdin.flush()
            number = wait_for(lambda: next((op["operation"] for op in s.c.essaim(3, "op", "list")
                                            if op["verb"] == "import" and op["state"] == "running"), 0), "it is listed")
            if fault == "cancel":
                s.run("op", "cancel", number)
            if fault == "both":
                die(s, 1)
            if fault != "cancel":
                client.kill()
            if fault == "both":
                s.c[1].start()
            s.refused("op", "wait", number, says="rolled back")
            client.wait(60)
            leaves_nothing(s)
            wait_for(lambda: all(s.is_ready(node) for node in s.c), "the storages are checked")
        code, said = piped(s, backup, "--name", "half")
        expect(code == 0, f"the name is free at once: {said}")


@case("import: a Debian container answers at its old address, with its capabilities and ACLs", lasts=60, long=True)
def debian(clusters: list[Any]) -> None:
    template = container_template.debian()
    with site(clusters) as s:
        s.create("old", template, "--bridge", "br0", "--ip", "192.0.2.9/24", disk="400M@vms")

        def boot(name: str) -> str:
            s.run("ct", "start", name)
            scan = [*s.hosts[1].within(), "ssh-keyscan", "-t", "ed25519", "192.0.2.9"]
            return str(wait_for(lambda: subprocess.run(scan, capture_output=True).stdout, "its sshd answers", 120, 1))
        key = boot("old")
        s.sh("old", MARK)
        mac, before = s.sh("old", "cat /sys/class/net/eth0/address"), s.sh("old", LOOK)
        file = write(Path(s.c.folder, "7.conf"), f"rootfs: tank:vm-7-disk-0\nnet0: name=eth0,bridge=x,hwaddr={mac}\n")
        words = ("vm", "import", file, *HERE, "--root", s.shared / "old.raw")
        s.refused(*words, says="shut its container down")
        s.run("ct", "shutdown", "old")
        s.run("vm", "undefine", "old")
        s.run(*words)
        expect(boot("ct7") == key and s.sh("ct7", LOOK) == before and all(line in before for line in EXPECTED), before)


@case("import: the browser imports a backup, and shows what has changed", lasts=30, long=True)
def in_the_browser(clusters: list[Any]) -> None:
    with site(clusters) as s:
        old = Path(s.c.folder, "old")
        file = write(old / "vzdump-lxc-500.tar", lxc_dump(root_folder(old / "root"), LXC))
        b = Browser(clusters, s.c.folder).log_in(Web(clusters, s.c, 3).link())
        b.go("machines")
        b.click("Import…")
        b.fill(file=str(file), node="n1", storage="vms")
        b.sees("needs the bridge 'vmbr0'", within="dialog")
        b.fill(bridge_from="net1", bridge="br0")
        b.click("Another", "[role=group][aria-label='Target storage']")
        b.option(".row + .row [name=storage_from]", "rootfs").click()
        b.option(".row + .row [name=storage]", "vms").click()
        b.sees("--storage vms --storage rootfs=vms --bridge net1=br0")
        b.sees("mp1 is left out", "net1.ip", within="dialog")
        b.shot("import")
        b.submit("Import")
        b.succeeds("Import a guest from Proxmox or VMware")
        b.sees("wiki")
        s.start("wiki")
