"""The everyday commands on LVM, a thin pool and DRBD.

b is a whole Debian with libvirt, AppArmor and the packages' sandboxes. a has the other DRBD copy, and is small unless a
guest migrates to it.
"""
from typing import Any

import counter
from case import case
from migration_real import is_ready, prepare_host, reading, runs_on
from pool_hosts import wire_for_ceph
from site_of import expect, wait_for
from stack_site import StackSite

NEEDS_WHOLE_IMAGE = True
PATHS = {"fast": "/dev/vg0/{}", "thin": "/dev/vg0/{}", "mirror": "/dev/essaim/mirror/{}", "vms": "/srv/vms/{}.raw"}
KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA\n"


class EverydaySite(StackSite):
    """The volume groups are full of old data, and the pool does not zero its chunks."""

    def __init__(self, new_site: Any) -> None:
        self.site = new_site(count=2, whole="b", disk_mib=256)
        self.b = self.site["b"]
        self.b.words += " apparmor=1"
        wire_for_ceph(self.b)
        self.site.boot()
        prepare_host(self.b)
        self.sh("a", "modprobe drbd; yes old | head -c 134217728 >/dev/vda; vgcreate -q vg0 /dev/vda")
        self.sh("b", "modprobe drbd; yes old | head -c 128M >/dev/vdb; vgcreate -q vg0 /dev/vdb;"
                     "lvcreate -q -y -L 24M -c 512K -Zn -T vg0/pool")
        self.site.form()
        for options in ("fast --type lvm --vg vg0", "thin --type lvm-thin --vg vg0 --pool pool --nodes b",
                        "vms --type dir --path /srv/vms --nodes b"):
            self.essaim(f"storage add {options}")
        wait_for(lambda: "seen" in [node["libvirt"] for node in self.essaim("vm list")["nodes"]], "libvirt", 300, 2)
        self.add_mirror()

    def checksum(self, volume: str, skip: int = 0) -> str:
        storage, name = volume.split("/")
        script = f"(tail -c +{skip + 1} | sha256sum | cut -c1-64) <{PATHS[storage].format(name)}"
        if storage != "mirror":
            return str(self.sh("b", script))
        status, output = self.b.try_(script)  # The role is not asked first, because a demotion may be under way.
        return str(output.strip() if status == 0 else self.as_primary("b", self.resource(volume, "b"), script))

    def disks(self, name: str) -> list[str]:
        listed = self.sh("b", f"virsh -q -c qemu:///system domblklist {name}")
        return [line.split()[1] for line in listed.splitlines()]

    def logical_volumes(self) -> list[str]:
        return sorted(self.sh("b", "lvs --noheadings -o name vg0 2>/dev/null").split())

    def counts(self, path: str) -> None:
        before = reading(self.b, path).count
        wait_for(lambda: reading(self.b, path).count > before + 1, f"the guest counts on {path}", 240, 2)
        expect(reading(self.b, path)[1:] == (1, 0), f"it has lost nothing: {reading(self.b, path)}")


def images(lab: EverydaySite) -> str:
    """Returns the checksum of the guest's disk after the sectors that it writes."""
    lab.site["a"].put("/root/guest", counter.image()[:512])
    wanted = lab.sh("a", "cd /root; truncate -s 3M guest; head -c 1048576 /dev/urandom >>guest;"
                         "sha256sum guest | cut -c1-64")
    for volume in ("fast/web", "thin/sparse", "mirror/data"):
        lab.essaim(f"volume upload /root/guest {volume} --node b")
        expect(lab.checksum(volume) == wanted, f"{volume} has the file, and zeros in its holes")

    before = lab.logical_volumes()
    lab.sh("a", "busybox httpd -p 10.9.0.1:8080 -h /root")
    for volume in ("fast/wrong", "mirror/wrong"):
        answer = lab.essaim(f"volume download http://10.9.0.1:8080/guest {volume} --sha256 {'0' * 64}", "b",
                            check=False)
        expect(wanted in str(answer) and lab.logical_volumes() == before, f"a wrong checksum leaves nothing: {answer}")
    lab.essaim(f"volume download http://10.9.0.1:8080/guest vms/fetched --sha256 {wanted}", "b")
    expect(lab.checksum("vms/fetched") == wanted, "curl works in the daemon's sandbox")
    return lab.checksum("fast/web", 1024)


