"""Every type of storage against every verb, on real storage.

A verb either leaves the right bytes, or is refused for a capability that the storage does not list. The volume groups
are full of old data, and the test image has holes.
"""
import re
from typing import Any

import counter
import nfs_real
from backup_site_real import BackupSite
from case import case
from ceph import POOL, Ceph
from import_files import MIB, contents, vma_parts
from pool_hosts import DATASET, add_zfs, ceph_options, start_ceph
from site_of import expect, wait_for
from stack_site import ACCEPT_PARTITIONS

NEEDS_WHOLE_IMAGE = True
# By the names of the storages.
PATHS = {"r0": "/dev/r0/{}", "tank": f"/dev/zvol/{DATASET}/{{}}", "pool": f"{POOL}/{{}}",
         "wide": "/dev/vg0/{}", "nas": "/srv/nas/{}.raw", "vms": "/srv/vms/{}.raw",
         "fast": "/dev/vg0/{}", "mirror": "/dev/essaim/mirror/{}"}
# All together would exceed the time limit of a scenario.
PARTS = {"replicated": ("r0", "mirror"), "logical": ("wide", "fast"), "folders": ("nas", "vms"), "zfs": ("tank",),
         "ceph": ("pool",)}
TYPES = {"r0": "drbd-lvm", "mirror": "drbd", "wide": "lvm-thin", "fast": "lvm", "nas": "nfs", "vms": "dir",
         "tank": "zfs", "pool": "rbd"}
VERBS = ("volumes", "transfers", "running_guest", "new_guests", "guest_snapshots")
BOOT_BYTES = 1024  # The guest writes only here.
PROBE_FILE = ".essaim-probe-b"  # It exists on NFS while the daemon tests whether it can write there.
URL = "http://10.9.0.1:8080/image"


class ContractSite(BackupSite):
    def __init__(self, new_site: Any) -> None:
        super().__init__(new_site)
        self.image = image = counter.image(20)[:BOOT_BYTES].ljust(3 * MIB, b"\0") + contents(MIB)
        for machine in self.site:
            machine.put("/root/image", image)
        self.digest = self.sh("b", "sha256sum /root/image").split()[0]
        self.b.put("/root/dump.vma", b"".join(vma_parts("memory: 16\nvga: none\nvirtio0: local:disk\n",
                                                        {"drive-virtio0": image})))
        self.sh("a", f"{ACCEPT_PARTITIONS}; busybox httpd -p 10.9.0.1:8080 -h /root; lvcreate -qy -L 64M -n nfs vg0")
        nfs_real.serve(self.site["a"], "/dev/vg0/nfs")
        self.sh("b", "mkdir /srv/nas; mount -t nfs -o vers=4.2 10.9.1.1:/ /srv/nas")
        self.run("storage add nas --type nfs --source 10.9.1.1:/ --path /srv/nas --nodes b")
        self.run(self.create_stack("48M"))
        self.sh("b", "mkdir /srv/home")
        self.run("storage add home --type dir --path /srv/home --nodes b")
        self.run("vm create origin --memory 16M --image /root/image --disk 4M@home")
        self.run("backup run origin")


