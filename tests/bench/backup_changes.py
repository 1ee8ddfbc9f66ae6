"""An incremental backup of a running machine against a full one, with 1 % of the disk changed in four places."""
import os
import time

from disk_copy import closing_clusters
from report import figure
from backup_site import MIB, Vault
from migration_site import FOLDER
from vm_needs import define, disk

DATA_MIB = int(os.environ.get("ESSAIM_BACKUP_MIB", 4096))
PLACES, TRIALS = 4, 3


def seconds_of(v: Vault, *words: str) -> float:
    start = time.monotonic()
    v.run("backup", "run", "web", *words)
    return time.monotonic() - start


def backup_changes() -> None:
    size, seconds, shares = DATA_MIB * MIB // 100 // PLACES, [], []
    with closing_clusters() as clusters:
        v = Vault(clusters).add(usual_key=True)
        with open(v.s.file(1, f"{FOLDER}/web.img"), "wb") as image:
            for _ in range(DATA_MIB):
                image.write(os.urandom(MIB // 4) * 4)
        define(v.s.h, "web", disk(f"{FOLDER}/web.img"))
        v.run("vm", "start", "web")
        first = seconds_of(v, "--incremental")
        for _ in range(TRIALS):
            for place in range(PLACES):
                (v.tools / "change").write_bytes(os.urandom(size))
                v.as_guest("web", f"write -s {v.tools}/change {place * DATA_MIB // PLACES + 3}M {size}")
            seconds.append(seconds_of(v, "--incremental"))
            shares.append(100 * v.manifest(v.listed()[0])["read"] / (DATA_MIB * MIB))
        v.run("vm", "stop", "web")
        v.run("vm", "start", "web")
        full = seconds_of(v, "--incremental")
    for metric, values, target in (
            ("seconds of the first backup", [first], None),
            ("seconds of a full read that stores nothing new", [full], None),
            ("time of an incremental backup relative to that", [one / full for one in seconds], 0.2),
            ("percent of the disk that it reads", shares, 5)):
        figure("backup_changes", 2, "default", metric, values, target, 2, data_mib=DATA_MIB)
