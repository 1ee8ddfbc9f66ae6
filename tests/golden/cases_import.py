"""Importing machines."""
import json

from cases import STARTED, case, done, ended

CONFIGURATION = b"name: web\r\nMemory: 2048\r\nargs: -s\r\nscsi0: tank:vm-9-disk-0,size=8G,aio=native\r\n"
EXAMINED = {"definition": "<domain/>", "copies": [], "digest": "0" * 16,
            "guest": {"name": "web", "report": "machine web (proxmox)\n  unused   args\n"}}
BLANK = '<domain type="kvm"><type arch="x86_64"/></domain>'
HOST = {"vm examine": done({"node": "n1", "definition": BLANK})
        + done({"node": "n1", "definition": json.dumps(EXAMINED)})}

CASES = [
    case("vm-import-inspect", "no daemon is asked", "vm import FOLDER/b --inspect", file=CONFIGURATION),
    case("vm-import-damaged", "the cause is named", "vm import FOLDER/b --inspect", file=b"memory: lots\n"),
    case("vm-import", "the host examines the file first", "vm import /srv/9.conf --storage tank=fast",
         {**HOST, "op start": done(STARTED), "op wait": ended("done")}),
    case("vm-import-in-place", "it must be confirmed", "vm import /srv/9.conf --in-place", HOST),
]
