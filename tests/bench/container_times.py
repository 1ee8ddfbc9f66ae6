"""What essaim adds to a Debian container's start, and to its downtime in a migration.

The baseline is LXC's own tools with the same configuration and volume. The downtime is that of a service in the guest,
by the guest's clock.
"""
import statistics
import subprocess
import time
from typing import Any

import container_template
from cluster import wait_for
from container_site import Site, site
from report import figure, talk

TRIALS = 11
COPY_TRIALS = 5
BALLAST_GIB = 2
UNIT = """[Unit]
After=network.target
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=sh -c 'date +%%s.%%N >>/times'
ExecStop=sh -c 'date +%%s.%%N >>/times'
[Install]
WantedBy=multi-user.target
"""


def await_boot(command: list[str]) -> None:
    wait_for(lambda: subprocess.run([*command, "systemctl", "is-system-running", "--wait"], stdin=subprocess.DEVNULL,
                                    capture_output=True).returncode == 0, "the guest has booted", step=1)


class Plain:
    """The container under LXC alone, on the first host."""

    def __init__(self, s: Site) -> None:
        self.host, self.volume, self.runs = s.hosts[1], s.shared / "mail.raw", 0
        config = next(self.host.file("/run/essaim-lxc").glob("*/config"))
        self.root = f"/run/essaim-lxc/{config.parent.name}/root"
        self.name = f"-P /run/essaim-lxc -n {config.parent.name}"
        self.mount = f"mount $(losetup --find --show --direct-io -b 4096 {self.volume}) {self.root}"
        self.stop = (f"lxc-stop {self.name}; loop=$(findmnt -no SOURCE {self.root}); umount {self.root}; "
                     "losetup -d $loop")

    def start(self, before: str) -> float:
        """Runs `before`, and returns the milliseconds that lxc-start then takes."""
        self.runs += 1
        group = self.host.group / f"plain{self.runs}"
        group.mkdir()
        procs = f"{self.host.cgroup_inside}/{group.name}/cgroup.procs"
        script = f"echo $$ >{procs}; {before}; echo $EPOCHREALTIME; lxc-start {self.name}; echo $EPOCHREALTIME"
        began, ended = map(float, self.host.run("bash", "-ec", script).split())
        await_boot([*self.host.within(), "lxc-attach", *self.name.split(), "--"])
        return (ended - began) * 1000


def downtimes(s: Site, trials: int = TRIALS) -> list[float]:
    """Those of the last trials. The last line is a start."""
    times = [float(line) for line in s.sh("mail", "cat /times").split()][-2 * trials - 2:]
    return [(start - stop) * 1000 for stop, start in zip(times[::2], times[1::2])]


def move_with_its_disk(s: Site) -> list[float]:
    for _ in range(COPY_TRIALS):
        s.run("vm", "confirm", "mail")
        s.run("vm", "migrate", "mail", "--to", "n1" if "n2" in s.seen("mail") else "n2")
        await_boot(s.command("mail"))
    return downtimes(s, COPY_TRIALS)[1:]


def measure_copies(s: Site, own: float) -> None:
    s.sh("mail", f"head -c {BALLAST_GIB}G /dev/urandom >/ballast; sync")
    s.run("vm", "migrate", "mail", "--storage", "local")
    await_boot(s.command("mail"))
    tracked = move_with_its_disk(s)
    for host in s.hosts.values():
        host.run("mount", "-t", "tmpfs", "tmpfs", "/sys/kernel/tracing", "-o", "size=4k")
        host.run("sh", "-c", "cd /sys/kernel/tracing; mkdir -p events/block/block_bio_queue; "
                             ": >events/block/block_bio_queue/format")
    for name, values in (("tracked", tracked), ("not tracked", move_with_its_disk(s))):
        figure("containers", 3, "default", f"the same with {BALLAST_GIB} GiB on a local disk, writes {name}, ms",
               [ours - own for ours in values], None, 0)


def measure(s: Site) -> None:
    s.create("mail", container_template.debian(), disk=f"{BALLAST_GIB + 1}G@vms")
    s.run("vm", "start", "mail")
    await_boot(s.command("mail"))
    s.execute("mail", "sh", "-c", "cat >/etc/systemd/system/times.service; systemctl enable --now times",
              input=UNIT.encode())
    starts = []
    for _ in range(TRIALS):
        s.run("vm", "shutdown", "mail")
        began = time.monotonic()
        s.run("vm", "start", "mail")
        starts.append((time.monotonic() - began) * 1000)
        await_boot(s.command("mail"))
    s.run("vm", "shutdown", "mail")
    plain = Plain(s)
    plain.start(plain.mount)
    plain_starts = [plain.start(f"{plain.stop}; {plain.mount}") for _ in range(TRIALS)]
    plain.host.run("bash", "-ec", plain.stop)
    s.run("vm", "start", "mail")
    await_boot(s.command("mail"))
    own = statistics.median(downtimes(s)[:-1])
    for trial in range(TRIALS):
        s.run("vm", "migrate", "mail", "--to", f"n{2 - trial % 2}")
        await_boot(s.command("mail"))
    start = statistics.median(plain_starts)
    talk(f"lxc-start: {start:.0f} ms; the guest's own stop and boot: {own:.0f} ms")
    figure("containers", 3, "default", "vm start from another node, more than lxc-start, ms",
           [ours - start for ours in starts], 100, 0)
    figure("containers", 3, "default", "downtime of a migration, more than the guest's own stop and boot, ms",
           [ours - own for ours in downtimes(s)[1:]], 500, 0)
    measure_copies(s, own)


def containers() -> None:
    clusters: list[Any] = []
    try:
        with site(clusters) as s:
            measure(s)
    finally:
        for cluster in clusters:
            cluster.close()
            cluster.forget()
