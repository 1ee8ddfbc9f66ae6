"""Expiry deletes only this cluster's backups, and gives way to other work."""
import os
import shutil
import subprocess
from pathlib import Path
from typing import Any

from backup_disasters import contents, fill
from backup_site import Vault
from case import case
from cluster import expect, wait_for
from restic_key import cheap_repository


def with_guest(clusters: list[Any]) -> Vault:
    v = Vault(clusters).add()
    v.run("vm", "create", "web", "--node", "n1", "--disk", "2M@local", "--disk", "1M@local", "--memory", "16M")
    return v


def ids(v: Vault, *words: str) -> list[str]:
    return [backup["id"] for backup in v.listed(*words)]


def restic(v: Vault, *words: object) -> None:
    expect(v.restic(*words, stdout=subprocess.DEVNULL).wait() == 0, f"restic {words} succeeds")


def intercept(v: Vault, branches: str = "") -> None:
    """Runs these branches of a shell's `case` before each restic on n1, and logs its arguments."""
    (v.tools / "calls").write_text("")
    (v.tools / "wrapper").write_text(
        f'#!/bin/sh\necho "$*" >>{v.tools}/calls\ncase "$*" in {branches} esac\nexec {v.tools}/restic "$@"\n')


def calls(v: Vault, word: str) -> int:
    return (v.tools / "calls").read_text().split().count(word)


def pause_at(v: Vault, pattern: str) -> Path:
    """That restic waits until the result is deleted."""
    (gate := v.tools / "gate").touch()
    intercept(v, f"{pattern}) while [ -e {gate} ]; do sleep 0.1; done;;")
    return gate


@case("backup owners: a restic copy is listed and restorable, and expires only once it is adopted", lasts=20)
def copied(clusters: list[Any]) -> None:
    v = with_guest(clusters)
    saved = fill(v, "web")
    v.run("backup", "run", "web")
    v.run("backup", "run", "web", "--label", "good")
    before, off = ids(v), v.folder.with_name("off")
    cheap_repository(off)
    for _ in range(2):  # The new tag makes restic copy each snapshot again.
        restic(v, "-r", off, "copy", "--from-repo", v.folder, "--from-password-file", v.tools / "password")
        restic(v, "-r", off, "tag", "--add", "offsite")
    restic(v, "-r", off, "backup", "--tag", "essaim-data", "--host", v.listed()[0]["uuid"], v.tools / "password")
    v.run("repository", "add", "off", off, "--password-file", v.tools / "password")
    v.sync()
    run = ("backup", "run", "web", "--to", "off", "--keep", "1")
    said = v.run(*run)
    expect("backup adopt" in said and "1 snapshot outside" in said, f"what stays is reported: {said}")
    expect(ids(v, "--from", "off")[1:] == before, "both copies keep their IDs")
    v.run("backup", "restore", "web", "--from", "off", "--id", before[1], "--as", "copy")
    expect(contents(v, "copy") == saved, "and their data")
    expect(sorted(v.c.essaim(1, "backup", "adopt", "--from", "off", "--dry-run")["affected"]) == sorted(before),
           "a dry run names them")
    v.run("backup", "adopt", "--from", "off")
    v.run(*run)
    expect(ids(v, "--from", "off")[1:] == before[:1] and ids(v, "--from", "vault") == before, "one has expired")
    expect(len(v.c.essaim(1, "backup", "list")["incomplete"]) == 1, "the unknown snapshot is still there")


@case("backup owners: a second and a restored cluster expire none of the first one's backups", lasts=50)
def drill(clusters: list[Any]) -> None:
    v = with_guest(clusters)
    v.run("backup", "run", "web")
    first, = v.listed()
    v.lose_cluster(clusters)
    w = Vault(clusters)
    w.inherit(v)
    w.password = v.password
    expect("former cluster" in w.run("backup", "restore", "web", "--node", "n1"), "a restore says whose it is")
    for _ in range(2):
        w.run("backup", "run", "web", "--keep", "1")
    own, other = w.listed()
    expect(other["id"] == first["id"] and other["foreign"] and own["own"], f"each cluster has one: {own} {other}")
    expect("0 backups" in w.run("backup", "adopt"), "another cluster must be named")

    restic(w, "tag", "--remove", f"time={first['time_ms']}", "--add", f"time={own['time_ms'] + 1}", first["id"])
    expect(f"by the backup {own['id']}" in w.run("backup", "restore", "web", "--dry-run"),
           "a restore prefers this cluster's backup to a newer one")

    ledger = w.unpack(own) / "ledger.jsonl"
    for node in w.c:
        node.terminate()
    shutil.rmtree(w.c[1].data)
    w.c[1].start()
    w.run("cluster", "restore", ledger, "--yes")
    wait_for(lambda: w.attempt("backup", "adopt", "--dry-run")[0] == 0, "the restored cluster works", step=0.5)
    expect(all(backup["foreign"] for backup in w.listed()), "it owns nothing")
    w.fails("backup", "restore", "web", "--as", "copy", says="several other clusters")
    w.run("backup", "adopt", "--owner", own["owner"])
    expect([backup["id"] for backup in w.listed() if backup["own"]] == [own["id"]], "until it adopts its former self's")


