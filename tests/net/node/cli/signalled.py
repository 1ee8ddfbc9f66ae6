"""Signals that arrive at the worst moment."""
import contextlib
import ctypes
import os
import signal
import subprocess
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import daemon
from case import case
from cluster import expect, new, wait_for
from file_signal import IN_ATTRIB, IN_CREATE, signal_at
from keys import expect_changed, id_of, try_change
from restored_disks import start_on_host

SHARED_MEMORY = Path("/dev/shm")
PTRACE_DETACH, PTRACE_SEIZE, PTRACE_INTERRUPT = 17, 0x4206, 0x4207
# Its second call comes from the temporary folder in which `node add` rebuilds the installed package.
DPKG_QUERY = """#!/bin/sh
case "$*" in *Status-Status*) echo "installed 0.0.0 amd64"; exit;; esac
[ ! -e "$0.folder" ] || exit 1
pwd >"$0.folder"
kill -TERM "$COMMAND"
exit 1
"""


def signalled(socket: str, folder: Path, number: int, words: str) -> int:
    """Runs a command that gets the signal as it creates its first file in the folder."""
    script = f'mount --bind . {SHARED_MEMORY} && read -r go && exec "$@"'
    with (subprocess.Popen(["unshare", "--mount", "env", "--default-signal", "sh", "-c", script, "sh", daemon.ESSAIM,
                            "--socket", socket, *words.split()],
                           cwd=folder, env=daemon.SANITIZED, stdin=subprocess.PIPE) as command,
          signal_at(folder, IN_CREATE, command.pid, number)):
        command.communicate(b"\n", timeout=60)
    return command.returncode


@case("signals: a command that is ended as it creates a temporary file removes that file")
def temporary_files(clusters: list[Any]) -> None:
    c = new(clusters, 1).start().form()
    folder = Path(c.folder, "out")
    folder.mkdir()
    for words in ("cluster backup ledger", "backup extract web /big", "vm import - --storage local --name web"):
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            code = signalled(c[1].socket, folder, number, words)
            expect(code == -number, f"{number.name} ends '{words}': exit {code}")
            expect(not os.listdir(folder), f"'{words}' leaves nothing after {number.name}: {os.listdir(folder)}")


@case("signals: node add removes the package that it was rebuilding")
def package(clusters: list[Any]) -> None:
    c = new(clusters, 1).start().form()
    tool = Path(c.folder, "dpkg-query")
    tool.write_text(DPKG_QUERY)
    tool.chmod(0o755)
    done = subprocess.run(["sh", "-c", 'COMMAND=$$ exec "$@"', "sh", daemon.ESSAIM, "--socket", c[1].socket,
                           "node", "add", "root@127.0.0.1", "--dry-run"], stdin=subprocess.DEVNULL, timeout=60,
                          env=daemon.SANITIZED | {"PATH": f"{c.folder}:{os.defpath}", "HOME": c.folder})
    folder = Path(tool.with_suffix(".folder").read_text().strip())
    expect(done.returncode == -signal.SIGTERM and not folder.exists(), f"exit {done.returncode}, and {folder} is gone")


@case("signals: a daemon stops cleanly on a SIGTERM that arrives while it reopens with a new key")
def reopening(clusters: list[Any]) -> None:
    c = new(clusters, 3).start().form()
    before, process = id_of(c, 2), c[2].process
    with signal_at(Path(c[2].data, "node.key"), IN_ATTRIB, process.pid, signal.SIGTERM):
        try_change(c, 2)
        wait_for(lambda: process.poll() is not None, "the daemon stops")
    expect(process.returncode == 0, f"the exit code is 0, not {process.returncode}")
    expect("going on with the new one" in c[2].tail(100), "the signal came after the change of the key")
    c[2].start()
    expect_changed(c, 2, before)


@contextlib.contextmanager
def paused(thread: int) -> Iterator[None]:
    """Unlike SIGSTOP, this leaves the other threads of the process running."""
    ptrace = ctypes.CDLL(None).ptrace
    for request in (PTRACE_SEIZE, PTRACE_INTERRUPT):
        expect(ptrace(request, thread, None, None) == 0, f"thread {thread} can be traced")
    os.waitpid(thread, 0)
    try:
        yield
    finally:
        ptrace(PTRACE_DETACH, thread, None, None)


@case("signals: an idle daemon stops on a SIGTERM that arrives together with the end of 'node moved'")
def idle(clusters: list[Any]) -> None:
    c = new(clusters, 1)
    start_on_host(c[1], "0123456789abcdef" * 2)
    c.form()
    c[1].kill()
    start_on_host(c[1], "fedcba9876543210" * 2)
    wait_for(lambda: c[1].status().get("standing") == "copy", "it is idle")
    process = c[1].process
    threads = Path(f"/proc/{process.pid}/task")
    store, = wait_for(lambda: len(others := set(map(int, os.listdir(threads))) - {process.pid}) == 1 and others,
                      "only the store has a further thread")
    with contextlib.ExitStack() as loop:
        with paused(store):
            c.essaim(1, "node", "moved")
            loop.enter_context(paused(process.pid))
        time.sleep(1)  # The store completes its write, which the event loop does not see yet.
        process.terminate()
    wait_for(lambda: process.poll() is not None, "the daemon stops")
    expect(process.returncode == 0, f"the exit code is 0, not {process.returncode}")
