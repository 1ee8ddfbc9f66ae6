"""`cluster topology` prints the file that the simulator reads."""
from cases import case, done


def node(name, room, **more):
    return {"name": name, "room": room, "witness": False, "voter": True, "master": False, "self": False,
            "reachable": True, "round_trip_us": 200, **more}


def machine(name, **more):
    return {"name": name, "host": "pve1", "ha": True, "armed": True, "drbd": None, **more}


TOPOLOGY = {
    "nodes": [node("pve1", "east", master=True, self=True), node("pve2", "Hall #2"),
              node("pve3", None, voter=False, reachable=False),
              node("pi", "office", witness=True, round_trip_us=39500)],
    "fence": False, "settings": {"profile": "lan", "voters": "3"},
    "drbd": [{"name": "mirror", "type": "managed", "nodes": ["pve1", "pve2"]}],
    "machines": [machine("web", drbd="mirror"), machine("Windows [old]", armed=False)],
}
MANY = {**TOPOLOGY, "machines": [machine(f"vm{i}", host=f"pve{i % 2 + 1}") for i in range(33)]}

CASES = [
    case("cluster-topology", "rooms, a distant witness, DRBD, and names that the file cannot hold",
         "cluster topology", {"cluster topology": done(TOPOLOGY)}),
    case("cluster-topology-many", "of many machines, one is listed for each host", "cluster topology",
         {"cluster topology": done(MANY)}),
]
