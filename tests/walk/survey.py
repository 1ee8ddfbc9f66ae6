"""What is really there: images and definitions from the hosts, and records from the cluster."""
import io
import tarfile
from dataclasses import dataclass, field
from typing import Any, Iterator, NamedTuple
from xml.etree import ElementTree

import stamps
from access import MIRROR, Image, Site
from client import Client
from model import FIRST, NOBODY, SECOND

TPM_FILE = "/var/lib/libvirt/swtpm/{}/tpm2/tpm2-00.permall"
FIRMWARE_FILES = {"nvram": "nvram", "tpm/tpm2/tpm2-00.permall": "tpm"}
PIECE_BYTES = 4 * stamps.MIB
History = tuple[dict[int, tuple[str, str]], set[int]]  # Survey.history and Survey.partial


class Source(NamedTuple):
    identity: str
    path: str
    format: str
    private: bool  # It is neither a CD, nor read-only, nor shareable.


@dataclass
class Domain:
    uuid: str
    name: str
    node: str
    power: str
    description: str
    drives: dict[str, Source]
    firmware_paths: dict[str, str]
    firmware: dict[str, int]  # the stamps of "nvram" and "tpm"
    bridges: tuple[str, ...] = ()
    devices: frozenset[str] = frozenset()  # the IDs of its PCI and USB devices


class Kept(NamedTuple):
    operation: int
    owner: str
    path: str
    identity: str
    expires: bool


@dataclass
class Survey:
    images: dict[str, Image]
    bases: dict[str, str]  # the identity of each overlay's backing file
    domains: list[Domain]
    placed: dict[str, dict[str, Any]]  # the managed guests, by UUID
    volumes: dict[tuple[str, str], str]  # the identity for each node and STORAGE/NAME
    kept: list[Kept]
    backups: dict[str, dict[str, Any]]
    evacuated: set[str]
    history: dict[int, tuple[str, str]]  # for each operation, the ID of the state that it kept and the guest's UUID
    partial: set[int]  # the operations of the states that are not listed as whole
    networks: dict[str, str] = field(default_factory=dict)
    # The second cluster's disks and firmware, for each guest's UUID and name.
    drill: dict[tuple[str, str], dict[str, object]] = field(default_factory=dict)

    def volume_of(self, identity: str) -> str:
        return next((name for (_, name), other in self.volumes.items() if other == identity), "")

    def changes_since(self, old: "Survey") -> Iterator[str]:
        for name, after in vars(self).items():
            before = getattr(old, name)
            if isinstance(after, dict):
                yield from (f"{name}[{key}] was {before.get(key)}, and is {after.get(key)}"
                            for key in before | after if before.get(key) != after.get(key))
            elif before != after:
                yield f"{name} was {before}, and is {after}"


def owner_of(backup: dict[str, Any]) -> str:
    """Of a row in the first cluster's list."""
    return FIRST if backup["own"] else SECOND if backup["foreign"] else NOBODY


def attribute(element: ElementTree.Element, tag: str, name: str) -> str:
    return next((child.get(name, "") for child in element.findall(tag)), "")


def device_id(source: ElementTree.Element) -> str:
    if (address := source.find("address")) is not None:
        return "{domain}:{bus}:{slot}.{function}".format(**address.attrib).replace("0x", "")
    return ":".join(attribute(source, tag, "id").removeprefix("0x") for tag in ("vendor", "product"))


def read_domain(site: Site, node: str, definition: str, status: str) -> Domain:
    root = ElementTree.fromstring(definition)
    uuid, drives = root.findtext("uuid", ""), {}
    for disk in root.findall("devices/disk"):
        path = attribute(disk, "source", "file") or attribute(disk, "source", "dev")
        if attribute(disk, "source", "protocol") == "rbd":
            path = f"rbd:{attribute(disk, 'source', 'name')}"
        private = disk.find("readonly") is None and disk.find("shareable") is None
        drives[attribute(disk, "target", "dev")] = Source(site.identity(node, path), path,
                                                          attribute(disk, "driver", "type"), private)
    paths = {"nvram": nvram.text for nvram in root.findall("os/nvram") if nvram.text}
    paths |= {"tpm": TPM_FILE.format(uuid) for _ in root.findall("devices/tpm")}
    return Domain(uuid, root.findtext("name", ""), node,
                  ElementTree.fromstring(status).attrib["state"] if status else "off",
                  root.findtext("description", ""), drives, paths,
                  {kind: stamps.find(stamps.STAMP, site.read(node, path)) for kind, path in paths.items()},
                  tuple(attribute(card, "source", "bridge") for card in root.findall("devices/interface")),
                  frozenset(map(device_id, root.findall("devices/hostdev/source"))))


def files_in(archive: bytes) -> dict[str, bytes]:
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        return {member.name.lstrip("/"): file.read() for member in tar if (file := tar.extractfile(member))}


def saved_contents(archive: bytes) -> dict[str, object]:
    """Reads a backup without essaim, as docs/backup.md and docs/incremental-backups.md describe."""
    if not archive:
        return {}
    pieces = files_in(archive)
    files = files_in(pieces.pop("machine.tar"))
    for path, data in sorted(pieces.items()):
        target, _, number = path.split("/")
        files[f"{target}.raw"] = files.get(f"{target}.raw", b"").ljust(int(number) * PIECE_BYTES, b"\0") + data
    disks = {name.removesuffix(".raw"): stamps.contents(data) for name, data in files.items() if name.endswith(".raw")}
    firmware = {kind: stamps.find(stamps.STAMP, files[name]) for name, kind in FIRMWARE_FILES.items() if name in files}
    return {**disks, **firmware}


