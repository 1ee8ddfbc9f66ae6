"""The certificate of essaim-web over time: reloads, findings, renewal, and ACME with lego."""
import json
import os
import signal
import ssl
import subprocess
import sys
import time
from datetime import datetime, timedelta, timezone
from typing import Any

from case import case
from cluster import expect, wait_for
from web_access import add_token, cluster
from web_nginx import EXAMPLE, wait_for_port
from web_server import fingerprint
from web_site import Client, Web

sys.path.append("/usr/lib/python3/dist-packages")  # Cases start without site packages.

KEY = "-----BEGIN PRIVATE KEY"


def pair(first_day: int, last_day: int, organization: str = "other") -> str:
    """A self-signed certificate and its key. The days count from now."""
    from cryptography import x509
    from cryptography.hazmat.primitives import hashes, serialization as form
    from cryptography.hazmat.primitives.asymmetric import ec
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(timezone.utc)
    name = x509.Name.from_rfc4514_string(f"O={organization}")
    made = x509.CertificateBuilder(name, name, key.public_key(), 1).not_valid_before(now + timedelta(first_day)) \
        .not_valid_after(now + timedelta(last_day)).sign(key, hashes.SHA256())
    return str((made.public_bytes(form.Encoding.PEM) +
                key.private_bytes(form.Encoding.PEM, form.PrivateFormat.PKCS8, form.NoEncryption())).decode())


def shown(web: Web) -> Any:
    return wait_for(lambda: (now := web.c[1].ask("web show"))["running"] and now, "the server is announced")


def reload(web: Web, text: str) -> Any:
    before = shown(web)
    (web.data / "certificate.pem").write_text(text)
    web.process.send_signal(signal.SIGHUP)
    after = wait_for(lambda: (now := shown(web)) != before and now, "the reload shows")
    web.context.check_hostname, web.context.verify_mode = False, ssl.CERT_NONE
    expect(after["fingerprint"] == fingerprint(web), "new connections get the certificate that is shown")
    expect((after["fingerprint"] == before["fingerprint"]) == ("reload_error" in after["certificate"]), after)
    return after["certificate"]


def restart(web: Web, text: str) -> str:
    expect(web.stop() == 0, web.log.read_text())
    wait_for(lambda: not web.c[1].ask("web show")["running"], "the daemon notices the end")
    (web.data / "certificate.pem").write_text(text)
    web.start()
    return str(shown(web)["certificate"]["state"])


def findings(web: Web) -> list[str]:
    return [f["code"] for f in web.c[1].ask("doctor examine")["findings"] if f["code"].startswith("CERTIFICATE")]


def found(web: Web, code: str) -> None:
    wait_for(lambda: code in findings(web), f"the doctor finds {code}", step=0.2)


def reloads(web: Web, api: Client) -> None:
    events, watch = api.websocket("/v1/watch/events"), api.begin("GET /v1/watch/keys").getresponse()
    for days, state in (((-61, 29), "valid"), ((-4, 2), "valid"), ((-900, 31), "valid"), ((-1, 2000000), "valid"),
                        ((-85, 5), "expiring")):
        expect(reload(web, pair(*days))["state"] == state, f"a certificate for the days {days} is {state}")
    good, other = pair(-1, 90), pair(-1, 90)
    for text, says in ((good[:200], "cannot read a certificate"), (good.split(KEY)[0], "cannot read a private key"),
                       (good.split(KEY)[0] + KEY + other.split(KEY)[1], "does not belong"),
                       (pair(1, 90), "not yet valid"), (pair(-9, -1), "expired")):
        expect(says in reload(web, text)["reload_error"] and says in web.log.read_text(), says)
    said = web.c.essaim(1, "web", as_json=False)
    expect("(expiring)" in said and "has expired" in said, said)
    found(web, "CERTIFICATE_EXPIRING")
    found(web, "CERTIFICATE_RELOAD")
    api("PUT /v1/keys/later", {"value": ""})
    api("POST /v1/events?name=later")
    expect(b"later" in watch.readline() and any(b"later" in text for text in iter(events.receive, None)),
           "streams have outlasted all reloads")


