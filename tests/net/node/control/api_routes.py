"""Every route of the HTTP API on real daemons. api_schema.py checks the answers.

Each route belongs to one case, by the first pattern of OWNERS that it matches, and must succeed there.
"""
import functools
import http.client
import json
import re
import subprocess
from pathlib import Path

import counter
import daemon
from api import Api, check_schemas, nobody, run_schema
from case import case
from cluster import expect, new, wait_for
from migration_site import FOLDER, Site
from operations import WAITS, hook, hooked, let_go, ran
from restored_disks import copy_while_running, restore, start_on_host, wait_idle, wait_standing
from seizure import unreachable, without_master
from vm_adopting import restore as restore_cluster
from vm_needs import two_hosts
from vms import die
from watching import connect

OWNERS = (
    ("containers", r"/v1/containers"),  # containers.py
    ("access", r"/v1/(web|users|api-tokens|session|commands)"),  # web_access.py
    ("web guests", r"/v1/(vms/{name}/history|volumes/upload)"),  # web_guests.py
    ("host views", r"/v1/(usage|storages/{name}/files|operations/{operation}/steps)"),  # web_views.py
    ("everyday", r"/v1/(vms/bulk|vms/{name}/(attach|detach|clone|delete)|volumes/download)"),  # everyday_routes.py
    ("ok to stop", r"/ok-to-stop"),  # ok_to_stop.py
    ("networks", r"/v1/networks"),  # guest_networks.py
    ("import", r"/v1/vms/import"),  # importing.py
    ("backup files", r"/v1/backups/(files|extract)"),  # backup_files.py
    ("backups", r"/v1/(repositories|backups)"),  # backups.py
    ("migration", r"/v1/vms/{name}/(remove-)?snapshot"),
    ("migration",
     r"/v1/(kept-disks|vms/{name}/(migrate|confirm|revert|states)|volumes/{volume}/(copy|migrate|confirm))"),
    ("machines", r"/v1/(vms|storages|volumes|drbd|members/{name}/(evacuate|restore|devices))"),
    ("operations", r"/v1/(operations|jobs|hooks|audit)"),
    ("identity", r"/v1/(node/(rejoin|moved)|master/seize)"),
    ("membership", r"/v1/(node/(?!position)|master/transfer|cluster/(backup|restore)|tokens|members/{name}/)"
                   r"|DELETE /v1/members"),
    ("views", ""),
)
NO_DRBD = "needs the kernel's DRBD, which only the lab has"
# Routes that cannot succeed in network namespaces: the reason, and a body that reaches the command.
# Each must succeed in tests/lab/api_real.py.
ONLY_REFUSED = {
    "POST /v1/volumes/{volume}/shrink": ("needs an active logical volume, and so the device mapper",
                                         {"size": "1M", "confirm": "vms/data"}),
    "POST /v1/drbd": (NO_DRBD, {"name": "r0", "nodes": "n1,n2", "on": "vg0", "size": "1G", "legacy_stack": True}),
    "GET /v1/drbd/{name}": (NO_DRBD, None),
    "GET /v1/drbd/{name}/split-brain": (NO_DRBD, None),
    "POST /v1/drbd/verify": (NO_DRBD, {"name": "r0"}),
    "POST /v1/drbd/{name}/disconnect": (NO_DRBD, {}),
    "POST /v1/drbd/{name}/connect": (NO_DRBD, {}),
    "POST /v1/drbd/{name}/reclaim": (NO_DRBD, {"node": "n1"}),
    "POST /v1/drbd/{name}/replace": (NO_DRBD, {"node": "n1", "with": "n2"}),
    "POST /v1/drbd/{name}/use-copy": (NO_DRBD, {"node": "n1", "confirm": "r0"}),
    "POST /v1/drbd/{name}/resume": (NO_DRBD, {"confirm": "r0"}),
    "POST /v1/drbd/{name}/adopt": (NO_DRBD, {}),
    "POST /v1/drbd/{name}/forget": (NO_DRBD, {}),
    "POST /v1/drbd/{name}/recover": (NO_DRBD, {"keep": "n1", "confirm": "r0"}),
    "POST /v1/drbd/{name}/undo": (NO_DRBD, {"confirm": "r0"}),
}


