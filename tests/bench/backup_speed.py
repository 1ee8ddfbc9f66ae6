"""backup_speed.py: the backup of a stopped disk against restic alone, a sparse disk of 1 TiB, and their memory."""
import contextlib
import os
import re
import shutil
import subprocess
import threading
import time
from pathlib import Path
from typing import Callable

from disk_copy import closing_clusters
from report import figure
from backup_site import MIB, Vault
from migration_site import FOLDER
from vm_needs import define, disk

DATA_MIB = int(os.environ.get("ESSAIM_BACKUP_MIB", 2048))
TRIALS = 3


def peak_mb(v: Vault) -> float:
    total = 0
    for pid in v.processes("restic") + v.helpers():
        with contextlib.suppress(OSError):
            total += sum(map(int, re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())))
    return total * 1024 / 1e6


def observed(v: Vault, command: Callable[[], object]) -> tuple[float, float]:
    """Seconds, and the peak memory of restic and the helper. The repository is empty again afterwards."""
    peaks, done = [0.0], threading.Event()

    def sample() -> None:
        while not done.wait(0.2):
            peaks.append(peak_mb(v))

    threading.Thread(target=sample).start()
    start = time.monotonic()
    try:
        command()
        return time.monotonic() - start, max(peaks)
    finally:
        done.set()
        for name in ("data", "index", "snapshots"):
            shutil.rmtree(v.folder / name)
            (v.folder / name).mkdir()


def restic_alone(v: Vault, path: Path) -> None:
    with open(path, "rb") as data:
        restic = v.restic("backup", "--stdin", stdin=data, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        said = restic.communicate()[1]
    if restic.returncode != 0:
        raise RuntimeError(f"restic was ended by signal {-restic.returncode}" if restic.returncode < 0 else
                           f"restic has failed: {said.strip()}")


def backup() -> None:
    with closing_clusters() as clusters:
        v = Vault(clusters).add(usual_key=True)
        dense, sparse = (v.s.file(1, f"{FOLDER}/{name}.img") for name in ("dense", "sparse"))
        with open(dense, "wb") as first, open(sparse, "wb") as second:
            for index in range(DATA_MIB):
                block = os.urandom(MIB // 2) * 2
                first.write(block)
                second.seek(index * ((1 << 40) // DATA_MIB // MIB * MIB))
                second.write(block)
            second.truncate(1 << 40)
        for name in ("dense", "sparse"):
            define(v.s.h, name, disk(f"{FOLDER}/{name}.img"))
        trials = [(observed(v, lambda: restic_alone(v, dense)), observed(v, lambda: v.run("backup", "run", "dense")),
                   observed(v, lambda: v.run("backup", "run", "sparse"))) for _ in range(TRIALS)]
    for metric, values, target in (
            ("seconds of restic alone", [alone[0] for alone, _, _ in trials], None),
            ("time relative to restic alone", [ours[0] / alone[0] for alone, ours, _ in trials], 1.3),
            ("time of a sparse 1 TiB relative to a dense disk", [big[0] / ours[0] for _, ours, big in trials], None),
            ("peak memory of restic and the helper, MB", [max(ours[1], big[1]) for _, ours, big in trials], 200)):
        figure("backup", 2, "default", metric, values, target, 2, data_mib=DATA_MIB)
