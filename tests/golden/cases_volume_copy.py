"""Copies of volumes, and the sources that migrations keep."""
from cases import STARTED, case, done, ended

RUNS = {"op start": done(STARTED), "op wait": ended("done")}
UUID = "11111111-1111-4111-8111-111111111111"
HISTORY = {"name": "web", "uuid": UUID, "deleted": False, "states": [], "namesakes": []}
STATE = {"id": "57", "operation": 57, "command": "vm migrate", "node": "n1", "whole": True, "age_ms": 7200000,
         "expires": True, "expires_in_ms": 597600000,
         "disks": [{"target": "vda", "path": "/srv/web.raw.kept-57-0", "contents": "kept"},
                   {"target": "vdb", "path": "/nas/data.raw", "contents": "present"}]}
KEPT = {"operation": 57, "owner": "web", "node": "n1", "path": "/dev/vg0/web.kept-57-1f2e3d4c5b6",
        "size": 20 << 30, "expires_in_ms": 500000000}

CASES = [
    case("volume-copy", "a copy takes a new name and a rate", "volume copy fast/web slow/test --limit-rate 50M", RUNS),
    case("volume-migrate", "a volume moves to another node and storage",
         "volume migrate fast/data --to n3 --storage slow --retry-for 1h", RUNS),
    case("volume-confirm", "the old copies of a volume are deleted", "volume confirm fast/data", RUNS),
    case("vm-confirm", "the old disks of a machine are deleted", "vm confirm web", RUNS),
    case("volume-kept", "kept disks are listed with their expiry", "volume kept",
         {"volume kept": done({"kept": [KEPT, KEPT | {"node": "n2", "expires_in_ms": 0}]})}),
    case("vm-history", "a guest's states are listed with their contents", "vm history web",
         {"vm history": done(HISTORY | {"deleted": True, "namesakes": [UUID], "states": [
             STATE, STATE | {"id": "58", "command": "vm revert", "whole": False, "expires": False,
                             "expires_in_ms": 0, "disks": []},
             STATE | {"id": "59", "command": "vm snapshot", "snapshot": "good", "peer": "n2", "expires": False,
                      "expires_in_ms": 0, "disks": STATE["disks"][:1]}]})}),
    case("vm-snapshot", "a snapshot is taken under a name", "vm snapshot web good", RUNS),
    case("vm-remove-snapshot", "a snapshot is removed by its name", "vm remove-snapshot web good", RUNS),
    case("vm-history-none", "an empty history is said in words", "vm history web", {"vm history": done(HISTORY)}),
    case("vm-revert-to", "a revert names its state", "vm revert web --to 57 --confirm web", RUNS),
    case("volume-kept-none", "an empty list is said in words", "volume kept", {"volume kept": done({"kept": []})}),
]
