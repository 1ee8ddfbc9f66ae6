#!/usr/bin/env python3
"""A random walk over the commands that change guests, volumes and backups. README.md describes it."""
import argparse
import json
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from collections import Counter
from pathlib import Path
from typing import Any, Iterator

import fixtures_path  # noqa: F401
import lab
import script
import shrinker
from script import Step

Journal = list[dict[str, Any]]
LIMIT_S = 6 * 3600


def trial(order: dict[str, Any], quiet: bool = False, keep: bool = False) -> tuple[Journal, bool]:
    """Returns the journal, and whether the process and its daemons ended cleanly."""
    folder = Path(tempfile.mkdtemp(prefix="essaim-walk-"))
    (folder / "order").write_text(json.dumps(order))
    (folder / "journal").touch()
    command = lab.isolated_command(LIMIT_S, ["-Su", str(Path(__file__).resolve().with_name("trial.py")), str(folder)])
    process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL if quiet else None,
                               stderr=subprocess.STDOUT)
    try:
        clean = process.wait() == 0
        return [json.loads(line) for line in (folder / "journal").read_text().splitlines()], clean
    finally:
        process.terminate()
        process.wait()
        if keep:
            print(f"# The disks and logs are in {folder}.")
        else:
            shutil.rmtree(folder, ignore_errors=True)


def steps_of(journal: Journal) -> list[Step]:
    return [script.parse_step(line["step"]) for line in journal]


def guesses(journal: Journal) -> Iterator[list[Step]]:
    changed, used = ([set(line[name]) for line in journal] for name in ("changed", "subjects"))
    return shrinker.guesses(steps_of(journal), changed, used)


def shorten(journal: Journal, seconds: float, ceph: bool = False) -> Journal:
    """The journal of the shortest replay that ends with the same kind of fault."""
    best, until = journal, time.monotonic() + seconds
    tried: set[str] = set()

    def fails(steps: list[Step]) -> bool:
        nonlocal best
        text = script.text(steps)
        if time.monotonic() >= until or text in tried:
            return False
        tried.add(text)
        replay, _ = trial({"script": text, "go_on": True, "ceph": ceph}, quiet=True)
        if len(replay) == len(steps) and journal[-1]["kinds"][0] in replay[-1]["kinds"]:
            best = replay
        return best is replay

    shrinker.shrink(next(filter(fails, guesses(journal)), steps_of(journal)), fails)
    return best


def script_of(journal: Journal) -> str:
    lines = [f"# {fault}" for fault in journal[-1]["faults"]]
    for line in journal:
        results = (result if words in line["step"] else f"{words}: {result}" for words, result in line["given"])
        lines.append(f"{line['step']}  # {'; '.join(results) or 'skipped'}")
    return "\n".join(lines) + "\n"


def report_faults(journal: Journal, asked: argparse.Namespace) -> int:
    """Shrinks and saves the simplest fault of each kind and command. Returns their number."""
    cases: dict[str, list[Journal]] = {}
    for length, line in enumerate(journal, 1):
        if line["kinds"]:
            name = re.sub(r"\W+", "-", f"{line['names']} {line['kinds'][0]}").strip("-")
            cases.setdefault(name, []).append(journal[:length])
    for name, alike in cases.items():
        text = script_of(shorten(min(alike, key=lambda case: len(next(guesses(case)))), asked.shrink, asked.ceph))
        print(f"FAIL {name}")
        if asked.shrink:
            print(text)
        if asked.save:
            asked.save.mkdir(parents=True, exist_ok=True)
            (asked.save / f"{name}.walk").write_text(text)
    return len(cases)


def passes(order: dict[str, Any], asked: argparse.Namespace) -> bool:
    started = time.monotonic()
    journal, clean = trial(order | {"go_on": asked.go_on, "ceph": asked.ceph}, keep=asked.keep)
    results = Counter(result for line in journal for _, result in line["given"])
    print(f"# {results.total()} commands in {time.monotonic() - started:.0f} s:",
          ", ".join(f"{count} {result}" for result, count in results.most_common()))
    return report_faults(journal, asked) == 0 and clean and bool(results)


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("scripts", nargs="*", type=Path, metavar="SCRIPT", help="replay these files or folders")
    parser.add_argument("--commands", type=int, metavar="N", help="how many to draw (100; none after scripts)")
    parser.add_argument("--containers", type=int, metavar="N", help="how many to draw in a walk over containers")
    parser.add_argument("--ceph", action="store_true", help="make the shared storage a real Ceph pool")
    parser.add_argument("--seed", type=int, default=random.randrange(10 ** 6), metavar="N")
    parser.add_argument("--go-on", action="store_true", help="continue after a fault")
    parser.add_argument("--shrink", type=int, metavar="SECONDS", help="the time for each fault (300; 0 for a replay)")
    parser.add_argument("--save", type=Path, metavar="FOLDER", help="write the script of each fault there")
    parser.add_argument("--keep", action="store_true", help="keep the disks and logs")
    asked = parser.parse_args()
    if asked.shrink is None:
        asked.shrink = 0 if asked.scripts else 300
    return asked


def main() -> int:
    asked = arguments()
    if os.geteuid() != 0:
        settings = [f"{name}={value}" for name, value in os.environ.items() if name.startswith("ESSAIM_")]
        os.execvp("sudo", ["sudo", "-n", "env", *settings, sys.executable, *sys.argv])
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    paths = [file for path in asked.scripts for file in sorted(path.glob("*.walk")) or [path]]
    orders: dict[str, dict[str, Any]] = {str(path): {"script": path.read_text()} for path in paths}
    if asked.containers:
        orders[f"containers, seed {asked.seed}"] = {"seed": asked.seed, "containers": asked.containers}
    if asked.commands or not orders:
        orders[f"seed {asked.seed}"] = {"seed": asked.seed, "commands": asked.commands or 100}
    results = []
    for title, order in orders.items():
        print(f"# {title}", flush=True)
        results.append(passes(order, asked))
        print("ok  " if results[-1] else "FAIL", title, flush=True)
    print(f"{sum(results)} passed, {results.count(False)} failed, 0 skipped")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
