"""How long each command blocks the master's event loop, with 200 guests and 1,000 snapshots.

The loop also renews the lease. A stall is the CPU time that the loop uses between two answers to a client that polls
it, so other load on the machine adds little to the figures.
"""
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable

import hosts
from disk_copy import closing_clusters
from everyday_site import run, site
from guest_snapshots import add_xfs
from migration_site import Site
from report import figure, talk

GUESTS, SNAPSHOTS, SNAPSHOTS_OF_FIRST = 200, 1000, 30
TRIALS, IDLE_S, TARGET_MS = 3, 10, 50
READS = ("status", "doctor", "vm list", "vm show g0", "vm history g0", "volume list", "volume kept", "storage list",
         "network list", "backup status", "op list", "node ok-to-stop n1")
CHANGES = ("vm create new{0} --memory 16M --disk 1M@xfs --node n1", "vm start new{0}", "vm stop new{0}",
           "vm snapshot g0 new", "vm revert g0 --to new --confirm g0", "vm remove-snapshot g0 new",
           "vm clone g1 copy{0}",
           "vm attach copy{0} --disk 1M@xfs", "vm detach copy{0} vdb", "vm migrate copy{0} --to n2",
           "vm confirm copy{0}", "vm delete new{0} --confirm new{0}", "volume confirm new{0}",
           "volume create xfs/data 1M --node n1", "volume rename xfs/data old", "volume remove xfs/old",
           "network add lan --on br0 --vlan 5", "network remove lan", "node evacuate n1 --dry-run")


def populate(s: Site) -> None:
    for number in range(GUESTS):
        run(s, "vm", "create", f"g{number}", "--memory", "16M", "--disk", "1M@xfs", "--node", "n1")
    for number in range(SNAPSHOTS):
        guest = 0 if number < SNAPSHOTS_OF_FIRST else 1 + number % (GUESTS - 1)
        run(s, "vm", "snapshot", f"g{guest}", f"s{number}")
        if number % 100 == 99:
            talk(f"{number + 1} of {SNAPSHOTS} snapshots")


def daemon_pid(node: Any) -> int:
    """On a host, `node.process` is essaim-hand."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(node.socket)
        return connection.getsockopt(socket.SOL_SOCKET, socket.SO_PEERCRED)


def loop_cpu_ms(pid: int) -> float:
    return int(Path(f"/proc/{pid}/schedstat").read_text().split()[0]) / 1e6


def longest_stall_ms(node: Any, work: Callable[[], object]) -> float:
    pid = daemon_pid(node)
    samples, ended = [loop_cpu_ms(pid)], False
    with ThreadPoolExecutor(1) as pool:
        task = pool.submit(work)
        while not ended:
            ended = task.done()
            node.ask("version", timeout=60)
            samples.append(loop_cpu_ms(pid))
            time.sleep(0.002)
        task.result()
    return max(after - before for before, after in zip(samples, samples[1:]))


def command_stall_ms(s: Site, command: str) -> float:
    """The exit codes of `status` and `doctor` describe the cluster."""
    master, check = s.c.master(), command not in ("status", "doctor")
    return longest_stall_ms(s.c[master], lambda: s.c.essaim(master, *command.split(), as_json=False, check=check))


def measure(s: Site) -> None:
    """Each trial has another master, so that the plans of earlier trials have not filled its caches."""
    stalls: dict[str, list[float]] = {name: [] for name in ("idle", *CHANGES, *READS)}
    for trial in range(TRIALS):
        run(s, "master", "transfer", f"n{s.c.master() % 3 + 1}")
        stalls["idle"].append(longest_stall_ms(s.c[s.c.master()], lambda: time.sleep(IDLE_S)))
        for command in CHANGES + READS:
            stalls[command].append(command_stall_ms(s, command.format(trial)))
    for name, values in stalls.items():
        figure("many_guests", 3, "default", f"longest stall, {name.format('')}, ms", values, TARGET_MS, 0, worst=True)


def many_guests() -> None:
    hosts.RUN_IN_MEMORY = True
    with closing_clusters() as clusters:
        s = add_xfs(site(clusters), mib=4096)
        s.run(1, *f"nsenter -t {s.h[1].holder.pid} -n ip link add br0 up type bridge".split())
        populate(s)
        measure(s)
