"""essaim with default settings."""
import os

from peers.peer import System
from swarm import Refused, wait_for
import daemon


class Essaim(System):
    def __init__(self, name, network, machines, profile=None, witness=None, environment=()):
        super().__init__(name, network, machines)
        self.profile, self.witness, self.environment = profile, witness, environment

    def endpoint(self, i):
        return f"{self.folder}/{i}.sock"

    def command(self, i):
        os.makedirs(f"{self.folder}/{i}", exist_ok=True)
        return ["env", *self.environment, daemon.ESSAIMD, "--name", f"n{i}", "--data", f"{self.folder}/{i}",
                "--listen", self.network.ip(i), "--socket", self.endpoint(i)]

    def ask(self, i, verb, **args):
        try:
            return daemon.ask(self.endpoint(i), verb, args, 30)
        except Refused as refusal:
            raise OSError(str(refusal)) from None

    def form(self):
        super().form()
        first, *rest = self.machines
        wait_for(lambda: len({i for _, i, line in self.log.lines if "with key" in line}) > len(rest), "all listen")
        self.ask(first, "init", **({"profile": self.profile} if self.profile else {}))
        tokens = {role: self.ask(first, "token create", role=role, expires_ms=600000, uses=len(rest))["token"]
                  for role in ("node", "witness")}
        for i in rest:
            role = "witness" if i == self.witness else "node"
            self.ask(i, "join", addresses=[f"{self.network.ip(first)}:{daemon.PORT}"], token=tokens[role], role=role)

    def whole(self):
        statuses = (self.ask(i, "status") for i in self.machines)
        return all(s["master"] and s["members"]["reachable"] == len(self.machines) and s["voters"]["total"] >= 3
                   for s in statuses)

    def leader(self):
        return next((i for i in self.machines if self.ask(i, "status")["self_master"]), None)

    def put(self, i):
        self.ask(i, "kv put", key="k", value="v")

    def reports_loss(self, line, victim):
        return f"rule=UNREACHABLE subject=n{victim} " in line
