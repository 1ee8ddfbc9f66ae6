#!/usr/bin/env python3
"""Real daemons in network namespaces.  usage: run.py [--list] [--keep] [--long] [--basic] [--jobs N] [WORD…]

Runs the cases whose sentence holds every WORD, N at a time (five for each core: they mostly wait), each in a
process and namespaces of its own; those that are `alone` never beside each other. What a
case says is printed whole when it ends. Ends with `N passed, N failed, N skipped`.
"""
import argparse
import ctypes
import importlib
import os
import signal
import subprocess
import sys
import tempfile
import time
import traceback

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
import search_path
import agent_guest
import cluster
import cloud_image
import container_template
import guest
import lab
import release
from case import CASES, Skip, load

# The modules of --basic. They need no libvirt, browser or second user, so a user namespace can stand in for root.
BASIC = ("admission", "exit_notice", "handover", "mastership", "membership", "paths")
CANNOT_RUN = 77
LIMIT_S = 4500  # of all cases together, without the builds of old releases
LONG_LIMIT_S = 3 * LIMIT_S  # the same with --long
CASE_LIMIT_S = 600  # of one case
SLOW_CASE_S = 30
PR_SET_PDEATHSIG = 1
ENDS = ("passed", "failed", "skipped")
FAILED = []  # what each failed case said, told again at the end: logs are cut in the middle
_libc = ctypes.CDLL(None)


def run_one(sentence, function, keep):
    """"passed", "failed" or "skipped"."""
    started, clusters = time.monotonic(), []
    wrong, skipped = [], None
    try:
        function(clusters)
    except Skip as reason:
        skipped = reason
    except Exception:
        wrong.append(traceback.format_exc())
    for cluster in clusters:
        try:
            wrong += cluster.close()
        except Exception:
            wrong.append(traceback.format_exc())
        if wrong:
            wrong += [f"--- log of {n.name} ---\n{n.tail()}" for n in cluster if os.path.exists(n.log)]
        if not keep:
            cluster.forget()
    word = "FAIL" if wrong else "skip" if skipped else "ok"
    print(f"{word:4} {time.monotonic() - started:6.1f} s {sum(os.times()[:4]):5.1f} s CPU  {sentence}", flush=True)
    if skipped:
        print(f"     {skipped}", flush=True)
    for text in wrong:
        print("     " + text.rstrip().replace("\n", "\n     "), flush=True)
    return "failed" if wrong else "skipped" if skipped else "passed"


class Run:
    """One case in a process of its own, which enters the namespaces and ends with this one."""

    CODES = {0: "passed", 10: "failed", 11: "skipped"}  # how that process says it

    def __init__(self, chosen, more):
        self.case = chosen
        self.said = tempfile.TemporaryFile("w+", errors="replace")
        # Cases use only the standard library, and without site packages (-S) Python starts faster.
        words = lab.isolated_command(CASE_LIMIT_S, ["-S", os.path.abspath(__file__), "--one",
                                                    chosen.function.__module__, chosen.sentence, *more],
                                     unprivileged="--basic" in more and os.geteuid() != 0)
        self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=self.said, stderr=subprocess.STDOUT,
                                        preexec_fn=lambda: _libc.prctl(PR_SET_PDEATHSIG, signal.SIGTERM))

    def over(self):
        return self.process.poll() is not None

    def tell(self):
        """Prints what it said; "passed", "failed" or "skipped"."""
        self.said.seek(0)
        said = self.said.read()
        self.said.close()
        end = self.CODES.get(self.process.returncode)
        if not end:  # it did not come to its end
            said += (f"FAIL          {self.case.sentence}\n     the case's process ended with "
                     f"{self.process.returncode}; a case has {CASE_LIMIT_S} s\n")
        print(said, end="", flush=True)
        if (end or "failed") == "failed":
            FAILED.append(said[max(said.find("FAIL"), 0):].split("     --- log of")[0])
        return end or "failed"

    def stop(self):
        """For `timeout`, which passes it on, and kills five seconds later."""
        self.process.terminate()
        self.process.wait()


def pause_and_measure():
    """Sleeps one turn. Returns the share of CPU time that was idle, or used at low priority, meanwhile."""
    def ticks():
        with open("/proc/stat") as stat:
            user, nice, system, idle, iowait = map(int, stat.readline().split()[1:6])
        return nice + idle + iowait, user + nice + system + idle + iowait
    before = ticks()
    time.sleep(0.3)
    spare, total = (now - then for now, then in zip(ticks(), before))
    return spare / max(total, 1)


