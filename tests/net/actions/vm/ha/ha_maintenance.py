"""The setting ha-maintenance, on real libvirt daemons."""
import time
from typing import Any

from api_routes import wait_for_level
from case import case
from cluster import expect, wait_for
from restart import PERMIT_S, armed, sharing_hosts
from vms import essaim, row_of

TURN_ON = ("cluster", "set", "ha-maintenance", "on")


def stop_the_others(h: Any) -> None:
    for i in (2, 3):
        h.c[i].terminate()
    time.sleep(PERMIT_S + 3)
    expect(h[1].running() == {"web"}, "the machine has outlived its last permit")
    h.c.start(3)
    wait_for(lambda: h.c.agree([1, 3]), "there is a master again")


@case("ha-maintenance: the command waits for the hosts, and a machine then runs without a master", lasts=60)
def maintenance(clusters: list[Any]) -> None:
    h = sharing_hosts(clusters, 3, 1)
    c = h.c
    wait_for_level(c)
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    essaim(h, 3, "start", "web")
    essaim(h, 3, "set", "web", "--ha", "restart")
    armed(h, 3, "web")

    expect(c.essaim(3, *TURN_ON, "--timeout", "50s")["unreachable"] == [], "all hosts confirm")
    expect(row_of(h, 1, "web")["ha"] == "not armed", "the machine is disarmed by then")
    wait_for(lambda: h[1].petted().endswith("V"), "the watchdog is stopped")
    wait_for(lambda: row_of(h, 3, "web")["ha_status"] == "maintenance", "it is not protected")
    c.found(3, "VM_UNPROTECTED", says=("web", "ha-maintenance off"))

    stop_the_others(h)
    expect(c.essaim(1, *TURN_ON, "--timeout", "50s")["unreachable"] == ["n2"], "a missing host is named")
    c.essaim(1, "cluster", "set", "ha-maintenance", "off", "--timeout", "50s")
    armed(h, 1, "web")
    expect(not h[1].petted().endswith("V") and h[1].running() == {"web"}, "it is guarded again")