@case("backup owners: --all includes new guests, and a job counts its own backups and prunes once", lasts=30)
def jobs(clusters: list[Any]) -> None:
    v = with_guest(clusters)
    v.run("job", "add", "night", "--at", "2037-01-01", "--", "backup", "run", "--all", "--keep", "1")
    v.run("vm", "create", "db", "--node", "n1", "--disk", "1M@local", "--memory", "16M")
    v.fails("backup", "run", "web", "--all", says="neither a name")
    v.fails("backup", "run", "web", "--job", "day", says="no backup job")
    v.run("backup", "run", "web")
    by_hand = ids(v)
    v.run("job", "run", "night")
    wait_for(lambda: not v.c.essaim(1, "op", "list"), "the job ends", step=0.3)
    older, run = ids(v)[:2], ("backup", "run", "--all", "--keep", "1", "--job", "night")
    expect(v.c.essaim(1, *run, "--dry-run")["affected"] == older, "a dry run lists what would expire")
    expect("cannot tell" in v.run(*run, "--dry-run", node=3), "or says that it cannot")
    intercept(v)
    expect("2 older backups expired" in v.run(*run), "the outcome counts them")
    expect([calls(v, word) for word in ("check", "forget", "prune")] == [1, 1, 1], "each is done once")
    expect(ids(v)[2:] == by_hand and not {*older} & {*ids(v)}, "only the job's have expired")
    expect([disk["target"] for disk in v.listed("web")[0]["disks"]] == ["vda", "vdb"], "the list names the disks")

    before = ids(v, "web"), ids(v, "db")
    intercept(v, "*name=web*) exit 1;;")
    v.fails(*run, says="'web'")
    expect(ids(v, "web") == before[0] and len({*ids(v, "db")} - {*before[1]}) == len(ids(v, "db")) == 1,
           "a failure spares only that guest's backups")


@case("backup owners: nothing is forgotten before the new backup is verified, or pruned before it is gone", lasts=20)
def order(clusters: list[Any]) -> None:
    v = with_guest(clusters)
    saved = fill(v, "web")
    v.run("backup", "run", "web")
    good, = ids(v)
    intercept(v, "*forget*) exit 0;;")
    v.fails("backup", "remove", good, "--confirm", good, says="did not delete")
    expect(calls(v, "prune") == 0, "no data is deleted")
    intercept(v, "*check*) echo 'Load(<data/1a>): connection lost; Fatal: repository contains errors' >&2; exit 1;;")
    v.fails("backup", "check", says="could not be checked")
    v.sync()
    expect("damaged" not in v.run("repository", "list"), "a lost connection is no damage")

    packs, gate = set(v.folder.glob("data/*/*")), pause_at(v, "*manifest.json*")
    fill(v, "web")
    number = v.begin("web", "--keep", "1")
    wait_for(lambda: calls(v, "/manifest.json"), "the data is written")
    max(set(v.folder.glob("data/*/*")) - packs, key=os.path.getsize).unlink()
    gate.unlink()
    v.fails("op", "wait", number, says="is damaged, so nothing expires")
    v.c.found(3, "BACKUP_DAMAGED", says=("vault",))
    v.sync()
    expect(not v.c.essaim(1, "backup", "run", "web", "--keep", "1", "--dry-run")["affected"], "a dry run agrees")
    v.run("backup", "restore", "web", "--id", good, "--as", "copy")
    expect(contents(v, "copy") == saved, "the older backup is whole")


