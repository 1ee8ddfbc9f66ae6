"""Faults that users of consul, etcd and keepalived have reported, each with a second fault while the first lasts."""
import contextlib
import json
import subprocess
import sys
from pathlib import Path

import daemon
from case import case
from cluster import Cluster, expect, new, wait_for
from scripting_promises import holders, run, waiters
from scripts import error_of, lines, start
from web import fetch

# Answers each path with that status and no body, and leaves the connection open.
SERVER = """
import socket
server, kept = socket.create_server(("127.0.0.1", 8080)), []
while True:
    kept = kept[-20:] + [server.accept()[0]]
    status = kept[-1].recv(4096).split()[1][1:]
    kept[-1].sendall(b"HTTP/1.1 " + status + b" \\r\\nLocation: /200\\r\\nContent-Length: 0\\r\\n\\r\\n")
"""


def state(c: Cluster, viewer: int, node: int, name: str) -> str | None:
    rows = c[viewer].ask("check list")
    return next((row["state"] for row in rows if (row["node"], row["name"]) == (f"n{node}", name)), None)


def changes(c: Cluster, viewer: int, node: int, name: str) -> list[str]:
    checks = [event["check"] for event in c[viewer].ask("event list") if event["type"] == "check-change"]
    return [check["state"] for check in checks if (check["node"], check["name"]) == (f"n{node}", name)]


@case("scripting: a check that hangs loses its lock and leaves no process, also while the master dies", long=True)
def hanging_check(clusters: list[Cluster]) -> None:
    c = new(clusters, 3)
    for i in c.nodes:
        Path(c.folder, f"check{i}").write_text(f"cd {c.folder}\necho 1\n[ -e hang{i} ] || exit 0\n"
                                               "sleep 600 &\necho $$ $! >>hung\nwait\n")
        c[i].settings = f"[check db]\ncommand = . {c.folder}/check{i}\ninterval = 200ms\ntimeout = 2s\nfailures = 2\n"
    c.start().form()
    master = c.master()
    sick = c.other(master)
    well = c.other(master, sick)
    holder = run(c, sick, "vip", "--ttl", "20s", "--check", "db", "--", "sleep", "600")
    wait_for(lambda: holders(c, well, "vip") == [f"n{sick}"], "only the exit code of a check counts")
    waiter = run(c, well, "vip", "--check", "db", "--", "true")
    wait_for(lambda: waiters(c, well, "vip") and state(c, sick, well, "db") == "passing", "the other node waits")
    expect('essaim_check_passing{name="db"} 1' in fetch(c, sick, "/metrics")[1], "a metric shows that it passes")
    Path(c.folder, f"hang{sick}").touch()
    c[master].kill()
    expect((holder.wait(60), waiter.wait(60)) == (76, 0), "a timeout is a failure, and the lock moves")
    expect('essaim_check_passing{name="db"} 0' in fetch(c, sick, "/metrics")[1], "and that it fails")
    expect("failing" not in changes(c, sick, well, "db") and state(c, sick, well, "db") == "passing",
           "an election changes no check")

    def is_running(pid: str) -> bool:
        with contextlib.suppress(OSError):
            return Path(f"/proc/{pid}/stat").read_text().split()[2] != "Z"
        return False

    shell, child = lines(c, "hung")[0].split()
    wait_for(lambda: not Path(f"/proc/{shell}").exists() and not is_running(child), "no zombie and no child is left")


@case("scripting: no check passes after a restart until it has run, also without a master", long=True)
def restarted_check(clusters: list[Cluster]) -> None:
    c = new(clusters, 3)
    c[2].settings = (f"[check volume]\ncommand = test ! -e {c.folder}/hang || sleep 600\ntimeout = 1h\ninterval = 1h\n"
                     + "".join(f"[check s{code}]\nhttp = http://localhost:8080/{code}\ninterval = 100ms\n"
                               "timeout = 30s\n" for code in (200, 204, 301)))
    start(c, 2, sys.executable, "-c", SERVER)
    c.start().form()
    wait_for(lambda: all(state(c, 1, 2, name) == "passing" for name in ("volume", "s200", "s204")),
             "an empty answer on a connection that stays open passes")
    wait_for(lambda: "HTTP status 301" in str(c[2].ask("check list")), "a redirect fails with its status")
    Path(c.folder, "hang").touch()
    c[3].kill()
    c[2].crash()
    wait_for(lambda: state(c, 1, 2, "volume") == "unknown", "n2 is gone")
    c[2].start()

    def is_back() -> bool:
        back = c.state_of(1, 2) == "reachable"
        expect(not c[1].ask("node list", {"check": "volume"}), "the old result is not used")
        return back and state(c, 1, 2, "s204") == "passing"

    wait_for(is_back, "n2 is back")
    c[3].start()
    c.wait_whole()
    expect(error_of(c, 2, "lock", "run", "x", "--check", "volume", "--no-wait", "true") == (75, "check_failed"),
           "no lock is taken before the first result")