@functools.cache
def routes():
    """{"GET /v1/status": "viewer", ...}"""
    done = run_schema("routes")
    expect(done.returncode == 0, done.stderr[-3000:])
    return {f"{method} {path}": role for method, path, role in json.loads(done.stdout)}


def owner_of(route):
    return next(owner for owner, pattern in OWNERS if re.search(pattern, route))


class Calls:
    """The exchanges of one case. Python's client costs less than curl."""

    def __init__(self, c):
        self.c, self.exchanges, self.location, self.text = c, [], None, b""

    def send(self, node, request, body=None):
        """Returns the status, and the answer or a stream's list of them."""
        method, target = request.split()
        client = http.client.HTTPConnection("localhost")
        client.sock = connect(self.c[node])
        client.sock.settimeout(120)
        client.request(method, target, json.dumps(body) if isinstance(body, dict) else body)
        response = client.getresponse()
        self.text, self.location = response.read(), response.headers["Location"]
        client.close()
        media_type, lines = response.headers["Content-Type"], [json.loads(line) for line in self.text.splitlines()]
        self.exchanges += [(method, target, body if isinstance(body, dict) else None, response.status, media_type, line)
                           for line in lines]
        return response.status, lines[0] if media_type == "application/json" else lines

    def __call__(self, node, request, body=None, status=200):
        """Asks again while there is no master."""
        def answered():
            got = self.send(node, request, body)
            return got if got[0] != 503 or got[1]["error"]["code"] != "no_master" else None
        got, answer = wait_for(answered, f"a master answers {request}", step=0.2)
        expect(got == status, f"{request}: {got} {answer}")
        return answer

    def fails(self, status, code, node, request, body=None):
        error = self(node, request, body, status)["error"]
        expect(error["code"] == code, f"{request}: {error}")

    def eventually(self, node, request, body=None):
        """For a request that is refused until the node has observed something."""
        wait_for(lambda: self.send(node, request, body)[0] < 300, f"{request} is accepted", step=0.2)

    def start(self, node, request, body=None):
        """Returns the operation's path."""
        number = self(node, request, body, 202)["operation"]
        expect(self.location == f"/v1/operations/{number}", f"{request}: Location is {self.location}")
        return self.location

    def run(self, node, request, body=None):
        """Runs an operation to its end, and returns it."""
        path = self.start(node, request, body)
        outcome = self(node, f"GET {path}/result")
        expect(outcome["result"] == "done", f"{request}: {outcome}")
        for member in self.c:
            self.catch_up(member.index)
        return self(node, f"GET {path}")

    def catch_up(self, node):
        if self.c[node].running() and self.c[node].status().get("standing") == "member":
            self(node, "GET /v1/node/position")

    def check(self, owner):
        own = [route for route in routes() if owner_of(route) == owner]
        check_schemas(self.exchanges, [route for route in own if route not in ONLY_REFUSED],
                      [route for route in own if route in ONLY_REFUSED])


def wait_for_level(c):
    newest = c[1].ask("version")["wire_max"]
    wait_for(lambda: all(node.status().get("level") == newest for node in c), "the level is the newest")


def keys_and_locks(call):
    version = call(1, "PUT /v1/keys/a/1", {"value_base64": "AP8=", "ttl_ms": 600000})["version"]
    call(1, "PATCH /v1/keys/a/1", {"ttl_ms": 900000})
    for dry_run in (True, False):
        call(1, "POST /v1/txn", {"operations": [{"op": "put", "key": "a/2", "value": "x"}], "dry_run": dry_run})
    for target in ("/a/1", "/a/2?local", "", "?values"):
        call(1, f"GET /v1/keys{target}")
    call(1, "DELETE /v1/keys/a/1")
    call(1, "DELETE /v1/keys/a/?prefix")
    ticket = call(1, "POST /v1/locks/job", {"ttl_ms": 600000})["ticket"]
    call(1, "POST /v1/locks/job", {"ttl_ms": 600000, "keep": False, "wait_ms": 0}, 409)
    call(1, "PUT /v1/locks/job", {"ticket": ticket})
    call(1, "GET /v1/locks")
    call(1, f"DELETE /v1/locks/job?ticket={ticket}")
    call(1, "POST /v1/locks/kept", {"keep": True})
    call(1, "DELETE /v1/locks/kept")
    return version


