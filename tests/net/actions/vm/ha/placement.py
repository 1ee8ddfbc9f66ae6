"""`vm create --node auto`, `vm set --nodes` and `--apart` on real daemons, with libvirt's test driver."""
import concurrent.futures
import os

from case import case
from cluster import expect, wait_for
from restart import sharing_hosts
from vms import essaim, row_of

CREATE = ("--node", "auto", "--memory", "16M", "--disk", "1M@vms")


def placed(h, names):
    return [wait_for(lambda: row_of(h, 1, name), f"'{name}' is listed")["placed"] for name in names]


def shown(h, name, key, value):
    wait_for(lambda: h.c.essaim(1, "vm", "show", name)["vms"][0][key] == value, f"{key} of '{name}' is {value}")


def all_can_create(h):
    def refusals():
        talk = h.c.refused(1, "vm", "create", "big", "--node", "auto", "--memory", "900T", "--disk", "1M@vms")
        return talk.count("its running machines leave")
    wait_for(lambda: refusals() == 3, "every host has reported its storage and its memory", step=0.5)


@case("placement: new machines spread over the hosts that suit, and the settings are shown and exported", lasts=10)
def creation(clusters):
    h = sharing_hosts(clusters, 3, 3)
    c = h.c
    all_can_create(h)
    with concurrent.futures.ThreadPoolExecutor(3) as pool:
        list(pool.map(lambda name: essaim(h, 1, "create", name, *CREATE), "abc"))
    hosts = placed(h, "abc")
    expect(sorted(hosts) == ["n1", "n2", "n3"], f"simultaneous creations see each other: {hosts}")
    for name in "de":
        essaim(h, 1, "create", name, *CREATE)
    expect(len(set(placed(h, "de"))) == 2, "machines that are off count")

    expect(c[1].ask("vm choose", {"node": "n2"})["named"], "the name of a member means that member")

    own = os.path.join(c.folder, "own")
    os.mkdir(own)
    c.essaim(1, "storage", "add", "own", "--type", "dir", "--path", own, "--nodes", "n2", as_json=False)
    wait_for(lambda: c.essaim(1, "vm", "create", "f", *CREATE, "--disk", "1M@own", "--dry-run",
                              check=False).returncode == 0, "n2 has reported the storage", step=0.5)
    c.refused(1, "vm", "create", "f", *CREATE, "--disk", "1M@own", "--network", "absent",
              says=["n1: it does not have the storage 'own'", "n2: libvirt on its host has no network 'absent'"])
    essaim(h, 1, "create", "f", *CREATE, "--disk", "1M@own")
    expect(placed(h, "f") == ["n2"], "only n2 has the storage")

    on_n1 = "abc"[hosts.index("n1")]
    essaim(h, 1, "set", on_n1, "--nodes", "n1, n3", "--apart", "DB")
    shown(h, on_n1, "nodes", ["n1", "n3"])
    text = essaim(h, 1, "show", on_n1)
    expect("only n1, n3" in text and "apart" in text, text)
    c.refused(1, "vm", "migrate", on_n1, "--to", "n2", says=["--nodes n1,n3,n2"])
    exported = c.essaim(1, "cluster", "topology", as_json=False)
    expect("nodes = n1, n3\napart = db\n" in exported, exported)
    essaim(h, 1, "set", on_n1, "--nodes", "", "--apart", "none")
    shown(h, on_n1, "nodes", [])


@case("placement: an evacuation sends a group to different hosts, and obeys a rule", lasts=10, long=True)
def evacuation(clusters):
    h = sharing_hosts(clusters, 3, 3)
    machines = {"db1": ("n1", "--apart", "db"), "db2": ("n1", "--apart", "db"), "web": ("n1", "--nodes", "n1"),
                "load1": ("n3", "--tags", "load"), "load2": ("n3", "--tags", "load")}
    for name, (node, *setting) in machines.items():
        essaim(h, 1, "define", h.definition(name), "--node", node)
        essaim(h, 1, "set", name, *setting)
        essaim(h, 1, "start", name)
        for viewer in (1, 2, 3):
            h.become(viewer, name, {node: "running"})
    h.c.refused(1, "node", "evacuate", "n1", says=["'web': it may run only on n1"])
    h.c.refused(1, "vm", "set", "web", "--nodes", "n2", says=["--nodes n2,n1"])
    essaim(h, 1, "set", "web", "--nodes", "n1,n3")
    shown(h, "web", "nodes", ["n1", "n3"])
    h.c.wait_whole()
    h.c.essaim(1, "node", "evacuate", "n1", "--offline", as_json=False)
    wait_for(lambda: "n1" not in placed(h, machines), "the ledger has all moves")
    expect(sorted(placed(h, ["db1", "db2"])) == ["n2", "n3"], "by memory alone, both would go to n2")
    expect(placed(h, ["web"]) == ["n3"], "the rule allows only n3")
    plan = essaim(h, 1, "migrate", "db1", "--to", placed(h, ["db2"])[0], "--offline", "--dry-run")
    expect("warning: 'db2' of its group" in plan, f"a migration to the other's host is allowed: {plan}")
