"""Users, tokens, sessions and roles, through essaim-web on real daemons."""
import json
import re
import subprocess
from pathlib import Path
from typing import Any

import daemon
from api import Api, check_schemas, nobody
from api_routes import owner_of, routes, wait_for_level
from case import case
from cluster import expect, new, wait_for
from seizure import backup, without_master
from web_site import Client, Web

PASSWORD = "correct horse é"
RANKS = ["anyone", "viewer", "operator", "admin"]


def cluster(clusters: list[Any], count: int) -> Any:
    c = new(clusters, count).start().form()
    wait_for_level(c)
    c.wait_out_quarantine()  # A node that names no master answers a log-in before the others know the session.
    return c


def add_user(c: Any, name: str, role: str, *more: str, text: str = PASSWORD + "\n") -> None:
    words = [daemon.ESSAIM, "--socket", c[1].socket, "--timeout", "50s", "user", "add", name, "--role", role, *more]
    done = subprocess.run(words, input=text.encode(), capture_output=True, env=daemon.SANITIZED)
    expect(done.returncode == 0, done.stderr)


def add_token(c: Any, name: str, role: str, *more: str) -> str:
    token = c.essaim(1, "api-token", "create", name, "--role", role, *more, "--timeout", "50s")["token"]
    for node in c:
        node.ask("node sync", timeout=60)
    return str(token)


def expect_refusals(client: Client, role: str) -> None:
    """An unknown parameter is refused after the role was checked, so no route does anything."""
    for route, needed in routes().items():
        wanted = 400 if RANKS.index(role) >= RANKS.index(needed) else 401 if role == "anyone" else 403
        if route == "POST /v1/cluster/restore" and wanted == 400:
            wanted = 403
        request = re.sub("{.*}", "1", route) + "?no_such_parameter=1"
        answer = wait_for(lambda: (a := client.send(request)).status != 429 and a, "the rate allows it", step=0.1)
        expect(answer.status == wanted, f"{route} as {role}: {answer.status} {answer.body!r}")


@case("web access: every route against every role, without a session, with a revoked one and from another origin",
      lasts=25)
def every_route(clusters: list[Any]) -> None:
    c = cluster(clusters, 1)
    web = Web(clusters, c, 1)
    for number, role in enumerate(RANKS[1:]):
        expect_refusals(Client(web, add_token(c, role, role), f"127.0.1.{number + 1}"), role)
    expect_refusals(Client(web), "anyone")  # essaim-web runs as root here.
    add_user(c, "gone", "admin")
    revoked, page = Client(web, source="127.0.2.1").log_in("gone", PASSWORD), Client(web).follow_link()
    c.essaim(1, "user", "remove", "gone")
    expect_refusals(revoked, "anyone")
    page.source = "127.0.3.1"
    for route in routes():
        answer = page.send(re.sub("{.*}", "1", route), Origin="https://127.0.0.1:8443")
        expect(answer.status == 403 and "Origin" in answer.json["error"]["why"], f"{route}: {answer}")
    page("PUT /v1/keys/a", {"value": "x"}, 403, X_Essaim_Page=None)
    page("GET /v1/keys/a", status=404, X_Essaim_Page=None, Origin=None)
    expect(page.websocket("/v1/watch/events", Origin="null").status == 403, "a WebSocket of another origin")
    for target in ("/v1/watch/events", "/v1/vms/web/console", "/v1/uploads/0123456789abcdef"):
        for client in (Client(web), revoked):
            expect(client.websocket(target).code == "unauthenticated", f"{target} needs a session")
    viewer = Client(web).follow_link("--role", "viewer")
    for target in ("/v1/vms/web/console", "/v1/uploads/0123456789abcdef"):
        expect(viewer.websocket(target).code == "permission_denied", f"{target} is not for viewers")
    Client(web)("GET /v1/no-such-route", status=401)
    for verb in ("forwarded kv put", "forwarded op start"):
        try:
            c[1].ask(verb, {"key": "a", "value": "x"})
            expect(False, f"'{verb}' was accepted")
        except daemon.Refused as refusal:
            expect("does not know" in refusal.error["why"], refusal)


