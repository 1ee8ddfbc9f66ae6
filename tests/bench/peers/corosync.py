"""corosync over knet, encrypted, with default timing."""
import os
import re

from peers.peer import System

CONFIG = """totem {{
  version: 2
  cluster_name: bench
  transport: knet
  crypto_cipher: aes256
  crypto_hash: sha256
  keyfile: {folder}/authkey
}}
quorum {{
  provider: corosync_votequorum
}}
system {{
  move_to_root_cgroup: no
}}
logging {{
  to_stderr: yes
  to_syslog: no
  to_logfile: no
}}
nodelist {{
{nodes}}}
"""
MEMBERS = re.compile(r"\[QUORUM\] Members\[\d+\]:([ \d]*)")


def members(line):
    match = MEMBERS.search(line)
    return match and sorted(map(int, match[1].split()))


class Corosync(System):
    def form(self):
        nodes = "".join(f" node {{\n  name: n{i}\n  nodeid: {i}\n  ring0_addr: {self.network.ip(i)}\n }}\n"
                        for i in self.machines)
        with open(f"{self.folder}/corosync.conf", "w") as out:
            out.write(CONFIG.format(folder=self.folder, nodes=nodes))
        with open(f"{self.folder}/authkey", "wb") as out:
            out.write(os.urandom(256))
        os.chmod(f"{self.folder}/authkey", 0o400)
        super().form()

    def command(self, i):
        own = " && ".join(f"mount -t tmpfs tmpfs {path}" for path in ("/run", "/var/lib/corosync", "/dev/shm"))
        return ["unshare", "-m", "sh", "-c", f"mkdir -p /var/lib/corosync && {own} && mkdir -p /run/lock && "
                f"exec corosync -f -c {self.folder}/corosync.conf"]

    def whole(self):
        latest = {i: members(line) for _, i, line in self.log.lines if members(line)}
        return all(latest.get(i) == self.machines for i in self.machines)

    def reports_loss(self, line, victim):
        return members(line) == self.others(victim)
