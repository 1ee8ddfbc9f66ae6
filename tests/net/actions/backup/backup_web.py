"""Backups in the web interface."""
import os
from typing import Any

from backup_site import MIB, Vault
from case import case
from cluster import expect
from everyday_site import disks
from web_pages_browser import Browser
from web_site import Web

ROW_MENU = ".card:last-child .menu > button"
HOLD_PASSWORD = """const usual = window.fetch, held = new Promise((resolve) => window.release = resolve);
window.fetch = (...all) => String(all[0]).includes("/password") ? held.then(() => usual(...all)) : usual(...all);"""


@case("backup: the browser adds a repository, backs up, restores a copy and in place", lasts=60, long=True)
def in_the_browser(clusters: list[Any]) -> None:
    v = Vault(clusters)
    s, data = v.s, os.urandom(MIB)
    v.run("vm", "create", "db", "--node", "n1", "--disk", "1M@local", "--memory", "16M")
    s.file(1, disks(s, "db")[0]).write_bytes(data)
    b = Browser(clusters, s.c.folder).log_in(Web(clusters, s.c, 1).link())
    b.go("backups")
    b.click("Add repository")
    b.fill(name="vault", location=str(v.folder))
    b.click("Add", "dialog footer")
    b.sees("Keep the password outside", within="dialog")
    b.click("Close", "dialog")
    b.sees("never")
    for waits in (False, True):
        b.press("[aria-label='Actions for vault']")
        b.click("Password…")
        b.run(HOLD_PASSWORD)
        b.click("Show", "dialog footer")
        b.sees("goes on if you close", within="dialog")
        if not waits:
            b.click("Close", "dialog footer")
        b.run("release()")
        b.sees(v.run("repository", "password", "vault") if waits else "Password of vault: done")
        if not waits:
            b.click("Show the answer")
            b.type("\ue00c")  # Escape
            b.sees(v.run("repository", "password", "vault"), within="dialog")
            b.click("Done")
    b.click("Close", "dialog")
    b.click("Back up…")
    b.fill(label="monday")
    b.submit("Run")
    b.succeeds("Back up db")
    b.sees("monday", "ago")
    b.shot("backups-listed")

    s.file(1, disks(s, "db")[0]).write_bytes(bytes(MIB))
    for name, fields in (("copy", {"as": "copy"}), ("db", {"confirm": "db"})):
        b.press(ROW_MENU)
        b.click("Restore…")
        b.fill(**fields)
        b.shot(f"backups-restore-{name}")
        b.submit("Restore")
        b.succeeds("Restore db")
        expect(s.file(1, disks(s, name)[0]).read_bytes() == data, f"{name} has the data")
