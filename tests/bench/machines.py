"""machines.py: how long a list of all virtual machines takes, what an operation adds to a start, and a console to a keystroke.

Ten nodes, each with a libvirtd of its own whose test driver has fifty machines: they take nothing and start at once,
so what is left is ours and libvirt's own talk. Who answers a keystroke is a guest of one sector (echo.S), which does nothing else.
"""
import os
import statistics
import subprocess
import time
import tty

from crowd import daemon
from hosts import Hosts, write
from cluster import wait_for
from report import figure, talk

NODES, EACH, STARTS, KEYS = 10, 50, 31, 201
DOMAIN = """<domain type='test'><name>{name}</name><memory unit='MiB'>2048</memory><vcpu>2</vcpu><os><type>hvm</type></os><devices>
<disk type='file' device='disk'><source file='/srv/vms/{name}.raw'/><target dev='vda'/></disk>
<interface type='bridge'><source bridge='br0'/></interface></devices></domain>
"""
ECHO = """<domain type='qemu'><name>web</name><memory unit='MiB'>16</memory><vcpu>1</vcpu><os><type arch='x86_64' machine='pc'>hvm</type></os>
<devices><emulator>/usr/bin/qemu-system-x86_64</emulator><disk type='file' device='disk'><source file='{disk}'/><target dev='hda' bus='ide'/></disk>
<serial type='pty'/><controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
"""


def timed(act):
    start = time.monotonic()
    act()
    return (time.monotonic() - start) * 1000


def fill(host):
    commands = []
    for i in range(EACH):
        path = os.path.join(host.folder, f"vm{i}.xml")
        write(path, DOMAIN.format(name=f"{host.node.name}-vm{i}"))
        commands.append(f"define {path}")
    host.virsh("; ".join(commands))


def starts(h):
    """A start by virsh on its host, and the same by essaim from another node."""
    host, ours, plain = h[1], [], []
    h.c.essaim(2, "vm", "define", h.definition("web"), "--node", "n1", as_json=False)
    words = [daemon.ESSAIM, "--socket", h.c[2].socket, "vm", "start", "web"]
    for _ in range(STARTS):
        plain.append(timed(lambda: host.virsh("start", "web")))
        h.c.essaim(2, "vm", "stop", "web", as_json=False)
        ours.append(timed(lambda: subprocess.run(words, check=True, stdin=subprocess.DEVNULL, capture_output=True)))
        h.c.essaim(2, "vm", "stop", "web", as_json=False)
    talk(f"virsh start: {statistics.median(plain):.1f} ms, essaim vm start: {statistics.median(ours):.1f} ms")
    return [our - statistics.median(plain) for our in ours]


def echoes(type_one, hear):
    """How long each keystroke takes until the guest's answer is there, in ms."""
    times = []
    for i in range(KEYS + 5):
        time.sleep(0.007 * (1 + i % 3))
        start = time.monotonic()
        type_one(b"q")
        while b"q" not in hear():
            pass
        times.append((time.monotonic() - start) * 1000)
    return times[5:]


def define_echo(h):
    """The path of its definition."""
    source, part, disk, path = (os.path.join(folder, name) for folder, name in (
        (os.path.dirname(os.path.abspath(__file__)), "echo.S"), (h.c.folder, "echo.o"), (h.shared, "web.raw"), (h.c.folder, "echo.xml")))
    subprocess.run(["gcc", "-c", "-m32", source, "-o", part], check=True)
    subprocess.run(["ld", "-m", "elf_i386", "-Ttext", "0x7c00", "--oformat", "binary", "-e", "_start", part, "-o", disk], check=True)
    write(path, ECHO.format(disk=disk))
    return path


def consoles():
    """At the terminal that QEMU itself has made on its host, and by a console from a node without libvirt."""
    clusters = []
    try:
        h = Hosts(clusters, 3, 1, emulated=True)
        h.c.essaim(3, "vm", "define", define_echo(h), "--node", "n1", as_json=False)
        h.c.essaim(3, "vm", "start", "web", as_json=False)
        wait_for(lambda: h.seen(3, "web") == {"n1": "running"}, "it runs")
        terminal = os.open(h[1].virsh("ttyconsole", "web").stdout.strip(), os.O_RDWR | os.O_NOCTTY)
        tty.setraw(terminal)
        plain = echoes(lambda key: os.write(terminal, key), lambda: os.read(terminal, 4096))
        os.close(terminal)
        child = subprocess.Popen([daemon.ESSAIM, "--socket", h.c[3].socket, "vm", "console", "web"], stdin=subprocess.PIPE,
                                 stdout=subprocess.PIPE, bufsize=0)
        ours = echoes(child.stdin.write, lambda: os.read(child.stdout.fileno(), 4096))
        child.terminate()
        child.wait()
        talk(f"a keystroke and its echo: {statistics.median(plain):.2f} ms on the host, {statistics.median(ours):.2f} ms by a console")
        figure("vms", 3, "default", "a keystroke's echo by a console from another node, more than on the host, ms",
               [our - statistics.median(plain) for our in ours], 2, 2)
    finally:
        for cluster in clusters:
            cluster.close()
            cluster.forget()


def wide_list(h):
    """The whole command, with all guests running. It is repeated every two seconds."""
    def listed():
        vms = h.c.essaim(1, "vm", "list", "--wide")["vms"]
        return sum("usage" in vm for vm in vms) == NODES * EACH
    for host in h.hosts.values():
        host.virsh("; ".join(f"start {host.node.name}-vm{i}" for i in range(EACH)))
    wait_for(listed, "all machines have their usage", 120)
    times = []
    for _ in range(11):
        time.sleep(2)
        start = time.monotonic()
        whole = listed()
        times.append((time.monotonic() - start) * 1000 if whole else None)
    figure("vms", NODES, "default", f"vm list --wide of {NODES * EACH} running, ms", times, 300, 1)


def vms():
    consoles()
    clusters = []
    try:
        h = Hosts(clusters, NODES, NODES)
        for host in h.hosts.values():
            fill(host)
        wait_for(lambda: len(h.c[1].ask("vm list")["vms"]) == NODES * EACH, "all machines are known", 120)
        figure("vms", NODES, "default", f"vm list of {NODES * EACH}, ms", [timed(lambda: h.c[1].ask("vm list")) for _ in range(31)],
               100, 1)
        figure("vms", NODES, "default", "vm start from another node, more than virsh start, ms", starts(h), 20, 1)
        wide_list(h)
    finally:
        for cluster in clusters:
            cluster.close()
            cluster.forget()
