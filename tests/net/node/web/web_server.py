"""essaim-web as an HTTPS server: its certificate, files, limits, and what it passes on."""
import contextlib
import gzip
import hashlib
import http.client
import json
import os
import re
import ssl
import subprocess
from pathlib import Path
from typing import Any

import daemon
from case import case
from cluster import expect, wait_for
from web_access import add_token, cluster
from web_site import ESSAIM_WEB, Client, Web

# Node.js sends a body from write() in chunks.
NODE_CLIENT = """const [url, token] = process.argv.slice(1), https = require('https');
const agent = new https.Agent({keepAlive: true});
const put = (then) => {
    const request = https.request(url, {method: 'PUT', agent, headers: {Authorization: `Bearer ${token}`}}, (answer) =>
        answer.resume().on('end', () => { console.log(answer.statusCode, request.reusedSocket); setImmediate(then); }));
    request.write('{"value": ');
    request.end('"node"}');
};
put(() => put(() => agent.destroy()));"""


def fingerprint(web: Web) -> str:
    with web.connect() as connection:
        return hashlib.sha256(connection.getpeercert(True) or b"").digest().hex(":").upper()


def raw(web: Web, text: bytes) -> bytes:
    """Everything that the server sends until it closes. Each request gets the header Host."""
    with web.connect() as connection, connection.makefile("rb") as answer:
        connection.sendall(text.replace(b" HTTP/1.1\r\n", b" HTTP/1.1\r\nHost: h\r\n"))
        try:
            return bytes(answer.read())
        except (ConnectionError, ssl.SSLError):
            return b""


def refused_start(says: str, *words: object, code: int = 2) -> None:
    done = subprocess.run([ESSAIM_WEB, *map(str, words)], text=True, capture_output=True, timeout=60,
                          env=daemon.SANITIZED | {"ASAN_OPTIONS": "detect_leaks=0"})
    expect(done.returncode == code and says in done.stderr, f"{words}: {done.returncode} {done.stderr}")


def certificates(c: Any, web: Web) -> None:
    own = fingerprint(web)
    expect(own in c.essaim(1, "web", as_json=False), "the command line shows the fingerprint")
    expect((web.data / "certificate.pem").stat().st_mode & 0o077 == 0, "the key is private")
    expect(web.stop() == 0, "it stops cleanly")
    wait_for(lambda: not c[1].ask("web show")["running"], "the daemon notices the end")
    web.start()
    expect(fingerprint(web) == own, "the certificate is kept")
    key, certificate = Path(c.folder, "key.pem"), Path(c.folder, "given.pem")
    subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-384", "-nodes",
                    "-subj", "/CN=given", "-addext", "subjectAltName=IP:127.0.0.1", "-keyout", key, "-out",
                    certificate], check=True, capture_output=True)
    here = ["--listen", f"127.0.0.1:{web.port}", "--socket", c[1].socket]
    refused_start("--key", *here, "--certificate", certificate)
    refused_start("does not belong", *here, "--certificate", web.data / "certificate.pem", "--key", key)
    refused_start("--data", *here, "--data", key)
    refused_start("--listen", "--listen", "127.0.0.1:99999", "--data", web.data)
    refused_start("--trusted-proxy", *here, "--data", web.data, "--trusted-proxy", "127.0.0.1/33")
    refused_start("in use", *here, "--data", web.data, code=1)
    web.stop()
    wait_for(lambda: not c[1].ask("web show")["running"], "the daemon notices the end")
    web.options += ("--certificate", str(certificate), "--key", str(key))
    web.start()
    expect(c[1].ask("web show")["fingerprint"] == fingerprint(web) != own, "a given certificate is used")


def files(web: Web, script: bytes) -> None:
    browser = Client(web)
    index = browser.send("GET /")
    expect(index.body == b"<p>page" and "default-src 'none'" in index.headers["Content-Security-Policy"], index)
    expect(browser.send("GET /", If_None_Match=index.headers["ETag"]).status == 304, "an unchanged file")
    expect(browser.send("GET /app.js").body == script, "a large file")
    expect(gzip.decompress(browser.send("GET /app.js", Accept_Encoding="br, gzip").body) == script, "compressed")
    expect(browser.send("HEAD /app.js").headers["Content-Length"] == str(len(script)), "HEAD")
    for path in ("/../outside.txt", "/%2e%2e/outside.txt", "/..%2foutside.txt", "/app.js.gz", "/missing.js"):
        expect(b"secret" not in raw(web, f"GET {path} HTTP/1.1\r\nConnection: close\r\n\r\n".encode()), path)
    plain = http.client.HTTPConnection("127.0.0.1", web.port, timeout=60)
    plain.request("GET", "/")
    expect(plain.getresponse().headers["Location"] == web.origin + "/", "plain HTTP is sent to HTTPS")


