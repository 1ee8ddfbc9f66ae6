"""Every page of the web interface in Chromium, on hosts with libvirt's test driver."""
import shlex
from pathlib import Path
from typing import Any

import web_pages_answers
from api import check_schemas
from case import case
from cluster import expect, wait_for
from hosts import Hosts
from vm_needs import share
from vms import die
from web_pages_browser import DESKTOP, PHONE, Browser
from web_site import Web

MARKUP = "<img src=x id=planted><b id=planted>it's"
PASSWORD = "correct horse"
ENTER = "\ue007"
PAGES = {  # address: what only that page shows
    "": "Nodes reachable", "machines": "CPU use", "machines/web": "Notes", "machines/web/hardware": "Disk vda",
    "machines/web/options": "Boot order", "machines/web/history": "vm define", "nodes": "Root disk",
    "nodes/n1": "Uptime", "storage": "Storages on each node", "storage/vms": "Remarks", "drbd": "No node has a DRBD",
    "operations": "Finished", "operations/1": "Requested", "jobs": "There are no jobs", "audit": "storage add",
    "backups": "There is no repository",
    "users": "API tokens", "settings": "keep-sources", "commands": "kv put", "nothing": "No such page"}


def small_cluster(clusters: list[Any]) -> Hosts:
    """web and db run on n1, and mail is off on n2. Only web has the tag shop."""
    h = Hosts(clusters, 3, 2)
    wait_for(lambda: all(node.status().get("level", 0) >= 6 for node in h.c), "the level is 6")
    share(h, "vms", h.shared)
    for name, node in (("web", "n1"), ("db", "n1"), ("mail", "n2")):
        essaim(h, "vm", "define", h.definition(name), "--node", node)
    essaim(h, "vm", "set", "web", "--tags", "shop")
    essaim(h, "vm", "start", "web", "db")
    return h


def essaim(h: Hosts, *words: str) -> None:
    h.c.essaim(1, *words, "--timeout", "50s", as_json=False, timeout=70)


def enter(clusters: list[Any], h: Hosts) -> tuple[Browser, Web]:
    web = Web(clusters, h.c, 3)
    return Browser(clusters, h.c.folder).log_in(web.link()), web


def visit_every_page(b: Browser, suffix: str = "") -> None:
    for page, text in PAGES.items():
        b.go(page)
        b.until(lambda: text in b.run("return document.querySelector('main').textContent") and
                "Loading…" not in b.text("main"), f"the page '{page}' shows '{text}'")
        b.shot((page.replace("/", "-") or "overview") + suffix)
        expect(b.run("return !document.getElementById('planted')"), f"markup stays text on '{page}'")
        expect(b.run("const main = document.querySelector('main'); return main.scrollWidth <= innerWidth && "
                     "main.scrollWidth <= main.clientWidth"), f"the page '{page}' fits the window")


def log_in(b: Browser, user: str, password: str = PASSWORD) -> None:
    b.fill(user=user, password=password + ENTER)


def log_out(b: Browser) -> None:
    b.press(".top-bar .menu > button")
    b.click("Log out")
    b.has(".login")


def add_user(b: Browser, name: str, **fields: str) -> None:
    b.click("Add user")
    b.fill(name=name, password=PASSWORD, **fields)
    expect(PASSWORD not in b.text(), "the command line has no password")
    b.submit("Add")
    b.sees(name, within="table")


