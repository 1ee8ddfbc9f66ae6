"""System containers under real LXC, with a BusyBox guest. containers_debian.py has a guest with systemd."""
import hashlib
import os
import pty
import select
import signal
import subprocess
import termios
from pathlib import Path
from typing import Any

from api_routes import Calls
from case import case
from cluster import expect, wait_for
from container_site import KEY, LOCAL, ContainerHost, Site, cgroup, install_hand, site
from container_template import archive, busybox
from ha_wanted import protect, shows
from restart import sharing_hosts


def read_until(fd: int, wanted: bytes, typed: bytes = b"") -> bytes:
    """`typed` is repeated until the answer comes, since a getty discards early input."""
    seen = bytearray()

    def has_come() -> bool:
        os.write(fd, typed)
        while select.select([fd], [], [], 0.3)[0] and wanted not in seen:
            seen.extend(os.read(fd, 4096))
        return wanted in seen
    try:
        wait_for(has_come, f"the terminal shows {wanted!r}")
    except (AssertionError, OSError) as error:
        raise AssertionError(f"{error}: {bytes(seen)!r}") from None
    return bytes(seen)


def on_terminal(words: list[str]) -> tuple["subprocess.Popen[bytes]", int]:
    master, slave = pty.openpty()
    termios.tcsetwinsize(master, (30, 101))
    process = subprocess.Popen(words, stdin=slave, stdout=slave, stderr=slave)
    os.close(slave)
    return process, master


def commands_run(s: Site) -> None:
    done = s.execute("web", "sh", "-c", "echo out; echo err >&2; exit 42")
    expect((done.returncode, done.stdout, done.stderr) == (42, b"out\n", b"err\n"), f"{done}")
    data = os.urandom(3 << 20)
    expect(s.execute("web", "cat", input=data).stdout == data, "binary data passes both ways, and the input ends")
    done = s.execute("web", "sh", "-c", "head -c 1000000 /dev/zero >&2; wc -c", input=data)
    expect((len(done.stderr), int(done.stdout)) == (1000000, len(data)), "it may write much before it reads")
    with open("/dev/zero", "rb") as endless:
        expect(s.execute("web", "echo", "-n", "a b", "'$x'", stdin=endless).stdout == b"a b '$x'", "input is unread")
    expect(s.sh("web", "sleep 1000 & echo started") == "started", "a background process does not hold the session")
    expect(s.execute("web", "sh", "-c", "kill -9 $$").returncode == 137, "a signal is reported as a shell does")
    done = s.execute("web", "sh", "-c", "cat /dev/stdin >/dev/stdout; echo err >/dev/stderr", input=b"in")
    expect((done.stdout, done.stderr) == (b"in", b"err\n"), f"it can open its pipes by name: {done}")
    words = ["A", "--json", "-h", "--", "--timeout", "5s", "--version"]
    done = subprocess.run([*s.command("web")[:-1], "echo", *words], capture_output=True, stdin=subprocess.DEVNULL)
    expect(done.stdout.decode().split() == words, f"without '--' too, its options are its own: {done}")
    expect(s.execute("web", "no-such-command").returncode == 127, "and so is a missing command")
    client = subprocess.Popen(s.command("web", "sleep", "777"), stdin=subprocess.DEVNULL)
    wait_for(lambda: "sleep 777" in s.hosts[1].processes().values(), "the command runs")
    client.kill()
    client.wait()
    wait_for(lambda: "sleep 777" not in s.hosts[1].processes().values(), "it ends with its client")


def terminals_work(s: Site) -> None:
    client, terminal = on_terminal(s.command("web", "sh"))
    read_until(terminal, b"30 101", b"stty size\n")
    termios.tcsetwinsize(terminal, (40, 90))
    client.send_signal(signal.SIGWINCH)
    read_until(terminal, b"40 90", b"stty size\n")
    read_until(terminal, b"opened 0", b": </dev/stdin >/dev/stdout; echo opened $?\n")
    os.write(terminal, b"exit 7\n")
    expect(client.wait(60) == 7, "a shell's exit code arrives")
    for _ in range(2):
        client, terminal = on_terminal([*s.command("web")[:5], "ct", "console", "web"])
        read_until(terminal, b"Ctrl-] exits")
        read_until(terminal, b"answer 42", b"\recho answer $((6 * 7))\r")
        os.write(terminal, b"\x1d")
        expect(client.wait(60) == 0, "the console closes")
        wait_for(lambda: not any("lxc-console" in line for line in s.hosts[1].processes().values()), "and is free")


