"""serf with its default profile, lan."""
import subprocess
import time

from peers.peer import System


class Serf(System):
    def command(self, i):
        join = [f"-retry-join={self.network.ip(self.machines[0])}", "-retry-interval=1s"]
        return ["serf", "agent", f"-bind={self.network.ip(i)}", f"-node=n{i}"] + join * (i != self.machines[0])

    def form(self):
        for i in self.machines:
            self.start(i)
            time.sleep(0.04)

    def whole(self):
        members = self.on(self.machines[0], ["serf", "members", "-status=alive"])
        return subprocess.run(members, capture_output=True, timeout=30).stdout.count(b"alive") == len(self.machines)

    def reports_loss(self, line, victim):
        return f"EventMemberFailed: n{victim} " in line