def run_all(waiting, jobs, more, until):
    """How each ended, at most so many of them at a time, until that moment; `more`: options for each."""
    waiting, running, ends = list(waiting), [], []
    spare, lately = 1, 0  # the share of spare CPU time in the last second, and in the last twenty
    while waiting or running:
        if time.monotonic() > until:
            for run in running:
                run.stop()
            print(f"the run has reached its time limit: {len(waiting)} cases were not begun", flush=True)
            return ends + [run.tell() for run in running] + ["failed"] * len(waiting)
        free = [c for c in waiting if not (c.alone and any(run.case.alone for run in running))]
        # Daemons that starve miss their deadlines, so a busy machine runs fewer cases.
        # A short lull says nothing about the minutes for which a slow case would add its load.
        room = free and spare > 0.2 and (free[0].lasts < SLOW_CASE_S or lately > 0.3)
        if free and len(running) < (jobs if room else min(jobs, 3)):
            lately *= 0.7
            waiting.remove(free[0])
            running.append(Run(free[0], more))
        for run in [run for run in running if run.over()]:
            running.remove(run)
            ends.append(run.tell())
        now = pause_and_measure()
        spare, lately = (spare + now) / 2, lately + (now - lately) / 60
    return ends


def run_here(module, sentence, keep):
    """The process of one case. It imports only that case's module: all of them take longer than many a case."""
    lab.enter(CASE_LIMIT_S)
    importlib.import_module(module)
    cluster.SLOWEST_POLL_S = 0.3
    chosen = next(c for c in CASES if c.sentence == sentence)
    end = run_one(sentence, chosen.function, keep)
    return next(code for code, word in Run.CODES.items() if word == end)


def basic_obstacle():
    """Why this machine cannot run the basic cases, or an empty text."""
    probe = ["unshare", *["--map-root-user"] * (os.geteuid() != 0), "-n", "-m", "-p", "--fork", "--mount-proc",
             "sh", "-ec", "ip link add a0 type veth peer name b0; nft add table inet probe"]
    done = subprocess.run(probe, text=True, capture_output=True)
    return f"cannot make a private network ({' '.join(done.stderr.split())})" if done.returncode else ""


def arguments():
    parser = argparse.ArgumentParser(description=__doc__.split("\n\n")[1])
    parser.add_argument("--list", action="store_true", help="show the sentences, run nothing")
    parser.add_argument("--keep", action="store_true", help="keep the folders of the cases")
    parser.add_argument("--long", action="store_true", help="cases that watch for a while watch for longer")
    parser.add_argument("--basic", action="store_true", help="only joins, fail-overs and partitions; needs no root")
    parser.add_argument("--jobs", type=int, default=5 * len(os.sched_getaffinity(0)), help="at a time")
    parser.add_argument("--one", nargs=2, help=argparse.SUPPRESS)
    parser.add_argument("words", nargs="*")
    return parser.parse_args()


def main():
    asked = arguments()
    if asked.one:
        return run_here(*asked.one, asked.keep)
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    if asked.basic:
        for module in BASIC:
            importlib.import_module(module)
    else:
        load(os.path.dirname(os.path.abspath(__file__)))
    chosen = [c for c in CASES if all(w in c.sentence for w in asked.words)
              and (asked.long or asked.words or not c.long)]
    if asked.basic:  # Old releases take minutes to build, and need more libraries.
        chosen = [c for c in chosen if "release" not in c.function.__code__.co_names]
    if asked.list:
        print("\n".join(c.sentence for c in chosen))
        return 0
    if asked.basic and (obstacle := basic_obstacle()):
        print(f"skip real daemons\n     {obstacle}\n0 passed, 0 failed, {len(chosen)} skipped")
        return CANNOT_RUN
    if not asked.basic:
        guest.fetch()  # cases cannot reach the package archive from their namespaces
    for image in (agent_guest, cloud_image, container_template):
        if any(hasattr(sys.modules[c.function.__module__], image.__name__) for c in chosen):
            image.fetch()
    more = ["--keep"] * asked.keep + ["--long"] * asked.long + ["--basic"] * asked.basic
    if not asked.basic and any(hasattr(sys.modules[c.function.__module__], "release") for c in chosen):
        release.build_all()  # first, so that no compiler competes with daemons
    until = time.monotonic() + (LONG_LIMIT_S if asked.long else LIMIT_S)
    ends = run_all(sorted(chosen, key=lambda c: (not c.alone, -c.lasts)), max(1, asked.jobs), more, until)
    passed, failed, skipped = (ends.count(end) for end in ENDS)
    print("".join(["\n--- what failed, without the logs:\n"] * bool(FAILED) + FAILED), end="")
    print("".join(text.partition("\n")[0] + "\n" for text in FAILED), end="")
    print(f"{passed} passed, {failed} failed, {skipped} skipped")
    return 0 if chosen and not failed else 1


sys.exit(main())