class Contract:
    """The verbs, on one storage."""

    def __init__(self, lab: ContractSite, storage: str) -> None:
        self.lab, self.storage = lab, storage
        self.capabilities = lab.essaim(f"storage show {storage}", "b")["capabilities"]

    def does(self, words: str, *needs: str) -> bool:
        """`STORAGE` stands for the storage. Returns False after the right refusal."""
        missing = [need for need in needs or ("volumes",) if need not in self.capabilities]
        status, said = self.lab.attempt(words.replace("STORAGE", self.storage))
        right = status != 0 and f"lacks the capability '{missing[0]}'" in said if missing else status == 0
        expect(right, f"{self.storage}, which lacks {missing}: essaim {words}: {status} {said}")
        return not missing

    def path(self, volume: str) -> str:
        return PATHS[self.storage].format(volume)

    def expect_image(self, volume: str) -> None:
        path = self.path(volume)
        if "replicated-volumes" in self.capabilities:  # A Secondary cannot be opened.
            path = f"$(drbdadm sh-ll-dev {self.lab.resource(f'{self.storage}/{volume}')})"
        self.lab.sh("b", f"dd if={path} bs=4M count=1 iflag=direct | cmp -i {BOOT_BYTES} - /root/image")

    def scribble(self, volume: str) -> None:
        self.lab.sh("b", f"dd if=/dev/urandom of={self.path(volume)} bs=64k count=1 conv=notrunc,fsync")

    def expect_counting(self, volume: str) -> None:
        self.lab.counts(self.path(volume))

    def present(self) -> str:
        def listing_between_probes() -> str:
            listing = str(self.lab.sh("b", "lvs -o name 2>/dev/null; zfs list -Ht all -o name 2>/dev/null; "
                                           "ls -A /srv/vms /srv/nas /srv/home"))
            return "" if PROBE_FILE in listing else listing
        return str(wait_for(listing_between_probes, f"the daemon removes {PROBE_FILE}", 30))

    def expect_disk(self, guest: str) -> None:
        definition = self.lab.sh("b", f"cat /etc/libvirt/qemu/{guest}.xml")
        expect(f"'{self.path(guest)}'" in definition, f"{guest} is on {self.storage}: {definition}")
        if any(name.startswith("replicated") for name in self.capabilities):
            expect("cache='writethrough'" in definition, f"{guest} has DRBD's cache mode: {definition}")
        self.expect_image(guest)

    def delete(self, guest: str) -> None:
        self.does(f"vm delete {guest} --confirm {guest}")
        self.does(f"volume confirm {guest}")

    def volumes(self) -> None:
        self.does("storage files STORAGE", "files")
        self.does("volume create STORAGE/sparse 4M --sparse --dry-run", "volumes", "files")
        if "shrink" not in self.capabilities:  # shrink.py has the case that works.
            self.does("volume shrink STORAGE/any 4M --dry-run", "shrink")
        if not self.does("volume upload /root/image STORAGE/first"):
            return
        self.does("volume extend STORAGE/first +4M")
        if "files" in self.capabilities:
            self.lab.sh("b", f"qemu-nbd --fork --pid-file /run/nbd.pid -k /run/nbd.sock -f raw {self.path('first')} "
                             "</dev/null >/dev/null 2>&1")
            self.lab.run(f"volume remove {self.storage}/first", says="is in use", status=1)
            self.lab.sh("b", "pid=$(cat /run/nbd.pid); kill $pid; while [ -e /proc/$pid/fd/0 ]; do sleep 0.2; done")
        self.does("volume rename STORAGE/first second")
        self.expect_image("second")
        if self.does("volume snapshot STORAGE/second frozen", "volume-snapshots"):
            self.scribble("second")
            self.expect_image("frozen")
            self.does("volume remove STORAGE/frozen")
        self.does("volume remove STORAGE/second")

    def transfers(self) -> None:
        for words in (f"volume download {URL} STORAGE/new --sha256 {self.lab.digest}",
                      "volume copy home/origin STORAGE/new"):
            if self.does(words):
                self.expect_image("new")
                self.does("volume remove STORAGE/new")

    def new_guests(self) -> None:
        for words in ("vm clone origin new --storage STORAGE",
                      "vm import /root/dump.vma --name new --copy --storage STORAGE",
                      "backup restore origin --as new --storage STORAGE"):
            if self.does(words):
                self.expect_disk("new")
                self.delete("new")

    def guest_snapshots(self) -> None:
        if not self.does("vm clone origin old --storage STORAGE"):
            return
        self.does("vm snapshot old good")
        number = self.lab.essaim("vm revert old --to good --confirm old --detach", "b")["operation"]
        self.does(f"op wait {number}")
        self.does(f"volume confirm {number}")
        self.expect_image("old-2" if "replicated-volumes" in self.capabilities else "old")
        self.does("vm remove-snapshot old good")
        self.delete("old")

    def running_guest(self) -> None:
        self.lab.run("vm clone origin live")
        self.lab.run("vm start live")
        if self.does("vm migrate live --storage STORAGE"):
            self.expect_counting("live")
            self.expect_disk("live")
            self.does("vm confirm live")
            if "shared-blocks" not in self.capabilities:  # snapshots_real.py has the others.
                self.does("vm snapshot live", "shared-blocks")
        self.does("vm attach live --disk 4M@STORAGE")
        self.lab.run("vm stop live")
        self.lab.run("vm delete live --confirm live")
        self.lab.run("volume confirm live")

    def check(self, verbs: tuple[str, ...]) -> None:
        before = self.present()
        for name in verbs:
            getattr(self, name)()
        after = self.present()
        expect(after == before, f"nothing is left on {self.storage}: before:\n{before}\nafter:\n{after}")


