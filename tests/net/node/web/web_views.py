"""The pages that show what the hosts and repositories really have, in Chromium."""
import json
import os
import signal
import subprocess
import tarfile
import tempfile
from pathlib import Path
from typing import Any

import daemon
import guest_disks
from api_routes import Calls
from backup_files import Site
from case import case
from cluster import expect, wait_for
from everyday_site import disks
from migration_site import FOLDER
from vms import child_of, die
from web_pages_browser import DESKTOP, PHONE, Browser
from web_site import Client, Web

ISO = "iso/Win 11 <b>é & more.ISO"
ODD = "a+b &c#é.bin"
BACKUP_MENU = "[aria-label=Backups] .menu > button"
STATE_MENU = "[aria-label='Earlier states'] .menu > button"
# The next download ends before its last line.
CUT_DOWNLOAD = """const usual = window.fetch;
window.fetch = async (...all) => {
    if (!String(all[0]).includes("/extract")) return usual(...all);
    window.fetch = usual;
    return new Response((await (await usual(...all)).text()).replace(/[^\\n]*\\n$/, ""));
};"""


def fits(b: Browser, name: str) -> None:
    b.shot(name)
    b.resize(*PHONE)
    b.shot(f"{name}-phone")
    expect(b.run("const main = document.querySelector('main'); return main.scrollWidth <= main.clientWidth"),
           f"{name} fits a phone")
    b.resize(*DESKTOP)


def files_by_hand(v: Site, b: Browser, call: Calls) -> None:
    v.s.file(1, f"{FOLDER}/iso").mkdir()
    v.s.file(1, f"{FOLDER}/{ISO}").write_bytes(bytes(4096))
    v.s.file(2, f"{FOLDER}/second.qcow2").touch()
    v.run("volume", "create", "local/data", "1M", "--node", "n1")
    expect([row["node"] for row in call(2, "GET /v1/storages/vms/files")["nodes"]] == ["n2"], "one lists a shared one")
    call.fails(404, "storage_not_found", 3, "GET /v1/storages/etc/files")
    said = v.run("storage", "files", "local", "--node", "n2")
    expect("second.qcow2 n2" in said and "root.img" not in said, said)
    v.fails("storage", "files", "local", "--node", "n3", says="not a storage of 'n3'")
    b.go("storage/local")
    b.sees(f"{ISO} n1 4 KiB", "second.qcow2 n2", "root.img n1 8 MiB", "local/data")
    expect("data.raw" not in b.text(), "a volume is listed once")
    b.click("Insert…")
    b.fill(name="web")
    b.sees("The dry run passed")
    b.shot("insert")
    b.submit("Insert")
    b.succeeds(f"Insert {ISO}")
    b.sees("4 KiB 4 KiB web")
    expect(ISO in v.s.h[1].virsh("domblklist", "web").stdout, "libvirt has the CD")


def download(v: Site, b: Browser, data: bytes) -> None:
    b.driver.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(v.out)})
    b.press(BACKUP_MENU)
    b.click("Browse files…")
    b.click("vda")
    b.click("Download etc")
    b.sees("Downloaded /vda/etc")
    b.click("etc")
    b.run(CUT_DOWNLOAD)
    b.click("Download fstab")
    b.sees("Nothing was saved", "essaim backup extract web /vda/etc/fstab")
    b.click(f"Download {ODD}")
    wait_for(lambda: sorted(os.listdir(v.out)) == [ODD, "etc.tar"], "only the whole downloads are saved")
    fits(b, "backup-files")
    expect((v.out / ODD).read_bytes() == data, "the file has its bytes")
    with tarfile.open(v.out / "etc.tar") as tar:
        expect("etc/fstab" in tar.getnames(), tar.getnames())
    b.click("Close", "dialog footer")


def restore_and_revert(v: Site, b: Browser) -> None:
    def disk() -> Any:
        return v.s.file(1, disks(v.s, "web")[0])
    saved = disk().read_bytes()
    disk().write_bytes(later := b"later" + saved[5:])
    b.click("More")
    b.disabled("Revert to a kept state…", "No earlier state")
    b.press("h1")
    b.press(BACKUP_MENU)
    b.click("Restore a copy…")
    b.fill(**{"as": ""})
    b.sees("--as web-restored")
    b.click("Cancel")
    for menu, verb, wanted in ((BACKUP_MENU, "Restore", saved), (STATE_MENU, "Revert", later)):
        b.press(menu)
        b.click(f"{verb}…")
        b.fill(confirm="web")
        b.sees("The dry run passed")
        b.shot(f"guest-{verb.lower()}")
        b.submit(verb)
        b.succeeds(f"{verb} web")
        wait_for(lambda: disk().exists() and disk().read_bytes() == wanted, f"{verb} brings its data")
    fits(b, "guest-backups")
    b.click("More")
    b.click("Revert to a kept state…")
    b.click("Cancel")


