"""Hosts that run containers: each has its own mount namespace, and a listener in place of essaim-lxc.socket.

Their cgroups lie below the case's own. The driver is the build without limits, because this machine may have its
controllers in cgroup v1.
"""
import contextlib
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import Any, Iterator

import daemon
import lab
from case import Skip
from cluster import expect, new, wait_for

DRIVER = os.path.join(daemon.BUILD, "tests", "hand", "essaim-lxc-test")
# The capabilities of etc/essaim-hand.service.
AS_IN_ITS_UNIT = ("setpriv", "--no-new-privs", "--bounding-set=-all,+sys_admin,+net_admin,+dac_override,+syslog,+lease")
LOCAL = "/var/cache/lxc"  # Each host has its own.
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
EQUIP = f"""set -e
for place in /var/lib/essaim-lxc /run/essaim-lxc /run/essaim /run/lxc /var/lib/lxcfs {LOCAL}; do
    mkdir -p $place "$1$place"; mount --bind "$1$place" $place
done
echo root:1879048192:268304384 >"$1/subid"
for file in /etc/subuid /etc/subgid; do [ ! -e $file ] || mount --bind "$1/subid" $file; done
ln -s "$2" /run/essaim/essaim.sock
mount -t sysfs sysfs /sys; mount --bind "$3" /sys/fs/cgroup
ip link add br0 type bridge; ip addr add 192.0.2.1/24 dev br0; ip link set br0 up"""
# As systemd does, it gives each connection a process and a cgroup, and reaps orphans.
LISTENER = """
import ctypes, os, signal, socket, sys, tempfile
ctypes.CDLL(None).prctl(36, 1)
signal.signal(signal.SIGCHLD, signal.SIG_IGN)
listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
listener.bind("/run/essaim-lxc/new.sock")
listener.listen()
os.rename("/run/essaim-lxc/new.sock", "/run/essaim-lxc/service.sock")
while True:
    connection = listener.accept()[0]
    if os.fork() == 0:
        signal.signal(signal.SIGCHLD, signal.SIG_DFL)
        unit = tempfile.mkdtemp(dir=sys.argv[2])
        os.chmod(unit, 0o755)
        with open(unit + "/cgroup.procs", "w") as procs:
            procs.write("0")
        os.dup2(connection.fileno(), 0)
        os.execv(sys.argv[1], [sys.argv[1], "serve"])
    connection.close()
"""


def cgroup_mount() -> str:
    for line in Path("/proc/self/mounts").read_text().splitlines():
        if line.split()[2] == "cgroup2":
            return line.split()[1]
    raise Skip("cgroup v2 is not mounted")


def possible() -> None:
    for tool in ("lxc-start", "mkfs.ext4", "ssh-keygen", "busybox"):
        if not shutil.which(tool):
            raise Skip(f"{tool} is not installed: tools/install-deps")
    if not os.path.exists("/dev/loop-control"):
        raise Skip("the kernel has no loop devices")
    if tuple(map(int, os.uname().release.split(".")[:2])) < (6, 1):
        raise Skip("containers need Linux 6.1")
    if subprocess.run(["unshare", "--user", "true"], capture_output=True).returncode != 0:
        raise Skip("the kernel allows no user namespaces")


@contextlib.contextmanager
def cgroup() -> Iterator[Path]:
    """A cgroup for all services of a case. They end with it."""
    possible()
    own = Path("/proc/self/cgroup").read_text().split("0::")[-1].strip()
    try:
        path = Path(tempfile.mkdtemp(prefix="essaim-test-", dir=cgroup_mount() + own))
    except OSError as reason:
        raise Skip(f"no cgroup can be made: {reason}") from None
    path.chmod(0o755)
    try:
        yield path
    finally:
        (path / "cgroup.kill").write_text("1")
        wait_for(lambda: "populated 0" in (path / "cgroup.events").read_text(), "the containers end")
        for folder, _, _ in os.walk(path, topdown=False):
            os.rmdir(folder)


