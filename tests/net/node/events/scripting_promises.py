"""Semaphores, kept locks, transactions, health checks, and what scripts are promised when something fails."""
import itertools
import json
import subprocess
from pathlib import Path
from typing import Any

import daemon
from case import case
from cluster import Cluster, expect, new, wait_for
from scripts import add_handler, error_of, handled, lines, record_events, start, wait_event

# The job leaves the command's session and ignores SIGTERM. Its file lock shows whether it is still alive.
DETACHED = """setsid sh -c 'trap "" TERM; flock guard sh -c "echo >>started; exec sleep 600"' & wait"""


def holders(c: Cluster, i: int, name: str) -> list[str]:
    return sorted(row["holder"]["node"] for row in c[i].ask("lock list") if row["name"] == name)


def waiters(c: Cluster, i: int, name: str) -> list[str]:
    return [one["node"] for row in c[i].ask("lock list") if row["name"] == name for one in row["waiters"]]


def run(c: Cluster, i: int, *words: str) -> "subprocess.Popen[str]":
    return start(c, i, "essaim", "lock", "run", *words, stderr=subprocess.DEVNULL)


@case("scripting: a detached job ends with its lock, and a vanished waiter does not keep one", lasts=20)
def abandoned(clusters: list[Cluster]) -> None:
    c = new(clusters, 3).start().form()
    first = run(c, 3, "job", "--ttl", "3s", "--", "sh", "-c", DETACHED)
    wait_for(lambda: lines(c, "started"), "the job runs")
    second = run(c, 1, "job", "--", "flock", "-n", "guard", "true")
    c.network.isolate(3)
    expect((first.wait(60), second.wait(60)) == (76, 0), "the job is dead before the next holder starts")
    for words in (("kv", "list"), ("lock", "run", "x", "--dry-run", "true")):
        expect(error_of(c, 3, "--timeout", "300ms", *words) == (3, "no_master"), f"{words} needs a master")
    expect(c.essaim(3, "kv", "list", "--local") == [], "--local does not")
    watch = start(c, 3, "essaim", "kv", "watch", "--json", stdout=subprocess.PIPE, stderr=subprocess.PIPE)
    expect("no master" in watch.stderr.readline(), "a watch says that it has no master")
    c.network.heal()
    c.wait_whole()

    c.essaim(1, "lock", "acquire", "long")
    gone = run(c, 3, "long", "--ttl", "1h", "true")
    wait_for(lambda: waiters(c, 1, "long") == ["n3"], "n3 waits")
    patient = run(c, 2, "long", "--ttl", "1h", "true")
    wait_for(lambda: len(waiters(c, 1, "long")) == 2, "n2 waits too")
    c[3].terminate()
    c.essaim(1, "lock", "release", "long")
    codes = gone.wait(60), patient.wait(60)  # 4: a renewal was under way when the daemon stopped
    expect(codes in ((1, 0), (4, 0)), f"the lock passes the waiter that is gone: {codes}")
    expect(json.loads(watch.stdout.readline())["error"]["code"] == "daemon_unavailable", "the error is one line")
    done = c.essaim(1, "lock", "run", "x", "echo", "backup", "--timeout", "30s", as_json=False, check=False)
    expect(done.stdout == "backup\n" and "put '--'" in done.stderr, f"a taken option is reported: {done}")

    refusal = c.essaim(c.other(c.master(), 3), "node", "remove", f"n{c.master()}", "--yes", "--timeout", "50s",
                       check=False)
    expect(refusal.returncode == 1, f"a removal that would cost the quorum is refused: {refusal}")


