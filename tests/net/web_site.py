"""essaim-web beside a test node, on the case's own loopback, with clients for HTTPS and WebSockets."""
import base64
import contextlib
import http.client
import json
import os
import socket
import ssl
import struct
import subprocess
from pathlib import Path
from typing import Any, NamedTuple, Optional

import daemon
from cluster import expect, wait_for

ESSAIM_WEB = os.path.join(daemon.BUILD, "node", "web", "essaim-web")
TEXT, BINARY, CLOSE, PING, PONG = 1, 2, 8, 9, 10


class Answer(NamedTuple):
    status: int
    headers: Any
    body: bytes

    @property
    def json(self) -> Any:
        return json.loads(self.body)

    @property
    def code(self) -> Optional[str]:
        return self.json["error"]["code"] if self.status >= 400 else None


class Web:
    """The runner ends it with the case's clusters, and judges its exit and its log."""

    def __init__(self, clusters: list[Any], c: Any, node: int, *options: str, announces: bool = True) -> None:
        self.c, self.node, self.options, self.port = c, node, options, 7850 + node
        self.origin = f"https://127.0.0.1:{self.port}"
        self.data, self.log = Path(c.folder, f"web{node}"), Path(c.folder, f"web{node}.log")
        self.announces = announces  # A daemon of an older release does not take the announcement.
        self.start()
        clusters.append(self)

    def start(self) -> None:
        words = [ESSAIM_WEB, "--socket", self.c[self.node].socket, "--listen", f"127.0.0.1:{self.port}",
                 "--data", str(self.data), *self.options]
        with open(self.log, "a") as log:
            self.process = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                            env=daemon.SANITIZED)
        wait_for(lambda: self.process.poll() is not None or self.is_ready(), "essaim-web is ready")
        expect(self.process.poll() is None, self.log.read_text())
        self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        given = dict(zip(words, words[1:])).get("--certificate")
        self.context.load_verify_locations(given or self.data / "certificate.pem")

    def is_ready(self) -> bool:
        return self.c[self.node].ask("web show")["running"] if self.announces else "listening" in self.log.read_text()

    def stop(self) -> int:
        self.process.terminate()
        return self.process.wait(60)

    def link(self, *options: str) -> str:
        """A one-time link for a browser."""
        return str(self.c.essaim(self.node, "web", "login", *options)["url"])

    def connect(self, source: str = "127.0.0.1") -> ssl.SSLSocket:
        """It checks the certificate, and that it names the address."""
        plain = socket.create_connection(("127.0.0.1", self.port), 90, (source, 0))
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        return self.context.wrap_socket(plain, server_hostname="127.0.0.1")

    # ---- what the runner asks of a cluster ----

    def __iter__(self) -> Any:
        return iter(())

    def close(self) -> list[str]:
        code = self.stop()
        return [f"essaim-web of n{self.node} ended with {code}: {self.log.read_text()[-3000:]}"] if code else []

    def forget(self) -> None:
        pass

    @property
    def folder(self) -> str:
        return str(self.c.folder)


