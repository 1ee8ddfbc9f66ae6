"""Sessions across nodes, restarts and partitions, and TOTP with oathtool as the user's device."""
import base64
import contextlib
import json
import struct
import subprocess
import time
import urllib.parse
import uuid
from pathlib import Path
from typing import Any

from api import check_schemas
from api_routes import routes, wait_for_level
from case import case
from cluster import expect, new, wait_for
from observing import CLOCKED
from seizure import without_master
from web_access import PASSWORD, add_user
from web_pages_browser import PHONE, Browser
from web_site import Client, Web

HOUR = 3600


class Site:
    """A cluster whose wall clocks the case sets, so that it never waits for the next code."""

    def __init__(self, clusters: list[Any], count: int) -> None:
        self.c, self.offset = new(clusters, count), 0
        for node in self.c:
            self.give_clock(node)
        wait_for_level(self.c.start().form())
        self.c.wait_out_quarantine()
        self.webs = {node.index: Web(clusters, self.c, node.index) for node in self.c}

    def give_clock(self, node: Any) -> None:
        spawn, node.essaimd = node.spawn, CLOCKED
        Path(node.data + ".clock").write_bytes(bytes(32))
        node.spawn = lambda more=None: spawn({"ESSAIM_TEST_CLOCK": node.data + ".clock"} | (more or {}))

    def set_clock(self, node: int, offset_s: int) -> None:
        with open(self.c[node].data + ".clock", "r+b") as clock:
            clock.write(struct.pack("=qq", offset_s * 10**9, 1))

    def next_code(self, secret: str, skew_s: int = 0) -> str:
        """Moves the clocks on. It is the code of the coming step, which is accepted for the longest time."""
        self.offset += 30
        for node in self.webs:
            self.set_clock(node, self.offset)
        now = int(time.time()) + self.offset + 30 + skew_s
        return subprocess.check_output(["oathtool", "--totp", "-b", "-N", f"@{now}", secret], text=True).strip()

    def on(self, node: int, client: Client) -> Client:
        """The same session through another node."""
        return Client(self.webs[node], client.headers["Cookie"].split("=")[1])

    def cut_off(self, node: int) -> None:
        for other in self.webs.keys() - {node}:
            self.c.network.cut(node, other)

    def sync(self) -> None:
        for node in self.c:
            node.ask("node sync", timeout=60)

    def reboot(self, node: int) -> None:
        """The daemon starts with another boot ID."""
        daemon, command, boot = self.c[node], self.c[node].command, Path(self.c.folder, "boot_id")
        boot.write_text(f"{uuid.uuid4()}\n")
        daemon.terminate()
        daemon.command = lambda: ["unshare", "-m", "sh", "-c",
                                  'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"', boot, *command()]
        daemon.start()


def stored_bytes(node: Any) -> bytes:
    """A new file may replace the old one meanwhile, so it is read first."""
    stored = b""
    for path in sorted(Path(node.data).iterdir(), reverse=True):
        with contextlib.suppress(FileNotFoundError):
            stored += path.read_bytes() if path.is_file() else b""
    return stored


def becomes(client: Client, status: int, what: str) -> None:
    wait_for(lambda: client.send("GET /v1/session").status == status, what, step=0.2)


@case("web log-in: a log-out holds across a restart although the disk is full", lasts=8)
def full_disk(clusters: list[Any]) -> None:
    site = Site(clusters, 2)
    c, client = site.c, Client(site.webs[1]).follow_link()
    ended = site.on(1, client)
    c[2].crash()
    without_master(c, 1)
    Path(c[1].data, "web.sessions.new").symlink_to("/dev/full")
    client("DELETE /v1/session")
    c[1].terminate()
    c[1].start()
    ended("GET /v1/session", status=401)


