"""Dry runs that must ask a host to agree with the real command."""
from pathlib import Path
from typing import Any

from case import case
from everyday_site import refused, run, site


@case("dry runs: a guest in the wrong state is refused", lasts=15)
def power(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "vm", "create", "web", "--memory", "16M", "--disk", "1M@vms", "--node", "n1")
    for verb in ("reboot", "reset", "pause", "resume"):
        refused(s, "vm", verb, "web", says="essaim vm start web")
    run(s, "vm", "start", "web")
    for verb in ("shutdown", "reboot", "reset", "pause", "resume"):
        run(s, "vm", verb, "web", "--dry-run")
    run(s, "vm", "pause", "web")
    for verb in ("shutdown", "reboot", "reset"):
        refused(s, "vm", verb, "web", says="essaim vm resume web")


@case("dry runs: a confirmation needs the new disks, and forget --missing a missing volume", lasts=15)
def missing_disks(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "vm", "create", "web", "--disk", "1M@local", "--node", "n1")
    run(s, "vm", "migrate", "web", "--storage", "vms")
    run(s, "volume", "create", "local/data", "1M", "--node", "n1")
    run(s, "volume", "migrate", "local/data", "--storage", "vms", "--to", "n1")
    confirmations = ("vm", "confirm", "web"), ("volume", "confirm", "vms/data")
    for words in confirmations:
        run(s, *words, "--dry-run")
    refused(s, "volume", "forget", "vms/data", "--missing", says="it is not missing")

    for path in Path(s.h.shared).glob("[!.]*.raw"):
        path.write_bytes(b"")
    for words in confirmations:
        refused(s, *words, says="cannot be read: it is empty")

    for path in Path(s.h.shared).glob("[!.]*.raw"):
        path.unlink()
    for words in confirmations:
        refused(s, *words, says="may be the only copy")
    run(s, "volume", "forget", "vms/data", "--missing", "--dry-run")