@case("scripting: a semaphore counts, and a kept lock outlasts a restart until it is released by force", lasts=20)
def kept(clusters: list[Cluster]) -> None:
    c = new(clusters, 3).start().form()
    fences = [c.essaim(i, "lock", "acquire", "two", "--holders", 2)["fence"] for i in (2, 3)]
    expect(fences[0] < fences[1] and holders(c, 3, "two") == ["n2", "n3"], "two hold it")
    expect(error_of(c, 1, "lock", "acquire", "two", "--holders", 2, "--no-wait") == (75, "lock_held"), "not three")
    c.refused(1, "lock", "run", "two", "--", "true", says=("number of holders",))
    c.refused(1, "lock", "acquire", "two", "--holders", 129, code=2, says=("128",))
    c.refused(1, "lock", "release", "two", says=("does not hold",))
    c[2].terminate()
    c[2].start()
    c.wait_whole()
    c[3].kill()
    c.essaim(1, "lock", "acquire", "short", "--ttl", "6s")
    c.essaim(2, "lock", "acquire", "short")  # Longer than an unconfirmed ticket lasts.
    expect(holders(c, 2, "two") == ["n2", "n3"], "both still hold it")
    c.found(1, "LOCK_HOLDER_AWAY", "n3", says=("two",))
    c.refused(1, "lock", "release", "two", "--force", "--confirm", "two", says=("--fence",))
    c.refused(1, "lock", "release", "two", "--force", "--node", "n3", says=("fencing number", "--confirm"))
    c.refused(1, "lock", "release", "two", "--force", "--node", "n3", "--confirm", "other", code=2)
    third = run(c, 1, "two", "--holders", "2", "--", "true")
    c.essaim(1, "lock", "release", "two", "--force", "--node", "n3", "--confirm", "two")
    expect(third.wait(60) == 0, "the place passes on")
    expect(("release --force", "two") in [(row["verb"], row["subject"]) for row in c[1].ask("audit")], "audited")
    c.essaim(2, "lock", "release", "two")
    expect(holders(c, 2, "two") == [], "nobody holds it")


def watch_keys(c: Cluster, after: int, count: int) -> list[dict[str, Any]]:
    frames = daemon.frames(c[2].socket, "kv watch", {"prefix": "t/", "after": after}, 60)
    return list(itertools.islice((frame["event"] for frame in frames if "event" in frame), count))


@case("scripting: transactions are whole, lists are fresh, and a refresh wakes nobody", lasts=10)
def transactions(clusters: list[Cluster]) -> None:
    c = new(clusters, 3).start().form()
    here, file = c.other(c.master()), Path(c.folder, "txn.json")
    for k in range(10):
        c.put(here, f"own/{k}", "x")
        expect(c[here].ask("kv list", {"prefix": f"own/{k}"}), "a follower lists its own write")
    before = c.essaim(1, "kv", "list", "t/", "--values")["position"]
    puts = [{"op": "put", "key": f"t/{k}", "value": k, "if_version": 0, "ttl_ms": 600000} for k in "ab"]
    file.write_text(json.dumps(puts))
    c.essaim(here, "kv", "txn", file, "--dry-run")
    version = c.essaim(here, "kv", "txn", file)["version"]
    for bad, code, says in (([{"op": "delete", "key": "t/a"}, puts[1]], 1, f"'t/b' has version {version}"),
                            ([puts[0] | {"if_verison": 1}], 2, "if_verison"), (puts + puts, 2, "same key"),
                            (puts * 33, 2, "64"), ([], 2, "at least one"), ([7], 2, "check, put or delete"),
                            ([puts[0] | {"if_version": None}], 2, "null"),
                            ([puts[0] | {"value": "x" * 65536}], 2, "65536")):
        file.write_text(json.dumps(bad))
        c.refused(here, "kv", "txn", file, code=code, says=(says,))
    c.essaim(here, "lock", "acquire", "single")
    c.refused(here, "lock", "acquire", "single", "--holders", "2", "--dry-run", says=("number of holders",))
    expect("No member matches" in c.essaim(here, "node", "list", "--check", "none", as_json=False), "an empty list")
    c.essaim(here, "kv", "refresh", "t/a", "--ttl", "1s")
    c.refused(here, "kv", "refresh", "own/0", "--ttl", "1s", says=("no TTL",))
    seen = watch_keys(c, before, 3)
    expect([(e["key"], e["value"]) for e in seen] == [("t/a", "a"), ("t/b", "b"), ("t/a", None)], seen)
    expect(seen[0]["more"] and watch_keys(c, seen[0]["position"], 3) == seen, "half a transaction is shown again")
    expect([row["value"] for row in c.essaim(here, "kv", "list", "t/", "--values")["keys"]] == ["b"], "values")

    c.put(here, "t/b", '{"é": [], "\\\\": "\\"},\n\\')
    for words in (("kv", "list", "t/", "--values"), ("kv", "list", "none"), ("node", "list"), ("lock", "list")):
        text = c.essaim(here, *words, check=False).stdout
        expect(text == json.dumps(json.loads(text), indent=2, ensure_ascii=False) + "\n", f"the layout: {text}")
    expect(c.essaim(here, "kv", "get", "t/b") == c.get(here, "t/b"), "indenting changes no text")

    for k in range(10):
        c[here].ask("kv txn", {"operations": [{"op": "put", "key": f"many/{k}/{n}", "value": ""} for n in range(60)]})
    c.refused(here, "kv", "delete", "", "--prefix", code=2)
    for option in (["--dry-run"], []):
        expect(c.essaim(here, "kv", "delete", "many/", "--prefix", *option)["deleted"] == 600, "600 keys")
    expect(len(c[1].ask("kv list")) == 11, "only the others are left")


