"""essaim-web between clients and a scripted daemon, either of which stalls or leaves."""
import contextlib
import http.client
import itertools
import os
import select
import socket
import struct
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor
from types import SimpleNamespace
from typing import Any

from case import case
from cluster import expect, wait_for
from web_site import CLOSE, PING, Client, Web, WebSocket

STREAM = b"HTTP/1.1 200 OK\r\n\r\n"
BLOCK = os.urandom(1 << 16)
BUFFERED_MAX = 64 << 20  # far more than the kernel's buffers hold


class Script:
    """It stands for a cluster, and lets the case play the daemon."""

    def __init__(self) -> None:
        self.temporary = tempfile.TemporaryDirectory()
        self.folder, self.listener = self.temporary.name, socket.socket(socket.AF_UNIX)
        self.listener.bind(f"{self.folder}/socket")
        self.listener.listen()
        self.listener.settimeout(60)

    def __getitem__(self, node: int) -> Any:
        return SimpleNamespace(socket=self.listener.getsockname())

    def answer(self, text: bytes) -> socket.socket:
        link = self.listener.accept()[0]
        link.settimeout(60)
        link.recv(65536)
        link.sendall(text)
        return link

    def console(self, client: Client) -> tuple[WebSocket, socket.socket]:
        result = b'{"code":0,"result":{}}'
        with ThreadPoolExecutor() as pool:
            link = pool.submit(self.answer, struct.pack(">I", len(result)) + result)
            return client.websocket("/v1/vms/a/console"), link.result()


def rests(web: Web) -> None:
    def is_asleep() -> bool:
        before = web.cpu_ns()
        time.sleep(0.3)
        return web.cpu_ns() == before
    wait_for(is_asleep, "the server does not spin", 20)


def fill(web: Web, line: socket.socket, send: Any) -> bytes:
    """Sends until the server takes no more."""
    count = 0
    while select.select([], [line], [], 0.5)[1]:
        send(BLOCK)
        count += 1
        expect(count * len(BLOCK) < BUFFERED_MAX, "a slow reader stops the writer")
    rests(web)
    return BLOCK * count


def slow_readers(script: Script, web: Web, client: Client) -> None:
    request = client.begin("GET /v1/cluster/backup")
    with script.answer(STREAM) as link:
        sent = fill(web, link, link.sendall)
    expect(request.getresponse().read() == sent, "a slow client gets the whole stream")
    console, link = script.console(client)
    sent = fill(web, link, link.sendall)
    link.close()
    expect(console.rest() == sent, "and all of a console's output")
    console, link = script.console(client)
    console.send(b"there?", PING)
    expect(console.receive() == b"there?", "a ping is answered, and is not input")
    sent = fill(web, console.connection, console.send)
    with ThreadPoolExecutor() as pool:
        received = pool.submit(link.makefile("rb").read)
        console.send(b"", CLOSE)
        console.close()
    expect(received.result() == sent, "a slow daemon gets all that was sent before the close")


def departures(script: Script, web: Web, client: Client) -> None:
    older = client.begin("GET /missing")  # It must not delay the end of the others.
    older.getresponse().read()
    before = web.descriptors()
    for answer in (b"", STREAM):
        for more in (b"", b"\r\n", b"GET / HTTP/1.1\r\n\r\n"):
            request, link = client.begin("GET /v1/watch/keys"), script.answer(answer)
            request.sock.sendall(more)
            rests(web)
            request.close()
            expect(link.recv(1) == b"", "a waiting request ends with its client")
            wait_for(lambda: web.descriptors() == before, "and is freed", 20)
    request = client.begin("PUT /v1/keys/a")
    script.answer(b"").close()
    expect(request.getresponse().status == 504, "the outcome of a change without an answer is unknown")
    for encoding in ("identity", "gzip"):
        request = client.begin("GET /v1/keys", Accept_Encoding=encoding)
        script.answer(b"HTTP/1.1 200 OK\r\nContent-Length: 99999\r\n\r\n" + BLOCK).close()
        with contextlib.suppress(http.client.IncompleteRead):
            expect(False, f"half an answer looks complete: {len(request.getresponse().read())}")