def power_verbs_work(s: Site) -> None:
    s.run("ct", "pause", "web")
    s.becomes("web", {"n1": "paused"})
    s.refused("ct", "exec", "web", "true", says="it is paused try: essaim vm resume web")
    s.run("ct", "resume", "web")
    for boots, verb in enumerate(("reboot", "reset"), 2):
        s.run("ct", verb, "web")
        s.has_booted("web", 1, boots)
        expect(s.sh("web", "stat -c %u /") == "0", f"after a {verb} its files still belong to its root")
    client = subprocess.Popen(s.command("web", "sleep", "888"), stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    wait_for(lambda: "sleep 888" in s.hosts[1].processes().values(), "a command runs")
    s.run("ct", "pause", "web")
    s.run("ct", "stop", "web")
    expect(not s.loops(), "a stop returns only when the device is closed")
    expect(client.wait(60) != 0, "the command has not succeeded")
    s.is_clean()
    s.run("ct", "set", "web", "--memory", "64M", "--cpus", "2")
    s.run("ct", "rename", "web", "shop")
    s.start("shop", boots=4)
    shown = s.c.essaim(3, "ct", "show", "shop")["vms"][0]
    expect((shown["kind"], shown["memory"], shown["cpus"]) == ("container", 64 << 20, 2), f"{shown}")
    s.run("ct", "shutdown", "shop")


@case("containers: one is created, runs commands and a console, and obeys the verbs of a machine", lasts=30)
def life(clusters: list[Any]) -> None:
    with site(clusters) as s:
        call = Calls(s.c)
        call.run(3, "POST /v1/containers", {"name": "web", "template": s.template("tiny.tar.gz", busybox()),
                                            "disk": "32M@vms", "memory": "32M", "node": "n1", "ssh_keys": KEY})
        s.start("web")
        call(3, "GET /v1/vms/web")
        call.check("containers")
        expect(s.run("ct").split()[-1] == "container", "the list shows the kind")
        expect(s.sh("web", "cat /etc/hostname /root/.ssh/authorized_keys") == f"web\n{KEY}", "it has its name and key")
        expect(s.sh("web", "cat /proc/self/uid_map").split() == ["0", "1879048192", "65536"], "it is unprivileged")
        commands_run(s)
        terminals_work(s)
        s.refused("volume", "remove", "vms/web", says="web")
        s.refused("vm", "console", "web", "--vnc", says="no screen")
        s.refused("vm", "create", "vm", "--disk", "1M@vms", "--node", "n1", says="not installed")
        s.refused("vm", "migrate", "web", "--to", "n3", says="n3")
        power_verbs_work(s)
        s.run("ct", "delete", "shop", "--confirm", "shop")
        s.becomes("shop", {})
        s.run("volume", "confirm", "shop")
        expect(not list(s.shared.glob("*.raw")) + list(s.hosts[1].file("/var/lib/essaim-lxc").iterdir()), "it is gone")
        s.is_clean()


def creation_fails(s: Site, contents: bytes, *options: str, says: str) -> None:
    s.refused("ct", "create", "bad", "--template", s.template("bad.tar", contents), "--disk", "16M@vms", "--node", "n1",
              *options, says=says)
    expect(not list(s.shared.glob("*.raw")) and not s.seen("bad"), f"nothing is left after '{says}'")
    s.is_clean()


@case("containers: a bad template is refused and leaves nothing, and its links stay inside the guest", lasts=15)
def bad_templates(clusters: list[Any]) -> None:
    with site(clusters) as s:
        outside = Path(s.c.folder, "outside")
        outside.mkdir()
        (outside / "file").write_text("the host's")
        old = ("lib/systemd/systemd", b"old"), ("sbin/init", "../lib/systemd/systemd")
        creation_fails(s, b"<html>Not found</html>" * 100, says="not a complete tar archive")
        creation_fails(s, busybox()[:500000], says="runcated")
        creation_fails(s, archive(("rootfs/sbin/init", b"")), says="has no /sbin/init")
        creation_fails(s, archive(*old), says="run this system in a virtual machine")
        creation_fails(s, busybox(("large", b"x" * (20 << 20))), says="give a larger --disk")
        creation_fails(s, busybox((f"../../..{outside}/file", b"guest")), says="'..'")
        creation_fails(s, busybox(("link", f"={outside}/file")), says="cannot unpack link")
        creation_fails(s, busybox(), "--bridge", "br0", "--ip", "192.0.2.9/24", says="ifupdown or systemd-networkd")
        creation_fails(s, busybox(), "--bridge", "br9", says="there is no bridge 'br9'")
        links = (f"{outside}/file", b"guest"), ("door", str(outside)), ("door/new", b""), ("etc/hosts", "/door/file")
        s.create("web", s.template("links.tar", busybox(*links)))
        s.start("web")
        expect(s.sh("web", f"ls {outside}; cat {outside}/file").split() == ["file", "new", "guest", "127.0.1.1", "web"],
               "the guest has the files")
        expect([path.read_text() for path in outside.iterdir()] == ["the host's"], "the host's folder is untouched")
        s.run("ct", "stop", "web")
        s.create("broken", s.template("broken.tar", busybox(("sbin/init", "/etc"))))
        s.refused("ct", "start", "broken", says="Permission denied - Failed to exec")
        s.is_clean()


def moved_bytes(s: Site) -> int:
    return int(s.c.network.bytes_in(2))


@case("containers: a migration copies a local disk while it runs, and a failed one restarts it at home", lasts=30)
def migration(clusters: list[Any]) -> None:
    with site(clusters) as s:
        ballast = os.urandom(16 << 20)
        s.create("web", s.template("tiny.tar.gz", busybox(("ballast", ballast))), "--bridge", "br0", disk="64M@local")
        s.start("web")
        expect("shut down 'web'" in s.run("ct", "migrate", "web", "--to", "n2", "--dry-run"), "the plan says so")
        s.refused("ct", "migrate", "web", "--to", "n2", "--format", "qcow2", says="must be raw")
        s.hosts[2].run("mount", "--bind", "/bin/false", "/usr/bin/lxc-start")
        s.refused("ct", "migrate", "web", "--to", "n2", says="LXC could not start it")
        s.has_booted("web", 1, 2)
        expect(not list(s.hosts[2].file(LOCAL).glob("*web*")), "the target has no copy")
        s.hosts[2].run("umount", "/usr/bin/lxc-start")
        # The guest changes its disk until it is shut down, and only the start of the ballast.
        s.sh("web", "echo ::shutdown:/bin/sh /etc/last >>/etc/inittab; kill -HUP 1; "
                    "echo 'echo last | dd of=/ballast conv=notrunc' >/etc/last")
        before = moved_bytes(s)
        done = s.c.essaim(3, "ct", "migrate", "web", "--to", "n2", check=False, as_json=False, timeout=200)
        expect(done.returncode == 0 and "will be shut down and started again" in done.stderr, f"{done}")
        s.has_booted("web", 2, 3)
        expect(len(ballast) < moved_bytes(s) - before < 1.7 * len(ballast), "the ballast has crossed the network once")
        expected = hashlib.sha256(b"last\n" + ballast[5:]).hexdigest()
        expect(s.sh("web", "sha256sum /ballast").split()[0] == expected, "the last change has arrived")
        s.run("ct", "confirm", "web")
        s.sh("web", "echo 'echo next | dd of=/ballast conv=notrunc' >/etc/last")
        s.run("ct", "migrate", "web", "--storage", "vms")
        s.has_booted("web", 2, 4)
        expected = hashlib.sha256(b"next\n" + ballast[5:]).hexdigest()
        expect(s.sh("web", "sha256sum /ballast").split()[0] == expected, "so it has on another storage of the host")
        s.run("ct", "confirm", "web")
        s.run("node", "evacuate", "n2")
        s.has_booted("web", 1, 5)


def cut_off_and_restarted(s: Site) -> None:
    s.c.network.isolate(1)
    wait_for(lambda: s.seen("web").get("n2") == "running", "it is started on the other host", 120)
    expect(not s.hosts[1].processes() and s.hosts[1].watchdog.read_text().endswith("V"), "the guard has stopped it")
    s.c.network.heal()
    wait_for(lambda: s.execute("web", "cat", "/boots").stdout == b"boot\n" * 3, "it has booted once more")


@case("containers: HA restarts one whose supervisor is killed, and the guard stops it without libvirt", lasts=50)
def high_availability(clusters: list[Any]) -> None:
    with site(clusters) as s:
        s.run("cluster", "set", "ha-watchdog", "4s")
        s.run("cluster", "set", "ha-permit", "10s")
        s.create("web", s.template("tiny.tar.gz", busybox()))
        s.run("vm", "set", "web", "--ha", "restart")
        s.start("web")
        shows(s, 3, "web", protected=True, failover_to="n2")
        os.kill(s.hosts[1].supervisor(), signal.SIGKILL)
        s.has_booted("web", 1, 2)
        shows(s, 3, "web", protected=True, state="running")
        cut_off_and_restarted(s)
        s.execute("web", "poweroff")
        shows(s, 3, "web", wanted="off", ha_status="stopped")
        s.is_clean()


def works_without_libvirt(h: Any, host: ContainerHost) -> None:
    def libvirt_is(state: str) -> None:
        for node in h.c:
            wait_for(lambda: {"node": "n1", "libvirt": state}.items() <= next(
                one for one in node.ask("vm list")["nodes"] if one["node"] == "n1").items(), f"libvirt is {state}")

    def has_booted(times: int) -> None:
        wait_for(lambda: h.c.essaim(3, "ct", "exec", "web", "cat", "/boots", as_json=False, check=False).stdout ==
                 "boot\n" * times, f"boot {times}")
    has_booted(1)
    h[1].stop_libvirt()
    libvirt_is("unknown")
    shows(h, 3, "vm", state="running")
    h.c.refused(3, "vm", "shutdown", "vm", says=["libvirt does not answer"])
    h.c.essaim(3, "ct", "shutdown", "web", as_json=False)
    shows(h, 3, "web", state="off")
    h.c.essaim(3, "ct", "start", "web", as_json=False)
    has_booted(2)
    shows(h, 3, "web", state="running", protected=True)
    os.kill(host.supervisor(), signal.SIGKILL)
    has_booted(3)
    shows(h, 3, "vm", state="running", wanted="running")
    h[1].start_libvirt()
    libvirt_is("seen")
    shows(h, 3, "vm", state="missing", wanted="off")  # libvirt's test driver has forgotten it.
    h.c.essaim(3, "vm", "start", "vm", as_json=False)
    for name in ("vm", "web"):
        shows(h, 3, name, protected=True, state="running", node="n1")


@case("containers: they share a host with virtual machines, work without libvirt, and are stopped while it hangs",
      lasts=90, long=True)
def beside_machines(clusters: list[Any]) -> None:
    with cgroup() as group:
        h = sharing_hosts(clusters, 3, 2)
        hosts = [ContainerHost(h.c[i], h.c.folder, group, h[i].holder.pid) for i in (1, 2)]
        install_hand(h.c.folder)
        for host in hosts:
            host.node.terminate()
            host.node.start()
            h.c.wait_out_quarantine()
        protect(h, 3, "vm", "n1")
        Path(h.shared, "tiny.tar.gz").write_bytes(busybox())
        for words in (("create", "web", "--template", "vms/tiny.tar.gz", "--disk", "32M@vms", "--memory", "32M",
                       "--node", "n1"), ("set", "web", "--ha", "restart"), ("start", "web")):
            h.c.essaim(3, "ct", *words, as_json=False)
        for name, kind in (("vm", "vm"), ("web", "container")):
            shows(h, 3, name, protected=True, state="running", kind=kind)
        wait_for(lambda: all("usage" in vm for vm in h.c.essaim(3, "vm", "list", "--wide")["vms"]), "both have usage")
        h.c.refused(3, "ct", "exec", "vm", "true", says=["not a container"])
        works_without_libvirt(h, hosts[0])
        libvirtd = int(Path(h[1].folder, "run/lab.pid").read_text())
        os.kill(libvirtd, signal.SIGSTOP)
        h.c.network.isolate(1)
        wait_for(lambda: not hosts[0].processes(), "the guard stops the container", 90)
        expect(not h[1].petted().endswith("V"), "the watchdog still counts, because the machine may run")
        os.kill(libvirtd, signal.SIGCONT)
        wait_for(lambda: h[1].petted().endswith("V"), "it is stopped once both are off")
