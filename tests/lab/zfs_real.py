"""What only ZFS volumes do, on real OpenZFS. storage_contract.py has the verbs that all storages share."""
from typing import Any

import counter
from backup_site_real import BackupSite
from case import case
from import_files import MIB, contents
from pool_hosts import DATASET, ZVOLS, add_zfs
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True
# A guest has used its whole disk for LVM.
GUEST_LVM = """set -e; truncate -s 16M /root/lvm; device=$(losetup -f --show /root/lvm)
vgcreate -q --devices $device guest $device; lvcreate -q -y -an -Zn --devices $device -L 4M -n root guest
losetup -d $device"""
# The same volume group in a partition. Some cloud images have a partition 16.
GUEST_PARTITIONS = r"""set -e; truncate -s 19M /root/gpt
printf 'label: gpt\np1: start=2048,size=32768\np16: start=34816,size=64\n' | sfdisk -q /root/gpt
dd if=/root/lvm of=/root/gpt bs=1M seek=1 conv=sparse,notrunc"""


class ZfsSite(BackupSite):
    def __init__(self, new_site: Any) -> None:
        super().__init__(new_site)
        add_zfs(self.b)
        self.b.put("/root/image", counter.image(20)[:1024].ljust(3 * MIB, b"\0") + contents(MIB))
        self.run(f"storage add tank --type zfs --pool {DATASET} --nodes b")

    def create_zvol(self, name: str, options: str, source: str) -> None:
        self.sh("b", f"zfs create {options} {DATASET}/{name} && udevadm settle")
        wait_for(lambda: self.b.try_(f"test -b {ZVOLS}/{name}")[0] == 0, f"{name} has its device")
        self.sh("b", f"dd if={source} of={ZVOLS}/{name} bs=1M conv=fsync,nocreat && udevadm settle")

    def configuration(self, zvol: str) -> str:
        """Writes that of a Proxmox guest with this disk, and returns its path."""
        self.b.put("/srv/pve/storage.cfg", f"zfspool: local-zfs\n\tpool {DATASET}\n")
        self.b.put("/srv/pve/100.conf", f"memory: 16\nvga: none\nvirtio0: local-zfs:{zvol}\n")
        return "/srv/pve/100.conf"

    def datasets(self) -> list[str]:
        return str(self.sh("b", f"zfs list -Hr -t all -o name {DATASET}")).split()[1:]

    def has_image(self, volume: str) -> bool:
        status, _ = self.b.try_(f"dd if={ZVOLS}/{volume} bs=4M count=1 iflag=direct | cmp -i 1024 - /root/image")
        return bool(status == 0)

    def scribble(self, volume: str) -> None:
        self.sh("b", f"dd if=/dev/urandom of={ZVOLS}/{volume} bs=1M seek=3 count=1 conv=fsync")


def snapshots_are_independent(lab: ZfsSite) -> None:
    lab.run("vm create web --memory 16M --image /root/image --disk 4M@tank")
    lab.run("vm start web")
    lab.counts(f"{ZVOLS}/web")
    lab.run("vm snapshot web good")
    lab.counts(f"{ZVOLS}/web")
    lab.run("vm stop web")
    lab.scribble("web")
    later = lab.sh("b", f"sha256sum <{ZVOLS}/web")
    lab.run("vm snapshot web later")
    number = lab.essaim("vm revert web --to good --confirm web --detach", "b")["operation"]
    lab.run(f"op wait {number}")
    lab.run(f"volume confirm {number}")
    expect(lab.has_image("web"), "the revert has the old data")
    lab.run("vm clone web new --snapshot later")
    expect(lab.sh("b", f"sha256sum <{ZVOLS}/new") == later, "and has destroyed no newer snapshot")
    lab.run("vm clone web twin")
    for words in ("vm remove-snapshot web good", "vm remove-snapshot web later", "vm delete web --confirm web",
                  "volume confirm web", "vm delete new --confirm new", "volume confirm new"):
        lab.run(words)
    expect(lab.has_image("twin") and lab.datasets() == [f"{DATASET}/twin"], f"a clone survives alone: {lab.datasets()}")
    lab.sh("b", f"zfs snapshot {DATASET}/twin@nightly")
    lab.run("vm delete twin --confirm twin")
    lab.run("volume confirm twin", says="snapshots that essaim did not take", status=1)
    lab.sh("b", f"zfs destroy $(zfs list -Hr -t snapshot -o name {DATASET})")
    lab.run("volume confirm twin")


