"""All that the walk needs from a cluster and its hosts. Another kind of storage needs only another `Site`."""
from dataclasses import dataclass
from typing import Any, Callable, Protocol

from stamps import Contents

MIRROR = "/dev/essaim/nas/"  # the volumes of `nas`, on a site that has it on DRBD


@dataclass(frozen=True)
class Image:
    """A file or logical volume."""
    identity: str  # It survives a rename, and is never reused.
    node: str  # Empty if all hosts see it.
    storage: str  # Empty outside of the declared storages.
    path: str
    contents: Contents
    format: str
    backing: str  # a path


class Cluster(Protocol):
    nodes: list[str]
    hosts: list[str]
    limit_s: int  # A cluster that needs longer for an operation or a report is stuck.
    poll_s: float

    def essaim(self, node: str, words: list[str]) -> tuple[int, str]:
        """Runs the command line with --json. Returns the exit code and the output."""

    def request(self, node: str, method: str, path: str, body: Any = None) -> tuple[int, Any]:
        """Calls the HTTP API. Returns the status and the decoded answer."""

    def crash(self, node: str) -> None:
        """Kills essaimd, starts it again, and waits until the cluster is whole."""


class Site(Cluster, Protocol):
    devices: list[str]  # the options that attach a mock device which each host has
    storages: dict[str, bool]  # whether each is shared
    folders: list[str]  # where images can be made without essaim
    inputs: str  # a folder that all hosts see, and that `images` does not list
    # Starts a cluster with the host n1, the local storage `ssd` and the same repository. None if the site cannot.
    second_cluster: Callable[[], "Site"] | None

    def run(self, node: str, *words: str) -> bool:
        """Runs a program on a host. Returns whether it succeeded."""

    def read(self, node: str, path: str) -> bytes:
        """A missing file is empty."""

    def write(self, node: str, path: str, data: bytes, offset: int = 0) -> None:
        """Creates the file and its folders if necessary, and does not truncate it."""

    def images(self) -> list[Image]:
        """Everything in the storages and in `folders`."""

    def identity(self, node: str, path: str) -> str:
        """Of the image to which that path leads on that host. Empty if there is none."""

    def second_path(self, path: str, kind: str) -> str:
        """Another path of the same image, through a `mount` or a `link`."""

    def definitions(self, node: str) -> list[tuple[str, str]]:
        """For each guest in libvirt, its XML and its status XML, which is empty if it is off."""

    def url(self, node: str, data: bytes) -> str:
        """An address from which that node can download the data."""

    def snapshots(self) -> set[str]:
        """The files in the repository's folder `snapshots`."""

    def dump(self, snapshot: str) -> bytes:
        """A tar of the snapshot's files, read without essaim. Empty if that fails."""


def sees_uplinks(site: Site) -> bool:
    code, output = site.essaim("", "network add dmz --on br0 --vlan 20 --dry-run".split())
    return code == 0 and "cannot run" not in output
