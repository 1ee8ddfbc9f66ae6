"""Storages of type drbd, verification and replacement."""
from cases import STARTED, case, done, drbd, drbd_side, ended

MANAGED = {"resources": [drbd(
    "essaim-1000", "connecting", "no connection", [drbd_side("a", "Primary", "Connecting")], managed="created",
    phase="ready", storage="mirror", volume="mirror/web", nodes=["a", "b"], outdated=["b"], port=7900,
    verified="2026-03-01T12:00:00Z", differing=8192)]}
DIFFERENT = ("result: 1 different, 0 not verified, 1 equal; "
             "\nmirror/web (machine web): 8 KiB differ\tessaim drbd verify mirror/web --repair"
             "\nmirror/db (machine db): equal")


def operation(result, text=""):
    return {"op start": done(STARTED), "op wait": ended(result, text)}


CASES = [
    case("storage-add-drbd", "a drbd storage names its nodes, the storage below and a network",
         "storage add mirror --type drbd --nodes a,b --on fast --network 10.0.1.0/24", operation("done")),
    case("drbd-managed", "the list names the volume and an outdated copy", "drbd", {"drbd list": done(MANAGED)}),
    case("drbd-show-managed", "a resource can be named by its volume", "drbd show mirror/web",
         {"drbd show": done(MANAGED)}),
    case("drbd-verify", "different copies are a failure, listed by machine", "drbd verify",
         operation("failed", DIFFERENT)),
    case("drbd-verify-repair", "a repair names the copy to keep", "drbd verify mirror/web --repair --keep a",
         operation("done", "mirror/web (machine web): 8 KiB repaired")),
    case("drbd-replace", "a replacement names both nodes", "drbd replace mirror --node b --with c", operation("done")),
    case("drbd-replace-without-new", "--with must be given", "drbd replace mirror --node b"),
]
