"""A copy onto a real Ceph pool against qemu-img, and the processes that a large pool costs."""
import os
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from report import figure
from swarm import lab, wait_for
from ceph import POOL
from ceph_site import CephSite
from disk_copy import closing_clusters
from migration_site import FOLDER

COPY_MIB, IMAGES = 1024, 1000
CREATE_IMAGES = f"""import rados, rbd, sys
with rados.Rados(conffile=sys.argv[1]) as cluster, cluster.open_ioctx("{POOL}") as pool:
    for number in range({IMAGES}):
        rbd.RBD().create(pool, f"other-{{number}}", 1 << 20)"""


def seconds(work: Callable[[], object]) -> float:
    os.sync()
    start = time.monotonic()
    work()
    return time.monotonic() - start


def by_hand(site: CephSite, source: Path) -> None:
    target = f"rbd:{POOL}/by-hand:conf={site.ceph.configuration}"
    for words in ("convert -t writeback -f raw -O raw", "compare -q -f raw -F raw"):
        lab.run("ip", "netns", "exec", "n1", "qemu-img", *words.split(), str(source), target)


def measure_copies(site: CephSite) -> None:
    site.do("volume", "create", "local/big", f"{COPY_MIB}M", "--node", "n1")
    source = site.file(1, f"{FOLDER}/big.raw")
    with open(source, "r+b") as out:
        for _ in range(COPY_MIB):
            out.write(os.urandom(1 << 20))
    trials = []
    for _ in range(3):
        ours = seconds(lambda: site.do("volume", "copy", "local/big", "pool/big"))
        site.do("volume", "remove", "pool/big")
        trials.append((ours, seconds(lambda: by_hand(site, source))))
        site.ceph.run("rbd", "rm", "--no-progress", f"{POOL}/by-hand")
    figure("ceph", 2, "default", "copy of 1 GiB onto Ceph, s", [ours for ours, _ in trials], None, 2)
    figure("ceph", 2, "default", "relative to qemu-img convert and compare",
           [ours / theirs for ours, theirs in trials], 1.3, 2)


def measure_listing(site: CephSite) -> None:
    subprocess.run(["/usr/bin/python3", "-c", CREATE_IMAGES, site.ceph.configuration], check=True)
    site.do("volume", "create", "pool/last", "1M")
    calls, wrapper = Path(site.c.folder, "calls"), Path(site.c.folder, "rbd")
    wrapper.with_suffix(".real").touch()
    wrapper.write_text(f'#!/bin/sh\necho "$1" >>{calls}\nexec {wrapper}.real "$@"\n')
    wrapper.chmod(0o755)
    site.run(1, "sh", "-c", "mount --bind /usr/bin/rbd $0.real; mount --bind $0 /usr/bin/rbd", str(wrapper))
    calls.touch()
    site.do("volume", "list")
    wait_for(lambda: calls.read_text().split().count("ls") >= 3, "the host has listed the pool three times", 90)
    runs = calls.read_text().split()
    figure("ceph", 2, "default", f"runs of rbd for one look at {IMAGES} images", [len(runs) / runs.count("ls")], 1, 2)


def ceph() -> None:
    with closing_clusters() as clusters:
        site = CephSite(clusters, size_mib=8192)
        measure_copies(site)
        measure_listing(site)