class Surveyor:
    def __init__(self, site: Site) -> None:
        self.client, self.site = Client(site), site
        self.with_history: set[str] = set()
        self.history: History = {}, set()
        self.history_inputs: object = None
        self.snapshots: set[str] = set()
        self.backups: dict[str, dict[str, Any]] = {}

    def domains(self) -> list[Domain]:
        return [read_domain(self.site, node, *texts) for node in self.site.hosts
                for texts in self.site.definitions(node)]

    def is_idle(self) -> bool:
        statuses = [self.client.get("status", node) for node in self.site.nodes]
        caught_up = min(status["applied"] for status in statuses) >= max(status["commit"] for status in statuses)
        return caught_up and not self.client.get("operations")

    def reports_are_current(self) -> bool:
        real = {(domain.uuid, domain.name, domain.node, domain.power, *sorted(domain.drives))
                for domain in self.domains()}
        lists = [self.client.get("vms", node) for node in self.site.nodes]
        views = [{(vm["uuid"], vm["name"], vm["node"], vm["state"], *sorted(disk["target"] for disk in vm["disks"])):
                  vm["disks"] for vm in listed["vms"] if vm["state"] != "missing"} for listed in lists]
        if any(vm.get("edited") for listed in lists for vm in listed["vms"]):
            return False
        return all(set(view) == real and view == views[0] for view in views) and \
            all(host["libvirt"] == "seen" for listed in lists for host in listed["nodes"])

    def state_volumes_exist(self) -> bool:
        """A host asks for one only after the command has ended. Half made, it would look like a stray volume."""
        wanting = [domain for domain in self.domains() if domain.firmware_paths
                   and any(drive.path.startswith((MIRROR, "/dev/drbd")) for drive in domain.drives.values())]
        placed = {(vm["uuid"], vm["placed"]) for vm in self.client.get("vms")["vms"] if vm["managed"]}
        return all(self.site.identity(domain.node, f"{MIRROR}state-{domain.uuid}")
                   for domain in wanting if (domain.uuid, domain.node) in placed)

    def settle(self) -> None:
        """Late reports would make a script's result depend on the speed of the machine."""
        self.client.wait_until(self.reports_are_current, "all nodes list the guests as libvirt has them")
        self.client.wait_until(self.state_volumes_exist, "each machine on DRBD with UEFI or a TPM has a state volume")
        self.client.wait_until(self.is_idle, "no operation is open")
        self.history_inputs = None

    def list_backups(self) -> dict[str, dict[str, Any]]:
        """A backup is read once, and again after each removal."""
        if (snapshots := self.site.snapshots()) != self.snapshots:
            known = self.backups if self.snapshots <= snapshots else {}
            self.snapshots, self.backups = snapshots, {}
            for row in reversed(self.client.get("backups")["backups"]):
                self.backups[row["id"]] = known.get(row["id"]) or \
                    row | {"contents": saved_contents(self.site.dump(row["data"]))}
        return self.backups

    def list_kept(self, volumes: dict[tuple[str, str], str]) -> list[Kept]:
        def identity(node: str, path: str) -> str:
            if path.startswith(("/", "rbd:")):
                return self.site.identity(node, path)
            return volumes.get((node, path)) or volumes.get(("", path), "")
        return [Kept(row["operation"], row["owner"], row["path"], identity(row["node"], row["path"]), row["expires"])
                for row in self.client.get("kept-disks")["kept"]]

    def list_history(self, managed: set[str]) -> History:
        states = [(state, uuid) for uuid in sorted(managed | self.with_history) for state in self.client.history(uuid)]
        self.with_history = managed | {uuid for _, uuid in states}
        return ({state["operation"]: (state["id"], uuid) for state, uuid in states},
                {state["operation"] for state, _ in states if not state["whole"]})

    def cached_history(self, managed: set[str], images: dict[str, Image]) -> History:
        """It is slow to list. So between two commands it is listed again only if the ledger or the images changed."""
        inputs = self.client.get("status")["applied"], {key: image.path for key, image in images.items()}
        if inputs != self.history_inputs:
            self.history, self.history_inputs = self.list_history(managed), inputs
        return self.history

    def survey(self) -> Survey:
        images = {image.identity: image for image in self.site.images()}
        bases = {key: self.site.identity(image.node, image.backing) for key, image in images.items() if image.backing}
        placed = {vm["uuid"]: {key: vm[key] for key in ("name", "placed", "home", "tags", "template")}
                  for vm in self.client.get("vms")["vms"] if vm["managed"]}
        volumes = {}
        for volume in self.client.get("volumes")["recorded"]:
            node = "" if self.site.storages[volume["storage"]] else volume["node"]
            volumes[node, f"{volume['storage']}/{volume['name']}"] = self.site.identity(node, volume["path"])
        evacuated = {member["name"] for member in self.client.get("members") if member.get("mark")}
        return Survey(images, bases, self.domains(), placed, volumes, self.list_kept(volumes), self.list_backups(),
                      evacuated, *self.cached_history(set(placed), images),
                      {row["name"]: row["bridge"] for row in self.client.get("networks")["networks"]})
