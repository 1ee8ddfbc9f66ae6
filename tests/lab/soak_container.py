"""The soak test's cluster with a container as its guest. The hosts have both drivers."""
import subprocess
import tempfile
from pathlib import Path

import container_template
import packages
import soak_guest
from machine import Machine
from soak_site import SoakSite

NETWORK_FILES = {"11-soak.netdev": "[NetDev]\nName=br0\nKind=bridge\n",
                 "11-soak-bridge.network": "[Match]\nName=br0\n[Network]\nLinkLocalAddressing=no\n",  # brings it up
                 "11-soak.network": "[Match]\nName=eth2\n[Network]\nBridge=br0\n"}


def template() -> bytes:
    with tempfile.TemporaryDirectory() as folder:
        init = Path(folder, "init")
        subprocess.run(["cc", "-static", "-Os", "-s", "-o", init, Path(__file__).with_suffix(".c")], check=True)
        return container_template.archive(*((name, "") for name in ("sbin", "etc", "proc", "sys", "dev")),
                                          ("sbin/init", init.read_bytes()), ("records", b""))


class ContainerSite(SoakSite):
    records_are_in_a_file = True

    def install_host(self, host: Machine) -> None:
        for name, text in NETWORK_FILES.items():
            host.put(f"/etc/systemd/network/{name}", text)
        super().install_host(host)
        packages.install(host, "essaim-lxc")
        host.sh("systemctl restart essaimd", limit=120)

    def create_guest(self) -> None:
        self["a"].put("/root/web.tar.gz", template())
        self.essaim("a", f"ct create web --template /root/web.tar.gz --disk {soak_guest.VOLUME_MIB}M@mirror "
                    "--memory 64M --bridge br0 --node a --timeout 200s", limit=300)
        for words in ("vm set web --ha restart", "vm start web"):
            self.order(words)
