"""Signals that arrive at the worst moment."""
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

import daemon
from case import case
from cluster import expect, new, wait_for
from file_signal import IN_ATTRIB, IN_CREATE, signal_at
from keys import expect_changed, id_of, try_change

SHARED_MEMORY = Path("/dev/shm")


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
