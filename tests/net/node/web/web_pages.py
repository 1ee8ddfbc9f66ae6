"""The web interface in Chromium, with real guests: uploads, consoles and migration."""
import hashlib
import os
import signal
import string
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import web_pages_guest
from case import case
from cluster import expect, wait_for
from everyday_site import local_file, run, site, volumes, xml
from migration_site import Site
from web_nginx import Nginx
from web_pages_browser import PHONE, Browser
from web_site import Web

CONNECTED = ".console[data-phase=connected]"
FRENCH = "azerty@{é|Q}1.\n"


def upload(b: Browser, path: str, **fields: str) -> None:
    b.click("Storage", ".sidebar")
    b.click("Upload")
    b.fill(file=path, storage="vms", **fields)
    b.sees("The dry run passed", f"essaim volume upload {os.path.basename(path)} vms/")
    b.shot("upload")
    b.submit("Upload")


def create(b: Browser) -> None:
    b.click("Create machine")
    b.fill(name="web", memory="16M", first_size="2M", first_storage="vms")
    b.click("Cloud image and cloud-init")
    b.fill(image="vms/typist.img")
    b.sees("n1 possible", "n2 possible", "n3 refused")
    b.sees("essaim vm create web --disk 2M@vms --image vms/typist.img --memory 16M --cpus 1 --node n1")
    b.shot("create")
    b.submit("Create")
    b.succeeds("Create machine")


def boots(s: Site) -> Path:
    """Returns the guest's disk."""
    disk = Path(s.c.essaim(1, "volume", "show", "vms/web")["path"])
    wait_for(lambda: web_pages_guest.logs(disk)[0] == ">", "the guest has booted", 120)
    return disk


def guest_reads(disk: Path, text: str, layout: str = "en-us") -> None:
    def read() -> str:
        return web_pages_guest.typed(web_pages_guest.logs(disk)[1], layout)
    try:
        wait_for(lambda: read().endswith(text), f"the guest has read {text!r} from its keyboard")
    except AssertionError as failure:
        raise AssertionError(f"{failure}, but {read()!r}") from None


def focus_screen(b: Browser) -> None:
    """noVNC draws its first picture only when the handshake is over, and ignores keys before that."""
    b.has(CONNECTED)
    b.until(lambda: b.run("""const canvas = document.querySelector('.vnc canvas');
        return canvas?.width && canvas.getContext('2d').getImageData(0, 0, 300, 40).data.some((v, i) => v && i % 4 < 3)
        """), "the screen shows the BIOS's text")
    b.press(".vnc canvas")


def paste(b: Browser, text: str, layout: str) -> None:
    b.click("Paste")
    b.fill(text=text, layout=layout)
    b.submit("Type it")


def type_serial(b: Browser, disk: Path, text: str) -> None:
    b.has(CONNECTED)
    b.press(".serial")
    b.type(text)
    b.sees(text, within=".serial")
    wait_for(lambda: web_pages_guest.logs(disk)[0].endswith(text), f"the guest has read {text!r} from its serial port")


def hold_arrivals(s: Site) -> tuple[Path, Path]:
    """A migration to n2 creates the first file, and waits for the second."""
    held, released = Path(s.c.folder, "held"), Path(s.c.folder, "released")
    s.hook(2, "prepare", f"touch {held}; until [ -e {released} ]; do sleep 0.1; done")
    return held, released


@case("in the web interface one uploads, creates, types into both consoles and migrates while the master dies",
      lasts=70)
def whole_story(clusters: list[Any]) -> None:
    s = site(clusters)
    s.lead(3)
    first, second = Nginx(clusters, Web(clusters, s.c, 1)), Web(clusters, s.c, 2)
    b = Browser(clusters, s.c.folder).log_in(first.link())
    actor = b.window
    expect("login" not in b.driver.current_url, "the link's secret has left the address bar")
    watcher = b.new_window(second.link())
    b.click("Machines", ".sidebar")
    b.sees("There are no machines yet.")

    b.switch(actor)
    upload(b, local_file(s, "typist.img", web_pages_guest.image()))
    b.succeeds("Upload vms/typist.img")
    create(b)
    b.click("Start", ".page-head")
    b.succeeds("Start web")
    disk = boots(s)
    b.click("Console", ".tabs")
    focus_screen(b)
    b.type("Hi")
    guest_reads(disk, "Hi")
    paste(b, FRENCH, "fr")
    guest_reads(disk, FRENCH, "fr")

    b.switch(watcher)
    b.sees("web running n1", within="table")
    b.go("machines/web/serial")
    type_serial(b, disk, "before")

    b.switch(actor)
    held, released = hold_arrivals(s)
    b.run("document.querySelector('.vnc canvas').id = 'first-connection'")
    b.click("Migrate", ".page-head")
    b.sees("n2 possible", "n3 refused", "essaim vm migrate web --to n2")
    b.shot("migrate")
    s.lead(3)
    b.submit("Migrate")
    wait_for(held.exists, "the migration has begun", 120)
    s.c[3].kill()
    released.touch()
    b.succeeds("Migrate web")
    b.sees("running on n2", within=".page-head")
    b.lacks("#first-connection")
    focus_screen(b)
    b.type("again")
    b.click("Ctrl-Alt-Del")
    guest_reads(disk, "again<Control_L><Alt_L><Delete>")
    b.shot("console")

    b.switch(watcher)
    b.sees("running on n2", within=".page-head")
    type_serial(b, disk, "after")
    b.sees("before", within=".serial")
    b.shot("serial")
    b.go("storage")
    b.sees("vms/web shared 2 MiB web", within="[aria-label=Volumes]")
    b.go("")
    b.sees("The cluster needs attention", "1 node not reachable")
    b.go("operations")
    b.sees("vm migrate", "done", within="[aria-label=Finished]")


