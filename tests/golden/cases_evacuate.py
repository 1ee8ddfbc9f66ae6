"""`node evacuate` checks every machine first, and asks the host again at the end."""
from cases import STARTED, VM_OFF, case, done, ended, refused

NO_NETWORK = refused(1, "'vm start' was refused", "\nlibvirt has no network 'lan'\tvirsh net-list --all")


def running(*names):
    return done({"vms": [{**VM_OFF, "name": name, "state": "running"} for name in names], "more": 0,
                 "nodes": [{"node": node, "libvirt": "seen"} for node in ("n1", "n2")]})


CASES = [
    case("evacuate-one-fails", "machines leave one after the other, and a failure is reported", "node evacuate n1", {
        "op start": done(STARTED) * 8, "vm list": running("web", "db") * 2,
        "op wait": ended("done") * 2 + ended("undone", text="its guest does not obey")}),
    case("evacuate-no-host", "every host is tried before the command is refused", "node evacuate n1", {
        "op start": done(STARTED) + NO_NETWORK * 2, "vm list": running("web")}),
    case("evacuate-not-empty", "a machine that starts meanwhile fails the command", "node evacuate n1", {
        "op start": done(STARTED) * 3, "op wait": ended("done"), "vm list": running() * 2 + running("web")}),
]
