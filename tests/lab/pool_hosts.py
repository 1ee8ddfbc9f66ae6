"""Gives a whole host of the lab a real ZFS pool, or a way to a real Ceph cluster."""
from pathlib import Path
from typing import Any

import lab
from ceph import POOL, USER, Ceph
from zfs_build import zfs_archive

# Ceph runs outside of the emulator, on the loopback of the scenario's own network namespace.
CEPH_ADDRESS = "10.9.4.9"
CEPH_NETWORK_FILE = f"""[Match]
Name=eth2
[Network]
Address=10.9.3.15/24
[Route]
Destination={CEPH_ADDRESS}
Gateway=10.9.3.2
"""
DATASET = "tank/vms"
ZVOLS = f"/dev/zvol/{DATASET}"
# With --no-overwrite-dir, tar would close / to other users for a moment, and a booting host would get no address.
INSTALL_ZFS = f"""set -e; tar -xmC / --keep-directory-symlink; depmod; udevadm control --reload
echo options zfs zfs_arc_max={96 << 20} >/etc/modprobe.d/zfs.conf; modprobe zfs
[ -b $disk ] || truncate -s 400M $disk; zpool create -m none tank $disk
zfs create {DATASET}"""


def add_zfs(host: Any, disk: str = "/srv/tank") -> None:
    host.sh(f"disk={disk}; {INSTALL_ZFS}", 600, zfs_archive())


def wire_for_ceph(host: Any) -> None:
    """Before its boot."""
    host.more_devices += ["-netdev", "user,id=n2,net=10.9.3.0/24,ipv6=off", "-device",
                          f"virtio-net-pci,netdev=n2,mac=52:54:00:09:03:0{host.number},romfile=,addr=0x1e"]


def start_ceph(site: Any, hosts: str) -> Ceph:
    """The hosts get the key in /root/key."""
    lab.run("ip", "address", "replace", CEPH_ADDRESS, "dev", "lo")
    ceph = Ceph(Path(site.folder, "ceph"), CEPH_ADDRESS)
    for name in hosts:
        site[name].put("/etc/systemd/network/ceph.network", CEPH_NETWORK_FILE)
        site[name].put("/root/key", ceph.key)
        site[name].sh("networkctl reload", 120)
    return ceph


def ceph_options(hosts: str) -> str:
    return (f"--type rbd --monitors {CEPH_ADDRESS} --pool {POOL} --user {USER} --key-file /root/key "
            f"--nodes {','.join(hosts)}")
