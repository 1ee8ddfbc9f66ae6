"""Commands that replace manual procedures: shrinking a volume, catching up, fetching a token."""
from cases import STARTED, case, done, ended

CASES = [
    case("volume-shrink", "a script repeats the name", "volume shrink pve/data 10G --confirm pve/data",
         {"op start": done(STARTED), "op wait": ended("done")}),
    case("volume-shrink-unconfirmed", "nothing is sent without the name", "volume shrink pve/data 10G"),
    case("node-sync", "'node sync' waits for the master's commit index", "node sync",
         {"node sync": done({"applied": 9})}),
    case("join-ssh-and-token", "a token is given or fetched", "join 127.0.0.1 --ssh root@127.0.0.1 --token x"),
]
