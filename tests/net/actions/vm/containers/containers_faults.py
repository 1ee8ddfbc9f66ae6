"""Containers that meet crashes, a full storage and frozen I/O."""
import contextlib
import os
import signal
import subprocess
import time
from pathlib import Path
from typing import Any, Iterator

from case import case
from cluster import expect, wait_for
from container_site import LOCAL, ContainerHost, Site, site
from container_template import busybox
from ha_wanted import shows
from hand import child_of, kill_daemon


@contextlib.contextmanager
def stalled(host: ContainerHost, tool: str) -> Iterator[Path]:
    """Meanwhile the tool creates the returned file, and then waits for its removal before it runs."""
    real, script, waits = (host.folder / name for name in ("real", "script", "waits"))
    real.touch()
    script.write_text(f'#!/bin/bash\n: >{waits}; while [ -e {waits} ]; do sleep 0.1; done; exec -a {tool} {real} "$@"')
    script.chmod(0o755)
    host.run("sh", "-ec", f"mount --bind {tool} {real}; mount --bind {script} {tool}")
    try:
        yield waits
    finally:
        host.run("umount", "--lazy", tool, str(real))
        waits.unlink(missing_ok=True)


def begin(s: Site, *words: object) -> int:
    return int(s.run(*words, "--detach").split()[-1])


def fails(s: Site, number: int) -> str:
    return str(s.c.refused(3, "op", "wait", number))


def kill_all(host: ContainerHost, command: str) -> None:
    for pid, line in host.processes().items():
        if line.endswith(command):
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


def crash(host: ContainerHost) -> None:
    """The daemon and the hand die together."""
    essaimd = child_of(host.node.process.pid)
    os.kill(essaimd, signal.SIGSTOP)
    host.node.kill()
    kill_daemon(essaimd)


def creation_is_interrupted(s: Site) -> None:
    host = s.hosts[1]
    create = ("ct", "create", "web", "--template", s.template("tiny", busybox()), "--disk", "32M@vms", "--node", "n1")
    for fault in ("cancel", "service"):
        with stalled(host, "/sbin/mkfs.ext4") as waits:
            number = begin(s, *create)
            wait_for(waits.exists, "the volume is attached")
            if fault == "cancel":
                s.c.essaim(3, "op", "cancel", number, check=False)
            else:
                kill_all(host, " serve")
            fails(s, number)
        expect(not list(s.shared.glob("*.raw")) and not s.seen("web"), f"the {fault} leaves no volume")
        s.is_clean()
    with stalled(host, "/sbin/mkfs.ext4") as waits:
        number = begin(s, *create)
        wait_for(waits.exists, "the volume is attached")
        crash(host)
        wait_for(lambda: not host.processes(), "the service ends with the hand")
    host.node.start()
    s.run("op", "wait", number)
    s.is_clean()


def start_is_interrupted(s: Site) -> None:
    with stalled(s.hosts[1], "/usr/bin/lxc-start") as waits:
        number = begin(s, "ct", "start", "web")
        wait_for(waits.exists, "the volume is mounted")
        kill_all(s.hosts[1], " serve")
        s.c.essaim(3, "op", "wait", number, check=False)
    s.becomes("web", {"n1": "off"})
    s.is_clean()
    s.start("web")
    s.hosts[1].node.terminate()
    s.hosts[1].node.start()
    s.c.wait_out_quarantine()
    s.has_booted("web", 1, 1)


@case("containers: a creation or start that is cut off leaves no mount, device or volume", lasts=40)
def crashes(clusters: list[Any]) -> None:
    with site(clusters) as s:
        creation_is_interrupted(s)
        s.becomes("web", {"n1": "off"})
        start_is_interrupted(s)
        s.hosts[1].file("/run/essaim-lxc/service.sock").unlink()
        s.refused("ct", "exec", "web", "true", says="systemctl status essaim-lxc.socket")
        s.run("ct", "stop", "web")
        s.refused("ct", "start", "web", says="systemctl start essaim-lxc.socket")
        s.is_clean()


