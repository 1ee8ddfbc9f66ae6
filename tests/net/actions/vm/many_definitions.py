"""Many definitions that change in libvirt at once, as after its upgrade. The host uses libvirt's test driver."""
from typing import Any

from case import case
from cluster import wait_for
from hosts import Hosts

NAMES = [f"guest{number}" for number in range(80)]


@case("vm definitions: one report suffices to record the edits of many guests", lasts=35, long=True)
def many_edits(clusters: list[Any]) -> None:
    h = Hosts(clusters, 1, 1)
    node = h.c[1]
    for name in NAMES:
        h.c.essaim(1, "vm", "define", h.definition(name), as_json=False)
    node.terminate()
    h[1].virsh("; ".join(f"desc {name} --config upgraded" for name in NAMES))
    node.start()
    h.c.wait_whole()
    wait_for(lambda: all("upgraded" in node.ask("vm definition", {"name": name})["definition"] for name in NAMES),
             "the ledger has every edit", 60, 0.5)