class Client:
    """A browser with its cookie, or a program with a token. `exchanges` is for api_schema.py."""

    def __init__(self, web: Web, token: Optional[str] = None, source: str = "127.0.0.1") -> None:
        self.web, self.source, self.exchanges = web, source, list[Any]()
        self.headers = {"Authorization": f"Bearer {token}"} if token else {}

    def begin(self, request: str, body: Any = None, **headers: Optional[str]) -> http.client.HTTPConnection:
        """Sends the request. A header that is None is left out."""
        method, target = request.split()
        given = self.headers | {name.replace("_", "-"): value for name, value in headers.items()}
        connection = http.client.HTTPConnection("127.0.0.1", self.web.port)
        connection.sock = self.web.connect(self.source)
        connection.request(method, target, json.dumps(body) if isinstance(body, dict) else body,
                           {name: value for name, value in given.items() if value is not None})
        return connection

    def send(self, request: str, body: Any = None, **headers: Optional[str]) -> Answer:
        response = self.begin(request, body, **headers).getresponse()
        answer = Answer(response.status, response.headers, response.read())
        if cookie := answer.headers["Set-Cookie"]:
            self.headers = {"Cookie": cookie.split(";")[0], "Origin": self.web.origin, "X-Essaim-Page": "1"}
        if "/v1/" in request and answer.body:
            self.exchanges.append((*request.split(), body if isinstance(body, dict) else None, answer.status,
                                   answer.headers["Content-Type"], answer.json))
        return answer

    def __call__(self, request: str, body: Any = None, status: int = 200, **headers: Optional[str]) -> Any:
        """Asks again while there is no master."""
        def answered() -> Optional[Answer]:
            answer = self.send(request, body, **headers)
            return answer if answer.code != "no_master" or status == 503 else None
        answer = wait_for(answered, f"a master answers {request}", step=0.2)
        expect(answer.status == status, f"{request}: {answer.status} {answer.body[:500]!r}")
        return answer.json

    def run(self, request: str, body: Any = None) -> int:
        """Runs an operation to its end, and returns its number."""
        number = int(self(request, body, 202)["operation"])
        outcome = self(f"GET /v1/operations/{number}/result")
        expect(outcome["result"] == "done", f"{request}: {outcome}")
        return number

    def log_in(self, user: str, password: str) -> "Client":
        self.web.c[self.web.node].ask("node sync", timeout=60)
        self("POST /v1/session", {"user": user, "password": password})
        return self

    def follow_link(self, *options: str) -> "Client":
        self("POST /v1/session", {"link": self.web.link(*options).split("#login=")[1]})
        return self

    def websocket(self, target: str, **headers: str) -> "WebSocket":
        return WebSocket(self.web.connect(self.source), target,
                         {"Host": f"127.0.0.1:{self.web.port}"} | self.headers | headers)


class WebSocket:
    """`status` is that of the handshake, and `first` the first message."""

    def __init__(self, connection: ssl.SSLSocket, target: str, headers: dict[str, str]) -> None:
        self.connection, self.file = connection, connection.makefile("rb")
        lines = {"Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13",
                 "Sec-WebSocket-Key": base64.b64encode(os.urandom(16)).decode()} | headers
        connection.sendall(f"GET {target} HTTP/1.1\r\n".encode() +
                           "".join(f"{name}: {value}\r\n" for name, value in lines.items()).encode() + b"\r\n")
        self.status = int(self.file.readline().split()[1])
        http.client.parse_headers(self.file)
        self.first = json.loads(self.receive() or "{}") if self.status == 101 else {}
        self.code = self.first.get("error", {}).get("code")

    def send(self, data: bytes, kind: int = BINARY) -> None:
        """Its mask is zero, which leaves the data as it is."""
        size = struct.pack(">B", 0x80 | len(data)) if len(data) < 126 else struct.pack(">BH", 0xfe, len(data)) \
            if len(data) < 1 << 16 else struct.pack(">BQ", 0xff, len(data))
        self.connection.sendall(bytes([0x80 | kind]) + size + bytes(4) + data)

    def receive(self) -> Optional[bytes]:
        """None once it is closed."""
        with contextlib.suppress(ConnectionError, ssl.SSLError):
            while len(head := self.file.read(2)) == 2 and head[0] & 15 != CLOSE:
                size = head[1] if head[1] < 126 else int.from_bytes(self.file.read(2 if head[1] == 126 else 8), "big")
                data = self.file.read(size)
                if head[0] & 15 != PING:
                    return bytes(data)
                self.send(data, PONG)
        return None

    def rest(self) -> bytes:
        """Everything until it is closed."""
        return b"".join(iter(self.receive, None))

    def close(self) -> None:
        self.file.close()
        self.connection.close()
