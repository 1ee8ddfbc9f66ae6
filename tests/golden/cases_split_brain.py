"""Classic DRBD stacks, and the preview and repair of a split brain."""
from cases import STARTED, case, done, ended


def side(node, changed_bytes, machine, **changes):
    volumes = [{"name": name, "size": 1 << 20 if name[0] == "_" else 20 << 30, "changed": changed,
                "changed_bytes": count, "machines": [name] if name == machine else []}
               for name, (changed, count) in changes.items()]
    return {"node": node, "role": "Primary", "disk": "UpToDate", "changed_bytes": changed_bytes, "exact": False,
            "running": [machine], "volumes": volumes}


NO = ("no", 0)
PREVIEW = {"resource": "r0", "managed": True, "generations": "00000000000000A0:00000000000000B0",
           "sides": [side("a", 6 << 30, "web", web=("yes", 2 << 30), db=NO, _metadata=NO),
                     side("b", 80 << 20, "db", web=NO, db=("possibly", 0), _metadata=NO)],
           "suggested": "a", "reason": "'b' has changed less data", "merge": {"possible": True, "base": "a", "why": ""}}
NO_MERGE = {**PREVIEW, "merge": {"possible": False, "base": None, "why": "both sides changed the LVM metadata"}}
UNFINISHED = {"resource": "r0", "managed": True, "unfinished": {"operation": 7, "keep": "b", "merge": True}}
RUNS = {"op start": done(STARTED), "op wait": ended("done")}


def recover(name, sentence, options, preview):
    return case(f"drbd-recover-{name}", sentence, f"drbd recover r0 {options}".strip(),
                {"drbd recover": done(preview) * 2, **RUNS})


CASES = [
    case("drbd-create", "a classic stack", "drbd create r0 --legacy-stack --nodes a,b --on fast --size 100G", RUNS),
    case("drbd-adopt", "a stack made by hand", "drbd adopt r0 --storage old", RUNS),
    case("drbd-forget", "the reverse of adopting", "drbd forget r0", RUNS),
    recover("preview", "without a decision no operation starts", "", PREVIEW),
    recover("unconfirmed", "the losing side's machines are named", "--keep a", PREVIEW),
    recover("keep", "the operation is bound to the preview", "--keep a --confirm r0", PREVIEW),
    recover("merge", "picks add up", "--merge --pick db=b --pick web=a --confirm r0", PREVIEW),
    recover("no-merge", "the preview refuses a merge", "--merge", NO_MERGE),
    recover("unmanaged", "it must be adopted first", "--keep a", {**PREVIEW, "managed": False}),
    recover("unfinished", "how to go on", "", UNFINISHED),
    recover("abandon", "giving up is an operation of its own", "--abandon --confirm r0", UNFINISHED),
    recover("undecided", "options of a repair need a decision", "--without-undo", PREVIEW),
    case("drbd-undo", "the copies become volumes", "drbd undo r0", RUNS),
    case("drbd-undo-discard", "deleting them needs the name", "drbd undo r0 --discard"),
]
