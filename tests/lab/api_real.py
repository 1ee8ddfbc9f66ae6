"""The routes in ONLY_REFUSED of tests/net/node/control/api_routes.py succeed over HTTP, with real DRBD and LVM.

The machines get this host's curl. tests/net/fixtures/api_schema.py checks every answer.
"""
import json
import subprocess
import sys
from pathlib import Path

from case import case
from drbd_fencing import Pair, freeze, per_disk
from drbd_healing import restore, start_guest, stop_guest
from mirror_site import NETWORK
from site_of import SOCKET, expect, wait_for
from split_brain import ONE, TWO, build_by_hand
from stack_site import StackSite

NET = Path(__file__).resolve().parents[1] / "net"
CURL = "/usr/bin/curl"
# The scenario `stacks` must cover these routes, and `mirrors` all others.
STACK_ROUTES = {"POST /v1/volumes/{volume}/shrink", "POST /v1/drbd", "GET /v1/drbd/{name}/split-brain",
                *(f"POST /v1/drbd/{{name}}/{verb}" for verb in ("adopt", "forget", "recover", "undo"))}


def only_refused():
    """Importing api_routes into this process would add the net cases to the lab's."""
    script = "import search_path, api_routes; print(*api_routes.ONLY_REFUSED, sep='\\n')"
    return set(subprocess.check_output([sys.executable, "-c", script], cwd=NET, text=True).splitlines())


class Calls:
    """The exchanges of one scenario."""

    def __init__(self, site):
        self.site, self.exchanges = site, []

    def send(self, request, body=None, on="a"):
        """Returns the status and the answer."""
        method, target = request.split()
        options = "-w '\\n%{http_code} %{content_type}'" + ("" if body is None else " --data-binary @-")
        output = self.site[on].sh(f"{CURL} -sS --unix-socket {SOCKET} -X {method} {options} 'http://localhost{target}'",
                                  limit=330, data=json.dumps(body).encode())
        text, _, trailer = output.rpartition("\n")
        status, media_type = trailer.split()
        self.exchanges.append((method, target, body, int(status), media_type, json.loads(text)))
        return int(status), json.loads(text)

    def __call__(self, request, body=None, on="a", status=200):
        got, answer = self.send(request, body, on)
        expect(got == status, f"{request}: {got} {answer}")
        return answer

    def until(self, request, wanted, what, on="a"):
        def arrived():
            status, answer = self.send(request, on=on)
            return status == 200 and wanted(answer)
        wait_for(arrived, what, step=1)

    def resource(self, name, on="a", **wanted):
        """Waits until the resource has these fields."""
        self.until(f"GET /v1/drbd/{name}", lambda answer: wanted.items() <= answer["resources"][0].items(),
                   f"{name} has {wanted}", on)

    def start(self, request, body, on="a"):
        """Returns the operation's path."""
        return f"/v1/operations/{self(request, body, on, 202)['operation']}"

    def finish(self, path, on="a"):
        outcome = self(f"GET {path}/result?timeout_ms=300000", on=on)
        expect(outcome["result"] == "done", f"{path}: {outcome}")
        self(f"GET {path}", on=on)
        return outcome["text"]

    def run(self, request, body, on="a"):
        """Runs an operation to its end, and returns the text of its outcome."""
        return self.finish(self.start(request, body, on), on)

    def views(self, on="a"):
        for path in ("storages", "volumes", "drbd", "findings", "events?lines=200", "audit?lines=100"):
            self(f"GET /v1/{path}", on=on)

    def check(self, routes):
        """Every answer fits its schema, and each of these routes has succeeded."""
        given = {"exchanges": self.exchanges, "succeed": sorted(routes), "refuse": []}
        done = subprocess.run(["/usr/bin/python3", NET / "fixtures/api_schema.py"], input=json.dumps(given), text=True,
                              capture_output=True)
        expect(done.returncode == 0, done.stderr[-6000:])


# ---- LVM and classic stacks ----

def shrink(lab, call):
    call.run("POST /v1/volumes", {"volume": "fast/data", "size": "24M", "node": "a"})
    lab.sh("a", "mkfs.ext4 -q /dev/vg0/data")
    call.run("POST /v1/volumes/fast/data/shrink", {"size": "12M", "node": "a", "confirm": "fast/data"})
    expect(call("GET /v1/volumes/fast/data")["size"] == 12 << 20, "the volume has its new size")


def every_kind_of_volume(lab, call):
    lab.sh("a", "set -e; modprobe dm-snapshot; modprobe dm-thin-pool; lvcreate -qy -s -n monday -L 4M vg0/data; "
                "lvcreate -qy -T -L 16M vg0/pool; lvcreate -qy -T -V 8M -n sparse vg0/pool")
    kinds = {"linear", "snapshot", "pool", "thin"}
    call.until("GET /v1/volumes", lambda answer: kinds <= {volume["kind"] for volume in answer["volumes"]},
               f"volumes of the kinds {kinds} are listed")
    call.run("POST /v1/storages", {"name": "thin", "type": "lvm-thin", "vg": "vg0", "pool": "pool", "nodes": "a"})
    storages = call("GET /v1/storages")
    for part in ("nodes", "storages", "devices"):
        expect({row["node"] for row in storages[part]} == {"a", "b"}, f"both hosts are in '{part}': {storages}")
    expect(call("GET /v1/storages/thin")["seen"], "a reports the pool")


