"""The last checks before a logical volume is removed, renamed or reduced. Scripts stand in for LVM."""
import json
import os
import shutil
from pathlib import Path
from typing import Any

import lab
from case import case
from cluster import expect
from guard_site import HELPERS, IN_USE, call, claimed, loop_device, private_devices, private_folder, put

ROOT = Path("/run/guards")
MIB = 1 << 20
DISK_LVM = 1
PLAIN, OPEN = "-wi-a-----", "-wi-ao----"
DEVICE = "/dev/vg/data"
LVM = f"""#!/bin/sh
case $1 in
lvs) cat {ROOT}/report ;;
lvmconfig) printf '%s\\n' 'filter=["a|.*|"]' 'global_filter=["a|.*|"]' use_devicesfile=0 'devicesfile=""' ;;
activate) ;;
*) for last; do :; done; echo $1 $last >>{ROOT}/changes ;;
esac
"""


def volume(name: str, tags: str = "", attributes: str = PLAIN, origin: str = "") -> dict[str, str]:
    return {"lv_name": name, "lv_attr": attributes, "lv_tags": tags, "origin": origin, "lv_size": "512",
            "data_percent": ""}


def check(report: str, words: list[Any], refusal: str, wanted: list[str], given: Any = "") -> None:
    put(ROOT / "report", report)
    changes = put(ROOT / "changes", "")
    call(*words, given=given, refusal=refusal)
    expect(changes.read_text().splitlines() == wanted, f"{words} on {report} runs {wanted}: {changes.read_text()}")


# Operation 7 moves a and b to new-a and new-b. Columns: word, volumes, refusal, changes.
COPY_ROWS = [
    ("observe", [volume("a")], "b is missing", []),
    ("check-tags", [volume("a", "essaim-1")], "b is missing", []),
    ("check-tags", [volume("a", "essaim-1"), volume("b", "other")], "lacks the tag", []),
    ("check-tags", [volume("a", "essaim-1"), volume("b", "essaim-2")], "", []),
    ("inspect", [volume("a", "essaim-2")], "lacks the tag", []),
    ("inspect", [volume("a", "essaim-1", OPEN)], IN_USE, []),
    ("inspect", [volume("a", "essaim-1"), volume("monday", origin="a")], "has snapshots", []),
    ("create", [volume("new-a")], "exists on the target", []),
    ("pull", [volume("essaim-7")], "no longer the volume", []),
    ("publish", [volume("essaim-7")], "", []),
    ("remove", [volume("essaim-7"), volume("new-a", "essaim-70"), volume("new-b", "essaim-7")], "", []),
    ("remove", [volume("new-a", "other,essaim-7")], "", ["lvremove vg/new-a"]),
    ("delete", [volume("a"), volume("a.kept-3"), volume("b.kept-7")], "", ["lvremove vg/b.kept-7"]),
    ("delete", [volume("a.kept-7"), volume("b.kept-7"), volume("monday", origin="b.kept-7")], "has snapshots", []),
    ("delete", [volume("a.kept-7"), volume("b.kept-7", attributes=OPEN)], IN_USE, []),
]


@case("guards: essaim-copy changes only logical volumes that have its tag and no snapshots")
def logical_volumes(clusters: list[Any]) -> None:
    helper = shutil.copy(HELPERS / "essaim-copy", private_folder(str(ROOT)))
    private_devices()
    put(ROOT / "essaim-lvm", LVM, 0o700)
    disks = [{"from": {"kind": DISK_LVM, "path": f"/dev/vg/{name}", "tag": "essaim-1"},
              "to": {"kind": DISK_LVM, "path": f"/dev/vg/new-{name}"}} for name in "ab"]
    for word, volumes, refusal, changes in COPY_ROWS:
        check(json.dumps({"report": [{"lv": volumes}]}), [helper, word], refusal, changes,
              {"tag": "essaim-7", "move": True, "stream": 512, "disks": disks})


