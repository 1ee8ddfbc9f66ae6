"""`node ok-to-stop` turns the daemon's answer into an exit code, and does the waiting."""
from cases import case, done, refused

VERB = "node ok-to-stop"


def no(kind, why, command):
    return done({"node": "n1", "ok": False, "reasons": [{"kind": kind, "why": why, "command": command}]})


YES = done({"node": "n1", "ok": True, "reasons": []})
GUEST = no("guest", "the machine 'web' is running on 'n1'", "essaim node evacuate n1")
BEHIND = refused(3, "this node is behind", "it did not catch up with the master in time")

CASES = [
    case("ok-to-stop", "a yes exits with 0", f"{VERB} n1", {VERB: YES}),
    case("ok-to-stop-no", "a no lists its reasons", f"{VERB} n1", {VERB: GUEST}),
    case("ok-to-stop-no-json", "a no exits with 1 also with --json", f"{VERB} n1 --json", {VERB: GUEST}),
    case("ok-to-stop-no-master", "without a master it exits with 3", f"{VERB} n1",
         {VERB: no("no_master", "there is no master", "essaim status")}),
    case("ok-to-stop-wait", "a wait outlasts a stale ledger, and prints each reason once", f"{VERB} n1 --wait",
         {VERB: BEHIND + GUEST * 2 + YES}),
]
