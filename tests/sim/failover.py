#!/usr/bin/env python3
"""Random plays in which faults outlast a permit: failover.py SIM_BINARY [--first SEED] [--seeds N].

Three machines run on three to six nodes, of which some do not vote and one may be a witness. Nobody starts a machine
by hand. The simulator itself checks that none runs twice or on a witness, and that each runs somewhere in time.
Each seed is played a second time while ha-maintenance is turned on and off. A third play has a guest with fast
fail-over, and faults that last about as long as such a fail-over.
"""
import argparse
import os
import random
import subprocess
import sys
import tempfile
import time

ROUNDS = 4


def fault(draw, nodes):
    """The steps that begin a fault, and those that end it."""
    one, other = draw.sample(nodes, 2)
    rest = [node for node in nodes if node != one]
    return draw.choice([
        ([f"cut {one} {other}"], ["heal"]),
        ([f"cut {one}>{other}"], ["heal"]),
        ([f"cut {one} {node}" for node in rest], ["heal"]),
        ([f"cut {one} {node}" for node in rest if node != other], ["heal"]),
        ([f"cut {one}>{node}" for node in rest], ["heal"]),
        ([f"cut {node}>{one}" for node in rest], ["heal"]),
        ([f"hang {one}"] + [f"cut {one} {node}" for node in rest], ["heal"]),
        ([f"crash {one}"], [f"start {one}"]),
        ([f"kill {one}"], [f"start {one}"]),
        ([f"pause {one}"], [f"resume {one}"]),
    ])


def switch_maintenance(steps, nodes, draw):
    """Changes ha-maintenance between the steps, often only a moment before the next fault."""
    down = set()
    for step in steps:
        yield step
        verb, _, node = step.partition(" ")
        if verb in ("crash", "kill", "pause"):
            down.add(node)
        elif verb == "start":
            down.discard(node)
        while verb == "run" and draw.random() < 0.4:
            node = draw.choice(sorted(set(nodes) - down))
            yield f"start {node}"  # Its watchdog may have reset it.
            yield f"set {node} ha-maintenance {draw.choice(['on', 'off'])}"
            yield f"run {draw.choice([1, 5, 50, 1100, 3000, 8000])}ms"


def play(seed, maintenance=False):
    draw = random.Random(seed)
    nodes = list("abcdef"[:draw.randint(3, 6)])
    witness = draw.choice([None, "c"])
    hosts = [node for node in nodes if node != witness]
    steps = ["unrelayed"] * (seed % 2)
    settings = random.Random(-seed)  # a stream of its own, so that a seed keeps its faults
    steps += [f"profile {settings.choice(['lan', 'lan', 'default'])}"]
    steps += [f"nodes {len(nodes)}", f"seed {seed}", f"guest {hosts[-1]}", "quiet all", "unattended"]
    steps += draw.choice([[], [], ["fence"]]) + ["init a"]
    steps += [f"join {node} via a" + " witness" * (node == witness) for node in nodes[1:]]
    steps += [f"another {draw.choice(hosts)}" for _ in range(2)] + ["run 40s"]
    steps += settings.choice([[], ["set a ha-permit 10s", "set a ha-watchdog 4s"], ["set a ha-permit 20s"]])
    for _ in range(ROUNDS):
        faults = [fault(draw, nodes) for _ in range(draw.randint(1, 2))]
        for begin, _ in faults:
            steps += begin + [f"run {draw.randint(6000, 50000)}ms"]
        steps += draw.choice([[], ["run 110s"]]) + [step for _, end in faults for step in end]
        steps += [f"start {node}" for node in nodes] + [f"run {draw.randint(1, 40)}s"]
    if maintenance:
        steps = list(switch_maintenance(steps, nodes, settings))
    return "\n".join(steps + ["run 80s", "expect one master", ""])


def fast_play(seed):
    draw = random.Random(seed)
    nodes = ["a", "b", "w"]
    steps = ["node a b", "witness w", "drbd pair a b", f"machine web a drbd pair fast disks {draw.randint(1, 5)}"]
    steps += [f"seed {seed}", "quiet all", f"form {draw.choice('ab')}"] + ["replication pair direct"] * (seed % 2)
    cut, heal = ["replication pair cut"], ["replication pair heal"]
    for _ in range(3 * ROUNDS):
        steps += draw.choice([[], ["ha w fast"], ["ha w fast"], ["ha w normal"]])
        steps += [f"run {draw.choice([1, 50, 1100, 8000])}ms"]
        begin, end = fault(draw, nodes)
        for step in draw.sample([begin, draw.choice([[], cut, cut])], 2):
            steps += step + [f"run {draw.choice([1, draw.randint(3000, 6000)])}ms"]
        steps += draw.choice([[], [], ["run 70s"]])
        for step in draw.sample([end, heal], 2):
            steps += step + [f"run {draw.choice([1, 500, 10000])}ms"]
        steps += [f"start {node}" for node in nodes] + [f"run {draw.randint(1, 30)}s"]
    return "\n".join(steps + ["run 80s", "crash a", "run 70s", "expect machine web b", "expect no split-brain", ""])


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--first", type=int, default=1)
    parser.add_argument("--seeds", type=int, default=40)
    options = parser.parse_args()
    failed = 0
    if os.environ.get("ESSAIM_SWEEP_SECONDS"):  # tools/test --long searches new seeds
        options.first, options.seeds = int(time.time()), 1000
    seeds = range(options.first, options.first + options.seeds)
    plays = [(seed, play(seed, maintenance)) for seed in seeds for maintenance in (False, True)]
    plays += [(seed, fast_play(seed)) for seed in seeds]
    for seed, text in plays:
        with tempfile.NamedTemporaryFile("w", suffix=".play") as file:
            file.write(text)
            file.flush()
            done = subprocess.run([options.binary, "play", "--rewrite", file.name], capture_output=True, text=True)
        if done.returncode:
            failed += 1
            print(f"not ok seed {seed}: {done.stdout}{done.stderr}{'; '.join(text.splitlines())}")
    print(f"{len(plays) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
