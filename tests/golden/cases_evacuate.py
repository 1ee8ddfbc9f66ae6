"""`node evacuate` checks every machine first, and asks the host again at the end."""
from cases import STARTED, VM_OFF, case, done, ended, refused

PLAN = {**STARTED, "operation": 0, "text": "evacuate n1"}
NO_NETWORK = refused(1, "'vm migrate' was refused", "\nlibvirt has no network 'lan'\tvirsh net-list --all")
NOT_LIVE = refused(1, "'vm migrate' was refused", "\nit cannot migrate live: it has a transient disk\tessaim help")
SLOW = [{"code": 1, "error": {"what": "'vm migrate' was refused", "why": "'n2' did not answer", "cause": "timed_out"}}]

TO_N2 = done({"hosts": ["n2"], "grouped": False})
EITHER = done({"hosts": ["n2", "n3"], "grouped": True})


def running(*names):
    return done({"vms": [{**VM_OFF, "name": name, "state": "running"} for name in names], "more": 0,
                 "nodes": [{"node": node, "libvirt": "seen"} for node in ("n1", "n2")]})


CASES = [
    case("evacuate-one-fails", "machines leave one after the other, and a failure is reported",
         "node evacuate n1 --offline", {
             "op start": done(STARTED) * 8, "vm list": running("web", "db") * 3, "vm targets": TO_N2 * 2,
             "op wait": ended("done") * 2 + ended("undone", text="its guest does not obey")}, level=5),
    case("evacuate-no-host", "every host is tried before the command is refused", "node evacuate n1", {
        "op start": done(PLAN) * 2 + NO_NETWORK * 2, "vm list": running("web"), "vm targets": TO_N2}),
    case("evacuate-slow-host", "a check that times out is no reason to shut a machine down", "node evacuate n1", {
        "op start": done(PLAN) * 2 + SLOW, "vm list": running("web"), "vm targets": TO_N2}),
    case("evacuate-old-cluster", "a cluster that cannot migrate restarts its machines",
         "node evacuate n1 --dry-run --offline", {
             "op start": done(PLAN) + NOT_LIVE + done(PLAN), "vm list": running("web"), "vm targets": TO_N2}, level=4),
    case("evacuate-sums", "each machine is checked beside those before it", "node evacuate n1 --dry-run", {
        "op start": done(PLAN) * 2 + done({**PLAN, "demand": {"memory": 100, "space": {"ssd": 7}}}) * 3,
        "vm list": running("web", "db", "mail"), "vm targets": TO_N2 * 3}),
    case("evacuate-group-gives-way", "a plan that fails is repeated without the groups",
         "node evacuate n1 --dry-run", {
             "op start": done(PLAN) * 3 + NO_NETWORK * 4 + done(PLAN) * 2, "vm list": running("web", "db"),
             "vm targets": EITHER * 4}),
    case("vm-revert", "the age of the old disks is stated before the name is typed", "vm revert web", {
        "op start": done({**STARTED, "text": "return 'web' to its disks on n1, which are 3 h old"})}),
    case("evacuate-not-empty", "a machine that starts meanwhile fails the command", "node evacuate n1", {
        "op start": done(STARTED) * 3, "op wait": ended("done"), "vm list": running() + running("web")}, level=5),
    case("evacuate-methods", "a machine is shut down only if it cannot migrate live", "node evacuate n1", {
        "op start": done(PLAN) * 3 + NOT_LIVE + done(PLAN) + done(STARTED),
        "op wait": ended("done"), "vm list": running("web", "db"), "vm targets": TO_N2 * 2}),
    case("evacuate-no-longer-live", "a machine that was announced as live is never shut down", "node evacuate n1", {
        "op start": done(STARTED) * 3 + NOT_LIVE + done(STARTED), "op wait": ended("done"),
        "vm list": running("web") * 2, "vm targets": TO_N2}, level=5),
    case("vm-migrate", "every option reaches the operation",
         "vm migrate web --to n2 --offline --storage a=b --storage vdb=c --format raw --limit-rate 50M", {
             "op start": done(STARTED), "op wait": ended("done")}),
    case("vm-migrate-no-target", "the target is required", "vm migrate web"),
]
