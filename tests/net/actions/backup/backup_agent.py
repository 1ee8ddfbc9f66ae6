"""Backups and snapshots of a guest that runs the real qemu-ga."""
import json
import os
import subprocess
from pathlib import Path
from typing import Any

import agent_guest
import hosts
from backup_site import MIB, Vault
from case import case
from cluster import expect, wait_for
from guest_snapshots import XFS, add_xfs, snapshots
from vm_needs import xml_file

PATIENCE_S = 240  # for an emulated guest on a loaded machine


def start_guest(v: Vault) -> Path:
    disk = add_xfs(v.s).file(1, f"{XFS}/web.raw")
    disk.touch()
    os.truncate(disk, 8 * MIB)
    subprocess.run(["mkfs.ext4", "-q", disk], check=True)
    definition = hosts.DOMAIN.format(type="qemu", name="web", uuid="", memory=128, disk=f"{XFS}/web.raw",
                                     kernel=agent_guest.boots(), more=agent_guest.CHANNEL)
    v.run("vm", "define", xml_file(v.s.h, definition), "--node", "n1")
    v.run("vm", "start", "web")
    wait_for(lambda: v.s.h[1].virsh("domtime", "web", check=False).returncode == 0, "the agent answers", PATIENCE_S, 1)
    return disk


def ask_agent(v: Vault, command: str, **arguments: object) -> Any:
    request = json.dumps({"execute": command, "arguments": arguments})
    return json.loads(v.s.h[1].virsh("qemu-agent-command", "web", "--block", request).stdout)["return"]


def is_clean(disk: Path) -> bool:
    """A mounted ext4 needs no recovery only while it is frozen."""
    header = subprocess.run(["dumpe2fs", "-h", disk], capture_output=True, text=True, check=True).stdout
    return "needs_recovery" not in header


def hook_calls(disk: Path) -> list[str]:
    """Without the journal, so of a clean disk only."""
    return subprocess.run(["debugfs", "-R", "cat /hook", disk], capture_output=True, text=True).stdout.split()


def back_up(v: Vault) -> dict[str, Any]:
    return {"outcome": v.run("backup", "run", "web")} | v.listed()[0]


def slow_hook_is_awaited(v: Vault, live: Path) -> None:
    # Under load, libvirt can take longer to begin the backup than a guest may stay frozen.
    backup = wait_for(lambda: (new := back_up(v))["consistency"] == "frozen" and new, "a backup is listed as frozen",
                      PATIENCE_S)
    expect("power cut" not in backup["outcome"], f"the outcome has no warning: {backup['outcome']}")
    saved = v.unpack(backup) / "vda.raw"
    expect(is_clean(saved), "the saved file system is frozen")
    expected = ["freeze", "thaw"] * (len(v.listed()) - 1) + ["freeze"]
    expect(hook_calls(saved) == expected, f"it has what the hook wrote last, unflushed: {hook_calls(saved)}")
    expect(ask_agent(v, "guest-fsfreeze-status") == "thawed" and not is_clean(live), "the guest is thawed")


def snapshot_is_frozen(v: Vault, live: Path) -> None:
    outcome = v.run("vm", "snapshot", "web", "good")
    copy = v.s.file(1, snapshots(v.s)["good"]["disks"][0]["path"])
    expect("power cut" not in outcome and is_clean(copy) and hook_calls(copy)[-1] == "freeze", f"frozen: {outcome}")
    expect(ask_agent(v, "guest-fsfreeze-status") == "thawed" and not is_clean(live), "the guest is thawed")


def foreign_freeze_stays(v: Vault, live: Path) -> None:
    v.s.h[1].virsh("domfsfreeze", "web")
    expect(hook_calls(live)[-3:] == ["freeze", "thaw", "freeze"], f"it wrote after the thaw: {hook_calls(live)}")
    expect(back_up(v)["consistency"] == "freeze_failed", "another program's freeze is not claimed")
    expect(ask_agent(v, "guest-fsfreeze-status") == "frozen" and is_clean(live), "and is not ended")
    v.s.h[1].virsh("domfsthaw", "web")


def failing_hook_is_reported(v: Vault) -> None:
    ask_agent(v, "guest-file-close", handle=ask_agent(v, "guest-file-open", path="/tmp/refuse", mode="w"))
    backup = back_up(v)
    expect(backup["consistency"] == "freeze_failed" and "as after a power cut" in backup["outcome"],
           f"the list and the outcome say that the freeze failed: {backup}")
    expect(not is_clean(v.unpack(backup) / "vda.raw"), "that file system is not frozen")
    expect(ask_agent(v, "guest-fsfreeze-status") == "thawed", "the guest is thawed")
    expect(not v.guest_files(), f"no mark or scratch file is left: {v.guest_files()}")


@case("backup: the real qemu-ga freezes ext4 after a hook of three seconds, and a failed freeze is listed", lasts=40)
def real_agent(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    live = start_guest(v)
    slow_hook_is_awaited(v, live)
    snapshot_is_frozen(v, live)
    foreign_freeze_stays(v, live)
    failing_hook_is_reported(v)
