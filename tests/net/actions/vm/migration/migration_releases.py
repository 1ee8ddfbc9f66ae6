"""Guests move between this system's libvirt and that of another Debian release.

ESSAIM_OTHER_ROOT names a root of that release with essaim's build dependencies, libvirt-daemon-driver-qemu,
qemu-system-x86 and ovmf. n2 runs libvirtd and QEMU from there.
"""
import os
from pathlib import Path
from typing import Any

import counter
import daemon
from case import Skip, case
from cluster import expect, wait_for
from migration import TO_N2, kill_libvirt, rolled_back
from migration_site import FOLDER, Site
from vm_needs import xml_file
from vms import die, essaim, row_of

ENTER = """root=$1; shift
for path in /dev /proc /sys /etc/libvirt /run/libvirt /var/lib/libvirt /var/cache/libvirt /var/log/libvirt "$1" "$2"; do
    mkdir -p "$root$path" && mount --rbind "$path" "$root$path" || exit
done
for path in /etc/passwd /etc/group /etc/hosts; do mount --bind "$path" "$root$path"; done
shift 2; exec chroot "$root" "$@"
"""


def start_other_libvirt(s: Site) -> None:
    root = os.environ["ESSAIM_OTHER_ROOT"]
    s.h[2].start_libvirt(["unshare", "-m", "sh", "-c", ENTER, "sh", root, s.c.folder, daemon.BUILD])


def two_releases(clusters: list[Any]) -> Site:
    if not os.environ.get("ESSAIM_OTHER_ROOT"):
        raise Skip("ESSAIM_OTHER_ROOT does not name a root of another Debian release")
    s = Site(clusters)
    h = s.h
    s.lead(3)
    h[2].stop_libvirt()
    start_other_libvirt(s)
    expect(h[1].virsh("version", "--daemon").stdout != h[2].virsh("version", "--daemon").stdout, "the releases differ")
    for node in (1, 2):
        s.add_bridge(node, "br0")
        h[node].virsh("capabilities")
    wait_for(lambda: s.c.essaim(3, "vm", "create", "x", "--memory", "64M", "--disk", "1M@vms", "--node", "n2",
                                "--dry-run", check=False).returncode == 0, "n2 reports its libvirt", 90, 1)
    Path(h.shared, "counter.img").write_bytes(counter.image())
    return s


def create(s: Site, name: str, node: int, *options: str) -> None:
    """The network card has an option ROM, whose size both releases must agree on."""
    essaim(s.h, 3, "create", name, "--memory", "64M", "--disk", "1M@vms", "--image", "vms/counter.img",
           "--bridge", "br0", "--node", f"n{node}", *options)


def counts_on(s: Site, name: str, node: int, boots: int) -> None:
    path = Path(s.h.shared, f"{name}.raw")
    wait_for(lambda: counter.read(path).boots == boots, f"'{name}' has booted {boots} times", 150, 0.5)
    before = counter.read(path).count
    wait_for(lambda: counter.read(path).count > before + 1, f"'{name}' counts")
    expect(counter.read(path)[1:] == (boots, 0) and name in s.h[node].running() - s.h[3 - node].running(),
           f"'{name}' runs on n{node} only, and has lost nothing: {counter.read(path)}")


@case("migration: guests move between two Debian releases in both directions", lasts=90, long=True)
def moves(clusters: list[Any]) -> None:
    s = two_releases(clusters)
    h = s.h
    for home, away in ((1, 2), (2, 1)):
        name = f"bios{home}"
        create(s, name, home)
        essaim(h, 3, "start", name)
        counts_on(s, name, home, boots=1)
        for node in (away, home):
            essaim(h, 3, "migrate", name, "--to", f"n{node}")
            counts_on(s, name, node, boots=1)
        essaim(h, 3, "stop", name)

        name = f"uefi{home}"
        create(s, name, home, "--firmware", "uefi", "--tpm")
        essaim(h, 3, "start", name)
        for node in (away, home):
            essaim(h, 3, "migrate", name, "--to", f"n{node}")
            expect(h[node].running() == {name}, f"'{name}' runs on n{node}")
        essaim(h, 3, "stop", name)
        essaim(h, 3, "migrate", name, "--to", f"n{away}")
        essaim(h, 3, "start", name, "--on", f"n{home}")
        essaim(h, 3, "stop", name)


def await_status(s: Site, name: str, status: str) -> None:
    wait_for(lambda: row_of(s.h, 3, name).get("ha_status") == status, f"'{name}' is {status}", 150, 1)


@case("migration: guests fail over between two Debian releases in both directions", lasts=200, long=True)
def fails_over(clusters: list[Any]) -> None:
    s = two_releases(clusters)
    h, names = s.h, ("created", "q35")
    create(s, "created", 2)
    for name, machine in (("q35", "pc-q35-7.2"), ("newest", "q35")):
        path = Path(h.shared, f"{name}.raw")
        path.write_bytes(counter.image())
        xml = counter.DOMAIN.format(name=name, path=path, more="").replace("'pc'", f"'{machine}'")
        essaim(h, 3, "define", xml_file(h, xml), "--node", "n2")
    for name in (*names, "newest"):
        essaim(h, 3, "set", name, "--ha", "restart")
        essaim(h, 3, "start", name)
    versions = [int(h[node].virsh("version", "--daemon").stdout.split()[-1].partition(".")[0]) for node in (1, 2)]
    await_status(s, "newest", "not_accepted" if versions[1] > versions[0] else "protected")
    essaim(h, 3, "stop", "newest")
    for boots, (dead, heir) in enumerate(((2, 1), (1, 2)), 1):
        for name in names:
            counts_on(s, name, dead, boots)
            await_status(s, name, "protected")
        die(h, dead, *names)
        for name in names:
            counts_on(s, name, heir, boots + 1)
        s.c[dead].start()


@case("migration: a restart of the other release's libvirtd rolls a migration back", lasts=60, long=True)
def target_restarts(clusters: list[Any]) -> None:
    """libvirt 11 shows the incomplete guest as "in shutdown" for a moment after it has started again."""
    s = two_releases(clusters)
    s.create(FOLDER, ballast_mib=48)
    for _ in range(5):
        wait_for(lambda: s.c.essaim(3, *TO_N2, "--dry-run", check=False).returncode == 0, "it can move", 90, 1)
        number = s.begin(2)
        kill_libvirt(s, 2)
        start_other_libvirt(s)
        rolled_back(s, number, "stays on the source")


@case("migration: a thin disk stays thin between two Debian releases", lasts=40, long=True)
def stays_thin(clusters: list[Any]) -> None:
    s = two_releases(clusters)
    s.path = f"{FOLDER}/web.raw"
    s.file(1, s.path).write_bytes(counter.image())
    os.truncate(s.file(1, s.path), 256 << 20)
    essaim(s.h, 3, "define", xml_file(s.h, counter.DOMAIN.format(name="web", path=s.path, more="")), "--node", "n1")
    essaim(s.h, 3, "start", "web")
    for node in (2, 1):
        s.migrate(node)
        s.runs_on(node)
        expect(s.file(node, s.path).stat().st_blocks * 512 < 8 << 20, f"it is thin on n{node}")
