"""disk_copy.py: the offline copy against the link's speed and against rsync over ssh, and its memory."""
import contextlib
import os
import re
import subprocess
import threading
import time
from pathlib import Path

from report import figure
from swarm import Cluster, lab, wait_for
from copying import MIB, CopySite


def peak_kb(pid):
    try:
        found = re.search(r"VmHWM:\s*(\d+)", Path(f"/proc/{pid}/status").read_text())
    except OSError:
        return 0
    return int(found[1]) if found else 0


def timed_copy(site, name):
    """Returns the seconds of the whole command, and the peak memory of both helpers together in MB."""
    peaks, done = {1: 0, 2: 0}, threading.Event()

    def sample():
        while not done.wait(0.05):
            for index in peaks:
                peaks[index] = max([peaks[index], *map(peak_kb, site.helpers(index))])

    threading.Thread(target=sample).start()
    os.sync()
    start = time.monotonic()
    try:
        site.essaim("volume", "copy", f"local/{name}", "copy", "--to", "n2")
        took = time.monotonic() - start
    finally:
        done.set()
    site.essaim("volume", "remove", "local/copy")
    return took, sum(peaks.values()) * 1024 / 1e6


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


def disk_copy():
    cluster = Cluster(2)
    try:
        measure(CopySite(cluster).start())
    finally:
        cluster.close()
        cluster.forget()
