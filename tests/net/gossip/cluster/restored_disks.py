"""Restored and cloned disks, and members that come and go, with real daemons."""
import os
import shutil
import sqlite3
import uuid
from pathlib import Path
from typing import Any

from advice import follow, hint
from case import case
from cluster import expect, new, wait_for


def copy_while_running(node: Any) -> str:
    """Copies the data folder as a snapshot of the disk would."""
    copy = f"{node.data}.snapshot"
    node.stop()
    threads = Path(f"/proc/{node.process.pid}/task")
    wait_for(lambda: all("(stopped)" in (t / "status").read_text() for t in threads.iterdir()), "the signal acts")
    shutil.copytree(node.data, copy)
    node.cont()
    return copy


def restore(node: Any, copy: str) -> None:
    shutil.rmtree(node.data)
    shutil.copytree(copy, node.data)


def status(node: Any) -> dict[str, Any]:
    """Empty while the daemon reopens its store."""
    try:
        return node.status()
    except OSError:
        return {}


def wait_standing(node: Any, standing: str) -> None:
    wait_for(lambda: status(node).get("standing") == standing, f"{node.name} is {standing}", step=0.2)


def wait_idle(node: Any, standing: str) -> None:
    """The daemon reports a final standing once before it reopens its store, and once after."""
    wait_for(lambda: "it does nothing until" in node.tail(), f"{node.name} is idle", step=0.2)
    wait_standing(node, standing)


def restore_founder(c: Any, copy: str) -> None:
    restore(c[1], copy)
    c[1].process = c[1].spawn()
    wait_idle(c[1], "outdated")
    expect("first run 'essaim cluster backup'" in c[1].tail(), "its log does not advise only a reset")


def make_master(c: Any, i: int) -> None:
    """A loaded machine may lose the lease during a hand-over."""
    def transferred() -> bool:
        c.essaim(i, "master", "transfer", c[i].name, check=False)
        return bool(status(c[i]).get("self_master"))
    wait_for(transferred, f"n{i} is master", step=0.2)


@case("disks: a founder restored to before the others joined stops as soon as they reach it", lasts=20)
def founder(clusters: Any) -> None:
    c = new(clusters, 3, profile="lan").start()
    c.essaim(1, "init", "n1")
    c.put(1, "alone", "1")
    copy = copy_while_running(c[1])
    for i in (2, 3):
        c.join(i, 1, c.token(1))
    c.wait_whole()
    c.wait_out_quarantine()
    wait_for(lambda: all(c.essaim(i, "node", "show", "n1").get("clock") for i in (2, 3)), "probes of n1")
    c[1].kill()
    c.put(2, "later", "2")
    restore_founder(c, copy)
    c.refused(1, "kv", "put", "split", "1")
    c.put(2, "later", "3")


@case("disks: the last ledger is restored from a witness or an outdated founder", lasts=30)
def last_ledger(clusters: Any) -> None:
    c = new(clusters, 4, profile="lan").start()
    c.essaim(1, "init", "n1")
    c.put(1, "key", "before the copy")
    copy = copy_while_running(c[1])
    c.join(2, 1, c.token(1, role="witness"), role="witness")
    wait_for(lambda: c.essaim(2, "node", "show", "n1").get("clock"), "probes of n1")
    c.put(1, "key", "after the copy")
    c.wait_caught_up(2)
    c[1].kill()
    restore_founder(c, copy)
    advice = c.essaim(1, "status", as_json=False, check=False)
    expect("cluster backup" in advice.stdout + advice.stderr, advice)
    c.refused(1, "kv", "put", "key", "x", says=("cluster backup",))
    c.refused(2, "master", "seize", "--confirm", "n1", says=("cluster backup",))
    for old, blank, value in ((1, 3, "before the copy"), (2, 4, "after the copy")):
        backup = f"{c[old].data}.backup"
        c.essaim(old, "cluster", "backup", backup)
        c[old].kill()
        c.essaim(blank, "cluster", "restore", backup, "--yes")
        expect(c.get(blank, "key")["value"] == value, f"the ledger of n{old} is restored")