@case("scripting: health checks are known everywhere without a master, and move a lock", lasts=12)
def checks(clusters: list[Cluster]) -> None:
    c = new(clusters, 2)
    for i in c.nodes:
        record_events(c, i)
        c[i].settings = (f"[check file]\ncommand = test -e {c.folder}/well{i}\ninterval = 200ms\ntimeout = 30s\n")
    c[1].settings += ("[check slow]\ncommand = sleep 600\ntimeout = 100ms\n"
                      "[check port]\ntcp = 8080\ninterval = 200ms\n"
                      "[check page]\nhttp = http://localhost:8080/well1\ninterval = 200ms\ntimeout = 30s\n")
    c.start().form()

    def states(i: int) -> dict[str, str]:
        return {row["name"]: row["state"] for row in c[i].ask("check list") if row["node"] == "n1"}

    wait_for(lambda: list(states(2).values()) == ["failing"] * 4, "all fail at first")
    start(c, 1, "/usr/bin/python3", "-m", "http.server", "-b", "127.0.0.1", "8080", stderr=subprocess.DEVNULL,
          stdout=subprocess.DEVNULL)
    wait_for(lambda: "404" in str(c[1].ask("check list")) and states(2)["port"] == "passing", "the port is open")
    expect(error_of(c, 1, "lock", "run", "x", "--check", "file", "--no-wait", "true") == (75, "check_failed"), "no")
    c.refused(1, "lock", "run", "x", "--check", "typo", "true", code=2, says=("[check typo]",))
    second, first = (run(c, i, "x", "--check", "file", "--", "sleep", "600") for i in (2, 1))
    Path(c.folder, "well1").touch()
    wait_for(lambda: holders(c, 1, "x") == ["n1"] and states(2)["page"] == "passing", "n1 is well")
    wait_event(c, 2, "check-change", check={"node": "n1", "name": "page", "state": "passing"})
    Path(c.folder, "well1").rename(Path(c.folder, "well2"))
    expect(first.wait(60) == 76, "a failed check stops the command")
    wait_for(lambda: holders(c, 1, "x") == ["n2"], "the lock moves")
    wait_for(lambda: [m["name"] for m in c[1].ask("node list", {"check": "file"})] == ["n2"], "node list follows")
    second.terminate()
    c[1].kill()
    wait_for(lambda: set(states(2).values()) == {"unknown"}, "an unreachable member passes nothing")
    Path(c.folder, "well2").unlink()
    wait_for(lambda: not c[2].ask("node list", {"check": "file"}), "checks go on without a master")


@case("scripting: a failing handler is a finding, and a stop with events left is reported", lasts=8)
def handlers(clusters: list[Cluster]) -> None:
    c = new(clusters, 1)
    broken = add_handler(c, 1, "10-broken", "exit 3")
    add_handler(c, 1, "20-slow", '[ "$ESSAIM_EVENT" != user ] || { echo >>busy; sleep 600; }')
    record_events(c, 1)
    c.start().form()
    c.found(1, "HANDLER_FAILING", "n1", says=("10-broken", "3"))
    broken.unlink()
    c.over(1, "HANDLER_FAILING")
    c.essaim(1, "event", "send", "deploy")
    wait_for(lambda: lines(c, "busy"), "the handler runs")
    c[1].terminate()
    expect(not handled(c, 1, "user"), "the event was not handled")
    c[1].start()
    wait_event(c, 1, "missed", reason="restart")


@case("scripting: the doctor names a room that holds the quorum", long=True)
def rooms(clusters: list[Cluster]) -> None:
    c = new(clusters, 6).start().form()
    for i, room in zip(c.nodes, "aaaabc"):
        c.essaim(1, "node", "set", f"n{i}", "--tag", f"room={room}")
    c.found(1, "ROOM_HOLDS_QUORUM", says=("room a", "voters 3"))
    c.essaim(1, "cluster", "set", "voters", 3)
    c.over(1, "ROOM_HOLDS_QUORUM")
