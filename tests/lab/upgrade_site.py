"""The soak test's cluster with the packages of release 0.2.0, and the upgrade of one of its nodes."""
from pathlib import Path

import packages
import release
from machine import Machine
from site_of import expect, wait_for
from soak_site import WITNESS, SoakSite

PACKAGES = ("essaim", "essaim-virt", "essaim-lxc")
STOP_WITNESS = "pid=$(cat /run/essaimd.pid); kill $pid; while [ -e /proc/$pid/exe ]; do sleep 0.2; done"


class ReleasedSite(SoakSite):
    level = 6
    disk_mib = 400

    def __init__(self, build: str) -> None:
        super().__init__(build)
        for machine in self:
            machine.release = release.COMMITS[self.level]
            machine.words += " apparmor=1" * machine.whole
        for commit in (None, release.COMMITS[self.level]):  # A build beside running hosts would trip their watchdogs.
            packages.built("essaim", commit)
        release.previous(self.level)

    def install_host(self, host: Machine) -> None:
        super().install_host(host)
        packages.install(host, "essaim-lxc")
        host.sh("systemctl restart essaimd", limit=120)

    def start_daemon(self, name: str) -> None:
        """The witness has no package manager. The released programs are mounted over its own."""
        if name == WITNESS and self[name].release:
            for path in map(Path, release.previous(self.level)):
                self[name].put(f"/root/{path.name}", path.read_bytes())
                self[name].sh(f"chmod +x /root/{path.name}; mount --bind /root/{path.name} /usr/sbin/{path.name}")
        super().start_daemon(name)

    def install_packages(self, name: str, *chosen: str) -> None:
        for package in chosen:
            self[name].put(f"/root/new/{package}.deb", packages.built(package))
        self[name].sh("DEBIAN_FRONTEND=noninteractive dpkg -i /root/new/*.deb && rm /root/new/* && sync", limit=600)

    def upgrade(self, name: str) -> None:
        old = self.status(name)["version"]
        self[name].release = None
        if name == WITNESS:
            self[name].sh(f"{STOP_WITNESS}; umount -l /usr/sbin/essaimd /usr/sbin/essaim")
            self.start_daemon(name)
        else:
            self.install_packages(name, *PACKAGES)
        wait_for(self.whole, f"{name} is back", step=2)
        expect(self.status(name)["version"] != old, f"{name} no longer runs {old}")
