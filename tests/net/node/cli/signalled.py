"""Signals that arrive at the worst moment."""
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

import daemon
from case import case
from cluster import expect, new
from file_signal import IN_CREATE, signal_at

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
