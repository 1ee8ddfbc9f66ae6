"""etcd. Status and failover use its JSON gateway; put_client.c measures throughput over gRPC."""
import contextlib
import http.client
import json

from peers.peer import System, inside


class Etcd(System):
    def __init__(self, name, network, machines, election_ms=1000):
        super().__init__(name, network, machines)
        self.election_ms = election_ms

    def endpoint(self, i):
        return self.network.ip(i)

    def command(self, i):
        peers, clients = (f"http://{self.endpoint(i)}:{port}" for port in (2380, 2379))
        everyone = ",".join(f"m{k}=http://{self.endpoint(k)}:2380" for k in self.machines)
        return ["etcd", "--name", f"m{i}", "--data-dir", f"{self.folder}/m{i}",
                "--listen-peer-urls", peers, "--initial-advertise-peer-urls", peers,
                "--listen-client-urls", clients, "--advertise-client-urls", clients,
                "--initial-cluster", everyone, "--heartbeat-interval", 100, "--election-timeout", self.election_ms]

    def call(self, i, path, **body):
        with contextlib.closing(http.client.HTTPConnection(self.endpoint(i), 2379, timeout=10)) as connection:
            with inside(self.network, i):
                connection.connect()
            connection.request("POST", path, json.dumps(body))
            answer = connection.getresponse()
            if answer.status != 200:
                raise OSError(answer.read(100))
            return json.load(answer)

    def leader(self):
        """The one that all members name, or None."""
        statuses = {i: self.call(i, "/v3/maintenance/status") for i in self.machines}
        named = {status.get("leader") for status in statuses.values()}
        return next((i for i, status in statuses.items() if named == {status["header"]["member_id"]}), None)

    whole = leader

    def put(self, i):
        self.call(i, "/v3/kv/put", key="aw==", value="dg==")
