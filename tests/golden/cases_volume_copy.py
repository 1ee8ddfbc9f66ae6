"""Copies of volumes, and the sources that migrations keep."""
from cases import STARTED, case, done, ended

RUNS = {"op start": done(STARTED), "op wait": ended("done")}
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
    case("volume-kept-none", "an empty list is said in words", "volume kept", {"volume kept": done({"kept": []})}),
]
