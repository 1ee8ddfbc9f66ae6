#!/usr/bin/env python3
"""Replays the scripts of fixed/, several at a time, because each mostly waits for its daemons."""
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent


def replay(path: Path) -> subprocess.CompletedProcess[str]:
    return subprocess.run([sys.executable, HERE / "run.py", path], text=True, errors="replace",
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def main() -> int:
    results = []
    with ThreadPoolExecutor(len(os.sched_getaffinity(0)) + 1) as pool:
        for done in pool.map(replay, sorted(HERE.glob("fixed/*.walk"))):
            print(done.stdout, end="", flush=True)  # ends with a count, which tests/suites.py adds up
            results.append(done.returncode == 0)
    return 0 if results and all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
