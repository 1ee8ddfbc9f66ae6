"""PCI and USB devices in real libvirt's definitions. The host's sysfs is a mock; tests/lab has a real IOMMU."""
import fcntl
import os
from pathlib import Path
from typing import Any

from case import case
from cluster import expect
from everyday_site import refused, run, shown, site, xml
from migration_site import FOLDER, Site

GPU, AUDIO, CARD, BESIDE_CARD, ADAPTER, UNGROUPED = (
    f"00aa:{address}" for address in ("01:00.0", "01:00.1", "02:00.0", "02:00.1", "03:00.0", "04:00.0"))


class Sysfs:
    def __init__(self, s: Site) -> None:
        self.s = s
        for folder in ("bus", "class/block", "class/net"):
            s.run(1, "mount", "-t", "tmpfs", "tmpfs", f"/sys/{folder}")

    def file(self, path: str) -> Path:
        found = Path(self.s.file(1, path if path[0] == "/" else f"/sys/bus/tree/{path}"))
        found.parent.mkdir(parents=True, exist_ok=True)
        return found

    def add(self, path: str, listing: str, **attributes: str) -> None:
        for name, value in attributes.items():
            self.file(f"{path}/{name}").write_text(value + "\n")
        self.file(f"/sys/{listing}/{os.path.basename(path)}").symlink_to(f"/sys/bus/tree/{path}")

    def pci(self, address: str, group: int) -> None:
        self.add(address, "bus/pci/devices", vendor="0x1234", device="0x11e8", subsystem="pci", driver="host")
        if group:
            self.add(address, f"bus/groups/{group}/devices")
            self.file(f"{address}/iommu_group").symlink_to(f"/sys/bus/groups/{group}")


def make_hardware(s: Site) -> Sysfs:
    sysfs = Sysfs(s)
    for address, group in ((GPU, 1), (AUDIO, 1), (CARD, 2), (BESIDE_CARD, 2), (ADAPTER, 3), (UNGROUPED, 0)):
        sysfs.pci(address, group)
    sysfs.add(f"{CARD}/net/eno1", "class/net", flags="0x1003")
    for port, product in (("1-1", "0001"), ("1-2", "0002"), ("1-3", "0002")):
        sysfs.add(port, "bus/usb/devices", idVendor="fffe", idProduct=product, serial="A", product="Key\033[0m")
    return sysfs


def refuses_used_disks(s: Site, sysfs: Sysfs) -> None:
    s.run(1, "truncate", "-s", "1M", f"{FOLDER}/platter")
    disk = s.run(1, "losetup", "--find", "--show", f"{FOLDER}/platter").strip()
    with open(disk, "rb") as holder:
        s.run(1, "losetup", "--detach", disk)  # It goes when it is closed.
        sysfs.add(f"{ADAPTER}/block/{os.path.basename(disk)}", "class/block", size="2048")
        run(s, "vm", "attach", "web", "--pci", ADAPTER, "--dry-run")
        with open(os.open(disk, os.O_RDONLY | os.O_EXCL)):
            refused(s, "vm", "attach", "web", "--pci", ADAPTER, says=f"uses the disk {disk}")
        fcntl.lockf(holder, fcntl.LOCK_SH)
        refused(s, "vm", "attach", "web", "--pci", ADAPTER, says=f"uses the disk {disk}")
        sysfs.file(f"/sys/class/block/{os.path.basename(disk)}").unlink()


def has_usb_3(s: Site, name: str) -> bool:
    devices = xml(s, name).find("devices")
    bus = devices.find("hostdev/address[@type='usb']").get("bus")
    return devices.find(f"controller[@model='qemu-xhci'][@index='{bus}']") is not None


@case("host devices: a machine gets only a whole IOMMU group that the host can spare, and no changed device", lasts=20)
def passthrough(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "vm", "create", "web", "--memory", "16M", "--disk", "1M@vms", "--node", "n1")
    sysfs = make_hardware(s)
    for option, value, says in (("--pci", CARD, "interface eno1"), ("--pci", BESIDE_CARD, f"also holds {CARD}"),
                                ("--pci", UNGROUPED, "IOMMU is off"), ("--pci", "aa:9:0.0", "no such PCI device"),
                                ("--usb", "fffe:2", "2 such devices"), ("--usb", "fffe:3", "no such USB device"),
                                ("--mount", "/srv:/srv", "--pci and --usb")):
        refused(s, "vm", "attach", "web", option, value, says=says)
    refuses_used_disks(s, sysfs)

    expect(f"{AUDIO} is in the same IOMMU group" in run(s, "vm", "attach", "web", "--pci", GPU.upper()), "it says so")
    refused(s, "vm", "start", "web", says="the machine needs both")
    run(s, "vm", "attach", "web", "--pci", AUDIO)
    run(s, "vm", "attach", "web", "--usb", "0xFFFE:0x0001")
    run(s, "vm", "start", "web", "--dry-run")
    expect(has_usb_3(s, "web"), "a machine with only USB 1.1 gets a second controller")
    expect([item["id"] for item in shown(s, "web", "hardware")["hardware"]["host_devices"]]
           == [GPU, AUDIO, "fffe:0001"], "vm show lists them")
    rows = {row["value"]: row for row in s.c.essaim(3, "node", "devices", "n1")["devices"]}
    expect(rows[GPU]["guests"] == ["web"] and not rows[CARD]["usable"] and rows["fffe:0001"]["name"] == "Key?[0m", rows)
    refused(s, "vm", "migrate", "web", "--to", "n2", says="passed through")
    run(s, "vm", "clone", "web", "bare")
    expect(xml(s, "bare").find("devices/hostdev") is None, "a clone gets none")
    sysfs.file("1-1/serial").write_text("C\n")
    run(s, "vm", "clone", "web", "twin", "--host-devices")
    run(s, "vm", "start", "twin", "--dry-run")
    expect(has_usb_3(s, "twin"), "another device of that model takes the same port")

    for attribute, device in (("1-1/serial", "fffe:0001"), (f"{GPU}/device", GPU)):
        sysfs.file(attribute).write_text("0xB\n")
        refused(s, "vm", "start", "web", says=f"{device} is not the device that was attached")
        run(s, "vm", "detach", "web", device)
    run(s, "vm", "detach", "web", AUDIO)
    run(s, "vm", "start", "web")
    expect("started again" in run(s, "vm", "attach", "web", "--pci", ADAPTER), "a PCI device is not hot-plugged")
    expect(shown(s, "web", "hardware")["hardware"]["pending"] == [{"device": ADAPTER, "change": "attach"}], "it waits")
    sysfs.file(f"{ADAPTER}/device").write_text("0xB\n")
    refused(s, "vm", "migrate", "web", "--storage", "local", "--offline", says="not the device")
    expect(s.h[1].running() == {"web"}, "it is not shut down if it could not start again")
