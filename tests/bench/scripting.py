"""Event handlers against serf, and a lock's hand-over against etcdctl, as ratios within one run."""
import contextlib
import statistics
import subprocess
import time
from pathlib import Path

from peers.essaim import Essaim
from peers.etcd import Etcd
from peers.peer import CUT, KILLED
from peers.serf import Serf
from report import figure
from swarm import lab, wait_for
import daemon

NODES, WAITERS = 50, 24
# The same script for both. It runs in the cluster's folder, and marks the failure of the node named in `victim`.
HANDLER = """#!/bin/sh
case $ESSAIM_EVENT$SERF_EVENT in member-fail*) ;; *) exit ;; esac
read -r victim <victim
while read -r line; do
    case $line in *'"name":"'$victim'"'* | $victim[!0-9]*) : >>"$victim.$ESSAIM_NODE$SERF_SELF_NAME" ;; esac
done
"""
HOLDER = 'begin=$EPOCHREALTIME; until [ -e go ]; do sleep 0.1; done; sleep 0.03; echo "$begin" "$EPOCHREALTIME"'


def handler_of(system):
    path = Path(system.folder, "event.d", "mark")
    if not path.exists():
        path.parent.mkdir(0o755)
        path.write_text(HANDLER)
        path.chmod(0o755)
    return path


class HandlingEssaim(Essaim):
    def command(self, i):
        return super().command(i) + ["--hooks", handler_of(self).parents[1]]


class HandlingSerf(Serf):
    def command(self, i):
        return super().command(i) + [f"-event-handler=member-failed={handler_of(self)}"]


def time_to_all_handlers(system, victim, fault):
    folder = Path(system.folder)
    system.wait_whole()
    time.sleep(2)
    (folder / "victim").write_text(f"n{victim}\n")
    marks = [folder / f"n{victim}.n{i}" for i in system.others(victim)]
    start = time.time()
    system.fail(victim, fault)
    wait_for(lambda: all(mark.exists() for mark in marks), f"all handlers of {system.name} have run", 90, 0.2)
    system.repair(victim, fault)
    return max(mark.stat().st_mtime for mark in marks) - start


def compare(bench, n, metric, ours, peer, theirs, target):
    figure(bench, n, "essaim", metric, ours)
    figure(bench, n, peer, metric, theirs)
    figure(bench, n, f"essaim / {peer}", metric.rsplit(", ", 1)[0],
           [statistics.median(ours) / statistics.median(theirs)], target)


def handlers():
    times = []
    with contextlib.closing(lab.Lab(NODES)) as network:
        for kind, name in ((HandlingEssaim, "essaim"), (HandlingSerf, "serf")):
            with kind(name, network, range(1, NODES + 1)) as system:
                times.append({fault: [time_to_all_handlers(system, victim, fault) for victim in victims]
                              for fault, victims in ((KILLED, range(NODES - 3, NODES)), (CUT, [NODES]))})
    for fault in (KILLED, CUT):
        compare("handlers", NODES, f"a member is {fault} until all handlers have run, s",
                times[0][fault], "serf", times[1][fault], 0.25)


def hand_overs(system, lock_command):
    """Milliseconds from the end of one command to the start of the next, with waiters on all nodes."""
    gate, waiters = Path(system.folder, "go"), []
    gate.unlink(missing_ok=True)
    for i in system.machines * (WAITERS // len(system.machines)):
        words = ["env", "LC_ALL=C", *lock_command(system.endpoint(i)), "bench", "--", "bash", "-c", HOLDER]
        waiters.append(subprocess.Popen(system.on(i, words), cwd=system.folder, stdout=subprocess.PIPE))
        time.sleep(0.03)
    time.sleep(1)  # All are queued before the first one ends.
    gate.touch()
    spans = sorted(tuple(map(float, waiter.communicate(timeout=60)[0].split())) for waiter in waiters)
    gaps = [(begin - end) * 1000 for (_, end), (begin, _) in zip(spans, spans[1:])]
    assert min(gaps) > 0, f"{system.name} let two commands overlap"
    return gaps


def locks():
    ours, theirs = [], []
    with contextlib.closing(lab.Lab(6)) as network, \
            Essaim("essaim", network, (1, 2, 3)) as essaim, Etcd("etcd", network, (4, 5, 6)) as etcd:
        for _ in range(3):
            ours += hand_overs(essaim, lambda socket: [daemon.ESSAIM, "--socket", socket, "lock", "run"])
            theirs += hand_overs(etcd, lambda ip: ["no_proxy=*", "NO_PROXY=*", "etcdctl", f"--endpoints={ip}:2379",
                                                   "lock"])
    compare("locks", 3, "hand-over of a lock, ms", ours, "etcdctl lock", theirs, 1)
