"""Answers of the API for states that a test cluster cannot have: DRBD resources, an hour's samples, 1,000 machines."""
from typing import Any

GIB = 1 << 30


def drbd_side(node: str, role: str, connection: str, disk: str = "UpToDate", known: bool = True) -> dict[str, Any]:
    return {"node": node, "known": known, "role": role, "suspended": False, "incomplete": False,
            "connection": connection, "volumes": [{
                "volume": 0, "minor": 1, "disk": disk, "size": 20 * GIB, "open": role == "Primary", "holder": "",
                "backing": "/dev/vg0/disk", "replication": "Off", "peer_disk": "DUnknown", "out_of_sync": 0,
                "done_percent": None}]}


def drbd_resource(name: str, verdict: str, sentence: str, *sides: Any, **more: Any) -> dict[str, Any]:
    return {"name": name, "verdict": verdict, "sentence": sentence, "well": verdict == "fine", "about": "",
            "out_of_sync": 0, "options_differ": False, "peer": "n2", "done_percent": None, "sides": list(sides),
            "managed": "created", "verified": None, **more}


def split_side(node: str, machine: str, changed_bytes: int) -> dict[str, Any]:
    return {"node": node, "role": "Primary", "disk": "UpToDate", "changed_bytes": changed_bytes, "exact": True,
            "running": [machine], "volumes": [
                {"name": name, "size": 10 * GIB, "changed": "yes" if name == machine else "no",
                 "changed_bytes": changed_bytes * (name == machine), "machines": [name]} for name in ("shop", "mail")]}


DRBD = {
    "GET /v1/drbd": {"resources": [
        drbd_resource("r0", "split-brain", "both sides have written since they were last connected",
                      drbd_side("n1", "Primary", "StandAlone"), drbd_side("n2", "Primary", "StandAlone")),
        drbd_resource("r1", "resyncing", "one copy is being brought up to date",
                      drbd_side("n1", "Primary", "Connected"),
                      drbd_side("n2", "Secondary", "Connected", "Inconsistent"),
                      done_percent=42.5, out_of_sync=3 * GIB),
        drbd_resource("r2", "unknown", "one side does not report", drbd_side("n1", "Primary", "Connecting"),
                      drbd_side("n2", "Secondary", "Connected", known=False))]},
    "GET /v1/drbd/r0/split-brain": {
        "resource": "r0", "managed": True, "generations": "00000000000000A0:00000000000000B0", "suggested": "n1",
        "reason": "'n2' has changed less data", "merge": {"possible": True, "base": "n1", "why": ""},
        "sides": [split_side("n1", "shop", 2 * GIB), split_side("n2", "mail", 80 << 20)]},
    "POST /v1/drbd/r0/recover": {"operation": 0, "result": "done", "text": "keep n1"},
}
HISTORY = {"GET /v1/vms/vm999/history": {"name": "vm999", "node": "n100", "period_ms": 30000, "samples": [
    {"age_ms": 30000 * i, "cpu_percent": None if i == 20 else 50 + i % 7, "memory_bytes": 1 << 23,
     "disk_read_bps": 1000 * i, "disk_write_bps": 0, "network_in_bps": None, "network_out_bps": None}
    for i in reversed(range(120)) if not 50 < i < 60]}}


def large_cluster(member: Any, machine: Any, nodes: int = 100, each: int = 10) -> dict[str, Any]:
    """Copies of one real member and one real machine."""
    members = [member | {"name": f"n{i}", "id": f"{i:016x}", "self": i == 1, "master": i == 1, "voter": i <= 5,
                         "tags": {"room": "abcd"[i % 4]}} for i in range(1, nodes + 1)]
    machines = [machine | {"name": f"vm{i}", "uuid": f"{i:032x}", "node": (node := f"n{i // each + 1}"), "placed": node,
                           "state": "running" if i % 5 else "off", "tags": f"team{i % 7}"} for i in range(nodes * each)]
    listed = {"vms": machines, "more": 0,
              "nodes": [{"node": one["name"], "libvirt": "seen", "age_ms": 0, "vms": each} for one in members]}
    return {"GET /v1/members": members, "GET /v1/members?wide": members, "GET /v1/vms": listed,
            "GET /v1/vms?wide": listed}
