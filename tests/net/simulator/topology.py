"""Rooms on real nodes, `cluster topology`, and the simulator's predictions replayed on real daemons."""
import concurrent.futures
import json
import os
import subprocess
import tempfile
import time

import daemon
from case import case
from cluster import expect, new, wait_for
from restart import armed, sharing_hosts
from vms import essaim

SIM = os.path.join(daemon.BUILD, "simulator", "essaim-sim")
ROOMS = {"east": [1, 2], "west": [3, 4], "office": [5]}
ROWS = ["node n1 down", "room east cut off", "link n1 <-> n3 cut", "daemon on n1 paused",
        "room west down + room office down"]


def check(topology, *options):
    done = subprocess.run([SIM, "check", "-", "--json", *options], input=topology, capture_output=True, text=True,
                          timeout=300, env=daemon.SANITIZED)
    expect(done.returncode in (0, 1), f"{done.stderr}\n{topology}")
    return json.loads(done.stdout)


def assign_rooms(c, rooms):
    for room, nodes in rooms.items():
        for i in nodes:
            c.essaim(1, "node", "set", f"n{i}", "--tag", f"room={room}")


def make_master(c, node):
    def transferred():
        c.essaim(node, "master", "transfer", f"n{node}", check=False)
        return c.master() == node
    c.wait_whole()
    wait_for(transferred, f"n{node} is master", step=0.2)
    c.wait_whole()


def predict(c):
    """The rows of ROWS, for five members of which the last is a witness."""
    assign_rooms(c, ROOMS)
    make_master(c, 1)
    topology = c.essaim(1, "cluster", "topology", as_json=False) + "survives = west+office\n"
    rows = {row["name"]: row for row in check(topology, "--only", "pause")["rows"]}
    return [rows[name] for name in ROWS]


def inject(c, step):
    verb, *names = step.split()
    groups = [ROOMS.get(name) or [int(name[1:])] for name in names]
    if verb == "cut":
        c.network.cut(groups[0][0], groups[1][0])
    elif verb == "pause":
        c[groups[0][0]].stop()
    elif verb == "isolate":
        for inside in reversed(groups[0]):  # The master keeps its majority almost until the last cut.
            for outside in set(c.nodes) - set(groups[0]):
                c.network.cut(inside, outside)
    else:
        expect(verb == "crash", f"no real counterpart of '{step}'")
        for i in groups[0]:
            c.network.isolate(i)  # A host without power sends neither an exit notice nor a refusal.
            c[i].kill()


def first_write(node, limit):
    """When a write through the node succeeded, or None."""
    until = time.monotonic() + limit
    while node.running() and not node.stopped and time.monotonic() < until:
        try:
            node.ask("kv put", {"key": "probe", "value": "1"}, 2)
            return time.monotonic()
        except (daemon.Refused, OSError):
            time.sleep(0.005)
    return None


def replay(c, row):
    """Requires the row's outcome, and repairs the cluster. Returns the seconds until its last writer wrote."""
    writers = {writer["name"] for writer in row["writers"]}
    make_master(c, 1)
    for failure in row["failures"]:
        inject(c, failure["step"])
    begun = time.monotonic()
    with concurrent.futures.ThreadPoolExecutor(len(c.nodes)) as pool:
        times = list(pool.map(lambda node: first_write(node, 60 if node.name in writers else 3), c))
    wrote = {node.name for node, at in zip(c, times) if at}
    expect(wrote == writers, f"{row['name']}: {wrote} can write, predicted {writers}")
    # Which of the surviving hosts wins an election depends on their random ids.
    candidates = writers - {"n5"} if row["master"] else {None}
    wait_for(lambda: next((n.name for n in c if not n.stopped and n.status().get("self_master")), None) in candidates,
             f"{row['name']}: the master is one of {candidates}")
    c.network.heal()
    for node in c:
        if node.stopped:
            node.cont()
        elif not node.running():
            node.start()
    return max(at for at in times if at) - begun if wrote else None


@case("topology: five rows of the simulator's check have the same outcome on real daemons", lasts=35, long=True)
def predictions_hold(clusters):
    c = new(clusters, 5).start().form(witnesses=(5,))
    for row in predict(c):
        replay(c, row)


@case("topology: voters move into a new room, and the exported file has rooms and machines", lasts=15)
def rooms_and_export(clusters):
    h = sharing_hosts(clusters, 4, 1)
    c = h.c

    def voters():
        return {int(node["name"][1:]) for node in c.essaim(1, "cluster", "topology")["nodes"] if node["voter"]}
    essaim(h, 1, "define", h.definition("web"), "--node", "n1")
    essaim(h, 1, "set", "web", "--ha", "restart")
    armed(h, 1, "web")
    first, second, third = before = voters()
    [spare] = set(c.nodes) - before
    assign_rooms(c, {"east": [first, second], "Hall #2 [north]": [third], "n1": [spare]})
    wait_for(lambda: voters() - {first, second} == {third, spare} and len(voters()) == 3, "one voter in each room")
    topology = c.essaim(1, "cluster", "topology", as_json=False)
    report = check(topology.replace("any-node, any-room, any-link", "any-room"), "--only", "room")
    expect(report["passed"] and set(report["voters"]) == {f"n{i}" for i in voters()}, f"{topology}{report}")
    machine = report["rows"][0]["machines"][0]
    expect((machine["name"], machine["host"], machine["ha"]) == ("web", "n1", True), topology)


@case("topology: the simulator's HTML report shows its timelines in a browser", lasts=10)
def report_in_browser(clusters):
    with tempfile.TemporaryDirectory() as folder:
        page = os.path.join(folder, "check.html")
        check("[room east]\nnodes = pve1, pve2\n[room <img/src&amp]\nnodes = pve3\n[machine <script]\nhost = pve1\n"
              "[expect]\nsurvives = any-room\n", "--only", "node", "--html", page)
        done = subprocess.run(["/usr/bin/python3", os.path.join(daemon.FIXTURES, "topology_page.py"), page,
                               os.environ.get("ESSAIM_SHOTS", folder)], capture_output=True, text=True, timeout=300)
        expect(done.returncode == 0, done.stderr)
