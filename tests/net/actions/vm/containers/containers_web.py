"""A container in the web interface."""
import struct
from typing import Any
from urllib.parse import urlencode

from case import case
from cluster import expect, wait_for
from container_site import LOCAL, Site, site
from container_template import busybox
from host_folders import attached, make_folder
from web_pages_browser import Browser
from web_site import Client, Web, WebSocket


def is_created(s: Site, b: Browser) -> None:
    b.click("Create machine")
    b.fill(kind="container")
    b.fill(name="web", template=s.template("tiny.tar.gz", busybox()), memory="64M", first_size="32M",
           first_storage="vms", first_bridge="br0")
    b.sees("n1 possible", "n2 possible", "essaim ct create web --template vms/tiny.tar.gz --disk 32M@vms --memory 64M")
    b.shot("create-container")
    b.submit("Create")
    b.succeeds("Create container")
    b.go("machines/web")
    b.sees("container", within=".page-head")
    b.click("Start", ".page-head")
    b.succeeds("Start web")
    s.has_booted("web", 1, 1)


def answers(b: Browser, typed: str, wanted: str) -> None:
    def has_come() -> bool:
        b.type(f"\n{typed}\n")  # A getty discards early input.
        return wanted in b.text(".serial")
    b.press(".serial")
    b.until(has_come, f"the terminal shows '{wanted}'")


def runs_commands(s: Site, b: Browser) -> None:
    b.click("Shell", ".tabs")
    b.fill(command="seq 30000; echo 'é & ü;' $(hostname); exit 3")
    b.click("Run")
    b.sees("exit code 3", "30000 é & ü; web")
    b.fill(command=" ")
    b.click("Open a shell")
    b.has(".console[data-phase=connected]")
    answers(b, "tty >/tmp/tty; echo $PWD:$TERM", "/root:xterm-256color")
    columns = int(s.sh("web", "stty -F $(cat /tmp/tty) size").split()[1])
    b.resize(900, 700)
    answers(b, f"[ $(stty size | cut -d' ' -f2) -lt {columns} ] && echo narrow$?", "narrow0")
    b.shot("shell")
    b.type("sleep 777\n")
    wait_for(lambda: "sleep 777" in s.hosts[1].processes().values(), "the command runs")
    b.click("Hardware", ".tabs")
    wait_for(lambda: "sleep 777" not in s.hosts[1].processes().values(), "it ends with the tab")
    b.sees("vms/web", "bridge br0, eth0")


def gets_a_folder(s: Site, b: Browser) -> None:
    folder = make_folder(s, f"{LOCAL}/photos")
    b.click("Add", ".card")
    b.click("Host folder…")
    b.fill(mount_host=folder)
    b.disabled("Add")
    b.fill(mount_guest="/photos")
    b.press("[name=mount_mode]")
    b.shot("mount")
    b.submit("Add")
    b.succeeds("Host folder for web")
    b.sees(f"{folder} at /photos, read-only")
    b.shot("container-hardware")
    expect(attached(s, "web") == [f"{folder}:/photos:ro"], "it has the folder")
    b.click("Detach", ".facts > :last-child")
    b.submit("Detach")
    wait_for(lambda: not attached(s, "web"), "the folder is detached")


@case("containers: the browser creates and starts one, and has its console and shell from another node", lasts=40,
      long=True)
def in_the_browser(clusters: list[Any]) -> None:
    with site(clusters) as s:
        b = Browser(clusters, s.c.folder).log_in(Web(clusters, s.c, 3).link())
        is_created(s, b)
        b.click("Serial console", ".tabs")
        b.has(".console[data-phase=connected]")
        answers(b, "echo answer $((6 * 7))", "answer 42")
        runs_commands(s, b)
        gets_a_folder(s, b)


def execute(client: Client, *words: str) -> WebSocket:
    return client.websocket("/v1/containers/web/exec?" + urlencode([("command", word) for word in words]))


def frames(stream: bytes) -> dict[str, bytes]:
    """The payloads of each kind, joined."""
    found: dict[str, bytes] = {}
    while stream:
        kind, size = struct.unpack_from(">cH", stream)
        found[kind.decode()] = found.get(kind.decode(), b"") + stream[3:3 + size]
        stream = stream[3 + size:]
    return found


@case("containers: a WebSocket runs a command for an admin only, and ends with its token", lasts=15, long=True)
def over_a_websocket(clusters: list[Any]) -> None:
    with site(clusters) as s:
        s.create("web", s.template("tiny.tar.gz", busybox()))
        s.start("web")
        web = Web(clusters, s.c, 3)
        admin, operator = (Client(web, s.run("api-token", "create", role, "--role", role).strip())
                           for role in ("admin", "operator"))
        expect(execute(operator, "true").code == "permission_denied", "an operator is refused")
        expect(admin.websocket("/v1/containers/web/exec?rows=x").status == 400, "so is a bad parameter")
        empty = admin.websocket("/v1/containers/web/exec").first
        expect("the command is missing" in str(empty.get("error")), f"and no command: {empty}")
        words = ("a b", "", "&=;+%41?#", "/../é")
        line = execute(admin, "sh", "-c", 'printf "[%s]" "$@"; cat >&2; exit 9', "sh", *words)
        expect("result" in line.first, f"{line.status} {line.first}")
        line.send(b"?\xff\xff" + bytes(65535) + b"w\0\1x" + b"i\0\2in" + b"i\0\0")  # It skips what it does not know.
        got = frames(line.rest())
        expect(got == {"o": "".join(f"[{word}]" for word in words).encode(), "e": b"in", "x": b"\x09"}, f"{got}")
        line = execute(admin, "sleep", "777")
        wait_for(lambda: "sleep 777" in s.hosts[1].processes().values(), "the command runs")
        s.run("api-token", "set", "admin", "--role", "operator")
        expect("x" not in frames(line.rest()), "the socket closes")
        wait_for(lambda: "sleep 777" not in s.hosts[1].processes().values(), "and the command ends")
