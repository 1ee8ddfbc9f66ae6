"""How much of a backup is read to fetch one file from it, in both formats."""
import os
import subprocess
import time
from pathlib import Path

import guest_disks
from disk_copy import closing_clusters
from report import figure
from backup_site import MIB, Vault
from cluster import expect
from migration_site import FOLDER
from vm_needs import define, disk

DATA_MIB = int(os.environ.get("ESSAIM_BACKUP_MIB", 2048))
FILES = ("0/0", "7/21", "31/40")


def cached_bytes(files: list[Path]) -> int:
    sizes = subprocess.run(["fincore", "--bytes", "--noheadings", "--output", "RES", *files], capture_output=True,
                           check=True).stdout
    return sum(map(int, sizes.split()))


def fetch(v: Vault, tree: Path, label: str, path: str) -> tuple[float, float]:
    """Seconds, and the percentage of the backup's size that the kernel has read from the repository."""
    files, output = [one for one in v.folder.rglob("*") if one.is_file()], tree.with_name("output")
    os.sync()
    for one in files:
        with open(one, "rb") as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
    expect(cached_bytes(files) == 0, "the repository is not in the page cache")
    start = time.monotonic()
    v.run("backup", "extract", "web", path, "--label", label, "--output", output)
    seconds = time.monotonic() - start
    expect(output.read_bytes() == (tree / path).read_bytes(), f"{path} is whole")
    output.unlink()
    return seconds, 100 * cached_bytes(files) / (DATA_MIB * MIB)


def backup_extract() -> None:
    with closing_clusters() as clusters:
        v = Vault(clusters).add(usual_key=True)
        tree = Path(v.c.folder, "tree")
        for number in range(DATA_MIB):
            (tree / str(number % 32)).mkdir(parents=True, exist_ok=True)
            (tree / f"{number % 32}/{number // 32}").write_bytes(os.urandom(MIB))
        guest_disks.partitioned(v.s.file(1, f"{FOLDER}/web.img"), "gpt",
                                guest_disks.ext4(tree.with_name("root"), 2 * DATA_MIB, tree))
        define(v.s.h, "web", disk(f"{FOLDER}/web.img"))
        v.run("backup", "run", "web", "--label", "full")
        v.run("vm", "start", "web")
        v.run("backup", "run", "web", "--label", "incremental", "--incremental")
        trials = {label: [fetch(v, tree, label, path) for path in FILES] for label in ("full", "incremental")}
    for label, results in trials.items():
        for metric, values, target in ((f"seconds for a file of 1 MiB, {label}", [one[0] for one in results], None),
                                       (f"percent of the backup read, {label}", [one[1] for one in results], 5)):
            figure("backup_extract", 2, "default", metric, values, target, 2, data_mib=DATA_MIB)
