"""A host whose initramfs imports the pool, as one with its root file system on ZFS does."""
import base64
from pathlib import Path
from typing import Any

from case import case
from pool_hosts import DATASET, add_zfs
from site_of import expect
from whole import cluster_of_one
from zfs_build import initramfs_archive
from zfs_real import GUEST_LVM

NEEDS_WHOLE_IMAGE = True
# The lab's kernel is not installed as a package. Empty files make update-initramfs work for its version.
INSTALL_TOOLS = """set -e; tar -xmC / --keep-directory-symlink; dpkg -i /root/initramfs/*.deb
cd /boot; version=$(uname -r); touch vmlinuz-$version initrd.img-$version; echo CONFIG_RD_GZIP=y >config-$version
cd /etc/initramfs-tools; printf '%s\\n' MODULES=list COMPRESS=gzip COMPRESSLEVEL=1 RESUME=none >conf.d/lab
printf '%s\\n' virtio_pci virtio_blk dm-mod ext4 >>modules; chmod +x scripts/local-premount/pool"""
IMPORT_POOL = """#!/bin/sh
[ "$1" != prereqs ] || exit 0
modprobe zfs; zpool import -fN tank
until [ -e /dev/zd0 ] && [ -e /dev/zd16 ]; do sleep 1; done
udevadm settle; dmsetup ls >/run/active"""
HOST_LVM = """set -e; zfs create -V 16M 'tank/of host'; until [ -b /dev/zvol/tank/of+host ]; do sleep 1; done
vgcreate -q host /dev/zvol/tank/of+host; lvcreate -q -y -an -Zn -L 4M -n data host"""


@case("zfs in the initramfs: it activates the host's volume groups, and not those of guests", lasts=300)
def initramfs(new_site: Any) -> None:
    site = new_site(count=1, whole="a").boot()
    host = site["a"]
    add_zfs(host, "/dev/vdb")
    host.put("/etc/initramfs-tools/scripts/local-premount/pool", IMPORT_POOL)
    host.sh(INSTALL_TOOLS, 300, initramfs_archive())
    cluster_of_one(host)
    parts = host.sh("split -b 8M /boot/initrd.img-$(uname -r) /root/part-; find /root -name 'part-*' | sort").split()
    image = b"".join(base64.b64decode(host.sh(f"base64 {part}", 300)) for part in parts)
    expect(image, "the package's installation has rebuilt the initramfs")

    host.sh(f"{GUEST_LVM}\n{HOST_LVM}", 120)
    host.sh(f"essaim --timeout 2m storage add tank --type zfs --pool {DATASET} && "
            "essaim --timeout 2m volume upload /root/lvm tank/nested && zpool sync && sync", 300)
    host.initrd = str(Path(host.folder, "initrd"))
    Path(host.initrd).write_bytes(image)
    host.words += " root=/dev/vda fsck.repair=yes"
    site.boot()
    for when, active in (("in the initramfs", host.sh("cat /run/active")),
                         ("after the boot", host.sh("udevadm settle; dmsetup ls", 180))):
        expect(active.split()[::2] == ["host-data"], f"only the host's volume is active {when}: {active}")
