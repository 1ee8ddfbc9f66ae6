"""The cost of `essaim-sim check`, and its predicted times beside those of real daemons."""
import os
import random
import subprocess
import time

from report import figure
from swarm import Swarm  # also puts tests/net on the path
from topology import SIM, make_master, predict, replay

TEN_NODES = ("[room east]\nnodes = e1 e2 e3 e4 e5\n[room west]\nnodes = w1 w2 w3 w4\n[room office]\nwitness = pi\n"
             "[drbd mirror]\nnodes = e1 w1\n[machine web]\nhost = e1\ndrbd = mirror\n[machine db]\nhost = w2\n")
JOBS = 2
TRIALS = 3


class WithWitness(Swarm):
    def form(self):
        return super().form(witnesses=(5,))


def ten_nodes():
    """Seconds, CPU seconds, and a bound on the memory: that of the largest process times their number."""
    begun = time.monotonic()
    with subprocess.Popen([SIM, "check", "-", "--jobs", str(JOBS)], stdin=subprocess.PIPE,
                          stdout=subprocess.DEVNULL) as process:
        process.stdin.write(TEN_NODES.encode())
        process.stdin.close()
        _, status, usage = os.wait4(process.pid, 0)
    if status != 0:
        raise RuntimeError(f"essaim-sim check ended with status {status}")
    return time.monotonic() - begun, usage.ru_utime + usage.ru_stime, usage.ru_maxrss / 1024 * (JOBS + 1)


def check():
    runs = zip(*(ten_nodes() for _ in range(TRIALS)))
    for values, unit, target in zip(runs, ("s", "CPU s", "MB at most"), (5, None, 200)):
        figure("check", 10, "lan", f"all single failures, {unit}", values, target, 2)
    with WithWitness(5, profile="lan") as c:
        for row in predict(c):
            measured = []
            for _ in range(TRIALS if row["writers"] else 1):
                make_master(c, 1)
                time.sleep(2 + random.random())  # Quarantines and relays end; the phase of the renewals varies.
                measured.append(replay(c, row))
            predicted = max((writer["after_ms"] / 1000 for writer in row["writers"]), default=None)
            figure("check", 5, "lan", f"{row['name']}: until all survivors have written, s", measured, digits=2,
                   predicted=predicted)
