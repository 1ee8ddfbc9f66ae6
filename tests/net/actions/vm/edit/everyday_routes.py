"""The routes of the everyday commands, with every answer checked against the OpenAPI description."""
import hashlib
from typing import Any

from api_routes import Calls
from case import case
from cluster import expect, wait_for
from everyday_site import FileServer, disks, site
from migration_site import FOLDER

KEY = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"


@case("api routes: download, attach, detach, clone, delete, several machines at once, and their usage", lasts=20)
def routes(clusters: list[Any]) -> None:
    s = site(clusters)
    call, data = Calls(s.c), bytes(range(256)) * 4096
    s.add_bridge(1, "br0")
    call.run(2, "POST /v1/volumes/download", {"url": f"{FileServer(s, 2, data).url}/file", "volume": "local/web",
                                              "node": "n1", "sha256": hashlib.sha256(data).hexdigest()})
    call.run(3, "POST /v1/vms", {"name": "web", "node": "n1", "memory": "16M", "volume": ["local/web"]})
    call.run(3, "POST /v1/vms/web/attach", {"disk": "1M@local"})
    call.run(3, "POST /v1/vms/web/attach", {"bridge": "br0"})
    call.run(3, "POST /v1/vms/web/detach", {"device": "vdb"})
    call.run(3, "POST /v1/vms/web/clone", {"new": "twin", "ssh_keys": KEY, "user_data": "#cloud-config\n"})
    expect(disks(s, "twin") == [f"{FOLDER}/twin.raw", f"{FOLDER}/twin-seed.raw"], "the clone has one disk and a seed")
    call.run(3, "POST /v1/vms/bulk", {"action": "start", "names": ["web", "twin"]})
    expect(s.h[1].running() == {"web", "twin"}, "both run")
    wait_for(lambda: all("usage" in vm for vm in call(3, "GET /v1/vms?wide=true")["vms"]), "the list has their usage")
    wait_for(lambda: "hardware" in call(3, "GET /v1/vms/web")["vms"][0], "and one machine its hardware")
    call(3, "GET /v1/members?wide=true")
    call.run(3, "POST /v1/vms/bulk", {"action": "stop", "names": ["web", "twin"]})
    call.run(3, "POST /v1/vms/twin/delete", {"confirm": "twin"})
    expect(s.defined(1) == ["web"], "the clone is gone")
    call.check("everyday")
