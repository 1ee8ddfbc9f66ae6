"""`node ok-to-stop` on real daemons. A stall can turn any answer into a no, so a yes or a reason is waited for."""
import contextlib
import json
import os
import subprocess
from pathlib import Path
from typing import Any, Iterator

import daemon
import release
from api_routes import Calls
from case import case
from cluster import Cluster, expect, new, wait_for
from hosts import Hosts
from scripts import ENVIRONMENT, EXAMPLES, lines, start
from storage import StalledSync
from web_pages_browser import Browser
from web_site import Web


def allows(c: Cluster, viewer: int, name: str) -> None:
    answer = c.essaim(viewer, "node", "ok-to-stop", name, "--wait", "--timeout", "60s", timeout=90)
    expect(answer == {"node": name, "ok": True, "reasons": []}, answer)


def refuses(c: Cluster, viewer: int, name: str, why: str, at_once: bool = True) -> None:
    """Waits for that reason. With `at_once`, no answer before it may be a yes."""
    def says_why() -> bool:
        done = c.essaim(viewer, "node", "ok-to-stop", name, check=False)
        expect(done.returncode != 0 or not at_once, f"{name} must not be stopped: {why}")
        return any(why in reason["why"] for reason in json.loads(done.stdout).get("reasons", []))
    wait_for(says_why, f"the reason '{why}'", step=0.3)


@contextlib.contextmanager
def hanging_witness(c: Cluster, disk: StalledSync) -> Iterator[None]:
    """A write from before the freeze may be overdue too, and still end. So the failure must last."""
    seen: list[bool] = []

    def hangs() -> bool:
        c.essaim(1, "kv", "put", "a", "b", check=False)
        seen.append(bool(c[3].status().get("disk_failed")))
        return seen[-3:] == [True] * 3
    disk.freeze()
    try:
        wait_for(hangs, "a write hangs on n3", step=1)
        yield
    finally:
        disk.thaw()


@case("ok-to-stop: a voter that has just died or cannot write does not count, and a wait ends on its return", lasts=25)
def voters(clusters: list[Any]) -> None:
    c = new(clusters, 3).start().form(witnesses=(3,))
    allows(c, 3, "n1")
    allows(c, 1, "n3")
    call = Calls(c)
    call.eventually(2, "GET /v1/members/n1/ok-to-stop")
    call.check("ok to stop")
    c.refused(1, "node", "ok-to-stop", "n9", "--wait", says=["no member is called 'n9'"])

    c[3].kill()
    refuses(c, 1, "n2", "'n3' does not answer")
    expect(c.essaim(1, "node", "ok-to-stop", "n2", "--wait", "--timeout", "1s", check=False).returncode, "it gives up")
    with Path(c.folder, "progress").open("w") as progress:
        waiting = start(c, 1, "essaim", "node", "ok-to-stop", "n2", "--wait", stdout=progress, stderr=progress)
    wait_for(lambda: "'n3' does not answer" in "".join(lines(c, "progress")), "the wait says why")
    disk = StalledSync(c[3])
    c[3].start(disk.environment)
    expect(waiting.wait(90) == 0 and c[3].ask("status")["quarantine_ms"] == 0, "the wait ends after the quarantine")

    with hanging_witness(c, disk):
        refuses(c, 1, "n2", "'n3' cannot vote")
    c[2].kill()
    c[3].kill()
    refuses(c, 1, "n1", "there is no master")


@case("ok-to-stop: a guest from virsh and a silent libvirt say no, also on the Nodes page", lasts=25)
def guests(clusters: list[Any]) -> None:
    h = Hosts(clusters, 3, 1)
    for name in h[1].running():
        h[1].virsh("destroy", name)
    allows(h.c, 2, "n1")
    h[1].virsh("create", h.definition("own"))
    refuses(h.c, 2, "n1", "the unmanaged machine 'own' is running")

    b = Browser(clusters, h.c.folder).log_in(Web(clusters, h.c, 2).link())
    b.go("nodes")
    b.sees("no: guests", within="[title='Can n1 be stopped?']")
    b.sees("yes", within="[title='Can n3 be stopped?']")
    b.shot("ok-to-stop")
    b.press("[title='Can n1 be stopped?']")
    b.sees("essaim vm adopt own", within="dialog")
    b.shot("ok-to-stop-reasons")

    h[1].virsh("destroy", "own")
    allows(h.c, 2, "n1")
    h[1].stop_libvirt()
    refuses(h.c, 2, "n1", "its libvirt does not answer", at_once=False)


@case("ok-to-stop: the rolling reboot upgrades from 0.2.0, and waits for a witness that cannot vote", long=True)
def upgrade(clusters: list[Any]) -> None:
    c = new(clusters, 3)
    old_daemon, old_client = release.previous(6)
    Path(c.folder, "old.conf").write_text("[storage]\nobserve = no\n")
    for i in (1, 2):
        c[i].essaimd, c[i].more = old_daemon, ["--config", f"{c.folder}/old.conf"]
    disk = StalledSync(c[3])
    c[3].start(disk.environment)
    c.start(1, 2).form(witnesses=(3,))

    def script(i: int, *words: str) -> "subprocess.Popen[str]":
        path = f"{os.path.dirname(old_client)}:" * (c[i].essaimd == old_daemon) + ENVIRONMENT["PATH"]
        with open(c[i].log, "a") as log:
            return start(c, i, "env", f"PATH={path}", EXAMPLES / "rolling-reboot", *words, stdout=log, stderr=log)

    def reboot(i: int, begun: "subprocess.Popen[str]") -> None:
        expect(begun.wait(90) == 0, f"n{i} may reboot")
        c[i].terminate()
        c[i].essaimd, c[i].more = daemon.ESSAIMD, []
        c[i].start()
        expect(script(i, "finish").wait(90) == 0, f"n{i} finishes")

    reboot(1, script(1, "begin", "true"))
    allows(c, 1, "n1")
    c[2].kill()
    c[2].start()
    allows(c, 1, "n1")
    expect(c[2].ask("status")["quarantine_ms"] == 0, "an old voter counts only after its quarantine")
    with hanging_witness(c, disk):
        first = script(1, "begin", "true")
        wait_for(lambda: first.poll() is not None or "'n3' cannot vote" in c[1].tail(1000), "n1 says why it waits")
        expect(first.poll() is None, "n1 waits")
    reboot(1, first)
    reboot(3, script(3, "begin", "true"))
