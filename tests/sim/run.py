#!/usr/bin/env python3
"""Stored seeds, each twice, a stored sweep that must meet every situation, a sweep of fresh seeds.

run.py SIM_BINARY [--seconds N] [--first SEED] [--seeds N]: ends after 2,000 seeds or 12 s of CPU time,
whichever comes first; each seed is run twice and the hashes compared. These seeds are always the same, so that a commit
has one result. With a number of seconds (also from ESSAIM_SWEEP_SECONDS) it searches new seeds, chosen by the time, for
that long, and adds the accidents of more than 100 nodes.
"""
import argparse
import collections
import json
import os
import pathlib
import re
import subprocess
import sys
import time

ORDINARY = 12  # s of CPU time
LARGEST = 100  # nodes of an accident, unless the run is long
SHAPES = [(5, "600s"), (3, "600s"), (4, "600s"), (7, "600s"), (2, "600s"), (1, "600s")]
LOSING = "crash,kill,hit-master,pause,suspend,partition,isolate,half-deaf,one-way"  # all that takes a master away
LATER = "ha,death,command,fast,operate,locks,torn,relay,large,tiny-limits"  # drawn by themselves: without them a stored seed means what it meant when it was stored
FAILOVERS = 60  # seeds with nothing else, so that most fail-overs can be judged
BEYOND = 200  # seeds whose clocks drift beyond the bound: authority may overlap, the ledger may not be harmed


def stored(binary, path):
    """Yields (name, sentence of what went wrong or None)."""
    for line in path.read_text().splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        if line.startswith("faults "):
            _, name, why = line.split(maxsplit=2)
            runs = [subprocess.run([binary, "run", "--faults", str(path.with_name("faults") / name)],
                                   capture_output=True, text=True) for _ in range(2)]
            hashes = {json.loads(done.stdout)["trace_hash"] for done in runs if done.stdout.strip()}
            wrong = next((done.stdout + done.stderr for done in runs
                          if done.returncode or json.loads(done.stdout)["undecided_histories"]), None)
            yield f"{name} ({why})", wrong or (None if len(hashes) == 1 else f"two runs differ: {hashes}")
            continue
        nodes, duration, seed, why = line.split(maxsplit=3)
        done = subprocess.run(
            [binary, "sweep", "--seeds", f"{seed}..{seed}", "--nodes", nodes, "--duration",
             duration, "--twice", "--jobs", "1", "--without", LATER], capture_output=True, text=True)
        yield f"seed {seed}, {nodes} nodes ({why})", done.stderr if done.returncode else None


def accidents(binary, path, long):
    """Yields (name, what went wrong or None) of the large swarms' accidents."""
    for line in path.read_text().splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        name, nodes, duration, seed = line.split()
        if int(nodes) > LARGEST and not long:
            continue
        silent = ["--no-facts"] * (int(nodes) >= 1000)  # what a thousand say of themselves costs minutes
        done = subprocess.run([binary, "run", "--accident", name, "--nodes", nodes, "--duration", duration, "--seed",
                               seed, *silent], capture_output=True, text=True)
        yield f"a swarm of {nodes} lives through '{name}'", done.stdout or done.stderr if done.returncode else None


def facts_agree(binary):
    """None, or what went wrong: each says five things of itself, and all must come to hold the same."""
    done = subprocess.run([binary, "run", "--membership", "--nodes", "200", "--duration", "90s", "--seed", "1"],
                          capture_output=True, text=True)
    agreed = done.returncode == 0 and json.loads(done.stdout)["facts_agree_s"]
    return None if agreed else done.stdout or done.stderr


def situations(binary, path):
    """Yields (sentence, good, why not) for each sweep of situations.txt, then for what they met together."""
    met, faults, undecided = collections.Counter(), collections.Counter(), 0
    for line in path.read_text().splitlines():
        if not line.strip() or line.startswith("#"):
            continue
        nodes, duration, first, last, *options = line.split()
        done = subprocess.run(
            [binary, "sweep", "--seeds", f"{first}..{last}", "--nodes", nodes, "--duration", duration,
             "--keep-going", *options], capture_output=True, text=True)
        yield f"sweep of seeds {first}..{last}, {nodes} nodes, for the situations", done.returncode == 0, done.stderr
        summary = json.loads(done.stdout or "{}")
        met.update(summary.get("situations", {}))
        faults.update(summary.get("faults_by_kind", {"all": 0}))
        undecided += summary.get("undecided_histories", 1)
    for sentence, count in met.items():
        yield f"sometimes: {sentence} ({count} times)", count > 0, "never met in the stored sweep"
    idle = [kind for kind, count in faults.items()
            if count == 0 and kind not in ("beyond", "ha", "fast", "locks", "relay", "large", "tiny-limits")]  # conditions of a whole run
    yield "every kind of fault befell somebody in it", not idle, f"never: {idle}"
    yield "and every history of the ledger was decided", undecided == 0, f"{undecided} were not"