def refusals_of_nobody(node):
    """One curl for all routes. The role is checked before the parameters."""
    guarded = [route.split() for route, role in routes().items() if role not in ("viewer", "anyone")]
    words = [word for method, path in guarded for word in (
        "--next", "-sS", "-m", "60", "--noproxy", "*", "--unix-socket", node.socket, "-X", method,
        "-w", "%{http_code}\n", "http://localhost" + re.sub("{.*}", "1", path))]
    lines = subprocess.check_output(["curl", *words[1:]], text=True, **nobody()).splitlines()
    expect(len(lines) == 2 * len(guarded) > 0, f"each route answers: {lines}")
    for (method, path), answer, status in zip(guarded, lines[::2], lines[1::2]):
        expect(status == "403" and json.loads(answer)["error"]["code"] == "permission_denied", f"{path}: {answer}")


def the_checks_can_fail(exchanges):
    version = next(exchange for exchange in exchanges if exchange[1] == "/v1/version")
    done = run_schema(exchanges=[[*version[:5], version[5] | {"surplus": 1}]], succeed=["GET /v1/status"], refuse=[])
    expect(done.returncode == 1 and "'surplus'" in done.stderr and "GET /v1/status never" in done.stderr, done.stderr)


@case("api routes: views, keys and locks; the description is current; a viewer is refused all the rest")
def views(clusters):
    described = subprocess.check_output([daemon.ESSAIM, "help", "--openapi"], text=True, env=daemon.SANITIZED)
    expect(described == Path(daemon.REPOSITORY, "docs/openapi.yaml").read_text(),
           "docs/openapi.yaml is stale: essaim help --openapi > docs/openapi.yaml")
    c = new(clusters, 2)
    c[1].settings = "[kv]\nreaders = group"
    call, watcher = Calls(c.start()), Api(c[1])
    call(1, "GET /v1/status")
    c.form()
    wait_for_level(c)
    events, position = watcher.watch("/v1/watch/events"), call(1, "GET /v1/status")["position"]
    version = keys_and_locks(call)
    expect(next(watcher.watch(f"/v1/watch/keys?after={position}"))["version"] == version, "the first change")
    call(1, "PATCH /v1/members/n2", {"tag": ["room=a"]})
    call(1, "PUT /v1/cluster/settings/keep-sources", {"value": "1h"})
    call(1, "POST /v1/events", {"name": "deploy", "payload": "x"})
    next(event for event in events if event["type"] == "user")
    wait_for(lambda: {"usage", "time", "dns"} <= set(c[1].ask("node list", {"wide": True})[1]), "n2's facts", step=0.2)
    for path in ("log", "version", "members", "members?wide", "members/n1", "members/n2", "node/position", "master",
                 "cluster", "cluster/topology", "checks", "events", "clocks", "dns", "findings"):
        call(1, f"GET /v1/{path}")
    call(1, "GET /v1/finding-codes?code=" + call(1, "GET /v1/finding-codes")[0]["code"])
    refusals_of_nobody(c[1])
    call.exchanges += watcher.exchanges
    call.check("views")
    the_checks_can_fail(call.exchanges)


