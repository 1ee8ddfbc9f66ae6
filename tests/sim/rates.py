#!/usr/bin/env python3
"""Statistical claims, tested over consecutive seeds.  usage: rates.py SIM_BINARY

No seed here has to pass, so none is ever exchanged. With ESSAIM_SWEEP_SECONDS set, the clusters are larger.
"""
import json
import os
import statistics
import subprocess
import sys

LONG = "ESSAIM_SWEEP_SECONDS" in os.environ


def run(seed, *options):
    done = subprocess.run([sys.argv[1], "run", "--seed", str(seed), *options], stdout=subprocess.PIPE)
    return json.loads(done.stdout)


def false_verdicts():
    """Without the rules for observers and confirmations, most runs have dozens."""
    nodes = 200 if LONG else 40
    counts = [run(seed, "--accident", "deluge", "--nodes", str(nodes), "--duration", "60s")["false_verdicts"]
              for seed in range(1, 31)]
    affected = sum(count > 0 for count in counts)
    yield (f"at 30 % loss, {affected} of 30 clusters of {nodes} have a false verdict",
           affected <= (15 if LONG else 6))


def failover_times():
    """Even seeds use the profile lan. The bounds are the lease, its margin and one election."""
    times = {"lan": [], "default": []}
    for seed in range(1, 121):
        result = run(seed, "--nodes", "3", "--duration", "240s", "--kinds", "hit-master,crash,pause,relay")
        times["default" if seed % 2 else "lan"] += result["failovers"]
    for profile, bound in (("lan", 750), ("default", 1700)):
        median = statistics.median(times[profile])
        yield (f"profile {profile}: the median of {len(times[profile])} fail-overs is {median:.0f} ms",
               len(times[profile]) >= 50 and median <= bound)


def main():
    results = [*false_verdicts(), *failover_times()]
    for sentence, good in results:
        print("ok" if good else "not ok", sentence)
    failed = sum(not good for _, good in results)
    print(f"{len(results) - failed} passed, {failed} failed, 0 skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
