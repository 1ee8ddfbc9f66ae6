"""A bit of a stored value changes while the daemon is stopped."""
import time
from pathlib import Path
from typing import Any

import daemon
from advice import follow, hint
from case import case
from cluster import expect, new, wait_for
from restored_disks import make_master, status, wait_idle, wait_standing
from upgrade import change, mixed

GOOD, BAD = "balance-1000", "balance-9000"


def damage(c: Any, *numbers: int) -> None:
    c.put(1, "key", GOOD)
    wait_for(lambda: all(c[i].ask("kv list") for i in numbers), "they have the key")
    for i in numbers:
        c[i].terminate()
    for i in numbers:
        store = Path(c[i].data, "store.db")
        content = store.read_bytes()
        expect(GOOD.encode() in content, "the value is in the store")
        store.write_bytes(content.replace(GOOD.encode(), BAD.encode()))
        c[i].process = c[i].spawn()


def repair(c: Any, i: int) -> None:
    wait_idle(c[i], "diverged")
    c.found(1, "LEDGER_DIFFERS", c[i].name)
    follow(c, i, hint(c, i, "kv", "get", "key", "--local"))
    wait_for(lambda: status(c[i]).get("votes"), "it votes again", step=0.2)
    make_master(c, i)
    expect(c.get(i, "key")["value"] == GOOD, "it has the cluster's value")
    expect(BAD.encode() in Path(c[i].data, "diverged.db").read_bytes(), "the damaged store was kept")


@case("damage: a node with a flipped bit serves nothing until it rejoins", lasts=15)
def flipped(clusters: Any) -> None:
    c = new(clusters, 3, profile="lan").start().form()
    Path(c[2].data, "diverged.db").write_text("an earlier copy")
    damage(c, 2)
    repair(c, 2)
    expect(Path(c[2].data, "diverged-1.db").read_text() == "an earlier copy", "it was not overwritten")
    expect(not Path(c[2].data, "diverged-2.db").exists(), "one copy was made")


@case("damage: a store that could not be copied aside is not discarded, and its node is not forgotten", lasts=50)
def not_copied(clusters: Any) -> None:
    c = new(clusters, 4, profile="lan").start().form()
    wait_for(lambda: len(c[1].ask("cluster show")["voters"]) == 3, "three voters")
    i = next(int(row["name"][1:]) for row in c[1].ask("node list") if not row["voter"])
    c.essaim(1, "cluster", "set", "forget-after", "30s")
    obstacle = Path(c[i].data, "diverged.new")
    obstacle.mkdir()
    damage(c, i)
    c.found(1, "LEDGER_DIFFERS", c[i].name)
    wait_idle(c[i], "diverged")
    wait_for(lambda: "intact ledger" not in c.refused(i, "node", "rejoin"), "a member has called it", step=0.5)
    c.refused(i, "node", "rejoin", says=("could not be copied",))
    time.sleep(40)
    obstacle.rmdir()
    c.essaim(i, "node", "rejoin")
    wait_standing(c[i], "member")
    c.wait_whole()


@case("damage: a bit that flipped under the last release is found by the upgrade", lasts=25)
def before_upgrade(clusters: Any) -> None:
    c = mixed(clusters, 3, old=(1, 2, 3), wire=6).start().form()
    damage(c, 2)
    wait_standing(c[2], "member")
    for i in (2, 3, 1):
        c.wait_whole()
        change(c, i, daemon.ESSAIMD)
    repair(c, 2)


@case("damage: the only ledger is not discarded, and is used again only by force", lasts=5)
def only_ledger(clusters: Any) -> None:
    c = new(clusters, 1, profile="lan").start().form()
    damage(c, 1)
    wait_idle(c[1], "diverged")
    c.refused(1, "kv", "get", "key", says=("checksum",))
    c.refused(1, "node", "reset", "--yes", says=("only member",))
    follow(c, 1, hint(c, 1, "node", "rejoin"))
    wait_standing(c[1], "member")
    expect(c.get(1, "key")["value"] == BAD, "the ledger is as it was found")


@case("damage: if every store is damaged, none is discarded, and the advice leads to a master", lasts=20)
def all_damaged(clusters: Any) -> None:
    c = new(clusters, 2, profile="lan").start().form()
    damage(c, 2, 1)
    for i in (1, 2):
        wait_idle(c[i], "diverged")
    for i in (1, 2):
        c.refused(i, "node", "rejoin", says=("no member with an intact ledger",))
    follow(c, 1, hint(c, 1, "node", "rejoin"))
    wait_for(lambda: c.essaim(2, "node", "rejoin", check=False).returncode == 0, "n2 has heard n1", step=0.5)
    wait_for(lambda: status(c[2]).get("standing") == "member" and status(c[2]).get("commit"), "n2 has a ledger")
    follow(c, 2, hint(c, 2, "node", "rejoin"))
    expect(c.get(2, "key")["value"] == BAD, "the ledger is as it was found")
