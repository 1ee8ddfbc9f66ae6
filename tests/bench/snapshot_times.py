"""Snapshots in a folder on XFS: the pause against `cp --reflink`, and the times for two amounts of data.

The guest writes a counter 200 times a second. The pause is the longest time without a write.
"""
import os
import statistics
import subprocess
import time
from typing import Any, Callable

import counter
import hosts
from disk_copy import closing_clusters
from everyday_site import MIB, run, site
from guest_snapshots import XFS, add_xfs
from migration_pause import HERTZ, pause_ms
from migration_site import Site
from report import figure

TRIALS = 7
SIZES_MIB = {"small": 100, "large": 1024}


def milliseconds(work: Callable[..., Any], *arguments: Any) -> float:
    start = time.monotonic()
    work(*arguments)
    return 1000 * (time.monotonic() - start)


def report_pause(bench: str, storage: str, command: str, ours: list[Any], own: list[Any]) -> None:
    figure(bench, 2, storage, "ms of pause", ours, None, 1)
    figure(bench, 2, storage, f"ms of {command}", own, None, 1)
    figure(bench, 2, storage, "ms of pause beyond that", [a - b for a, b in zip(ours, own)], 100, 1)


def report_times(bench: str, storage: str, trials: int, time_of: Callable[[str], float], prefix: str = "") -> None:
    """The guests have the names of SIZES_MIB, after the prefix."""
    for words in ("snapshot {0} s{1}", "revert {0} --to s{1} --confirm {0}", "clone {0} {0}{1}"):
        small, large = zip(*([time_of(words.format(prefix + name, trial)) for name in SIZES_MIB]
                             for trial in range(trials)))
        verb = words.split()[0]
        figure(bench, 2, storage, f"ms of a {verb} of 100 MiB", small, None, 0)
        figure(bench, 2, storage, f"{verb} of 1 GiB relative to that",
               [statistics.median(large) / statistics.median(small)], 1.5, 2)


def measure_pause(s: Site) -> None:
    s.create(XFS, ballast_mib=SIZES_MIB["small"], hertz=HERTZ)
    disk, ours, plain = s.file(1, s.path), [], []
    for trial in range(TRIALS):
        ours.append(pause_ms(lambda: counter.read(disk), lambda: run(s, "vm", "snapshot", "web")))
        plain.append(milliseconds(subprocess.check_call, ["cp", "--reflink=always", disk, f"{disk}.{trial}"]))
    run(s, "vm", "stop", "web")
    report_pause("snapshot", "xfs", "cp --reflink", ours, plain)


def measure_times(s: Site) -> None:
    for name, mib in SIZES_MIB.items():
        run(s, "vm", "create", name, "--memory", "16M", "--disk", f"{mib}M@xfs", "--node", "n1")
        with s.file(1, f"{XFS}/{name}.raw").open("r+b") as disk:
            disk.writelines([os.urandom(MIB)] * mib)
            os.fsync(disk)
    report_times("snapshot", "xfs", TRIALS, lambda words: milliseconds(run, s, "vm", *words.split()))


def snapshot() -> None:
    hosts.RUN_IN_MEMORY = True
    with closing_clusters() as clusters:
        s = add_xfs(site(clusters), mib=4096)
        measure_pause(s)
        measure_times(s)