def imports_in_place(lab: ZfsSite) -> None:
    lab.create_zvol("vm-100-disk-0", "-V 4M -b 8K", "/root/image")
    lab.run(f"vm import {lab.configuration('vm-100-disk-0')} --name old --in-place --confirm old")
    expect(lab.sh("b", f"zfs get -H -o value volmode {DATASET}/vm-100-disk-0") == "dev", "its partitions are hidden")
    lab.run("vm snapshot old")
    lab.run("volume extend tank/vm-100-disk-0 +1M")
    expect(lab.has_image("vm-100-disk-0"), "the zvol is a volume now")


def is_seen_by_udev(lab: ZfsSite, volume: str) -> bool:
    """This property makes udev activate a volume group."""
    device = f"$(realpath {ZVOLS}/{volume})"
    return "ID_FS_TYPE=LVM2_member" in lab.sh("b", f"udevadm trigger --settle -c add {device}; udevadm info {device}")


def guest_data_stays_inactive(lab: ZfsSite) -> None:
    lab.sh("b", GUEST_LVM)
    lab.b.put("/etc/lvm/lvmlocal.conf", 'devices { global_filter = [ "a|^/dev/[vz]d|", "r|.*|" ] }\n')
    lab.run("volume upload /root/lvm tank/nested")
    expect(not is_seen_by_udev(lab, "nested") and "guest-root" not in lab.sh("b", "dmsetup ls"),
           "the host has not activated the guest's volume group")
    expect("guest" in lab.sh("b", "vgs") and "guest" not in lab.sh("b", "/usr/libexec/essaim/essaim-lvm vgs"),
           "and essaim does not see it")
    lab.sh("b", f"zfs create -V 16M {DATASET}/host && udevadm settle && dd if=/root/lvm of={ZVOLS}/host conv=fsync")
    expect(is_seen_by_udev(lab, "host"), "a zvol of the host itself is treated as before")
    lab.sh("b", f"vgchange -an guest; udevadm settle; zfs destroy {DATASET}/host")


def expect_hidden_partitions(lab: ZfsSite, volume: str) -> str:
    """Returns the device."""
    # A new zvol's device often has the mode `full` already. ZFS then keeps the device, and nothing reads its table.
    read = f"ls /dev/zd*p16 || blockdev --rereadpt {ZVOLS}/{volume}; ls /dev/zd*p16 && udevadm settle"
    wait_for(lambda: lab.b.try_(read)[0] == 0, "the kernel has read the partitions")
    device = str(lab.sh("b", f"realpath {ZVOLS}/{volume}"))
    expect("p" not in device, f"the link of {volume} leads to the whole zvol: {device}")
    expect("ID_FS_TYPE" not in lab.sh("b", f"udevadm info {device}p1") and
           "guest-root" not in lab.sh("b", "dmsetup ls") and
           "guest" not in lab.sh("b", "/usr/libexec/essaim/essaim-lvm vgs"),
           f"the host ignores the volume group in a partition of {volume}")
    return device


def partitions_stay_inactive(lab: ZfsSite) -> None:
    """A clone's device exists before its tag and its volmode. Here it is kept in each of these states."""
    lab.sh("b", GUEST_PARTITIONS)
    lab.run("vm create cloud --memory 16M --image /root/gpt --disk 19M@tank")
    snapshot = f"{DATASET}/cloud@essaim-1-{'0' * 16}"
    lab.sh("b", f"zfs snapshot {snapshot} && zfs clone {snapshot} {DATASET}/early")
    expect_hidden_partitions(lab, "early")
    lab.sh("b", f"zfs destroy -R {snapshot} && udevadm settle && zfs set volmode=full {DATASET}/cloud")
    device = expect_hidden_partitions(lab, "cloud")

    lab.sh("b", f"ln -sf {device}p16 {ZVOLS}/cloud")
    remedy = f"zfs set volmode=dev {DATASET}/cloud"
    for words in ("vm start cloud", "backup run cloud", f"vm import {lab.configuration('cloud')} --storage wide"):
        lab.run(words, says=remedy, status=1)
    lab.sh("b", remedy)
    lab.run("vm start cloud")
    lab.run("vm stop cloud")


def exported_pool_is_not_empty(lab: ZfsSite) -> None:
    lab.sh("b", "zpool export tank")
    wait_for(lambda: "STORAGE_MISSING" in lab.attempt("doctor examine")[1], "it is a finding", 120, 3)
    lab.run("volume remove tank/nested", status=1)
    lab.sh("b", "zpool import -d /srv tank")
    wait_for(lambda: lab.attempt("volume remove tank/nested")[0] == 0, "the volume is still known", 120, 5)


@case("zfs: snapshots and clones are independent, zvols are imported in place, and guests' data stays inactive",
      lasts=900)
def zvols(new_site: Any) -> None:
    lab = ZfsSite(new_site)
    for part in (snapshots_are_independent, imports_in_place, guest_data_stays_inactive, partitions_stay_inactive,
                 exported_pool_is_not_empty):
        part(lab)
