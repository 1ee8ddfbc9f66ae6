"""The dialogs of the web interface: how each one opens, and what the daily ones send."""
import os
import re
from pathlib import Path
from typing import Any

from backup_site import Vault
from case import case
from cluster import expect, wait_for
from everyday_site import disks, shown, values, xml
from host_hardware import CARD, make_hardware
from web_pages_browser import DESKTOP, PHONE, Browser
from web_site import Web
from web_views import BACKUP_MENU

ESCAPE = "\ue00c"
PAGES = {  # address: a text that appears with its last buttons
    "machines": "db", "machines/db": "Notes", "machines/db/hardware": "Network card",
    "machines/db/options": "Operating system", "nodes": "n2", "nodes/n2": "Uptime", "storage": "vms/spare",
    "storage/vms": "vms/spare", "backups": "monday", "jobs": "nightly", "drbd": "No node", "users": "monitor",
    "settings": "keep-sources", "networks": "dmz", "machines/db/backups": "monday", "commands": "kv put"}
OPENER = "button:enabled:is([aria-haspopup=dialog], .list-item)"
# The page Commands lists these although the cluster's state forbids them. They say so at once.
IMPOSSIBLE = {"node rejoin", "node moved"}
INSPECT = """const dialog = document.querySelector('dialog'), body = dialog?.querySelector('.dialog-body');
if (!dialog || /(Loading|[Cc]hecking)…/.test(dialog.textContent)) return null;
dialog.querySelectorAll('details:not(.help)').forEach((one) => one.open = true);
const texts = (selector) => [...dialog.querySelectorAll(selector)].map((one) => one.placeholder ?? one.textContent);
return {title: dialog.ariaLabel, labels: texts('.field > span'), errors: texts('[role=alert], small.bad'),
        warnings: texts('.note.warn'), hints: texts('.field small, .field input').join(' '),
        fits: body.scrollWidth <= body.clientWidth};"""
FAIL_STORAGES = """const usual = window.fetch;
window.fetch = (...all) => String(all[0]).endsWith('v1/storages') ? Promise.reject() : usual(...all);"""


def furnished(clusters: list[Any]) -> tuple[Vault, Browser]:
    v = Vault(clusters).add()
    for node in (1, 2):
        v.s.add_bridge(node, "lan0")
        v.s.run(node, "nsenter", "-t", str(v.s.h[node].holder.pid), "-n", "ip", "link", "set", "lan0", "up")
    v.s.add_bridge(1, "docker0")
    wait_for(lambda: len(v.c.essaim(1, "network", "list")["uplinks"].get("lan0", [])) == 2, "both hosts report lan0")
    v.run("network", "add", "dmz", "--on", "lan0", "--vlan", "20")
    return v, Browser(clusters, v.c.folder).log_in(Web(clusters, v.c, 1).link())


def faults_of_dialog(b: Browser) -> list[str]:
    seen = b.until(lambda: b.run(INSPECT), "the dialog is ready")
    faults = seen["errors"] + [f"two fields {label}" for label in seen["labels"] if seen["labels"].count(label) > 1]
    faults += re.findall(r"SIZE@|\dG@|FROM|HOST:|STORAGE/|[A-Z]=[A-Z]|may be incomplete.*", seen["hints"])
    faults += seen["warnings"] if seen["title"] not in IMPOSSIBLE else []
    b.shot("dialog-" + re.sub(r"\W+", "-", seen["title"]))
    b.resize(*PHONE)
    faults += [] if b.until(lambda: b.run(INSPECT), "it is ready")["fits"] else ["too wide for a phone"]
    b.resize(*DESKTOP)
    b.has("dialog header button").send_keys(ESCAPE)
    b.lacks("dialog")
    return [f"{seen['title']}: {fault}" for fault in faults]


def faults_of_page(b: Browser, is_tab: bool) -> list[str]:
    """Tries only the first row of a table. The tabs of a guest share the buttons above them."""
    skipped = ":not(tr + tr *)" + ":not(.page-head *)" * is_tab

    def find(selector: str) -> Any:
        return b.run("return [...document.querySelectorAll(arguments[0])]", f"main {selector}{skipped}")

    def click(selector: str, index: int) -> None:
        b.run("[...document.querySelectorAll(arguments[0])][arguments[1]].click()",
              f"main {selector}{skipped}", index)
    faults, menus, items = [], ".menu > button", f".menu-list {OPENER}"
    expect(find(OPENER) or find(menus), "the page has dialogs")
    for button in range(len(find(OPENER))):
        click(OPENER, button)
        faults += faults_of_dialog(b)
    for menu in range(len(find(menus))):
        click(menus, menu)
        for item in range(len(find(items))):
            click(items, item)
            faults += faults_of_dialog(b)
            click(menus, menu)
        click(menus, menu)
    return faults


