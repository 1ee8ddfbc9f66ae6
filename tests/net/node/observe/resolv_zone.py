"""A link-local name server in resolv.conf, as router advertisements configure it."""
import socket
import subprocess
import sys

import lab
from case import Skip, case
from cluster import FOUND_S, expect, wait_for
from observing import swarm

SERVER = """
import socket
server = socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
server.bind(("fe80::53", 53, 0, socket.if_nametoindex("lo")))
print("listening", flush=True)
server.recv(512)
"""


@case("dns: a name server with a zone, fe80::53%lo, is asked and shown", lasts=12)
def link_local(clusters):
    try:
        socket.socket(socket.AF_INET6, socket.SOCK_DGRAM).close()
    except OSError as error:
        raise Skip("this kernel has no IPv6") from error
    c = swarm(clusters, 1)
    namespace = c.network.namespace(1)
    inside = {"preexec_fn": lambda: lab.enter_namespace(namespace)}
    subprocess.run(["ip", "address", "add", "fe80::53/64", "dev", "lo", "nodad"], check=True, **inside)
    with open(c[1].hosts, "a") as hosts:  # Then libc has nothing to ask, and a query is the daemon's own.
        hosts.write(f"{c.network.ip(1)} n1\n")
    with subprocess.Popen([sys.executable, "-c", SERVER], stdout=subprocess.PIPE, **inside) as server:
        try:
            expect(server.stdout.readline() == b"listening\n", "the name server listens")
            c[1].set_resolv("fe80::53%lo")
            wait_for(lambda: server.poll() == 0, "it receives a query", FOUND_S)
        finally:
            server.kill()
    wait_for(lambda: "fe80::53%lo" in [row["server"] for row in c[1].ask("dns show")["servers"]],
             "it is shown", FOUND_S)