def devices_and_moves(lab: EverydaySite, wanted: str) -> None:
    lab.site["a"].put("/root/key.pub", KEY)
    lab.essaim("vm create web --memory 16M --volume fast/web --ssh-key /root/key.pub --node b")
    expect(lab.sh("b", "blkid -p -o value -s LABEL /dev/vg0/web-seed") == "cidata", "the seed is a logical volume")
    lab.essaim("vm start web")
    lab.counts("/dev/vg0/web")
    lab.essaim("vm attach web --volume mirror/data")
    lab.essaim("vm attach web --disk 4M@thin")
    expect(lab.disks("web")[2:] == ["/dev/essaim/mirror/data", "/dev/vg0/web-disk2"], "the running guest has both")
    expect(lab.state("b", lab.resource("mirror/data"))["role"] == "Primary", "and b can write the mirrored one")
    for storage in ("vms", "mirror"):
        lab.essaim(f"vm migrate web --storage vda={storage}")
        lab.counts(PATHS[storage].format("web"))
        expect(lab.checksum(f"{storage}/web", 1024) == wanted, f"the disk is whole on {storage}")
    lab.essaim("vm stop web")
    lab.essaim("vm confirm web")
    lab.essaim("vm detach web mirror/data")


def chosen_host(lab: EverydaySite) -> None:
    """a has both storages too, but no libvirt."""
    lab.essaim("vm create chosen --memory 16M --disk 4M@fast --disk 4M@mirror --node auto")
    expect(lab.disks("chosen") == ["/dev/vg0/chosen", "/dev/essaim/mirror/chosen-disk2"], "b has it with its disks")


def clone_and_delete(lab: EverydaySite) -> None:
    before = lab.logical_volumes()
    lab.essaim("vm clone web twin")
    expect(lab.checksum("mirror/twin") == lab.checksum("mirror/web"), "the clone has a mirrored disk of its own")
    expect(not set(lab.disks("twin")) & set(lab.disks("web")), "and shares none")
    lab.essaim("vm start twin")
    lab.essaim("vm stop twin")
    lab.essaim("vm delete twin --confirm twin")
    expect(len(lab.logical_volumes()) == len(before) + 3, f"the disks are kept: {lab.essaim('volume kept')}")
    lab.essaim("volume confirm twin")
    expect(lab.logical_volumes() == before, f"and then removed: {lab.logical_volumes()}")


@case("everyday: upload, download, attach, a local move, clone and delete on LVM, a thin pool and DRBD", lasts=700)
def block_storage(new_site: Any) -> None:
    lab = EverydaySite(new_site)
    devices_and_moves(lab, images(lab))
    clone_and_delete(lab)
    chosen_host(lab)


class TwoHostSite(StackSite):
    def __init__(self, new_site: Any) -> None:
        self.site = new_site(count=2, whole="ab", disk_mib=256)
        for host in self.site:
            host.words += " apparmor=1"
        self.site.boot().at_once(prepare_host)
        self.on_both("modprobe drbd; vgcreate -q vg0 /dev/vdb")
        self.site.form()
        self.essaim("storage add fast --type lvm --vg vg0")
        wait_for(lambda: is_ready(self.site), "both hosts report their storage and libvirt", 300, 3)
        self.add_mirror()

    def primaries(self) -> list[int]:
        return [self.sh(name, "drbdadm role all").count("Primary/") for name in "ab"]


@case("everyday: a machine with 24 mirrored drives starts and migrates live", lasts=1100)
def many_drives(new_site: Any) -> None:
    lab = TwoHostSite(new_site)
    lab.site["b"].put("/root/guest", counter.image()[:1024])
    lab.essaim("vm create big --memory 16M --node b --image /root/guest" + " --disk 1M@mirror" * 24, limit=2000)
    lab.essaim("vm start big")
    runs_on(lab.site, "b", PATHS["mirror"].format("big"))
    expect(lab.primaries() == [0, 24], "all are Primary on its host")
    lab.essaim("vm migrate big --to a")
    runs_on(lab.site, "a", PATHS["mirror"].format("big"))
    expect(lab.primaries() == [24, 0], "and then on the new one alone")
