"""Jobs are checked when they are added, and stay with the guests and volumes that they named."""
from typing import Any

from case import case
from cluster import expect, wait_for
from everyday_site import refused, result_of, run, site, volumes, xml
from migration_site import Site

LATER = ("--every", "1d", "--at", "2037-01-01", "--")


def run_job(s: Site, name: str) -> None:
    run(s, "op", "wait", result_of(s, "job", "run", name)["operation"])


@case("identity: a job follows a renamed guest, and takes no namesake unless a job has made it", lasts=20)
def bound(clusters: list[Any]) -> None:
    s = site(clusters)
    wait_for(lambda: all(node.status().get("level", 0) >= 7 for node in s.c), "the level is 7")
    create = ("vm", "create", "web", "--disk", "1M@local", "--node", "n1")
    s.c.refused(3, "job", "add", "end", *LATER, "vm", "stop", "web", says=["'web'"])
    run(s, *create)
    s.c.refused(3, "job", "add", "end", *LATER, "backup", "run", "web", says=["no repository"])
    uuid = xml(s, "web").findtext("uuid")
    run(s, "job", "add", "end", *LATER, "vm", "delete", "web", "--confirm", "web")
    run(s, "vm", "rename", "web", "old")
    run(s, *create)
    expect(s.c.essaim(3, "job", "show", "end")["arguments"]["name"] == "old", "the job shows the new name")
    run_job(s, "end")
    expect(s.defined(1) == ["web"], "it deletes the guest that it was added for")
    run(s, "vm", "rename", "web", "old")
    refused(s, "job", "run", "end", says="no longer exists", dry_run=False)
    verbs = [row["verb"] for row in s.c.essaim(3, "audit", "--lines", "100") if uuid in row.get("guests", [])]
    # The deletion is a workflow and its child.
    expect(verbs == ["create", "rename", "delete", "delete"], f"the audit log tells the two guests apart: {verbs}")

    run(s, "volume", "create", "vms/data", "1M")
    run(s, "job", "add", "take", *LATER, "volume", "snapshot", "vms/data", "nightly")
    run_job(s, "take")
    run(s, "job", "add", "drop", *LATER, "volume", "remove", "vms/nightly")
    for name in ("drop", "take", "drop"):
        run_job(s, name)
    run(s, "volume", "create", "vms/nightly", "1M")
    refused(s, "job", "run", "drop", says="no longer exists", dry_run=False)
    expect("vms/nightly" in volumes(s), "a volume that a person has made stays")

    run(s, "volume", "create", "local/moving", "1M", "--node", "n1")
    run(s, "job", "add", "follow", *LATER, "volume", "snapshot", "local/moving", "copy")
    run(s, "volume", "migrate", "local/moving", "--to", "n2")
    run_job(s, "follow")
