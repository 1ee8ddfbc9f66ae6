"""How often each profile loses a healthy master: side by side, under load, with slow disks and a distant witness."""
import collections
import contextlib
import fcntl
import itertools
import multiprocessing
import os
import select
import struct
import subprocess
import sys
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from peers.essaim import Essaim
from report import figure, talk
from swarm import lab

DELAY_S = 0.04  # each way
TUNSETIFF, IFF_TUN_NO_PI = 0x400454ca, 0x1001


def carry(tun):
    """This stands for a wire, which the machine's load would not slow down."""
    os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    packets = collections.deque()
    while True:
        if select.select([tun], [], [], max(0, packets[0][0] - time.monotonic()) if packets else None)[0]:
            packets.append((time.monotonic() + DELAY_S, os.read(tun, 65536)))
        while packets and packets[0][0] <= time.monotonic():
            os.write(tun, packets.popleft()[1])


def delay_line():
    """Packets routed by table 100 come back DELAY_S later. Not every kernel has netem."""
    tun = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(tun, TUNSETIFF, struct.pack("16sH22x", b"far", IFF_TUN_NO_PI))
    for switch in Path("/proc/sys/net/ipv4/conf").glob("*/rp_filter"):
        switch.write_text("0")
    lab.run("ip", "-batch", "-", text="link set far up\nroute add default dev far table 100\n"
            "rule add iif far lookup main priority 1\n")
    multiprocessing.Process(target=carry, args=(tun,), daemon=True).start()


def move_witness_away(cluster, stack):
    """With the second host down, every renewal needs the witness."""
    for direction in ("from", "to"):
        rule = (direction, cluster.network.ip(cluster.witness), "lookup", "100", "priority", "2")
        lab.run("ip", "rule", "add", *rule)
        stack.callback(lab.run, "ip", "rule", "del", *rule)
    cluster.kill(cluster.machines[1])


def observe(cluster, seconds):
    node, writes, loads = cluster.machines[0], [], []
    cluster.put(node)
    start = time.monotonic()
    while (began := time.monotonic()) < start + seconds:
        cluster.put(node)
        writes.append(time.monotonic() - began)
        loads.append(os.getloadavg()[0])
        time.sleep(0.5)
    for _, i, line in cluster.log.since(start):
        if any(f"rule={rule} " in line for rule in ("LAPSED", "DISK_OVERDUE", "TRANSFERRING", "MASTER")):
            talk(f"{cluster.name}, {cluster.profile}, n{i}: {line}")
    elections = sum("rule=MASTER " in line for _, _, line in cluster.log.since(start))
    return elections, {"mean_write_s": round(sum(writes) / len(writes), 4), "longest_write_s": round(max(writes), 3),
                       "mean_load": round(sum(loads) / len(loads), 1)}


def stability(seconds, add_load):
    with contextlib.ExitStack() as stack:
        network = lab.Lab(18)
        stack.callback(network.close)
        shim = stack.enter_context(tempfile.TemporaryDirectory()) + "/slow_sync.so"
        lab.run("cc", "-shared", "-fPIC", "-o", shim, str(Path(__file__).with_name("slow_sync.c")))
        delay_line()
        clusters = []
        for name, profile in itertools.product(("load only", "slow disks", "distant witness"), ("default", "lan")):
            machines = range(3 * len(clusters) + 1, 3 * len(clusters) + 4)
            clusters.append(stack.enter_context(Essaim(
                name, network, machines, profile, witness=machines[-1] if name == "distant witness" else None,
                environment=[f"LD_PRELOAD={shim}"] if name == "slow disks" else [])))
            if clusters[-1].witness:
                move_witness_away(clusters[-1], stack)
        for _ in range(os.cpu_count() if add_load else 0):
            stack.callback(stack.enter_context(subprocess.Popen([sys.executable, "-c", "while True: pass"])).kill)
        with ThreadPoolExecutor(len(clusters)) as pool:
            for cluster, (elections, more) in zip(clusters, pool.map(observe, clusters, itertools.repeat(seconds))):
                figure("stability", 3, cluster.profile, f"elections in {seconds} s, {cluster.name}", [elections],
                       **more)
