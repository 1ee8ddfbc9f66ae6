"""The HA times as cluster settings, on real libvirt daemons."""
import time

from case import case
from cluster import expect, wait_for
from restart import armed, halted, sharing_hosts
from vms import essaim

OLD_PERMITS_S = 42  # The master moves nothing for so long after a change.


@case("the HA times are lowered while a machine runs, which then stops before it moves", lasts=80)
def _(clusters):
    h = sharing_hosts(clusters, 3, 2)
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    essaim(h, 3, "start", "web")
    essaim(h, 3, "set", "web", "--ha", "restart")
    armed(h, 3, "web")
    h.c.essaim(3, "master", "transfer", "n3")
    h.c.essaim(3, "cluster", "set", "ha-permit", "10s")
    h.c.essaim(3, "cluster", "set", "ha-watchdog", "4s")
    time.sleep(OLD_PERMITS_S)
    expect(h[1].running() == {"web"} and "V" not in h[1].petted(), "the change has stopped nothing")
    h.c.network.isolate(1)
    cut = time.monotonic()
    while not h[1].petted().endswith("V") and time.monotonic() < cut + 60:
        expect(not (h[2].running() and h[1].running()), "it does not start on the other host before it has stopped")
    expect(halted(h[1]) == set(), "it stops on its host")
    stopped = time.monotonic() - cut
    expect(stopped < 20, f"the short permit has counted, for the default would last 25 s at least: {stopped:.1f} s")
    wait_for(lambda: h[2].running() == {"web"}, "it starts on the other")
    print(f"     stopped {stopped:.1f} s and started elsewhere {time.monotonic() - cut:.1f} s after the cut")
    h.c.network.heal()
