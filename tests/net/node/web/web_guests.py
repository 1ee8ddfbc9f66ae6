"""Guests through essaim-web: operators with a tag, consoles, uploads and the history of usage."""
import hashlib
import os
from typing import Any

from api import check_schemas
from api_routes import owner_of, routes
from case import case
from cluster import expect, wait_for
from everyday_site import MIB, result_of, run, site
from migration_site import FOLDER
from vms import die
from web_access import PASSWORD, add_token, add_user
from web_site import Client, Web, WebSocket

SCREEN = "<graphics type='vnc'><listen type='none'/></graphics>"
VNC, SERIAL = "/v1/vms/web/console?kind=vnc", "/v1/vms/web/console?kind=serial"
STAMP = "0123456789abcdef"


def open_console(client: Client, target: str) -> WebSocket:
    """Its former client may not have been noticed as gone yet."""
    console = wait_for(lambda: (w := client.websocket(target)).code is None and w, f"{target} opens", step=0.3)
    if "vnc" in target:
        greeting = console.receive() or b""
        console.send(greeting)
        expect(greeting.startswith(b"RFB ") and console.receive(), "VNC passes in both directions")
    return console


def operators(s: Any, admin: Client, shop: Client) -> None:
    other = admin.run("POST /v1/vms", {"name": "db", "node": "n1", "memory": "16M", "disk": ["1M@local"]})
    admin.run("PATCH /v1/vms/web", {"tags": "prod,shop"})
    admin.run("PATCH /v1/vms/db", {"tags": "shopping"})
    for request, body in (("vms/db/start", None), ("vms/db/start", {"dry_run": True}), ("vms/unknown/stop", None),
                          ("vms/bulk", {"action": "stop", "names": ["web", "db"]}),
                          ("vms/bulk", {"action": "start", "tag": "shopping"}),
                          ("vms/bulk", {"action": "start", "names": ["web"], "tag": "shopping"}),
                          ("vms/web/migrate", {"storage": ["vda=local"]}),
                          ("vms/web/migrate", {"to": "n2", "format": "qcow2"}),
                          ("vms/bulk", {"action": "migrate", "names": ["web"], "storage": ["local"]}),
                          ("members/n1/evacuate", None), ("vms/web/start", {"without_master": True}),
                          ("vms/web/start", {"on": "n2", "without_state": True}), (f"operations/{other}/cancel", None)):
        shop(f"POST /v1/{request}", body, 403)
    expect(s.h[1].running() == {"web"}, "the refusals changed nothing")
    expect(shop.websocket("/v1/vms/db/console").code == "permission_denied", "another guest's console is refused")
    own = shop.run("POST /v1/vms/web/pause")
    expect(shop(f"GET /v1/operations/{own}")["who"] == "user shop", "the operation names the user")
    shop(f"POST /v1/operations/{own}/cancel", {"abandon": True}, 403)
    expect(shop.send(f"POST /v1/operations/{own}/cancel").status != 403, "one's own operation may be cancelled")
    shop.run("POST /v1/vms/bulk", {"action": "resume", "tag": "shop"})


def jobs_and_reasons(s: Any, admin: Client, shop: Client) -> None:
    expect(shop("GET /v1/vms/db/why")["reasons"] == admin("GET /v1/vms/db/why")["reasons"] == [], "db can start")
    job = {"name": "off", "noun": "vm", "verb": "stop", "arguments": {"name": "db"}, "every_ms": 10**8}
    for wrong, says in (({"verb": "set", "arguments": {"name": "db", "memory": "32M"}}, "--memory"),
                        ({"noun": "backup", "verb": "run", "arguments": {}}, "or a tag"),
                        ({"verb": "delete"}, "--confirm")):
        answer = admin.send("POST /v1/jobs", job | wrong)
        expect(answer.status >= 400 and says in str(answer), f"a job that can never run is refused: {answer}")
    admin("POST /v1/jobs", job)
    number = result_of(s, "job", "run", "off")["operation"]
    run(s, "op", "wait", number)
    expect(s.c.essaim(3, "op", "show", number)["who"] == "root", "a manual run names its caller")
    expect("token ci" in run(s, "audit"), "the audit log names the API token")


