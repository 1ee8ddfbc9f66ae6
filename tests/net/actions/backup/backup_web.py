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


@case("backup: the browser adds a repository, backs up, restores a copy and in place", lasts=60)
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
    b.sees("shown only now", within="dialog")
    b.click("Close", "dialog")
    b.sees("never")
    b.click("Back up…")
    b.fill(label="monday")
    b.submit("Run")
    b.succeeds("Back up db")
    b.sees("monday", "ago")
    b.shot("backups-listed")

    s.file(1, disks(s, "db")[0]).write_bytes(bytes(MIB))
    for name, fields in (("copy", {"as": "copy"}), ("db", {})):
        b.press(ROW_MENU)
        b.click("Restore…")
        b.fill(**fields, **{"confirm": "db"})
        b.shot(f"backups-restore-{name}")
        b.submit("Restore")
        b.succeeds("Restore db")
        expect(s.file(1, disks(s, name)[0]).read_bytes() == data, f"{name} has the data")
