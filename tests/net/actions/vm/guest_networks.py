"""The cluster's networks. No guest starts here: the lab has the kernel for that, in vlan_guests.py."""
import shutil
from typing import Any

from api_routes import Calls
from case import case
from cluster import expect, wait_for
from everyday_site import refused, run, shown, site, values, xml
from migration_site import FOLDER, Site

LONG = "bridge-of-lan"
NEW = ("--memory", "16M", "--disk", "1M@vms")


def ip(s: Site, node: int, words: str) -> str:
    return str(s.run(node, "nsenter", "-t", str(s.h[node].holder.pid), "-n", "ip", *words.split()))


def bridges(s: Site, name: str) -> list[str]:
    return values(xml(s, name), "devices/interface/source", "bridge")


def declare(s: Site, call: Calls) -> None:
    for name in (LONG, "br0"):
        ip(s, 1, f"link add {name} up type bridge")
    s.add_bridge(2, "br0")  # It is down.

    def is_reported() -> bool:
        try:
            return "cannot run on 'n2'" in run(s, *"network add dmz --on br0 --vlan 20 --dry-run".split())
        except AssertionError:
            return False
    wait_for(is_reported, "only n1 reports the uplink", step=0.5)
    expect("is tagged too" in run(s, *"network add one --on br0 --vlan 1 --dry-run".split()), "VLAN 1 gets a remark")
    call.run(3, "POST /v1/networks", {"name": "dmz", "on": "br0", "vlan": 20})
    run(s, "network", "add", "lan", "--on", LONG, "--vlan", "4094")
    for words, says in (("dmz --on br0 --vlan 21", "exists already"), ("twin --on br0 --vlan 20", "'dmz' exists"),
                        ("x --on br9 --vlan 20", "usable uplink 'br9'"), ("x --on br0 --vlan 4095", "1 to 4094"),
                        ("x --on br0", "vlan"), ("default --on br0 --vlan 5", "a libvirt network")):
        refused(s, "network", "add", *words.split(), says=says)


def connect(s: Site, call: Calls) -> None:
    refused(s, "vm", "create", "web", *NEW, "--network", "dmz", "--node", "n2", says="uplink 'br0' for VLAN 20")
    run(s, "vm", "create", "web", *NEW, "--bridge", "br0", "--vlan", "7", "--network", "dmz", "--node", "auto")
    run(s, "vm", "attach", "web", "--network", "lan")
    run(s, "vm", "attach", "web", "--bridge", "br0", "--vlan", "8")
    cards = shown(s, "web", "hardware")["hardware"]["cards"]
    expect([(card["source"], card["vlan"]) for card in cards] == [("br0", 7), ("br0", 20), (LONG, 4094), ("br0", 8)],
           f"each card is shown with its uplink and tag: {cards}")
    refused(s, "network", "remove", "lan", says="'web' has a card on it")
    refused(s, "vm", "migrate", "web", "--to", "n2", says=f"no usable uplink '{LONG}' for VLAN 4094 on 'n2'")
    run(s, "vm", "detach", "web", cards[2]["mac"])
    call.run(3, "DELETE /v1/networks/lan")
    ip(s, 2, "link set br0 up")
    wanted = [{"name": "dmz", "uplink": "br0", "vlan": 20, "bridge": "v20--br0", "nodes": ["n1", "n2"],
               "unavailable_on": [], "guests": ["web"]}]
    wait_for(lambda: all(call(n, "GET /v1/networks")["networks"] == wanted for n in (1, 2, 3)), "n2 has it", step=0.5)
    run(s, "vm", "migrate", "web", "--to", "n2")
    ip(s, 2, "link add t8--br0 type bridge")
    refused(s, "vm", "start", "web", says="which essaim did not create", dry_run=False)
    expect("v7--" not in ip(s, 1, "link") + ip(s, 2, "link"), "nothing is built for a guest that does not run")
    run(s, "vm", "delete", "web", "--confirm", "web")
    refused(s, "network", "remove", "dmz", says="a kept state of 'web'")


def import_tags(s: Site) -> None:
    cards = ("vmbr0,tag=5", "vmbr0,tag=6", "vmbr1", "vmbr2,tag=9")
    lines = [f"net{i}: virtio=02:00:00:00:00:0{i},bridge={card}" for i, card in enumerate(cards)]
    s.file(1, f"{FOLDER}/7.conf").write_text("\n".join(["memory: 32", *lines]))
    s.add_bridge(1, "vmbr2v9")
    words = ("vm", "import", f"{FOLDER}/7.conf", "--node", "n1", "--network", "vmbr0.6=dmz", "--network", "net2=dmz")
    refused(s, *words, says="no uplink 'vmbr0' for VLAN 5")
    run(s, *words, "--bridge", "vmbr0=br0")
    expect(bridges(s, "vm7") == ["v5--br0", "v20--br0", "v20--br0", "vmbr2v9"], f"tags stay: {bridges(s, 'vm7')}")


def restore_ledger(s: Site) -> None:
    backup = f"{s.c.folder}/backup"
    run(s, "cluster", "backup", backup, node=1)
    for node in s.c:
        node.terminate()
        shutil.rmtree(node.data)
    s.c.start()
    run(s, "cluster", "restore", backup, "--name", "n1", "--yes", node=1)
    wait_for(lambda: [row["bridge"] for row in s.c.essaim(1, "network", "list")["networks"]] == ["v20--br0"],
             "the restored ledger has the network")


@case("api routes: networks of guests are declared, used, imported, removed and restored", lasts=30)
def networks(clusters: list[Any]) -> None:
    s = site(clusters)
    call = Calls(s.c)
    declare(s, call)
    connect(s, call)
    import_tags(s)
    call.check("networks")
    restore_ledger(s)
