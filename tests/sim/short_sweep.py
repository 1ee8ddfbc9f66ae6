#!/usr/bin/env python3
"""A sweep that is short enough for the sanitized build.  usage: short_sweep.py SIM_BINARY"""
import json
import subprocess
import sys

SEEDS = 5  # for each cluster size


def passes(binary: str, nodes: int) -> bool:
    seeds = f"{100 * nodes + 1}..{100 * nodes + SEEDS}"
    done = subprocess.run([binary, "sweep", "--seeds", seeds, "--nodes", str(nodes), "--duration", "600s",
                           "--jobs", "1", "--stored", "/dev/null"], capture_output=True, text=True)
    good = done.returncode == 0 and json.loads(done.stdout)["seeds"] == SEEDS
    print("ok" if good else f"{done.stderr}not ok", f"seeds {seeds} with {nodes} nodes", flush=True)
    return good


if __name__ == "__main__":
    results = [passes(sys.argv[1], nodes) for nodes in range(2, 8)]
    print(f"{results.count(True)} passed, {results.count(False)} failed, 0 skipped")
    sys.exit(not all(results))
