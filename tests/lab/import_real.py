"""`vm import` from and to LVM, a thin pool and DRBD, with the packages and their sandboxes."""
import hashlib
import random
from typing import Any

import counter
import packages
from case import case
from container_template import busybox
from everyday_real import PATHS, EverydaySite
from import_files import MIB, compressed, contents, vma_parts
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True
MACHINE = "name: shop\nmemory: 16\nvga: none\nvirtio0: local-lvm:vm-104-disk-0\n"
CONTAINER = "hostname: wiki\nmemory: 32\nrootfs: local-lvm:vm-500-disk-0,size=12M\nnet0: name=eth0,bridge=vmbr0\n"


def on_host(lab: EverydaySite, script: str) -> str:
    patient = 'essaim() { command essaim --timeout 2m "$@"; }'
    return str(lab.b.sh(f"{patient}; cd /srv/old; {script}", limit=900)).strip()


def from_a_pipe(lab: EverydaySite) -> None:
    """The steps of docs/from-proxmox.md. The volume groups hold old data, which must not show in the holes."""
    disks = {"drive-virtio0": counter.image()[:512].ljust(4 * MIB, b"\0"), "drive-virtio1": contents(4 * MIB),
             "drive-virtio2": contents(4 * MIB)}
    text = MACHINE + "virtio1: local-lvm:vm-104-disk-1\nvirtio2: local-lvm:vm-104-disk-2\n"
    lab.b.put("/srv/old/104.vma.gz", compressed("gzip", b"".join(vma_parts(text, disks))))
    said = on_host(lab, "setpriv --reuid nobody essaim vm import 104.vma.gz --inspect")
    expect("machine shop" in said, f"the packaged helper inspects it for any user: {said}")
    command = "essaim vm import - --storage fast --storage virtio1=thin --storage virtio2=mirror"
    before = lab.logical_volumes()
    said = on_host(lab, f"head -c 5M 104.vma.gz | {command} 2>&1 || true")
    expect("truncated" in said and lab.logical_volumes() == before, f"a cut pipe leaves no volume: {said}")
    on_host(lab, f"cat 104.vma.gz | {command}")
    found = [lab.checksum(volume) for volume in ("fast/shop", "thin/shop-disk2", "mirror/shop-disk3")]
    expect(found == [hashlib.sha256(data).hexdigest() for data in disks.values()], "each storage has its disk")
    on_host(lab, "essaim vm start shop; essaim vm set shop --autostart yes")
    lab.counts(PATHS["fast"].format("shop"))
    on_host(lab, "essaim vm migrate shop --to b --storage fast=mirror")
    lab.counts(PATHS["mirror"].format("shop"))
    on_host(lab, "essaim vm stop shop")


def from_a_logical_volume(lab: EverydaySite) -> None:
    lab.b.put("/srv/old/104.conf", MACHINE)
    lab.b.put("/srv/old/boot", counter.image()[:1024])
    wanted = on_host(lab, "lvcreate -q -y -L 4M -n vm-104-disk-0 vg0; dd if=boot of=/dev/vg0/vm-104-disk-0;"
                          "sync; sha256sum </dev/vg0/vm-104-disk-0 | cut -c1-64").split()[-1]
    said = on_host(lab, "essaim vm import 104.conf --name busy --storage fast 3</dev/vg0/vm-104-disk-0 2>&1 || true")
    expect("is in use" in said, f"an open volume is refused: {said}")
    on_host(lab, "essaim vm import 104.conf --name copy --copy --storage mirror")
    expect(lab.checksum("mirror/copy") == wanted, "qemu-img works in the sandbox")
    on_host(lab, "essaim vm import 104.conf --name stays --copy --in-place --confirm stays")
    on_host(lab, "essaim vm start stays")
    lab.counts("/dev/vg0/vm-104-disk-0")
    on_host(lab, "essaim vm stop stays")


def containers(lab: EverydaySite) -> None:
    lab.b.put("/srv/old/500.conf", CONTAINER)
    lab.b.put("/srv/old/dump.tgz", busybox(("etc/vzdump/pct.conf", CONTAINER.encode()), ("note", b"kept")))
    on_host(lab, "mkdir root; tar -C root -xf dump.tgz; lvcreate -q -y -L 12M -n vm-500-disk-0 vg0;"
                 "mkfs.ext4 -q -F -d root /dev/vg0/vm-500-disk-0")
    before = on_host(lab, "sha256sum /dev/vg0/vm-500-disk-0")
    on_host(lab, "essaim vm import 500.conf --storage fast; essaim vm import - --name piped --storage mirror <dump.tgz")
    expect(on_host(lab, "sha256sum /dev/vg0/vm-500-disk-0; losetup -a") == before, "the source is as it was, and free")
    for name in ("wiki", "piped"):
        on_host(lab, f"essaim vm start {name}")
        wait_for(lambda: on_host(lab, f"essaim ct exec {name} busybox cat /note || true") == "kept", name, 200, 2)


def start(new_site: Any) -> EverydaySite:
    lab = EverydaySite(new_site)
    lab.sh("b", "modprobe loop; ip link add vmbr0 up type bridge; mkdir /srv/old")
    lab.b.put("/srv/old/storage.cfg", "lvm: local-lvm\n\tvgname vg0\n")
    return lab


def install_lxc(lab: EverydaySite) -> None:
    """The package restarts essaimd, which refuses commands for guests until it has listed them again."""
    lab.b.put("/root/lxc.deb", packages.of_a_host("essaim-lxc")["essaim-lxc"])
    lab.b.sh("dpkg -i /root/lxc.deb", limit=300)
    wait_for(lambda: "seen" in [node["libvirt"] for node in lab.essaim("vm list", on="b")["nodes"]], "libvirt", 300, 2)


@case("import: machines and containers from a pipe and from LVM, onto LVM, a thin pool and DRBD", lasts=900)
def block_storage(new_site: Any) -> None:
    lab = start(new_site)
    from_a_pipe(lab)
    from_a_logical_volume(lab)
    install_lxc(lab)
    containers(lab)


@case("import: a thin pool counts the files of a container while they are unpacked", lasts=300)
def pool_counts_unpacked_files(new_site: Any) -> None:
    """Otherwise the import cannot stop before the pool is full. Here the kernel would not write them by itself."""
    def used_mib() -> float:
        return float(on_host(lab, "lvs --noheadings -o data_percent vg0/roomy 2>/dev/null")) / 100 * 64

    lab = start(new_site)
    install_lxc(lab)
    data = random.Random(1).randbytes(24 * MIB)
    configuration = CONTAINER.replace("12M", "40M").encode()
    lab.b.put("/srv/old/big.tgz", busybox(("etc/vzdump/pct.conf", configuration), ("data", data)))
    on_host(lab, "lvcreate -q -y -L 64M -T vg0/roomy; cd /proc/sys/vm; echo 0 >dirty_writeback_centisecs; "
                 "echo 60 >dirty_ratio; echo 50 >dirty_background_ratio")
    on_host(lab, "essaim storage add roomy --type lvm-thin --vg vg0 --pool roomy --nodes b")
    on_host(lab, "({ head -c -1M big.tgz; until [ -e rest ]; do sleep 1; done; tail -c 1M big.tgz; } | "
                 "essaim vm import - --name big --storage roomy; echo $? >status) </dev/null >said 2>&1 &")
    wait_for(lambda: used_mib() > 14, "the pool counts them while the archive's end is outstanding", 400, 5)
    said = on_host(lab, "touch rest; until [ -s status ]; do sleep 1; done; cat status said")
    expect(said.startswith("0"), f"the import completes: {said}")