@case("in the web interface every dialog opens without an error, has distinct labels and fits a phone", lasts=90,
      long=True)
def every_dialog(clusters: list[Any]) -> None:
    v, b = furnished(clusters)
    for line in ("vm create db --node n1 --disk 1M@vms --memory 16M --bridge lan0", "volume create vms/spare 1M",
                 "backup run db --label monday", "job add nightly --every 1d -- backup run --all --keep 7d",
                 "api-token create monitor --role viewer", "token create",
                 f"user add anna --role viewer --password-file {v.tools}/password"):
        v.run(*line.split())
    b.click("Create machine")
    faults = faults_of_dialog(b)
    for page, text in PAGES.items():
        b.go(page)
        b.until(lambda: text in (main := b.text("main")) and "Loading…" not in main, f"'{page}' shows '{text}'")
        faults += faults_of_page(b, page.startswith("machines/db/"))
    expect(not faults, "\n".join(faults))


def finish(b: Browser, button: str, title: str) -> None:
    if os.environ.get("ESSAIM_SHOTS"):
        b.resize(*PHONE)
        b.run("document.documentElement.dataset.theme = 'dark'")
        b.shot("filled-" + re.sub(r"\W+", "-", title))
        b.resize(*DESKTOP)
    # A dry run is refused, and repeated, while a host has not reported the previous change.
    b.until(lambda: not re.search("Checking…|Dry run:|would be refused", b.text("dialog")), "no dry run objects")
    b.submit(button)
    b.succeeds(title)


def creates(v: Vault, b: Browser) -> None:
    for name in ("by hand.iso", "second.iso", "by hand.img"):
        Path(v.s.h.shared, name).write_bytes(bytes(2048))
    for node in (1, 2):
        v.run("volume", "create", "local/data", f"{node}M", "--node", f"n{node}")
    b.click("Create machine")
    b.until(lambda: "(1 MiB on n1, 2 MiB on n2)" in b.has("[name=volume]").get_attribute("textContent"),
            "volumes of one name are told apart")
    b.has("[name=name]:focus")
    b.fill(name="db", memory="16", first_size="1", first_size_unit="M", first_storage="vms")
    b.click("Cloud image and cloud-init")
    b.fill(first_iso="vms/by hand.iso", image="vms/by hand.img")
    b.type(ESCAPE * 3)
    b.sees("Use a button", "n1 possible", "--disk 1M@vms", "--bridge lan0", "--memory 16M", within="dialog")
    finish(b, "Create", "Create machine")
    expect(f"{v.s.h.shared}/by hand.iso" in disks(v.s, "db"), "the ISO that was copied in is its CD")


def maps_imported_disk(v: Vault, b: Browser) -> None:
    disk, configuration = Path(v.s.h.shared, "outside.raw"), Path(v.s.h.shared, "7.conf")
    disk.write_bytes(bytes(1 << 20))
    configuration.write_text(f"name: imported\nmemory: 64\nscsi0: {disk},size=1M\n")
    b.go("machines")
    b.click("Import…")
    b.fill(file=str(configuration), storage_from=str(disk), storage="vms")
    b.sees("The dry run passed")
    b.click("Cancel")


