"""The hosts of the random walk: two whole Debians with libvirt, thin LVM or ZFS, DRBD, restic and NFS.

They get the programs of ESSAIM_BUILD with the packages' units, so that a replay needs no package build.
"""
import io
import os
import shutil
import tarfile
from pathlib import Path
from typing import Any

from mirror_site import NETWORK
from pool_hosts import DATASET, add_zfs
from site_of import wait_for

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("ESSAIM_BUILD", ROOT / "build"))
NODES = {"n1": "a", "n2": "b"}
COMMON = "/srv/walk"
NAS_FOLDER = f"{COMMON}/nas"
NAS_ON_DRBD = f"--type drbd --nodes n1,n2 --on ssd --network {NETWORK}"
NAS_ON_NFS = f"--type dir --path {NAS_FOLDER} --shared"
# With extents of 1 MiB, LVM does not round the walk's sizes.
THIN_POOL = "vgcreate -q -s 1M vg0 /dev/vdb && lvcreate -q -y -L 400M -Zy -T vg0/pool"
PREPARE = f"""set -e; tar -xmC / --no-same-owner; systemd-sysusers; modprobe -a drbd dm-thin-pool; mkdir -p {NAS_FOLDER}
echo 'devices {{ global_filter = [ "a|^/dev/vdb$|", "r|.*|" ] }}' >/etc/lvm/lvmlocal.conf
systemctl daemon-reload; systemctl start libvirtd virtlogd.socket essaimd
systemctl set-property --runtime machine.slice CPUWeight=10; virsh -c qemu:///system capabilities >/dev/null"""
EXPORT = f"""set -e; echo '{COMMON} 10.9.0.2(rw,async,fsid=0,no_root_squash,no_subtree_check)' >/etc/exports
printf '[nfsd]\\ngrace-time=10\\nlease-time=10\\n' >>/etc/nfs.conf; systemctl restart nfs-server"""


def programs() -> bytes:
    files = {"usr/bin/essaim": BUILD / "node/essaim", "usr/sbin/essaimd": BUILD / "node/essaimd",
             "usr/bin/restic": Path(shutil.which("restic") or "/usr/bin/restic"),
             "usr/lib/sysusers.d/essaim.conf": ROOT / "debian/essaim.sysusers",
             "etc/libvirt/hooks/qemu.d/essaim": ROOT / "etc/libvirt-hook",
             "etc/udev/rules.d/59-essaim-zvol.rules": ROOT / "etc/59-essaim-zvol.rules"}
    helpers = [*BUILD.glob("node/hand/essaim-*"), ROOT / "debian/essaim-maintain", ROOT / "etc/essaim-owns-zvol"]
    files |= {f"usr/libexec/essaim/{path.name}": path for path in helpers if path.is_file() and "lxc" not in path.name}
    files |= {f"etc/systemd/system/{path.name.removeprefix('essaim.')}": path
              for path in ROOT.glob("debian/essaim.essaim*")}
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w", dereference=True) as tar:
        for name, path in files.items():
            tar.add(path, name)
    return archive.getvalue()


def prepare(host: Any, zfs: bool) -> None:
    host.put("/etc/essaim/essaim.conf", f"[node]\nname = n{host.number}\nlisten = 10.9.0.{host.number}:7800\n")
    host.sh(PREPARE, 600, programs())
    if zfs:
        add_zfs(host, "/dev/vdb")
    else:
        host.sh(THIN_POOL, 600)


def form(site: Any, zfs: bool, nas: str) -> None:
    site.essaim("a", "init n1 --profile default")
    site.essaim("b", f"join {site.address('a')} --token {site.essaim('a', 'token create')['token']}", 90)
    wait_for(site.whole, "both agree on a master")
    options = f"--type zfs --pool {DATASET}" if zfs else "--type lvm-thin --vg vg0 --pool pool"
    site.essaim("a", f"storage add ssd {options} --timeout 2m", 300)
    site.essaim("a", f"storage add nas {nas} --timeout 2m", 300)


def share(site: Any) -> None:
    site["a"].sh(EXPORT, 180)
    site["b"].sh(f"mount -t nfs -o vers=4.2,noac,lookupcache=none 10.9.0.1:/ {COMMON}", 180)


def probe_socket(host: Any) -> str:
    return os.path.join(host.folder, "walk")


def start(new_site: Any, zfs: bool, nas: str) -> Any:
    site = new_site(count=2, whole="ab")
    for host in (site[name] for name in NODES.values()):
        host.words += " lsm=landlock,yama audit=0"  # Programs start sooner.
        host.more_devices += ["-chardev", f"socket,id=walk,path={probe_socket(host)},server=on,wait=off",
                              "-device", "virtserialport,chardev=walk,name=walk"]
    site.boot().at_once(lambda host: prepare(host, zfs))
    share(site)
    form(site, zfs, nas)
    return site