def running_typist(clusters: list[Any]) -> tuple[Site, Path]:
    s = site(clusters)
    run(s, "vm", "create", "web", "--memory", "16M", "--disk", "2M@vms", "--node", "n1",
        "--image", local_file(s, "typist.img", web_pages_guest.image()))
    run(s, "vm", "start", "web")
    return s, boots(s)


def press_altgr_8(b: Browser) -> None:
    """The events of a backslash on a French keyboard."""
    for kind, key, code in (("rawKeyDown", "AltGraph", "AltRight"), ("rawKeyDown", "\\", "Digit8"),
                            ("keyUp", "\\", "Digit8"), ("keyUp", "AltGraph", "AltRight")):
        b.driver.execute_cdp_cmd("Input.dispatchKeyEvent", {"type": kind, "key": key, "code": code})


def clicks_land_in_the_middle(b: Browser) -> None:
    """Reads the position from RFB's pointer message, which has the type 5 and then the buttons."""
    b.run("""const send = window.realSend ??= WebSocket.prototype.send; window.clicked = null;
        WebSocket.prototype.send = function (data) {
            if (data[0] === 5 && data[1] === 1) clicked = [data[2] * 256 + data[3], data[4] * 256 + data[5]];
            send.call(this, data);
        }""")
    b.press(".vnc canvas")
    x, y = b.until(lambda: b.run("return clicked"), "the click is sent")
    width, height = b.run("const {width, height} = document.querySelector('.vnc canvas'); return [width, height]")
    expect(abs(x - width / 2) < 4 and abs(y - height / 2) < 4, f"{x}, {y} is the middle of {width} by {height}")


@case("in the web interface a console is taken over, has its own window, fits and types in every layout",
      lasts=90, long=True)
def consoles(clusters: list[Any]) -> None:
    s, disk = running_typist(clusters)
    b = Browser(clusters, s.c.folder).log_in(Web(clusters, s.c, 3).link())
    first = b.window
    b.go("machines/web/console")
    focus_screen(b)
    second = b.new_window(Web(clusters, s.c, 2).link())
    b.go("machines/web/console")
    b.sees("Another viewer has this console.")
    b.click("Take over")
    focus_screen(b)
    b.switch(first)
    b.sees("Another viewer has this console.")
    b.shot("take-over")

    b.open("about:blank")
    b.switch(second)
    b.click("Open in a window")
    b.switch(b.until(lambda: next(iter(set(b.driver.window_handles) - {first, second}), None), "a window opens"))
    focus_screen(b)
    b.shot("console-window")
    for layout, keymap, more in (("us", "en-us", ""), ("gb", "en-gb", "£¬€"), ("fr", "fr", "éèçàùµ§°£²€"),
                                 ("de", "de", "ßäöüÄÖÜ§°€")):
        # QEMU's German keymap has no dead keys.
        text = "aqzwymAZ09 " + string.punctuation.translate({ord("^"): None, ord("`"): None} if layout == "de" else {})
        run(s, "vm", "reset", "web")
        wait_for(lambda: web_pages_guest.logs(disk)[1] == b"", "the guest has booted again", 120)
        paste(b, text + more, layout)
        guest_reads(disk, text + more, keymap)
    b.click("Paste")
    b.fill(text="año", layout="fr")
    b.sees("This layout has no keys for: ñ")
    b.disabled("Type it")
    b.click("Cancel")
    focus_screen(b)
    press_altgr_8(b)
    guest_reads(disk, "\\", "fr")
    b.click("Keys")
    b.click("My keyboard differs from the guest's")
    focus_screen(b)
    b.type("qA1@m")  # Chromium types on a US keyboard.
    guest_reads(disk, "qA1@m", "fr")
    b.type("\ue009]\ue000")
    b.has(".toolbar button:focus")

    fits = """const canvas = document.querySelector('.vnc canvas'), box = canvas.getBoundingClientRect();
        return box.right <= innerWidth + 1 && box.bottom <= innerHeight + 1 && box.width > 0.9 * innerWidth &&
            Math.abs(box.width / box.height - canvas.width / canvas.height) < 0.02"""
    b.click("Full screen")
    b.has(".console:fullscreen")
    b.click("Full screen")
    b.lacks(".console:fullscreen")
    for size in (PHONE, (1600, 1200)):
        b.resize(*size)
        b.until(lambda: b.run(fits), f"the whole screen is shown, scaled to {size}")
        clicks_land_in_the_middle(b)
    run(s, "vm", "stop", "web")
    b.sees("The machine is off.")
    definition = xml(s, "web")
    next(definition.iter("graphics")).set("keymap", "fr")  # QEMU then goes by keysyms, and ignores scan codes.
    run(s, "vm", "undefine", "web")
    run(s, "vm", "define", local_file(s, "web.xml", ElementTree.tostring(definition)), "--node", "n1")
    b.click("Start")
    wait_for(lambda: web_pages_guest.logs(disk)[1] == b"", "the guest has booted again", 120)
    focus_screen(b)
    paste(b, FRENCH, "fr")
    guest_reads(disk, FRENCH, "fr")


