"""Who may read values, and how watches and surplus connections end."""
import contextlib
import json
import pwd
import select
import shutil
import socket
import struct

import daemon
from case import case
from cluster import expect, new, wait_for


def connect(node):
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(60)
    connection.connect(node.socket)
    return connection


def watch(node, prefix):
    connection = connect(node)
    request = json.dumps({"verb": "kv watch", "args": {"prefix": prefix}, "timeout_ms": 10000}).encode()
    connection.sendall(struct.pack(">I", len(request)) + request)
    node.ask("version")  # connections are served in order, so the watch is in place after this
    return connection


def read_to_end(connection):
    """Returns the events and the text of the final error."""
    frames = []
    with connection.makefile("rb") as stream:
        while not frames or "code" not in frames[-1]:
            frames.append(json.loads(stream.read(struct.unpack(">I", stream.read(4))[0])))
    expect(frames[-1]["code"] == 1, f"it ends with an error: {frames[-1]}")
    return [frame["event"] for frame in frames[:-1]], str(frames[-1]["error"])


@case("watch: watches leave room for commands, and a client that is turned away learns why")
def limits(clusters):
    c = new(clusters, 1).start().form()
    with watch(c[1], "big") as slow:
        versions = [c.put(1, "big", "x" * 60000)["version"] for _ in range(30)]
        events, error = read_to_end(slow)
    expect("too slow" in error, error)
    expect(events and [e["version"] for e in events] == versions[:len(events)], "there is no gap before the error")
    wait_for(lambda: "turned away" in c[1].tail(200), "the daemon logs it")
    with contextlib.ExitStack() as stack:
        watches = [stack.enter_context(watch(c[1], "")) for _ in range(128)]
        c.refused(1, "kv", "watch", says=("too many watches", "root", "128"))
        expect(c.essaim(1, "status")["node"] == "n1", "commands still work")
        idle = [stack.enter_context(connect(c[1])) for _ in range(129)]
        expect("limit of 128 connections" in read_to_end(idle[-1])[1], "the surplus connection gets the reason")
        expect(not select.select(watches + idle[:100], [], [], 0)[0], "the watches are undisturbed, and take no room")
        c[1].terminate()
        expect("the daemon is stopping" in read_to_end(watches[0])[1], "a stop is announced")


@case("watch: a node that catches up from a snapshot ends its watches with an error", lasts=15)
def snapshot(clusters):
    c = new(clusters, 3).start().form()
    master = c.master()
    behind = c.other(master)
    with watch(c[behind], "cfg/") as watcher:
        c.network.isolate(behind)
        for _ in range(100):  # more than the 4 MiB that the log keeps
            c.put(master, "other", "x" * 65000)
        c.network.heal()
        error = read_to_end(watcher)[1]
    expect("changes may have been missed" in error, error)


@case("watch: with readers = group, other accounts can neither get nor watch values")
def readers(clusters):
    c = new(clusters, 2)
    c[1].settings = "[kv]\nreaders = group"
    c.start().form()
    c.put(1, "db/password", "s3cret")
    account = pwd.getpwnam("nobody")
    nobody = {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": [], "cwd": c.folder,
              "binary": shutil.copy(daemon.ESSAIM, c.folder)}
    for words in (("get", "db/password"), ("get", "db/password", "--local"), ("watch",)):
        done = c.essaim(1, "kv", *words, check=False, **nobody)
        expect(done.returncode == 1 and "may read values" in done.stdout + done.stderr, f"{words}: {done}")
    for words in (("kv", "list"), ("audit",), ("events",)):
        expect("s3cret" not in c.essaim(1, *words, as_json=False, **nobody), f"{words} shows no value")
    expect(c.essaim(1, "kv", "get", "db/password")["value"] == "s3cret", "root reads it")
    expect(c.essaim(2, "kv", "get", "db/password", **nobody)["value"] == "s3cret", "the default is unchanged")
