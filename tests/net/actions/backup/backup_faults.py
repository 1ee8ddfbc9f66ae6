"""Backups that fail. None of them may be listed, expire another, or leave the guest with a job."""
import os
import random
import shutil
import signal
import subprocess
from pathlib import Path
from typing import Any

import counter
from backup_site import MIB, Vault
from case import case
from cluster import expect, wait_for
from everyday_site import disks, local_file, volumes
from migration_site import FOLDER

AGENT_CHANNEL = "<channel type='unix'><target type='virtio' name='org.qemu.guest_agent.0'/></channel>"


def running_guest(clusters: list[Any]) -> Vault:
    v = Vault(clusters).add()
    v.s.create(FOLDER, ballast_mib=8)
    return v


def ends_badly(v: Vault, number: int, says: str = "") -> None:
    code, said = v.s.outcome(number)
    expect(code == 1 and says in " ".join(said.split()), f"it should fail with '{says}': {code} {said}")


@case("backup: a run whose helper is killed is not listed, releases the guest and is a finding", lasts=25)
def killed(clusters: list[Any]) -> None:
    v = running_guest(clusters)
    with v.held("--keep", "1") as number:
        os.kill(v.helpers()[0], signal.SIGKILL)
    ends_badly(v, number, "signal 9")
    v.is_released()
    expect(not v.listed(), "nothing is listed")
    v.s.c.found(3, "BACKUP_FAILED", says=("web",))


@case("backup: the disks are of one instant, and crashes, cancels and moves end cleanly", lasts=150)
def crashes(clusters: list[Any]) -> None:
    v = running_guest(clusters)
    s = v.s
    s.lead(3)
    with v.held() as number:
        at_most = counter.read(s.file(1, s.path)).count
        s.counts_on(1, 1)
        v.fails("backup", "run", "web", says="is locked")
        v.fails("vm", "migrate", "web", "--to", "n2", says="backup")
    expect(s.outcome(number)[0] == 0, "the backup goes on")
    good = v.listed()
    expect(0 < counter.read(v.unpack(good[0]) / "vda.raw").count <= at_most, "it lacks what the guest wrote later")

    with v.held("--keep", "1") as number:
        v.run("op", "cancel", number)
        ends_badly(v, number)
    v.is_released()
    with v.held("--keep", "1") as number:
        os.kill(v.stopped, signal.SIGKILL)
    ends_badly(v, number, "signal 9")
    v.is_released()

    with v.held("--keep", "1") as number:  # libvirtd is away when the job has to end
        s.h[1].stop_libvirt()
        os.kill(v.helpers()[0], signal.SIGKILL)
    wait_for(lambda: "libvirt does not answer" in v.run("op", "show", number),
             "the operation waits for libvirt", step=0.3)
    s.h[1].start_libvirt()
    ends_badly(v, number)
    v.is_released()
    wait_for(lambda: s.h.libvirt(3)["n1"] == "seen", "libvirt is seen again")

    with v.held("--keep", "1") as number:
        v.run("vm", "stop", "web")
    ends_badly(v, number, "cannot")
    expect(v.listed() == good, "no failed run is listed, and none has expired the good one")

    v.run("vm", "start", "web")
    s.counts_on(1, 2)
    with v.held("--keep", "1") as number:
        hand = s.c[1].process
        os.kill(next(pid for pid in v.processes("essaimd") if v.parent_of(pid) == hand.pid), signal.SIGKILL)
        wait_for(lambda: not v.guest_files(), "the helper releases the guest without the daemon")
    v.is_released(2)
    wait_for(lambda: not v.helpers(), "the helper ends")
    hand.wait(60)
    s.c[1].start()
    expect(s.outcome(number)[0] == 0, "the run begins again")
    v.is_released(2)
    expect(len(v.snapshots()) == 2 and v.listed() != good,
           "it has expired the old backup, and all that the failures left")
    s.c.over(3, "BACKUP_FAILED")


