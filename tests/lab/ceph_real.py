"""A container on Ceph, through the kernel's rbd driver and the packages' sandboxes."""
from typing import Any

import container_template
import packages
from case import case
from ceph import POOL
from pool_hosts import ceph_options, start_ceph, wire_for_ceph
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True


class ContainerSite:
    def __init__(self, new_site: Any) -> None:
        self.site = new_site(count=1, whole="a")
        self.host = self.site["a"]
        wire_for_ceph(self.host)
        self.site.boot()
        packages.install(self.host, "essaim-lxc")
        self.host.put("/root/busybox.tar", container_template.busybox())
        self.host.sh("modprobe loop; mkdir /srv/home; systemctl restart essaimd", 120)
        self.site.form()
        self.ceph = start_ceph(self.site, "a")
        self.run("storage add home --type dir --path /srv/home")
        self.run(f"storage add pool {ceph_options('a')}")

    def run(self, words: str) -> str:
        return str(self.host.sh(f"essaim --timeout 10m {words}", 900)).strip()

    def mappings(self) -> list[str]:
        return str(self.host.sh("ls /sys/bus/rbd/devices")).split()


def lives_on_ceph(lab: ContainerSite) -> None:
    lab.run("ct create mail --template /root/busybox.tar --disk 32M@pool --memory 32M")
    expect(not lab.mappings(), "the image is released after its creation")
    lab.run("vm start mail")
    lab.run("ct exec mail -- sh -c 'echo first >/mark'")
    lab.run("vm snapshot mail good")
    lab.run("ct exec mail -- sh -c 'echo second >/mark'")
    lab.run("volume extend pool/mail 64M")
    expect(int(lab.run("ct exec mail -- df -k /").split()[-5]) > 40 << 10, "its file system has grown")
    lab.run("vm stop mail")
    expect(not lab.mappings(), "and after a stop")
    lab.run("vm revert mail --to good --confirm mail")
    lab.run("vm start mail")
    expect(lab.run("ct exec mail -- cat /mark") == "first", "the snapshot has what was written before it")


def refuses_another_tag(lab: ContainerSite) -> None:
    image = f"{POOL}/mail"
    own = lab.ceph.ask("rbd", "image-meta", "list", image)["essaim.tag"]
    lab.ceph.run("rbd", "image-meta", "set", image, "essaim.tag", "essaim-7-0123456789abcdef")
    error = lab.run("vm start mail 2>&1 || true")
    expect("is not the recorded volume" in error and not lab.mappings(), f"the start is refused: {error}")
    lab.ceph.run("rbd", "image-meta", "set", image, "essaim.tag", own)


def survives_its_supervisor(lab: ContainerSite) -> None:
    lab.host.sh("systemctl kill -s KILL 'essaim-lxc@*'")
    wait_for(lambda: not lab.mappings(), "the image of a killed container is released", 120, 2)
    expect(not lab.ceph.ask("rbd", "status", f"{POOL}/mail")["watchers"], "Ceph has no client for it")
    refuses_another_tag(lab)
    lab.run("vm start mail")
    lab.run("vm migrate mail --storage home --offline")
    expect(lab.run("ct exec mail -- cat /mark") == "first" and not lab.mappings(), "it has moved off the pool")


@case("ceph: a container runs on the kernel's rbd, and has snapshots, grows and moves", lasts=900)
def container(new_site: Any) -> None:
    lab = ContainerSite(new_site)
    lives_on_ceph(lab)
    survives_its_supervisor(lab)
