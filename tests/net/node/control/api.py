"""The HTTP API on the control socket, through curl and Python's client. api_schema.py checks every answer."""
import contextlib
import http.client
import json
import pwd
import socket
import subprocess
import time
from pathlib import Path

import daemon
from case import case
from cluster import expect, new, wait_for
from watching import connect


def run_schema(*words, **given):
    return subprocess.run(["/usr/bin/python3", Path(daemon.FIXTURES, "api_schema.py"), *words],
                          input=json.dumps(given), text=True, capture_output=True)


def check_schemas(exchanges, succeed=(), refuse=()):
    """Every answer fits its schema; the routes in `succeed` and `refuse` have done that at least once."""
    done = run_schema(exchanges=exchanges, succeed=succeed, refuse=refuse)
    expect(done.returncode == 0, done.stderr[-3000:])


def nobody():
    account = pwd.getpwnam("nobody")
    return {"user": account.pw_uid, "group": account.pw_gid, "extra_groups": [], "cwd": "/"}


class Api:
    def __init__(self, node):
        self.node, self.exchanges = node, []

    def call(self, method, target, body=None, *options, status=200, **account):
        data = [] if body is None else ["--data-binary", "@-"]
        done = subprocess.run(["curl", "-sS", "-m", "60", "--noproxy", "*", "--unix-socket", self.node.socket,
                               "-X", method, *data, *options, "-w", "%{http_code} %{content_type}",
                               "http://localhost" + target], input=body if isinstance(body, str) else json.dumps(body),
                              text=True, capture_output=True, **account)
        text, _, trailer = done.stdout.rpartition("\n")
        expect(done.returncode == 0 and trailer.startswith(str(status)), f"{method} {target[:80]}: {done.stdout}")
        self.exchanges.append((method, target, body, status, trailer.split()[1], json.loads(text)))
        return json.loads(text)

    def fails(self, status, code, *request, says="", **account):
        error = self.call(*request, status=status, **account)["error"]
        expect(error["code"] == code and says in error["why"], f"{request[:2]}: {error}")

    def send(self, method, target):
        client = http.client.HTTPConnection("localhost")
        client.sock = connect(self.node)
        client.request(method, target)
        return client

    def watch(self, target):
        response = self.send("GET", target).getresponse()

        def read():
            for line in map(json.loads, response):
                self.exchanges.append(("GET", target, None, response.status, response.headers["Content-Type"], line))
                yield line
        return read()


def members_and_events(api):
    events = api.watch("/v1/watch/events")
    expect(next(events)["type"] == "start", "a watch begins with start")
    expect(api.call("GET", "/v1/master")["name"] == "n1", "the master")
    api.call("PATCH", "/v1/members/n1", {"tag": ["role=a b&c"]})
    expect(api.call("GET", "/v1/members/n1")["tags"] == {"role": "a b&c"}, "one member")
    expect(len(api.call("GET", "/v1/members?tag=role=a+b%26c&state=left&state=reachable")) == 1, "filters")
    expect(api.call("GET", "/v1/members?tag=role&tag=other") == [], "every tag must match")
    api.fails(404, "node_not_found", "GET", "/v1/members/n9")
    api.call("POST", "/v1/events", {"name": "deploy", "payload": "s3cret"})
    sent = next(event for event in events if event["type"] == "user")
    expect(sent["payload"] == "s3cret" and sent in api.call("GET", "/v1/events"), sent)


def keys(api):
    position = api.call("GET", "/v1/status")["position"]
    version = api.call("PUT", "/v1/keys/a/b+%C3%A9", {"value_base64": "AP8=", "ttl_ms": 600000})["version"]
    expect(api.call("GET", "/v1/keys/a%2Fb+%C3%A9?local=true")["value_base64"] == "AP8=", "a binary value")
    expect([row["key"] for row in api.call("GET", "/v1/keys?prefix=a/")] == ["a/b+é"], "the list")
    api.fails(409, "version_mismatch", "DELETE", "/v1/keys/a/b+%C3%A9?if_version=1")
    api.call("DELETE", f"/v1/keys/a/b+%C3%A9?if_version={version}")
    api.fails(404, "key_not_found", "DELETE", "/v1/keys/a/b+%C3%A9")
    api.call("PUT", "/v1/keys/big", {"value": "x" * 65536}, "-H", "Expect: 100-continue", "--expect100-timeout", "99")
    api.call("POST", "/v1/txn", {"operations": [{"op": "put", "key": "t/1", "value": "x", "ttl_ms": 60000}]})
    api.call("PATCH", "/v1/keys/t/1", {"ttl_ms": 90000})
    expect(api.call("GET", "/v1/keys?prefix=t/&values")["keys"][0]["value"] == "x", "a list with values")
    expect(api.call("DELETE", "/v1/keys/t/?prefix")["deleted"] == 1, "a prefix delete")
    expect(next(api.watch("/v1/watch/keys?prefix=none&progress"))["has_master"], "a quiet watch has a position")
    expect(api.call("GET", "/v1/checks") == [], "no checks")
    changes = api.watch(f"/v1/watch/keys?prefix=a/&after={position}")
    expect(next(changes)["version"] == version and next(changes)["value"] is None, "the watch resumes")
    return changes


