"""What the cases of everyday operations share: commands on the site of migration_site.py, and an HTTP server."""
import contextlib
import json
import os
import socket
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from xml.etree import ElementTree

import lab
from cluster import expect, wait_for
from migration_site import Site

MIB = 1 << 20


def site(clusters: list[Any]) -> Site:
    s = Site(clusters)
    wait_for(lambda: all(node.status().get("level", 0) >= 6 for node in s.c), "the level is 6")
    return s


def run(s: Site, *words: object, node: int = 3) -> str:
    return str(s.c.essaim(node, *words, "--timeout", "50s", as_json=False, timeout=70))


def refused(s: Site, *words: object, says: str, code: int = 1, dry_run: bool = True, node: int = 3) -> None:
    """The dry run must agree with the real command."""
    for more in (["--dry-run"], []) if dry_run else ([],):
        talk = " ".join(s.c.refused(node, *words, *more, "--timeout", "50s", code=code).split())
        expect(says in talk, f"{words} {more} does not say '{says}': {talk}")


def xml(s: Site, name: str, node: int = 1, live: bool = False) -> ElementTree.Element:
    return ElementTree.fromstring(s.h[node].virsh("dumpxml", name, *([] if live else ["--inactive"])).stdout)


def values(root: ElementTree.Element, path: str, attribute: str) -> list[str]:
    return [element.get(attribute, "") for element in root.findall(path)]


def disks(s: Site, name: str, node: int = 1, live: bool = False) -> list[str]:
    return values(xml(s, name, node, live), "devices/disk/source", "file")


def shown(s: Site, name: str, *keys: str) -> Any:
    """`vm show`, once it has those keys. They are missing while a busy host does not answer in time."""
    return wait_for(lambda: next((vm for vm in s.c.essaim(3, "vm", "show", name)["vms"]
                                  if all(key in vm for key in keys)), None), f"'{name}' is shown with {keys}", step=0.3)


def volumes(s: Site) -> set[str]:
    """The volumes that the ledger has."""
    s.c.essaim(3, "node", "sync", as_json=False)
    listed = s.c.essaim(3, "volume", "list")
    return {f"{volume['storage']}/{volume['name']}" for volume in listed["recorded"]}


def result_of(s: Site, *words: object) -> Any:
    said = s.c.essaim(3, *words, "--json", as_json=False)
    return json.loads(said[said.rfind("\n{") + 1:])  # Progress comes before the result.


def local_file(s: Site, name: str, contents: bytes) -> str:
    path = Path(s.c.folder, name)
    path.write_bytes(contents)
    return str(path)


class FileServer:
    """Serves `data` on the loopback of one node. Each entry of `breaks` ends one transfer after so many bytes."""

    def __init__(self, s: Site, node: int, data: bytes) -> None:
        self.data, self.breaks, self.ranges, self.offsets = data, list[int](), True, list[int]()
        owner = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self) -> None:
                with contextlib.suppress(OSError):
                    owner.answer(self)

            def log_message(self, *words: Any) -> None:
                pass

        def listen() -> None:
            lab.enter_namespace(s.c.network.namespace(node))  # only this thread
            self.listener = socket.create_server(("127.0.0.1", 0))
        thread = threading.Thread(target=listen)
        thread.start()
        thread.join()
        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler, bind_and_activate=False)
        server.socket = self.listener
        self.url = f"http://127.0.0.1:{self.listener.getsockname()[1]}"
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def answer(self, request: BaseHTTPRequestHandler) -> None:
        path = os.path.basename(request.path)
        if path in ("moved", "outside"):
            request.send_response(302)
            request.send_header("Location", "/file" if path == "moved" else "file:///etc/hostname")
            request.send_header("Content-Length", "0")
            request.end_headers()
            return
        if path not in ("file", "unsized"):
            request.send_error(404)
            return
        wish = request.headers.get("Range")
        offset = int(wish[len("bytes="):-1]) if wish and self.ranges else 0
        self.offsets.append(offset)
        request.send_response(206 if offset else 200)
        if offset:
            request.send_header("Content-Range", f"bytes {offset}-{len(self.data) - 1}/{len(self.data)}")
        if path == "file":
            request.send_header("Content-Length", str(len(self.data) - offset))
        request.end_headers()
        request.wfile.write(self.data[offset:offset + (self.breaks.pop(0) if self.breaks else len(self.data))])