def manage_accounts(c: Any, admin: Client) -> None:
    admin("POST /v1/users", {"name": "Ops", "role": "operator", "tag": "shop", "password": PASSWORD})
    for body, status in (({"name": "ops"}, 409), ({"name": "a b"}, 400), ({"name": "x" * 26}, 413),
                         ({"password": "short"}, 400), ({"password": None}, 400), ({"role": "root"}, 400),
                         ({"role": None}, 400), ({"tag": "shop"}, 400), ({"role": "operator", "tag": "a,b"}, 400)):
        given = {"name": "new", "role": "viewer", "password": PASSWORD} | body
        admin("POST /v1/users", given, status)
    admin("POST /v1/users", {"name": "new", "role": "viewer", "dry_run": True})
    expect(admin("PATCH /v1/users/ops", {"role": "viewer"})["tag"] is None, "only an operator has a tag")
    expect(admin("PATCH /v1/users/ops", {"role": "operator"})["tag"] == "shop", "its limit returns with the role")
    admin("PATCH /v1/users/nobody", {"role": "viewer"}, 404)
    expect([user["name"] for user in admin("GET /v1/users")] == ["ops"], "refusals and dry runs made no user")
    token = admin("POST /v1/api-tokens", {"name": "ci.one", "role": "admin", "expires_ms": 90 * 86400000})["token"]
    program = Client(admin.web, token)
    program("PUT /v1/keys/by-token", {"value": "x"})
    Client(admin.web, token[:-1] + ("0" if token[-1] != "0" else "1"))("GET /v1/status", status=401)
    # On the socket, a token decides instead of the Unix account.
    Api(c[admin.web.node]).call("GET", "/v1/users", None, "-H", f"Authorization: Bearer {token}", **nobody())
    stored = Path(backup(c, 1)[0]).read_bytes() + b"".join(path.read_bytes() for path in Path(c[1].data).glob("*.db*"))
    expect(token[-64:].encode() not in stored and bytes.fromhex(token[-64:]) not in stored and
           PASSWORD.encode() not in stored and b"ci.one" in stored, "only hashes are stored")
    watch = program.websocket("/v1/watch/events")
    admin("PATCH /v1/api-tokens/ci.one", {"expires_ms": 1})
    expect(b"unauthenticated" in watch.rest(), "the token's watch has ended")
    wait_for(lambda: admin("GET /v1/api-tokens")[0]["expired"], "it has expired")
    program("GET /v1/status", status=401)
    admin("PATCH /v1/api-tokens/ci.one", {"never_expires": True})
    program("GET /v1/status")
    admin("DELETE /v1/api-tokens/ci.one")
    program("GET /v1/status", status=401)
    audit = {(row["who"], f"{row['noun']} {row['verb']}", row["subject"]) for row in admin("GET /v1/audit")}
    expect({("token ci.one", "kv put", "by-token"), ("link of root", "user add", "ops"),
            ("link of root", "api-token revoke", "ci.one")} <= audit, audit)


def sessions(c: Any, one: Web, two: Web) -> list[Client]:
    link = {"link": one.link().split("#login=")[1]}
    Client(two)("POST /v1/session", link, 401)
    Client(one, link["link"])("GET /v1/status", status=401)
    first = Client(one)
    answer = first.send("POST /v1/session", link)
    secret = first.headers["Cookie"].split("=")[1]
    expect(all(word in answer.headers["Set-Cookie"] for word in ("__Host-", "Secure", "HttpOnly", "SameSite=Strict"))
           and secret.encode() not in answer.body, answer)
    Client(one)("POST /v1/session", link, 401)
    Client(two, secret)("GET /v1/status")
    watch = Client(two, secret).websocket("/v1/watch/events")
    first("DELETE /v1/session")
    Client(one, secret)("GET /v1/status", status=401)
    expect(b"unauthenticated" in watch.rest(), "logging out ends the session's watch on the other node")

    here, there = Client(one).log_in("OPS ", PASSWORD), Client(two).log_in("ops", PASSWORD)
    expect(there("GET /v1/session")["user"] == "ops", "the session names its user")
    stream = Client(two).log_in("ops", PASSWORD).begin("GET /v1/watch/events").getresponse()
    expect(json.loads(stream.readline())["type"] == "start", "a watch over HTTPS begins")
    here("POST /v1/session/password", {"old_password": "wrong", "password": "another one"}, 403)
    here("POST /v1/session/password", {"old_password": PASSWORD, "password": "another one"})
    expect(b"unauthenticated" in stream.read(), "a new password ends the watch on the other node")
    there("GET /v1/session", status=401)
    Client(two)("POST /v1/session", {"user": "ops", "password": PASSWORD}, 401)
    return [first, here, there, Client(two).log_in("ops", "another one")]


