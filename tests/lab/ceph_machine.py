"""A UEFI machine on Ceph, under AppArmor and the packages' sandboxes. The guest runs only its firmware."""
import base64
from typing import Any

from case import case
from ceph import POOL
from migration_real import prepare_host
from pool_hosts import ceph_options, start_ceph, wire_for_ceph
from site_of import expect, wait_for
from uefi_tpm import UNUSED_BLOCK, VARIABLES

NEEDS_WHOLE_IMAGE = True
VIRSH = "virsh -q -c qemu:///system"
LAST_WRITE = """[Service]
ExecStop=
ExecStop=/bin/sh /root/last-write
"""


def change_variables(letter: str) -> str:
    return f"printf {letter * 12} | dd of={VARIABLES} bs=4096 seek={UNUSED_BLOCK} conv=notrunc,nocreat"


class MachineSite:
    def __init__(self, new_site: Any) -> None:
        site = new_site(count=1, whole="a")
        self.host = site["a"]
        self.host.words += " apparmor=1"
        wire_for_ceph(self.host)
        site.boot()
        prepare_host(self.host)
        site.form()
        self.ceph = start_ceph(site, "a")
        self.run("storage add home --type dir --path /srv/vms")
        self.run(f"storage add pool {ceph_options('a')}")
        self.host.sh("yes mark | head -c 1M >/root/mark.raw")
        self.run("vm create win --firmware uefi --memory 128M --disk 4M@pool --image /root/mark.raw")
        self.state = "essaim.state." + self.host.sh(f"{VIRSH} domuuid win", 120).strip()

    def run(self, words: str) -> None:
        self.host.sh(f"essaim --timeout 10m {words}", 900)

    def pool_has(self, letter: str) -> bool:
        newest = self.ceph.run("rados", "-p", POOL, "listomapkeys", self.state).split()[-1].decode()
        record = self.ceph.run("rados", "-p", POOL, "getomapval", self.state, newest, "-")
        return base64.b64encode(letter.encode() * 9) in record


def moves_while_confined(lab: MachineSite) -> None:
    for words in ("vm start win", "vm pause win", "vm migrate win --storage home", "vm confirm win",
                  "vm migrate win --storage pool"):
        lab.run(words)
    profile = lab.host.sh("cat /proc/$(cat /run/libvirt/qemu/win.pid)/attr/current")
    expect(profile.startswith("libvirt-") and "enforce" in profile, profile)
    expect(lab.ceph.run("rbd", "export", f"{POOL}/win", "-").startswith(b"mark\n" * 1000), "its data is in the pool")


def saves_without_daemons(lab: MachineSite) -> None:
    wait_for(lambda: lab.host.try_("ls /run/essaim-state/*.ceph")[0] == 0, "its state is attached", 300, 2)
    lab.host.sh(f"systemctl stop essaimd essaim-hand.socket essaim-hand; {change_variables('v')}", 300)
    wait_for(lambda: lab.pool_has("v"), "the change reaches the pool", 300, 2)


def saves_during_a_shutdown(lab: MachineSite) -> None:
    """The firmware ignores the power button, so a script makes the guest's last change."""
    lab.host.put("/root/last-write", f"{VIRSH} destroy win; {change_variables('w')}\n")
    lab.host.sh("mkdir /etc/systemd/system/libvirt-guests.service.d")
    lab.host.put("/etc/systemd/system/libvirt-guests.service.d/last-write.conf", LAST_WRITE)
    lab.host.sh("systemctl daemon-reload && systemctl poweroff --no-block", 120)
    wait_for(lambda: not lab.host.is_on(), "the host is off", 400)
    expect(lab.pool_has("w"), "the last change is in the pool")


@case("ceph: a machine moves under AppArmor, and its UEFI state is saved while the host shuts down", lasts=700)
def machine(new_site: Any) -> None:
    lab = MachineSite(new_site)
    for part in (moves_while_confined, saves_without_daemons, saves_during_a_shutdown):
        part(lab)