@case("disks: a node whose ledger differs from the majority's stops, keeps its store and rejoins", lasts=30)
def diverged(clusters: Any) -> None:
    c = new(clusters, 3, profile="lan").start().form()
    c.wait_caught_up(2)
    c[3].kill()  # Before the copy, so that n3 knows of nothing that the copy lacks.
    copy = copy_while_running(c[2])
    for i in range(20):
        c.put(1, f"lost{i}", "x")
    c.wait_caught_up(1)
    c[1].kill()
    c[2].kill()
    restore(c[2], copy)
    c.start(2, 3)
    c.put(2, "kept", "y")
    c.wait_caught_up(2)
    c.wait_caught_up(3)
    c[1].process = c[1].spawn()
    wait_idle(c[1], "diverged")
    for i in (2, 3):
        c.found(i, "LEDGER_DIFFERS", "n1")
    for i in (2, 3):
        c[i].kill()
    c.start(2, 3)
    for i in (2, 3):
        c.found(i, "LEDGER_DIFFERS", "n1")
    with sqlite3.connect(os.path.join(c[1].data, "diverged.db")) as kept:
        expect(kept.execute("SELECT count(*) FROM sqlite_master").fetchone()[0] > 0, "the store was kept")
    c.refused(2, "node", "rejoin", says=("has not diverged",))
    c.essaim(1, "node", "rejoin")
    wait_for(lambda: status(c[1]).get("votes"), "n1 votes again", step=0.2)
    c.over(2, "LEDGER_DIFFERS")
    make_master(c, 1)
    expect(c.get(1, "kept") == c.get(2, "kept") and "lost0" not in str(c.essaim(1, "kv", "list")), "one ledger")


@case("disks: a voter that returns with less than it acknowledged has no vote until it rejoins", lasts=20)
def lost_writes(clusters: Any) -> None:
    c = new(clusters, 3, profile="lan").start().form()
    master, back, third = 1, 2, 3
    copy = copy_while_running(c[back])
    c[third].stop()  # Otherwise the write may commit before this voter has acknowledged it.

    def acknowledged() -> bool:
        """Only the master receives acknowledgements, so it must not change during the write."""
        make_master(c, master)
        before = status(c[master])
        c.put(master, "key", "x")
        after = status(c[master])
        return bool(before.get("self_master") and before["master"] == after.get("master"))
    wait_for(acknowledged, "a write under one master")
    c[back].kill()
    c[third].cont()
    restore(c[back], copy)
    c[back].process = c[back].spawn()
    expect(c[back].process.wait(60) == 1, c[back].tail())
    c.start(back)
    c.found(back, "ROLLED_BACK", c[back].name)
    c.essaim(back, "node", "rejoin")
    wait_for(lambda: status(c[back]).get("votes"), "it votes again", step=0.2)


def restore_and_follow_advice(c: Any, restored: tuple[int, ...]) -> None:
    copies = {i: copy_while_running(c[i]) for i in restored}
    for i in restored:  # The others remember a later start.
        c[i].terminate()
        c.start(i)
        c.wait_whole()
    c.put(1, "key", "newest")
    wait_for(lambda: all(node.ask("kv list") for node in c), "all have the write")
    for i in restored:
        c[i].kill()
    for i in restored:
        restore(c[i], copies[i])
        c[i].process = c[i].spawn()
        expect(c[i].process.wait(60) == 1, c[i].tail())
    c.start(*restored)
    wait_for(lambda: c.essaim(1, "node", "rejoin", "--dry-run", check=False).returncode == 1, "no master", step=0.2)
    command = c.found(1, "ROLLED_BACK", "n1")["command"].partition("#")[0].split()[1:]
    expect(follow(c, 1, hint(c, 1, *command))["removed"] == [], "nobody is removed")
    wait_for(lambda: all(status(node).get("votes") for node in c), "all vote again", step=0.2)
    expect(all(c.get(i, "key")["value"] == "newest" for i in c.nodes), "the newest write is kept")


@case("disks: after a restore of both hosts beside a witness, the printed commands lead to a master", lasts=25)
def majority_restored(clusters: Any) -> None:
    c = new(clusters, 3, profile="lan").start()
    c.essaim(1, "init", "n1")
    c.join(2, 1, c.token(1))
    c.essaim(3, "join", c[1].address, "--witness", "--token", c.essaim(1, "token", "create", "--witness")["token"])
    c.wait_whole()
    restore_and_follow_advice(c, (1, 2))


@case("disks: after a restore of one node of two, the printed commands lead to a master", lasts=20)
def one_of_two_restored(clusters: Any) -> None:
    restore_and_follow_advice(new(clusters, 2, profile="lan").start().form(), (1,))