def passing_on(web: Web, token: str) -> None:
    api = Client(web, token)
    version = api("PUT /v1/keys/a/b+%C3%A9%3F%25", {"value": "x" * 65536})["version"]
    expect([row["key"] for row in api("GET /v1/keys?prefix=a/b%2B")] == ["a/b+é?%"], "escapes survive")
    for key in ("odd//a/./b", "odd/c;d&e=f"):
        api(f"PUT /v1/keys/{key}", {"value": "x"})
    expect([row["key"] for row in api("GET /v1/keys?prefix=odd")] == ["odd//a/./b", "odd/c;d&e=f"], "paths are kept")
    api("PATCH /v1/members/n1", {"tag": ["role=a b&c=d"]})
    expect(len(api("GET /v1/members?tag=role%3Da+b%26c=d&state=left&state=reachable")) == 1, "and so do queries")
    api("PUT /v1/keys/a/b+%C3%A9%3F%25", {"value": "y"}, 412, If_Match=f'"{version + 1}"')
    api("PUT /v1/keys/a/b+%C3%A9%3F%25", {"value": "y"}, 400, If_Match='W/"1"')
    api("DELETE /v1/keys/a/b+%C3%A9%3F%25", {"if_version": version + 1}, 409)
    expect(api.send("HEAD /v1/status").status == 200, "HEAD")
    for number in range(24):
        api(f"PUT /v1/keys/big/{number}", {"value": f"{number:02}" * 30000})
    expect([row["value"] for row in api("GET /v1/keys?prefix=big/2&values")["keys"]][1] == "20" * 30000, "a long list")
    packed = api.begin("GET /v1/keys?prefix=big/&values", Accept_Encoding="gzip").getresponse().read()
    expect(len(packed) < 50000 and len(json.loads(gzip.decompress(packed))["keys"]) == 24, "it can be compressed")
    backup = api.begin("GET /v1/cluster/backup").getresponse().read()
    expect(json.loads(backup.splitlines()[-1])["rows"] > 24, "a stream is passed on to its end")
    curl = ["curl", "-sS", "-m", "60", "--noproxy", "*", "--cacert", web.options[-3], "-H",
            f"Authorization: Bearer {token}"]
    said = subprocess.check_output([*curl, "-X", "POST", f"{web.origin}/v1/events?name=deploy"], text=True)
    expect("error" not in json.loads(said), f"a POST without a body: {said}")
    done = subprocess.run([*curl, "-v", "--expect100-timeout", "60", "-T", "-", f"{web.origin}/v1/keys/by/curl"],
                          input='{"value": "curl"}', text=True, capture_output=True)
    expect("< HTTP/1.1 100 " in done.stderr and api("GET /v1/keys/by/curl")["value"] == "curl", done.stderr)
    said = subprocess.check_output(["node", "-e", NODE_CLIENT, f"{web.origin}/v1/keys/by/node", token], text=True,
                                   env=os.environ | {"NODE_EXTRA_CA_CERTS": web.options[-3]}, timeout=90)
    expect(said == "200 false\n200 true\n" and api("GET /v1/keys/by/node")["value"] == "node", said)


def kept_connections(web: Web, token: str) -> None:
    requests = (f"GET /v1/status HTTP/1.1\r\nAuthorization: Bearer {token}\r\n\r\n\r\n",
                "GET /v1/status HTTP/1.1\r\n\r\n", "POST /v1/session HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}\r\n",
                "OPTIONS / HTTP/1.1\r\n\r\n", "HEAD /app.js HTTP/1.1\r\n\r\n",
                f"GET {web.origin}/ HTTP/1.1\r\nConnection: close\r\n\r\n")
    statuses = re.findall(rb"HTTP/1.1 (\d+)", raw(web, "".join(requests).encode()))
    expect(statuses == b"200 401 400 405 200 200".split(), f"each request has only its own credential: {statuses}")
    browser = Client(web).follow_link()
    browser("GET /v1/status", Cookie=f"other={'x' * 15000}; {browser.headers['Cookie']}")


