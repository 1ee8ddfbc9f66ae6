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


class ZfsSite(BackupSite):
    def __init__(self, new_site: Any) -> None:
        super().__init__(new_site)
        add_zfs(self.b)
        self.b.put("/root/image", counter.image(20)[:1024].ljust(3 * MIB, b"\0") + contents(MIB))
        self.run(f"storage add tank --type zfs --pool {DATASET} --nodes b")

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
    lab.sh("b", f"""set -e; zfs create -V 4M -b 8K {DATASET}/vm-100-disk-0; udevadm settle; mkdir /srv/pve; cd /srv/pve
dd if=/root/image of={ZVOLS}/vm-100-disk-0 bs=1M conv=fsync
printf 'zfspool: local-zfs\\n\\tpool {DATASET}\\n' >storage.cfg
printf 'memory: 16\\nvga: none\\nvirtio0: local-zfs:vm-100-disk-0\\n' >100.conf""")
    lab.run("vm import /srv/pve/100.conf --name old --in-place --confirm old")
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
    for part in (snapshots_are_independent, imports_in_place, guest_data_stays_inactive, exported_pool_is_not_empty):
        part(lab)