def snapshot_and_template(v: Site, b: Browser) -> None:
    disk = v.s.file(1, disks(v.s, "web")[0])
    saved = disk.read_bytes()
    b.go("machines/web/snapshots")
    b.click("Take snapshot")
    b.fill(snapshot="good")
    b.submit("Take snapshot")
    b.succeeds("Take a snapshot of web")
    disk.write_bytes(bytes(len(saved)))
    b.sees("good under 1 min")
    fits(b, "guest-snapshots")
    for verb, title, fields in (("Revert", "Revert web", {"confirm": "web"}), ("Clone", "Clone web", {"new": "gold"}),
                                ("Delete", "Delete the snapshot good", {"confirm": "web"})):
        b.click("Actions for the snapshot good")
        b.click(f"{verb}…")
        b.fill(**fields)
        b.submit(verb)
        b.succeeds(title)
    b.sees("None. A snapshot keeps")
    v.run("vm", "set", "gold", "--template", "yes")
    b.go("machines")
    b.click("Create machine")
    b.fill(name="shop", from_template="gold")
    b.sees("essaim vm clone gold shop")
    b.submit("Clone")
    b.succeeds("Clone gold")
    expect(disk.read_bytes() == v.s.file(1, disks(v.s, "shop")[0]).read_bytes() == saved, "both have the snapshot")


def failed_operation(v: Site, b: Browser, call: Calls) -> None:
    """The checksum is wrong, which shows only after the volume was written."""
    code, said = v.attempt("volume", "upload", v.work / "root.img", "local/bad", "--node", "n2", "--sha256", "0" * 64)
    expect(code == 1, said)
    v.sync()
    number = [entry for entry in v.c.essaim(1, "audit") if entry["verb"] == "upload"][-1]["operation"]
    steps = [(step["node"], step["event"]) for step in call(1, f"GET /v1/operations/{number}/steps")["steps"]]
    expect(steps.index(("n2", "done")) < steps.index(("n2", "failed")) < steps.index(("n2", "undoing")), steps)
    expect("n2 failed" in v.run("op", "steps", number), "the command line shows them too")
    b.go(f"operations/{number}")
    b.has(".page-head .state.bad")
    b.sees("n2 done", "n2 failed", "n2 rollback", within="[aria-label=Steps]")
    fits(b, "failed-operation")


def hosts(b: Browser, call: Calls) -> None:
    for node in call(3, "GET /v1/usage")["nodes"]:
        latest, = node["samples"]
        expect(0 < latest["cpu_percent"] <= 100 and latest["memory_bytes"] > 1 << 20 and latest["load"] >= 0, node)
    wait_for(lambda: call(1, "GET /v1/usage?name=n3")["nodes"][0]["samples"][-1]["network_in_bps"],
             "the cluster's own traffic is counted", 90, 1)
    b.go("nodes/n2")
    b.until(lambda: b.run("return document.querySelectorAll('.graph:has(.line)').length") == 4, "four graphs")
    fits(b, "host-graphs")
    b.click("Devices")
    b.sees(*[row["value"] for row in call(1, "GET /v1/members/n2/devices")["devices"][:3]] or ["has no devices"])
    fits(b, "host-devices")


def networks(b: Browser, call: Calls) -> None:
    call.eventually(1, "POST /v1/networks", {"name": "dmz", "on": "br0", "vlan": 20, "dry_run": True})
    b.go("networks")
    b.click("Add network")
    b.fill(name="dmz", on="br0", vlan="20")
    b.submit("Add")
    b.succeeds("Add network")
    b.sees("dmz 20 br0 no usable uplink on n2")
    fits(b, "networks")
    b.click("Remove…")
    b.fill(confirm="dmz")
    b.submit("Remove")
    b.sees("There is no network")