def crowds(script: Script, web: Web, client: Client) -> None:
    neighbour = Client(web, source="127.0.0.2").connect()
    watch, link = client.begin("GET /v1/watch/keys"), script.answer(STREAM)
    idle = [socket.create_connection(("127.0.0.1", web.port), 60) for _ in range(600)]
    expect(client.send("GET /missing").status == 404, "idle connections keep nobody out, even at their address")
    closed = select.select(idle, [], [], 0)[0]
    expect(idle[0] in closed and len(closed) >= 600 - 512, f"the oldest make room: {len(closed)}")
    neighbour.request("GET", "/missing")
    link.sendall(b"event\n")
    expect(neighbour.getresponse().status == 404 and watch.getresponse().readline() == b"event\n", "and only they")
    del idle, closed
    stalled = [client.begin("PUT /v1/keys/a", bytes(250000), Content_Length="250001") for _ in range(70)]
    stalled[0].sock.settimeout(20)
    with contextlib.suppress(ConnectionError):
        expect(stalled[0].sock.recv(1) == b"", "the oldest incomplete body makes room")
    request, link = client.begin("PUT /v1/keys/a", bytes(50000)), script.answer(STREAM)
    expect(request.getresponse().status == 200, "for a complete one")


def flood_throttles_others(web: Web, source: str, header: str) -> bool:
    """The requests are pipelined, so that the case's own speed does not matter."""
    with web.connect(source) as line, line.makefile("rb") as answers:
        for first in range(0, 20000, 200):
            line.sendall("".join(f"PUT /v1/keys/a HTTP/1.1\r\nHost: h\r\nOrigin: other\r\n{header.format(i)}\r\n\r\n"
                                 for i in range(first, first + 200)).encode())
            statuses = (text.split()[1] for text in answers if text.startswith(b"HTTP/"))
            if b"429" in list(itertools.islice(statuses, 200)):
                break
        else:
            expect(False, "the flood is throttled")
        line.sendall(b"HEAD /missing HTTP/1.1\r\nHost: h\r\n\r\n" * 200)
        return b"429" in list(itertools.islice(statuses, 200))


def leaves_room(web: Web, host: int, header: str) -> bool:
    """Two keys share an allowance once in 1,024 times (rate_limit.h), so a second address is tried."""
    return any(not flood_throttles_others(web, source, header) for source in (f"127.0.0.{host}", f"127.0.1.{host}"))


def rates(script: Script, web: Web, client: Client) -> None:
    with contextlib.suppress(PermissionError):  # On a busy machine, the server must still outrun its limit.
        os.setpriority(os.PRIO_PROCESS, web.process.pid, -10)
    flood_throttles_others(web, "127.0.0.3", "Authorization: Bearer t{}")  # New tokens do not raise the rate.
    expect(client.send("GET /missing").status == 404, "another address has its own")
    expect(leaves_room(web, 4, "Authorization: Bearer revoked"), "one script leaves room")
    expect(leaves_room(web, 5, "Accept: */*"), "also one without a token")


@case("web flow: slow readers stop the writer, departed clients are freed, and idle ones make room", lasts=15)
def flow(clusters: list[Any]) -> None:
    script = Script()
    web = Web(clusters, script, 1, "--listen", ":7851", announces=False)  # all addresses of the case's namespace
    with script.answer(b""):  # the announcement
        client, before = Client(web, "x" * 512), web.descriptors()
        for part in (slow_readers, departures, crowds, rates):
            part(script, web, client)
            wait_for(lambda: web.descriptors() == before, f"{part.__name__} leaves no descriptor", 20)
        console, link = script.console(client)
        request, waiting = client.begin("GET /v1/watch/keys"), script.answer(b"")
        expect(web.stop() == 0 and link.recv(1) == waiting.recv(1) == b"", "it stops cleanly with open requests")
        console.close()
        request.close()


@case("web flow: silent clients are closed, and quiet streams are not", lasts=100, long=True)
def silence(clusters: list[Any]) -> None:
    script = Script()
    web = Web(clusters, script, 1, announces=False)
    with script.answer(b""), ThreadPoolExecutor() as pool:
        client = Client(web, "x")
        watch, events = client.begin("GET /v1/watch/keys"), script.answer(STREAM)
        console, output = script.console(client)
        received = pool.submit(console.receive)  # It answers pings.
        before = web.descriptors()
        silent = [socket.create_connection(("127.0.0.1", web.port)), web.connect(), *script.console(client),
                  client.begin("PUT /v1/keys/a", b"{", Content_Length="2"), client.begin("GET /v1/cluster/backup")]
        unread = script.answer(STREAM)
        fill(web, unread, unread.sendall)
        wait_for(lambda: web.descriptors() <= before, f"all are closed: {silent}", 150, 1)
        events.sendall(b"event\n")
        output.sendall(b"text")
        expect((watch.getresponse().readline(), received.result()) == (b"event\n", b"text"), "the others go on")
