"""Backups and restores when disks, hosts or the whole cluster are lost."""
import os
import signal
from pathlib import Path
from typing import Any

import counter
from backup_site import MIB, Vault
from case import case
from cluster import expect, wait_for
from everyday_site import disks, volumes
from migration_site import FOLDER
from vm_needs import define, disk, pool_disk, qcow2
from vms import die, row_of
from web import fetch


def fill(v: Vault, name: str, node: int = 1) -> list[bytes]:
    for path in disks(v.s, name, node):
        v.s.file(node, path).write_bytes(os.urandom(v.s.file(node, path).stat().st_size))
    return contents(v, name, node)


def contents(v: Vault, name: str, node: int = 1) -> list[bytes]:
    return [v.s.file(node, path).read_bytes() for path in disks(v.s, name, node)]


@case("backup: a restore in place copes with lost and changed disks, and with a dead host", lasts=100)
def in_place(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s, restore = v.s, ("backup", "restore", "db", "--confirm", "db")
    v.run("vm", "create", "db", "--node", "n1", "--disk", "2M@local", "--disk", "1M@local", "--memory", "16M")
    saved = fill(v, "db")
    v.run("backup", "run", "db")

    later = fill(v, "db")
    v.fails(*restore, "--label", "none", says="no such backup")
    v.run(*restore)
    v.run("vm", "revert", "db", "--confirm", "db")
    expect(contents(v, "db") == later, "a restore can be reverted")
    v.run("volume", "confirm", s.c.essaim(1, "volume", "kept")["kept"][0]["operation"])
    s.file(1, f"{FOLDER}/db.raw").unlink()
    expect("db.raw was missing" in v.run(*restore) and contents(v, "db") == saved, "a lost disk is replaced")
    kept, = s.file(1, FOLDER).glob("*.kept*")
    expect(kept.read_bytes() == later[1], "and the other old one is kept")
    v.run("vm", "confirm", "db")
    expect(volumes(s) == {"local/db-restored", "local/db-disk2-restored"}, volumes(s))

    v.run("volume", "extend", "local/db-restored", "+1M")
    v.run("vm", "detach", "db", "vdb")
    v.run(*restore)
    expect(contents(v, "db") == saved, "a grown disk has its old size, and a detached one is back")
    v.run("vm", "attach", "db", "--disk", "1M@local")
    extra = disks(s, "db")[2]
    expect(f"{extra} is not in the backup" in v.run(*restore), "a newer disk is named")
    v.run("vm", "confirm", "db")
    expect(contents(v, "db") == saved and s.file(1, extra).exists(), "and is not deleted with the old ones")

    s.add_storage("spare")
    s.run(1, "mv", FOLDER, f"{FOLDER}-away")
    wait_for(lambda: not s.observed(1, "local"), "the storage is seen to be gone")
    expect("stays until you remove it" in v.run(*restore, "--storage", "spare") and contents(v, "db") == saved,
           "a disk whose storage is away is not taken for lost")
    s.run(1, "mv", f"{FOLDER}-away", FOLDER)
    s.h[1].virsh("undefine", "db")
    v.run(*restore)
    expect(contents(v, "db") == saved, "a definition that libvirt has lost comes back")

    s.lead(3)
    die(s.h, 1)
    wait_for(lambda: "declare-dead n1" in v.attempt(*restore, "--node", "n2", node=2)[1], "a silent host is no proof")
    v.run("node", "declare-dead", "n1", "--confirm", "n1", node=2)
    v.run(*restore, "--node", "n2", node=2)
    expect(contents(v, "db", 2) == saved and row_of(s.h, 2, "db")["placed"] == "n2", "it is on the other host")
    v.run("vm", "start", "db", node=2)


@case("backup: a new cluster gets a machine with its settings, and pool and lost qcow2 disks restore", lasts=90)
def new_cluster(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s = v.s
    s.add_bridge(1, "br0")
    v.run("vm", "create", "db", "--node", "n1", "--disk", "2M@vms", "--memory", "16M", "--bridge", "br0")
    v.run("vm", "set", "db", "--ha", "restart", "--nodes", "n1,n2", "--apart", "bases", "--tags", "prod",
          "--autostart", "yes", "--order", "7")
    saved = fill(v, "db")
    v.run("backup", "run", "db")

    s.run(1, "truncate", "-s", "1M", f"{FOLDER}/pooled.img")
    s.h[1].virsh("pool-create-as", "images", "dir", "--target", FOLDER)
    define(s.h, "odd", pool_disk("images", "pooled.img") + disk(qcow2(f"{s.h.shared}/odd.qcow2"), "vdb", "qcow2"))
    s.file(1, f"{FOLDER}/pooled.img").write_bytes(data := os.urandom(MIB))
    v.run("backup", "run", "odd")
    os.unlink(f"{s.h.shared}/odd.qcow2")
    v.run("backup", "restore", "odd", "--confirm", "odd")
    expect(contents(v, "odd") == [data, bytes(MIB)], "both are plain raw files now")

    v.run("vm", "delete", "odd", "--confirm", "odd")
    v.run("backup", "run", "db")
    v.run("backup", "restore", "odd", "--storage", "local")
    expect(not any("age_seconds" in row for row in s.c.essaim(1, "backup", "status")["machines"]
                   if row["name"] == "odd"), "the ledger has forgotten the backups of the deleted machine")

    wait_for(lambda: row_of(s.h, 1, "db")["ha"] == "restart", "the original has HA")
    before = s.c.essaim(1, "vm", "show", "db")["vms"][0]
    v.lose_cluster(clusters)
    w = Vault(clusters)
    w.inherit(v)
    w.run("backup", "restore", "db")  # It has no bridge br0, which only a start needs.
    keys = ("ha", "nodes", "apart", "tags", "autostart", "order", "uuid")
    wait_for(lambda: row_of(w.s.h, 1, "db")["ha"] == "restart", "its host arms HA")
    after = w.s.c.essaim(1, "vm", "show", "db")["vms"][0]
    expect([after[key] for key in keys] == [before[key] for key in keys], f"{after} has the settings of {before}")
    expect(contents(w, "db") == saved and not w.s.h[1].running(), "it has its data, and is off")
    w.run("backup", "restore", "db", "--as", "copy")
    copy = w.s.c.essaim(1, "vm", "show", "copy")["vms"][0]
    expect(all(copy.get(key) != before[key] for key in keys), f"a copy has none: {copy}")
    w.run("vm", "delete", "db", "--confirm", "db")
    expect("cannot fail over here" in w.run("backup", "restore", "db", "--storage", "local"), "HA is not pretended")
    expect("local/db" in volumes(w.s), volumes(w.s))


def metric(v: Vault, name: str) -> float:
    lines = fetch(v.s.c, 3, "/metrics")[1].splitlines()
    series = f'essaim_backup_{name}{{name="web"}}'
    return next((float(line.split()[1]) for line in lines if line.startswith(series)), -1)


@case("backup: neither a running nor a waiting one delays a restart or a fail-over", lasts=120)
def failover(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s = v.s
    s.create(s.h.shared, ballast_mib=8)
    s.lead(3)
    v.run("vm", "set", "web", "--ha", "restart")
    v.run("vm", "create", "idle", "--node", "n1", "--disk", "4M@local", "--memory", "16M")
    fill(v, "idle")
    expect([metric(v, name) for name in ("age_seconds", "failed", "overdue")] == [-1, 0, 0], "no age is invented")
    v.run("backup", "run", "web")
    good = v.listed()
    wait_for(lambda: metric(v, "age_seconds") >= 0 and row_of(s.h, 3, "web")["protected"], "it is safe")

    with v.held("--keep", "1") as number:
        wait_for(lambda: "pipe_write" in Path(f"/proc/{v.helpers()[0]}/wchan").read_text(), "it waits for restic")
        os.kill(v.processes("qemu-system-x86")[0], signal.SIGKILL)
        wait_for(lambda: counter.read(s.path).boots == 2, "it is restarted while its backup hangs")
        expect(number in [one["operation"] for one in s.c.essaim(3, "op", "list")], "which is still open")
    expect(s.outcome(number)[0] == 1, "that backup fails")
    wait_for(lambda: metric(v, "failed") == 1 and row_of(s.h, 3, "web")["protected"], "the metric shows it")

    with v.holding("idle") as first:  # It has the repository until its host has been silent for two minutes.
        second = v.begin("web", "--keep", "1")
        die(s.h, 1, "web")
        wait_for(lambda: "web" in s.h[2].running(), "it fails over", 100)
        expect(len(s.c.essaim(3, "op", "list")) >= 2, "while both backups are still open")
    s.c[1].start()
    s.outcome(first)
    code, said = s.outcome(second)
    expect(code == 0 and v.listed("web") != good, f"the waiting one runs on the new host: {said}")
    wait_for(lambda: metric(v, "failed") == 0, "the metric shows it")
    s.counts_on(2, 3)


@case("backup: two busy disks are saved at one instant", lasts=50)
def one_instant(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    first, second = (Path(v.s.h.shared, f"{name}.raw") for name in ("first", "second"))
    first.write_bytes(counter.image(2000, "-DSECOND_DISK") + os.urandom(16 * MIB))
    second.write_bytes(bytes(MIB))
    definition = Path(v.s.c.folder, "web.xml")
    definition.write_text(counter.DOMAIN.format(name="web", path=first, more=disk(str(second), "hdb")))
    v.run("vm", "define", definition, "--node", "n1")
    v.run("vm", "start", "web")
    wait_for(lambda: counter.read(second).count > 10, "the guest writes to both", 120)
    for _ in range(3):
        v.run("backup", "run", "web")
    for backup in v.listed():
        folder = v.unpack(backup)
        counts = [counter.read(path).count for path in (folder / "vda.raw", folder / "hdb.raw", second)]
        expect(counts[0] - counts[1] in (0, 1) and counts[2] > counts[0], f"vda, hdb and the present: {counts}")