@case("backup owners: a restore pins its backup, and a waiting backup locks no guest", lasts=30)
def collisions(clusters: list[Any]) -> None:
    v = with_guest(clusters)
    v.run("backup", "run", "web")
    (pinned,), gate = ids(v), pause_at(v, "*dump*machine.tar*")
    v.run("backup", "restore", "web", "--as", "copy", "--detach")
    expect("is restoring" in v.run("backup", "run", "web", "--keep", "1"), "the expiry is left out")
    v.fails("backup", "remove", pinned, "--confirm", pinned, says="being restored")
    gate.unlink()
    wait_for(lambda: not v.c.essaim(1, "op", "list"), "the restore ends", step=0.3)
    expect(pinned in ids(v) and "copy" in v.s.defined(1), "it has succeeded")

    gate = pause_at(v, "*check*")
    v.run("backup", "check", "--detach")
    number = v.begin("web")
    v.run("vm", "start", "web")
    gate.unlink()
    v.run("op", "wait", number)

    gate = pause_at(v, "*machine.tar*")
    number = v.begin("web")
    wait_for(lambda: calls(v, "/machine.tar"), "libvirt's job has begun")
    v.fails("volume", "extend", "local/web", "+1M", says=f"op wait {number}")
    said = v.attempt("node", "evacuate", "n1", "--dry-run")[1]
    expect("backup" in said and "is shut down" not in said, f"an evacuation would not stop the guest: {said}")
    gate.unlink()
    v.run("op", "wait", number)

    gate.touch()
    intercept(v, f"*config) [ ! -e {gate} ] || {{ echo 'repository is already locked exclusively' >&2; exit 1; }};;")
    number = v.begin("web")
    wait_for(lambda: calls(v, "config") > 2, "it waits for another restic's exclusive lock")
    gate.unlink()
    v.run("op", "wait", number)


def failed(v: Vault) -> set[str]:
    v.sync()
    return {row["name"] for row in v.c.essaim(1, "backup", "status")["machines"] if row["failed"]}


@case("backup owners: overlapping jobs both run and keep their histories, and the status shows failures", lasts=50)
def two_jobs(clusters: list[Any]) -> None:
    v = with_guest(clusters)
    gate = pause_at(v, "*machine.tar*")
    for job in ("night", "month"):
        v.run("job", "add", job, "--at", "2037-01-01", "--", "backup", "run", "--all", "--keep", "1")
        v.run("job", "run", job)
    wait_for(lambda: len(v.c.essaim(1, "op", "list")) == 4, "the second job's backup waits", step=0.3)
    gate.unlink()
    wait_for(lambda: not v.c.essaim(1, "op", "list"), "both end", step=0.3)
    restic(v, "tag", "--remove", "repository=vault", "--add", "repository=former")
    v.run("backup", "adopt", "--job", "night")
    expect({(row["job"], row["own"]) for row in v.listed()} == {("night", True), ("month", True)}, "each has its own")
    v.run("job", "set", "month", "--", "backup", "check")
    v.fails("backup", "adopt", "--from-job", "night", "--job", "month", says="no backup job")
    run = ("backup", "run", "--all", "--keep", "1", "--job", "night")
    expect("of a removed job" in v.run(*run), "what no job expires is reported")
    v.run("job", "remove", "month")
    expect("of a removed job" in v.run(*run), "also once that name is gone")
    v.fails("backup", "adopt", "--from-job", "week", "--job", "night", says="no such backup")
    v.run("backup", "adopt", "--from-job", "month", "--job", "night")
    expect("2 older backups expired" in v.run(*run), "another job can take it over")

    others = set("abcde")  # One transaction holds fewer rows.
    for name in others:
        v.run("vm", "create", name, "--node", "n1", "--disk", "1M@local", "--memory", "16M")
    intercept(v, "*prune*) exit 1;;")
    v.fails(*run, says="the expiry")
    expect(failed(v) == {"web", *others}, "a failed expiry concerns each guest")
    v.run("backup", "run", "--all")
    for name in ("web", "a"):
        v.run("vm", "set", name, "--tags", "prod")
    v.fails("backup", "run", "--tag", "prod", "--exclude", "vda", says="leaves none")
    expect(failed(v) == {"a"}, "a refusal concerns only its guest")


@case("backup owners: a restore does not guess between a wrong date or an unknown owner and the others", lasts=15)
def unclear(clusters: list[Any]) -> None:
    v = with_guest(clusters)
    for _ in range(2):
        v.run("backup", "run", "web")
    new, old = v.listed()
    restic(v, "tag", "--remove", f"time={old['time_ms']}", "--add", f"time={old['time_ms'] * 2}", old["id"])
    v.fails("backup", "restore", "web", "--as", "copy", says="dated in the future")
    restic(v, "tag", "--add", "owner=0123456789abcdef", new["id"])
    restic(v, "tag", "--remove", f"owner={old['owner']}")
    v.fails("backup", "restore", "web", "--as", "copy", says=f"--id {old['id']}")