@case("in the web interface every page fits a phone, markup stays text, and buttons follow the role", lasts=40)
def tour(clusters: list[Any]) -> None:
    h = small_cluster(clusters)
    essaim(h, "vm", "set", "web", "--description", MARKUP)
    essaim(h, "node", "set", "n1", "--tag", "note=<b/id=planted>")
    essaim(h, "kv", "put", "<b/id=planted>", MARKUP)  # for the audit log
    h[2].virsh("define", foreign_machine(h))
    b, web = enter(clusters, h)
    b.go("machines/web")
    b.sees(MARKUP)
    b.go("machines")
    b.sees("<b id=planted>", "unmanaged")
    b.go("machines/mail/hardware")
    b.click("Add", ".card")
    b.click("CD drive…")
    b.fill_other(iso="/<b id=planted>")  # The host's essaim-virt repeats the path in its error.
    b.sees("<b id=planted>", within="dialog [role=alert]")
    b.click("Cancel")
    visit_every_page(b)
    b.resize(*PHONE)
    b.click("link of root")
    b.click("Dark theme")
    visit_every_page(b, "-phone")
    b.resize(*DESKTOP)
    outside = b.run("return performance.getEntriesByType('resource').map((one) => one.name)")
    expect(all(name.startswith(web.origin) for name in outside), f"the page asks only its server: {outside}")
    expect(not any("vnc-" in name or "serial-" in name for name in outside), "consoles load on demand")

    b.go("users")
    add_user(b, "shopkeeper", role="operator", tag="shop")
    log_out(b)
    b.shot("login")
    log_in(b, "shopkeeper", "wrong password")
    b.has(".login [role=alert]")
    log_in(b, "shopkeeper")
    b.watch_toasts()
    b.disabled("Create machine", "role admin")
    b.go("machines/db")
    b.disabled("Shut down", "tag shop")
    b.go("machines/web")
    b.click("Power")
    b.click("Stop")
    b.sees("essaim vm stop web")
    b.submit("Stop")
    b.succeeds("Stop web")
    b.sees("off on n1", within=".page-head")
    expect(any(entry["verb"] == "stop" and "shopkeeper" in entry["who"] for entry in h.c.essaim(3, "audit")),
           "the audit log names the user")
    essaim(h, "user", "remove", "shopkeeper")
    b.sees("Your session has ended", within=".login")


def foreign_machine(h: Hosts) -> str:
    """libvirt takes names that essaim would refuse."""
    path = Path(h.definition("foreign"))
    path.write_text(path.read_text().replace("<name>foreign<", "<name>&lt;b id=planted&gt;<"))
    return str(path)


def run_shown_command(h: Hosts, b: Browser) -> None:
    """Runs the dialog's command line, as if it were pasted into a shell."""
    program, *words = shlex.split(b.run("return document.querySelector('dialog footer code').textContent"))
    expect(program == "essaim", program)
    h.c.essaim(1, *words, as_json=False)
    b.click("Cancel")
    b.lacks("dialog")


def open_command(b: Browser, name: str) -> None:
    """Uses only the keyboard."""
    b.press("h1")
    b.type("/")
    b.has(".search input:focus")
    b.type(name + ENTER)
    b.has(f"dialog[aria-label='{name}']")


