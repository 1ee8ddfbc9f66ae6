#!/usr/bin/env python3
"""Builds, runs the tests that tests/meson.build registers, and prints a table. Called by tools/test.

A suite that cannot run fails. Only the lab and the basic net cases may be skipped, and they say why.
"""
import argparse
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from pathlib import Path

from job_queue import Job, run_jobs

ROOT = Path(__file__).resolve().parents[1]
LOGS = Path("build-logs")
FOLDERS = {"sanitized": "build-sanitized", "optimized": "build"}
SUITES = {  # name: the build that it runs in, if any. Jobs start in this order.
    "golden": "sanitized", "plays": "sanitized", "unit": "sanitized", "fuzz": "sanitized", "purity": "sanitized",
    "net": "sanitized", "lab": "optimized", "sweep": "sanitized", "model": None, "package": None, "lint": "sanitized",
    "sim": "optimized", "walk": "optimized",
}
BACKGROUND = {"sweep", "model", "sim", "lint"}
QUICK = ["golden", "plays", "unit", "fuzz", "purity"]
BASIC = [*QUICK, "sweep", "net"]
NOT_IN_BASIC = ("most tests with real daemons (guests, storage, backups, upgrades, the web interface),\n"
                "the other simulator tests, the models, the packages, the linters and the lab")
TARGETS = {"sanitized": ["all"], "optimized": ["programs", "simulator/essaim-sim-blind", "tests/lab-agent",
                                               "tests/lab-vlan", "tests/hand/essaim-hand-held",
                                               "tests/hand/essaim-lxc-test"]}
SKIPPED = 77  # the exit code of a test that cannot run
SKIP_LINES = re.compile(r"^(?:skip\w*:?|\[  SKIPPED \](?! \d)) +(?:.* s CPU +)?(.*(?:\n     .*)?)", re.M)
FAIL_LINES = re.compile(r"^(?:FAIL |\[  FAILED  \] (?!\d)) *(?:.*\d s(?: CPU)?  )?(.*)", re.M)
BUILD_LIMIT_S = 3600
LONG_LIMIT_S = 14 * 3600  # of one job under --long or --lab, besides the minutes of new seeds


def count_cases(job: Job) -> tuple[int, int, int]:
    """Passed, failed and skipped cases of a job. A job that prints no count is one case."""
    output = job.output()
    totals = re.findall(r"^(\d+) passed, (\d+) failed, (\d+) skipped", output, re.M)
    if totals:
        passed, failed, skipped = (sum(map(int, column)) for column in zip(*totals))
    else:
        passed, failed, skipped = (sum(map(int, re.findall(rf"\[  {word} +\] (\d+) test\(s\)", output)))
                                   for word in ("PASSED", "FAILED", "SKIPPED"))
        passed = passed or int(job.code == 0)
    good = (job.code == 0 and passed) or (job.code == SKIPPED and job.suite in ("lab", "net"))
    return passed, failed or int(not good), skipped


def registered_tests(kind: str) -> list[dict]:
    """Configures that build and returns meson's list of tests."""
    done = subprocess.run(["tools/build", kind, "--", "build.ninja"], text=True, capture_output=True)
    if done.returncode:
        sys.exit(f"{done.stdout}{done.stderr}cannot configure the {kind} build\n0 passed, 1 failed, 0 skipped")
    return json.loads(subprocess.check_output(["meson", "introspect", "--tests", FOLDERS[kind]]))