def changes_hardware(v: Vault, b: Browser) -> None:
    def add(item: str, **fields: str) -> None:
        b.click("Add", ".card")
        b.click(item)
        b.fill(**fields)
    v.run("vm", "set", "db", "--iso", "vms/by hand.iso", "--iso", "vms/second.iso")
    b.go("machines/db/hardware")
    b.sees("by hand.iso", "second.iso")
    b.click("Change")
    b.fill(iso="")
    b.sees("--iso none --iso vms/second.iso")
    finish(b, "Save", "CD images of db")
    b.sees("CD drive sda empty", f"CD drive sdb {v.s.h.shared}/second.iso")
    b.click("Change")
    b.press(".row + .row [name=iso] option[value='']")
    b.until(lambda: b.text("dialog footer code") == "essaim vm set db --iso none", "both drives are emptied")
    finish(b, "Save", "CD images of db")
    b.click("Move")
    b.disabled("Move")
    b.click("Another")
    b.press(".row + .row [aria-label='Remove the row']")
    b.has("dialog header button").send_keys(ESCAPE)
    b.sees("Use a button", within="dialog")
    b.fill(storage="local")
    b.sees("--storage vda=local")
    finish(b, "Move", "Move disks of db to another storage")
    for fields in ({"first_bridge": "network:dmz"}, {"first_bridge": "lan0", "vlan": "30"}):
        add("Network card…", **fields)
        finish(b, "Add", "Add a network card to db")
    b.sees("network dmz, VLAN 20", "bridge lan0, VLAN 30")
    bridges = values(xml(v.s, "db"), "devices/interface/source", "bridge")
    expect(bridges == ["lan0", "v20--lan0", "v30--lan0"], bridges)

    b.driver.execute_cdp_cmd("Page.addScriptToEvaluateOnNewDocument", {"source": FAIL_STORAGES})
    b.driver.refresh()
    b.watch_toasts()
    add("New disk…", disk="2M")
    b.sees("The list may be incomplete")
    b.disabled("Add")
    b.fill_other(disk_storage="vms")
    finish(b, "Add", "Add a disk to db")
    b.sees("vms/db-disk2, 2 MiB")

    make_hardware(v.s)
    add("PCI device…")
    expect("eno1" in b.has(f"option[value='{CARD}']:disabled").text, "a device that the host needs says why")
    expect("1234:11e8" in b.has(f"option[value='{CARD}']").text, "a device without a name shows its model")
    b.click("About this command")
    b.sees("A device binds the guest to its host")
    b.click("Cancel")
    add("USB device…", usb="fffe:0001")
    finish(b, "Add", "USB device for db")
    b.sees("USB device fffe:0001")
    b.press("[title='essaim vm detach db fffe:0001']")
    finish(b, "Detach", "Detach fffe:0001 from db")
    expect(not shown(v.s, "db", "hardware")["hardware"].get("host_devices"), "it is detached")


def stored_job(v: Vault, name: str) -> Any:
    v.c.wait_caught_up(1)
    return v.c.essaim(1, "job", "show", name)


def schedules(v: Vault, b: Browser) -> None:
    def job() -> Any:
        return stored_job(v, "nightly")

    def choose(item: str) -> None:
        b.click("Actions for the job nightly")
        b.click(item)

    def backups_after_a_run() -> list[str]:
        choose("Run now…")
        finish(b, "Run", "Run nightly")
        return [one["id"] for one in v.c.essaim(1, "backup", "list")["backups"]]
    b.go("backups")
    b.click("Add schedule")
    b.fill(job_name="nightly")
    b.run("arguments[0].value = '2070-01-02T02:00'; arguments[0].dispatchEvent(new Event('input'))",
          b.has("[name=first]"))
    b.press("[name=days][value=sat]")
    finish(b, "Add", "Schedule backups")
    b.sees("all guests", "1d on sat", "2070-01-04 02:00", within="[aria-label=Schedules]")
    before, first = job(), backups_after_a_run()
    expect(before["arguments"] == {"all": "yes", "keep": "7d,4w,6m", "repository": "vault"}, before)
    choose("Edit…")
    b.disabled("Save")
    b.fill(scope="name", name="db", keep_="1", keep_d="", keep_w="0", keep_m="")
    finish(b, "Save", "Edit nightly")
    b.sees("nightly db", within="[aria-label=Schedules]")
    expect(job()["arguments"] == {"name": "db", "keep": "1", "repository": "vault"}, job())
    expect(job()["due"] == before["due"], "its time has not changed")
    second = backups_after_a_run()
    expect(len(first) == len(second) == 1 and first != second, "the edited job still owns its first backup")
    choose("Edit…")
    b.press("[name=days][value=sat]")
    expect(b.text("dialog footer code") == "essaim job set nightly --days all", "an unchanged command is not sent")
    finish(b, "Save", "Edit nightly")
    choose("Disable…")
    finish(b, "Disable", "Disable nightly")
    b.sees("1d disabled", within="[aria-label=Schedules]")
    b.shot("schedules")


