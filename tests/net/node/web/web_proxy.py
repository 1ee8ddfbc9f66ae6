"""Three nodes behind one nginx, below /essaim/."""
import json
from typing import Any

from case import case
from cluster import expect, wait_for
from web_access import PASSWORD, add_token, add_user, cluster
from web_nginx import TRUST, Nginx
from web_pages_browser import Browser
from web_shares import use_share
from web_site import Client, Web

GUESS = {"user": "nobody", "password": "a guess"}


def api(proxy: Nginx, token: str) -> None:
    client = Client(proxy, token)
    watch = client.begin("GET /v1/watch/keys").getresponse()
    client("PUT /v1/keys/a//b+c%3F%2541", {"value": "x"})
    expect(json.loads(watch.readline())["key"] == "a//b+c?%41", "the path is unchanged, and the event is not held back")
    started = client.send("POST /v1/hooks/none/run", {"node": "n1"})
    expect(started.headers["Location"] == f"/essaim/v1/operations/{started.json.get('operation')}", started)


def one_session(c: Any, proxy: Nginx) -> dict[str, str]:
    """Returns the node that serves each address."""
    user, nodes = Client(proxy).log_in("ops", PASSWORD), {}
    for last in range(10, 40):
        user.source = f"127.0.0.{last}"
        nodes[user.source] = user("GET /v1/session")["node"]
    expect(set(nodes.values()) == {node.name for node in c}, f"one cookie works on all nodes: {nodes}")
    return nodes


def addresses(c: Any, proxy: Nginx, direct: Web, nodes: dict[str, str]) -> None:
    guesser, neighbour, *_ = (Client(proxy, source=source) for source, node in nodes.items() if node == "n1")
    # This comes first, because one address in a thousand shares the guesser's allowance.
    Client(direct, source="127.0.0.5")("POST /v1/session", GUESS, 401, X_Forwarded_For="127.0.0.6")
    wait_for(lambda: guesser.send("POST /v1/session", GUESS, X_Forwarded_For=neighbour.source).status == 429,
             "wrong passwords are throttled", 120)
    neighbour.log_in("ops", PASSWORD)
    for source in (guesser.source, "127.0.0.5"):
        wait_for(lambda: f"unknown user from {source}" in c[1].tail(200), "the log has the true address")


def turns_proxy_away(web: Web) -> bool:
    try:
        web.connect().close()
    except OSError:
        return True
    return False


def pages(c: Any, webs: list[Web], proxy: Nginx, b: Browser) -> None:
    viewer = Client(proxy).log_in("guest", PASSWORD)
    node = c[int(viewer("GET /v1/session")["node"][1:])]
    watches = use_share(node, viewer.headers["Cookie"].split("=", 1)[1])
    b.open(proxy.origin + proxy.prefix)
    b.fill(user="guest", password=PASSWORD)
    b.click("Log in")
    b.sees("Findings", "This tab gets no live updates", "share of 64")
    b.shot("no-events")
    watches.clear()
    b.lacks(".banner")
    node.terminate()
    wait_for(lambda: turns_proxy_away(webs[node.index - 1]), "the node takes no requests that it cannot serve")
    Client(webs[node.index - 1], "token", "127.0.0.5")("GET /v1/status", status=503)
    wait_for(lambda: viewer.websocket("/v1/watch/events").first == {"result": {}}, "a WebSocket moves", step=0.5)
    expect(viewer("GET /v1/session")["node"] != node.name, "another node takes over from a stopped daemon")
    b.go("nodes")
    b.until(lambda: any(word in b.text("main table") for word in ("stopped", "unreachable")), "the page shows that")
    b.lacks(".banner")


@case("web proxy: nginx serves three nodes below a prefix, with one session and the clients' addresses", lasts=30,
      long=True)
def behind_nginx(clusters: list[Any]) -> None:
    c = cluster(clusters, 3)
    add_user(c, "ops", "admin")
    add_user(c, "guest", "viewer")
    webs = [Web(clusters, c, i, *TRUST) for i in (1, 2, 3)]
    proxy = Nginx(clusters, *webs)
    api(proxy, add_token(c, "ci", "admin"))
    addresses(c, proxy, webs[0], one_session(c, proxy))
    pages(c, webs, proxy, Browser(clusters, c.folder))
