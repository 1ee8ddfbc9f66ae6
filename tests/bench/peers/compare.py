"""Measures essaim, etcd, serf, corosync and keepalived in turns, in one run (docs/measured.md)."""
import collections
import contextlib
import itertools
import os
import random
import resource
import socket
import time

from peers import publish
from peers.corosync import Corosync
from peers.essaim import Essaim
from peers.etcd import Etcd
from peers.keepalived import Keepalived
from peers.peer import CUT, FROZEN, KILLED, inside
from peers.serf import Serf
from probe import memory_mb, process_tree, tree_cpu_s
from report import figure, talk
from swarm import lab, wait_for

LARGE = 50
WRITES = {1: 1000, 8: 400, 64: 100}  # per client, by the number of clients
SETTLE_S = 100  # essaim checks DNS more often during its first minute
QUIET_S = 1.5  # before a trial; a restarted voter abstains for a lease


class Comparison:
    def __init__(self, stack, rounds):
        self.stack, self.rounds = stack, rounds
        self.network = lab.Lab(2 * LARGE + 16)
        stack.callback(self.network.close)
        self.free = itertools.count(1)
        self.results = collections.defaultdict(lambda: collections.defaultdict(list))

    def add(self, kind, name, count, **options):
        return self.stack.enter_context(kind(name, self.network, itertools.islice(self.free, count), **options))

    def note(self, table, row, system, value):
        self.results[table, row.format(n=len(system.machines))][system.name].append(value)

    def report(self):
        for (table, row), systems in self.results.items():
            for name, values in systems.items():
                figure(name, LARGE if str(LARGE) in row else 3, "", f"{table}: {row}", values)

    def mute_name_server(self):
        """Every system gets a name server that never answers."""
        i = next(self.free)
        with inside(self.network, i):
            self.stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)).bind((self.network.ip(i), 53))
        with open("/run/resolv.conf", "w") as out:
            out.write(f"nameserver {self.network.ip(i)}\n")
        target = os.path.realpath("/etc/resolv.conf")
        if target.startswith("/run/"):  # The lab's own /run is empty.
            os.renames("/run/resolv.conf", target)
        else:
            lab.run("mount", "--bind", "/run/resolv.conf", target)

    def writes(self, systems, client):
        for turn, (clients, count), system in itertools.product(range(1 + self.rounds), WRITES.items(), systems):
            leader = wait_for(system.leader, "a leader")
            before = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])
            output = lab.run(*system.on(leader, [client, system.endpoint(leader), count, clients]))
            client_s = sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2]) - before
            if turn == 0:  # The stores' files grow.
                continue
            rate = count * clients * 1e9 / int(output.split()[-1])
            self.note("writes", f"Writes per second, {clients} at a time", system, rate)
            if clients == max(WRITES):
                self.note("writes", "Client's CPU time per write, µs", system, client_s * 1e6 / count / clients)

    def failover(self, systems, slow):
        repaired = collections.defaultdict(float)
        for turn, fault in itertools.product(range(3 * self.rounds), (KILLED, FROZEN)):
            for system in systems + [slow] * (turn % 3 == 0):
                system.wait_whole()
                heartbeat = 1 if system is slow else 0.1
                time.sleep(max(0, repaired[system] + QUIET_S - time.monotonic()) + random.uniform(0, heartbeat))
                old = wait_for(system.leader, "a leader")
                start = system.fail(old, fault)
                self.note("failover", f"Leader {fault}", system, system.replaced_at(old, start) - start)
                system.repair(old, fault)
                repaired[system] = time.monotonic()

    def idle(self, systems):
        def counters():
            return [(time.monotonic(), sum(tree_cpu_s(p.pid) for p in s.processes.values()),
                     sum(map(self.network.bytes_in, s.machines))) for s in systems]
        first = counters()
        time.sleep(10 * self.rounds)
        for system, before, after in zip(systems, first, counters()):
            seconds, cpu, received = (b - a for a, b in zip(before, after))
            pids = [pid for process in system.processes.values() for pid in process_tree(process.pid)]
            for row, total in (("CPU, ms/s", cpu * 1000 / seconds), ("resident memory, MB", memory_mb(pids, "Rss")),
                               ("proportional memory, MB", memory_mb(pids, "Pss")),
                               ("incoming traffic, B/s", received / seconds)):
                self.note("idle", "{n} nodes: " + row, system, total / len(system.machines))

    def detection(self, systems):
        """The systems mostly wait here, so their trials overlap."""
        for turn, fault in enumerate((KILLED, CUT) * self.rounds):
            trials = []
            for system in systems:
                if len(system.machines) < LARGE:  # A large one has a fresh victim each time.
                    system.wait_whole()
                victim = system.machines[-1 - turn % len(system.machines)]
                time.sleep(0.4)
                trials.append((system, victim, system.fail(victim, fault)))
            for system, victim, start in trials:
                self.note("detection", f"1 of {{n}} {fault}", system, system.known_at(victim, start) - start)
            for system, victim, _ in trials:
                system.repair(victim, fault)
            time.sleep(QUIET_S)

    def run(self, client):
        self.mute_name_server()
        essaim, etcd = self.add(Essaim, "essaim", 3), self.add(Etcd, "etcd", 3)
        talk("writes")
        self.writes([essaim, etcd], client)
        tuned = self.add(Etcd, "etcd, tuned", 3, election_ms=600)
        large = [self.add(Serf, "serf", LARGE), self.add(Essaim, "essaim", LARGE)]
        settled = time.monotonic() + SETTLE_S
        corosync, keepalived = self.add(Corosync, "corosync", 3), self.add(Keepalived, "keepalived", 3)
        talk("failover")
        self.failover([essaim, etcd, tuned], keepalived)
        time.sleep(max(8, settled - time.monotonic()))  # etcd's lost requests time out after 7 s.
        talk("idle cost")
        self.idle(large + [essaim, etcd, corosync, keepalived])
        talk("failure detection")
        self.detection(large + [corosync, essaim])


def compare(client, rounds, write):
    load = os.getloadavg()[0]
    with contextlib.ExitStack() as stack:
        comparison = Comparison(stack, rounds)
        try:
            comparison.run(client)
        finally:
            comparison.report()
    sections = publish.sections(comparison.results, load)
    talk("\n\n".join(sections.values()))
    if write:
        publish.write(sections, comparison.results)


def compare_idle(rounds):
    """Only the idle cost of the large clusters."""
    with contextlib.ExitStack() as stack:
        comparison = Comparison(stack, rounds)
        comparison.mute_name_server()
        large = [comparison.add(Serf, "serf", LARGE), comparison.add(Essaim, "essaim", LARGE)]
        time.sleep(SETTLE_S)
        comparison.idle(large)
    comparison.report()
    talk(publish.table(comparison.results, "idle"))
