"""Devices and folders of the host, as packaged: host a has libvirt and an IOMMU, and host b has LXC and AppArmor."""
import re
from pathlib import Path
from typing import Any

import container_template
import containers_real
import drbd_tutorial
from case import case
from containers_real import await_boot, inside
from drbd_tutorial import VIRSH, essaim, form
from site_of import Site, expect, wait_for

NEEDS_WHOLE_IMAGE = True
EDU, BESIDE_CARD = "0000:00:10.0", "0000:00:11.0"
EDU_VERSION = "0x010000ed"  # its first register
HARDWARE = ("-device intel-iommu,intremap=on -device edu,addr=10.0 -device edu,addr=11.0,multifunction=on "
            "-device virtio-net-pci,addr=11.1,romfile=")


def refused(host: Any, words: str, says: str) -> None:
    status, said = host.try_(f"essaim {words} --timeout 120s", 300)
    expect(status == 1 and says in " ".join(said.split()), f"{words}: {said}")


def monitor(host: Any, command: str) -> str:
    return str(host.sh(f"{VIRSH} qemu-monitor-command web --hmp '{command}'", limit=120))


def pass_pci(site: Site) -> None:
    a = site["a"]
    a.sh("modprobe -a vfio_iommu_type1 vfio-pci && ip link set eth2 up", limit=120)
    essaim(site, "vm create web --memory 32M --disk 4M@fast --node a")
    a.sh("lvchange -an vg0/web", limit=120)
    for device, says in (("block/vda", "uses the disk /dev/vda"), ("net/eth0", "uses the network interface eth0"),
                         ("block/vdb", "the storage 'fast'")):
        address = re.findall(r"0000:00:..\.0", a.sh(f"readlink -f /sys/class/{device}"))[-1]
        refused(a, f"vm attach web --pci {address}", says)
    a.sh("lvchange -ay vg0/web", limit=120)
    refused(a, f"vm attach web --pci {BESIDE_CARD}", "also holds 0000:00:11.1")
    essaim(site, f"vm attach web --pci {EDU}")
    essaim(site, "vm start web")
    rows = {row["value"]: row for row in essaim(site, "node devices a")["devices"]}
    expect((rows[EDU]["driver"], rows[EDU]["guests"]) == ("vfio-pci", ["web"]), str(rows))
    bar = wait_for(lambda: re.search(r"1234:11e8.*?BAR0: 32 bit memory at (0x\w+)", monitor(a, "info pci"), re.S)[1]
                   .replace("0x" + "f" * 16, ""), "the firmware maps the device", 300, 3)
    expect(EDU_VERSION in monitor(a, f"xp /1wx {bar}"), "the guest's address space has the host's device")
    essaim(site, "vm stop web")
    expect(a.try_(f"test -e /sys/bus/pci/devices/{EDU}/driver")[0] == 1, "the host has it back")


def pass_folder(site: Site) -> None:
    b = site["b"]
    b.put("/root/debian-12.tar.zst", Path(container_template.debian()).read_bytes())
    b.sh("modprobe -a tun fuse && install -d -o 100000 -m 700 /home/files && chmod 700 /home", limit=120)
    essaim(site, "ct create mail --template /root/debian-12.tar.zst --disk 240M@fast --memory 128M --node b")
    refused(b, "vm attach mail --mount /var/lib:/mnt", "/var/lib/essaim")
    refused(b, "vm attach mail --device /dev/watchdog", "the host itself")
    for words in ("--mount /home/files:/srv/files", "--mount /home/files:/srv/seen:ro", "--device /dev/ttyS0"):
        essaim(site, f"vm attach mail {words}")
    essaim(site, "vm start mail")
    await_boot(site, "b")
    inside(site, "echo one >/srv/files/note; echo from the guest >/dev/ttyS0; true <>/dev/net/tun; "
                 "mount -i -t fuse -o fd=3,rootmode=40000,user_id=0,group_id=0 none /mnt 3<>/dev/fuse; "
                 "mount -o remount,bind,rw /srv/seen || true; ! rm /srv/seen/note")
    expect(b.sh("stat -c %u /home/files/note") == "100000\n" and "from the guest" in b.console(), b.console())


@case("host devices: a machine gets a PCI device, and a container folders, a serial port, TUN and FUSE", lasts=500)
def host_devices(new_site: Any) -> None:
    site = new_site(count=3, whole="ab", disk_mib=512)
    site["a"].more_devices = HARDWARE.split()
    site["a"].words += " intel_iommu=on iommu=pt"
    site["b"].words += " apparmor=1"
    site.boot()
    site.at_once(lambda host: (drbd_tutorial if host.name == "a" else containers_real).prepare(host), "ab")
    form(site)
    site.at_once(lambda host: (pass_pci if host.name == "a" else pass_folder)(site), "ab")
