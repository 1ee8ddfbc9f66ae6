"""drbd_bench.py: `volume create` on DRBD against the same resource built by hand, in two lab machines.

Both sides run in turns on the same machines, with the daemons running. The hand-tuned speed is the best of TUNINGS.
The lab's image must be in the cache: run tests/lab/run.py once.
"""
import os
import re
import sys
import time

TESTS = os.path.dirname(os.path.dirname(os.path.abspath(__file__)))
sys.path += [os.path.join(TESTS, "lab"), os.path.join(TESTS, "net")]
import search_path  # noqa: E402, F401

from mirror_site import MirrorSite  # noqa: E402
from report import figure  # noqa: E402
from site_of import Site  # noqa: E402

BUILD = os.environ.get("ESSAIM_BUILD", os.path.join(os.path.dirname(TESTS), "build"))
TRIALS, SYNC_MIB = 3, 256  # In a shorter sync, the programs that start on the emulated CPU dominate.
TUNINGS = ("c-plan-ahead 0; resync-rate 1000M;",
           "c-plan-ahead 10; c-fill-target 1M; c-max-rate 1000M; resync-rate 100M;")
RESOURCE = """resource hand {{
    device minor 0; disk /dev/vg0/hand; meta-disk internal;
    net {{ max-buffers 8000; max-epoch-size 8000; cram-hmac-alg sha256; shared-secret "bench"; }}
    disk {{ {tuning} c-min-rate 0; size {mib}M; }}
    on a {{ address 10.9.1.1:7788; }}
    on b {{ address 10.9.1.2:7788; }}
}}
"""


def sync_seconds(pair):
    """The duration of the last resync, by the target's kernel log."""
    log = pair.sh("b", "dmesg | grep -E 'Began resync|Resync done' | tail -n 2")
    began, done = map(float, re.findall(r"^\[ *([\d.]+)\]", log, re.M))
    return done - began


def by_hand(pair, mib, tuning):
    """Seconds for the whole creation, and for its first sync."""
    for name in "ab":
        pair.site[name].put("/etc/drbd.d/hand.res", RESOURCE.format(tuning=tuning, mib=mib))
    start = time.monotonic()
    for name in "ba":
        pair.sh(name, f"lvcreate -y -L {mib + 1}M -n hand vg0 && drbdadm create-md --force hand && drbdadm up hand")
    pair.sh("a", "drbdsetup wait-connect 0 && drbdadm primary --force hand && drbdadm secondary hand && "
                 "until grep -q ' 0:.*UpToDate/UpToDate' /proc/drbd; do drbdsetup wait-sync 0; done")
    seconds = time.monotonic() - start, sync_seconds(pair)
    pair.site.at_once(lambda m: m.sh("drbdadm down hand; rm /etc/drbd.d/hand.res; lvremove -y vg0/hand"), "ab")
    return seconds


def by_essaim(pair, mib):
    start = time.monotonic()
    pair.essaim(f"volume create mirror/bench {mib}M")
    seconds = time.monotonic() - start, sync_seconds(pair)
    pair.essaim("volume remove mirror/bench")
    return seconds


def measure(pair):
    by_essaim(pair, 1)  # the emulator translates each program once
    small = [(by_hand(pair, 1, TUNINGS[0])[0], by_essaim(pair, 1)[0]) for _ in range(TRIALS)]
    figure("drbd", 2, "lab", "create by hand, s", [hand for hand, _ in small], None, 2)
    figure("drbd", 2, "lab", "what volume create adds, s", [ours - hand for hand, ours in small], 1, 2)
    large = [(min(by_hand(pair, SYNC_MIB, tuning)[1] for tuning in TUNINGS), by_essaim(pair, SYNC_MIB)[1])
             for _ in range(TRIALS)]
    figure("drbd", 2, "lab", "first sync tuned by hand, MiB/s", [SYNC_MIB / hand for hand, _ in large], None, 1)
    figure("drbd", 2, "lab", "first sync, share of that speed", [hand / ours for hand, ours in large], ">= 0.9", 2)


def drbd():
    site = Site(BUILD, count=2)
    try:
        measure(MirrorSite(lambda count: site).add_mirror())
    finally:
        site.close()
        site.forget()