def beyond(binary):
    """None, or what went wrong in runs whose clocks break the assumption."""
    done = subprocess.run([binary, "sweep", "--seeds", f"1..{BEYOND}", "--nodes", "5", "--duration", "300s", "--beyond"],
                          capture_output=True, text=True)
    summary = json.loads(done.stdout) if done.stdout.strip() else {}
    good = done.returncode == 0 and summary["violations"] == 0 and summary["expected_overlaps"] > 0
    return None if good else done.stderr + done.stdout[:600]


def failovers(binary):
    """None, or what went wrong where masters are lost in every way, and nothing else is."""
    done = subprocess.run([binary, "sweep", "--seeds", f"1..{FAILOVERS}", "--nodes", "5", "--duration", "600s",
                           "--kinds", LOSING, "--keep-going"], capture_output=True, text=True)
    summary = json.loads(done.stdout) if done.stdout.strip() else {}
    judged = summary.get("situations", {}).get("a fail-over with no other fault near it was timed", 0)
    return None if done.returncode == 0 and judged >= FAILOVERS // 2 else done.stderr + f"{judged} were judged"


def notices_missing_failover(binary):
    """None, or the five consecutive seeds that all pass although no machine fails over."""
    for first in range(1, 21, 5):
        done = subprocess.run([binary, "sweep", "--seeds", f"{first}..{first + 4}", "--nodes", "5", "--duration", "600s",
                               "--weaken", "ha-failover"], capture_output=True, text=True)
        if not re.search(r"availability:|protection:", done.stdout + done.stderr):
            return f"seeds {first}..{first + 4}: {done.stderr}"
    return None


def notices_harm_after_a_move(binary):
    done = subprocess.run([binary, "sweep", "--seeds", "1..60", "--nodes", "5", "--duration", "600s",
                           "--weaken", "host-guard", "--stored", "/dev/null"], capture_output=True, text=True)
    return None if re.search(r"seed \d+ at .* harm:", done.stderr) else f"no seed fails: {done.stderr}"


def swept(binary, nodes, duration, first, last, seconds):
    done = subprocess.run(
        [binary, "sweep", "--seeds", f"{first}..{last}", "--nodes", str(nodes), "--duration",
         duration, "--twice", "--budget", f"{seconds}s"], capture_output=True, text=True)
    summary = json.loads(done.stdout) if done.stdout.strip() else {"seeds": 0, "simulated_per_cpu": 0, "twice": 0,
                                                                         "cpu_s": 0, "undecided_histories": 0}
    return done.returncode, summary, done.stderr


def sweeps(binary, first, seeds, seconds):
    """Yields (sentence, what went wrong or None). The shapes share the effort equally."""
    spent = done = 0
    for at, (nodes, duration) in enumerate(SHAPES):
        count = max(1, (seeds - done) // (len(SHAPES) - at))
        left = seconds - spent
        share = left / (len(SHAPES) - at)
        code, summary, talk = swept(binary, nodes, duration, first, first + count - 1, max(1, int(share)))
        spent += summary["cpu_s"]  # of both runs of each
        done += summary["seeds"]
        wrong = (talk if code else "no seed" if summary["seeds"] == 0
                 else "not each seed was run twice" if summary["twice"] != summary["seeds"]
                 else "a history could not be decided" if summary["undecided_histories"] else None)
        yield (f"sweep of {summary['seeds']} seeds from {first}, {nodes} nodes, {summary['simulated_per_cpu']:.0f} "
               "simulated s per CPU s", wrong)
    enough = done >= seeds or spent >= seconds * 0.8
    yield (f"{done} seeds or {seconds} s of CPU time ({spent:.0f} s)",
           None if enough else "the sweeps ended before either")


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    asked = os.environ.get("ESSAIM_SWEEP_SECONDS")
    parser.add_argument("--seconds", type=int, default=int(asked) if asked else None)
    parser.add_argument("--first", type=int)
    parser.add_argument("--seeds", type=int)
    options = parser.parse_args()
    long = options.seconds is not None
    options.seconds = options.seconds or ORDINARY
    options.first = options.first or (int(time.time()) * 100 if long else 1000)
    options.seeds = options.seeds or (10**9 if long else 2000)
    passed = failed = 0

    def tell(name, wrong):
        nonlocal passed, failed
        print(("not ok " if wrong else "ok ") + name + (f"\n{wrong}" if wrong else ""), flush=True)
        failed += bool(wrong)
        passed += not wrong

    here = pathlib.Path(__file__)
    for name, wrong in stored(options.binary, here.with_name("seeds.txt")):
        tell(name, wrong)
    for name, wrong in accidents(options.binary, here.with_name("accidents.txt"), long):
        tell(name, wrong)
    tell("what two hundred say of themselves becomes known to all", facts_agree(options.binary))
    for name, good, talk in situations(options.binary, here.with_name("situations.txt")):
        tell(name, None if good else talk)
    tell(f"{BEYOND} seeds with clocks beyond the bound: authority overlaps, the ledger holds", beyond(options.binary))
    tell("fail-overs keep their bound, however the master is lost", failovers(options.binary))
    tell("without machine fail-over, one of every five seeds fails", notices_missing_failover(options.binary))
    tell("a sweep fails if a change of address stops machines", notices_harm_after_a_move(options.binary))
    for name, wrong in sweeps(options.binary, options.first, options.seeds, options.seconds):
        tell(name, wrong)
    print(f"{passed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
