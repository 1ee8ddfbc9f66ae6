"""Renaming a node, repeated setup commands, and the states of a host that `status` explains."""
from cases import CLUSTER, STATUS, both, case, done

MEMBER = {"cluster": CLUSTER, "node": "n1", "changed": False, "configured_name": "n1"}
LAGS = {"name": "n3", "code": "LEDGER_BEHIND", "why": "n3 lags: it lacks entries that were committed over 10 s ago"}

CASES = [
    *both("node-rename", "node rename sends both names", "node rename n2 rack2", "node rename",
          {"old_name": "n2", "node": "rack2", "changed": True}),
    case("init-repeated", "a repeated init says that nothing changed", "init", {"init": done(MEMBER)}),
    case("init-other-name", "init remarks on a name that is not the configured one", "init mycluster",
         {"init": done(dict(MEMBER, node="mycluster", changed=True))}),
    case("join-member", "on a member join needs no token, and says whom it found", "join 198.51.100.2",
         {"join": done(dict(MEMBER, changed=True, found=["n2"]))}),
    case("status-impaired", "status names a voter that lags", "status",
         {"status": done(dict(STATUS, voters_usable=2, voters_impaired=[LAGS]))}),
]