@case("guards: a kept logical volume needs its tag, or after a revert as in 0.2.0, any tag of essaim")
def kept_tags(clusters: list[Any]) -> None:
    helper = shutil.copy(HELPERS / "essaim-copy", private_folder(str(ROOT)))
    private_devices()
    put(ROOT / "essaim-lvm", LVM, 0o700)
    own = {"kind": DISK_LVM, "path": "/dev/vg/a", "storage": "vg", "volume": "a", "tag": "essaim-1"}
    for word, source, change in (("delete", own, "lvremove vg/a.kept-7"),
                                 ("recover", own | {"path": "/dev/vg/a.kept-7"}, "lvrename a")):
        for tags, whole, accepted in (("essaim-1", True, True), ("essaim-3", True, False),
                                      ("other,essaim-3", False, True), ("other", False, False)):
            check(json.dumps({"report": [{"lv": [volume("a.kept-7", tags)]}]}), [helper, word],
                  "" if accepted else "lacks the tag", [change] if accepted else [],
                  {"tag": "essaim-7", "reverts": True, "whole": whole, "disks": [{"from": source, "to": own}]})


def debugfs(command: str) -> str:
    return f"debugfs -w -R '{command}' {DEVICE}"


# A volume of 16 MiB has a file system of 12 MiB. Columns: step, new size in MiB, attributes, preparation, refusal.
SHRINK_ROWS = [
    ("check", 8, PLAIN, "", ""),
    ("check", 8, "owi-a-s---", "", "has snapshots"),
    ("check", 8, "-wi-------", "", "not active"),
    ("check", 16, PLAIN, "", "smaller size"),
    ("check", 1, PLAIN, "", "need at least"),
    ("check", 8, PLAIN, f"mkfs.ext2 -qF {DEVICE}", "holds ext2"),
    ("check", 8, PLAIN, debugfs("clri <2>"), "found errors"),
    ("check", 8, PLAIN, debugfs("ssv inodes_per_group 0"), "is damaged"),
    ("file-system", 1, PLAIN, "", "resize2fs failed"),
    ("volume", 12, PLAIN, "", ""),
    ("volume", 8, PLAIN, "", "changed meanwhile"),
    ("volume", 8, PLAIN, f"e2label {DEVICE} '\nBlock count: 1'", "changed meanwhile"),
    ("volume", 12, PLAIN, debugfs("ssv state 0"), "changed meanwhile"),
    ("volume", 12, PLAIN, debugfs("feature needs_recovery"), "changed meanwhile"),
    ("file-system", 8, OPEN, "", "otherwise in use"),
    ("volume", 12, PLAIN, f"echo {DEVICE} >{ROOT}/backing", "backing disk"),
]


def shrink(step: str, size_mib: int, attributes: str, refusal: str) -> None:
    check(f"LVM2_LV_ATTR={attributes} LVM2_LV_SIZE={16 * MIB}B {DEVICE}",
          [HELPERS / "essaim-lvm", f"shrink-{step}", "vg/data", str(size_mib * MIB)], refusal,
          ["lvreduce vg/data"] if step == "volume" and not refusal else [])


@case("guards: essaim-lvm reduces only an unused volume whose clean file system fits")
def shrinking(clusters: list[Any]) -> None:
    device = loop_device(put(private_folder(str(ROOT)) / "image", "\0" * 16 * MIB))
    private_devices(device)
    os.renames(device, DEVICE)
    put(ROOT / "backing", "")
    for name, script in (("lvm", LVM), ("drbdadm", f"#!/bin/sh\ncat {ROOT}/backing"), ("drbdsetup", "#!/bin/sh")):
        put(ROOT / "tools" / name, script, 0o700)
    lab.run("mount", "-t", "overlay", "tools", "-o", f"lowerdir={ROOT}/tools:/usr/sbin", "/usr/sbin")
    with claimed(DEVICE):
        shrink("volume", 12, PLAIN, "exclusively")
    for step, size_mib, attributes, preparation, refusal in SHRINK_ROWS:
        lab.run("sh", "-ec", f"mkfs.ext4 -qF {DEVICE} 12M; {preparation}")
        shrink(step, size_mib, attributes, refusal)