def edit_new_job(v: Vault, b: Browser, name: str, line: str) -> None:
    v.run("job", "add", name, "--at", "2070-01-03T00:30+13:15", *line.split())
    b.go("jobs")
    b.run("document.dispatchEvent(new Event('visibilitychange'))")  # The lists are fetched at once.
    b.click(f"Actions for the job {name}")
    b.click("Edit…")


def saved_job(v: Vault, b: Browser, name: str) -> Any:
    finish(b, "Save", f"Edit {name}")
    return stored_job(v, name)


def edits_jobs(v: Vault, b: Browser) -> None:
    v.run(*"vm create web --node n1 --disk 1M@vms --memory 16M".split())
    edit_new_job(v, b, "move", "--days mon-fri -- vm migrate db web --tag shop --to n2 --limit-rate 1000000")
    fields = [b.has(f"[name={name}]").get_attribute("value") for name in ("more", "tag", "limit_rate_unit")]
    expect(fields == ["web", "shop", ""], fields)
    b.fill(limit_rate="2000000", limit_rate_unit="B")
    b.sees("-- vm migrate db web --tag shop --to n2 --limit-rate 2000000B")
    b.fill(name="", more="", tag="")
    b.sees("Choose the guests.")
    b.fill(name="web")
    b.press("[name=days][value=thu]")
    b.sees("The weekdays count in UTC+13:15")
    job = saved_job(v, b, "move")
    expect(job["days"] == "mon,tue,wed,fri" and job["due"].startswith("2070-01-02T11:15"), f"its Friday stays: {job}")
    expect(job["arguments"] == {"name": "web", "to": "n2", "limit_rate": "2000000B"}, job)

    edit_new_job(v, b, "part", "-- backup run db --exclude vdb --keep 1")
    b.fill(label="daily")
    v.run(*"job set part -- backup run db --exclude vdb --keep 30".split())
    b.sees("The dry run passed", "--exclude vdb")
    b.click("Save")
    b.sees("Nothing was saved")
    b.click("Cancel")
    b.sees("keep=30")
    b.click("Actions for the job part")
    b.click("Edit…")
    b.fill(scope="all")
    job = saved_job(v, b, "part")
    expect(job["arguments"] == {"all": "yes", "keep": "30"}, f"no exclusion and no repository: {job}")


def rename(v: Vault, old: str, new: str) -> None:
    v.run("vm", "rename", old, new)
    for node in v.c:
        v.s.h.become(node.index, old, {})


def follows_names(v: Vault, b: Browser) -> None:
    b.go("machines/db/hardware")
    b.press("[title='essaim vm detach db vda']")
    b.sees("The dry run passed")
    rename(v, "db", "old")
    rename(v, "web", "db")
    b.sees("Another guest is now called db")
    b.disabled("Detach")
    b.go("backups")
    b.click(f"Actions for the backup {v.listed()[0]['id']}")  # The cached list may have the deleted one.
    b.click("Restore…")
    b.sees("Restore old", "The dry run passed", "Type old", within="dialog")
    rename(v, "db", "old-restored")
    b.go("machines/old/backups")
    b.sees("old-restored", within=".sidebar")  # The task bar has the name before the list of guests does.
    b.sees("Earlier states")
    b.press(BACKUP_MENU)
    b.click("Restore a copy…")
    b.sees("--as old-restored2", "The dry run passed")
    b.lacks("[name=confirm]")
    b.click("Cancel")


def shows_failed_run(v: Vault, b: Browser) -> None:
    v.folder.rename(f"{v.folder}.away")
    v.run("job", "run", "nightly")
    b.go("backups")
    b.sees("nightly last run failed", "not readable from this node")
    b.shot("failed-schedule")
    job = v.c.essaim(1, "job", "show", "nightly")
    expect(f"{job['last']} {job['last_state']}" in v.run("job", "list"), "the command line shows it too")


@case("in the web interface daily forms offer what exists, keep their input, and edit a backup schedule", lasts=80,
      long=True)
def daily_forms(clusters: list[Any]) -> None:
    v, b = furnished(clusters)
    creates(v, b)
    maps_imported_disk(v, b)
    changes_hardware(v, b)
    schedules(v, b)
    edits_jobs(v, b)
    follows_names(v, b)
    shows_failed_run(v, b)
