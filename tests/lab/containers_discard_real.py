"""The space that a container frees in a thin pool, also below DRBD."""
import os
from typing import Any

from case import case
from container_template import busybox
from containers_real import EXEC, run
from drbd_tutorial import essaim
from site_of import Site, wait_for

NEEDS_WHOLE_IMAGE = True
POOL_MIB, BALLAST_MIB = 160, 24
GROWTH_MIB = 4  # Meanwhile ext4 initializes 3 MiB of inode tables, and the guest boots.


def used_mib(host: Any) -> float:
    return float(host.sh("lvs --noheadings -o data_percent vg0/pool 2>/dev/null", limit=120)) * POOL_MIB / 100


def add_pools(site: Site) -> None:
    site.at_once(lambda host: host.sh(f"modprobe dm-thin-pool; lvcreate -q -L {POOL_MIB}M -T vg0/pool", 300), "ab")
    site["a"].put("/root/tiny.tar.gz", busybox(("ballast", os.urandom(BALLAST_MIB << 20))))
    essaim(site, "storage add thin --type lvm-thin --vg vg0 --pool pool --nodes a,b")
    essaim(site, "storage add mirror --type drbd --nodes a,b --on thin")


def free_space(site: Site) -> None:
    for storage, hosts in (("thin", "a"), ("mirror", "ab")):
        essaim(site, f"ct create on-{storage} --template /root/tiny.tar.gz --disk 48M@{storage} --memory 64M --node a")
        essaim(site, f"vm start on-{storage}")
        before = {name: used_mib(site[name]) for name in hosts}
        site["c"].sh(f"{EXEC} on-{storage} -- sh -c 'rm /ballast; sync' </dev/null", limit=200)
        wait_for(lambda: all(before[name] - used_mib(site[name]) > BALLAST_MIB - GROWTH_MIB for name in hosts),
                 f"the space returns from {storage}: {before}", 120, 3)


@case("containers: freed space returns to a thin pool, and to both pools below DRBD", lasts=400)
def discarded(new_site: Any) -> None:
    run(new_site, add_pools, free_space)
