"""Two rooms and a witness: the link between the rooms is cut, and the witness relays."""
from case import case
from cluster import expect, new, wait_for
from restart import armed, sharing_hosts
from vms import essaim


@case("relay: a node that is cut from the master writes, reads, restarts and takes over through a witness", lasts=25)
def two_rooms(clusters):
    c = new(clusters, 3).start().form(witnesses=(3,))
    master = wait_for(c.master, "a master")
    far = c.other(master, 3)
    c.network.cut(master, far)
    for i in (master, far):
        wait_for(lambda i=i: "relayed through n3" in c[i].tail(200), f"n{i} names its relay")
    large = "x" * 60000
    c.put(far, "large", large)
    expect(c.get(far, "large")["value"] == large, "a value larger than a packet goes both ways")
    c.essaim(far, "storage", "add", "iso", "--type", "dir", "--path", "/srv/iso", as_json=False)
    c[far].kill()
    c.put(master, "missed", "while it was down")
    c[far].start()
    c.wait_whole()
    wait_for(lambda: c[far].ask("kv list", {"prefix": "missed"}), "its own ledger catches up")
    c[master].kill()
    wait_for(lambda: c.master() == far, "the other room takes over")
    c.put(3, "after", "the fail-over")


@case("relay: a host that is cut from the master gets its permit and its orders through a third node", lasts=25)
def permits_and_orders(clusters):
    h = sharing_hosts(clusters, 3, 1)
    c = h.c
    c.essaim(1, "master", "transfer", "n2")
    c.network.cut(1, 2)
    wait_for(lambda: "relayed through n3" in c[2].tail(200), "the master has a relay")
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    essaim(h, 3, "set", "web", "--ha", "restart")
    armed(h, 3, "web")
    essaim(h, 1, "start", "web")
    expect(h[1].running() == {"web"}, "it runs, which it may only with a permit")
