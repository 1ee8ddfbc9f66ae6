"""web_upload.py: the memory of essaim-web, idle and during an upload of 5 GiB, and that upload's speed."""
import os
import re
import time
from pathlib import Path
from typing import Any

from report import figure
from disk_copy import closing_clusters
from everyday_site import MIB, site
from web_guests import STAMP, feed
from web_site import Client, Web

SIZE = 5120 * MIB


def peak_mb(web: Web) -> float:
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{web.process.pid}/status").read_text())[0]) * 1024 / 1e6


def measure(clusters: list[Any]) -> None:
    s = site(clusters)
    web, piece = Web(clusters, s.c, 1), os.urandom(MIB)
    admin = Client(web).follow_link()
    admin("GET /v1/commands")
    figure("web_upload", 3, "default", "idle_memory_mb", [peak_mb(web)], 20)
    began = time.monotonic()
    request = {"volume": "vms/web.iso", "node": "n1", "size": f"{SIZE}B", "stamp": STAMP}
    number = admin("POST /v1/volumes/upload", request, 202)["operation"]
    line, _ = feed(admin)
    for _ in range(SIZE // MIB):
        line.send(piece)
    s.c.essaim(1, "op", "wait", number, as_json=False, timeout=900)
    seconds = time.monotonic() - began
    figure("web_upload", 3, "default", "peak_memory_mb", [peak_mb(web)], 20)
    figure("web_upload", 3, "default", "verified_mb_per_s", [SIZE / 1e6 / seconds])


def web_upload() -> None:
    with closing_clusters() as clusters:
        measure(clusters)
