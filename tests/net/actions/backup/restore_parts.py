"""Restores of single disks, and what a restore changes in a definition."""
import os
from pathlib import Path
from typing import Any

from backup_site import MIB, Vault
from case import case
from cluster import expect
from everyday_site import disks, volumes
from migration_site import FOLDER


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
    said = v.run("backup", "restore", "db", "--disk", "vdb")
    expect("local/db-vdb-restored on n2" in said, said)
    expect(s.file(2, f"{FOLDER}/db-vdb-restored.raw").read_bytes() == data, "the volume has the data")
    expect(disks(s, "db", 2, live=True) == before and s.file(2, before[1]).read_bytes() == bytes(MIB),
           "the guest is unchanged")

    v.run("vm", "stop", "db")
    v.run("vm", "delete", "db", "--confirm", "db")
    v.run("backup", "restore", "db", "--disk", "vdb", "--storage", "vms")
    expect(Path(s.h.shared, "db-vdb-restored.raw").read_bytes() == data, "so has one on another storage")
    expect(volumes(s) == {"local/db-vdb-restored", "vms/db-vdb-restored"}, volumes(s))
