"""disk_copy.py: the offline copy against the link's speed and against rsync over ssh, and its memory."""
import contextlib
import os
import re
import subprocess
import threading
import time
from pathlib import Path

from report import figure
from swarm import lab, wait_for
from cluster import new
from copying import MIB, CopySite
from migration_site import FOLDER, Site
from vm_needs import define, disk


def helper_peak_kb(status):
    try:
        found = re.match(r"Name:\t(essaim-copy|qemu-nbd|qemu-img)\n.*VmHWM:\s*(\d+)", status.read_text(), re.S)
    except OSError:
        return 0
    return int(found[2]) if found else 0


def observed(command):
    """Returns the command's seconds, and the peak memory of the helpers on both nodes together in MB."""
    peaks, done = [], threading.Event()

    def sample():
        while not done.wait(0.1):
            peaks.append(sum(helper_peak_kb(folder / "status") for folder in Path("/proc").glob("[0-9]*")))

    threading.Thread(target=sample).start()
    os.sync()
    start = time.monotonic()
    try:
        command()
        return time.monotonic() - start, max(peaks) * 1024 / 1e6
    finally:
        done.set()


def timed_copy(site, name):
    result = observed(lambda: site.essaim("volume", "copy", f"local/{name}", "copy", "--to", "n2"))
    site.essaim("volume", "remove", "local/copy")
    return result


@contextlib.contextmanager
def ssh_server(site):
    """An sshd on node 2 with a key of its own. Yields the client's command."""
    folder, address = Path(site.c.folder), site.c.network.ip(2)
    key, pid_file, known = folder / "key", folder / "sshd.pid", folder / "known_hosts"
    os.makedirs("/run/sshd", exist_ok=True)
    lab.run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key)
    known.write_text(f"{address} {(folder / 'key.pub').read_text()}")
    (folder / "sshd.conf").write_text(f"ListenAddress {address}\nHostKey {key}\nAuthorizedKeysFile {key}.pub\n"
                                      f"StrictModes no\nPasswordAuthentication no\nPidFile {pid_file}\n")
    (folder / "passwd").write_text("root:*:0:0::/:/bin/sh\nsshd:*:100:65534::/run/sshd:/bin/false\n")
    serve = 'mount --bind "$0/passwd" /etc/passwd && exec /usr/sbin/sshd -D -f "$0/sshd.conf"'
    server = subprocess.Popen(["ip", "netns", "exec", "n2", "unshare", "-m", "sh", "-c", serve, folder])
    try:
        wait_for(pid_file.exists, "sshd listens")
        yield f"ssh -F none -i {key} -o BatchMode=yes -o IdentitiesOnly=yes -o UserKnownHostsFile={known}"
    finally:
        server.terminate()
        server.wait()


def timed_rsync(site, ssh, source):
    """Returns the seconds until rsync ends, and until its file is on the disk."""
    target = site.folder(2) / "rsync"
    os.sync()
    start = time.monotonic()
    lab.run("ip", "netns", "exec", "n1", "rsync", "-e", ssh, str(source), f"{site.c.network.ip(2)}:{target}")
    ended = time.monotonic() - start
    lab.run("sync", str(target))
    synced = time.monotonic() - start
    target.unlink()
    return ended, synced


def report(metric, values, target=None, **more):
    figure("disk_copy", 2, "default", metric, values, target, 2, **more)


def measure(site):
    source = site.volume(1, "big", 2048)
    with ssh_server(site) as ssh:
        trials = [(*timed_copy(site, "big"), *timed_rsync(site, ssh, source)) for _ in range(3)]
    report("2 GiB of random data on an unlimited link, MB/s", [2048 * MIB / 1e6 / t[0] for t in trials])
    report("speed relative to rsync over ssh", [t[2] / t[0] for t in trials], ">= 1.5")
    report("speed relative to rsync over ssh and sync", [t[3] / t[0] for t in trials], ">= 1.5")
    report("memory of both helpers, 2 GiB disk, MB", [t[1] for t in trials], 64, worst=True)
    site.volume(1, "huge", 256, "4T")
    report("memory of both helpers, 4 TiB sparse disk, MB", [timed_copy(site, "huge")[1]], 64)
    site.volume(1, "small", 128)
    for mbit, name, mib in ((100, "small", 128), (1000, "big", 2048)):
        site.shape(2, mbit, 50)
        report(f"share of a {mbit} Mb/s link, %", [mib * MIB * 8 / timed_copy(site, name)[0] / mbit / 1e4], ">= 90")


def measure_qcow2(site):
    """Flattening a chain needs qemu-nbd on both nodes. The data is scattered, to fill QEMU's table cache."""
    base, top = f"{FOLDER}/base.qcow2", f"{FOLDER}/web.qcow2"
    site.run(1, "qemu-img", "create", "-f", "qcow2", base, "1T")
    site.run(1, "qemu-io", "-t", "unsafe", *(f"-cwrite {gib}G 256K" for gib in range(1024)), base)
    site.run(1, "qemu-img", "create", "-f", "qcow2", "-b", base, "-F", "qcow2", top)
    define(site.h, "web", disk(top, image="qcow2"))
    report("memory of both helpers and qemu-nbd, 1 TiB qcow2 chain, MB", [observed(lambda: site.migrate(2))[1]], 64)


def measure_everyday(site):
    """The three commands take turns, with 1 GiB of random data. The clone stays on its host; the upload leaves it."""
    def seconds(*words):
        return observed(lambda: site.c.essaim(1, *words, as_json=False))[0]

    def remove(name, node):
        site.c.essaim(1, "volume", "remove", f"local/{name}", "--node", node, as_json=False)

    seconds_of_clone, seconds_of_upload = [], []
    site.c.essaim(1, "vm", "create", "web", "--disk", "1G@local", as_json=False)
    source = site.file(1, f"{FOLDER}/web.raw")
    with open(source, "r+b") as out:
        for _ in range(1024):
            out.write(os.urandom(MIB))
    upload = ("volume", "upload", source, "local/twin", "--node", "n2")
    for _ in range(9):
        for node, pairs, words in (("n1", seconds_of_clone, ("vm", "clone", "web", "twin")),
                                   ("n2", seconds_of_upload, upload)):
            copy = seconds("volume", "copy", "local/web", "copy", "--to", node)
            remove("copy", node)
            pairs.append((copy, seconds(*words)))
            if node == "n1":
                site.c.essaim(1, "vm", "undefine", "twin", as_json=False)
            remove("twin", node)
    for name, pairs in (("vm clone", seconds_of_clone), ("volume upload", seconds_of_upload)):
        report(f"{name} of 1 GiB, s", [ours for _, ours in pairs])
        report(f"speed of {name} relative to volume copy", [copy / ours for copy, ours in pairs], ">= 1")


@contextlib.contextmanager
def closing_clusters():
    clusters = []
    try:
        yield clusters
    finally:
        for cluster in clusters:
            cluster.close()
            cluster.forget()


def disk_copy():
    with closing_clusters() as clusters:
        measure(CopySite(new(clusters, 2)).start())
    with closing_clusters() as clusters:
        measure_qcow2(Site(clusters))


def clone():
    with closing_clusters() as clusters:
        measure_everyday(Site(clusters))