@case("containers: a full storage or a lost copy keeps one running on its source", lasts=40)
def failed_moves(clusters: list[Any]) -> None:
    with site(clusters) as s:
        template = s.template("tiny", busybox(("ballast", os.urandom(12 << 20))))
        s.refused("ct", "create", "huge", "--template", template, "--disk", "900T@local", "--node", "n1", says="free")
        s.create("web", template, disk="48M@local")
        s.start("web")
        move = ("ct", "migrate", "web", "--to", "n2", "--limit-rate", "1M")
        number = begin(s, *move)
        wait_for(lambda: s.c.network.bytes_in(2) > 3 << 20, "the copy is under way")
        s.has_booted("web", 1, 1)
        s.c.essaim(3, "op", "cancel", number, check=False)
        fails(s, number)
        s.has_booted("web", 1, 1)
        expect(not list(s.hosts[2].file(LOCAL).glob("*web*")), "the target has no copy")
        # The target's daemon dies during the copy, and the guest writes meanwhile.
        number, before = begin(s, *move), s.c.network.bytes_in(2)
        wait_for(lambda: s.c.network.bytes_in(2) - before > 6 << 20, "the copy is under way")
        crash(s.hosts[2])
        written = s.sh("web", "head -c 3000000 /dev/urandom | dd of=/ballast conv=notrunc; sha256sum /ballast")
        s.c[2].start()
        s.run("op", "wait", number)
        s.has_booted("web", 2, 2)
        expect(s.sh("web", "sha256sum /ballast") == written, "nothing is lost")
        s.run("ct", "confirm", "web")
        files = set(s.shared.iterdir())
        number = begin(s, "ct", "migrate", "web", "--storage", "vms", "--limit-rate", "100K")
        wait_for(lambda: any(path.read_bytes().strip(b"\0") for path in set(s.shared.iterdir()) - files),
                 "it is copied within its host")
        s.has_booted("web", 2, 2)
        s.c.essaim(3, "op", "cancel", number, check=False)
        fails(s, number)
        s.has_booted("web", 2, 2)
        expect(set(s.shared.iterdir()) == files, "the other storage has no copy")


@contextlib.contextmanager
def own_file_system(s: Site) -> Iterator[str]:
    """Both hosts get it as the shared storage `slow`."""
    image, folder = Path(s.c.folder, "slow.img"), Path(s.c.folder, "slow")
    folder.mkdir()
    subprocess.run(["mkfs.ext4", "-q", image, "200M"], check=True, stdout=subprocess.DEVNULL)
    device = subprocess.check_output(["losetup", "--find", "--show", image], text=True).strip()
    for host in s.hosts.values():
        host.run("mount", device, str(folder))
    subprocess.run(["losetup", "--detach", device], check=True)  # once it is unmounted
    s.run("storage", "add", "slow", "--type", "dir", "--path", folder, "--shared", "--nodes", "n1,n2")
    try:
        yield str(folder)
    finally:
        subprocess.run([*s.hosts[1].within(), "fsfreeze", "--unfreeze", folder], capture_output=True)


@case("containers: while frozen I/O keeps one from stopping, the watchdog is not petted", lasts=40)
def frozen(clusters: list[Any]) -> None:
    with site(clusters) as s, own_file_system(s) as folder:
        host = s.hosts[1]
        s.run("cluster", "set", "ha-permit", "10s")
        wait_for(lambda: s.c.essaim(3, "volume", "create", "slow/probe", "1M", check=False).returncode == 0, "it works")
        s.create("web", s.template("tiny", busybox()), disk="32M@slow")
        s.run("vm", "set", "web", "--ha", "restart")
        s.start("web")
        shows(s, 3, "web", protected=True)
        host.run("fsfreeze", "--freeze", folder)
        for node in (1, 2):  # Without a master no other host starts it. A real host would be reset before that.
            s.c.network.isolate(node)
        wait_for(lambda: s.seen("web", viewer=1) == {"n1": "stopping"}, "the guard tries to stop it")
        pets = host.watchdog.read_text()
        time.sleep(5)
        expect(host.watchdog.read_text() == pets and not pets.endswith("V"), "the watchdog counts down")
        expect(s.seen("web", viewer=1) == {"n1": "stopping"}, "the container is not reported as off")
        host.run("fsfreeze", "--unfreeze", folder)
        wait_for(lambda: host.watchdog.read_text().endswith("V"), "it is stopped once the device is closed")
        expect(not [name for name in s.loops() if "web" in name], "the loop device is gone")


