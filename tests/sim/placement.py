#!/usr/bin/env python3
"""The keys `nodes` and `apart` of topology files.  usage: placement.py SIM_BINARY"""
from topologies import check, points, sim

HOSTS = "[cluster]\nnodes = a b c\n"


def test_a_group_fails_over_to_different_hosts():
    machines = "[machine db1]\nhost = a\napart = db\n[machine db2]\nhost = a\napart = DB\nnodes = any\n"
    _, rows = check(HOSTS + machines, "--only", "node")
    assert {machine["host"] for machine in rows["node a down"]["machines"]} == {"b", "c"}, rows["node a down"]


def test_a_rule_is_obeyed_and_can_be_a_weak_point():
    machines = "[machine web]\nnodes = a,\n  c\nhost = a\n[machine dongle]\nhost = b\nnodes = b\n"
    report, rows = check(HOSTS + machines, "--only", "node")
    assert rows["node a down"]["machines"][0]["host"] == "c", rows["node a down"]
    assert points(report) == {"node b down": True}, points(report)
    assert any("vm set dongle --nodes any" in sentence for sentence in report["advice"]), report["advice"]


def test_mistakes_are_explained():
    for line, cause in {"nodes = b c": "not among", "nodes = a x": "'x'", "nodes = a w": "witness",
                        "apart = one two": "one word"}.items():
        done = sim("check", "-", code=2, text=f"{HOSTS}witness = w\n[machine web]\nhost = a\n{line}\n")
        assert cause in done.stderr, done.stderr


if __name__ == "__main__":
    for name, test in list(globals().items()):
        if name.startswith("test_"):
            test()
            print("ok", name[5:].replace("_", " "))
