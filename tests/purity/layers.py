"""Checks the direction of includes between subfolders. Known exceptions are listed in back_edges.txt."""
import os
from pathlib import Path

# Lowest first: a layer may include the layers before it. A layer is a folder without its subfolders, or a file.
ORDERS = (
    ("gossip", "gossip/membership", "gossip/lease", "gossip/ledger", "gossip/cluster", "gossip/gossip.c"),
    ("actions", "actions/engine", "actions/storage", "actions/drbd", "actions/vm", "actions/import",
     "actions/verbs.c", "actions/doctor"),
    ("actions", "actions/engine", "actions/storage", "actions/drbd", "actions/vm", "actions/backup", "actions/verbs.c"),
    ("actions", "actions/engine", "actions/vm", "actions/coupling"),
)
PLACED = {  # files that do not belong to the layer of their folder
    "gossip/gossip.c": "gossip/gossip.c",
    "actions/verbs.c": "actions/verbs.c",
    "actions/hook_run.c": "actions/verbs.c",
    # These only declare the verbs and give them a helper, so they stand beside struct verb.
    "actions/verbs.h": "actions/engine",
    "actions/view_names.c": "actions/engine",
    "actions/view_names.h": "actions/engine",
}
SUBFOLDERS = {  # The subfolders of these folders may include each other, except: (folder, what it must not include)
    "actions/vm": (("definition", ("", "ha", "migration", "replicas")), ("replicas", ("ha",))),
    "proto": (("text", ("codec", "crypto")), ("crypto", ("records",)), ("codec", ("crypto",))),
    "node/cli": (("terminal", ("add", "local", "show")), ("show", ("add", "local")), ("local", ("add", "show"))),
}
PROGRAMS = ("node/cli/", "node/hand/", "node/web/server/")  # The rest of node/ must not include these programs.
BACK_EDGES = 17  # the length of back_edges.txt; it may only be lowered


def layer_of(path: str) -> str:
    nested = (layer for layer in ("actions/storage", "actions/vm") if path.startswith(layer + "/"))
    return next(nested, PLACED.get(path, os.path.dirname(path)))


def crosses_subfolders(file: str, header: str) -> bool:
    user, used = os.path.dirname(file), os.path.dirname(header)
    return any(user == f"{parent}/{folder}" and used in (f"{parent}/{name}".rstrip("/") for name in forbidden)
               for parent, rules in SUBFOLDERS.items() for folder, forbidden in rules)


def allowed(file: str, header: str) -> bool:
    if crosses_subfolders(file, header):
        return False
    if any(header.startswith(program) and not file.startswith(program) for program in PROGRAMS):
        return False
    top = file.split("/")[0]
    if top not in ("gossip", "actions") or not header.startswith(top + "/"):
        return True  # purity.py checks the includes between top-level folders
    user, used = layer_of(file), layer_of(header)
    return any(user in order and used in order[:order.index(user) + 1] for order in ORDERS)


def compare(includes: set[tuple[str, str]], known: set[str]) -> list[str]:
    found = {f"{file} {header}" for file, header in includes if not allowed(file, header)}
    return ([f"{edge}: this include goes against the layers (ARCHITECTURE.md)" for edge in sorted(found - known)] +
            [f"{edge}: this include is gone; remove it from back_edges.txt" for edge in sorted(known - found)])


def check_planted() -> None:
    back = ("gossip/lease/a.c", "gossip/ledger/b.h")
    assert compare({back}, set()) and compare(set(), {" ".join(back)}) and not compare({back}, {" ".join(back)})
    assert allowed("gossip/ledger/a.c", "gossip/lease/b.h") and allowed("gossip/gossip.c", "gossip/cluster/b.h")
    assert not allowed("actions/vm/a.c", "actions/coupling/b.h") and not allowed("node/a.c", "node/cli/b.h")
    assert not allowed("actions/vm/definition/a.c", "actions/vm/b.h") and allowed("actions/vm/ha/a.c", "actions/vm/b.h")
    assert not allowed("actions/unlisted/a.c", "actions/engine/b.h")


def check(includes: set[tuple[str, str]]) -> list[str]:
    """Takes (file, header) pairs and returns one sentence per problem."""
    check_planted()
    lines = Path(__file__).with_name("back_edges.txt").read_text().splitlines()
    known = {line for line in lines if not line.startswith("#")}
    problems = compare(includes, known)
    if len(known) != BACK_EDGES:
        problems.append(f"back_edges.txt has {len(known)} entries, BACK_EDGES is {BACK_EDGES}: both may only shrink")
    return problems