def split_and_adopt(lab, call):
    build_by_hand(lab)
    lab.cut("data2")
    lab.write("a", ONE)
    lab.write("b", TWO)
    lab.rejoin("data2")
    call.resource("data2", verdict="split-brain")
    preview = call("GET /v1/drbd/data2/split-brain")
    expect(not preview["managed"] and all(side["volumes"] for side in preview["sides"]), f"{preview}")
    call.run("POST /v1/drbd/data2/adopt", {})
    call.resource("data2", managed="adopted")
    call.views()


def recover_and_undo(lab, call):
    """The paused resync keeps the recovery unfinished."""
    kept, generations = lab.hash("a", TWO), call("GET /v1/drbd/data2/split-brain")["generations"]
    lab.on_both("drbdsetup pause-sync 0")
    recovery = call.start("POST /v1/drbd/data2/recover", {"keep": "a", "generations": generations})
    wait_for(lambda: lab.state("b", "data2")["disk"] == "Inconsistent", "b is discarded", limit=300, step=1)
    expect(call("GET /v1/drbd/data2/split-brain")["unfinished"]["keep"] == "a", "the recovery is unfinished")
    call.resource("data2", verdict="resyncing")
    call(f"GET {recovery}")
    lab.on_both("drbdsetup resume-sync 0 || true")
    call.finish(recovery)
    lab.expect_data({TWO: kept})
    expect("restored fast/two-undo" in call.run("POST /v1/drbd/data2/undo", {}), "b's changes are a volume")


def create_and_forget(lab, call):
    call.run("POST /v1/drbd", {"name": "r0", "legacy_stack": True, "nodes": "a,b", "on": "fast", "size": "8M",
                               "network": NETWORK})
    call.resource("r0", managed="created", verdict="fine")
    expect(call("GET /v1/storages/r0")["type"] == "drbd-lvm", "the stack is a storage")
    call.views()
    call.run("POST /v1/drbd/r0/forget", {})
    expect("managed" not in call("GET /v1/drbd/r0")["resources"][0], "r0 is only monitored")


@case("api routes: LVM, classic drbd stacks and a split brain over HTTP", lasts=150)
def stacks(new_site):
    lab = StackSite(new_site, count=2, programs=[CURL])
    call = Calls(lab.site)
    for part in (shrink, every_kind_of_volume, split_and_adopt, recover_and_undo, create_and_forget):
        part(lab, call)
    call.check(STACK_ROUTES)


# ---- one resource for each disk ----

def disconnect_and_verify(pair, call):
    call.run("POST /v1/drbd/mirror/web/disconnect", {})
    call.resource("mirror/web", disconnected=True, verdict="disconnected")
    call.run("POST /v1/drbd/mirror/web/connect", {})
    pair.healthy()
    call.resource("mirror/web", disconnected=False, verdict="fine")
    expect("equal" in call.run("POST /v1/drbd/verify", {"name": "mirror/web"}), "the copies are equal")
    expect(call("GET /v1/drbd/mirror/web")["resources"][0]["verified"], "the verification is recorded")
    call("GET /v1/storages/mirror")
    call("GET /v1/volumes/mirror/web")


def resume(pair, call):
    start_guest(pair, "b")
    freeze(pair, "forced")
    call.until("GET /v1/drbd/mirror/web", lambda answer: answer["resources"][0]["problems"], "b has a problem", "b")
    call("POST /v1/drbd/mirror/web/resume", {"confirm": "mirror/web"}, "b")
    pair.await_write("b")
    stop_guest(pair, "b")
    pair.site["b"].link(0, True)
    pair.await_outdated("a")
    pair.site["b"].link(1, True)
    pair.healthy()


def reclaim(pair, call):
    restore(pair)
    call.views("c")
    for host in "ba":
        call.run("POST /v1/drbd/mirror/reclaim", {"node": host}, "c")
    call.resource("mirror/web", "c", nodes=["a", "b"], outdated=["a", "b"])
    pair.site["a"].link(1, True)
    pair.healthy()
    call.resource("mirror/web", "c", verdict="fine")
    # The backup has the size from before an extension. docs/drbd-failures.md says to repeat it.
    call.run("POST /v1/volumes/mirror/web/extend", {"size": "2M"}, "c")


def lose_a_host(pair, call):
    start_guest(pair, "a")
    pair.site["a"].link(1, False)
    pair.write("a", "lost")
    pair.await_outdated("b")
    pair.site["a"].power_off()
    wait_for(lambda: all(pair.site.status(host)["members"]["reachable"] == 2 for host in "bc"), "a is missed", step=1)
    pair.await_master("c")
    call.views("c")
    call.run("POST /v1/drbd/mirror/web/use-copy", {"node": "b", "confirm": "mirror/web"}, "c")
    call.resource("mirror/web", "c", outdated=["a"])
    call.run("POST /v1/drbd/mirror/replace", {"node": "a", "with": "c"}, "c")
    call.resource("mirror/web", "c", nodes=["c", "b"], verdict="fine")


@case("api routes: a mirrored drbd volume is verified, resumed, reclaimed and replaced over HTTP", lasts=200)
def mirrors(new_site):
    routes = only_refused() - STACK_ROUTES
    pair = per_disk(Pair(new_site, programs=[CURL]))
    call = Calls(pair.site)
    for part in (disconnect_and_verify, resume, reclaim, lose_a_host):
        part(pair, call)
    call.check(routes)
