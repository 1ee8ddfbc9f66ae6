#!/usr/bin/env python3
"""The cluster of `tools/demo --web`: three hosts with libvirt in network namespaces, and a small Linux guest.

The script runs itself again inside the namespaces. essaim-web stays outside, on this machine's loopback, and reaches
each daemon through its control socket.
"""
import contextlib
import os
import shutil
import signal
import subprocess
import sys
from pathlib import Path
from typing import Any

import daemon
import guest
import lab
from case import Skip
from cluster import Failure, wait_for
from hosts import Hosts
from web_site import ESSAIM_WEB

LIMIT_S = 24 * 3600
LOCAL = "/var/cache/libvirt/local"  # Each host has its own.
SCREEN = "<graphics type='vnc' autoport='yes' listen='127.0.0.1'/><video><model type='vga'/></video>"


def furnish(h: Hosts) -> None:
    """Adds two storages, and starts the guest `demo` on n1."""
    def essaim(*words: str) -> None:
        h.c.essaim(1, *words, "--timeout", "60s", as_json=False, timeout=90)

    def storages_are_fine() -> bool:
        seen = [view for storage in h.c.essaim(1, "storage", "list")["declared"] for view in storage["seen"]]
        return [view["state"] for view in seen] == ["fine"] * 2 * len(h.hosts)
    for host in h.hosts.values():
        subprocess.run([*host.within(), "mkdir", LOCAL], check=True)
    essaim("storage", "add", "shared", "--type", "dir", "--path", h.shared, "--shared")
    essaim("storage", "add", "local", "--type", "dir", "--path", LOCAL)
    wait_for(storages_are_fine, "every host sees its storages")
    definition = Path(h.definition("demo", more=SCREEN))
    definition.write_text(definition.read_text().replace("</cmdline>", " shells</cmdline>"))
    essaim("vm", "define", str(definition), "--node", "n1")
    essaim("vm", "start", "demo")


def run_cluster() -> None:
    """Prints the cluster's folder, and ends with standard input. The end of the namespaces ends every process."""
    lab.enter(LIMIT_S)
    clusters: list[Any] = []
    try:
        furnish(Hosts(clusters, 3, 3, emulated=True, settings="[dns]\nobserve = no"))  # No name server is in reach.
        print(clusters[0].folder, flush=True)
        sys.stdin.read()
    except (Skip, Failure) as reason:
        for cluster in clusters:
            cluster.forget()
        sys.exit(f"the cluster did not start: {reason}")


def serve(folder: str, node: int, cleanup: contextlib.ExitStack) -> str:
    """Starts a node's essaim-web, and returns a link that logs in there."""
    socket, log = f"{folder}/n{node}.sock", Path(folder, f"web{node}.log")
    with log.open("w") as out:
        web = subprocess.Popen([ESSAIM_WEB, "--socket", socket, "--listen", f"127.0.0.{node}:7843",
                                "--data", f"{folder}/web{node}"], stdout=out, stderr=out)
    cleanup.callback(web.wait)
    cleanup.callback(web.terminate)
    wait_for(lambda: web.poll() is not None or daemon.ask(socket, "web show")["running"], "essaim-web has started")
    if web.poll() is not None:
        sys.exit(f"essaim-web did not start: {log.read_text()}")
    return str(daemon.ask(socket, "web login", {"role": "admin"})["url"])


def main() -> None:
    print("starting three hosts and a guest; the first run downloads Debian's cloud kernel", flush=True)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    signal.signal(signal.SIGHUP, signal.default_int_handler)
    guest.fetch()
    with contextlib.suppress(KeyboardInterrupt), contextlib.ExitStack() as cleanup:
        inner = subprocess.Popen(lab.isolated_command(LIMIT_S, [os.path.abspath(__file__), "--inside"]), text=True,
                                 stdin=subprocess.PIPE, stdout=subprocess.PIPE, start_new_session=True)
        assert inner.stdout is not None
        folder = inner.stdout.readline().strip() or sys.exit(inner.wait() or 1)
        cleanup.callback(shutil.rmtree, folder, ignore_errors=True)
        cleanup.callback(inner.communicate)
        print("\nOpen one of these links. Each works once, within 10 minutes. The certificate is self-signed, so the\n"
              "browser will warn you. The machine 'demo' is running: open its console, and migrate it.\n")
        for node in (1, 2, 3):
            print(f"  n{node}: {serve(folder, node, cleanup)}", flush=True)
        print(f"\nAnother link: {'sudo ' * ('SUDO_USER' in os.environ)}{daemon.ESSAIM} --socket {folder}/n1.sock "
              "web login\nCtrl-C stops the demonstration and deletes its files.", flush=True)
        inner.wait()


if __name__ == "__main__":
    run_cluster() if "--inside" in sys.argv else main()