def start_on_host(node: Any, machine_id: str, dmi: str = "", copied_dmi: str = "", boot: str = "") -> None:
    """Starts the daemon in a mount namespace with those identifiers; an empty one is missing, but `boot` is new."""
    script = """mount -t tmpfs none /etc && mount -t tmpfs none /sys/class && mount -t tmpfs none /run || exit
        mkdir -p /sys/class/dmi/id /run/essaim
        for file in /etc/machine-id /sys/class/dmi/id/product_uuid /run/essaim/product_uuid /run/boot_id; do
            [ -z "$1" ] || echo "$1" >$file
            shift
        done
        mount --bind /run/boot_id /proc/sys/kernel/random/boot_id && exec "$@" """
    plain = type(node).command(node)
    identifiers = [machine_id, dmi, copied_dmi, boot or str(uuid.uuid4())]
    node.command = lambda: ["unshare", "--mount", "sh", "-c", script, "sh", *identifiers, *plain]
    node.start()


@case("disks: the DMI UUID tells hosts with one machine ID apart, unless it is missing or a placeholder", lasts=5)
def dmi_uuid(clusters: Any) -> None:
    c = new(clusters, 1, profile="lan")
    machine_id = "0123456789abcdef" * 2
    original, other = "4c4c4544-0042-3510-8052-b4c04f4e3732", "4c4c4544-0042-3510-8052-b4c04f4e3733"
    start_on_host(c[1], machine_id, original)
    c.essaim(1, "init", "n1")
    # The daemon's user cannot read the kernel's file, so its unit puts a copy into /run/essaim.
    for dmi, copied, standing in ((other, "", "copy"), ("", other, "copy"), (original.upper(), "", "member"),
                                  ("", original, "member"), ("", "", "member"), ("Not Settable", "", "member"),
                                  ("ffffffff-ffff-ffff-ffff-ffffffffffff", "", "member"), (other, "", "copy")):
        c[1].kill()
        start_on_host(c[1], machine_id, dmi, copied)
        wait_standing(c[1], standing)
    doctor = c.essaim(1, "doctor", as_json=False, check=False)
    expect("this node is idle" in doctor.stdout + doctor.stderr, f"the doctor does not call it well: {doctor}")
    c.essaim(1, "node", "moved")
    wait_standing(c[1], "member")
    c[1].kill()
    start_on_host(c[1], machine_id, original)
    wait_standing(c[1], "copy")


@case("disks: after a change of hardware the advice keeps the only ledger, and a forced reset can be undone", lasts=8)
def only_ledger(clusters: Any) -> None:
    c = new(clusters, 1, profile="lan")
    boot, machine_id, folder = str(uuid.uuid4()), uuid.uuid4().hex, Path(c[1].data)
    start_on_host(c[1], uuid.uuid4().hex, boot=boot)
    c.essaim(1, "init", "n1")
    c.put(1, "key", "kept")
    for next_boot in (boot, ""):  # A new machine ID is accepted within one boot, and then recorded.
        c[1].kill()
        start_on_host(c[1], machine_id, boot=next_boot)
        wait_standing(c[1], "member")
    c[1].kill()
    start_on_host(c[1], uuid.uuid4().hex)
    wait_standing(c[1], "copy")
    c.refused(1, "node", "reset", "--yes", says=("only member", "essaim node moved"))
    follow(c, 1, hint(c, 1, "kv", "put", "key", "refused"))
    wait_standing(c[1], "member")
    expect(c.get(1, "key")["value"] == "kept", "the advice has kept the ledger")
    for _ in range(2):  # The second reset must not overwrite what the first has kept.
        follow(c, 1, "essaim node reset --yes --force && systemctl restart essaimd && essaim init n1")
    c[1].terminate()
    (folder / "reset-1.db").rename(folder / "store.db")
    (folder / "reset-1.key").rename(folder / "node.key")
    c[1].start()
    wait_standing(c[1], "member")
    expect(c.get(1, "key")["value"] == "kept", "the reset is undone")


@case("disks: a data folder on another host stays idle until 'node moved'", lasts=15)
def other_host(clusters: Any) -> None:
    c = new(clusters, 3, profile="lan").start().form()
    original, clone = "0123456789abcdef" * 2, "fedcba9876543210" * 2
    c.refused(3, "node", "moved", says=("machine ID",))
    c[3].kill()
    start_on_host(c[3], original)
    if wait_for(lambda: status(c[3]), "a status")["standing"] == "copy":  # The test's own host has a machine ID.
        c.essaim(3, "node", "moved")
    wait_for(lambda: status(c[3]).get("votes"), "it votes on its own host", step=0.2)
    for machine_id, standing in ((clone, "copy"), (original, "member"), (clone, "copy")):
        c[3].kill()
        start_on_host(c[3], machine_id)
        wait_standing(c[3], standing)
    c.essaim(3, "node", "moved")
    wait_for(lambda: status(c[3]).get("votes"), "it votes on its new host", step=0.2)