@case("web log-in: a session holds on all nodes, across a restart and a partition, and ends on all", lasts=30)
def shared_sessions(clusters: list[Any]) -> None:
    site = Site(clusters, 3)
    c = site.c
    add_user(c, "ops", "admin")
    master = wait_for(c.master, "there is a master")
    lone = c.other(master)
    here, there = site.webs[master], site.webs[lone]
    site.set_clock(lone, 48 * HOUR)
    kept, ended = Client(here).log_in("ops", PASSWORD), Client(here).log_in("ops", PASSWORD)
    site.on(lone, kept)("PUT /v1/keys/a", {"value": "x"})
    watch = ended.websocket("/v1/watch/events")
    Client(there, "0" * 64)("PUT /v1/keys/a", {"value": "y"}, 401)
    expect(Client(there, "0" * 64).websocket("/v1/watch/events").code in ("unauthenticated", "no_master"), "no watch")

    site.cut_off(lone)
    late = site.on(lone, Client(here).follow_link("--role", "viewer"))
    waiting = late.begin("PUT /v1/keys/a", {"value": "y"})
    c[lone].ask("web show")  # The request gets time to arrive before the session does.
    c.network.heal()
    expect(waiting.getresponse().status in (403, 503), "a node that lags neither ends the session nor raises its role")
    late("GET /v1/status")

    site.cut_off(lone)
    without_master(c, lone)
    site.on(lone, Client(here).follow_link())("GET /v1/status", status=503)
    alone = Client(there).follow_link()
    expect(site.on(lone, ended)("DELETE /v1/session") == {"everywhere": False}, "the log-out says how far it went")
    c[lone].crash()
    c[lone].start()
    alone("GET /v1/session")
    site.on(lone, ended)("GET /v1/session", status=401)
    c.network.heal()
    expect(b"unauthenticated" in watch.rest(), "the log-out has reached the other node")
    site.on(lone, kept)("GET /v1/users")
    becomes(site.on(master, alone), 200, "the session from the partition is valid elsewhere")
    stored = stored_bytes(c[lone])
    secret = alone.headers["Cookie"].split("=")[1]
    expect(secret.encode() not in stored and bytes.fromhex(secret) not in stored, "only a hash is stored")
    expect("sessions" not in json.dumps(kept("GET /v1/audit")), "log-ins do not fill the audit log")

    site.cut_off(lone)
    without_master(c, lone)
    hidden, link = Client(there).follow_link(), there.link().split("#login=")[1]
    wait_for(lambda: c.essaim(master, "web", "logout")["everywhere"], "all sessions are ended")
    c.network.heal()
    site.sync()
    for client in (hidden, alone, kept):
        client("GET /v1/session", status=401)
    Client(there)("POST /v1/session", {"link": link}, 401)

    c.wait_out_quarantine()
    last = Client(there).follow_link()
    site.on(master, last)("GET /v1/session")
    c[lone].terminate()
    site.set_clock(lone, 61 * HOUR)
    site.reboot(lone)
    becomes(site.on(master, last), 401, "the session expires while a host is off, and then on all nodes")


def attempt(web: Web, code: str, status: int = 401) -> Any:
    return Client(web)("POST /v1/session", {"user": "ops", "password": PASSWORD, "code": code}, status)["error"]


def log_in(web: Web, code: str) -> Client:
    client = Client(web)
    client("POST /v1/session", {"user": "ops", "password": PASSWORD, "code": code})
    return client


def at_once(site: Site, code: str, each: int) -> list[Any]:
    body = {"user": "ops", "password": PASSWORD, "code": code}
    begun = [Client(web).begin("POST /v1/session", body) for web in list(site.webs.values()) * each]
    return [json.loads(one.getresponse().read()) for one in begun]


def enrol(site: Site, root: Client) -> str:
    page = Client(site.webs[2]).log_in("ops", PASSWORD)
    before, watch = site.on(1, page), page.websocket("/v1/watch/events")
    site.c.essaim(1, "cluster", "set", "admin-totp", "required")
    expect(b"requires TOTP" in watch.rest(), "the setting ends an admin's open stream")
    page("POST /v1/api-tokens", {"name": "way-out", "role": "admin"}, 403)
    expect(page("GET /v1/session")["totp"] == "required", "the page can tell what to do")
    root("POST /v1/session/totp-secret", status=409)
    secret = page("POST /v1/session/totp-secret")["secret"]
    old = site.next_code(secret, -HOUR)
    right = {"password": PASSWORD, "secret": secret, "code": site.next_code(secret)}
    for wrong, status in (({"password": "a guess"}, 403), ({"code": old}, 400), ({"secret": "AAAA"}, 400)):
        page("POST /v1/session/totp", right | wrong, status)
    expect(page("POST /v1/session/totp", right)["totp"] == "on" and page("GET /v1/users")[0]["totp"], "it is on")
    page("POST /v1/session/totp", right, 409)
    before("GET /v1/users", status=401)
    expect("has been used" in attempt(site.webs[1], right["code"])["why"], "the first code is spent")
    check_schemas(page.exchanges, [route for route in routes() if "totp" in route])
    return str(secret)


def codes_without_master(site: Site, secret: str) -> None:
    master = wait_for(site.c.master, "there is a master")
    web = site.webs[site.c.other(master)]
    site.cut_off(web.node)
    without_master(site.c, web.node)
    expect(attempt(web, "")["cause"] == "code_required", "the password alone is not enough")
    attempt(web, site.next_code(secret, HOUR))
    code = site.next_code(secret)
    page = log_in(web, code)
    expect("has been used" in attempt(web, code)["why"], "the node accepts it once")
    site.c.network.heal()
    becomes(site.on(master, page), 200, "the session reaches the master")
    attempt(site.webs[master], code)
    for client in (page, site.on(master, page)):
        expect(client("GET /v1/session")["read_only"], "it stays read-only")
        client("POST /v1/web/login", status=403)
        client("POST /v1/session/password", {"old_password": PASSWORD, "password": "another one"}, 403)
        for target in ("/v1/vms/web/console", "/v1/containers/web/exec?command=sh", "/v1/uploads/0123456789abcdef"):
            expect(client.websocket(target).code == "permission_denied", f"{target} is closed to it")