@case("in the web interface forms act, and their command lines do the same", lasts=60, long=True)
def forms(clusters: list[Any]) -> None:
    h = small_cluster(clusters)
    b, _ = enter(clusters, h)
    b.sees("Nodes reachable")
    open_command(b, "kv put")
    b.fill(key="-a b", value=MARKUP, ttl_ms="soon")
    b.sees("Enter a duration")
    b.fill(ttl_ms="90m")
    b.sees("--ttl 1h30m")
    run_shown_command(h, b)
    open_command(b, "kv get")
    b.fill(key="-a b" + ENTER)
    b.sees(MARKUP)
    b.shot("answer")
    b.click("Close", "dialog footer")

    b.go("machines/web")
    b.click("Edit", "[aria-label=Notes]")
    b.fill(description=f"{MARKUP}\n$HOME")
    run_shown_command(h, b)
    b.sees(f"{MARKUP} $HOME")
    b.click("Hardware")
    b.click("Edit", ".facts")
    b.fill(memory="lots")
    b.has("dialog [role=alert]")
    b.fill(memory="32M")
    b.sees("The dry run passed")
    b.shot("edit")
    b.submit("Save")
    b.succeeds("Memory of web")
    b.sees("32 MiB from the next start")

    b.go("machines")
    b.click("Select all")
    b.has(".filter input").send_keys("n1")
    b.sees("2 of 3, 2 selected")
    b.click("More")
    b.click("Stop")
    b.sees("essaim vm stop db web")
    b.submit("Stop")
    b.succeeds("Stop 2 machines")
    b.click("Actions for db")
    b.shot("menu")
    b.click("Clone…")
    b.fill(new="db2", storage="vms")
    b.sees("The dry run passed")
    b.shot("clone")
    b.submit("Clone")
    b.succeeds("Clone db")
    b.click("Actions for db2")
    b.click("Delete…")
    b.fill(confirm="db")
    b.sees("The dry run passed")
    b.disabled("Delete")
    b.shot("delete")
    b.fill(confirm="db2" + ENTER)
    b.succeeds("Delete db2")
    h.become(3, "db2", {})

    b.click("Create machine")
    b.fill(memory="2048", first_size="32")
    b.sees("--disk 32G@vms --memory 2048M")
    b.click("Cancel")
    b.go("machines/db")
    b.until(lambda: b.has(".page-head button").is_enabled(), "db can be started")
    b.run("arguments[0].click(); arguments[0].click()", b.has(".page-head button"))
    b.succeeds("Start db")
    starts = [entry for entry in h.c.essaim(3, "audit") if entry["verb"] == "start" and "link" in entry["who"]]
    expect(len(starts) == 1 and b.run("return !document.querySelector('.toast .bad')"), "a double click starts once")
    essaim(h, "vm", "stop", "db")

    b.go("storage")
    b.sees("Disks kept after")
    b.click("Create volume")
    b.fill(volume="data", volume_storage="vms", size="1M")
    b.submit("Create")
    b.succeeds("Create volume")
    b.click("Actions for vms/data")
    b.click("Extend…")
    b.fill(size="2M")
    b.submit("Extend")
    b.sees("vms/data shared 2 MiB")
    b.shot("storage-volumes")

    b.go("jobs")
    b.click("Add job")
    b.fill(job_name="morning", every_ms="1d", command="vm start", name="mail")
    b.sees("essaim job add morning --every 1d -- vm start mail")
    b.shot("job")
    b.submit("Add")
    b.click("Actions for the job morning")
    b.click("Run now…")
    b.submit("Run")
    h.become(3, "mail", {"n2": "running"})
    b.shot("jobs-listed")

    b.go("nodes")
    b.click("Add node")
    b.click("Create a token")
    b.sees(f"essaim join {h.c[1].address}", "--token essaim")
    b.shot("join")
    b.click("Done")
    b.click("Revoke")
    b.submit("Revoke")
    b.lacks("[aria-label='Join tokens']")
    h.c.wait_out_quarantine()
    heir = h.c.other(h.c.master())
    b.go(f"nodes/n{heir}")
    b.click("Make master")
    b.submit("Transfer")
    wait_for(lambda: h.c.master() == heir, "the master has changed")
    b.go("nodes/n1")
    b.click("Evacuate")
    b.submit("Evacuate")
    b.sees("reachable, evacuated")
    b.click("Restore")
    b.submit("Restore")
    b.succeeds("Restore n1")

    b.go("users")
    b.click("Create token")
    b.fill(name="monitor", expires_ms="90d")
    b.click("Create", "dialog footer")
    b.sees("shown only now")
    b.click("Done")
    add_user(b, "anna", role="viewer")
    b.shot("users-listed")
    log_out(b)
    log_in(b, "anna")
    b.click("anna")
    b.click("Change password…")
    b.fill(old_password=PASSWORD, password="battery staple", again="battery staple" + ENTER)
    b.has(".login")
    log_in(b, "anna", "battery staple")
    b.go("machines/mail/console")
    b.sees("This needs the role operator.")


@case("in the web interface lost protection, cut links, silent hosts and a lost master or server show",
      lasts=60, long=True)
