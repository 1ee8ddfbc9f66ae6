"""Backups and restores that succeed. backup_faults.py has those that do not."""
import json
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

import counter
from api_routes import Calls
from backup_site import MIB, Vault
from case import case
from cluster import expect, wait_for
from everyday_site import disks, local_file, values, volumes, xml
from migration_site import FOLDER
from vm_needs import define, disk
from vms import row_of


def write_at(path: Path, offset: int, data: bytes) -> None:
    with open(path, "r+b") as file:
        file.seek(offset)
        file.write(data)


@case("api routes: backups of a running guest restore as a new machine and in place", lasts=40)
def routes(clusters: list[Any]) -> None:
    v = Vault(clusters)
    s, call = v.s, Calls(v.s.c)
    v.password = call(1, "POST /v1/repositories", {"name": "vault", "location": str(v.folder)})["password"]
    s.create(FOLDER, ballast_mib=2)
    ballast = s.file(1, s.path).read_bytes()[1024:]
    call.run(3, "POST /v1/backups", {"name": "web", "label": "first"})
    v.is_released()
    backup, = call(2, "GET /v1/backups")["backups"]
    expect((backup["name"], backup["label"]) == ("web", "first"), backup)
    expect(call(3, "GET /v1/backups/status")["machines"][0]["age_seconds"] >= 0, "the cluster knows of the backup")

    expect("BACKUP" in v.run("vm", "list", "--wide"), "the list of machines shows its age")
    call.run(1, "POST /v1/backups/restore", {"name": "web", "as": "old", "node": "n2"})
    copy = s.file(2, f"{FOLDER}/old.raw")
    saved = counter.read(copy)
    expect(copy.read_bytes()[1024:] == ballast and saved.count > 0, f"the copy has the data: {saved}")
    expect(xml(s, "old", 2).findtext("uuid") != backup["uuid"] and not s.h[2].running(), "it is new, and off")

    v.run("vm", "stop", "web")
    latest = s.file(1, s.path).read_bytes()
    call.run(1, "POST /v1/backups/restore", {"name": "web", "label": "first", "confirm": "web"})
    expect(s.file(1, disks(s, "web")[0]).read_bytes() == copy.read_bytes(), "the machine is rolled back")
    kept, = call(3, "GET /v1/kept-disks")["kept"]
    expect(s.file(1, kept["path"]).read_bytes() == latest, "its old disk is kept")

    call.run(1, "POST /v1/backups/adopt", {"id": backup["id"]})
    call.run(1, "POST /v1/backups/check", {})
    call.run(1, f"POST /v1/backups/{backup['id']}/remove", {"confirm": backup["id"]})
    expect(not list((v.folder / "snapshots").iterdir()), "both of its snapshots are gone")
    expect(call(3, "POST /v1/repositories/vault/password")["password"] == v.password, "an admin gets the password")
    expect("repository password" in v.run("audit", node=3), "which is audited")
    v.fails("repository", "password", "other", says="no repository is called")
    shown = json.dumps([call(3, "GET /v1/repositories"), call(3, "GET /v1/audit")])
    expect(v.password not in shown + "".join(Path(node.log).read_text() for node in s.c), "the password is not shown")
    call.run(3, "POST /v1/repositories/vault/remove", {"confirm": "vault"})
    call.check("backups")


