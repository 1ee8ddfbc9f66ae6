"""What the compared systems have in common: processes on a lab's machines, faults, and their logs."""
import contextlib
import os
import selectors
import shutil
import signal
import subprocess
import tempfile
import threading
import time

from probe import process_tree
from swarm import lab, wait_for

KILLED, FROZEN, CUT = "killed", "frozen", "cut off"


@contextlib.contextmanager
def inside(network, i):
    """Sockets that this thread makes meanwhile belong to machine i."""
    with open("/proc/thread-self/ns/net") as home:
        lab.enter_namespace(network.namespace(i))
        try:
            yield
        finally:
            lab.enter_namespace(f"/proc/self/fd/{home.fileno()}")


class Log(threading.Thread):
    """Reads the output of many processes, and keeps (arrival, machine, line)."""

    def __init__(self):
        super().__init__(daemon=True)
        self.selector, self.rest, self.lines = selectors.DefaultSelector(), {}, []
        self.start()

    def add(self, machine, stream):
        self.rest[stream.fileno()] = b""
        self.selector.register(stream, selectors.EVENT_READ, machine)

    def run(self):
        while True:
            for ready, _ in self.selector.select():
                data, arrived = os.read(ready.fd, 65536), time.monotonic()
                *lines, self.rest[ready.fd] = (self.rest[ready.fd] + data).split(b"\n")
                self.lines += [(arrived, ready.data, line.decode(errors="replace")) for line in lines]
                if not data:
                    self.selector.unregister(ready.fileobj)
                    ready.fileobj.close()

    def since(self, start):
        return [line for line in self.lines if line[0] >= start]


class System:
    """One cluster. A subclass provides command(i) and whole(), and leader(), put(i) or reports_loss(line, victim)."""

    def __init__(self, name, network, machines):
        self.name, self.network, self.machines = name, network, list(machines)
        self.log, self.processes = Log(), {}
        self.folder = tempfile.mkdtemp(prefix="essaim-bench-")

    def __enter__(self):
        try:
            self.form()
            self.wait_whole()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_):
        for i, process in self.processes.items():
            if process.poll() is None:
                self.signal_all(i, signal.SIGKILL)
                process.wait()
        shutil.rmtree(self.folder, ignore_errors=True)

    def form(self):
        for i in self.machines:
            self.start(i)

    def wait_whole(self):
        def whole():
            with contextlib.suppress(OSError):
                return self.whole()
        wait_for(whole, f"{self.name} is complete", 120, 0.1)

    def on(self, i, command):
        return ["nsenter", f"--net={self.network.namespace(i)}", *map(str, command)]

    def start(self, i):
        self.processes[i] = subprocess.Popen(self.on(i, self.command(i)), stdin=subprocess.DEVNULL,
                                             stdout=subprocess.PIPE, stderr=subprocess.STDOUT, cwd=self.folder)
        self.log.add(i, self.processes[i].stdout)

    def signal_all(self, i, number):
        for pid in process_tree(self.processes[i].pid):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, number)

    def kill(self, i):
        self.processes[i].kill()

    def fail(self, i, fault):
        """Returns when the fault began."""
        start = time.monotonic()
        if fault == KILLED:
            self.kill(i)
        elif fault == FROZEN:
            self.signal_all(i, signal.SIGSTOP)
        else:
            self.network.isolate(i)
        return start

    def repair(self, i, fault):
        if fault == KILLED:
            self.processes[i].wait()
            self.start(i)
        elif fault == FROZEN:
            self.signal_all(i, signal.SIGCONT)
        else:
            self.network.heal()

    def others(self, i):
        return [k for k in self.machines if k != i]

    def replaced_at(self, old, since):
        """When a write through another node succeeded. One starts every 20 ms, since those under way may be lost."""
        done = []

        def attempt():
            with contextlib.suppress(OSError):
                self.put(self.others(old)[0])
                done.append(time.monotonic())
        while not done and time.monotonic() < since + 20:
            threading.Thread(target=attempt, daemon=True).start()
            time.sleep(0.02)
        return min(done)

    def known_at(self, victim, since):
        """When the last of the others logged the loss."""
        def last():
            first = {i: at for at, i, line in reversed(self.log.since(since))
                     if i != victim and self.reports_loss(line, victim)}
            return len(first) == len(self.machines) - 1 and max(first.values())
        return wait_for(last, f"all of {self.name} report the loss", 90, 0.2)
