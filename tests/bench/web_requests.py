"""web_requests.py: what a status request on a kept connection costs, alone and beside 500 open streams."""
import statistics
import time
from typing import Any

from report import figure
from disk_copy import closing_clusters
from web_access import add_token, cluster
from web_shares import EVENTS, allow_many_files
from web_site import Client, Web
from web_upload import peak_mb

TRIALS, REQUESTS = 5, 250  # Each trial has its own address, and stays within the rate limit's burst.
ACCOUNTS, STREAMS = 10, 500


def trial(client: Client) -> tuple[float, float]:
    """The server's CPU time for a request, and the median time to its answer, in ms."""
    line, times = client.connect(), []
    before = client.web.cpu_ns()
    for _ in range(REQUESTS):
        began = time.perf_counter()
        line.request("GET", "/v1/status", headers=client.headers)
        response = line.getresponse()
        assert response.read() and response.status == 200
        times.append((time.perf_counter() - began) * 1000)
    return (client.web.cpu_ns() - before) / REQUESTS / 1e6, statistics.median(times)


def open_streams(clients: list[Client]) -> list[Any]:
    """Half of them are WebSockets."""
    sockets = [clients[i % ACCOUNTS].websocket(EVENTS) for i in range(STREAMS // 2)]
    watches = [clients[i % ACCOUNTS].begin(f"GET {EVENTS}").getresponse() for i in range(STREAMS // 2)]
    assert all("result" in one.first for one in sockets) and all(one.status == 200 for one in watches)
    return [*sockets, *watches]


def web_requests() -> None:
    allow_many_files()
    with closing_clusters() as clusters:
        c = cluster(clusters, 1)
        web, tokens = Web(clusters, c, 1), [add_token(c, f"t{i}", "viewer") for i in range(ACCOUNTS)]
        cpu, idle = zip(*(trial(Client(web, tokens[0], f"127.0.1.{i + 1}")) for i in range(TRIALS)))
        streams = open_streams([Client(web, token) for token in tokens])
        busy = [trial(Client(web, tokens[0], f"127.0.2.{i + 1}"))[1] for i in range(TRIALS)]
        figure("web_requests", 1, "default", "cpu_per_request_ms", cpu, 0.5)
        figure("web_requests", 1, "default", "status_idle_ms", idle)
        figure("web_requests", 1, "default", f"status_with_{len(streams)}_streams_ms", busy)
        figure("web_requests", 1, "default", "slowdown", [ms / statistics.median(idle) for ms in busy], 2)
        figure("web_requests", 1, "default", "peak_memory_mb", [peak_mb(web)])
