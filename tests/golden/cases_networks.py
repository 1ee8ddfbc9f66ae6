"""Networks for guests."""
from cases import STARTED, both, case, done, ended, refused

OPERATION = {"op start": done(STARTED), "op wait": ended("done")}
LISTED = {"networks": [{"name": "dmz", "uplink": "br0", "vlan": 20, "bridge": "v20--br0", "nodes": ["a"],
                        "unavailable_on": ["b"], "guests": ["mail", "web"]}]}
SILENT = refused(1, "the command failed", "its host does not answer", "essaim node list")
CONTAINER = "ct create mail --template vms/d.tar --disk 8G@fast"

CASES = [
    *both("network-list", "it names the hosts without the uplink", "network list", "network list", LISTED),
    case("network-add", "a network is a tag on an uplink", "network add dmz --on br0 --vlan 20", OPERATION),
    case("network-remove", "a network goes without a confirmation", "network remove dmz", OPERATION),
    case("network-cards", "VLANs become bridges, and libvirt's networks stay",
         "vm create web --disk 1G@fast --bridge br1 --vlan 7 --network default --network dmz",
         {"network list": done(LISTED), "vm compose": SILENT}, level=7),
    case("network-unknown", "a container cannot use libvirt's networks", f"{CONTAINER} --network default",
         {"network list": done(LISTED)}, level=7),
    case("network-vlan-ambiguous", "a tag belongs to one bridge", f"{CONTAINER} --bridge a --bridge b --vlan 7", {},
         level=7),
    case("network-vlan-early", "an older host could not build it", f"{CONTAINER} --bridge br0 --vlan 7", {}, level=6),
]