@case("backup: a stopped machine comes back whole, also from the repository alone or by tar", lasts=90)
def stopped(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s = v.s
    s.add_bridge(1, "br0")
    v.run("vm", "create", "db", "--node", "n1", "--disk", "2M@local", "--disk", "1M@local", "--bridge", "br0", "--tpm",
          "--firmware", "uefi", "--memory", "64M")
    for words in (("start", "db"), ("stop", "db"), ("set", "db", "--tags", "prod")):
        v.run("vm", *words)
    before, data = xml(s, "db"), os.urandom(2 * MIB)
    s.file(1, f"{FOLDER}/db.raw").write_bytes(data)
    tpm = "/var/lib/libvirt/swtpm/{}/tpm2/tpm2-00.permall"
    state = [s.file(1, str(before.findtext("os/nvram"))), s.file(1, tpm.format(before.findtext("uuid")))]
    write_at(state[0], 4096, b"boot entry")
    saved = [path.read_bytes() for path in state]
    v.run("kv", "put", "motto", "keep calm")
    expect("is complete" in v.run("backup", "run", "db"), "it says so")

    expect("run the command on a host" in v.attempt("backup", "list", node=3)[1], "a node without a hand says why not")
    backup, = v.listed("db")
    plain = v.unpack(backup)
    expect((plain / "vda.raw").read_bytes() == data and (plain / "vdb.raw").read_bytes() == bytes(MIB),
           "tar has the disks")
    expect([(plain / name).read_bytes() for name in ("nvram", "tpm/tpm2/tpm2-00.permall")] == saved, "and the state")

    for path in (*state, s.file(1, f"{FOLDER}/db.raw")):
        write_at(path, 100, b"ruined")
    v.fails("backup", "restore", "db", says="--confirm db")
    v.fails("backup", "restore", "db", "--at", "2001-01-01", says="no such backup")
    v.run("backup", "restore", "db", "--confirm", "db")
    expect(s.file(1, disks(s, "db")[0]).read_bytes() == data and [path.read_bytes() for path in state] == saved,
           "disks and state are rolled back")
    v.run("vm", "confirm", "db")
    expect(volumes(s) == {"local/db-restored", "local/db-disk2-restored"}, volumes(s))
    expect(s.files(1) == ["db-disk2-restored.raw", "db-restored.raw"], s.files(1))

    v.run("backup", "restore", "db", "--as", "twin")
    twin = xml(s, "twin")
    macs = [values(root, "devices/interface/mac", "address") for root in (before, twin)]
    expect(macs[0] != macs[1] and twin.findtext("os/nvram") != before.findtext("os/nvram"),
           "the copy has its own identity")
    copied = str(twin.findtext("os/nvram")), tpm.format(twin.findtext("uuid"))
    expect([s.file(1, path).read_bytes() for path in copied] == saved, "and the same state")
    v.run("vm", "start", "db", "twin")

    v.run("repository", "remove", "vault", "--confirm", "vault")
    v.run("vm", "stop", "db")
    v.run("vm", "delete", "db", "--confirm", "db")
    v.fails("repository", "add", "found", v.folder, says="--password-file")
    v.fails("repository", "add", "found", v.folder, "--password-file", local_file(s, "wrong", b"x"),
            says="does not open")
    v.run("repository", "add", "found", v.folder, "--password-file", local_file(s, "saved", v.password.encode()))
    v.sync()
    v.run("backup", "restore", "db", "--node", "n2", "--storage", "vms")
    after = xml(s, "db", 2)
    expect(after.findtext("uuid") == before.findtext("uuid") and
           values(after, "devices/interface/mac", "address") == macs[0],
           "a machine that the cluster does not know gets its old identity")
    expect(Path(s.h.shared, "db.raw").read_bytes() == data and
           s.file(2, str(after.findtext("os/nvram"))).read_bytes() == saved[0],
           "and its data")
    wait_for(lambda: "prod" in row_of(s.h, 3, "db")["tags"], "and its tags")

    for node in s.c:
        node.terminate()
    shutil.rmtree(s.c[3].data)
    s.c[3].start()
    v.run("cluster", "restore", plain / "ledger.jsonl", "--yes", node=3)
    expect(s.c.get(3, "motto")["value"] == "keep calm" and "vault" in v.run("repository", "list", node=3),
           "the ledger in the backup makes a new cluster")


@case("backup: sparse and qcow2 disks, exclusions, jobs with a tag, and --keep", lasts=90)
def formats(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s, data = v.s, os.urandom(MIB)
    huge, base, top, swap = (f"{FOLDER}/{name}" for name in ("huge.img", "base.img", "top.qcow2", "swap.img"))
    s.run(1, "truncate", "-s", "1T", huge)
    s.run(1, "truncate", "-s", "1M", swap)
    write_at(s.file(1, huge), 700 << 30, data)
    s.file(1, base).write_bytes(data + bytes(8 * MIB))
    s.run(1, "qemu-img", "create", "-f", "qcow2", "-b", base, "-F", "raw", top)
    s.run(1, "qemu-io", "-c", "write -P 7 4M 64k", top)
    define(s.h, "big", disk(huge) + disk(top, "vdb", "qcow2") + disk(swap, "vdc"))
    v.run("vm", "set", "big", "--tags", "prod")
    v.fails("backup", "run", "big", "--keep", "7days", says="--keep takes")
    v.fails("backup", "run", "big", "--to", "n1", says="no repository is called")
    for name, prepare in (("cold", ()), ("warm", ("vm", "start", "big"))):
        if prepare:
            v.run(*prepare)
        expect("vdc is left out" in v.run("backup", "run", "big", "--exclude", "vdc", "--label", name), "it says so")
        v.run("backup", "restore", "big", "--label", name, "--as", name)
        first, second = disks(s, name)
        for image, copy, kind in ((huge, first, "raw"), (top, second, "qcow2")):
            s.run(1, "qemu-img", "compare", "-U", "-f", kind, "-F", "raw", image, copy)
        found = s.file(1, first).stat()
        expect(found.st_size == 1 << 40 and found.st_blocks * 512 < 2 * MIB, f"the copy is sparse: {found}")

    v.run("job", "add", "nightly", "--every", "1d", "--at", "2037-01-01", "--",
          "backup", "run", "--tag", "prod", "--keep", "1")
    for runs in (1, 2):
        v.run("job", "run", "nightly")
        wait_for(lambda: s.c.essaim(1, "job", "list")[0]["runs"] == runs, "the job runs", step=0.3)
        v.run("op", "wait", s.c.essaim(1, "job", "list")[0]["last"])
    labels = [backup["label"] for backup in v.listed()]
    expect(labels == ["", "warm", "cold"] and len(v.snapshots()) == 6,
           f"one is kept, besides those with a label: {labels}")
    expect(v.restic("check", stdout=subprocess.DEVNULL).wait() == 0, "the repository is in order")
    expect(not v.guest_files(), "no scratch file is left")
