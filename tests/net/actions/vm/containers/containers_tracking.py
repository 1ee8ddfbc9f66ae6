"""After its shutdown, a migration copies only the blocks that a container has written. If they are not known, it
compares the whole volume. Either way the copy must equal its source byte for byte."""
import contextlib
import os
import signal
import subprocess
from pathlib import Path
from typing import Any, Callable

from case import Skip, case
from cluster import expect, wait_for
from container_site import DRIVER, LOCAL, ContainerHost, Site, site
from container_template import INITTAB, busybox
from containers_faults import begin, crash

BALLAST_BYTES = 24 << 20
WHOLE = "the whole volume was compared"
# The shutdown comes after the first copy, and waits for the test.
GATE = "mount -t tmpfs tmpfs /tmp; : >/tmp/stopping; while [ -e /tmp/stopping ]; do sleep 0.1; done"
# Data, zeros, a new file and a deleted one, of which some are still in memory at the shutdown.
WRITE = """cd /; put() { dd if=$1 of=ballast bs=4k seek=$(($2 + $(wc -l <boots) * 16)) count=$3 conv=notrunc $4; }
put /dev/urandom 15 2; put /dev/urandom 1000 100 oflag=direct; put /dev/zero 3000 40; sync
rm -f new; head -c 300000 /dev/urandom >new; put /dev/urandom 5000 1"""
BUSY = "while :; do dd if=/dev/urandom of=/busy bs=4k count=64 oflag=direct conv=notrunc 2>/dev/null; done"


def require_tracepoint() -> None:
    script = "cd /sys/kernel; mount -t tracefs tracefs tracing; test -e tracing/events/block/block_bio_queue/id"
    if subprocess.run(["unshare", "-m", "sh", "-c", script], capture_output=True).returncode != 0:
        raise Skip("the kernel does not offer the tracepoint block_bio_queue")


def tracker_of(host: ContainerHost) -> int:
    """0: it has none."""
    for pid in host.processes():
        with contextlib.suppress(OSError):
            if ".changes" in Path(f"/proc/{pid}/maps").read_text():
                return pid
    return 0


def bytes_read(host: ContainerHost) -> int:
    """By the host's hand and the helpers that it has waited for."""
    return int(Path(f"/proc/{host.node.process.pid}/io").read_text().split()[1])


class Mover:
    """Moves one container back and forth between the hosts' own storages."""

    def __init__(self, s: Site, work: str = "exec sleep 100000") -> None:
        inittab = INITTAB + "::shutdown:/bin/sh /etc/gate\n"
        template = busybox(("ballast", os.urandom(BALLAST_BYTES)), ("etc/inittab", inittab.encode()),
                           ("etc/gate", GATE.encode()), work=work)
        self.s, self.source, self.target, self.boots = s, s.hosts[1], s.hosts[2], 1
        s.create("web", s.template("tiny.tar.gz", template), disk="64M@local")
        s.start("web")

    def volume(self, host: ContainerHost) -> Path:
        return host.file(f"{LOCAL}/web.raw")

    def shut_down(self) -> None:
        self.s.execute("web", "rm", "/tmp/stopping")

    def move(self, fault: Callable[["Mover"], None] = lambda _: None,
             stop: Callable[["Mover"], None] = shut_down) -> str:
        """`fault` comes between the first copy and the guest's last writes. Returns what the command says."""
        s = self.s
        self.target.listener.send_signal(signal.SIGSTOP)  # The start would change the copy.
        number = begin(s, "ct", "migrate", "web", "--to", self.target.node.name)
        wait_for(lambda: s.execute("web", "test", "-e", "/tmp/stopping").returncode == 0, "the first copy is done", 120)
        fault(self)
        s.sh("web", WRITE)
        stop(self)
        wait_for(self.volume(self.target).exists, "the copy is complete", 120)
        equal = self.volume(self.target).read_bytes() == self.volume(self.source).read_bytes()
        self.target.listener.send_signal(signal.SIGCONT)
        done = s.c.essaim(3, "op", "wait", number, as_json=False, check=False, timeout=200)
        expect(equal and done.returncode == 0, f"the copy equals its source ({equal}), and the guest has moved: {done}")
        wait_for(lambda: not self.source.processes(), "the source has no process left")
        self.source, self.target, self.boots = self.target, self.source, self.boots + 1
        s.has_booted("web", self.source.node.index, self.boots)
        s.run("ct", "confirm", "web")
        return " ".join((done.stdout + done.stderr).split())


