"""copying.py: nodes that each have their own folder at one path, for tests and benchmarks of disk copies."""
import filecmp
import json
import os
import signal
from pathlib import Path

import lab
from cluster import expect, wait_for
from hand import with_hand

MIB = 1 << 20


class CopySite:
    def __init__(self, cluster):
        self.c = cluster
        self.path = Path(cluster.folder, "local")
        self.path.mkdir()
        for node in cluster:
            with_hand(cluster, node.index)
            self.folder(node.index).mkdir()
            node.observes = True
            hide_lvm = '[ ! -e /usr/sbin/lvm ] || mount --bind /dev/null /usr/sbin/lvm'
            node.before = ["unshare", "-m", "sh", "-c", f'mount --bind "$1" "$2"; {hide_lvm}; shift 2; exec "$@"', "sh",
                           str(self.folder(node.index)), str(self.path), *node.before]

    def start(self):
        self.c.start().form()
        wait_for(lambda: all(node.status().get("level", 0) >= 5 for node in self.c), "the level is 5")
        self.essaim("storage", "add", "local", "--type", "dir", "--path", self.path)
        self.wait_seen()
        return self

    def wait_seen(self):
        def fine(node):
            declared = node.ask("storage list")["declared"]
            return declared and all(row["state"] == "fine" for row in declared[0]["seen"])
        wait_for(lambda: all(map(fine, self.c)), "all nodes report their folders", step=0.1)

    def essaim(self, *words):
        text = self.c.essaim(self.c.other(), "--json", *words, as_json=False)
        return json.loads(text[text.rfind("\n{") + 1:])  # the result follows the progress reports

    def folder(self, index):
        return Path(self.c.folder, f"disk{index}")

    def files(self, index):
        return sorted(path.name for path in self.folder(index).iterdir() if "probe" not in path.name)

    def volume(self, index, name, data_mib, size=None):
        self.essaim("volume", "create", f"local/{name}", size or f"{data_mib}M", "--node", f"n{index}", "--sparse")
        path = self.folder(index) / f"{name}.raw"
        with open(path, "r+b") as out:
            for _ in range(data_mib):
                out.write(os.urandom(MIB))
        return path

    def expect_copy(self, source, index, name):
        expect(filecmp.cmp(source, self.folder(index) / f"{name}.raw", shallow=False), f"{name} on n{index} differs")

    def begin(self, *words):
        return self.essaim("volume", *words, "--detach")["operation"]

    def flows(self, index, size=MIB // 2):
        before = self.c.network.bytes_in(index)
        wait_for(lambda: self.c.network.bytes_in(index) > before + size, f"data reaches n{index}")

    def ends(self, number, state, says=""):
        def ended():
            shown = self.essaim("op", "show", number)
            return shown if shown["state"] not in ("queued", "running", "cancelling") else None
        shown = wait_for(ended, f"operation {number} ends", 120, 0.3)
        expect(shown["state"] == state and says in shown["text"], f"not {state} with '{says}': {shown}")

    def children(self, index):
        hand = self.c[index].process.pid
        return [int(pid) for pid in Path(f"/proc/{hand}/task/{hand}/children").read_text().split()]

    def crash(self, index):
        """Kills the daemon. Its hand ends the helpers and exits."""
        os.kill(self.children(index)[0], signal.SIGKILL)
        self.c[index].process.wait(60)

    def helpers(self, index):
        """The process IDs of that node's essaim-copy."""
        found = []
        for child in self.children(index):
            try:
                if Path(f"/proc/{child}/comm").read_text() == "essaim-copy\n":
                    found.append(child)
            except OSError:
                pass  # it has just ended
        return found

    def shape(self, index, mbit, queue_ms):
        """A switch port in front of that node, with one queue for all traffic."""
        lab.run("tc", "qdisc", "replace", "dev", f"v{index}", "root", "tbf", "rate", f"{mbit}mbit",
                "burst", f"{max(mbit, 16)}k", "latency", f"{queue_ms}ms")