def guest_misbehaves(s: Site) -> None:
    s.sh("web", "cat /dev/zero >/full || true; mount -o remount,bind,ro /")
    s.run("ct", "reset", "web")
    wait_for(lambda: s.execute("web", "sh", "-c", "rm /full; grep -c boot /boots").stdout == b"2\n", "it boots")
    s.sh("web", "cd /sys/fs/cgroup; mkdir -p a/b; sleep 777 & echo $! >a/b/cgroup.procs; echo 1 >a/cgroup.freeze")
    s.run("ct", "shutdown", "web")
    s.is_clean()
    s.start("web", boots=3)


def bridge_vanishes(s: Site) -> None:
    s.hosts[1].run("ip", "link", "set", "br0", "down", "name", "gone")
    s.run("ct", "reboot", "web")
    s.becomes("web", {"n1": "off"})
    s.is_clean()
    s.refused("ct", "start", "web", says="there is no bridge 'br0'")
    s.hosts[1].run("ip", "link", "set", "gone", "name", "br0", "up")
    s.start("web", boots=4)


def both_hosts_fail(s: Site) -> None:
    for host in s.hosts.values():
        host.run("mount", "--bind", "/bin/false", "/usr/bin/lxc-start")
    s.refused("ct", "migrate", "web", "--to", "n2", says="LXC could not start it")
    s.becomes("web", {"n1": "off"})
    s.is_clean()
    for host in s.hosts.values():
        host.run("umount", "/usr/bin/lxc-start")
    s.start("web", boots=5)


def both_hosts_crash(s: Site) -> None:
    """The target has mounted the volume, and loses its service and its daemon. Then the source's daemon dies."""
    with stalled(s.hosts[2], "/usr/bin/lxc-start") as waits:
        number = begin(s, "ct", "migrate", "web", "--to", "n2")
        wait_for(waits.exists, "the target has mounted the volume")
        crash(s.hosts[2])
        kill_all(s.hosts[2], " serve")
        crash(s.hosts[1])
    for node in (1, 2):
        s.c[node].start()
    s.c.wait_out_quarantine()
    wait_for(lambda: s.c.essaim(3, "op", "show", number)["state"] in ("done", "failed"), "the migration ends", 120)
    wait_for(lambda: list(s.seen("web").values()) == ["running"], "it runs on one host")
    s.has_booted("web", int(next(iter(s.seen("web")))[1:]), 6)


def volume_is_damaged(s: Site) -> None:
    s.run("ct", "shutdown", "web")
    with open(s.shared / "web.raw", "r+b") as volume:
        volume.write(bytes(4096))
    s.refused("ct", "start", "web", says="e2fsck")
    s.refused("ct", "clone", "web", "twin", says="cannot mount")
    expect([path.name for path in s.shared.glob("*.raw")] == ["web.raw"], "the clone has left no volume")
    s.is_clean()


@case("containers: one outlasts its own full disk, a lost bridge, and two faults in a migration", lasts=60)
def several_faults(clusters: list[Any]) -> None:
    with site(clusters) as s:
        s.create("web", s.template("tiny", busybox()), "--bridge", "br0")
        s.start("web")
        for part in (guest_misbehaves, bridge_vanishes, both_hosts_fail, both_hosts_crash, volume_is_damaged):
            part(s)