def as_operator(b: Browser, web: Web) -> None:
    """The findings are prepared, because the real ones depend on the machine that runs the test."""
    b.can({"GET /v1/findings": {"silent": [], "findings": [
        {"code": "STORAGE_FULL", "severity": "warning", "about": node, "where": [node], "detail": name, "why": "",
         "what": f"{name} is full on {node}", "command": f"df   # on {node}", "since": "2026-01-01T00:00:00Z"}
        for node, name in (("n1", "local"), ("n2", "local"), ("n3", "local"), ("n1", "vms"))]}})
    b.open("about:blank")
    b.log_in(web.link("--role", "operator"))
    b.sees("2 warnings", "local is full on n1", "vms is full on n1")
    expect("on n3" not in b.text(".findings"), "the same finding is one line")
    b.click("The same for n2, n3")
    b.sees("# on n3")
    b.go("storage/local")
    b.sees("Other files in local are not listed. This needs the role admin.")
    b.go("nodes/n1/devices")
    b.sees("Devices This needs the role admin")
    b.go("machines/web/backups")
    b.press(BACKUP_MENU)
    for name in ("Browse files…", "Restore…", "Delete…"):
        b.disabled(name, "role admin")
    Client(web).follow_link("--role", "operator")("GET /v1/backups/extract?name=web&path=/etc/fstab", status=403)


def silent_host(v: Site, b: Browser, call: Calls) -> None:
    os.kill(child_of(v.c[2].process.pid), signal.SIGSTOP)
    for route in ("storages/local/files", "usage"):
        first, second = call(1, f"GET /v1/{route}")["nodes"][:2]
        expect(first["node"] == "n1" and set(second) == {"node", "unknown"}, second)
    call.fails(503, "node_unreachable", 1, "GET /v1/members/n2/devices?timeout_ms=500")
    status = call.send(1, "POST /v1/vms",
                       {"name": "new", "node": "n2", "disk": ["1M@vms"], "dry_run": True, "timeout_ms": 500})[0]
    expect(status in (422, 503), f"a dry run is refused, and has no unknown outcome: {status}")
    die(v.s.h, 2)
    b.go("nodes/n2/devices")
    b.sees("'n2' does not answer")
    b.go("storage")
    b.sees("The files on n2 are unknown", ISO, "kept for web")
    b.go("storage/local")
    b.sees("Remarks", "The files on n2 are unknown")
    fits(b, "storage-files")


@case("in the web interface hosts show their files, usage and steps, and a guest its backups", lasts=70, long=True)
def views(clusters: list[Any]) -> None:
    v, data = Site(clusters), os.urandom(700_001)
    v.s.run(1, "nsenter", "-t", str(v.s.h[1].holder.pid), "-n", *"ip link add br0 up type bridge".split())
    v.guest(guest_disks.ext4(v.work / "root.img", 8, v.tree("root", {"etc/fstab": b"none\n", f"etc/{ODD}": data})))
    web, call = Web(clusters, v.c, 1), Calls(v.c)
    b = Browser(clusters, v.c.folder).log_in(web.link())
    files_by_hand(v, b, call)
    b.go("machines/web/backups")
    b.click("Back up…")
    b.submit("Back up")
    b.succeeds("Back up web")
    download(v, b, data)
    restore_and_revert(v, b)
    snapshot_and_template(v, b)
    failed_operation(v, b, call)
    networks(b, call)
    hosts(b, call)
    as_operator(b, web)
    b.open("about:blank")
    b.log_in(web.link())
    silent_host(v, b, call)
    call.check("host views")


@case("storage files: links, odd names, deep and large folders", lasts=2)
def contents(clusters: list[Any]) -> None:
    def listed() -> tuple[set[str], bool]:
        said = subprocess.check_output([Path(daemon.BUILD, "node/hand/essaim-files"), "contents", top])
        expect(len(said) < 512 << 10, "the answer fits a tunnel")
        return {file["name"] for file in json.loads(said)["files"]}, json.loads(said)["complete"]

    with tempfile.TemporaryDirectory() as folder:
        top, names = Path(folder).resolve(), {"line\nbreak", "n" * 255, "folder.iso/b/c/deep"}
        (top / "folder.iso/b/c").mkdir(parents=True)
        for name in (*names, ".hidden"):
            (top / name).touch()
        for name, target in (("linked", ".hidden"), ("loop", "."), ("dangling", "gone")):
            (top / name).symlink_to(target)
        os.mkfifo(top / "pipe")
        names.add("linked")
        expect(listed() == (names, True), listed())
        for name in ("folder.iso/b/c/d", os.fsdecode(b"latin1-\xe9")):
            (top / name).mkdir()
            expect(listed() == (names, False), f"it admits to leaving out {name!r}")
            (top / name).rmdir()
        for padding in ("", "\x01" * 200):
            for number in range(2000):
                (top / f"folder.iso/{number}{padding}").touch()
            found, complete = listed()
            expect(len(found) <= 2000 and not complete and "linked" in found, "the top is listed first")