@case("api routes: operations, hooks and jobs")
def operations(clusters):
    c = hooked(clusters, 1)
    call = Calls(c)
    hook(c, 1, "run", "quick", "true\n")
    hook(c, 1, "run", "slow", WAITS)
    call(1, "POST /v1/hooks/quick/run", {"node": "n1", "dry_run": True})
    call.run(1, "POST /v1/hooks/quick/run", {"node": "n1"})
    slow = call.start(1, "POST /v1/hooks/slow/run", {"node": "n1"})
    wait_for(lambda: ran(c, 1), "the hook runs")
    call.fails(409, "operation_conflict", 1, "POST /v1/hooks/slow/run", {"node": "n1"})
    queued = call.start(1, "POST /v1/hooks/slow/run", {"node": "n1", "queue": True})
    expect(len(call(1, "GET /v1/operations")) == 2 and call(1, f"GET {slow}")["state"] == "running", "both are open")
    call(1, "GET /v1/audit")
    cancelled = call.send(1, f"POST {queued}/cancel")
    expect(call(1, f"GET {queued}/result")["result"] == "undone", "the cancelled one has not run")
    expect(call.send(1, f"POST {slow}/cancel")[0] < 300, call.text)
    let_go(c, 1)
    call(1, f"GET {slow}/result")
    for request in ("GET /v1/operations/999", "GET /v1/operations/999/result", "POST /v1/operations/999/cancel"):
        call.fails(404, "operation_not_found", 1, request)

    job = {"name": "daily", "every_ms": 86400000, "noun": "hook", "verb": "run",
           "arguments": {"node": "n1", "name": "quick"}}
    call(1, "POST /v1/jobs", job)
    call.fails(409, "already_exists", 1, "POST /v1/jobs", job)
    call(1, "PATCH /v1/jobs/daily", {"days": "mon-fri", "disable": True})
    call.run(1, "POST /v1/jobs/daily/run")
    expect([row["name"] for row in call(1, "GET /v1/jobs")] == [call(1, "GET /v1/jobs/daily")["name"]], "one job")
    call(1, "DELETE /v1/jobs/daily")
    call.catch_up(1)
    for request in ("GET /v1/jobs/daily", "POST /v1/jobs/daily/run"):
        call.fails(404, "job_not_found", 1, request)
    call(1, "GET /v1/audit")
    call(1, "GET /v1/events")
    call.check("operations")
    expect(cancelled[0] == 200, f"a cancellation that acts at once is a success: {cancelled}")


def backups(call):
    """n1's backup is restored on n3 over HTTP, and on n4 by the command line."""
    c, path = call.c, Path(call.c.folder, "backup")
    call(1, "PUT /v1/keys/kept", {"value": "é", "ttl_ms": 600000})
    call(1, "PUT /v1/keys/binary", {"value_base64": "AP8="})
    call(1, "GET /v1/cluster/backup")
    path.write_bytes(call.text)
    for incomplete in (b"".join(call.text.splitlines(True)[:-1]), b""):
        call.fails(400, "invalid_request", 3, "POST /v1/cluster/restore", incomplete)
    call.fails(409, "state_conflict", 1, "POST /v1/cluster/restore", path.read_bytes())
    call(3, "POST /v1/cluster/restore?name=n3", path.read_bytes())
    c.essaim(4, "cluster", "restore", path, "--yes")
    for node in (3, 4):
        expect(c.get(node, "kept")["value"] == "é", f"n{node} has the key")
        call(node, "GET /v1/cluster")
        call(node, "POST /v1/node/reset", {"force": True})
        c[node].process.wait(30)
        c[node].start()


@case("api routes: founding, joining, leaving, tokens, and a backup that both ways of restoring accept", lasts=20)
def membership(clusters):
    c = new(clusters, 4, profile="lan").start()
    call = Calls(c)
    call(1, "POST /v1/node/init", {"name": "n1", "profile": "lan"})
    backups(call)
    token = call(1, "POST /v1/tokens", {"uses": 9})["token"]
    call(2, "POST /v1/node/check-join", {"address": c[1].address, "token": token})
    for node in (2, 2, 3, 4):  # The second join of n2 changes nothing.
        call(node, "POST /v1/node/join?timeout_ms=60000", {"addresses": [c[1].address], "token": token})
    c.wait_whole()
    wait_for_level(c)
    call(1, "DELETE /v1/tokens/" + call(1, "GET /v1/tokens")[0]["id"])
    call(4, "POST /v1/node/rekey?timeout_ms=60000")
    wait_standing(c[4], "member")
    call(1, "POST /v1/members/n4/rename", {"to": "last"})
    call.eventually(1, "POST /v1/master/transfer", {"to": "n2"})
    c[4].kill()
    call.eventually(1, "POST /v1/members/last/declare-dead", {"confirm": "last"})
    call.eventually(1, "POST /v1/members/last/replace")
    call(1, "GET /v1/members")
    call(3, "POST /v1/node/leave?timeout_ms=60000")
    call(1, "DELETE /v1/members/n3")
    call.check("membership")


