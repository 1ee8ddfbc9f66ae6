"""backup_thin.py: the backup of a thin volume of 1 TiB against one that its data fills, in a lab machine.

The lab's images must be in the cache: run tests/lab/run.py backup once.
"""
import os
import tempfile
import time

from drbd_bench import BUILD  # It adds the lab to the search path.
import packages
from backup_site_real import BackupSite
from report import figure
from site_of import Site

DATA_MIB, TRIALS = 16, 3
SIZES_MIB = {"filled": DATA_MIB, "scattered": 1 << 20}


def back_up(lab: BackupSite, name: str) -> tuple[float, float]:
    """Seconds, and the MiB that were read from the volume."""
    lab.sh("b", "cd /srv/vault; rm -rf data/*/* index/* snapshots/*; echo 1 >/proc/sys/vm/drop_caches")
    before, start = lab.mib_read(name), time.monotonic()
    lab.run(f"backup run {name} --to vault")
    return time.monotonic() - start, lab.mib_read(name) - before


def measure(lab: BackupSite) -> None:
    for name, size_mib in SIZES_MIB.items():
        lab.run(f"vm create {name} --memory 16M --node b --disk {size_mib}M@wide")
        lab.sh("b", f"for at in $(seq 0 {size_mib // DATA_MIB} {size_mib - 1}); do"
                    f" dd if=/dev/urandom of=/dev/vg0/{name} bs=1M seek=$at count=1 oflag=direct; done")
    trials = [(back_up(lab, "filled"), back_up(lab, "scattered")) for _ in range(TRIALS)]
    for metric, values in (("seconds for the filled volume", [small[0] for small, _ in trials]),
                           ("time of 1 TiB relative to that", [big[0] / small[0] for small, big in trials]),
                           ("MiB read from the volume of 1 TiB", [big[1] for _, big in trials])):
        figure("backup_thin", 2, "lab", metric, values, None, 2, data_mib=DATA_MIB)


def backup_thin() -> None:
    sites = list[Site]()

    def new_site(**settings: object) -> Site:
        sites.append(Site(BUILD, **settings))
        return sites[-1]
    with tempfile.TemporaryDirectory() as os.environ[packages.SHARED]:
        try:
            measure(BackupSite(new_site))
        finally:
            for site in sites:
                site.close()
                site.forget()