def guessing(web: Web) -> None:
    guesser = Client(web, source="127.0.0.9")
    wrong = [guesser.send("POST /v1/session", {"user": name, "password": "a guess"}) for name in ("ops", "nobody")]
    expect(wrong[0].status == 401 and wrong[0].body == wrong[1].body, "an unknown user looks like a wrong password")
    for _ in range(40):
        if guesser.send("POST /v1/session", {"user": "ops", "password": "a guess"}).status == 429:
            break
    else:
        expect(False, "guessing is not limited")
    guesser.follow_link()
    right = {"user": "ops", "password": "another one"}  # One address in a thousand shares the guesser's allowance.
    expect(any(Client(web, source=f"127.0.0.{n}").send("POST /v1/session", right).status == 200 for n in (10, 11)),
           "the user can log in from elsewhere")
    expect("wrong password for ops from 127.0.0.9" in Path(web.c[web.node].log).read_text(), "it is logged")


@case("web access: users, tokens, links and sessions; revocation on another node; the audit log; guessing", lasts=20)
def accounts(clusters: list[Any]) -> None:
    c = cluster(clusters, 2)
    one, two = Web(clusters, c, 1), Web(clusters, c, 2)
    admin = Client(two).follow_link()
    manage_accounts(c, admin)
    clients = [admin, *sessions(c, one, two)]
    guessing(one)
    expect(admin("GET /v1/web")["url"] == two.origin + "/", "the address is the server's")
    migrate = next(row for row in admin("GET /v1/commands") if row["name"] == "vm migrate")
    expect({"shutdown": "offline"}.items() <= {p["key"]: p["option"] for p in migrate["parameters"]}.items(), migrate)
    # A link does not outlast the user who made it.
    add_user(c, "boss", "admin", "--password-file", "-", text=f"\ufeff{PASSWORD}\r\n")
    boss = Client(two).log_in("boss", PASSWORD)
    link = boss("POST /v1/web/login")["url"].split("#login=")[1]
    admin("DELETE /v1/users/boss")
    Client(two)("POST /v1/session", {"link": link}, 401)
    expect("user ops" in admin("POST /v1/web/logout", {"dry_run": True})["sessions"], "a dry run lists the sessions")
    admin("POST /v1/web/logout")
    admin("GET /v1/session", status=401)
    check_schemas([exchange for client in clients + [boss] for exchange in client.exchanges],
                  [route for route in routes()
                   if owner_of(route) == "access" and "totp" not in route])  # web_login.py


@case("web access: a node that is cut off is read-only, and never acts for a user who was removed meanwhile", lasts=25)
def cut_off(clusters: list[Any]) -> None:
    c = cluster(clusters, 3)
    add_user(c, "boss", "admin")
    lone = c.other(c.master())
    others = [node.index for node in c if node.index != lone]
    web = Web(clusters, c, lone)
    page = Client(web).log_in("boss", PASSWORD)
    watch = page.websocket("/v1/watch/events")
    for other in others:
        c.network.cut(lone, other)
    wait_for(lambda: c.essaim(others[0], "user", "remove", "boss", check=False).returncode in (0, 1), "it is removed")
    page("PUT /v1/keys/late?timeout_ms=1000", {"value": "x"}, 503)  # The node may not have noticed the cut yet.
    without_master(c, lone)
    expect(page("GET /v1/session")["read_only"] and len(page("GET /v1/members")) == 3, "it can be read")
    for request in ("GET /v1/users", "POST /v1/vms/web/start?without_master", "POST /v1/master/seize?dead=n1"):
        answer = page.send(request + ("&" if "?" in request else "?") + "timeout_ms=300")
        expect(answer.status == 503 and "revoked" in answer.json["error"]["why"], f"{request}: {answer}")
    expect(Client(web).follow_link()("GET /v1/session")["why"], "a log-in works without a master, and says why")
    newer = Client(web, c.essaim(others[0], "api-token", "create", "newer", "--role", "viewer")["token"])
    newer("GET /v1/status?timeout_ms=300", status=503)

    # The second fault: the request is already waiting when the network heals.
    waiting = page.begin("PUT /v1/keys/late?timeout_ms=60000", {"value": "x"})
    c.network.heal()
    expect(waiting.getresponse().status == 401, "the waiting request meets the revocation")
    expect(b"unauthenticated" in watch.rest(), "and the watch ends")
    expect(c.essaim(others[0], "kv", "list") == [], "nothing was written")

    token = add_token(c, "ci", "admin")
    c[lone].crash()
    Client(web, token)("GET /v1/status", status=503)
    c[lone].start()
    wait_for(lambda: c[lone].ask("web show")["running"], "essaim-web announces itself again")
    Client(web, token)("PUT /v1/keys/again", {"value": "x"})
