"""A move that has asked its guest to shut down meets a cancel or a second fault. The guest must run again."""
import os
from typing import Any

import everyday_site
from backup_containers import repository
from case import case
from cluster import expect, wait_for
from container_site import LOCAL, Site, site
from container_template import INITTAB, busybox
from containers_faults import begin, crash, fails
from containers_tracking import GATE

MOVE = ("ct", "migrate", "web", "--to", "n2")


def slow_container(s: Site) -> None:
    template = busybox(("ballast", os.urandom(4 << 20)), ("etc/gate", GATE.encode()),
                       ("etc/inittab", f"{INITTAB}::shutdown:/bin/sh /etc/gate\n".encode()))
    s.create("web", s.template("tiny.tar.gz", template), disk="32M@local")
    s.start("web")


def is_stopping(s: Site) -> None:
    wait_for(lambda: s.execute("web", "test", "-e", "/tmp/stopping").returncode == 0, "it is shutting down", 120)


def let_go(s: Site) -> None:
    s.execute("web", "rm", "/tmp/stopping")


def cancel(s: Site, *words: str) -> None:
    number = begin(s, *words)
    is_stopping(s)
    s.c.essaim(3, "op", "cancel", number, check=False)
    expect("cancelled" in fails(s, number), "the operation ends although the guest is still shutting down")


@case("containers: one that is still shutting down when its move or backup is cancelled boots again", lasts=60)
def cancelled(clusters: list[Any]) -> None:
    with site(clusters) as s:
        repository(s).add()
        slow_container(s)
        for boots, words in enumerate((MOVE, ("backup", "run", "web", "--stop")), 2):
            cancel(s, *words)
            let_go(s)
            s.has_booted("web", 1, boots)
        cancel(s, "backup", "run", "web", "--stop")
        number = begin(s, "ct", "shutdown", "web")
        wait_for(lambda: not list(s.hosts[1].file("/run/essaim-lxc").glob("*.again")), "a later shutdown wins")
        let_go(s)
        s.run("op", "wait", number)
        s.start("web", boots=4)
        cancel(s, *MOVE)
        s.run("ct", "stop", "web")
        s.is_clean()


@case("containers: one returns to its source if the target dies in its downtime, and moves if it goes off early",
      lasts=120)
def target_dies(clusters: list[Any]) -> None:
    with site(clusters) as s:
        slow_container(s)
        for boots, cancels in enumerate((True, False), 2):
            number = begin(s, *MOVE)
            is_stopping(s)
            crash(s.hosts[2])
            let_go(s)
            if cancels:
                wait_for(lambda: s.seen("web", 1).get("n1") == "off", "it is off")
                s.c.essaim(3, "op", "cancel", number, check=False)
            wait_for(lambda: s.execute("web", "cat", "/boots").stdout == b"boot\n" * boots, "it runs again", 150)
            s.c[2].start()
            fails(s, number)
            expect(not list(s.hosts[2].file(LOCAL).glob(".*.copy")), "the target has removed its copy")
            s.has_booted("web", 1, boots)
            s.c.wait_out_quarantine()
            wait_for(lambda: all(s.is_ready(node) for node in s.c), "the target is ready")
        number = begin(s, *MOVE, "--limit-rate", "500K")
        wait_for(lambda: list(s.hosts[2].file(LOCAL).glob(".*.copy")), "the first copy has begun")
        written = s.sh("web", "head -c 12000000 /dev/urandom >/new; sync; sha256sum /new")
        s.execute("web", "poweroff", "-f")
        expect("is not started" in s.run("op", "wait", number), "the result says that it went off")
        s.becomes("web", {"n2": "off"})
        s.start("web", 2, 4)
        expect(s.sh("web", "sha256sum /new") == written, "its last writes have arrived")


@case("migration: a cancel starts a machine that goes off just afterwards, or warns that it may", lasts=60)
def machine(clusters: list[Any]) -> None:
    s = everyday_site.site(clusters)
    everyday_site.run(s, "vm", "define", s.h.definition("deaf", obeys=False), "--node", "n1")
    everyday_site.run(s, "vm", "start", "deaf")
    for obeys in (True, False):
        number = everyday_site.result_of(s, "vm", "migrate", "deaf", "--to", "n2", "--offline", "--detach")["operation"]
        wait_for(lambda: f"essaim op cancel {number}; essaim vm stop deaf" in
                 s.c.essaim(1, "op", "show", number).get("waits", ""), "it says how to end the wait")
        s.c.essaim(3, "op", "cancel", number)
        if obeys:
            s.h[1].virsh("destroy", "deaf")
        code, said = s.outcome(number)
        expect(code == 1 and ("may still do so" in " ".join(said.split())) != obeys, said)
        expect(s.h[1].running() == {"deaf"}, "it runs on its source")
        s.h.become(3, "deaf", {"n1": "running"})
