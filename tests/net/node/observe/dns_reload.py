"""resolv.conf changes while libevent probes a dead name server."""
import socket
import subprocess
from pathlib import Path
from typing import Any

from case import Skip, case
from cluster import LIMIT_S, expect, new, wait_for

MUTE = "10.87.0.98"


@case("dns: resolv.conf may change while libevent's probe of a dead server is on its way", lasts=35)
def changed_during_probe(clusters: Any) -> None:
    if not Path("/etc/resolv.conf").exists():
        raise Skip("this machine has no /etc/resolv.conf to replace")
    c = new(clusters, 1)
    resolv = Path(c.folder, "resolv.conf")
    resolv.write_text(f"nameserver {MUTE}\n")
    plain = c[1].command()
    script = 'mount --bind "$0" /etc/resolv.conf && exec "$@"'
    c[1].command = lambda: ["unshare", "--mount", "sh", "-c", script, str(resolv), *plain]
    subprocess.run(["ip", "address", "replace", f"{MUTE}/32", "dev", "lo"], check=True)
    with socket.socket(type=socket.SOCK_DGRAM) as server:
        server.bind((MUTE, 53))
        server.settimeout(LIMIT_S)
        c.start().form()
        # libevent always asks for this name. Its second probe is still open when the daemon next reads the file.
        for _ in range(2):
            wait_for(lambda: b"google" in server.recv(512).lower(), "a probe", limit=2 * LIMIT_S, step=0)
        resolv.write_text("")
        wait_for(lambda: MUTE not in str(c[1].ask("dns show")), "the server is forgotten", step=0.5)
    expect(c[1].running(), c[1].tail())
