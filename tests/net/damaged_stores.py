"""A bit of a stored value changes while the daemon is stopped."""
from pathlib import Path
from typing import Any

import daemon
from advice import follow, hint
from case import case
from cluster import expect, new, wait_for
from restored_disks import make_master, status, wait_idle, wait_standing
from upgrade import change, mixed

GOOD, BAD = "balance-1000", "balance-9000"


def damage(c: Any, i: int) -> None:
    c.put(1, "key", GOOD)
    wait_for(lambda: c[i].ask("kv list"), "it has the key")
    c[i].terminate()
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
    damage(c, 2)
    repair(c, 2)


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
