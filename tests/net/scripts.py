"""Helpers for the cases that run users' programs against a cluster."""
import json
import os
import subprocess
from pathlib import Path

import daemon
import lab
from cluster import wait_for

EXAMPLES = Path(daemon.REPOSITORY, "examples")
ENVIRONMENT = {"PATH": os.path.dirname(daemon.ESSAIM) + os.pathsep + os.environ["PATH"], "no_proxy": "*"}


def start(c, i, *words, **options):
    """Starts a program on node i, with essaim on its PATH. The case's PID namespace ends what is left of it."""
    return subprocess.Popen([str(word) for word in words], text=True, cwd=c.folder, stdin=subprocess.DEVNULL,
                            env=daemon.SANITIZED | ENVIRONMENT | {"ESSAIM_SOCKET": c[i].socket},
                            preexec_fn=lambda: lab.enter_namespace(c.network.namespace(i)), **options)


def lines(c, name):
    """The complete lines of a file in the cluster's folder."""
    path = Path(c.folder, name)
    return path.read_text().split("\n")[:-1] if path.exists() else []


def add_handler(c, i, name, script, mode=0o755):
    """The node's first handler must be added before its daemon starts."""
    folder = Path(c.folder, f"hooks{i}", "event.d")
    folder.mkdir(0o755, parents=True, exist_ok=True)
    (folder / ".new").write_text(f"#!/bin/sh\ncd {c.folder}\n{script}\n")
    (folder / ".new").chmod(mode)
    c[i].more = ["--hooks", str(folder.parent)]
    return (folder / ".new").rename(folder / name)


def record_events(c, i):
    add_handler(c, i, "50-record.sh", f"exec cat >>events{i}")


def handled(c, i, kind=None):
    return [event for event in map(json.loads, lines(c, f"events{i}")) if kind in (None, event["type"])]


def wait_event(c, i, kind, member=None, **fields):
    def find():
        return [event for event in handled(c, i, kind)
                if member in (None, event.get("member", {}).get("name")) and fields.items() <= event.items()]
    return wait_for(find, f"the handler of n{i} gets {kind} {member} {fields}")[-1]


def error_of(c, i, *words):
    """The exit code and the error code of a command that fails."""
    done = c.essaim(i, *words, check=False)
    return done.returncode, json.loads(done.stdout)["error"]["code"]
