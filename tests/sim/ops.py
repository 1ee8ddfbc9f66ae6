#!/usr/bin/env python3
"""The operation engine among hosts that fail.  usage: ops.py SIM_BINARY

Every crash point of every step, drawn mishaps, a thousand operations and killed masters hold; each
of the engine's rules that is switched off is noticed by the same runs, but those said to be covered.
"""
import json
import subprocess
import sys

# Switched off, these change nothing that can be seen, because another rule does the work too.
COVERED = {
    "engine-expect": "a row has one proposal in flight, and the ledger refuses those of an older epoch",
}
# Of the rules for machines with a permit (weaken.py has them all) those that need no time to be noticed: by which verb.
PERMITS = {"permit-restarts": "on"}

passed = failed = 0


def test(name, good, why=""):
    global passed, failed
    passed += bool(good)
    failed += not good
    print(f"{'ok' if good else 'not ok'} {name}" + (f"\n{why}" if not good else ""))


def ops(*words):
    done = subprocess.run([sys.argv[1], "ops", *words], capture_output=True, text=True)
    return done.returncode, [json.loads(line) for line in done.stdout.splitlines()], done.stderr


def check_strong():
    code, parts, err = ops("--seeds", "1..1500")
    by_name = {part["part"]: part for part in parts}
    test("the engine holds at every crash point", code == 0 and len(parts) == 5, f"{parts} {err}")
    for part in parts:
        print(f"# {part}")
    every, volumes, vms, drawn, many = (by_name.get(name, {}) for name in ("enumerate", "volumes", "vms", "sweep", "thousand"))
    test("virtual machines never run in two places, and are as their operations say", all(
        vms.get(what, 0) > 1000 for what in ("runs", "crashes", "resumed", "done", "undone")))
    test("machines left dead hosts, and people started some past us", vms.get("freed", 0) > 100 and vms.get("permitted", 0) > 20)
    test("volumes are made, changed and removed once, or nothing of it is left", all(
        volumes.get(what, 0) > 1000 for what in ("runs", "crashes", "resumed", "done", "undone")))
    test("operations were adopted, resumed and probed", all(
        every.get(what, 0) > 1000 for what in ("runs", "crashes", "adopted", "resumed", "probes")))
    test("a new master committed what the one before had proposed",
         every.get("found", 0) > 100 and drawn.get("found", 0) > 10)
    test("jobs ran", every.get("job_runs", 0) > 100 and drawn.get("job_runs", 0) > 100)
    test("operations ended in each way", all(
        drawn.get(what, 0) > 0 for what in ("done", "failed", "undone", "unknown")))
    test("a thousand operations are done once, whoever is master",
         many.get("done") == 1000 * many.get("runs", 0) and many.get("adopted", 0) >= many.get("runs", 1))


def check_models():
    code, parts, err = ops("model", "all")
    for part in parts:
        test(f"the model '{part['part']}' holds at every crash point", part["violations"] == 0, part["first"])
        print(f"# {part}")
    test("every model ran to its end", code == 0, err)
    workflow = next((part for part in parts if part["part"] == "workflow"), {})
    test("workflows were taken over by a new master, and ended in each way", all(
        workflow.get(what, 0) > 100 for what in ("adopted", "found", "done", "failed", "undone", "unknown")))


def check_fencing():
    code, parts, err = ops("fencing")
    test("no machine starts on a stale DRBD copy, unless a rule of fencing is switched off",
         code == 0 and [part["violations"] for part in parts] == [0] + [1] * 10, f"{parts} {err}")
    code, parts, err = ops("takeover")
    test("a fast fail-over has one writer and loses no write, unless one of its rules is switched off",
         code == 0 and [part["violations"] for part in parts] == [0] + [1] * 7, f"{parts} {err}")
    code, parts, err = ops("failed-disks")
    test("a guest goes on when one of two failed disks returns, unless a step of the reconciler is left out",
         code == 0 and [part["violations"] for part in parts] == [0, 1, 1, 1, 1], f"{parts} {err}")


def check_weakened():
    listed = subprocess.run([sys.argv[1], "ops", "list"], capture_output=True, text=True).stdout
    names = [name for name, of, *_ in map(str.split, listed.splitlines()) if of == "engine"]
    test("there are rules to switch off", len(names) >= 10)
    for name in names:
        code, parts, err = ops("enumerate", "sweep", "--weaken", name)
        if name in COVERED:
            test(f"'{name}' off: covered: {COVERED[name]}", code == 0, f"it is noticed now: {parts}")
        else:
            test(f"'{name}' off: noticed", code == 1 and parts[-1]["violations"] > 0, f"{parts} {err}")
            if code == 1:
                print(f"# {parts[-1]['first']}")
    for name, verb in PERMITS.items():
        code, parts, err = ops("vms", "--verb", verb, "--weaken", name)
        test(f"'{name}' off: noticed by machines that are started elsewhere", code == 1, f"{parts} {err}")


if len(sys.argv) != 2:
    sys.exit(__doc__)
check_strong()
check_models()
check_weakened()
check_fencing()
code, _, err = ops("--weaken", "nonsense")
test("an unknown rule is answered with all there are",
     code == 2 and not _ and "'nonsense'" in err and "journal" in err, err)
print(f"{passed} passed, {failed} failed, 0 skipped")
sys.exit(1 if failed else 0)