@case("api routes: a node rejoins after it has diverged, moves to another host, and seizes the cluster", lasts=30)
def identity(clusters):
    c = new(clusters, 3, profile="lan")
    start_on_host(c[1], "0123456789abcdef" * 2)
    call = Calls(c.start(2, 3).form())
    c.wait_caught_up(2)
    c[3].kill()
    copy = copy_while_running(c[2])
    for i in range(20):
        c.put(1, f"lost{i}", "x")
    c.wait_caught_up(1)
    c[1].kill()
    c[2].kill()
    restore(c[2], copy)
    c.start(2, 3).put(2, "kept", "y")
    c[1].process = c[1].spawn()
    wait_idle(c[1], "diverged")
    call(1, "GET /v1/status")
    call(1, "POST /v1/node/rejoin")
    wait_standing(c[1], "member")
    c[1].kill()
    start_on_host(c[1], "fedcba9876543210" * 2)
    wait_standing(c[1], "copy")
    call(1, "POST /v1/node/moved")
    wait_standing(c[1], "member")

    c[1].kill()
    c[3].kill()
    unreachable(c, 2, 1, 3)
    without_master(c, 2)
    call(2, "POST /v1/master/seize", {"plan": True})
    call.eventually(2, "POST /v1/master/seize?timeout_ms=60000", {"dead": ["n1", "n3"], "confirm": ["n1", "n3"]})
    for path in ("cluster", "findings", "audit"):
        call(2, f"GET /v1/{path}")
    call.check("identity")


def volumes(call, h):
    folder = Path(h.c.folder, "local")
    folder.mkdir()
    for name, path in (("local", folder), ("spare", "/srv/spare")):
        call.run(1, "POST /v1/storages", {"name": name, "type": "dir", "path": str(path), "nodes": "n1"})
    call.fails(409, "already_exists", 1, "POST /v1/storages", {"name": "spare", "type": "dir", "path": "/srv/other"})
    call.run(1, "PATCH /v1/storages/spare", {"nodes": "n1,n2"})
    call(1, "GET /v1/storages/spare")
    call.run(1, "DELETE /v1/storages/spare")
    for request in ("GET /v1/storages/spare", "GET /v1/volumes?storage=spare"):
        call.fails(404, "storage_not_found", 1, request)
    call.fails(404, "storage_not_found", 1, "POST /v1/volumes", {"volume": "spare/a", "size": "1M"})
    for volume in ("vms/data", "local/a"):
        call.run(1, "POST /v1/volumes", {"volume": volume, "size": "1M"})
    call.run(1, "POST /v1/volumes/local/a/extend", {"size": "2M"})
    call.run(1, "POST /v1/volumes/local/a/snapshot", {"new": "monday"})
    call.run(1, "POST /v1/volumes/local%2Fa/rename", {"new": "b"})
    expect(call(1, "GET /v1/volumes/local/b")["size"] == 2 << 20, "the volume has its new name and size")
    call.run(1, "POST /v1/volumes", {"volume": "local/gone", "size": "1M"})
    call.run(1, "DELETE /v1/volumes/local/gone")
    for method in ("GET", "DELETE"):
        call.fails(404, "volume_not_found", 1, f"{method} /v1/volumes/local/gone")
    for path in ("storages", "volumes", "drbd"):
        call(1, f"GET /v1/{path}")
    for route, (_, body) in ONLY_REFUSED.items():
        status, answer = call.send(1, route.format(name="r0", volume="vms/data"), body)
        expect(status >= 400, f"{route} is listed as one that cannot succeed: {answer}")


def power(call, h):
    call(1, "POST /v1/vms/web/start", {"dry_run": True})
    for verb in ("start", "pause", "resume", "reboot", "reset", "shutdown", "start"):
        call.run(1, f"POST /v1/vms/web/{verb}")
    call(1, "GET /v1/members/n1/devices")
    call(1, "POST /v1/members/n1/evacuate", {"offline": True, "dry_run": True})
    for verb, node in (("evacuate", "n2"), ("restore", "n1")):
        expect(call.run(1, f"POST /v1/members/n1/{verb}", {"offline": True})["children"], "it has children")
        wait_for(lambda: h.seen(1, "web").get(node) == "running", f"web runs on {node}")
    call.run(1, "POST /v1/vms/web/stop")


