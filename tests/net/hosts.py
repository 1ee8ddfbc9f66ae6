"""hosts.py: machines that run virtual machines: a libvirtd of its own for each node.

A machine is a mount namespace with its own /etc/libvirt, /run/libvirt and so on, held open by a process of its own, so
that its libvirtd and its guests outlive every essaimd. Folders of the case are the same on all machines: shared storage.

Its guests are real ones, emulated by QEMU (guest.py): they count three seconds after their start. With libvirt's test driver,
for cases in which no guest matters, there are none: a start is done at once, and takes nothing.
"""
import contextlib
import ctypes
import os
import shutil
import signal
import socket
import subprocess
import tempfile

import daemon
import guest
import lab
from case import Skip
from cluster import expect, new, wait_for

SETUP = r"""
set -e
hostname "$2"  # libvirt looks its own name up again and again: it must not have to ask the network
mkdir -p /etc/libvirt /run/libvirt /var/lib/libvirt /var/cache/libvirt /var/log/libvirt
for pair in etc:/etc/libvirt run:/run/libvirt lib:/var/lib/libvirt cache:/var/cache/libvirt log:/var/log/libvirt \
            passwd:/etc/passwd group:/etc/group hosts:/etc/hosts; do mount --bind "$1/${pair%%:*}" "${pair#*:}"; done
# Where only emulation works, libvirt must not be able to open /dev/kvm, or it asks QEMU anew each time.
if [ -e /dev/kvm ]; then : > "$1/nokvm"; mount --bind "$1/nokvm" /dev/kvm; mount -o remount,bind,ro /dev/kvm; fi
: > "$1/ready"
exec sleep infinity
"""
# Guests are daemons: whoever adopts them must also bury them, or libvirt waits for a dead one. The case's own process
# is the first of its namespace and does not.
# libvirtd 9.0 can crash when it continues after SIGSTOP. As under systemd, it is restarted after SIGSEGV (139) or
# SIGABRT (134). A case that ends it with another signal starts it again itself.
UNDERTAKER = """
while libvirtd -f /etc/libvirt/libvirtd.conf -p /run/libvirt/lab.pid; code=$?; [ $code = 139 ] || [ $code = 134 ]; do
    echo "libvirtd crashed with $code and is restarted"
    sleep 0.1
done &
while :; do sleep 3600 & wait; done
"""
VIRT_FOR_TESTS = os.path.join(daemon.BUILD, "tests", "hand", "essaim-virt-test")
CAPABILITIES = os.path.join(daemon.BUILD, "qemu-capabilities")
RUN_IN_MEMORY = False  # Benchmarks set it: libvirt syncs its status files, which a real host has on a tmpfs.
PR_SET_CHILD_SUBREAPER = 36
_libc = ctypes.CDLL(None)

LIBVIRTD = """host_uuid = "{uuid}"
auth_unix_rw = "none"
auth_unix_ro = "none"
log_outputs = "3:file:/var/log/libvirt/libvirtd.log"
"""
QEMU = """user = "root"
group = "root"
security_driver = "none"
dynamic_ownership = 0
remember_owner = 0
cgroup_controllers = []
namespaces = []
swtpm_user = "root"
swtpm_group = "root"
stdio_handler = "file"
"""
DOMAIN = """<domain type='{type}'><name>{name}</name>{uuid}<memory unit='MiB'>{memory}</memory><vcpu>1</vcpu>
<os><type arch='x86_64' machine='pc'>hvm</type>{kernel}</os><features><acpi/></features><on_crash>destroy</on_crash>
<devices><emulator>/usr/bin/qemu-system-x86_64</emulator>
<disk type='file' device='disk'><driver name='qemu' type='raw' cache='none'/><source file='{disk}'/><target dev='vda' bus='virtio'/></disk>
<serial type='pty'/>{more}<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
"""


def possible():
    for tool in ("libvirtd", "virsh", "qemu-system-x86_64"):
        if not shutil.which(tool):
            raise Skip(f"{tool} is not installed: tools/install-deps")
    if not os.path.exists(os.path.join(os.path.dirname(daemon.HAND), "essaim-virt")):
        raise Skip("essaim-virt was not built: libvirt-dev is missing")


def write(path, text):
    with open(path, "w") as out:
        out.write(text)


def hand_beside(folder, virt):
    """A hand whose watchdog is a file, and whose essaim-virt may be the one that asks libvirtd for machines of its test
    driver, which take nothing and do nothing."""
    there = os.path.join(folder, "hand")
    if not os.path.isdir(there):
        os.mkdir(there)
        for name in ("essaim-files", "essaim-copy", "essaim-virt-backup", "essaim-lvm", "essaim-kernel-log"):
            shutil.copy(os.path.join(os.path.dirname(daemon.HAND), name), there)
        shutil.copy(daemon.HAND_HELD, os.path.join(there, "essaim-hand"))
        shutil.copy(virt, os.path.join(there, "essaim-virt"))
    return os.path.join(there, "essaim-hand")


