"""The pause that a guest notices in `vm migrate`, and in `virsh migrate --live --p2p` between the same hosts.

The guest writes a counter to a shared disk 200 times a second. The pause is the longest time without a write.
A guest on DRBD is resumed only after the ledger has placed it. The last trials force that order, without DRBD.
"""
import concurrent.futures
import statistics
import time
from pathlib import Path

import counter
import hosts
from cluster import expect, wait_for
from disk_copy import closing_clusters
from migration_site import Site
from report import figure
from vm_needs import xml_file

TRIALS, HELD_TRIALS, HERTZ = 20, 6, 200


def pause_ms(read, migrate):
    longest, last, changed = 0, read(), time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        moving, done = pool.submit(migrate), False
        while not done:
            done = moving.done()
            wait_for(lambda: read() != last, "the guest counts", step=0.002)
            now = time.monotonic()
            longest, last, changed = max(longest, now - changed), read(), now
        moving.result()
    expect((last.boots, last.errors) == (1, 0), f"the guest has lost nothing: {last}")
    return longest * 1000


def virsh_migrate(s, node):
    s.h[3 - node].virsh("migrate", "plain", "--live", "--p2p", "--unsafe",
                        f"qemu+unix:///system?socket={s.h[node].folder}/run/libvirt-sock",
                        f"tcp://{s.c.network.ip(node)}")


def measure(s):
    s.create(s.h.shared, hertz=HERTZ)
    path = Path(s.h.shared, "plain.raw")
    path.write_bytes(counter.image(HERTZ))
    s.h[1].virsh("create", xml_file(s.h, counter.DOMAIN.format(name="plain", path=path, more="")))
    wait_for(lambda: counter.read(path).count, "the second guest counts")
    ours, plain, held = [], [], []
    for node in (2, 1) * (TRIALS // 2):
        ours.append(pause_ms(lambda: counter.read(s.path), lambda: s.migrate(node)))
        plain.append(pause_ms(lambda: counter.read(path), lambda: virsh_migrate(s, node)))
    for node in (2, 1) * (HELD_TRIALS // 2):
        s.place_before_resuming(3 - node)
        held.append(pause_ms(lambda: counter.read(s.path), lambda: s.migrate(node)))
    s.h[1].virsh("destroy web; destroy plain")
    return ours, plain, held


def migration():
    hosts.RUN_IN_MEMORY = True
    with closing_clusters() as clusters:
        ours, plain, held = measure(Site(clusters))
    figure("migration", 3, "default", "pause in vm migrate, ms", ours, digits=0)
    figure("migration", 3, "default", "pause in virsh migrate, ms", plain, digits=0)
    figure("migration", 3, "default", "pause when resumed after the commit, as on DRBD, ms", held, digits=0)
    for name, pick, target_ms in (("median", statistics.median, 30), ("worst", max, 60)):
        figure("migration", 3, "default", f"{name} pause above virsh's, ms", [pick(ours) - pick(plain)], target_ms, 0)
