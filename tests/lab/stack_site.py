"""stack_site.py: what the scenarios of classic stacks and split brains share."""
import re

from mirror_site import NETWORK, MirrorSite
from site_of import expect, wait_for

ACCEPT_PARTITIONS = r"""sed -i 's#"a|^/dev/drbd|",#& "a|^/dev/mapper/drbd|",#' /etc/lvm/lvm.conf"""


class StackSite(MirrorSite):
    """DRBD runs between a and b. A third machine, if any, only votes."""

    def essaim(self, words, on="a", **options):
        return super().essaim(words, on, **{"limit": 900, **options})

    def accept_partitions(self):
        self.on_both(ACCEPT_PARTITIONS)
        return self

    def on_both(self, script):
        return self.site.at_once(lambda machine: machine.sh(script, 180).strip(), "ab")

    def create_stack(self, size="20M"):
        return f"drbd create r0 --legacy-stack --nodes a,b --on fast --size {size} --network {NETWORK}"

    def fails(self, words, says):
        answer = self.essaim(words, check=False)
        error = str(answer.get("error") or answer.get("text", "").partition('"error":')[2])
        expect(says in error, f"essaim {words} did not fail with '{says}': {str(answer)[-1500:]}")

    def link(self, up):
        for name in "ab":
            self.site[name].link(1, up)

    def verdict(self, resource, wanted):
        def seen(viewer):
            return self.essaim(f"drbd show {resource}", viewer, check=False).get("resources", [{}])[0].get("verdict")
        wait_for(lambda: seen("a") == seen("b") == wanted, f"{resource} is {wanted}", step=1)

    def cut(self, resource):
        self.link(False)
        wait_for(lambda: all(self.state(name, resource)["connection"] != "Connected" for name in "ab"),
                 "DRBD notices the cut", step=1)

    def rejoin(self, resource):
        self.link(True)
        self.verdict(resource, "split-brain")

    def write(self, name, device, blocks=16, at=300):
        """Writes random blocks of 4 KiB, and returns the hash of the whole device."""
        self.sh(name, f"test -b {device} && dd if=/dev/urandom of={device} bs=4096 seek={at} count={blocks} conv=fsync")
        return self.hash(name, device)

    def hash(self, name, device):
        return self.sh(name, f"md5sum {device}").split()[0]

    def expect_data(self, hashes, names="ab"):
        for name in names:
            found = {device: self.hash(name, device) for device in hashes}
            expect(found == hashes, f"{name} has {found} instead of {hashes}")

    def volumes(self, name, group="vg0"):
        return re.findall(r"/dev/\S+", self.sh(name, f"lvs --noheadings -o lv_path {group} 2>/dev/null"))

    def copy_of(self, name, volume, group="vg0"):
        """The path of the newest undo copy of that volume."""
        copies = [path for path in self.volumes(name, group) if f"/{volume}-undo" in path]
        expect(copies, f"{name} has no undo copy of {volume}")
        return max(copies, key=lambda path: int(path.rpartition("undo")[2]))

    def kill_daemon(self, name):
        """Kills the daemon and its hand, and starts them again."""
        self.sh(name, "first=$(cat /run/essaimd.pid); kill -9 $first $(cat /proc/$first/task/$first/children); sleep 1")
        self.site.start_daemon(name)
