"""Which copy of a machine's UEFI variables and TPM state wins. A file stands in for the DRBD device."""
import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

from case import Skip, case
from daemon import BUILD

HELPER = os.path.join(BUILD, "node", "hand", "essaim-virt")
UUID = "33333333-3333-4333-8333-333333333333"
DOMAIN = f"""<domain><name>win</name><uuid>{UUID}</uuid><os><nvram>/var/lib/vars</nvram></os>
<devices><tpm><backend type='emulator'/></tpm></devices></domain>"""
ENTER = 'mount -n --bind lib /var/lib && mount -n --bind run /run && mount -n --bind ../dev /dev && exec "$@"'
COMMAND = ["unshare", "-m", "sh", "-c", ENTER, "sh", HELPER]


class Host:
    def __init__(self, root):
        self.root = root
        self.files = [root / "lib/vars", root / f"lib/libvirt/swtpm/{UUID}/tpm2/tpm2-00.permall"]
        for name in ("lib", "run"):
            (root / name).mkdir(parents=True)

    def call(self, word, *more):
        return subprocess.run([*COMMAND, word, UUID, *more], cwd=self.root, input=DOMAIN, text=True,
                              capture_output=True, timeout=60)

    def attach(self, mode, expected):
        done = self.call("attach-state", "7", mode)
        assert done.returncode == 0, done.stderr
        assert [path.read_text() for path in self.files] == [expected] * 2

    def detach(self):
        assert self.call("detach-state").returncode == 0

    def write(self, text):
        for path in self.files:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_text(text)
            os.utime(path, ns=(time.time_ns(),) * 2)  # The kernel's own timestamps lag by a tick.

    def lose_power(self):
        shutil.rmtree(self.root / "run/essaim-state")
        self.write("")


def write_while_watched(host, device):
    with subprocess.Popen([*COMMAND, "watch-state"], cwd=host.root, stdout=subprocess.PIPE) as watcher:
        try:
            for text, encoded in (("two", b'"dHdv"'), ("ten", b'"dGVu"')):
                host.write(text)
                until = time.monotonic() + 60
                while b'permall":' + encoded not in device.read_bytes():
                    assert time.monotonic() < until, "the change is not saved"
                    time.sleep(0.2)
            watcher.send_signal(signal.SIGSTOP)
            away = device.rename(device.with_name("away"))
            host.write("six")
            watcher.send_signal(signal.SIGUSR1)
            watcher.send_signal(signal.SIGCONT)
            assert b"cannot use the state volume" in watcher.stdout.readline()
            away.rename(device)
            assert watcher.wait(60) == 0, "it repeats the last save, and ends"
        finally:
            watcher.kill()


@case("replicated UEFI variables and TPM state win after a failure, and later edits win otherwise", lasts=3)
def newest_state_wins(clusters):
    if not os.path.exists(HELPER):
        raise Skip("essaim-virt is not built")
    with tempfile.TemporaryDirectory() as folder:
        a, b, device = Host(Path(folder, "a")), Host(Path(folder, "b")), Path(folder, "dev/drbd7")
        device.parent.mkdir()
        device.write_bytes(bytes(8 << 20))
        assert "--without-state" in b.call("attach-state", "7", "failover").stderr
        a.write("one")
        a.attach("start", "one")
        write_while_watched(a, device)
        a.lose_power()
        a.attach("start", "six")
        a.lose_power()
        b.attach("failover", "six")
        b.detach()
        b.write("edited")
        b.attach("start", "edited")
        for path in b.files:  # libvirt removes them after a live migration.
            path.unlink()
        b.detach()
        a.attach("start", "edited")
        a.write("migrated")
        a.attach("running", "migrated")
        a.files[0].rename(a.files[0].with_suffix(".essaim-reset"))  # as a revert does
        assert a.call("attach-state", "7", "running").returncode == 0
        b.write("stale")
        assert b.call("attach-state", "7", "failover").returncode == 0
        assert not b.files[0].exists() and b.files[1].read_text() == "migrated", "a reset is replicated too"
