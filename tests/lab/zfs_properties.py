"""Zvols and datasets on which an administrator or Proxmox has set properties."""
from typing import Any

from case import case
from import_files import MIB
from pool_hosts import DATASET, ZVOLS
from site_of import expect, wait_for
from zfs_real import ZfsSite

NEEDS_WHOLE_IMAGE = True
ENCRYPTED = "-o encryption=on -o keyformat=raw -o keylocation=file:///root/key"


def adopt(lab: ZfsSite, name: str, **expected: Any) -> None:
    lab.run(f"vm import {lab.configuration(name)} --name {name} --in-place --confirm {name}", **expected)


def udev_learns_of_an_adoption(lab: ZfsSite) -> None:
    lab.create_zvol("thick", "-V 4M -o volmode=dev", "/root/image")
    adopt(lab, "thick")
    wait_for(lambda: lab.b.try_(f"test -e /dev/essaim-zvols/$(basename $(realpath {ZVOLS}/thick))")[0] == 0,
             "the zvol is hidden from LVM, although its volmode has not changed")


def a_snapshot_leaves_room(lab: ZfsSite) -> None:
    used = int(lab.sh("b", f"zpool sync; zfs list -Hp -o used {DATASET}"))
    lab.sh("b", f"zfs set quota={used + 4 * MIB + 100_000} {DATASET}")
    remedy = f"zfs set refreservation=none {DATASET}/thick"
    for words in ("vm snapshot thick", "volume snapshot tank/thick copy"):
        lab.run(words, says=remedy, status=1)
    lab.run("volume extend tank/thick +8M", says="raise the quota", status=1)
    lab.sh("b", f"{remedy}; zfs set quota=none {DATASET}")


def a_received_zvol_is_still_ours(lab: ZfsSite) -> None:
    zvol = f"{DATASET}/thick"
    lab.sh("b", f"""set -e; zfs set sync=always 'site:note=two words' {zvol}; zfs snapshot {zvol}@move
zfs send -p {zvol}@move >/root/stream; zfs destroy -r {zvol}; zfs receive {zvol} </root/stream
zfs destroy {zvol}@move; udevadm settle""")
    listed = lab.sh("b", f"zfs receive {zvol}-copy </root/stream; /usr/libexec/essaim/essaim-copy pool backing "
                         f"{ZVOLS}/thick list $(zfs get -H -o value essaim:tag {zvol})")
    expect(listed == f"{ZVOLS}/thick", f"beneath DRBD, a copy under another name would not be removed: {listed}")
    lab.run("vm snapshot thick good")


def a_revert_keeps_properties(lab: ZfsSite) -> None:
    lab.scribble("thick")
    lab.run("vm revert thick --to good --confirm thick")
    values = lab.sh("b", f"zfs get -H -o value sync,site:note {DATASET}/thick").splitlines()
    expect(lab.has_image("thick") and values == ["always", "two words"], f"the new zvol has them: {values}")


def keys_belong_to_datasets(lab: ZfsSite) -> None:
    lab.sh("b", f"head -c 32 /dev/urandom >/root/key; zfs create {ENCRYPTED} tank/safe")
    lab.create_zvol("keyed", f"-V 4M {ENCRYPTED}", "/root/key")
    adopt(lab, "keyed", says="zfs change-key -i", status=1)
    lab.run("storage add safe --type zfs --pool tank/safe --nodes b")
    for script, reason in (("zfs unload-key tank/safe", "zfs load-key"),
                           ("zfs load-key -a; zfs set readonly=on tank/safe", "not writable")):
        lab.sh("b", script)
        wait_for(lambda: reason in str(lab.essaim("storage list", "b")), f"the storage shows '{reason}'", step=2)


@case("zfs properties: reservations, keys, received zvols, and what a revert keeps", lasts=400)
def properties(new_site: Any) -> None:
    lab = ZfsSite(new_site)
    for part in (udev_learns_of_an_adoption, a_snapshot_leaves_room, a_received_zvol_is_still_ours,
                 a_revert_keeps_properties, keys_belong_to_datasets):
        part(lab)