@case("backup: a repository that is missing, full, locked or damaged, and a full scratch disk", lasts=150)
def repositories(clusters: list[Any]) -> None:
    v = running_guest(clusters)
    s = v.s
    v.run("backup", "run", "web")
    good = v.listed()

    away = v.folder.rename(v.folder.with_name("away"))
    v.fails("backup", "list", says="Is it mounted?")
    v.run("job", "add", "often", "--every", "10s", "--", "backup", "run", "web", "--keep", "1")
    s.c.found(3, "BACKUP_OVERDUE", says=("web",))
    v.run("job", "remove", "often")
    wait_for(lambda: not s.c.essaim(3, "op", "list"), "its last run ends", step=0.3)
    v.folder.mkdir()
    s.run(1, "sh", "-c", f"mount -t tmpfs -o size=12M full {v.folder} && cp -a {away}/. {v.folder}")
    with open(s.file(1, s.path), "r+b") as disk:
        disk.seek(MIB)
        disk.write(os.urandom(8 * MIB))
    with v.held("--keep", "1") as number:
        pass
    code, said = v.attempt("op", "wait", number)
    expect(code == 1 and "no space left" in said, said)
    expect(v.listed() == good, "the older backup stays")
    v.is_released()
    s.run(1, "umount", str(v.folder))
    away.rename(v.folder)

    other = v.restic("backup", "--stdin", stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
    wait_for(lambda: list((v.folder / "locks").iterdir()), "another restic has a lock")
    v.fails("backup", "run", "web", "--keep", "1", says="has it locked")
    expect(len(v.listed()) == 2, "the backup counts, though nothing could expire")
    other.kill()
    other.wait()
    v.fails("backup", "check", says="lock of a dead host")
    expect(v.restic("unlock", stdout=subprocess.DEVNULL).wait() == 0, "on its own host it is stale at once")

    folder, = (path.name for path in s.file(1, "/var/lib/libvirt/qemu").glob("domain-*"))
    s.run(1, "mount", "-t", "tmpfs", "-o", "size=64k", "small", f"/var/lib/libvirt/qemu/{folder}")
    s.run(1, "fallocate", "-l", "64k", f"/var/lib/libvirt/qemu/{folder}/ballast")
    v.fails("backup", "run", "web", says="free some space")
    s.run(1, "umount", f"/var/lib/libvirt/qemu/{folder}")
    v.is_released()

    for pack in (path for path in v.folder.glob("data/*/*") if path.stat().st_size > MIB):
        with open(pack, "r+b") as file:
            file.seek(MIB // 2)
            file.write(b"rot")
    v.fails("backup", "check", says="is damaged")
    v.fails("backup", "restore", "web", "--as", "copy", says="cannot read the backup")
    expect(s.files(1) == ["web.raw"] and s.defined(1) == ["web"] and not volumes(s), "a failed restore leaves nothing")
    s.c.found(3, "BACKUP_DAMAGED", says=("vault",))
    v.fails("backup", "run", "web", "--keep", "1", says="nothing expires")
    expect(len(v.listed()) == 3, "a backup that may share the damage replaces no other")
    for backup in v.listed():
        v.run("backup", "remove", backup["id"], "--confirm", backup["id"])
    v.run("backup", "check")
    s.c.over(3, "BACKUP_DAMAGED")


def status(v: Vault) -> dict[str, Any]:
    v.sync()
    return dict(v.c.essaim(1, "backup", "status")["machines"][0])


def plant_from_the_future(v: Vault, model: dict[str, Any]) -> None:
    """A manifest as a host with a wrong clock writes it."""
    tags = f"essaim-backup,name=db,data={model['data']},time={model['time_ms'] + 10 ** 11}"
    tags += f",owner={model['owner']},repository=vault,essaim-adopted"
    planted = v.restic("backup", "--stdin", "--host", model["uuid"], "--tag", tags, stdin=subprocess.PIPE,
                       stdout=subprocess.DEVNULL)
    planted.communicate(b"{}")


@case("backup: expiry spares what it cannot replace, and a second repository hides no failure", lasts=120)
def careful_expiry(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s, run = v.s, ("backup", "run", "db", "--to", "vault")
    v.run("vm", "create", "db", "--node", "n1", "--disk", "4M@local", "--disk", "1M@local", "--memory", "16M")
    expect("no disk vdz" in v.run(*run, "--exclude", "vdz"), "a mistyped disk is named")
    v.fails(*run, "--exclude", "vda,vdb", "--keep", "1", says="leaves none")
    for _ in range(2):
        v.run(*run, "--exclude", "vdb", "--keep", "1")
    expect([backup["excluded"] for backup in v.listed()] == [["vdb"], []], "only a backup with vdb replaces the first")
    expect("vdb was excluded" in v.run("backup", "restore", "db", "--as", "part"), "a restore says what it lacks")
    plant_from_the_future(v, v.listed()[1])
    v.run(*run, "--keep", "2")
    expect([backup["excluded"] for backup in v.listed()] == [[], [], ["vdb"], []],
           "the future takes no other one's place")

    broken = v.folder / "snapshots" / ("0" * 64)
    broken.touch()
    v.fails(*run, "--keep", "1", says="nothing expires")
    v.fails("backup", "restore", "db", "--as", "unsure", says="cannot be read completely")
    broken.unlink()
    v.run("backup", "check")

    small, secret = v.folder.with_name("small"), local_file(s, "secret", b"mine \n")
    small.mkdir()
    s.run(1, "mount", "-t", "tmpfs", "-o", "size=24M", "small", str(small))
    v.fails("repository", "add", "small", v.tools, says="has other files")
    v.fails("repository", "add", "small", small, "--password-file", secret, says="is it mounted")
    v.run("repository", "add", "small", small, "--password-file", secret, "--create")
    v.run("vm", "create", "huge", "--node", "n1", "--disk", "64M@local", "--memory", "16M")
    s.file(1, disks(s, "huge")[0]).write_bytes(os.urandom(64 * MIB))
    v.fails("backup", "run", "huge", "--to", "small", says="no space left")
    v.run("backup", "run", "db", "--to", "small", "--keep", "9")
    expect(shutil.disk_usage(s.file(1, str(small))).used < 4 * MIB, "what the failed run has left is removed")
    s.run(1, "umount", str(small))
    v.fails("backup", "run", "db", "--to", "small", says="Is it mounted?")
    v.run(*run)
    expect(status(v)["failed"], "the failure stays known")
    v.run("repository", "remove", "small", "--confirm", "small")
    expect(not status(v)["failed"] and status(v)["repository"] == "vault", "until its repository is removed")


@case("backup: after random runs, expiries and crashes, every listed backup restores bit for bit", lasts=150)
def sequences(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s, seed = v.s, int(os.environ.get("ESSAIM_SEED", 41))
    dice, contents = random.Random(seed), dict[str, bytes]()
    v.run("vm", "create", "web", "--node", "n1", "--disk", "4M@local", "--memory", "16M")
    for _ in range(10):
        path = s.file(1, disks(s, "web")[0])
        with open(path, "r+b") as disk:
            disk.seek(dice.randrange(3 * MIB))
            disk.write(dice.choice((dice.randbytes, bytes))(dice.randrange(MIB)))
        number = s.c.essaim(1, "backup", "run", "web", "--keep", dice.choice("23"), "--detach")["operation"]
        victim, survivors, seen = dice.choice((v.helpers, lambda: v.processes("restic"))), dice.randrange(7), set[int]()

        def strike() -> bool:
            """The victim dies while the run's restic of that number is at work."""
            seen.update(v.processes("restic"))
            if len(seen) > survivors:
                subprocess.run(["sh", "-c", 'kill -9 "$@"', "sh", *map(str, victim())], capture_output=True)
            return len(seen) > survivors or not s.c[1].ask("op list")
        wait_for(strike, "the run ends or is struck", 300)
        code, said = s.outcome(number)
        listed = [backup["id"] for backup in v.listed()]
        expect(code != 0 or listed[0] not in contents, f"seed {seed}: a run that succeeds is listed: {said}")
        expect(listed or not contents, f"seed {seed}: the last backup never expires")
        contents = {name: contents.get(name, path.read_bytes()) for name in listed}
    expect(contents, f"seed {seed}: some runs have succeeded")
    for name, data in contents.items():
        v.run("backup", "restore", "web", "--id", name, "--confirm", "web")
        expect(Path(s.file(1, disks(s, "web")[0])).read_bytes() == data, f"seed {seed}: {name} restores bit for bit")


@case("backup: the guest is frozen for the instant, and thawed even if its agent freezes it late", lasts=120)
def freezing(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s, unfrozen = v.s, "as after a power cut"
    definition = Path(s.h.definition("web", more=AGENT_CHANNEL))
    definition.write_text(definition.read_text().replace("</cmdline>", " agent</cmdline>"))
    v.run("vm", "define", definition, "--node", "n1")
    v.run("vm", "start", "web")
    wait_for(lambda: s.h[1].virsh("domtime", "web", check=False).returncode == 0, "the agent answers", 300, 1)
    live = Path(s.h.shared, "web.raw")
    with open(live, "r+b") as disk:
        disk.seek(1536)
        disk.write(b"slow\n")
    wait_for(lambda: unfrozen not in v.run("backup", "run", "web"), "a freeze is in time, which load can prevent", 300)
    saved = v.unpack(v.listed()[0]) / "vda.raw"
    expect([path.read_bytes()[1024:1030] for path in (saved, live)] == [b"frozen", b"thawed"],
           "only the backup is frozen")

    with open(live, "r+b") as disk:
        disk.seek(1536)
        disk.write(b"late\n")
    expect(unfrozen in v.run("backup", "run", "web"), "a late freeze is not claimed")
    wait_for(lambda: s.h[1].virsh("domtime", "web", check=False).returncode == 0, "the agent has caught up", 300, 1)
    expect(live.read_bytes()[1024:1030] == b"thawed" and not v.guest_files(), "and it is undone")
    expect([v.manifest(backup)["consistency"] for backup in v.listed()[:2]] == ["freeze_failed", "frozen"],
           "the manifests tell both apart")


@case("backup: it has the disks that the guest runs with, and names those that it omits", lasts=30)
def live_disks(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    s, data = v.s, os.urandom(MIB)
    v.run("vm", "define", s.h.definition("web"), "--node", "n1")
    v.run("backup", "run", "web")
    v.run("vm", "start", "web")
    for target, options in (("vdb", ()), ("vdc", ("--mode", "shareable"))):
        s.file(1, f"{FOLDER}/{target}.img").write_bytes(data)
        s.h[1].virsh("attach-disk", "web", f"{FOLDER}/{target}.img", target, *options)
    v.run("vm", "set", "web", "--disk-bus", "sata")
    expect("no guest agent froze" in v.run("backup", "run", "web"), "it has no agent")
    found = [(one["consistency"], one["omitted"], [disk["target"] for disk in one["disks"] if disk["id"]])
             for one in v.listed()]
    expect(found == [("unfrozen", ["vdc"], ["sda", "vdb"]), ("stopped", [], ["vda"])], found)
    v.run("backup", "restore", "web", "--as", "copy", "--storage", "local")
    expect(data in [s.file(1, path).read_bytes() for path in disks(s, "copy") if "copy" in path],
           "the plugged disk is restored")
    said = v.run("backup", "run", "--all")
    expect("1 not frozen" in said and "with a disk left out" in said, f"a run of several guests tells it too: {said}")
    v.sync()
    expect("a disk is left out" in v.run("backup", "status"), "and so does the status")

    for more in (("--exclude", "vdb"), ()):
        run = ("backup", "run", "web", *more, "--keep", "1")
        expect("no disk vdb" not in v.run(*run), "the plugged disk is known")
        before = v.listed("web")
        expect(before[0]["excluded"] == list(more[1:]), f"the list tells whether it is excluded: {before[0]}")
        named = v.c.essaim(1, *run, "--dry-run")["affected"]
        v.run(*run)
        gone = {one["id"] for one in before} - {one["id"] for one in v.listed("web")}
        expect(list(gone) == named == [before[0]["id"]], f"the dry run names what expires: {named} {gone}")
        if more:
            expect("vdb was excluded" in v.run("backup", "restore", "web", "--as", "part", "--storage", "local") and
                   f"{FOLDER}/vdb.img" not in disks(s, "part"), "a copy does not get the original's disk")
