"""The commands for containers."""
from cases import STARTED, case, done, ended, refused

OPERATION = {"op start": done(STARTED), "op wait": ended("done")}
GUEST = {"node": "n1", "state": "running", "managed": True, "placed": "n1", "age_ms": 0, "cpus": 1, "memory": 1 << 30}
COMPOSED = {"volume": "fast/mail", "size": "8G", "node": "n1", "template": "/srv/d.tar", "definition": "<domain/>\n"}
CREATE = "ct create mail --template vms/d.tar --disk 8G@fast"

CASES = [
    case("ct-create", "the guest's settings follow its definition", f"{CREATE} --bridge br0 --ip 192.0.2.9/24",
         {"ct compose": done(COMPOSED), **OPERATION}),
    case("ct-create-no-card", "an address needs a card", f"{CREATE} --ip 192.0.2.9/24"),
    case("ct-create-no-template", "a container needs a template", "ct create mail --disk 8G@fast"),
    case("ct-exec-off", "a command that cannot run says why", "ct exec mail -- ls --all",
         {"ct exec": refused(1, "'ct exec' failed", "it is off", "essaim vm list")}),
    case("ct-exec-options", "the words from the command on are its own", "ct exec --timeout 9s mail df -h -- --json",
         {"ct exec": refused(1, "'ct exec' failed", "it is off", "essaim vm start mail")}),
    case("ct-clone", "a container's clone gets settings, and no cloud-init disk", "ct clone mail test",
         {"vm draft": done({"node": "n1", "kind": "container", "definition": "<domain><interface /></domain>\n"}),
          **OPERATION}),
    case("ct-reboot", "the verbs of vm also follow ct", "ct reboot mail", OPERATION),
    case("ct-list", "a list with a container shows the kinds", "ct", {"vm list": done(
        {"vms": [{**GUEST, "name": "mail", "kind": "container"}, {**GUEST, "name": "web", "kind": "vm"}]})}),
]
