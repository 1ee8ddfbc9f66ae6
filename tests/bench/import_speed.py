"""import_speed.py: `vm import` of a compressed VMA archive, against decompressing and writing it."""
import os
import re
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

from report import figure
from disk_copy import closing_clusters
from everyday_site import run
from import_files import MIB, vma_parts
from importing import HERE, SMALL, import_site
from migration_site import FOLDER

SIZE = 1024 * MIB
ROUNDS = 3


def helper_peaks(folder: str, peaks: dict[str, int], done: threading.Event) -> None:
    """The high-water marks of the helper that reads from that folder, and of its decompressor, in KiB."""
    pids: list[str] = []
    while not done.wait(0.2):
        try:
            for process in [] if pids else Path("/proc").glob("[0-9]*"):
                words = (process / "cmdline").read_text(errors="replace")
                if "\0unpack\0" in words and folder in words:
                    children = (process / "task" / process.name / "children").read_text().split()
                    pids = [process.name, *children] if children else []
            for pid in pids:
                peaks[pid] = int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())[0])
        except (OSError, IndexError):
            pids = []


def write_archive(path: Path) -> None:
    """Its data compresses to about a half."""
    piece = os.urandom(32 * MIB).hex().encode()
    with subprocess.Popen(["zstd", "-q", "-1", "-o", path], stdin=subprocess.PIPE) as zstd:
        assert zstd.stdin is not None
        zstd.stdin.writelines(vma_parts(SMALL, {"drive-ide0": piece * (SIZE // len(piece))}, shuffled=False))


def measure(clusters: list[Any]) -> None:
    s, old = import_site(clusters)
    archive, plain = old / "a.vma.zst", s.file(1, f"{FOLDER}/plain")
    old.mkdir()
    write_archive(archive)
    references, imports, memory = [], [], []
    for number in range(ROUNDS):
        os.sync()
        began = time.monotonic()
        with open(plain, "wb") as out:
            subprocess.run(["zstd", "-dc", archive], stdout=out, check=True)
            os.fsync(out.fileno())
        references.append(time.monotonic() - began)
        plain.unlink()
        os.sync()
        peaks, done = dict[str, int](), threading.Event()
        threading.Thread(target=helper_peaks, args=(str(old), peaks, done), daemon=True).start()
        began = time.monotonic()
        operation = run(s, "vm", "import", archive, *HERE, "--name", f"m{number}", "--detach")
        s.c.essaim(1, "op", "wait", operation.strip(), as_json=False, timeout=900)
        imports.append(time.monotonic() - began)
        done.set()
        assert peaks, "the helper was not seen"
        memory.append(sum(peaks.values()) * 1024 / 1e6)
        os.truncate(s.file(1, f"{FOLDER}/m{number}.raw"), 0)
    figure("import", 3, "default", "decompress_and_write_s", references)
    figure("import", 3, "default", "import_s", imports)
    figure("import", 3, "default", "ratio", [ours / theirs for ours, theirs in zip(imports, references)], 1.2)
    figure("import", 3, "default", "peak_memory_mb", memory, 64)


def import_speed() -> None:
    with closing_clusters() as clusters:
        measure(clusters)
