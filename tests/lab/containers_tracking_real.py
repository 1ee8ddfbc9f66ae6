"""Writes are tracked on each kind of block device, and each copy equals its source byte for byte.

The thin pools hold old data and do not zero their chunks, so a write there exposes the rest of its chunk.
"""
import os
import re
from typing import Any

from case import case
from container_template import INITTAB, busybox
from containers_real import EXEC, run
from drbd_tutorial import await_machines, essaim
from site_of import Site, expect, wait_for

NEEDS_WHOLE_IMAGE = True
SIZE_BYTES = 32 << 20
# At its shutdown the guest changes old blocks, and writes into chunks that nothing has used.
LAST = """n=$(wc -l </boots); put() { dd if=$1 of=$2 bs=4k seek=$3 count=$4 conv=notrunc $5; }
put /dev/urandom /ballast $((n * 40)) 20 oflag=direct; put /dev/zero /ballast $((500 + n * 40)) 30
put /dev/urandom /unused $((n * 600)) 1"""
WORK = "while sleep 1; do date >>/log; sync; done"
# The start on the target would change the copy. Services for a running container are not held.
HOLD = """[Service]
ExecStartPre=/bin/sh -c 'while [ -e /run/hold ] && ! ls /run/essaim-lxc/*.run; do sleep 1; done'
TimeoutStartSec=infinity
"""
POOL = """modprobe dm-thin-pool; lvcreate -q -L 160M -c 1M -Zn --discards nopassdown -T vg0/pool
lvcreate -q -V 160M -T vg0/pool -n old; yes | head -c 160M | dd of=/dev/vg0/old bs=1M iflag=fullblock oflag=direct
lvremove -qy vg0/old; mkdir -p /run/systemd/system/essaim-lxc@.service.d"""


def prepare(host: Any) -> None:
    host.sh(f"set -e; {POOL}", limit=300)
    host.put("/run/systemd/system/essaim-lxc@.service.d/hold.conf", HOLD.encode())
    host.sh("systemctl daemon-reload", limit=120)


def await_boot(site: Site, host: str) -> None:
    await_machines(site, ["mail"], state="running", node=host)
    wait_for(lambda: site["c"].try_(f"{EXEC} mail -- pidof sleep </dev/null", 200)[0] == 0, "it works", 200, 2)


def create(site: Site) -> None:
    site.at_once(prepare, "ab")
    site["a"].put("/root/tiny.tar.gz", busybox(("ballast", os.urandom(8 << 20)), ("etc/last", LAST.encode()),
                                               ("etc/inittab", f"{INITTAB}::shutdown:/bin/sh /etc/last\n".encode()),
                                               work=WORK))
    for words in ("storage add thin --type lvm-thin --vg vg0 --pool pool --nodes a,b",
                  "storage add mirror --type drbd --nodes a,b --on thin",
                  f"ct create mail --template /root/tiny.tar.gz --disk {SIZE_BYTES >> 20}M@fast --memory 64M --node a",
                  "vm start mail"):
        essaim(site, words)
    await_boot(site, "a")
    site["c"].sh(f"{EXEC} mail -- fallocate -l 12M /unused </dev/null", limit=200)


def checksum(host: Any, path: str) -> str:
    return str(host.sh(f"dd if={path} bs=1M count={SIZE_BYTES >> 20} iflag=direct status=none | md5sum", limit=200))


def move(site: Site, words: str, source: tuple[str, str], target: tuple[str, str], beneath: str = "") -> None:
    """Both are a host and a path. `beneath` has the data of a DRBD source, which is demoted after the copy."""
    old, new = site[source[0]], site[target[0]]
    old.sh(f"cat {source[1]} >/dev/null", limit=200)  # The next write makes the device's cache stale.
    site["c"].sh(f"{EXEC} mail -- dd if=/dev/urandom of=/ballast bs=64k seek=85 count=1 conv=notrunc,fsync </dev/null",
                 limit=200)
    new.sh("touch /run/hold")
    number = int(old.sh(f"essaim --timeout 120s vm migrate mail {words} --detach 2>/dev/null", limit=300))
    starts = f"journalctl -u essaimd | grep -q 'operation {number}: start it'"
    wait_for(lambda: new.try_(starts)[0] == 0, "the copy is complete", 600, 2)
    sums = checksum(old, beneath or source[1]), checksum(new, target[1])
    new.sh("rm /run/hold")
    result = str(essaim(site, f"op wait {number}"))
    expect(sums[0] == sums[1] and "whole volume" not in result, f"{words}: {sums} {result}")
    await_boot(site, new.name)
    advice = re.findall(r"essaim (volume confirm \d+|volume remove mirror/mail)", result)
    expect(advice, f"it says how to remove the old disk: {result}")
    essaim(site, advice[0])


def from_lvm_to_a_pool(site: Site) -> None:
    move(site, "--to b --storage fast=thin", ("a", "/dev/vg0/mail"), ("b", "/dev/vg0/mail"))


def from_the_pool_to_drbd(site: Site) -> None:
    move(site, "--storage mirror", ("b", "/dev/vg0/mail"), ("b", "/dev/essaim/mirror/mail"))


def from_drbd_to_lvm(site: Site) -> None:
    move(site, "--storage fast", ("b", "/dev/essaim/mirror/mail"), ("b", "/dev/vg0/mail"),
         beneath="$(echo /dev/vg0/essaim-*-op*)")


@case("containers: a migration tracks the writes to LVM, a thin pool and DRBD", lasts=500)
def tracked(new_site: Any) -> None:
    run(new_site, create, from_lvm_to_a_pool, from_the_pool_to_drbd, from_drbd_to_lvm)
