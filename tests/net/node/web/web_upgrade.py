"""essaim-web and accounts across an upgrade and a restore."""
import os
import shutil
from typing import Any

import daemon
import release
from api_routes import wait_for_level
from case import case
from cluster import expect, new, wait_for
from web_access import PASSWORD, add_token, add_user
from web_site import Client, Web


@case("web access: a daemon of the last release refuses all that is forwarded; accounts survive a restore", lasts=20)
def upgrade(clusters: list[Any]) -> None:
    c = new(clusters, 2)
    c[1].essaimd, _ = release.previous(5)
    c.start().form()
    old, web = Web(clusters, c, 1, announces=False), Web(clusters, c, 2)  # Both run as root.
    for request in ("GET /v1/status", "PUT /v1/keys/a?value=x"):
        expect(Client(old).send(request).status == 404, f"{request} is not served with the server's own rights")
    expect(Client(old).websocket("/v1/watch/events").code is not None, "nor is a WebSocket")
    admin = Client(web).follow_link()
    admin("PUT /v1/keys/a", {"value": "x"})
    refusal = admin("POST /v1/users", {"name": "ops", "role": "admin", "password": PASSWORD}, 409)
    expect(refusal["error"]["code"] == "upgrade_required", refusal)

    c[1].terminate()
    c[1].essaimd = daemon.ESSAIMD
    c.start(1)
    wait_for_level(c)
    c.wait_whole()
    add_user(c, "ops", "viewer")
    token, backup = add_token(c, "ci", "operator", "--tag", "shop"), os.path.join(c.folder, "backup")
    c.essaim(1, "cluster", "backup", backup)
    for node in c:
        node.terminate()
    shutil.rmtree(c[1].data)
    c.start(1).essaim(1, "cluster", "restore", backup, "--name", "n1", "--yes")
    wait_for(c.master, "the restored cluster has a master")
    expect(Client(old, token)("GET /v1/session")["tag"] == "shop", "the token is restored")
    Client(old).log_in("ops", PASSWORD)
