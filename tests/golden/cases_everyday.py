"""Devices, clones, deletion, images, usage, and commands for several machines."""
from cases import STARTED, case, done, ended

OPERATION = {"op start": done(STARTED), "op wait": ended("done")}
GOES = "delete 'web' on n1; it takes: local/web; it leaves: vms/debian.iso (a CD image)"
USAGE = {"cpus": 0.25, "memory": 1 << 30, "read_rate": 0, "write_rate": 2 << 20, "receive_rate": 1500}
MACHINE = {"node": "n1", "state": "running", "managed": True, "placed": "n1", "age_ms": 0, "cpus": 2, "memory": 2 << 30}
LISTED = {"vms": [{**MACHINE, "name": "web", "usage": USAGE, "addresses": ["192.0.2.7"]},
                  {**MACHINE, "name": "silent"}]}

CASES = [
    case("vm-attach", "a disk is added", "vm attach web --disk 20G@fast", OPERATION),
    case("node-devices", "each device has its option and its use", "node devices n1", {"node devices": done({
        "node": "n1", "devices": [
            {"kind": "pci", "value": "0000:01:00.0", "model": "1234:11e8", "iommu_group": "7", "guests": ["web"]},
            {"kind": "usb", "value": "fffe:0001", "name": "Stick", "reason": "the host uses the disk /dev/sdb"},
            {"kind": "device", "value": "/dev/dri/renderD128", "driver": "i915", "usable": True}]})}),
    case("storage-files", "a silent host is not an empty one", "storage files local", {"storage files": done({
        "nodes": [{"node": "n1", "complete": False, "files": [{"name": "iso/a.iso", "size": 1 << 30, "allocated": 0}]},
                  {"node": "n2", "complete": True, "files": []}, {"node": "n3", "unknown": "it cannot be reached"}]})}),
    case("node-usage", "an unknown figure is not shown as zero", "node usage", {"node usage": done({"nodes": [
        {"node": "n1", "samples": [{"age_ms": 4000, "cpu_percent": 37.2, "load": 20.8, "memory_bytes": 3e9,
                                    "network_in_bps": None, "network_out_bps": 2048.0}]}]})}),
    case("op-steps", "the steps have their hosts", "op steps 7", {"op steps": done({"silent": ["n3"], "steps": [
        {"node": "n1", "time_ms": 1000, "event": "started", "text": "create the file"},
        {"node": "n1", "time_ms": 3500, "event": "failed", "text": "No space left on device"}]})}),
    case("vm-detach", "a device is named", "vm detach web vdb", OPERATION),
    case("vm-delete", "what goes is listed before the name is typed", "vm delete web",
         {"op start": done({**STARTED, "text": GOES})}),
    case("vm-delete-confirmed", "a script repeats the name", "vm delete web --confirm web", OPERATION),
    case("vm-clone", "the host drafts the definition of a clone", "vm clone web twin --storage slow",
         {"vm draft": done({"definition": "<domain/>", "node": "n1"}), **OPERATION}),
    case("vm-set-old-cluster", "a host of 0.2.0 would ignore --os", "vm set web --os linux", OPERATION, level=6),
    case("vm-create-old-cluster", "a host of 0.2.0 would ignore the options of vm set",
         "vm create web --disk 1G@fast --boot cdrom", OPERATION, level=6),
    case("vm-stop-several", "several names are one operation", "vm stop web db --tag shop", OPERATION),
    case("vm-list-wide", "an unknown value is not shown as zero", "vm list --wide", {"vm list": done(LISTED)}),
    case("volume-upload-empty", "an empty file is refused", "volume upload FOLDER/b vms/cd", file=b""),
    case("volume-download-scheme", "a URL cannot name a file of the node",
         f"volume download file:///etc/shadow vms/x --sha256 {'0' * 64}"),
]