def renewals(web: Web) -> None:
    expect(restart(web, pair(1, 90)) == "not yet valid", "at the start, any certificate is better than none")
    expect(restart(web, pair(-9, -1)) == "expired", "a certificate that the server has not made is never replaced")
    found(web, "CERTIFICATE_INVALID")
    own = pair(-800, 20, "essaim-web")
    expect(restart(web, own) == "expiring" and reload(web, own)["state"] == "valid", "its own is renewed by a reload")
    expect(own.split(KEY)[1] in (web.data / "certificate.pem").read_text(), "with the same key")
    expect(restart(web, pair(-800, 5, "essaim-web")) == "valid", "and in its last week without one")
    with web.connect() as connection:
        served: Any = connection.getpeercert()
    first, last = (ssl.cert_time_to_seconds(served[name]) for name in ("notBefore", "notAfter"))
    expect(time.time() + 730 * 86400 < last <= first + 825 * 86400, served)
    wait_for(lambda: not findings(web), "the findings end", step=0.2)


@case("web certificates: a reload keeps connections, a bad pair is refused, and expiry is found or prevented", lasts=25)
def life_cycle(clusters: list[Any]) -> None:
    c = cluster(clusters, 1)
    web = Web(clusters, c, 1)
    reloads(web, Client(web, add_token(c, "ci", "admin")))
    renewals(web)


@case("web certificates: lego obtains and renews one from pebble, through the example hook", lasts=20, long=True)
def acme(clusters: list[Any]) -> None:
    c = cluster(clusters, 1)
    web = Web(clusters, c, 1)
    served, own, hook, settings = (web.data / name for name in ("certificate.pem", "pebble.pem", "hook", "pebble.json"))
    own.write_text(served.read_text())
    hook.write_text(EXAMPLE.with_name("lego-hook").read_text().replace("/etc/essaim/web.pem", str(served))
                    .replace("chgrp essaim-web", "chgrp root")
                    .replace("systemctl reload-or-restart essaim-web", f"kill -HUP {web.process.pid}"))
    hook.chmod(0o700)
    settings.write_text(json.dumps({"pebble": {
        "listenAddress": "127.0.0.1:14000", "managementListenAddress": "127.0.0.1:15000", "httpPort": 5002,
        "certificate": str(own), "privateKey": str(own)}}))
    env = {"PATH": os.environ["PATH"], "PEBBLE_VA_NOSLEEP": "1", "LEGO_CA_CERTIFICATES": str(own)}
    lego = ["lego", "--server", "https://127.0.0.1:14000/dir", "--path", f"{web.data}/lego", "--accept-tos", "--email",
            "ops@example.org", "--domains", "localhost", "--http", "--http.port", ":5002"]
    pebble = subprocess.Popen(["pebble", "-config", settings], env=env, stdout=subprocess.DEVNULL,
                              stderr=subprocess.DEVNULL)
    try:
        wait_for_port(14000)
        wait_for_port(15000)
        root = web.data / "root.pem"
        subprocess.run(["curl", "-fsS", "--cacert", own, "-o", root, "https://127.0.0.1:15000/roots/0"], env=env,
                       check=True)
        for words in (["run", "--run-hook"], ["renew", "--days", "9999", "--no-random-sleep", "--renew-hook"]):
            before = shown(web)["fingerprint"]
            done = subprocess.run([*lego, *words, str(hook)], env=env, capture_output=True, text=True, timeout=120)
            expect(done.returncode == 0, done.stdout + done.stderr)
            wait_for(lambda: shown(web)["fingerprint"] != before, "the hook has loaded the certificate")
            subprocess.run(["curl", "-sSI", "--cacert", root, f"https://localhost:{web.port}/"], env=env, check=True,
                           stdout=subprocess.DEVNULL)
    finally:
        pebble.kill()
        pebble.wait()
