"""The site on folders: two hosts with libvirt and a third voter, in the namespaces of tests/net."""
import http.client
import itertools
import json
import os
import shutil
import socket
import subprocess
from pathlib import Path
from typing import Any, Callable

import daemon
import hosts
import lab
import stamps
from access import Image, Site, sees_uplinks
from cluster import wait_for
from everyday_site import FileServer
from reflinks import mount_xfs
from restic_key import cheap_repository

LOCAL = "/var/cache/libvirt"  # Each host has its own.
COMMON = "/run/walk"  # All hosts see it. The path is constant, so that scripts can name it.
STORAGES = {"ssd": f"{LOCAL}/ssd", "hdd": f"{LOCAL}/hdd", "nas": f"{COMMON}/nas"}
FOLDERS = STORAGES | {"": f"{COMMON}/undeclared"}
VAULT = Path(COMMON, "vault")
IDENTITY = "trusted.walk"
LIMIT_S = 180
PCI, USB = "00aa:01:00.0", "fffe:0001"
MOCK_DEVICES = f"""mount -t tmpfs tmpfs /sys/bus; mkdir -p /sys/bus/usb/devices/1-1; cd /sys/bus/usb/devices/1-1
echo {USB[:4]} >idVendor; echo {USB[5:]} >idProduct; echo $0 >serial
mkdir -p /sys/bus/pci/devices/{PCI}/iommu_group/devices; cd /sys/bus/pci/devices/{PCI}
echo 0x1234 >vendor; echo 0x11e8 >device; echo pci >subsystem; ln -s $PWD iommu_group/devices"""


