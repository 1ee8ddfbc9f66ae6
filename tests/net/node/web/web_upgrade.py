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
    session = Client(old).log_in("ops", PASSWORD)
    c.essaim(1, "cluster", "backup", backup)
    for node in c:
        node.terminate()
    shutil.rmtree(c[1].data)
    c.start(1).essaim(1, "cluster", "restore", backup, "--name", "n1", "--yes")
    wait_for(c.master, "the restored cluster has a master")
    expect(Client(old, token)("GET /v1/session")["tag"] == "shop", "the token is restored")
    session("GET /v1/session", status=401)
    Client(old).log_in("ops", PASSWORD)


@case("web access: beside release 0.2.0, a session belongs to one node and TOTP is refused", lasts=15)
def sessions_after_upgrade(clusters: list[Any]) -> None:
    c = new(clusters, 2)
    c[1].essaimd, _ = release.previous(6)
    c.start().form()
    add_user(c, "ops", "admin")
    page = Client(Web(clusters, c, 2)).log_in("ops", PASSWORD)
    elsewhere = Client(Web(clusters, c, 1), page.headers["Cookie"].split("=")[1])
    elsewhere("GET /v1/session", status=401)
    expect(page("POST /v1/session/totp-secret", status=409)["error"]["code"] == "upgrade_required", "no TOTP yet")
    expect(c.essaim(2, "cluster", "set", "admin-totp", "required", check=False).returncode != 0, "nor its setting")
    expect(c.essaim(2, "cluster", "set", "ha-maintenance", "off", check=False).returncode != 0, "nor ha-maintenance")
    page("PATCH /v1/users/ops", {"role": "viewer"})
    Client(elsewhere.web).log_in("ops", PASSWORD)  # The old daemon reads the row that the new one wrote.
    elsewhere = Client(elsewhere.web, page.log_in("ops", PASSWORD).headers["Cookie"].split("=")[1])
    c[1].terminate()
    c[1].essaimd = daemon.ESSAIMD
    c.start(1)
    wait_for(lambda: elsewhere.send("GET /v1/session").status == 200, "the session is valid on both", step=0.5)