def test_job(suite: str, test: dict, asked: argparse.Namespace) -> Job:
    log = LOGS / (re.sub(r"\W+", "-", f"{suite} {test['name']}") + ".log")
    job = Job(suite, test["name"], test["cmd"], log, test["timeout"], test["env"],
              FOLDERS[SUITES[suite] or "optimized"], background=suite in BACKGROUND,
              exclusive=suite in ("net", "lab", "package"))
    if asked.basic:
        job.command += ["--basic"] * (suite == "net")
    if asked.long:
        job.command += ["--long"] * (suite in ("model", "net", "package"))
        job.env["ESSAIM_SWEEP_SECONDS"] = str(60 * asked.long)
    if asked.lab:
        job.command += ["--all"] * (suite == "lab")
    if asked.soak and suite == "lab":
        job.name = "the soak test of DRBD"
        job.command = [sys.executable, str(ROOT / "tests/lab/soak.py"), f"--minutes={asked.soak}"]
        job.command += [f"--seed={asked.seed}"] * (asked.seed is not None)
    if asked.walk and suite == "walk":
        job.name = "random commands on guests, volumes and backups"
        job.command = [sys.executable, str(ROOT / "tests/walk/run.py"), f"--commands={asked.walk}",
                       f"--containers={asked.walk // 2}",
                       f"--save={ROOT / LOGS}", *[f"--seed={asked.seed}"] * (asked.seed is not None)]
    if asked.long or asked.lab or asked.soak or asked.walk:
        job.limit_s = LONG_LIMIT_S + 60 * (asked.long + (asked.soak or 0))
    return job


def plan(suites: list[str], asked: argparse.Namespace) -> list[Job]:
    builds = {kind: Job("build", f"the {kind} build", ["tools/build", kind, "--", *TARGETS[kind]],
                        LOGS / f"build-{kind}.log", BUILD_LIMIT_S, background=kind == "optimized")
              for kind in FOLDERS if any(SUITES[suite] == kind for suite in suites)}
    tests = {kind: registered_tests(kind) for kind in {SUITES[suite] or "optimized" for suite in suites}}
    jobs = list(builds.values())
    for suite in suites:
        kind = SUITES[suite]
        own = [test_job(suite, test, asked) for test in tests[kind or "optimized"]
               if f"essaim:{suite}" in test["suite"]]
        if not own:
            sys.exit(f"no test is registered in the suite {suite}\n0 passed, 1 failed, 0 skipped")
        for job in own:
            job.needs = [builds[kind]] if kind else []
        jobs += own[:1] if asked.walk and suite == "walk" else own
    return jobs


def print_failure(job: Job, line_count: int) -> None:
    lines = [line for line in job.output().splitlines() if not re.match(r"ok |\[\d+/\d+\]|\[ +(OK|RUN) ", line)]
    print("".join(f"   | {line}\n" for line in lines[-line_count:]) + f"   see {job.log}", flush=True)


def name_failed_cases(job: Job) -> None:
    names = list(dict.fromkeys(FAIL_LINES.findall(job.output())))
    print(f"{count_cases(job)[1]} failed in {job.suite}: {job.name}")
    print("".join(f"   {name[:100]}\n" for name in names[:8]), end="")


def report_end(job: Job) -> None:
    failed = count_cases(job)[1]
    if not failed and job.suite in ("unit", "fuzz"):  # about 200 programs
        return
    print(f"{'FAIL' if failed else 'ok':4} {job.seconds:5.0f} s {job.cpu_seconds:5.0f} s CPU  {job.suite}: {job.name}",
          job.problem, flush=True)
    if failed:
        print_failure(job, 300)


def progress(job: Job) -> str:
    output = job.output()
    if steps := re.findall(r"^\[(\d+)/(\d+)\]", output, re.M):
        return f"{job.suite} (step {steps[-1][0]} of {steps[-1][1]})"
    passed = len(re.findall(r"^ok ", output, re.M))
    return f"{job.suite} ({job.seconds:.0f} s" + f", {passed} passed" * bool(passed) + ")"


def report_running(jobs: list[Job]) -> None:
    print("     running:", ", ".join(map(progress, jobs)), flush=True)


def totals(jobs: list[Job]) -> list[int]:
    return [sum(column) for column in zip(*map(count_cases, jobs))]


def print_table(jobs: list[Job]) -> None:
    print(f"\n{'suite':8} {'passed':>7} {'failed':>7} {'skipped':>8} {'CPU s':>7}")
    for suite in dict.fromkeys(job.suite for job in jobs):
        own = [job for job in jobs if job.suite == suite]
        passed, failed, skipped = totals(own)
        names = ", ".join(job.name for job in own if job.process and count_cases(job)[1])
        print(f"{suite:8} {passed:7} {failed:7} {skipped:8} {sum(job.cpu_seconds for job in own):7.0f}  {names}")


