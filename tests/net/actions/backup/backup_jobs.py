"""Changes of backup jobs, and the guests that they cover."""
from typing import Any

from backup_ownership import calls, ids, pause_at, with_guest
from backup_site import Vault
from case import case
from cluster import expect, wait_for
from restic_key import cheap_repository


@case("backup: job set changes which guests are covered", lasts=40)
def coverage(clusters: list[Any]) -> None:
    v = Vault(clusters).add()
    c = v.s.c

    def create(name: str) -> None:
        v.run("vm", "create", name, "--node", "n1", "--disk", "1M@local", "--memory", "16M")

    create("db")
    create("scratch")
    v.run("job", "add", "j", "--at", "2071-01-01T00:30+02:00", "--days", "Saturday-mon", "--", "backup", "run", "db")
    job = c.essaim(1, "job", "show", "j")
    expect(job["days"] == "mon,sat,sun" and job["due"].startswith("2071-01-02T22:30"), job)
    expect("would be disabled" in v.run("job", "set", "j", "--disable", "--dry-run"), "a dry run has the result")
    v.fails("job", "set", "j", "--days", "mon-", says="--days takes", code=2)
    v.fails("job", "set", "j", "--disable", "--enable", says="either", code=2)
    v.fails("job", "set", "j", says="give --every", code=2)
    v.fails("job", "set", "j", "--every", "7d", says="at most a day")
    v.fails("job", "set", "j", "--", "backup", "run", "db", "--to", "nowhere", says="no repository is called")
    v.fails("job", "set", "other", "--disable", says="there is no job")
    expect(c.essaim(1, "job", "show", "j") == job, "none of these has changed it")

    c.found(3, "BACKUP_UNCOVERED", says=("scratch",))
    v.run("vm", "set", "scratch", "--tags", "no-backup")
    c.over(3, "BACKUP_UNCOVERED")
    v.run("job", "set", "j", "--disable", node=2)
    c.found(3, "BACKUP_UNCOVERED", says=("db",))
    v.run("job", "set", "j", "--enable")
    c.over(3, "BACKUP_UNCOVERED")

    v.run("vm", "delete", "db", "--confirm", "db")
    create("db")
    c.found(3, "BACKUP_UNCOVERED", says=("db",))
    v.run("job", "set", "j", "--disable")
    v.fails("job", "set", "j", "--enable", says="no longer exists")
    v.run("job", "set", "j", "--enable", "--", "backup", "run", "db")
    c.over(3, "BACKUP_UNCOVERED")
    expect(c.essaim(1, "job", "show", "j")["due"] == job["due"], "its first run is still at that time")

    def flagged(key: str) -> set[str]:
        v.sync()
        return {row["name"] for row in c.essaim(1, "backup", "status")["machines"] if row[key]}

    create("new")
    expect(flagged("uncovered") == {"new"}, "the status names the guest")
    v.run("job", "set", "j", "--", "backup", "run", "--all")
    expect(not flagged("uncovered"), "--all covers it")
    planned = v.run("backup", "run", "--all", "--dry-run")
    expect("new" in planned and "scratch" not in planned, f"but not a guest that needs no backup: {planned}")
    v.folder.rename(v.folder.with_name("away"))
    for _ in range(2):
        v.run("job", "run", "j")
        wait_for(lambda: not c.essaim(1, "op", "list"), "the run fails", step=0.3)
    expect("new" in flagged("overdue"), "it is overdue after two runs")
    expect("scratch" not in flagged("overdue") | flagged("failed"), "the other one is not blamed")
    v.run("job", "set", "j", "--disable")
    expect(not flagged("overdue"), "but not for a disabled job")


@case("backup: the status blames no new guest, and forgets backups that are gone", lasts=30)
def true_status(clusters: list[Any]) -> None:
    v = with_guest(clusters)

    def create(name: str) -> None:
        v.run("vm", "create", name, "--node", "n1", "--disk", "1M@local", "--memory", "16M")

    def status(name: str) -> dict[str, Any]:
        v.sync()
        return next(row for row in v.c.essaim(1, "backup", "status")["machines"] if row["name"] == name)

    def run_job() -> None:
        v.attempt("job", "run", "night")
        wait_for(lambda: not v.c.essaim(1, "op", "list"), "the run ends", step=0.3)

    v.run("job", "add", "night", "--every", "1d", "--", "backup", "run", "--all", "--to", "vault")
    run_job()
    v.run("vm", "start", "web")
    run_job()
    create("new")
    expect(not status("new")["overdue"], "no run was due for a new guest")

    for left in ("stopped", None):
        newest = ids(v, "web")[0]
        v.run("backup", "remove", newest, "--confirm", newest)
        expect(status("web").get("consistency") == left and ("age_seconds" in status("web")) == bool(left),
               f"it shows the backup that is left: {status('web')}")

    gate = pause_at(v, "*machine.tar*")
    number = v.begin("--all")
    wait_for(lambda: calls(v, "/machine.tar"), "the run has begun")
    create("later")
    v.run("op", "cancel", number)
    gate.unlink()
    v.fails("op", "wait", number, says="cancelled")
    expect(status("web")["failed"] and not status("later")["failed"], "a run fails only for the guests that it had")

    v.run("backup", "run", "web")
    v.run("repository", "remove", "vault", "--confirm", "vault")
    run_job()
    expect(status("later")["overdue"], "a job that is refused makes a new guest overdue")
    v.run("repository", "add", "vault", v.folder, "--password-file", v.tools / "password")
    expect("age_seconds" in status("web"), "the same repository still has the backup")
    v.run("repository", "remove", "vault", "--confirm", "vault")
    cheap_repository(empty := v.folder.with_name("empty"))
    v.run("repository", "add", "vault", empty, "--password-file", v.tools / "password")
    expect("age_seconds" not in status("web"), "another one of that name has none")
