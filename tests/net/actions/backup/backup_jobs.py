"""Changes of backup jobs, and the guests that they cover."""
from typing import Any

from backup_site import Vault
from case import case
from cluster import expect, wait_for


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
    v.folder.rename(v.folder.with_name("away"))
    for _ in range(2):
        v.run("job", "run", "j")
        wait_for(lambda: not c.essaim(1, "op", "list"), "the run fails", step=0.3)
    expect("new" in flagged("overdue"), "it is overdue after two runs")
    v.run("job", "set", "j", "--disable")
    expect(not flagged("overdue"), "but not for a disabled job")
