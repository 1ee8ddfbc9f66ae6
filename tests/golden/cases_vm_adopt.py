"""Taking back machines and volumes whose node has left the cluster."""
from cases import STARTED, case, done, ended

CASES = [
    case("volume-adopt", "'volume adopt' names the node that has the volume now", "volume adopt local/db --node n2",
         {"op start": done(STARTED), "op wait": ended("done")}),
    case("vm-adopt-nothing", "'vm adopt' needs a machine or a node", "vm adopt", {}),
    case("vm-adopt-unseen", "a machine that no host has is named, with a quoted command", "vm adopt --node n2",
         {"vm definition": done({"orphans": [], "unseen": ["Windows 10"]})}),
    case("vm-adopt-copy", "a copy on another host does not replace the record", "vm adopt web --node n2",
         {"vm definition": done({"name": "web", "managed": True, "node": "n2", "placed": "n1",
                                 "definition": "<domain/>"})}),
]
