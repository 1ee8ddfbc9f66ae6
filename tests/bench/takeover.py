"""Fast fail-over on real DRBD: its time beside that of a normal one, and false alarms on a bad network.

The hosts are lab machines, so everything that they compute is slower than on hardware. The lab's images must be in
the cache: run a scenario that uses the packages once.
"""
import contextlib
import itertools
import os
import signal
import statistics
import tempfile
import time
from typing import Iterator

from drbd_bench import BUILD  # It puts tests/lab on the path.

import packages
from report import figure
from site_of import wait_for
from soak_faults import carrier, drop, power_cut
from soak_site import HOSTS, WITNESS, SoakSite
from takeover_real import FastGuest

KINDS = ("fast", "normal", "fast", "fast")
LOSS_MINUTES, PAUSE_EVERY_S = 20, 10
AWAIT_PAUSE = "cd /sys/fs/cgroup/machine.slice/*.scope/libvirt && until grep -q 1 cgroup.freeze; do sleep .1; done"


@contextlib.contextmanager
def fast_guest() -> Iterator[FastGuest]:
    site = SoakSite(BUILD)
    try:
        with tempfile.TemporaryDirectory() as folder:
            os.environ.setdefault(packages.SHARED, folder)
            site.install()
            yield FastGuest(site)
    finally:
        site.close()
        site.forget()


def hosts_of(guest: FastGuest) -> tuple[str, str]:
    """Its host, which is not the master, and the other one."""
    guest.await_health()
    home = guest.acknowledged.writes[-1].host
    other = HOSTS.replace(home, "")
    if guest.site.status(WITNESS)["master"]["name"] == home:
        guest.site.order(f"master transfer {other}")
    time.sleep(15)  # The members judge each other more slowly just after the load of a boot.
    return home, other


def cut_power(guest: FastGuest) -> tuple[float, float]:
    """Seconds until the witness's ledger has the new placement, and until the guest's first write there."""
    home, other = hosts_of(guest)
    began = time.monotonic()
    with power_cut(guest.site, [home], ""):
        wait_for(lambda: guest.site.guest().get("placed") == other, "the guest is moved", step=0.05)
        decided = time.monotonic()
        return decided - began, guest.next_write(other).time - began


def cut_networks(guest: FastGuest) -> float:
    """Seconds until the old instance is paused."""
    home, other = hosts_of(guest)
    began = time.monotonic()
    with carrier(guest.site, [home], "both"):
        guest.site[home].sh(AWAIT_PAUSE)
        paused = time.monotonic()
        guest.next_write(other)
    return paused - began


def takeover() -> None:
    times: dict[str, list[tuple[float, float]]] = {kind: [] for kind in KINDS}
    with fast_guest() as guest:
        figure("takeover", 3, "lab", "a host that is cut off pauses its instance, s",
               [cut_networks(guest) for _ in HOSTS], digits=1)
        for kind in KINDS:
            guest.await_health()
            guest.set_failover(kind)
            times[kind].append(cut_power(guest))
        guest.check_data()
    for kind, trials in times.items():
        figure("takeover", 3, "lab", f"{kind}: from the power cut to the committed decision, s",
               [decided for decided, _ in trials], 5 if kind == "fast" else None, 1)
        figure("takeover", 3, "lab", f"{kind}: to the guest's first write, s", [wrote for _, wrote in trials], digits=1)
    fast, normal = (statistics.median(wrote for _, wrote in trials) for trials in times.values())
    figure("takeover", 3, "lab", "fast as a fraction of normal", [fast / normal], 0.2, 2)


def takeover_loss() -> None:
    """Each host drops 5 % of what arrives on either network. The three machines are stopped in turn for a second."""
    with fast_guest() as guest:
        site, first = guest.site, guest.next_write("a")
        with drop(site, list(HOSTS), "both:5"):
            for machine in itertools.islice(itertools.cycle(site), 60 * LOSS_MINUTES // PAUSE_EVERY_S):
                machine.process.send_signal(signal.SIGSTOP)
                time.sleep(1)
                machine.process.send_signal(signal.SIGCONT)
                time.sleep(PAUSE_EVERY_S - 1)
        guest.check_data()
        boots = {write.boot for write in guest.acknowledged.writes if write.time > first.time} - {first.boot}
        verbs = [row["verb"] for row in site.order("audit --lines 1000")]
    figure("takeover_loss", 3, "lab", f"restarts of the guest in {LOSS_MINUTES} minutes", [len(boots)], 0)
    figure("takeover_loss", 3, "lab", "copies that were marked as outdated", [verbs.count("outdate")])