def print_left_out(jobs: list[Job], asked: argparse.Namespace) -> None:
    print()
    for job in jobs:
        if skipped := count_cases(job)[2]:
            print(f"Skipped {skipped} in {job.suite} ({job.log}):")
            for text in dict.fromkeys(SKIP_LINES.findall(job.output())):
                print(" ", text)
    absent = ", ".join(suite for suite in SUITES if all(job.suite != suite for job in jobs))
    if absent:
        print(f"Left out: {NOT_IN_BASIC if asked.basic else absent}. To run them: tools/test --all")
    elif options := [f"--{name}" for name in ("long", "lab", "soak", "walk") if not getattr(asked, name)]:
        print(f"Left out: the tests of {', '.join(options)}. See tools/test --help")


def install(everything: bool) -> None:
    if subprocess.run(["tools/install-deps", *["--test"] * (not everything)]).returncode:
        sys.exit("cannot install what the tests need\n0 passed, 1 failed, 0 skipped")


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="tools/test", allow_abbrev=False,
                                     usage="%(prog)s [OPTION...] [SUITE...]; see %(prog)s --help")
    for flag in ("--no-install", "--quick", "--all", "--lab"):
        parser.add_argument(flag, action="store_true")
    parser.add_argument("--long", type=int, default=0, metavar="MINUTES")
    parser.add_argument("--soak", type=int, metavar="MINUTES")
    parser.add_argument("--walk", type=int, metavar="COMMANDS")
    parser.add_argument("--seed", type=int, metavar="N")
    parser.add_argument("suites", nargs="*", metavar="SUITE")
    asked = parser.parse_intermixed_args(["--long=30" if word == "--long" else word for word in sys.argv[1:]])
    if unknown := [suite for suite in asked.suites if suite not in SUITES]:
        parser.error(f"unknown suite {unknown[0]}; the suites are: {' '.join(SUITES)}")
    if asked.long < 0:
        parser.error("--long takes a number of minutes")
    if asked.soak is not None and (asked.soak < 1 or asked.lab):
        parser.error("--soak takes a positive number of minutes, and cannot be combined with --lab")
    if asked.walk is not None and asked.walk < 1:
        parser.error("--walk takes a positive number of commands")
    if asked.seed is not None and not (asked.soak or asked.walk):
        parser.error("--seed needs --soak=MINUTES or --walk=COMMANDS")
    named = asked.suites + QUICK * asked.quick + ["lab"] * bool(asked.lab or asked.soak) + ["walk"] * bool(asked.walk)
    asked.basic = not (named or asked.all or asked.long)
    chosen = BASIC if asked.basic else named or SUITES
    asked.suites = [suite for suite in SUITES if suite in chosen]
    return asked


def main() -> int:
    asked, started = arguments(), time.monotonic()
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    os.chdir(ROOT)
    if not asked.no_install:
        install(everything=not asked.basic and not set(asked.suites) <= {*QUICK, "sweep"})
    shutil.rmtree(LOGS, ignore_errors=True)
    LOGS.mkdir()
    print(f"building and testing; the output of each job is in {LOGS}/", flush=True)
    jobs = plan(asked.suites, asked)
    run_jobs(jobs, report_end, report_running)
    print_table(jobs)
    print_left_out(jobs, asked)
    failures = [job for job in jobs if job.process and count_cases(job)[1]]
    for job in failures:  # again, because a CI system may keep only the end of the output
        print(f"Failed in {job.suite}: {job.name}")
        print_failure(job, 25)
    for job in failures:
        name_failed_cases(job)
    passed, failed, skipped = totals([job for job in jobs if job.suite != "build"])
    print(f"{time.monotonic() - started:.0f} s in all\n{passed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except KeyboardInterrupt:
        sys.exit("interrupted")