def streams(web: Web, token: str) -> None:
    api = Client(web, token)
    quiet = api.begin("GET /v1/watch/keys?prefix=w").getresponse()
    beating = api.begin("GET /v1/watch/keys?prefix=w", X_Essaim_Heartbeat="1").getresponse()
    expect(beating.chunked and [beating.readline(), beating.readline()] == [b"\n"] * 2, "heartbeats are empty lines")
    api("PUT /v1/keys/w", {"value": "1"})
    expect(json.loads(quiet.readline())["key"] == "w", "only for those who ask")
    api("GET /v1/watch/keys", status=400, X_Essaim_Heartbeat="often")


def limits(web: Web, token: str) -> None:
    """No body is sent, so an answer shows that none was awaited."""
    bearer = f"Authorization: Bearer {token}\r\n"
    for headers, status in ((bearer + "Content-Length: 5000000000", 413), ("Content-Length: 100000", 401),
                            ("Content-Length: 5\r\nTransfer-Encoding: chunked", 400),
                            ("Content-Length: 5\r\nContent-Length: 6", 400)):
        answer = raw(web, f"PUT /v1/keys/x HTTP/1.1\r\n{headers}\r\n\r\n".encode())
        expect(answer.startswith(f"HTTP/1.1 {status} ".encode()), f"{headers}: {answer!r}")
    for text in (b"\xff\0" * 50, b"GET /" + b"a" * 20000 + b" HTTP/1.1\r\n\r\n", b"OPTIONS /v1/status HTTP/1.1\r\n\r\n",
                 f"PUT /v1/keys/x HTTP/1.1\r\n{bearer}Content-Length: -1\r\n\r\n".encode(),
                 b"GET /v1/status HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: h2c\r\nHTTP2-Settings: AA\r\n\r\n"):
        expect(b" 200 " not in raw(web, text.removesuffix(b"\r\n") + b"Connection: close\r\n\r\n"), text[:30])
    Client(web, token)("PUT /v1/keys/x", bytes(8 << 20), 413)  # This client reads only after it has sent everything.
    Client(web, token)("PUT /v1/keys/x", [bytes(100000)] * 3, 413)
    Client(web)("POST /v1/session", [bytes(3000)] * 2, 401)
    Client(web, token)("GET /v1/status", status=413, Cookie="x" * 17000)


def ends_of_streams(c: Any, web: Web, token: str) -> None:
    client = Client(web, token)
    with client.begin("HEAD /v1/cluster/backup", Connection="close").sock as line:
        head, _, rest = line.makefile("rb").read().partition(b"\r\n\r\n")
    expect(b" 200 " in head and rest == b"", f"nothing follows the answer to HEAD: {rest!r}")
    for i in range(40):
        client(f"PUT /v1/keys/large{i}", {"value": "x" * 60000})
    expect(client.begin("GET /v1/cluster/backup").getresponse().read().endswith(b"}\n"), "a whole backup arrives")
    Path("/proc/sys/net/ipv4/tcp_wmem").write_text("4096 16384 65536")  # of the case's namespace
    backup = client.begin("GET /v1/cluster/backup").getresponse()
    c[1].crash()
    with contextlib.suppress(http.client.IncompleteRead):
        expect(False, f"a part of a backup looks complete: {backup.read()[-100:]!r}")


@case("web server: certificates, files, escapes, conditions, streams, and limits before the body", lasts=15)
def server(clusters: list[Any]) -> None:
    c = cluster(clusters, 1)
    assets, script = Path(c.folder, "assets"), os.urandom(700000)
    assets.mkdir()
    for name, contents in (("index.html", b"<p>page"), ("app.js", script), ("app.js.gz", gzip.compress(script)),
                           ("../outside.txt", b"secret")):
        (assets / name).write_bytes(contents)
    web, token = Web(clusters, c, 1, "--assets", str(assets)), add_token(c, "ci", "admin")
    certificates(c, web)
    files(web, script)
    passing_on(web, token)
    kept_connections(web, token)
    streams(web, token)
    limits(web, token)
    ends_of_streams(c, web, token)
