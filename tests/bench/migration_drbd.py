"""The pause of a guest on DRBD in `vm migrate`, and in `virsh migrate` on a resource with two primaries.

The hosts are two lab machines, so the guests are emulated twice and only the ratio means something. This process reads
each guest's counter from the image of a host's disk. The lab's images must be in the cache: run a scenario that uses
the packages once.
"""
import mmap
import os
import re
import statistics
import tempfile
from typing import Any, Callable

from drbd_bench import BUILD, RESOURCE, TUNINGS  # It puts tests/lab on the path.

import counter
import packages
from migration_pause import pause_ms
from report import figure
from site_of import Site, wait_for
from uefi_tpm import prepare_host

TRIALS, HERTZ = 4, 20
VIRSH = "virsh -q -c qemu:///system"


def prepare(host: Any) -> None:
    host.sh("echo 'auth_tcp = \"none\"' >>/etc/libvirt/libvirtd.conf; systemctl start libvirtd-tcp.socket", limit=120)
    prepare_host(host)
    host.sh("vgcreate -q vg0 /dev/vdb", limit=120)
    host.put("/etc/drbd.d/hand.res", RESOURCE.format(tuning=TUNINGS[0], mib=1).replace(
        "net {", "net { allow-two-primaries yes;"))
    host.sh("lvcreate -y -L 4M -n hand vg0 && drbdadm create-md --force hand && drbdadm up hand", limit=180)


def marked_image() -> bytes:
    """The counter is found again by the random sector that follows it."""
    return counter.image(HERTZ)[:1024] + os.urandom(512)


def pauses(site: Site, image: bytes, migrate: Callable[[str, str], Any]) -> list[float]:
    with open(site["a"].disks[1], "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as disk:
        start = disk.find(image[1024:]) - 1024

        def read() -> counter.Reading:
            return counter.parse(disk[start:start + 1024])
        wait_for(lambda: read().count > HERTZ, "the guest counts", 300)
        return [pause_ms(read, lambda: migrate(*way)) for way in ("ab", "ba") * (TRIALS // 2)]


def measure(site: Site) -> tuple[list[float], list[float]]:
    def essaim(words: str) -> Any:
        return site.essaim("a", f"{words} --timeout 120s", limit=600)

    a, image = site["a"], marked_image()
    site.boot().at_once(prepare)
    site.form()
    wait_for(lambda: [node["libvirt"] for node in essaim("vm list")["nodes"]] == ["seen"] * 2, "libvirt runs", 300, 2)
    essaim("storage add fast --type lvm --vg vg0")
    essaim("storage add mirror --type drbd --nodes a,b --on fast --network 10.9.1.0/24")
    a.put("/root/web.raw", image)
    essaim("vm create web --memory 16M --disk 1M@mirror --image /root/web.raw --node a")
    definition = re.sub(r"<uuid>.*</uuid>", "", a.sh(f"{VIRSH} dumpxml web", limit=120))
    essaim("vm start web")
    ours = pauses(site, image, lambda _, target: essaim(f"vm migrate web --to {target}"))
    essaim("vm stop web")

    image = marked_image()
    a.put("/root/plain.raw", image)
    a.put("/root/plain.xml", definition.replace("/dev/essaim/mirror/web", "/dev/drbd0").replace(">web<", ">plain<"))
    a.sh("drbdadm primary --force hand && dd if=/root/plain.raw of=/dev/drbd0 conv=fsync && drbdsetup wait-sync 0", 180)
    site["b"].sh("drbdadm primary hand", limit=120)
    a.sh(f"{VIRSH} create /root/plain.xml", limit=300)

    def virsh_migrate(source: str, target: str) -> None:
        address = f"10.9.0.{site[target].number}"
        site[source].sh(f"{VIRSH} migrate plain --live --p2p --unsafe qemu+tcp://{address}/system tcp://{address}", 600)
    return ours, pauses(site, image, virsh_migrate)


def migration_drbd() -> None:
    site = Site(BUILD, count=2, disk_mib=64, whole="ab")
    try:
        with tempfile.TemporaryDirectory() as folder:
            os.environ.setdefault(packages.SHARED, folder)
            ours, plain = measure(site)
    finally:
        site.close()
        site.forget()
    figure("migration_drbd", 2, "lab", "pause in vm migrate, ms", ours, digits=0)
    figure("migration_drbd", 2, "lab", "pause in virsh migrate, ms", plain, digits=0)
    figure("migration_drbd", 2, "lab", "median pause as a multiple of virsh's",
           [statistics.median(ours) / statistics.median(plain)], 1.5, 1)
