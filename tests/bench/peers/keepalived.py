"""keepalived: VRRP by unicast, with an advertisement every second."""
import signal
import uuid

from peers.peer import System
from swarm import wait_for

CONFIG = """vrrp_instance bench {{
  state BACKUP
  interface eth0
  virtual_router_id 51
  priority {priority}
  advert_int 1
  unicast_src_ip {own}
  unicast_peer {{
{others}
  }}
  virtual_ipaddress {{
    10.88.9.9/32
  }}
}}
"""


class Keepalived(System):
    def command(self, i):
        others = "\n".join(f"    {self.network.ip(k)}" for k in self.others(i))
        stem = f"{self.folder}/{uuid.uuid4()}"  # A killed process leaves its pid files behind.
        with open(f"{stem}.conf", "w") as out:
            out.write(CONFIG.format(priority=200 - 10 * self.machines.index(i), own=self.network.ip(i), others=others))
        return ["keepalived", "-n", "-l", "-D", "-P", "-f", f"{stem}.conf", "-p", f"{stem}.pid", "-r", f"{stem}.vrrp"]

    def kill(self, i):
        """Both processes: either would otherwise act for the other."""
        self.signal_all(i, signal.SIGSTOP)
        self.signal_all(i, signal.SIGKILL)

    def leader(self):
        return self.machines[0]

    def whole(self):
        is_master = {i: "MASTER" in line for _, i, line in self.log.lines if "Entering" in line}
        return [i for i in is_master if is_master[i]] == [self.leader()]

    def replaced_at(self, old, since):
        return min(wait_for(lambda: [at for at, i, line in self.log.since(since)
                                     if i != old and "Entering MASTER" in line], "a backup takes over"))
