#!/usr/bin/env python3
"""Real LVM, DRBD and libvirt in QEMU machines, with our daemons on them.
usage: run.py [--all] [--list] [--keep] [--jobs N] [WORD…]

Without --all: the smoke only, one scenario. Runs those whose sentence holds every WORD, N at a time (2), each in a
process and namespaces of its own; what one says is printed when it ends. Ends with `N passed, N failed, N skipped`.
"""
import argparse
import os
import signal
import subprocess
import sys
import tempfile
import time
import traceback

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE, os.path.join(os.path.dirname(HERE), "net", "fixtures")]
import container_template
import image
import packages
import tutorial_image
import zfs_build
import lab  # namespaces of our own: the machines' networks are multicast groups inside them
from case import CASES, load

LIMIT_S = int(os.environ.get("ESSAIM_LAB_LIMIT_S", 2400))  # of one scenario, or three times its usual duration
REPORT_S = 300  # for collecting the logs of a scenario that has run out of time
BUILD = os.environ.get("ESSAIM_BUILD", os.path.join(os.path.dirname(os.path.dirname(HERE)), "build"))


class OutOfTime(BaseException):
    """Not an Exception, so that no scenario takes it for an expected failure."""


def run_one(sentence, function, keep, limit_s):
    started, sites, wrong = time.monotonic(), [], []

    def interrupt(*_):
        raise OutOfTime(f"the scenario has not ended within {limit_s} s; ESSAIM_LAB_LIMIT_S allows more")

    def site(kind=None, **settings):
        from site_of import Site
        sites.append((kind or Site)(BUILD, **settings))
        return sites[-1]
    signal.signal(signal.SIGALRM, interrupt)
    signal.alarm(limit_s)
    try:
        function(site)
    except (Exception, OutOfTime):
        wrong.append(traceback.format_exc())
    signal.alarm(0)
    for one in sites:
        if wrong:
            wrong.append(one.logs())
        wrong += one.close()
        if not keep:
            one.forget()
    print(f"{'FAIL' if wrong else 'ok':4} {time.monotonic() - started:6.1f} s  {sentence}", flush=True)
    for text in wrong:
        print("     " + text.rstrip().replace("\n", "\n     "), flush=True)
    return not wrong


class Run:
    """One scenario in a process of its own."""

    def __init__(self, sentence, more):
        self.said = tempfile.TemporaryFile("w+", errors="replace")
        self.process = subprocess.Popen([sys.executable, os.path.abspath(__file__), "--one", sentence] + more,
                                        stdin=subprocess.DEVNULL, stdout=self.said, stderr=subprocess.STDOUT)

    def tell(self):
        """Prints what it said. Did it pass?"""
        self.said.seek(0)
        print(self.said.read(), end="", flush=True)
        return self.process.returncode == 0


def run_all(sentences, jobs, more):
    waiting, running, ends = list(sentences), [], []
    try:
        while waiting or running:
            while waiting and len(running) < jobs:
                running.append(Run(waiting.pop(0), more))
            for run in [run for run in running if run.process.poll() is not None]:
                running.remove(run)
                ends.append(run.tell())
            time.sleep(0.1)
    finally:
        for run in running:  # `timeout` passes it on to the machines
            run.process.terminate()
            run.process.wait()
    return ends


def needs_whole_image(scenario) -> bool:
    return hasattr(sys.modules[scenario.function.__module__], "NEEDS_WHOLE_IMAGE")


def runs_alone(scenario) -> bool:
    """Whole hosts that share a core miss the product's own deadlines, such as the longest pause of a snapshot."""
    whole = needs_whole_image(scenario) or hasattr(sys.modules[scenario.function.__module__], tutorial_image.__name__)
    return scenario.alone or (whole and len(os.sched_getaffinity(0)) < 4)


def arguments():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[1])
    parser.add_argument("--all", action="store_true", help="every scenario, not the smoke only")
    parser.add_argument("--list", action="store_true", help="show the sentences, run nothing")
    parser.add_argument("--keep", action="store_true", help="keep the folders of the machines")
    parser.add_argument("--jobs", type=int, default=2, help="at a time")
    parser.add_argument("--one", help=argparse.SUPPRESS)
    parser.add_argument("words", nargs="*")
    return parser.parse_args()


def main():
    asked = arguments()
    if asked.all or asked.list or asked.one or asked.words:
        load(HERE)
    else:
        __import__("smoke")
    if asked.one:
        scenario = next(c for c in CASES if c.sentence == asked.one)
        limit_s = max(LIMIT_S, 3 * scenario.lasts)
        lab.enter(limit_s + REPORT_S)
        return 0 if run_one(asked.one, scenario.function, asked.keep, limit_s) else 1
    chosen = sorted((c for c in CASES if all(w in c.sentence for w in asked.words)), key=lambda c: -c.lasts)
    if asked.list:
        print("\n".join(c.sentence for c in chosen))
        return 0
    try:
        image.base()  # these need the outer network, so before the namespaces
        if any(map(needs_whole_image, chosen)):
            image.whole()
        for cached in (container_template, tutorial_image):
            if any(hasattr(sys.modules[c.function.__module__], cached.__name__) for c in chosen):
                cached.fetch()
        if any("zfs" in c.sentence.lower() for c in chosen):
            zfs_build.zfs_archive()
            zfs_build.initramfs_archive()
    except image.CannotBuild as reason:
        print(f"skipped: the lab cannot run here: {reason}\n0 passed, 0 failed, 1 skipped")
        return 77
    with tempfile.TemporaryDirectory(prefix="essaim-lab-packages-") as os.environ[packages.SHARED]:
        ends = [end for alone, jobs in ((False, max(1, asked.jobs)), (True, 1))
                for end in run_all([c.sentence for c in chosen if runs_alone(c) == alone], jobs,
                                   ["--keep"] * asked.keep)]
    print(f"{ends.count(True)} passed, {ends.count(False)} failed, 0 skipped")
    return 0 if chosen and all(ends) else 1


if __name__ == "__main__":
    sys.exit(main())