def locks(api):
    grant = api.call("POST", "/v1/locks/job", {"ttl_ms": 600000})
    ticket = {"ticket": grant["ticket"]}
    expect(api.call("PUT", "/v1/locks/job", ticket)["fence"] == grant["fence"], "a renewal keeps the fence")
    api.call("PUT", "/v1/locks/job", ticket | {"ttl_ms": 600000})
    api.fails(410, "lock_lost", "PUT", "/v1/locks/job", ticket | {"ttl_ms": 600001}, says="shorter TTL")
    sent = time.monotonic()
    waiters = [api.send("POST", "/v1/locks/job?ttl_ms=3600000") for _ in range(32)]
    wait_for(lambda: len(api.call("GET", "/v1/locks")[0]["waiters"]) == 32, "all wait")
    api.fails(429, "limit_reached", "POST", "/v1/locks/job", says="32")
    api.fails(409, "lock_held", "POST", "/v1/locks/job", {"wait_ms": 0})
    for waiter in waiters[:-1]:
        waiter.close()
    api.call("DELETE", f"/v1/locks/job?ticket={grant['ticket']}")
    second = json.load(waiters[-1].getresponse())
    expect(second["fence"] > grant["fence"], "the remaining waiter gets the lock")
    expect(0 < second["valid_ms"] - second["ttl_ms"] <= (time.monotonic() - sent) * 1000, f"the wait counts: {second}")
    api.fails(410, "lock_lost", "PUT", "/v1/locks/job", ticket)


def permissions(api):
    expect("s3cret" not in str(api.call("GET", "/v1/events", **nobody())), "payloads are as private as values")
    for request in ("GET /v1/keys/big", "GET /v1/keys?values", "POST /v1/txn",
                    "GET /v1/watch/keys", "DELETE /v1/keys/big", "POST /v1/locks/x",
                    "POST /v1/events?name=x", "PATCH /v1/members/n1?untag=role"):
        api.fails(403, "permission_denied", *request.split(), **nobody())


def bad_requests(api):
    api.fails(404, "route_not_found", "GET", "/")
    api.fails(405, "method_not_allowed", "POST", "/v1/keys/k", says="PUT")
    for body in ("{", "[]", {"value": 1}, {"value": "", "if_verison": 0}, {"value": "", "ttl_ms": 0}, {}):
        api.fails(400, "invalid_request", "PUT", "/v1/keys/k", body)
    for target in ("/v1/keys/big%00x", "/v1/keys/%ff", "/v1/keys?prefix=a&prefix=b", "/v1/events?lines=-1"):
        api.fails(400, "invalid_request", "GET", target)
    api.fails(413, "too_large", "PUT", "/v1/keys/k", {"value": "x" * 65537}, says="65536")
    api.fails(413, "too_large", "PUT", "/v1/keys/k", {"value": "x" * 900000}, says="262144")
    api.fails(413, "too_large", "GET", "/v1/keys/" + "k" * 9000, says="8192")
    with contextlib.ExitStack() as stack:
        for _ in range(128):
            stack.enter_context(connect(api.node))
        api.node.stop()  # so that the request is there when the connection is accepted
        surplus = api.send("GET", "/v1/status")
        api.node.cont()
        expect(surplus.getresponse().status == 429, "a surplus connection is refused in HTTP")


def raw(node, request, half_close=False):
    """The response to those bytes, up to the end of the connection."""
    with connect(node) as connection:
        connection.settimeout(30)
        connection.sendall(request)
        if half_close:
            connection.shutdown(socket.SHUT_WR)
        return connection.makefile("rb").read().decode()


