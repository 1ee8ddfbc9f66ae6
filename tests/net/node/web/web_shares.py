"""Waiting requests and streams beside short requests."""
import http.client
import json
import resource
import select
import socket
from concurrent.futures import Future, ThreadPoolExecutor, as_completed
from typing import Any

from case import case
from cluster import expect, wait_for
from hosts import Hosts
from operations import hook, hooked, let_go, start
from api_routes import wait_for_level
from web_access import PASSWORD, add_token, add_user
from web_site import Client, Web

SHARE, POOL_WITHOUT_ADMINS = 64, 768
EVENTS = "/v1/watch/events"


def allow_many_files() -> None:
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))


def send_locally(node: Any, token: str, target: str, count: int) -> list[socket.socket]:
    """On the control socket, which saves the handshakes."""
    lines = [socket.socket(socket.AF_UNIX) for _ in range(count)]
    for line in lines:
        line.connect(node.socket)
        line.settimeout(60)
        line.sendall(f"GET {target} HTTP/1.1\r\nAuthorization: Bearer {token}\r\n\r\n".encode())
    return lines


def use_share(node: Any, token: str) -> list[socket.socket]:
    lines = send_locally(node, token, EVENTS, SHARE)
    expect(all(line.recv(12) == b"HTTP/1.1 200" for line in lines), "an account gets its whole share")
    return lines


def exceed_share(client: Client, share: int, request: str, body: Any = None) -> list[Future[tuple[int, Any]]]:
    """Sends one request too many. Whichever arrives last is refused, and the others are returned."""
    def answer(connection: http.client.HTTPConnection) -> tuple[int, Any]:
        response = connection.getresponse()
        return response.status, json.load(response)
    pool = ThreadPoolExecutor(share + 1)
    sent = [pool.submit(answer, client.begin(request, body)) for _ in range(share + 1)]
    first = next(as_completed(sent))
    expect(first.result()[0] == 429, f"one is refused: {first.result()}")
    return [one for one in sent if one is not first]


def waiting(c: Any, web: Web) -> None:
    hook(c, 1, "run", "slow", "until [ -e go ] || [ ! -d $PWD ]; do sleep 0.2; done\n")
    number, script = start(c, 1, 1), Client(web, add_token(c, "script", "operator"))
    holder = Client(web, add_token(c, "holder", "admin"))
    ticket = holder("POST /v1/locks/job", {"ttl_ms": 600000})["ticket"]
    leaving = script.begin(f"GET {EVENTS}")
    stream = leaving.getresponse()
    waits = exceed_share(script, SHARE - 1, f"GET /v1/operations/{number}/result")
    script("GET /v1/status")
    expect("token script has used its share of 64" in str(script.websocket(EVENTS).first), "the share is stated")
    watches = [use_share(c[1], add_token(c, f"v{i}", "viewer")) for i in range(POOL_WITHOUT_ADMINS // SHARE - 1)]
    late = Client(web, add_token(c, "late", "viewer"))
    expect("limit of 768" in late(f"GET {EVENTS}", status=429)["error"]["why"], "and so is the node's limit")
    late("GET /v1/status")
    holder("PUT /v1/locks/job", {"ticket": ticket})
    for admin in (Client(web).log_in("ops", PASSWORD), Client(web).follow_link()):
        expect(admin.websocket(EVENTS).first == {"result": {}}, "an admin logs in and gets events")
    stream.close()
    leaving.close()
    wait_for(lambda: script.websocket(EVENTS).code is None, "a client that leaves gives its place back")
    watches.clear()
    let_go(c, 1)
    results = {wait.result()[1].get("result") for wait in waits}
    expect(results == {"done"}, f"every wait gets the result: {results}")


def lock_waiters(c: Any, web: Web) -> None:
    script, other = (Client(web, add_token(c, name, "admin")) for name in ("queue", "beside"))
    ticket = other("POST /v1/locks/busy", {"ttl_ms": 600000})["ticket"]
    waits = [script.begin("POST /v1/locks/busy", {"ttl_ms": 600000}) for _ in range(24)]

    def waiters() -> int:
        return sum(len(lock["waiters"]) for lock in other("GET /v1/locks"))
    wait_for(lambda: waiters() == len(waits), "all are queued", step=0.2)
    expect("is 24" in script("POST /v1/locks/free", {}, 429)["error"]["why"], "one account cannot take all places")
    other("POST /v1/locks/free", {})
    c.essaim(2, "api-token", "revoke", "queue")
    expect({wait.getresponse().status for wait in waits} == {401}, "a revoked token's waits end")
    wait_for(lambda: waiters() == 0, "and leave the queue", step=0.2)
    other(f"DELETE /v1/locks/busy?ticket={ticket}")


def short_requests(c: Any, web: Web) -> None:
    """Without a master, a change stays open."""
    busy, other = (Client(web, add_token(c, name, "admin")) for name in ("busy", "other"))
    c[2].stop()
    c[3].stop()
    wait_for(lambda: other("GET /v1/session")["read_only"], "the master is lost", step=0.2)
    changes = exceed_share(busy, 32, "PUT /v1/keys/a?timeout_ms=60000", {"value": ""})
    other("GET /v1/status")
    expect(f"share of {len(changes)}" in busy("GET /v1/status", status=429)["error"]["why"], "they have a share too")
    busy("PUT /v1/locks/job?timeout_ms=100", {"ticket": "1" * 16}, 503)  # A renewal is still let in.
    c[2].cont()
    c[3].cont()


@case("web shares: waits and watches leave room for log-ins, renewals and other accounts", lasts=25)
def shares(clusters: list[Any]) -> None:
    allow_many_files()
    c = hooked(clusters)
    wait_for_level(c)
    c.wait_out_quarantine()
    add_user(c, "ops", "admin")
    web = Web(clusters, c, 1)
    waiting(c, web)
    lock_waiters(c, web)
    short_requests(c, web)


@case("web shares: the commands of viewers leave room for those of admins", lasts=15)
def command_share(clusters: list[Any]) -> None:
    """`vm why` of a stopped machine needs the master's plan, so it stays open while there is no master."""
    h = Hosts(clusters, 2, 1)
    c = h.c
    viewers = [add_token(c, name, "viewer") for name in ("first", "second")]
    c.essaim(1, "vm", "define", h.definition("web"), "--node", "n1", as_json=False)
    h.become(1, "web", {"n1": "off"})
    c.wait_caught_up(1)
    c[2].terminate()
    wait_for(lambda: not c[1].ask("status")["master"], "the master is lost", step=0.2)
    asked = [line for token in viewers for line in send_locally(c[1], token, "/v1/vms/web/why?timeout_ms=60000", 13)]
    refusal = http.client.HTTPResponse(select.select(asked, [], [], 60)[0][0])
    refusal.begin()
    expect(b"viewers on this node is 24" in (text := refusal.read()), f"the share is stated: {text!r}")
    c.refused(1, "vm", "why", "shop", says=["no such virtual machine"])
