"""A real Debian finds its network card after an import."""
import subprocess
import sys
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import cloud_image
from case import case
from cluster import wait_for
from everyday_site import run, xml
from import_files import write
from importing import HERE, import_site
from vm_needs import xml_file

CONFIGURATION = """name: debian
memory: 512
net0: virtio=02:00:00:00:01:04,bridge=vmbr0
ostype: l26
rng0: source=/dev/urandom
virtio0: local:104/vm-104-disk-0.raw
"""
NETWORK = "[Match]\nName=ens18\n[Network]\nAddress=192.0.2.10/24\n"
ANSWERS = "import errno, socket; s = socket.socket(); s.settimeout(5); " \
          "raise SystemExit(s.connect_ex(('192.0.2.10', 9)) != errno.ECONNREFUSED)"


@case("import: a Debian whose network is configured for ens18 answers at its address", lasts=150, long=True)
def finds_its_card(clusters: list[Any]) -> None:
    image = cloud_image.folder()
    s, old = import_site(clusters)
    in_host, disk = ("nsenter", "-t", str(s.h[1].holder.pid), "-n"), old / "vm-104-disk-0.raw"
    s.run(1, *in_host, "sh", "-c", "ip address add 192.0.2.1/24 dev br0 && ip link set br0 up")
    network = write(old / "old.network", NETWORK)
    network.chmod(0o644)
    subprocess.run(["cp", "--sparse=always", f"{image}/root.raw", disk], check=True)
    subprocess.run(["debugfs", "-w", "-f", "-", disk], check=True, capture_output=True, text=True,
                   input=f"cd /etc/systemd/network\nwrite {network} old.network\n")
    run(s, "vm", "import", write(old / "104.conf", CONFIGURATION), *HERE, "--bridge", "br0")

    # The image has no boot loader. The devices stay as they were imported.
    root = xml(s, "debian")
    command = "root=/dev/vda console=ttyS0 cloud-init=disabled systemd.default_device_timeout_sec=600"
    for name, text in (("kernel", f"{image}/vmlinuz"), ("initrd", f"{image}/initrd.img"), ("cmdline", command)):
        ElementTree.SubElement(root.findall("os")[0], name).text = text
    ElementTree.SubElement(root.findall("devices/serial")[0], "log", file=f"{s.c.folder}/console.log")
    s.h[1].virsh("define", xml_file(s.h, ElementTree.tostring(root, "unicode")))
    run(s, "vm", "start", "debian")
    try:
        wait_for(lambda: subprocess.call([*in_host, sys.executable, "-Sc", ANSWERS]) == 0, "the guest answers", 480, 3)
    except Exception:
        print(Path(s.c.folder, "console.log").read_text(errors="replace")[-6000:])
        raise
