"""One queue for builds and tests, so that jobs that compute fill the time in which other jobs wait.

Foreground jobs depend on real time (daemons, terminals, emulated machines). Background jobs only compute and run at
the lowest priority. Each kind has one slot per core. Jobs stay in our session, because Linux may schedule each
session as a group, and a low priority would then have no effect. A background job may get no CPU while a
foreground job runs, so that time does not count towards its limit, and it must set no time limits of its own.
"""
import contextlib
import os
import signal
import subprocess
import time
from dataclasses import dataclass, field
from pathlib import Path
from typing import Callable

CORES = len(os.sched_getaffinity(0))
GRACE_S = 10  # between SIGTERM and SIGKILL


@dataclass(eq=False)
class Job:
    suite: str
    name: str
    command: list[str]
    log: Path
    limit_s: float
    env: dict[str, str] = field(default_factory=dict)
    folder: str = "."
    needs: list["Job"] = field(default_factory=list)  # these must succeed first
    background: bool = False
    exclusive: bool = False  # takes all slots of its kind
    process: subprocess.Popen | None = None
    started: float = 0
    seconds: float = 0
    cpu_seconds: float = 0
    code: int | None = None
    problem: str = ""  # why it did not run to its end

    def start(self) -> None:
        self.started = time.monotonic()
        with self.log.open("w") as log:
            self.process = subprocess.Popen(["nice", "-n", "19" if self.background else "0", *self.command],
                                            env=os.environ | self.env, stdin=subprocess.DEVNULL, stdout=log,
                                            stderr=subprocess.STDOUT, cwd=self.folder, process_group=0)

    def send(self, number: int) -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(self.process.pid, number)

    def poll(self, foreground_runs: bool) -> None:
        elapsed = time.monotonic() - self.started - self.seconds
        self.seconds += elapsed
        if self.background and foreground_runs and not self.problem:
            self.limit_s += elapsed
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        if pid:
            self.process.returncode = os.waitstatus_to_exitcode(status)
            self.code = 1 if self.problem else self.process.returncode
            self.cpu_seconds = usage.ru_utime + usage.ru_stime
        elif self.seconds > self.limit_s + GRACE_S:
            self.send(signal.SIGKILL)
        elif self.seconds > self.limit_s and not self.problem:
            self.problem = f"stopped after {self.limit_s:.0f} s"
            self.send(signal.SIGTERM)

    def output(self) -> str:
        return self.log.read_text(errors="replace") if self.process else ""


def has_slot(job: Job, running: list[Job]) -> bool:
    same_kind = [other for other in running if other.background == job.background] + [job]
    return sum(CORES if other.exclusive else 1 for other in same_kind) <= CORES


def run_jobs(jobs: list[Job], on_end: Callable[[Job], None], on_progress: Callable[[list[Job]], None]) -> None:
    """Starts the jobs in the order given, as soon as each has a slot and the jobs it needs have succeeded."""
    waiting, running, reported = list(jobs), [], time.monotonic()
    try:
        while waiting or running:
            for job in list(waiting):
                if failed := [other.name for other in job.needs if other.code]:
                    job.code, job.problem = 1, f"not run: {failed[0]} failed"
                    waiting.remove(job)
                    on_end(job)
                elif all(other.code == 0 for other in job.needs) and has_slot(job, running):
                    job.start()
                    waiting.remove(job)
                    running.append(job)
            time.sleep(0.05)
            for job in list(running):
                job.poll(any(not other.background for other in running))
                if job.code is not None:
                    running.remove(job)
                    on_end(job)
            if running and time.monotonic() > reported + 30:
                reported = time.monotonic()
                on_progress(running)
    finally:
        for job in running:
            job.send(signal.SIGTERM)