@case("in the web interface a bulk migration shows its progress on an uninvolved node, and graphs follow the guest",
      lasts=90, long=True)
def progress(clusters: list[Any]) -> None:
    s, _ = running_typist(clusters)
    s.lead(1)
    b = Browser(clusters, s.c.folder).log_in(Web(clusters, s.c, 3).link())
    b.go("machines/web")
    b.has(".graph .line")
    held, released = hold_arrivals(s)
    b.go("machines")
    b.click("Select web")
    b.click("Migrate")
    b.sees("n2 possible", "essaim vm migrate web --to n2")
    b.submit("Migrate")
    wait_for(held.exists, "the migration has begun", 120)
    b.go("operations")
    b.until(lambda: s.c[1].ask("op list")[-1]["phase"] in b.text("[aria-label=Running]"), "the master's phase is shown")
    b.shot("progress")
    released.touch()
    b.succeeds("Migrate 1 machine")
    b.go("machines")
    b.sees("1 machine", "web running n2")
    b.run("performance.clearResourceTimings()")
    b.go("machines/web")
    b.until(lambda: b.run("return performance.getEntriesByName(location.origin + '/v1/vms/web/history?host=n1')[0]"),
            "the former host is asked for its samples")
    b.has(".graph .line")


@case("in the web interface an upload survives a restart of the server, resumes after a reload and can be cancelled",
      lasts=60, long=True)
def uploads(clusters: list[Any]) -> None:
    s = site(clusters)
    web, data = Web(clusters, s.c, 2), os.urandom(96 << 20)
    b, path = Browser(clusters, s.c.folder).log_in(web.link()), local_file(s, "big.iso", data)

    def freeze_midway() -> None:
        """A stopped server holds the upload where it is."""
        wait_for(lambda: any(0 < one.get("done_bytes", 0) < len(data) for node in s.c for one in node.ask("op list")),
                 "data flows")
        web.process.send_signal(signal.SIGSTOP)

    def restart() -> None:
        web.process.kill()
        web.process.wait()
        web.start()
    upload(b, path, sha256=hashlib.sha256(data).hexdigest())
    freeze_midway()
    b.sees("vms/big.iso", "of 96 MiB", within=".upload")
    b.shot("uploading")
    restart()
    b.succeeds("Upload vms/big.iso")
    expect(Path(s.c.essaim(1, "volume", "show", "vms/big.iso")["path"]).read_bytes() == data, "the volume is the file")

    for name, ending in (("resumed.iso", "done"), ("cancelled.iso", "undone")):
        upload(b, path, name=name)
        freeze_midway()
        number = s.c[3].ask("op list")[0]["operation"]
        b.open("about:blank")
        restart()
        b.log_in(web.origin)
        b.sees("Interrupted. Choose the same file again", within=".upload")
        if ending == "done":
            upload(b, path, name=name)
            b.succeeds(f"Upload vms/{name}")
        else:
            b.go(f"operations/{number}")
            b.click("Cancel", ".page-head")
            b.submit("Cancel the operation")
        wait_for(lambda: s.c.essaim(3, "op", "show", number)["state"] == ending, f"the first operation is {ending}")
    expect(not list(Path(s.h.shared).glob("**/*cancelled*")), "the cancelled upload has left nothing")
    upload(b, path, name="first.iso")
    upload(b, local_file(s, "second.iso", data[:5000]))
    b.click("Machines", ".sidebar")
    wait_for(lambda: {"vms/first.iso", "vms/second.iso"} <= volumes(s), "two uploads finish behind another page", 120)
    upload(b, local_file(s, "wrong.iso", b"wrong" * 1000), sha256="0" * 64)
    b.sees("Upload vms/wrong.iso: undone", within=".toasts")