def kill_tracker(m: Mover) -> None:
    pid = tracker_of(m.source)
    expect(pid, "the source has a tracker")
    os.kill(pid, signal.SIGKILL)


@case("containers: after the shutdown a migration reads only the changed blocks, or all if the tracker dies", lasts=25)
def changed_blocks(clusters: list[Any]) -> None:
    require_tracepoint()
    with site(clusters) as s:
        m = Mover(s)
        before = bytes_read(s.hosts[1])
        said = m.move()
        read = bytes_read(s.hosts[1]) - before
        expect(WHOLE not in said and BALLAST_BYTES < read < 1.7 * BALLAST_BYTES, f"it has read {read} bytes: {said}")
        said = m.move(kill_tracker)
        expect(WHOLE in said and "not tracked to the end" in said, said)


def overflow(m: Mover) -> None:
    """Each CPU's buffer holds fewer than 15,000 writes."""
    pid = tracker_of(m.source)
    expect(pid, "the source has a tracker")
    os.kill(pid, signal.SIGSTOP)
    m.s.sh("web", f"for i in $(seq 30); do taskset -c {min(os.sched_getaffinity(0))} "
                  "dd if=/dev/urandom of=/ballast bs=4k seek=2000 count=500 oflag=direct conv=notrunc; done")
    m.s.sh("web", WRITE.replace("* 16", "* 16 + 500"))
    os.kill(pid, signal.SIGCONT)


def miscount(m: Mover) -> None:
    """For the tracker this is like a write that the kernel does not report."""
    device = m.s.sh("web", "grep ' / / ' /proc/self/mountinfo").split()[2]
    switch = Path(f"/sys/dev/block/{device}/queue/iostats")
    switch.write_text("0")
    try:
        m.s.sh("web", "echo data >/file; sync")
    finally:
        switch.write_text("1")


def edit_when_off(m: Mover) -> None:
    """Somebody repairs the volume while the operation waits for its target."""
    m.target.node.terminate()
    m.shut_down()
    wait_for(lambda: not m.source.processes(), "the container and its tracker have ended")
    with m.volume(m.source).open("r+b") as volume:
        volume.write(b"boot sector")
    m.target.node.start()


def crash_source(m: Mover) -> None:
    crash(m.source)
    m.source.node.start()
    wait_for(lambda: m.s.execute("web", "true").returncode == 0, "the source is back", 120)


def kill_supervisor(m: Mover) -> None:
    m.s.sh("web", "sync")
    os.kill(m.source.supervisor(), signal.SIGKILL)


def expires(m: Mover) -> None:
    """A cancelled migration leaves its tracker behind."""
    uuid = next(m.source.file("/var/lib/essaim-lxc").glob("*.xml")).stem
    m.source.run(DRIVER, "track", uuid, "first", "1000")
    first = tracker_of(m.source)
    m.source.run(DRIVER, "track", uuid, "second", "1")
    expect(first, "the first has stayed")
    wait_for(lambda: not tracker_of(m.source), "one is replaced, and the other ends without a copy")


@case("containers: a migration loses no block when the tracking of writes meets a fault", lasts=100)
def faults(clusters: list[Any]) -> None:
    require_tracepoint()
    with site(clusters) as s:
        m = Mover(s, work=BUSY)
        for said in (m.move(), m.move(crash_source), m.move(stop=kill_supervisor)):
            expect(WHOLE not in said, f"the writes of a busy guest are known: {said}")
        for said, reason in ((m.move(overflow), "the kernel dropped"), (m.move(miscount), "counted other writes"),
                             (m.move(stop=edit_when_off), "after the container had stopped")):
            expect(WHOLE in said and reason in said, said)
        expires(m)
        m.source.run("mount", "-t", "tmpfs", "tmpfs", "/sys/kernel")
        said = m.move()
        expect(WHOLE in said and "block_bio_queue" in said, f"a kernel without the tracepoint is named: {said}")