@case("scripting: a semaphore keeps its count through a dead master, a restart and a forced release")
def semaphore(clusters: list[Cluster]) -> None:
    c = new(clusters, 3).start().form()
    master = c.master()
    one = c.other(master)
    two = c.other(master, one)
    job = ("pool", "--holders", "2", "--ttl", "30s", "--", "sh", "-c",
           "exec 8>a 9>b; flock -n 8 || flock -n 9 || echo >>overlaps; echo $ESSAIM_FENCE >>fences; exec sleep 600")
    first, second = run(c, one, *job), run(c, two, *job)
    wait_for(lambda: len(lines(c, "fences")) == 2, "two hold it")
    third = run(c, two, *job)
    wait_for(lambda: waiters(c, one, "pool"), "the third waits")
    c[master].kill()
    c[one].crash()
    c[one].start()
    c.put(two, "a master", "is back")
    expect([first.poll(), second.poll(), len(lines(c, "fences"))] == [None, None, 2], "nobody lost or gained a place")
    second.terminate()
    wait_for(lambda: len(lines(c, "fences")) == 3, "a released place passes on")
    c.essaim(two, "lock", "release", "pool", "--force", "--node", f"n{one}", "--confirm", "pool")
    expect(first.wait(60) == 76 and third.poll() is None, "a holder notices a forced release, and the other stays")
    fence = c.essaim(one, "lock", "acquire", "pool", "--holders", 2, "--no-wait")["fence"]
    expect(fence > max(map(int, lines(c, "fences"))) and not lines(c, "overlaps"), "its node can take a place again")


@case("scripting: a watch resumes with each transaction once and in order, and sees an expiry after an election")
def resumed_watch(clusters: list[Cluster]) -> None:
    c = new(clusters, 3).start().form()
    master = c.master()
    one = c.other(master)
    two = c.other(master, one)
    file = Path(c.folder, "txn.json")
    file.write_text(json.dumps([{"op": "delete", "key": "t/a"}] * 2))
    c.refused(one, "kv", "txn", file, code=2, says=("same key",))
    c.put(one, "t/a", "old", ttl_ms=600000)
    c.put(one, "t/c", "old", ttl_ms=600000)
    position = c.essaim(one, "kv", "list", "t/", "--values")["position"]
    watch = start(c, one, "essaim", "kv", "watch", "t/", "--after", position, "--progress", "--json",
                  stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
    c[one].ask("kv txn", {"operations": [{"op": "put", "key": "t/c", "value": "short", "ttl_ms": 3000},
                                         {"op": "delete", "key": "t/a"}, {"op": "put", "key": "t/b", "value": "new"}]})
    c[master].kill()
    seen = []
    for line in map(json.loads, watch.stdout):
        seen += [line] if "key" in line else []
        position = line["position"]
        if len(seen) >= 3 and "key" not in line:
            break
    c[one].crash()
    c[one].start()
    c.put(two, "t/d", "later")
    for frame in daemon.frames(c[two].socket, "kv watch", {"prefix": "t/", "after": position}, 60):
        seen += [frame["event"]] if "event" in frame else []
        if len(seen) == 5:
            break
    told = [(change["key"], change["value"]) for change in seen]
    expect(told[:3] == [("t/c", "short"), ("t/a", None), ("t/b", "new")], f"the order of the operations: {told}")
    expect(set(told[3:]) == {("t/c", None), ("t/d", "later")}, f"nothing twice, and the latest TTL counts: {told}")