class Host:
    """One node's machine."""

    def __init__(self, node, folder, emulated):
        virt = os.path.join(os.path.dirname(daemon.HAND), "essaim-virt") if emulated else VIRT_FOR_TESTS
        self.uri, self.emulated, self.hand = "qemu:///system" if emulated else "test+unix:///default", emulated, hand_beside(folder, virt)
        self.node, self.folder, self.holder = node, os.path.join(folder, f"machine{node.index}"), None
        for name in ("etc/hooks", "etc/qemu", "run", "lib", "cache", "log"):
            os.makedirs(os.path.join(self.folder, name))
        if RUN_IN_MEMORY:
            os.rmdir(os.path.join(self.folder, "run"))
            os.symlink(tempfile.mkdtemp(dir="/run"), os.path.join(self.folder, "run"))
        self.configure()
        self.install_hook()
        probed = os.path.join(self.folder, "cache/qemu/capabilities")
        if os.path.isdir(CAPABILITIES):
            shutil.copytree(CAPABILITIES, probed)
        self.boot()
        if emulated and not os.path.isdir(CAPABILITIES):
            self.keep_capabilities(probed)

    def keep_capabilities(self, probed):
        """Probing QEMU takes libvirt seconds, so later hosts get this one's result. libvirt checks that it is current."""
        self.virsh("capabilities")
        with tempfile.TemporaryDirectory(dir=daemon.BUILD) as work, contextlib.suppress(OSError):  # another case was first
            os.rename(shutil.copytree(probed, os.path.join(work, "copy")), CAPABILITIES)

    def install_hook(self):
        """As the package does, for this node's own daemon."""
        hook = os.path.join(os.path.dirname(daemon.HAND), "essaim-virt-hook")
        path = os.path.join(self.folder, "etc/hooks/qemu.d/essaim")
        os.makedirs(os.path.dirname(path))
        write(path, f"#!/bin/sh\nexec {hook} --socket {self.node.socket} --notes {self.node.data}/vm.notes --allowed {self.folder}/start. \"$@\"\n")
        os.chmod(path, 0o755)

    def configure(self):
        path = lambda name: os.path.join(self.folder, name)
        write(path("etc/libvirtd.conf"), LIBVIRTD.format(uuid=f"aaaaaaaa-0000-4000-8000-{self.node.index:012}"))
        write(path("etc/qemu.conf"), QEMU)
        write(path("hosts"), f"127.0.0.1 localhost {self.node.name}\n")
        for name, line in (("passwd", "libvirt-qemu:x:64055:64055::/:/bin/false"), ("group", "libvirt-qemu:x:64055:")):
            with open(f"/etc/{name}") as there:
                text = there.read()
            write(path(name), text + ("" if "libvirt-qemu:" in text else line + "\n"))

    def boot(self):
        namespace, ready = self.node.network.namespace(self.node.index), os.path.join(self.folder, "ready")
        self.holder = subprocess.Popen(["unshare", "-m", "-u", "--propagation", "private", "sh", "-c", SETUP, "sh", self.folder, self.node.name],
                                       stdin=subprocess.DEVNULL, preexec_fn=lambda: lab.enter_namespace(namespace))
        wait_for(lambda: os.path.exists(ready) or self.holder.poll() is not None, "the machine's folders are there")
        expect(self.holder.poll() is None, "the machine's folders could not be mounted")
        self.node.observes = True
        self.watch(True)
        self.start_libvirt()
        if not self.emulated:  # libvirt's test driver forgets all when nobody is connected
            subprocess.Popen([*self.within(), "virsh", "-q", "-c", self.uri, "event", "--all", "--loop"],
                             stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
            wait_for(self.is_empty, "it is connected, and the driver's own machine is gone for good")

    def watch(self, there):
        """Has it a watchdog, from its daemon's next start on? Each petting is a dot in that file, its end a V."""
        self.watchdog = os.path.join(self.folder, "watchdog")
        setting = [f"ESSAIM_HAND_WATCHDOG={self.watchdog}"] if there else ["-u", "ESSAIM_HAND_WATCHDOG"]
        self.node.before = [*self.within(), "env", *setting, self.hand, "--"]

    def set_hand_apart(self):
        """As systemd does: the hand outlives the daemon."""
        path, namespace = os.path.join(self.folder, "hand.sock"), self.node.network.namespace(self.node.index)
        listener = socket.socket(socket.AF_UNIX, socket.SOCK_SEQPACKET)
        listener.bind(path)
        listener.listen()

        def enter():
            lab.enter_namespace(namespace)
            os.dup2(listener.fileno(), 3)
            os.set_inheritable(3, True)  # also if it was 3 already
        with open(os.path.join(self.folder, "log", "hand"), "a") as out:
            self.hand_process = subprocess.Popen([*self.within(), "env", "LISTEN_FDS=1", f"ESSAIM_HAND_WATCHDOG={self.watchdog}", self.hand], close_fds=False,
                             stdin=subprocess.DEVNULL, stdout=out, stderr=out, preexec_fn=enter)
        listener.close()
        self.node.before, self.node.more = self.within(), [*self.node.more, "--hand", path]

    def petted(self):
        if not os.path.exists(self.watchdog):
            return ""
        with open(self.watchdog) as pets:
            return pets.read()

    def within(self):
        return ["nsenter", "-t", str(self.holder.pid), "-m", "-u"]

    def start_libvirt(self, wrapper=()):
        namespace = self.node.network.namespace(self.node.index)

        def enter():
            lab.enter_namespace(namespace)
            _libc.prctl(PR_SET_CHILD_SUBREAPER, 1)
        with open(os.path.join(self.folder, "log", "out"), "a") as out:
            subprocess.Popen([*self.within(), *wrapper, "sh", "-c", UNDERTAKER], stdin=subprocess.DEVNULL, stdout=out, stderr=out,
                             preexec_fn=enter)
        wait_for(lambda: self.virsh("hostname", check=False).returncode == 0, "libvirtd answers")

    def stop_libvirt(self):
        """Its guests go on."""
        with open(os.path.join(self.folder, "run", "lab.pid")) as pid:
            pid = int(pid.read())
        os.kill(pid, signal.SIGTERM)
        wait_for(lambda: not os.path.exists(f"/proc/{pid}"), "libvirtd ends")

    def virsh(self, *words, check=True):
        done = subprocess.run([*self.within(), "virsh", "-q", "-c", self.uri, *words], stdin=subprocess.DEVNULL,
                              text=True, capture_output=True, timeout=60)
        expect(not check or done.returncode == 0, f"virsh {words} on {self.node.name}: {done.stderr}")
        return done

    def is_empty(self):
        if not self.virsh("list", "--all", "--name").stdout.split():
            return True
        for word in ("destroy", "undefine"):
            self.virsh(word, "test", check=False)
        return False

    def running(self):
        return set(self.virsh("list", "--name").stdout.split())


class Hosts:
    """A cluster of which the first `count` nodes have a machine that runs virtual machines: emulated ones with a guest, or
    those of libvirt's test driver. `apart`: their hands outlive their daemons. `daemons`: {node: essaimd of another release}."""

    def __init__(self, clusters, nodes, count, emulated=False, apart=False, daemons=None, settings="", networks=1):
        possible()
        self.c, self.emulated = new(clusters, nodes, networks=networks), emulated
        self.shared = os.path.join(self.c.folder, "shared")
        os.mkdir(self.shared)
        self.hosts = {i: Host(self.c[i], self.c.folder, emulated) for i in range(1, count + 1)}
        for host in self.hosts.values() if apart else ():
            host.set_hand_apart()
        for node, essaimd in (daemons or {}).items():
            self.c[node].essaimd = essaimd
        for node in self.c:
            node.settings, node.nets = settings, [0]
        self.c.start().form()
        wait_for(lambda: all(n.status().get("level", 0) >= 3 for n in self.c), "the level is 3")
        for node in self.c:
            wait_for(lambda: self.libvirt(node.index) == {f"n{i}": "seen" for i in self.hosts}, f"{node.name} knows who has libvirt")

    def libvirt(self, viewer):
        """{node: state} of those that tell of it."""
        return {node["node"]: node["libvirt"] for node in self.c[viewer].ask("vm list")["nodes"]}

    def __getitem__(self, i):
        return self.hosts[i]

    def disk(self, name):
        path = os.path.join(self.shared, f"{name}.raw")
        with open(path, "wb") as out:
            out.truncate(1 << 20)
        return path

    def definition(self, name, uuid="", more="", obeys=True):
        """The path of a file with libvirt's XML."""
        path = os.path.join(self.c.folder, f"{name}.xml")
        write(path, DOMAIN.format(type="qemu" if self.emulated else "test", name=name, disk=self.disk(name), uuid=f"<uuid>{uuid}</uuid>" if uuid else "",
                                  memory=96 if self.emulated else 16, kernel=guest.boots(obeys) if self.emulated else "", more=more))
        return path

    def count(self, name):
        """(how far the guest has counted, which boot of it)"""
        with open(os.path.join(self.shared, f"{name}.raw"), "rb") as disk:
            disk.seek(512)
            return disk.read(4), disk.read(4)

    def counts(self, name):
        before = self.count(name)
        wait_for(lambda: self.count(name) != before, f"the guest of '{name}' counts", 60)

    def seen(self, viewer, name):
        """{node: state} as `vm list` has it."""
        return {vm["node"]: vm["state"] for vm in self.c[viewer].ask("vm list")["vms"] if vm["name"] == name}

    def become(self, viewer, name, what):
        wait_for(lambda: self.seen(viewer, name) == what, f"n{viewer} sees '{name}' as {what}", 60)
