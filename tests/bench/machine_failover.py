"""How long after the permit's wait the 50 machines of a dead host run elsewhere, on libvirt's test driver."""
import time
from typing import Any

from cluster import expect, wait_for
from report import figure
from restart import sharing_hosts

MACHINES, ORDERS = 50, 5


def machine_failover() -> None:
    clusters: list[Any] = []
    try:
        measure(sharing_hosts(clusters, 3, 3))
    finally:
        for cluster in clusters:
            cluster.close()
            cluster.forget()


def measure(h: Any) -> None:
    c = h.c
    if c.master() != 3:
        c.essaim(3, "master", "transfer", "n3", as_json=False)
    order = {f"vm{i}": ORDERS - i % ORDERS for i in range(MACHINES)}
    for name, turn in order.items():
        c.essaim(3, "vm", "define", h.definition(name), "--node", "n1", as_json=False)
        c.essaim(3, "vm", "start", name, as_json=False)
        c.essaim(3, "vm", "set", name, "--ha", "restart", "--order", str(turn), as_json=False)
    wait_for(lambda: sum(vm.get("protected", False) for vm in c[3].ask("vm list")["vms"]) == MACHINES,
             "all are protected", 120)
    c.network.isolate(1)

    def starts() -> list[dict[str, Any]]:
        return [row for row in c[3].ask("audit", {"lines": 1000}) if row["who"].startswith("master")]

    # The master looks every 100 ms, and records its first start at once.
    while not c[3].ask("op list"):
        time.sleep(0.02)
    began = time.monotonic()
    wait_for(lambda: not c[3].ask("op list") and sum(row["state"] == "done" for row in starts()) == MACHINES,
             "all were started", 120)
    took = time.monotonic() - began
    expect(h[2].running() | h[3].running() == set(order), "all run elsewhere")
    turns = [order[row["subject"].split()[0]] for row in sorted(starts(), key=lambda row: row["operation"])]
    expect(turns == sorted(turns), f"in their order: {turns}")
    figure("machine_failover", 3, "default", f"{MACHINES} machines in {ORDERS} orders run elsewhere after the wait, s",
           [took], 2, 2)
