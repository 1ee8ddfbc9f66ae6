"""The package essaim-web under a real systemd: its sandbox, its account, and a restart of each side."""
import json
from typing import Any

import packages
from case import case
from site_of import expect, wait_for
from whole import cluster_of_one, users_of

NEEDS_WHOLE_IMAGE = True
CURL = "curl -sS -m 60 --cacert /var/lib/essaim-web/certificate.pem"
URL = "https://10.9.0.1:7843"


@case("web package: it serves from its sandbox, its account has no rights, and it survives restarts", lasts=200)
def installed(new_site: Any) -> None:
    a = new_site(count=1, whole=("a",)).boot()["a"]
    cluster_of_one(a)
    a.put("/root/essaim-web.deb", packages.built("essaim-web"))
    a.sh("DEBIAN_FRONTEND=noninteractive dpkg -i /root/essaim-web.deb && systemctl start essaim-web", limit=300)

    def announced() -> Any:
        status, said = a.try_("essaim --json web")
        return status == 0 and json.loads(said)["fingerprint"]
    fingerprint = wait_for(announced, "the daemon accepts the account's announcement")
    expect(users_of(a, "/usr/sbin/essaim-web") == {"essaim-web"}, "it has an account of its own")
    expect("<script" in a.sh(f"{CURL} --compressed {URL}/", limit=90), "the page is in the package")
    status, said = a.try_("setpriv --reuid essaim-web --regid essaim-web --clear-groups essaim --json status 2>&1")
    expect(status == 1 and "unauthenticated" in said, f"the account cannot even read: {said}")

    a.sh("echo 'a long password' | essaim user add ops --role admin --timeout 60s", limit=120)
    log_in = f"""{CURL} -c /root/cookies {URL}/v1/session -d '{{"user": "ops", "password": "a long password"}}'"""
    expect(json.loads(a.sh(log_in, limit=90))["role"] == "admin", "the daemon hashes passwords in its sandbox")
    old, pid = fingerprint, a.sh("systemctl show -P MainPID essaim-web")
    a.sh("rm /var/lib/essaim-web/certificate.pem && systemctl reload essaim-web")
    fingerprint = wait_for(lambda: (new := announced()) != old and new, "a reload makes a new certificate")
    expect(a.sh("systemctl show -P MainPID essaim-web") == pid, "in the same process")
    a.sh("kill -KILL $(systemctl show -P MainPID essaim-web)")
    wait_for(lambda: '"ops"' in a.try_(f"{CURL} -b /root/cookies {URL}/v1/session")[1], "the session outlasts a crash")
    a.sh("systemctl restart essaimd", limit=120)
    expect(wait_for(announced, "it announces itself again") == fingerprint, "with the same certificate")
    a.sh("dpkg --purge essaim-web && test ! -e /var/lib/essaim-web/certificate.pem", limit=300)
    expect(users_of(a, "/usr/sbin/essaim-web") == set(), "removing the package stops it")