@case("web log-in: TOTP is required, each code works once, guesses are limited, and an admin resets it", lasts=35)
def totp(clusters: list[Any]) -> None:
    site = Site(clusters, 3)
    add_user(site.c, "ops", "admin")
    root, web = Client(site.webs[1]).follow_link(), site.webs[1]
    events = root.websocket("/v1/watch/events")
    secret = enrol(site, root)
    site.sync()
    answers = at_once(site, site.next_code(secret), 2)
    expect(sum("error" not in answer for answer in answers) == 1, answers)
    expect("clock is wrong; the clock of 'n1'" in attempt(web, site.next_code(secret, 300))["why"], "it names the skew")
    codes_without_master(site, secret)

    site.c.wait_whole()  # A node that misses the master counts guesses by itself.
    site.sync()
    answers = at_once(site, site.next_code(secret, HOUR), 4)
    expect(sum("locked" not in answer["error"]["why"] for answer in answers) == 10, answers)
    expect(root("GET /v1/users")[0]["locked"] and "locked" in attempt(web, site.next_code(secret))["why"], "locked")
    root("PATCH /v1/users/ops", {"password": PASSWORD})
    expect(attempt(web, "")["cause"] == "code_required", "a new password keeps TOTP")
    log_in(web, site.next_code(secret))("GET /v1/users")

    shown = json.dumps([root(f"GET /v1/{what}") for what in ("users", "audit", "operations")])
    root("DELETE /v1/session")
    shown += events.rest().decode() + "".join(Path(one.log).read_text() for one in (*site.c, *site.webs.values()))
    expect(secret not in shown and base64.b32decode(secret).hex() not in shown, "the secret is shown nowhere")
    site.c.essaim(1, "user", "set", "ops", "--reset-totp")
    expect(Client(web).log_in("ops", PASSWORD)("GET /v1/session")["totp"] == "required", "the user can enrol again")


@case("in the web interface, an admin scans the QR code, logs in with a code, and resets TOTP", lasts=35, long=True)
def in_the_browser(clusters: list[Any]) -> None:
    site = Site(clusters, 2)
    add_user(site.c, "ops", "admin")
    site.c.essaim(1, "cluster", "set", "admin-totp", "required")
    page, picture = Browser(clusters, site.c.folder), f"{site.c.folder}/qr.png"
    page.open(site.webs[1].origin)
    page.fill(user="ops", password=PASSWORD + "\n")
    page.sees("requires TOTP", within=".banner")
    page.shot("totp-required")
    page.click("Set up TOTP…", ".banner")
    page.has("dialog canvas").screenshot(picture)
    uri = subprocess.check_output(["zbarimg", "--quiet", "--raw", "--nodbus", picture], text=True)
    secret = urllib.parse.parse_qs(urllib.parse.urlparse(uri).query)["secret"][0]
    page.sees(secret)
    page.shot("totp-enrol")
    page.fill(password=PASSWORD, code=site.next_code(secret))
    page.run("window.beforeReload = true")
    page.click("Turn on")
    page.until(lambda: page.run("return !window.beforeReload"), "the page has the new session")
    page.click("ops")
    page.sees("TOTP is on")
    page.click("Log out")
    page.fill(user="ops", password=PASSWORD + "\n")
    page.fill(code=site.next_code(secret, HOUR) + "\n")
    page.sees("clock is wrong")
    page.shot("totp-code")
    site.cut_off(1)
    without_master(site.c, 1)
    page.fill(code=site.next_code(secret) + "\n")
    page.sees("session is read-only", within=".banner")
    site.c.network.heal()
    page.sees("Log in again", within=".banner")
    page.shot("totp-read-only")
    page.click("Log in again", ".banner")
    page.fill(user="ops", password=PASSWORD + "\n")
    page.fill(code=site.next_code(secret) + "\n")
    page.go("users")
    page.click("Actions for ops")
    page.shot("totp-users")
    page.click("Reset TOTP…")
    page.shot("totp-reset")
    page.submit("Reset")
    page.fill(user="ops", password=PASSWORD + "\n")
    page.resize(*PHONE)
    page.click("Set up TOTP…", ".banner")
    page.has("dialog canvas")
    page.shot("totp-enrol-phone")