@case("disks: fencing numbers grow when one backup is restored twice", lasts=10)
def fences(clusters: Any) -> None:
    c = new(clusters, 3, profile="lan").start()
    c.essaim(1, "init", "n1")
    c.put(1, "key", "x")
    backup = f"{c[1].data}.backup"
    c.essaim(1, "cluster", "backup", backup)
    numbers = []
    for i in (2, 3):
        c[i - 1].kill()
        c.essaim(i, "cluster", "restore", backup, "--yes")
        c.put(i, "key", "y")
        for _ in range(3):
            done = c.essaim(
                i, "lock", "run", "a", "--", "sh", "-c", "echo $ESSAIM_FENCE", as_json=False)
            numbers.append(int(done))
    expect(numbers == sorted(set(numbers)), numbers)


@case("turnover: forget-after drops a lost member, and 'node replace' hands on a dead one's name and tags", lasts=40)
def turnover(clusters: Any) -> None:
    c = new(clusters, 5, profile="lan").start()
    c.essaim(1, "init", "n1")
    c.essaim(1, "cluster", "set", "voters", "3")
    for i in (2, 3, 4):
        c.join(i, 1, c.token(1))
        wait_for(lambda n=min(i, 3): str(c.essaim(1, "node", "list")).count("'voter': True") == n, "the voters")
    token = c.token(1)
    c.essaim(1, "node", "set", "n3", "--tag", "role=web")
    wait_for(lambda: "is running" in c.refused(1, "node", "replace", "n3"), "a running node is not replaced", step=0.2)
    c[4].kill()
    c.essaim(1, "cluster", "set", "forget-after", "10s")
    c[3].kill()
    wait_for(lambda: c.state_of(1, 4) == "left", "n4 is forgotten", step=0.5)
    wait_for(lambda: c.state_of(1, 3) == "unreachable", "a voter is not forgotten")
    expect(token and not any(t["revoked"] for t in c.essaim(1, "token", "list")), "tokens stay valid")
    c.essaim(1, "node", "remove", "n4", "--yes")
    wait_for(lambda: all(t["revoked"] for t in c.essaim(1, "token", "list")), "removing it revokes them")
    c.refused(1, "node", "replace", "n3", says=("declare-dead",))
    c.essaim(1, "node", "declare-dead", "n3", "--confirm", "n3", as_json=False)
    c.essaim(5, "join", c[1].address, "--token", c.essaim(1, "node", "replace", "n3")["token"])
    wait_for(lambda: (s := c[5].status()).get("node") == "n3" and s["votes"], "the new n3 votes", step=0.2)
    expect("web" in str(c.essaim(1, "node", "show", "n3")), "it has the tags")
    c[3].process = c[3].spawn()
    wait_for(lambda: not c[3].running(), "the old key is refused")


@case("disks: a member that joined after the restored snapshots is advised to reset, and joins again", lasts=40)
def joined_after_snapshots(clusters: Any) -> None:
    c = new(clusters, 4, profile="lan").start()
    c.essaim(1, "init", "n1")
    for i in (2, 3):
        c.join(i, 1, c.token(1))
    wait_for(lambda: all(status(c[i])["voters"]["total"] == 3 for i in (1, 2, 3)), "three voters")
    c.put(1, "kept", "1")
    for i in (1, 2, 3):
        c[i].kill()
    copies = {i: shutil.copytree(c[i].data, f"{c[i].data}.snapshot") for i in (1, 2, 3)}
    c.start(1, 2, 3)
    wait_for(lambda: c.agree((1, 2, 3)), "a master")
    c.join(4, 1, c.token(1))
    c.wait_whole()
    for node in c:
        node.kill()
    for i, copy in copies.items():
        restore(c[i], copy)
    c.start(1, 2, 3)
    wait_for(lambda: c.agree((1, 2, 3)), "the restored voters have a master")
    c.put(1, "later", "2")
    c.start(4)
    wait_standing(c[4], "member")
    c.refused(4, "node", "rejoin", says=("no longer know each other", "essaim node reset --yes --force"))
    c.essaim(4, "node", "reset", "--yes", "--force", as_json=False)
    c[4].terminate()
    c.start(4)
    c.join(4, 1, c.token(1))
    c.wait_whole()
    expect(c.essaim(4, "kv", "get", "kept")["value"] == "1", "it serves the cluster's ledger")
