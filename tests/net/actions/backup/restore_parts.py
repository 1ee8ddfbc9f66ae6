"""Restores of single disks, and what a restore changes in a definition."""
import os
from pathlib import Path
from typing import Any

from backup_site import MIB, Vault
from case import case
from cluster import expect
from everyday_machines import seed_of
from everyday_site import disks, values, volumes, xml
from migration_site import FOLDER
from vm_needs import define


@case("backup: one disk is restored while its guest runs, and when that is gone", lasts=50)
def one_disk(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s, data = v.s, os.urandom(MIB)
    v.run("vm", "create", "db", "--node", "n2", "--disk", "2M@local", "--disk", "1M@local", "--memory", "16M")
    before = disks(s, "db", 2)
    s.file(2, before[1]).write_bytes(data)
    v.run("backup", "run", "db")
    s.file(2, before[1]).write_bytes(bytes(MIB))
    v.run("vm", "start", "db")
    v.fails("backup", "restore", "db", "--disk", "vdc", says="only vda, vdb")
    v.fails("backup", "restore", "db", "--disk", "vdb", "--as", "x", says="only one of them", code=2)
    v.run("backup", "run", "db", "--exclude", "vdb")
    said = v.run("backup", "restore", "db", "--disk", "vdb")
    expect("local/db-vdb-restored on n2" in said, said)
    expect(s.file(2, f"{FOLDER}/db-vdb-restored.raw").read_bytes() == data, "the volume has the data")
    expect(disks(s, "db", 2, live=True) == before and s.file(2, before[1]).read_bytes() == bytes(MIB),
           "the guest is unchanged")

    v.run("vm", "stop", "db")
    v.run("vm", "delete", "db", "--confirm", "db")
    v.run("backup", "restore", "db", "--disk", "vdb", "--storage", "vms")
    expect(Path(s.h.shared, "db-vdb-restored.raw").read_bytes() == data, "so has one on another storage")
    expect(volumes(s) >= {"local/db-vdb-restored", "vms/db-vdb-restored"}, volumes(s))


@case("backup: a restored definition is tried first, loses the settings of qcow2 and gets a new genid", lasts=50)
def definition(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s, image, emulator = v.s, f"{FOLDER}/dc.qcow2", f"{FOLDER}/qemu"
    s.run(1, "qemu-img", "create", "-f", "qcow2", image, "1M")
    s.run(1, "ln", "-s", "/usr/bin/qemu-system-x86_64", emulator)
    define(s.h, "dc", f"<emulator>{emulator}</emulator><disk type='file'><driver type='qcow2'><metadata_cache>"
           f"<max_size>1048576</max_size></metadata_cache></driver><source file='{image}'/><target dev='vda'/></disk>",
           sizes="<memory unit='MiB'>64</memory><genid/>")
    before = xml(s, "dc").findtext("genid")
    v.run("backup", "run", "dc")
    v.run("backup", "restore", "dc", "--confirm", "dc")
    expect(before and xml(s, "dc").findtext("genid") not in (before, "", None), "it has a new generation ID")
    restored = xml(s, "dc").findtext("genid")
    v.run("vm", "revert", "dc", "--confirm", "dc")
    expect(xml(s, "dc").findtext("genid") not in (before, restored, "", None), "and another after a revert")

    v.fails("backup", "restore", "dc", "--as", "twin", "--node", "n2", says="--disk restores")
    expect(not s.files(2), "a host without its emulator gets no disk")
    v.run("backup", "restore", "dc", "--disk", "vda", "--node", "n2")
    expect(s.files(2) == ["dc-vda-restored.raw"], s.files(2))


@case("backup: a restored copy gets a cloud-init disk for its own card", lasts=40)
def new_seed(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s = v.s
    s.add_bridge(1, "br0")
    v.run("vm", "create", "db", "--node", "n1", "--disk", "1M@local", "--bridge", "br0", "--memory", "16M",
          "--ip", "192.0.2.10/24")
    v.run("backup", "run", "db")
    v.fails("backup", "restore", "db", "--ip", "192.0.2.11/24", says="--ip needs --as", code=2)
    said = v.run("backup", "restore", "db", "--as", "twin", "--ip", "192.0.2.11/24")
    expect("'twin' is restored" in said and "new cloud-init disk" in said, said)
    old, new = (seed_of(s, disks(s, name)[1]) for name in ("db", "twin"))
    card, = new["version"]["config"]
    expect([card["mac_address"]] == values(xml(s, "twin"), "devices/interface/mac", "address") and
           card["subnets"][0]["address"] == "192.0.2.11/24", card)
    expect(new["instance-id"]["instance-id"] != old["instance-id"]["instance-id"], "it is another instance")
    expect(s.files(1) == ["db-seed.raw", "db.raw", "twin-seed.raw", "twin.raw"], s.files(1))
