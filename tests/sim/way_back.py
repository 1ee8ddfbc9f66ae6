#!/usr/bin/env python3
"""After a restore of any set of voters there is a way back to a master: way_back.py SIM_BINARY.

The disks are copied one after the other, with writes between, and then restored together. One `master seize` on any
host, with nobody named dead, must leave a master and the newest write. Where a majority still votes, it is refused.
"""
import itertools
import subprocess
import sys
from typing import Iterator

WITNESS = "c"


def play(nodes: str, restored: tuple[str, ...], seizer: str) -> Iterator[str]:
    yield from (f"nodes {len(nodes)}", "companions", "quiet all", "init a")
    for node in nodes[1:]:
        yield f"join {node} via a" + " witness" * (node == WITNESS)
    yield "run 20s"
    for node in restored:
        yield from (f"put a key before-{node}", "run 12s", f"copy {node}")
    newest = f"before-{restored[-1]}"
    if len(restored) < len(nodes):
        newest = "last"
        yield from ("put a key last", "run 12s")
    yield from (f"rollback {node}" for node in restored)
    for _ in range(2):  # A daemon exits when it learns of the restore, and systemd starts it again.
        yield "run 10s"
        yield from (f"start {node}" for node in nodes)
    yield from ("run 10s", f"seize {seizer}", "run 30s", "expect one master")
    for node in nodes:
        yield from (f"expect standing {node} member", f"get {node} key", f"expect answer {newest}")


def cases() -> Iterator[tuple[str, tuple[str, ...], str]]:
    for nodes in ("ab", "abc", "abcd", "abcde"):
        choose = itertools.permutations if len(nodes) <= 3 else itertools.combinations
        for count in range(1, len(nodes) + 1):
            for restored, seizer in itertools.product(choose(nodes, count), nodes.replace(WITNESS, "")):
                yield nodes, restored, seizer


def main() -> int:
    results = []
    for nodes, restored, seizer in cases():
        done = subprocess.run([sys.argv[1], "play", "-"], input="\n".join(play(nodes, restored, seizer)) + "\n",
                              capture_output=True, text=True)
        results.append(done.returncode == 0)
        name = f"{len(nodes)} nodes, {', '.join(restored)} restored, {seizer} seizes"
        print(f"ok {name}" if results[-1] else f"not ok {name}: {done.stderr.strip()}")
    print(f"{sum(results)} passed, {results.count(False)} failed, 0 skipped")
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
