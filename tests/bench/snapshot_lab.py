"""The figures of snapshot_times.py on thin LVM, and on DRBD above it, between two lab machines.

Every snapshot moves the guest's counter to another block of the pool, so the pause is the one that the host reports:
from before it pauses the guest until libvirt has resumed it.
"""
import os
import re
import tempfile
from typing import Any

from drbd_bench import BUILD  # It puts tests/lab on the path.

import counter
import packages
from drbd_tutorial import resource
from site_of import Site, wait_for
from snapshot_times import SIZES_MIB, milliseconds, report_pause, report_times
from uefi_tpm import prepare_host

TRIALS = 3
POOL_MIB = 3072
OWN_COMMAND = ("start=$(date +%s%N); lvcreate -qq -s -n own{trial} vg0/thin; "
               "echo $((($(date +%s%N) - start) / 1000000))")


def prepare(host: Any) -> None:
    prepare_host(host)
    host.sh(f"vgcreate -q vg0 /dev/vdb; lvcreate -qy -T -L {POOL_MIB}M --poolmetadatasize 16M vg0/pool", limit=120)


class Lab:
    def __init__(self, site: Site) -> None:
        self.site, self.a = site, site["a"]
        site.boot().at_once(prepare)
        site.form()
        wait_for(lambda: [node["libvirt"] for node in self.run("vm list")["nodes"]] == ["seen"] * 2, "libvirt", 300, 2)
        self.run("storage add thin --type lvm-thin --vg vg0 --pool pool")
        self.run("storage add mirror --type drbd --nodes a,b --on thin --network 10.9.1.0/24")
        self.a.put("/root/web.raw", counter.image(20))

    def run(self, words: str) -> Any:
        return self.site.essaim("a", f"{words} --timeout 120s", limit=600)

    def measure_pause(self, storage: str) -> None:
        self.run(f"vm create {storage} --memory 16M --disk 4M@{storage} --image /root/web.raw --node a")
        self.run(f"vm start {storage}")
        ours, own = [], []
        for trial in range(TRIALS):
            ours.append(int(re.findall(r"paused for (\d+) ms", str(self.run(f"vm snapshot {storage}")))[0]))
            own.append(int(self.a.sh(OWN_COMMAND.format(trial=f"{storage}{trial}"), limit=120).split()[-1]))
        self.run(f"vm stop {storage}")
        report_pause("snapshot_lab", storage, "lvcreate -s", ours, own)

    def create_filled(self, storage: str, name: str, mib: int) -> None:
        self.run(f"vm create {name} --memory 16M --disk {mib}M@{storage} --node a")
        fill = f"dd if=/dev/zero bs=4M count={mib // 4} oflag=direct conv=fsync of="
        if storage == "thin":
            self.a.sh(f"{fill}/dev/vg0/{name}", limit=900)
            return
        drbd = resource(self.a, name)
        self.a.sh(f"drbdadm primary {drbd} && {fill}/dev/essaim/mirror/{name} && udevadm settle && "
                  f"drbdadm secondary {drbd}", limit=900)

    def measure_times(self, storage: str) -> None:
        for size, mib in SIZES_MIB.items():
            self.create_filled(storage, f"{storage}-{size}", mib)
        report_times("snapshot_lab", storage, TRIALS, lambda words: milliseconds(self.run, f"vm {words}"),
                     f"{storage}-")


def snapshot_lab() -> None:
    site = Site(BUILD, count=2, disk_mib=POOL_MIB + 128, whole="ab")
    try:
        with tempfile.TemporaryDirectory() as folder:
            os.environ.setdefault(packages.SHARED, folder)
            lab = Lab(site)
            for measure in (lab.measure_pause, lab.measure_times):
                for storage in ("thin", "mirror"):
                    measure(storage)
    finally:
        site.close()
        site.forget()