class Daemons:
    nodes = ["n1", "n2", "n3"]
    hosts = ["n1", "n2"]
    limit_s, poll_s = 60, 0.02

    def __init__(self, cluster: Any) -> None:
        self.c = cluster

    def index(self, node: str) -> int:
        return self.nodes.index(node or self.hosts[0]) + 1

    def essaim(self, node: str, words: list[str]) -> tuple[int, str]:
        done = self.c.essaim(self.index(node), "--timeout", "50s", *words, check=False, timeout=LIMIT_S)
        return done.returncode, done.stdout or done.stderr

    def request(self, node: str, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        connection = http.client.HTTPConnection("localhost")
        with socket.socket(socket.AF_UNIX) as connection.sock:
            connection.sock.settimeout(LIMIT_S)
            connection.sock.connect(self.c[self.index(node)].socket)
            connection.request(method, path, json.dumps(body) if body else None)
            response = connection.getresponse()
            return response.status, json.loads(response.read() or "{}")

    def crash(self, node: str) -> None:
        self.c[self.index(node)].crash()
        self.c[self.index(node)].start()
        self.c.wait_out_quarantine()


class FolderSite(Daemons):
    devices = [f"--pci {PCI}", f"--usb {USB}"]
    storages = {name: path.startswith(COMMON) for name, path in STORAGES.items()}
    folders = list(FOLDERS.values())
    inputs = f"{COMMON}/inputs"

    def __init__(self, clusters: list[Any]) -> None:
        os.mkdir(COMMON)
        mount_xfs(COMMON, mib=4096)
        Path(COMMON, "password").write_text(cheap_repository(VAULT))
        hosts.RUN_IN_MEMORY = True
        self.second_cluster: Callable[[], Site] | None = lambda: SecondCluster(clusters)
        self.start(clusters)

    def start(self, clusters: list[Any], network: lab.Island | None = None) -> None:
        self.machines = hosts.Hosts(clusters, len(self.nodes), len(self.hosts), emulated=True, apart=True,
                                    network=network)
        self.c = self.machines.c
        self.serials = itertools.count(1)
        self.servers: dict[str, FileServer] = {}
        self.known: dict[tuple[object, ...], Image] = {}
        self.install_helpers()
        for node in self.hosts:
            holder = self.machines[self.index(node)].holder.pid
            self.run(node, *f"nsenter -t {holder} -n ip link add br0 up type bridge".split())
            self.run(node, "sh", "-ec", MOCK_DEVICES, node)
        self.add_storages()
        self.add_repository()
        wait_for(lambda: all(map(self.sees_storages, self.c)), "all nodes see the storages")
        wait_for(lambda: sees_uplinks(self), "the hosts report their bridge", step=0.5)

    def install_helpers(self) -> None:
        for helper in Path(daemon.HAND).parent.glob("essaim-*"):
            target = Path(self.machines[1].hand).with_name(helper.name)
            if helper.is_file() and not target.exists() and "lxc" not in helper.name:
                shutil.copy(helper, target)

    def add_storages(self) -> None:
        for node, folder in itertools.product(self.hosts, self.folders):
            self.run(node, "sh", "-c", 'mkdir -p $0 $0-mount; mount --bind $0 $0-mount; ln -sfnr $0 $0-link', folder)
        for name, shared in self.storages.items():
            self.add_storage(name, shared)

    def add_storage(self, name: str, shared: bool) -> None:
        self.c.essaim(1, "storage", "add", name, "--type", "dir", "--path", STORAGES[name],
                      "--nodes", ",".join(self.hosts), *["--shared"] * shared, as_json=False)

    def sees_storages(self, node: daemon.Daemon) -> bool:
        states = [seen["state"] for storage in node.ask("storage list")["declared"] for seen in storage["seen"]]
        return states == ["fine"] * len(self.storages) * len(self.hosts)

    def add_repository(self) -> None:
        self.c.essaim(1, "repository", "add", "vault", VAULT, "--password-file", f"{COMMON}/password", as_json=False)

    def file(self, node: str, path: str) -> Path:
        return Path(f"/proc/{self.machines[self.index(node)].holder.pid}/root{path}")

    def crash(self, node: str) -> None:
        super().crash(node)
        wait_for(lambda: all(map(self.sees_storages, self.c)), "all nodes see the storages")

    def run(self, node: str, *words: str) -> bool:
        command = [*self.machines[self.index(node)].within(), *words]
        return subprocess.run(command, stdout=subprocess.DEVNULL, timeout=LIMIT_S).returncode == 0

    def read(self, node: str, path: str) -> bytes:
        try:
            return self.file(node, path).read_bytes()
        except FileNotFoundError:
            return b""

    def write(self, node: str, path: str, data: bytes, offset: int = 0) -> None:
        file = self.file(node, path)
        file.parent.mkdir(parents=True, exist_ok=True)
        with open(os.open(file, os.O_WRONLY | os.O_CREAT, 0o600), "wb") as out:
            out.seek(offset)
            out.write(data)
        self.known = {key: image for key, image in self.known.items() if image.path != path}

    def images(self) -> list[Image]:
        return [self.image(node, storage, f"{folder}/{name}") for storage, folder in FOLDERS.items()
                for node in ([""] if folder.startswith(COMMON) else self.hosts)
                for name in sorted(os.listdir(self.file(node, folder)))
                if name != ".essaim-storage"]

    def image(self, node: str, storage: str, path: str) -> Image:
        identity = self.identity(node, path)
        key = identity, path, self.file(node, path).stat().st_ctime_ns
        if key not in self.known:
            data = self.read(node, path)
            self.known[key] = Image(identity, node, storage, path, stamps.contents(data),
                                    "qcow2" if stamps.is_qcow2(data) else "raw", stamps.backing_path(data))
        return self.known[key]

    def identity(self, node: str, path: str) -> str:
        file = self.file(node, path)
        if not file.is_file():
            return ""
        if IDENTITY not in os.listxattr(file):  # File systems reuse inode numbers.
            os.setxattr(file, IDENTITY, b"%d" % next(self.serials))
        return f"{file.stat().st_ino}-{os.getxattr(file, IDENTITY).decode()}"

    def second_path(self, path: str, kind: str) -> str:
        return f"{os.path.dirname(path)}-{kind}/{os.path.basename(path)}"

    def definitions(self, node: str) -> list[tuple[str, str]]:
        return [(definition.decode(), self.read(node, f"/run/libvirt/qemu/{file.name}").decode())
                for file in sorted(self.file(node, "/etc/libvirt/qemu").glob("*.xml"))
                if (definition := self.read(node, f"/etc/libvirt/qemu/{file.name}"))]

    def url(self, node: str, data: bytes) -> str:
        if node not in self.servers:
            self.servers[node] = FileServer(self, self.index(node), data)
        self.servers[node].data = data
        return f"{self.servers[node].url}/file"

    def snapshots(self) -> set[str]:
        return set(os.listdir(VAULT / "snapshots"))

    def dump(self, snapshot: str) -> bytes:
        done = subprocess.run(["restic", "--no-cache", "--no-lock", "-r", VAULT, "-p", f"{COMMON}/password",
                               "dump", snapshot, "/"], stdout=subprocess.PIPE, timeout=LIMIT_S)
        return b"" if done.returncode else done.stdout


class SecondCluster(FolderSite):
    """Its host and its storage have the same names and paths as in the first cluster, but other contents."""
    nodes = hosts = ["n1"]
    storages = {"ssd": False}
    folders = [STORAGES["ssd"]]

    def __init__(self, clusters: list[Any]) -> None:
        self.second_cluster = None
        self.start(clusters, lab.Island("second"))