def consoles(s: Any, admin: Client, shop: Client) -> None:
    for target in (VNC, SERIAL):
        first = open_console(shop, target)
        expect(admin.websocket(target).code == "console_in_use", "a second viewer is refused")
        second = admin.websocket(target + "&take_over=true")
        expect(second.code is None, f"and can take over: {second.first}")
        said = first.rest()
        expect(target == VNC or b"taken the console over" in said, f"the first is told: {said!r}")
        second.close()
    console = open_console(shop, SERIAL)
    admin.run("PATCH /v1/vms/web", {"tags": "prod"})
    expect(b"lost the operator's tag" in console.rest(), "the console ends with the guest's tag")
    admin.run("PATCH /v1/vms/web", {"tags": "shop"})
    screen, console = open_console(shop, VNC), open_console(shop, SERIAL)
    run(s, "user", "remove", "shop", node=1)
    screen.rest()
    expect(b"has ended" in console.rest(), "consoles end with their user")


def feed(client: Client) -> tuple[WebSocket, int]:
    line = wait_for(lambda: "offset" in (w := client.websocket(f"/v1/uploads/{STAMP}")).first.get("result", {}) and w,
                    "the upload is ready for bytes", 120, 0.2)
    return line, line.first["result"]["offset"]


def upload(s: Any, admin: Client) -> None:
    data = os.urandom(96 * MIB + 2048)
    request = {"volume": "local/cd.iso", "node": "n1", "size": f"{len(data)}B", "stamp": STAMP,
               "sha256": hashlib.sha256(data).hexdigest()}
    admin("POST /v1/volumes/upload", request | {"size": "100000G"}, 507)
    admin("POST /v1/volumes/upload", request | {"stamp": "../x"}, 400)
    number = admin("POST /v1/volumes/upload", request, 202)["operation"]
    line, offset = feed(admin)
    line.send(data[offset:90 * MIB])
    admin.web.process.kill()
    admin.web.process.wait()
    wait_for(lambda: not s.c[admin.web.node].ask("web show")["running"], "the daemon notices the end")
    admin.web.start()
    expect(not s.file(1, f"{FOLDER}/cd.iso.raw").exists(), "half a file does not have the final name")
    expect(admin("POST /v1/volumes/upload", request, 202)["operation"] == number, "the same upload is resumed")
    progress = admin.websocket(f"/v1/operations/{number}/result")
    expect(b'"total_bytes"' in (progress.receive() or b""), "its progress can be followed")
    line, offset = feed(admin)
    for at in range(offset, len(data), MIB):
        line.send(data[at:at + MIB])
    expect(b'"result":"done"' in progress.rest(), "the upload ends")
    expect(s.file(1, f"{FOLDER}/cd.iso.raw").read_bytes() == data, "and the volume has the file's bytes")


@case("web guests: an operator's tag, consoles that are taken over or revoked, a resumed upload, usage history",
      lasts=50, long=True)
def guests(clusters: list[Any]) -> None:
    s = site(clusters)
    s.create(FOLDER, more=SCREEN)
    add_user(s.c, "shop", "operator", "--tag", "shop")
    admin = Client(Web(clusters, s.c, 2), add_token(s.c, "ci", "admin"))
    shop = Client(Web(clusters, s.c, 3)).log_in("shop", PASSWORD)
    operators(s, admin, shop)
    jobs_and_reasons(s, admin, shop)
    consoles(s, admin, shop)
    upload(s, admin)
    samples = wait_for(lambda: admin("GET /v1/vms/web/history")["samples"], "the host has a sample", 120, 0.5)
    expect(samples[-1]["memory_bytes"] > MIB and samples[-1]["cpu_percent"] >= 0, samples)
    expect(admin("GET /v1/vms/web/history?host=n2")["samples"] == [], "another host has none")
    die(s.h, 1, "web")
    wait_for(lambda: s.c.state_of(2, 1) == "unreachable", "the guest's host is missed")
    expect(admin.websocket(VNC).code == "node_unreachable", "a console names the cause")
    check_schemas(admin.exchanges + shop.exchanges, [route for route in routes() if owner_of(route) == "web guests"])
