"""The site on the hosts of tests/lab/walk_hosts.py: `ssd` is a thin pool or ZFS, and `nas` is DRBD on it, or NFS."""
import base64
import hashlib
import json
import re
import shlex
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from access import MIRROR, Image, sees_uplinks
from cluster import expect, wait_for
from lab_probe import REPLICATED_SNAPSHOT
from pool_hosts import ZVOLS
from probe_port import ProbePort
from walk_hosts import COMMON, NAS_FOLDER, NODES, probe_socket

HERE = Path(__file__).parent
REPOSITORY = json.loads((HERE / "repository.json").read_text())
PROBE, VAULT = "/run/walk", f"{COMMON}/vault"
# A daemon creates these in the background, for UEFI variables and TPM state. The model has no rule for them.
STATE_VOLUME = MIRROR + r"state-[-0-9a-f]{36}.*"
LIMIT_S = 600


class LabSite:
    nodes = hosts = list(NODES)
    limit_s, poll_s = LIMIT_S, 0.5
    storages = {"ssd": False, "nas": True}
    folders = ["/srv/local", f"{COMMON}/undeclared"]
    inputs = f"{COMMON}/inputs"
    devices: list[str] = []
    second_cluster = None
    pool = "/dev/vg0/"

    def __init__(self, machines: Any) -> None:
        self.machines = machines
        self.identities: dict[tuple[str, str], str] = {}  # as of the last call of `images`
        self.ports = {node: ProbePort(probe_socket(self.host(node))) for node in self.hosts}
        machines.at_once(self.prepare)
        self.add_repository()
        self.wait_until_whole()
        wait_for(lambda: sees_uplinks(self), "the hosts report their bridge", LIMIT_S, 1)

    def prepare(self, host: Any) -> None:
        for name in ("lab_probe.py", "stamps.py"):
            host.put(f"{PROBE}/{name}", (HERE / name).read_bytes())
        host.sh(f"systemd-run -u walk-probe python3 {PROBE}/lab_probe.py")
        host.sh("ip link add br0 up type bridge")
        for path in (*self.folders, NAS_FOLDER):
            host.sh(f"mkdir -p {path} {path}-mount; mount --bind {path} {path}-mount && ln -sfn {path} {path}-link")

    def add_repository(self) -> None:
        self.host("").sh(f"mkdir -p {VAULT} && cd {VAULT} && mkdir -p data index keys locks snapshots")
        key = json.dumps(REPOSITORY["key"]).encode()
        self.write("", f"{VAULT}/keys/{hashlib.sha256(key).hexdigest()}", key)
        self.write("", f"{VAULT}/config", base64.b64decode(REPOSITORY["config"]))
        self.write("", f"{COMMON}/password", REPOSITORY["password"].encode())
        code, output = self.essaim("", ["repository", "add", "vault", VAULT, "--password-file", f"{COMMON}/password"])
        expect(code == 0, f"the repository is added: {output}")

    def sees_storages(self, node: str) -> bool:
        declared = self.machines.essaim(NODES[node], "storage list", check=False).get("declared", [])
        states = [seen["state"] for storage in declared for seen in storage["seen"]]
        return states == ["fine"] * len(self.storages) * len(self.hosts)

    def wait_until_whole(self) -> None:
        wait_for(lambda: self.machines.whole() and all(map(self.sees_storages, self.nodes)),
                 "all nodes see a master and the storages", LIMIT_S, 1)

    def host(self, node: str) -> Any:
        return self.machines[NODES[node or self.hosts[0]]]

    def call(self, node: str, function: str, *arguments: Any) -> Any:
        """Calls a function of lab_probe.py."""
        return self.ports[node or self.hosts[0]].call(function, arguments, LIMIT_S)

    def essaim(self, node: str, words: list[str]) -> tuple[int, str]:
        script = f'out=$(essaim --json --timeout 5m {shlex.join(words)}); code=$?; printf "\\0%s" "$out"; exit $code'
        code, output = self.host(node).try_(script, LIMIT_S)
        errors, ended, result = output.partition("\0")
        expect(ended, f"essaim {shlex.join(words)} ends: {errors}")
        return code, result or errors

    def request(self, node: str, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        status, text = self.call(node, "request", method, path, body)
        answer = json.loads(text or "{}")
        if (method, path, status) == ("GET", "/v1/volumes", 200):
            answer["recorded"] = [row for row in answer["recorded"] if not re.fullmatch(STATE_VOLUME, row["path"])]
        return status, answer

    def crash(self, node: str) -> None:
        self.host(node).sh("systemctl kill -s KILL --kill-who=main essaimd && systemctl restart essaimd", LIMIT_S)
        self.wait_until_whole()

    def run(self, node: str, *words: str) -> bool:
        if words[0] == "rm" and words[1].startswith("/dev/"):  # The walk does not take DRBD resources apart.
            return words[1].startswith(self.pool) and not REPLICATED_SNAPSHOT.search(words[1]) and \
                self.remove_volume(node, words[1])
        return self.host(node).try_(shlex.join(words), LIMIT_S)[0] == 0

    def remove_volume(self, node: str, path: str) -> bool:
        return self.run(node, "lvremove", "-y", path)

    def read(self, node: str, path: str) -> bytes:
        return self.call(node, "read", path)

    def write(self, node: str, path: str, data: bytes, offset: int = 0) -> None:
        """The last host is the NFS client. It keeps its cache of a file that a guest has open, so it writes."""
        hosts = [node] if node else self.hosts[::-1]
        expect(any(self.call(host, "write", path, data, offset) for host in hosts), f"{path} is written")

    def images_on(self, node: str) -> dict[str, Any]:
        """Only the NFS server reads the common folders. They are the same files on the client, and slow there."""
        folders = [folder for folder in (MIRROR, NAS_FOLDER, *self.folders)
                   if node == self.hosts[0] or not folder.startswith(COMMON)]
        return self.call(node, "images", folders, STATE_VOLUME)

    def images(self) -> list[Image]:
        found = self.machines.at_once(lambda host: self.images_on(f"n{host.number}"))
        images, self.identities = {}, {}
        for node, name in NODES.items():
            for path, (identity, *details) in found[name].items():
                mirrored = path.startswith(MIRROR) or REPLICATED_SNAPSHOT.search(path)
                holder = "" if mirrored or path.startswith(COMMON) else node
                first, second = (rows.get(path) for rows in found.values())
                expect(not mirrored or first == second, f"both hosts have the same {path}: {first}, {second}")
                on_nas = mirrored or path.startswith(NAS_FOLDER)
                storage = "nas" if on_nas else "ssd" if path.startswith(self.pool) else ""
                images[holder, path] = Image(identity, holder, storage, path, *details)
                for reader in [holder] if holder else ["", *self.hosts]:
                    self.identities[reader, path] = identity
        return list(images.values())

    def identity(self, node: str, path: str) -> str:
        return self.identities.get((node, path)) or self.call(node, "identity", path)

    def second_path(self, path: str, kind: str) -> str:
        folder, _, name = path.rpartition("/")
        if path.startswith(MIRROR):
            return self.host("").sh(f"realpath {path}").strip()
        if path.startswith(self.pool):
            return ("/dev/mapper/vg0-" if kind == "mount" else "/dev/disk/by-id/dm-name-vg0-") + name.replace("-", "--")
        return f"{folder}-{kind}/{name}"

    def definitions(self, node: str) -> list[tuple[str, str]]:
        return self.call(node, "definitions")

    def url(self, node: str, data: bytes) -> str:
        self.host(node).put(f"{PROBE}/file", data)
        return "http://127.0.0.1:8080/file"

    def snapshots(self) -> set[str]:
        return set(self.host("").sh(f"ls {VAULT}/snapshots").split())

    def dump(self, snapshot: str) -> bytes:
        """restic is much faster outside the emulator."""
        archive = self.call("", "run", "tar", "-cC", COMMON, "vault", "password")
        with tempfile.TemporaryDirectory() as folder:
            subprocess.run(["tar", "-x"], input=archive, cwd=folder, check=True)
            done = subprocess.run(["restic", "--no-cache", "--no-lock", "-r", "vault", "-p", "password", "dump",
                                   snapshot, "/"], cwd=folder, stdout=subprocess.PIPE, timeout=LIMIT_S)
        return b"" if done.returncode else done.stdout


class ZfsLabSite(LabSite):
    pool = f"{ZVOLS}/"

    def remove_volume(self, node: str, path: str) -> bool:
        """This fails for a zvol that has clones."""
        return self.run(node, "zfs", "destroy", path.removeprefix("/dev/zvol/"))

    def second_path(self, path: str, kind: str) -> str:
        """The number in /dev/zdN can change, so nobody writes it into a definition."""
        return path if path.startswith(self.pool) else super().second_path(path, kind)