def conditional_writes(api):
    version = api.call("PUT", "/v1/keys/once", {"value": "1"}, "-H", "If-None-Match: *")["version"]
    api.fails(412, "precondition_failed", "PUT", "/v1/keys/once", {"value": "2"}, "-H", "If-None-Match: *")
    api.fails(412, "precondition_failed", "DELETE", "/v1/keys/once", None, "-H", f'If-Match: "{version + 1}"')
    for header in ("If-Match: *", 'If-None-Match: "1"', "If-Unmodified-Since: Sat, 01 Jan 2000 00:00:00 GMT"):
        api.fails(400, "invalid_request", "PUT", "/v1/keys/once", {"value": "2"}, "-H", header)
    api.fails(400, "invalid_request", "POST", "/v1/events?name=x", None, "-H", "If-None-Match: *")
    response = api.send("GET", "/v1/keys/once").getresponse()
    expect((json.load(response)["value"], response.headers["ETag"]) == ("1", f'"{version}"'), "the key is unchanged")
    api.call("PUT", "/v1/keys/once", {"value": "2"}, "-H", f'If-Match: "{version}"')


def ordinary_bodies(api):
    client = http.client.HTTPConnection("localhost")
    client.sock = kept = connect(api.node)
    for body in (iter([b'{"value"', b': "x"}']), '{"value": "x", "ttl_ms": null}', '{"value": "x", "ttl_ms": 30000.0}',
                 '{"value_base64": "eHh4\\neHh4\\n"}'):
        client.request("PUT", "/v1/keys/k", body)
        response = client.getresponse()
        expect(response.status == 200 and "version" in json.load(response), f"{body} is accepted")
    expect(client.sock is kept, "the connection is kept")
    expect(api.call("GET", "/v1/keys/k")["value"] == "xxxxxx", "base64 may have line breaks")
    api.fails(400, "invalid_request", "PUT", "/v1/keys/k", {"value": "a", "value_base64": "Yg=="}, says="not both")


def ordinary_framing(api):
    put = b'PUT /v1/keys/k HTTP/1.1\r\nContent-Length: 13\r\n\r\n{"value":"y"}'
    expect(raw(api.node, put, half_close=True).startswith("HTTP/1.1 200"), "a half-closed connection is answered")
    last = b" HTTP/1.1\r\nHost: h\r\nConnection: close\r\n\r\n"
    both = raw(api.node, put + b"GET http://h/v1/keys/k" + last)
    expect(both.count("HTTP/1.1 200") == 2 and '"value":"y"' in both, f"pipelining and the absolute form: {both}")
    head = raw(api.node, b"HEAD /v1/status" + last)
    expect(head.startswith("HTTP/1.1 200") and head.endswith("\r\n\r\n"), f"HEAD has no body: {head}")
    expect("Allow: GET, HEAD\r\n" in raw(api.node, b"DELETE /v1/status" + last), "405 names the methods")
    lines = raw(api.node, b"GET /v1/log?lines=2 HTTP/1.1\r\n\r\n").partition("\r\n\r\n")[2].splitlines()
    expect([type(json.loads(line)) for line in lines] == [dict] * 2, "a stream has no chunks")
    expect("limit of 5 s" in raw(api.node, put[:-3]), "an incomplete request is refused in time")


def abandoned_streams(api):
    """A client that closes with unread data resets its connection."""
    def descriptors():
        return len(list(Path(f"/proc/{api.node.process.pid}/fd").iterdir()))
    before = descriptors()
    with contextlib.ExitStack() as stack:
        for connection in [stack.enter_context(connect(api.node)) for _ in range(20)]:
            connection.sendall(b"GET /v1/watch/keys?prefix=quiet HTTP/1.1\r\n\r\n")
            expect(connection.recv(4) == b"HTTP", "the stream has begun")
    wait_for(lambda: descriptors() < before + 20, "the daemon has closed them, without writing to them")


@case("scripting: the HTTP API serves ordinary clients: chunks, conditions, kept and half-closed connections")
def ordinary_clients(clusters):
    api = Api(new(clusters, 1).start().form()[1])
    conditional_writes(api)
    ordinary_bodies(api)
    ordinary_framing(api)
    abandoned_streams(api)


@case("scripting: the HTTP API answers as its OpenAPI description says, with the control socket's permissions")
def conformance(clusters):
    c = new(clusters, 1)
    c[1].settings = "[kv]\nreaders = group"
    api = Api(c.start()[1])
    api.call("GET", "/v1/status")
    api.fails(409, "not_member", "GET", "/v1/members")
    c.form()
    members_and_events(api)
    changes = keys(api)
    locks(api)
    permissions(api)
    bad_requests(api)
    c[1].terminate()
    expect(next(changes)["error"]["code"] == "daemon_unavailable", "the last line of a watch says why it ends")
    check_schemas(api.exchanges)