class CephContract(Contract):
    """Its volumes have no path."""

    def __init__(self, lab: ContractSite, ceph: Ceph) -> None:
        super().__init__(lab, "pool")
        self.ceph = ceph

    def expect_image(self, volume: str) -> None:
        expect(self.ceph.read(volume)[BOOT_BYTES:4 * MIB] == self.lab.image[BOOT_BYTES:], f"{volume} has the image")

    def scribble(self, volume: str) -> None:
        self.ceph.run("rbd", "bench", "--io-type", "write", "--io-total", "64K", self.path(volume))

    def expect_counting(self, volume: str) -> None:
        before = counter.parse(self.ceph.read(volume)).count
        wait_for(lambda: counter.parse(self.ceph.read(volume)).count > before + 1, "the guest counts", 240, 2)
        expect(counter.parse(self.ceph.read(volume))[1:] == (1, 0), "it has lost nothing")

    def present(self) -> str:
        return f"{super().present()} {self.ceph.images()} {self.ceph.ask('rbd', 'trash', 'ls', '--all', POOL)}"


def contract_of(lab: ContractSite, storage: str) -> Contract:
    if storage == "pool":
        ceph = start_ceph(lab.site, "b")
        lab.run(f"storage add pool {ceph_options('b')}")
        return CephContract(lab, ceph)
    if storage == "tank":
        add_zfs(lab.b)
        lab.run(f"storage add tank --type zfs --pool {DATASET} --nodes b")
    return Contract(lab, storage)


def split_stack_receives_nothing(lab: ContractSite) -> None:
    lab.sh("b", "drbdadm disconnect --force r0")
    wait_for(lambda: lab.essaim("drbd show r0")["resources"][0]["verdict"] != "fine", "the break is reported", step=1)
    lab.run("vm clone origin new --storage r0", says="essaim drbd show r0", status=1)


def check_storages(new_site: Any, names: tuple[str, ...], verbs: tuple[str, ...] = VERBS) -> None:
    lab = ContractSite(new_site)
    types = re.findall(r"dir\|[\w|-]+", lab.run("help storage add"))[0].split("|")
    tested = [TYPES[storage] for part in PARTS.values() for storage in part]
    expect(sorted(tested) == sorted(types), f"each of {types} has a storage here")
    for storage in names:
        contract = contract_of(lab, storage)
        expect(lab.essaim(f"storage show {storage}")["type"] == TYPES[storage], f"{storage} has its type")
        contract.check(verbs)
    if "r0" in names:
        split_stack_receives_nothing(lab)


@case("storage contract: every verb works on drbd-lvm and drbd, or is refused for a capability", lasts=1600)
def replicated(new_site: Any) -> None:
    check_storages(new_site, PARTS["replicated"])


@case("storage contract: every verb works on lvm-thin and lvm, or is refused for a capability", lasts=1600)
def logical(new_site: Any) -> None:
    check_storages(new_site, PARTS["logical"])


@case("storage contract: every verb works on nfs and dir, or is refused for a capability", lasts=1600)
def folders(new_site: Any) -> None:
    check_storages(new_site, PARTS["folders"])


@case("storage contract: every verb works on zfs, or is refused for a capability", lasts=900)
def zfs(new_site: Any) -> None:
    check_storages(new_site, PARTS["zfs"])


# Ceph's client takes seconds to start in the emulator, and runs into its timeouts beside another scenario.
@case("storage contract: the verbs for volumes and running guests work on rbd", lasts=1200, alone=True)
def rbd_volumes(new_site: Any) -> None:
    check_storages(new_site, PARTS["ceph"], VERBS[:3])


@case("storage contract: the verbs for new guests and snapshots work on rbd", lasts=1200, alone=True)
def rbd_guests(new_site: Any) -> None:
    check_storages(new_site, PARTS["ceph"], VERBS[3:])