class ContainerHost:
    """`holder` is a process in the host's mount namespace."""

    def __init__(self, node: Any, folder: str, group: Path, holder: int = 0) -> None:
        self.node, self.folder, self.group = node, Path(folder, f"containers{node.index}"), group / node.name
        self.watchdog = self.folder / "watchdog"
        (self.folder / "cgroup").mkdir(parents=True)
        self.group.mkdir()
        self.holder = holder or self.make_namespace()
        self.run("mount", "--bind", cgroup_mount(), str(self.folder / "cgroup"))
        self.run("sh", "-c", EQUIP, "sh", str(self.folder), node.socket, str(self.folder / "cgroup"))
        self.cgroup_inside = inside = f"/sys/fs/cgroup/{self.group.relative_to(cgroup_mount())}"
        with open(node.log, "a") as log:  # The case fails if a sanitizer reports there.
            self.listener = subprocess.Popen([*self.within(), sys.executable, "-S", "-c", LISTENER, DRIVER, inside],
                                             stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        wait_for(self.file("/run/essaim-lxc/service.sock").exists, "the service listens")

    def make_namespace(self) -> int:
        namespace = self.node.network.namespace(self.node.index)
        holder = subprocess.Popen(["unshare", "-m", "--propagation", "private", "sh", "-c", "echo; exec sleep inf"],
                                  stdout=subprocess.PIPE, preexec_fn=lambda: lab.enter_namespace(namespace))
        assert holder.stdout
        holder.stdout.readline()
        return holder.pid

    def within(self) -> list[str]:
        return ["nsenter", "-t", str(self.holder), "-m", "-n"]

    def run(self, *command: str) -> str:
        return str(lab.run(*self.within(), *command))

    def file(self, path: str) -> Path:
        """A path as this host sees it."""
        return Path(f"/proc/{self.holder}/root{path}")

    def processes(self) -> dict[int, str]:
        """The command lines of its services and containers."""
        found = {}
        for procs in self.group.rglob("cgroup.procs"):
            with contextlib.suppress(OSError):
                for pid in procs.read_text().split():
                    found[int(pid)] = Path(f"/proc/{pid}/cmdline").read_text().replace("\0", " ").strip()
        return found

    def supervisor(self) -> int:
        return int(next(pids for procs in self.group.glob("*/supervisor/cgroup.procs")
                        if (pids := procs.read_text().split()))[0])


def install_hand(folder: str) -> str:
    """Returns a hand with essaim-lxc beside it, whose watchdog is a file."""
    there = Path(folder, "hand")
    if not there.exists():
        there.mkdir()
        for name in ("essaim-files", "essaim-copy", "essaim-lvm", "essaim-kernel-log"):
            shutil.copy(Path(daemon.HAND).with_name(name), there)
        shutil.copy(daemon.HAND_HELD, there / "essaim-hand")
    shutil.copy(DRIVER, there / "essaim-lxc")
    return str(there / "essaim-hand")


class Site:
    """Two hosts without libvirt and a third voter, with the storages `vms`, which is shared, and `local`."""

    def __init__(self, clusters: list[Any], group: Path) -> None:
        self.c = new(clusters, 3)
        self.shared = Path(self.c.folder, "shared")
        self.shared.mkdir()
        hand = install_hand(self.c.folder)
        self.hosts = {i: ContainerHost(self.c[i], self.c.folder, group) for i in (1, 2)}
        for host in self.hosts.values():
            host.node.observes = True
            host.node.before = [*host.within(), *AS_IN_ITS_UNIT, "env", f"ESSAIM_HAND_WATCHDOG={host.watchdog}",
                                hand, "--"]
        self.c.start().form()
        wait_for(lambda: all(node.status().get("level", 0) >= 6 for node in self.c), "the level is 6")
        self.run("storage", "add", "vms", "--type", "dir", "--path", self.shared, "--shared", "--nodes", "n1,n2")
        self.run("storage", "add", "local", "--type", "dir", "--path", LOCAL, "--nodes", "n1,n2")
        for node in self.c:
            wait_for(lambda: self.is_ready(node), f"{node.name} sees the hosts and storages")

    def is_ready(self, node: Any) -> bool:
        states = [seen["state"] for storage in node.ask("storage list")["declared"] for seen in storage["seen"]]
        return states == ["fine"] * 4 and [n["libvirt"] for n in node.ask("vm list")["nodes"]].count("seen") == 2

    def run(self, *words: object, node: int = 3) -> str:
        return str(self.c.essaim(node, "--timeout", "50s", *words, as_json=False, timeout=200))

    def refused(self, *words: object, says: str, code: int = 1) -> None:
        talk = " ".join(self.c.refused(3, "--timeout", "50s", *words, code=code).split())
        expect(says in talk, f"{words} does not say '{says}': {talk}")

    def template(self, name: str, contents: bytes) -> str:
        (self.shared / name).write_bytes(contents)
        return f"vms/{name}"

    def create(self, name: str, template: str, *options: object, disk: str = "32M@vms") -> None:
        self.run("ct", "create", name, "--template", template, "--disk", disk, "--memory", "256M", "--node", "n1",
                 *options)
        self.becomes(name, {"n1": "off"})

    def start(self, name: str, node: int = 1, boots: int = 1) -> None:
        self.run("ct", "start", name)
        self.has_booted(name, node, boots)

    def has_booted(self, name: str, node: int, boots: int) -> None:
        """For the BusyBox guest."""
        self.becomes(name, {f"n{node}": "running"})
        wait_for(lambda: self.execute(name, "cat", "/boots").stdout == b"boot\n" * boots, f"boot {boots} of {name}")

    def command(self, name: str, *words: str, node: int = 3) -> list[str]:
        return [daemon.ESSAIM, "--socket", self.c[node].socket, "--timeout", "50s", "ct", "exec", name, "--", *words]

    def execute(self, name: str, *words: str, **options: Any) -> "subprocess.CompletedProcess[bytes]":
        options = options or {"input": b""}
        return subprocess.run(self.command(name, *words), capture_output=True, timeout=120, **options)

    def sh(self, name: str, script: str) -> str:
        done = self.execute(name, "sh", "-ec", script)
        expect(done.returncode == 0, f"in {name}: {done}")
        return done.stdout.decode().strip()

    def seen(self, name: str, viewer: int = 3) -> dict[str, str]:
        return {vm["node"]: vm["state"] for vm in self.c[viewer].ask("vm list")["vms"] if vm["name"] == name}

    def becomes(self, name: str, states: dict[str, str]) -> None:
        for node in self.c:
            wait_for(lambda: self.seen(name, node.index) == states, f"{node.name} sees '{name}' as {states}")

    def loops(self) -> list[str]:
        """The files of this case that a loop device has."""
        found = []
        for path in Path("/sys/block").glob("loop*/loop/backing_file"):
            with contextlib.suppress(OSError):
                found.append(path.read_text())
        return [name for name in found if self.c.folder in name]

    def is_clean(self) -> None:
        expect(not self.loops(), f"no loop device is left: {self.loops()}")
        for host in self.hosts.values():
            wait_for(lambda: not host.processes(), "no process is left")
            expect("/dev/loop" not in Path(f"/proc/{host.holder}/mounts").read_text(), "the host has no mount")


@contextlib.contextmanager
def site(clusters: list[Any]) -> Iterator[Site]:
    with cgroup() as group:
        yield Site(clusters, group)
