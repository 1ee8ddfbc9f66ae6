"""import_container.py: a verified `vm import` of a container's backup, against `tar -x` and a sync."""
import contextlib
import io
import os
import random
import re
import subprocess
import tarfile
import threading
import time
from pathlib import Path

from report import figure
from container_site import Site, site
from disk_copy import closing_clusters
from import_files import MIB
from importing_containers import HERE
from importing_exact import VZDUMP

FILES = 20000  # About a Debian system.
FILES_PER_FOLDER = 10
ROUNDS = 3


def write_backup(archive: Path, files: int) -> None:
    """Half of the files have less than 3 kB, and the mean is about 25 kB."""
    r, data = random.Random(1), os.urandom(32 * MIB)
    with tarfile.open(archive, "w") as tar:
        def add(name: str, contents: bytes = b"", kind: bytes = tarfile.REGTYPE) -> None:
            member = tarfile.TarInfo(name)
            member.size, member.type = len(contents), kind
            member.pax_headers = {"mtime": "1700000000.5"}  # vzdump gives each member such a header.
            tar.addfile(member, io.BytesIO(contents))
        add("etc/vzdump/pct.conf", b"unprivileged: 1\nrootfs: local:1/root,size=8G\n")
        add("sbin/init")
        for number in range(files):
            folder = f"usr/{number // 1000}/{number // FILES_PER_FOLDER}"
            if number % FILES_PER_FOLDER == 0:
                add(folder, kind=tarfile.DIRTYPE)
            add(f"{folder}/{number}", data[:int(r.lognormvariate(8, 2.1))])


def watch_memory(s: Site, peaks: dict[int, int], done: threading.Event) -> None:
    """The high-water marks of the service's processes, which handle all the data, in KiB."""
    while not done.wait(0.1):
        for pid, command in s.hosts[1].processes().items():
            with contextlib.suppress(OSError, IndexError):
                if command.endswith(" serve"):
                    peaks[pid] = int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0])


def time_tar(archive: Path, folder: Path) -> float:
    """The files stay, because deleting them would slow down the next round."""
    folder.mkdir()
    os.sync()
    began = time.monotonic()
    subprocess.run(["tar", "-C", folder, *VZDUMP, "-xf", archive], check=True)
    subprocess.run(["sync", "-f", folder], check=True)
    return time.monotonic() - began


def time_import(s: Site, archive: Path, name: str) -> tuple[float, float]:
    """Seconds, and MB of memory."""
    peaks, done = dict[int, int](), threading.Event()
    os.sync()
    threading.Thread(target=watch_memory, args=(s, peaks, done), daemon=True).start()
    began = time.monotonic()
    said = s.run("vm", "import", archive, *HERE, "--name", name)
    seconds = time.monotonic() - began
    done.set()
    assert peaks and "differences=0]" in said, said
    os.truncate(s.shared / f"{name}.raw", 0)
    return seconds, sum(peaks.values()) * 1024 / 1e6


def measure(s: Site) -> None:
    archive = Path(s.c.folder, "old.tar")

    def prepare(files: int) -> tuple[str, int, str]:
        write_backup(archive, files)
        return "import_container", 3, f"{files} files, {archive.stat().st_size // MIB} MiB"
    title = prepare(FILES)
    references, imports, memory = zip(*((time_tar(archive, Path(s.c.folder, f"tar{number}")),
                                         *time_import(s, archive, f"c{number}")) for number in range(ROUNDS)))
    figure(*title, "tar_and_sync_s", references)
    figure(*title, "import_s", imports)
    figure(*title, "ratio", [ours / theirs for ours, theirs in zip(imports, references)], 2)
    figure(*title, "peak_memory_mb", memory, 64)
    title = prepare(4 * FILES)
    figure(*title, "peak_memory_mb", [time_import(s, archive, "large")[1]], round(1.2 * max(memory), 1))


def import_container() -> None:
    with closing_clusters() as clusters, site(clusters) as s:
        measure(s)
