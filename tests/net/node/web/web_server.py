"""essaim-web as an HTTPS server: its certificate, files, limits, and what it passes on."""
import gzip
import hashlib
import http.client
import json
import os
import select
import socket
import ssl
import subprocess
from pathlib import Path
from typing import Any

import daemon
from case import case
from cluster import expect, wait_for
from web_access import add_token, cluster
from web_site import ESSAIM_WEB, Client, Web


def fingerprint(web: Web) -> str:
    with web.connect() as connection:
        return hashlib.sha256(connection.getpeercert(True) or b"").digest().hex(":").upper()


def raw(web: Web, text: bytes) -> bytes:
    """Everything that the server sends until it closes."""
    with web.connect() as connection, connection.makefile("rb") as answer:
        connection.sendall(text)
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


def limits(web: Web, token: str) -> None:
    """No body is sent, so an answer shows that none was awaited."""
    bearer = f"Authorization: Bearer {token}\r\n"
    for headers, status in ((bearer + "Content-Length: 5000000000", 413), (bearer + "Transfer-Encoding: chunked", 411),
                            ("Content-Length: 100000", 401)):
        answer = raw(web, f"PUT /v1/keys/x HTTP/1.1\r\nHost: h\r\n{headers}\r\n\r\n".encode())
        expect(answer.startswith(f"HTTP/1.1 {status} ".encode()), f"{headers}: {answer!r}")
    for text in (b"\0\xff" * 50, b"GET /" + b"a" * 20000 + b" HTTP/1.1\r\n\r\n", b"OPTIONS /v1/status HTTP/1.1\r\n\r\n",
                 f"PUT /v1/keys/x HTTP/1.1\r\n{bearer}Content-Length: -1\r\n\r\n".encode(),
                 b"GET /v1/status HTTP/1.1\r\nConnection: Upgrade\r\nUpgrade: h2c\r\nHTTP2-Settings: AA\r\n\r\n"):
        expect(b" 200 " not in raw(web, text), text[:30])
    # Bytes that follow a request are not another request, and a client that leaves frees its watch.
    post = b"POST /v1/session HTTP/1.1\r\nContent-Length: 2\r\n\r\n{}"
    expect(raw(web, b"GET /v1/status HTTP/1.1\r\n\r\n" + post * 2).count(b"HTTP/1.1 ") == 1, "one response")
    for more, status in ((b"", b"200"), (post, b"400")):  # The library would spin on them during a watch.
        with web.connect() as connection:
            connection.sendall(f"GET /v1/watch/keys?progress HTTP/1.1\r\n{bearer}\r\n".encode() + more)
            expect(connection.recv(12) == b"HTTP/1.1 " + status, "the watch begins, unless something follows")
    Client(web, token)("GET /v1/status")
    watchers = [Client(web, token).websocket("/v1/watch/events") for _ in range(25)]
    expect([w.code for w in watchers] == [None] * 24 + ["limit_reached"], "watches are limited")
    Client(web, token)("GET /v1/status")
    for watcher in watchers:
        watcher.close()
    wait_for(lambda: Client(web, token).websocket("/v1/watch/events").code is None, "and are given back")
    crowd = [socket.create_connection(("127.0.0.1", web.port), 60, ("127.0.0.7", 0)) for _ in range(65)]
    closed = select.select(crowd, [], [], 60)[0]
    expect(closed == crowd[64:], f"one address has at most 64 connections: {len(closed)} were closed")
    Client(web, token)("GET /v1/status")
    for connection in crowd:
        connection.close()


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
    limits(web, token)