def failures(clusters: list[Any]) -> None:
    h = small_cluster(clusters)
    for node, room in ((1, "east"), (2, "west"), (3, "west")):
        essaim(h, "node", "set", f"n{node}", "--tag", f"room={room}")
    b, web = enter(clusters, h)
    essaim(h, "vm", "set", "web", "--ha", "restart")
    b.sees("Every running HA machine is protected.", "HA protected 1 of 1")
    essaim(h, "vm", "set", "web", "--nodes", "n1")
    b.sees("1 HA machine not protected", "web is not protected")
    b.shot("unprotected")
    essaim(h, "vm", "set", "web", "--ha", "no")
    h.c.network.cut(3, 1)
    b.sees("Room east", "The link between n3 and n1 is cut.", "The cluster needs attention")
    b.has(".map > svg path[d^=M]")
    b.shot("cut")
    h.c.network.heal()
    b.go("machines/mail")
    b.click("Migrate", ".page-head")
    b.sees("n1 possible")
    die(h, 1)
    b.sees("n1 refused")
    b.driver.back()
    b.lacks("dialog")
    b.go("machines")
    b.sees("web unknown, was running n1", "mail off n2")
    b.shot("stale")
    die(h, 2)
    b.sees("allows only reading", within=".banner")
    b.lacks(".banner a")
    b.disabled("Create machine", "read-only")
    b.go("")
    b.sees("No master", "of 3, 3 unknown", "0 of 1 storage usable")
    b.shot("read-only")
    web.stop()
    b.sees("No connection to n3", "The cluster's state is not known")
    b.shot("lost")
    h.c.start(1, 2)
    web.start()
    b.lacks(".banner")
    b.go("machines")
    b.sees("web running n1")


@case("in the web interface a split brain is previewed, and a list of 1,000 machines keeps its place", lasts=30,
      long=True)
def prepared_answers(clusters: list[Any]) -> None:
    """DRBD needs the lab, and a hundred hosts need a large machine. The page gets prepared answers instead."""
    h = small_cluster(clusters)
    answers = web_pages_answers.DRBD | web_pages_answers.HISTORY | web_pages_answers.large_cluster(
        h.c.essaim(3, "node", "list")[0], h.c.essaim(3, "vm", "list")["vms"][0])
    b = Browser(clusters, h.c.folder)
    check_schemas([(*request.split(), None, 200, "application/json", answer) for request, answer in answers.items()])
    b.can(answers)
    b.log_in(Web(clusters, h.c, 3).link())
    b.sees("n100")
    b.shot("overview-100")
    b.go("drbd")
    b.sees("42.5 %", "3 GiB out of sync", "old report")
    b.shot("drbd-resources")
    b.click("Actions for r1")
    b.disabled("Adopt…", "managed already")
    b.press("h1")
    b.click("Preview and repair")
    b.sees("Keep n1 suggested", "Discards the 80 MiB written on n2, and shuts down mail there")
    b.press("[name=repair][value=n1]")
    b.sees("The dry run passed")
    b.disabled("Repair")
    b.fill(confirm="r0")
    b.shot("split-brain")
    b.submit("Repair")
    sent = b.run("return sent.filter((body) => !body.dry_run)")
    expect(sent == [{"keep": "n1", "generations": "00000000000000A0:00000000000000B0", "confirm": "r0"}], sent)

    b.go("machines")
    b.sees("1000 machines")
    b.shot("machines-1000")
    top = "document.querySelector('main').scrollTop"
    b.until(lambda: b.run(f"{top} = 9000; return {top} == 9000"), "more rows appear while scrolling")
    b.run("canned['GET /v1/vms'].vms[270].state = 'paused'")
    b.sees("vm270 paused")
    expect(b.run(f"return {top}") == 9000, "an update keeps the scroll position")
    b.click("vm270", "table")
    b.sees("Task history")
    b.driver.back()
    b.until(lambda: b.run(f"return {top}") == 9000, "going back finds the same place")
    b.click("Name")
    b.click("Name")
    b.click("vm999", "tbody tr")
    b.driver.refresh()
    b.sees("vm999 running on n100", within=".page-head")
    b.sees("used 50 %", within=".graph")
    expect(b.run("return document.querySelector('.graph').querySelectorAll('.line').length") == 3,
           "a graph has no line across missing samples or unknown values")
    b.shot("graphs")