@case("api routes: storages, volumes and machines; what needs DRBD or LVM is refused", lasts=20)
def machines(clusters):
    h = two_hosts(clusters, emulated=False)
    c, call = h.c, Calls(h.c)
    wait_for_level(c)
    volumes(call, h)
    definition = {"definition": Path(h.definition("web")).read_text(), "node": "n1"}
    call.run(1, "POST /v1/vms/define", definition)
    call.fails(409, "already_exists", 1, "POST /v1/vms/define", definition)
    call.fails(404, "node_not_found", 1, "POST /v1/vms/web/migrate", {"to": "n9"})
    for request in ("GET /v1/vms/none", "GET /v1/vms/none/why", "POST /v1/vms/none/start", "DELETE /v1/vms/none"):
        call.fails(404, "vm_not_found", 1, request)
    h.become(1, "web", {"n1": "off"})
    call.run(1, "PATCH /v1/vms/web", {"cpus": 2, "tags": "prod"})
    call(1, "GET /v1/vms/web/why")
    power(call, h)
    call.run(1, "POST /v1/vms", {"name": "db", "memory": "16M", "disk": ["1M@vms", "1M@vms"]})
    h[2].virsh("define", h.definition("foreign"))
    h.become(1, "foreign", {"n2": "off"})
    call(1, "GET /v1/vms")
    call.run(1, "POST /v1/vms/adopt", {"name": "foreign"})
    call(1, "POST /v1/vms/adopt", {"node": "n2"})
    call.run(1, "POST /v1/vms/foreign/rename", {"new": "ours"})
    call.run(1, "DELETE /v1/vms/ours")
    call.run(1, "PATCH /v1/vms/web", {"ha": "restart"})
    for path in ("vms/web", "cluster/topology", "audit?lines=100", "events?lines=200"):
        call(1, f"GET /v1/{path}")
    call.run(1, "PATCH /v1/vms/web", {"ha": "no"})
    call.run(1, "POST /v1/vms/db/start")
    restore_cluster(h)  # Its volumes now belong to a former member.
    call.run(1, "PATCH /v1/storages/local", {"nodes": "n1"})
    call.run(1, "POST /v1/volumes/local/b/adopt", {"node": "n1"})
    call.run(1, "POST /v1/volumes/local/monday/forget")
    call.run(1, "POST /v1/vms/adopt", {"node": "n1"})
    c.wait_whole()  # n2 votes, so n1 alone has no majority.
    die(h, 2)
    without_master(c, 1)
    call(1, "POST /v1/vms/web/start", {"without_master": True, "confirm": "web"})
    call.check("machines")


@case("api routes: copies and migrations of volumes and machines, and their old disks", lasts=20)
def migration(clusters):
    s = Site(clusters)
    call = Calls(s.c)
    wait_for_level(s.c)
    call.run(3, "POST /v1/volumes", {"volume": "local/web", "size": "1M", "node": "n1"})
    call.run(3, "POST /v1/volumes/local/web/copy", {"new": "twin", "node": "n1"})
    call.run(3, "POST /v1/volumes/local/twin/migrate", {"to": "n2", "node": "n1"})
    expect(len(call(3, "GET /v1/kept-disks")["kept"]) == 1, "the source is kept")
    call.run(3, "POST /v1/volumes/local/twin/confirm")
    definition = counter.DOMAIN.format(name="web", path=f"{FOLDER}/web.raw", more="")
    call.run(3, "POST /v1/vms/define", {"definition": definition, "node": "n1"})
    s.h.become(3, "web", {"n1": "off"})
    call(3, "POST /v1/vms/web/migrate", {"to": "n2", "dry_run": True})
    call.run(3, "POST /v1/vms/web/migrate", {"to": "n2"})
    s.h.become(3, "web", {"n2": "off"})
    call.run(3, "POST /v1/vms/web/revert", {"confirm": "web"})
    expect(not call(3, "GET /v1/vms/web/states")["states"][-1]["expires"], "the replaced state is kept for good")
    call.run(3, "POST /v1/vms/web/snapshot", {"snapshot": "good"})
    expect(call(3, "GET /v1/vms/web/states")["states"][-1]["snapshot"] == "good", "the snapshot is listed")
    call.run(3, "POST /v1/vms/web/remove-snapshot", {"snapshot": "good"})
    call.run(3, "POST /v1/vms/web/migrate", {"to": "n2"})
    call.run(3, "POST /v1/vms/web/confirm")
    call.check("migration")
