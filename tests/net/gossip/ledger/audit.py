"""audit.py: every write is in the audit of every node, with who asked, where, when, in which epoch, and its end."""
import json

from case import case
from cluster import expect, new, wait_for


def last(c, at, count=1):
    return c[at].ask("audit", {"lines": count})


def told(row):
    return " ".join(filter(None, (row["noun"], row["verb"], row["subject"])))


def next_row(c, at, what, **more):
    """The newest row, as another node has it."""
    row = wait_for(lambda: next((r for r in last(c, at) if told(r) == what), None), f"'{what}' is the newest of n{at}")
    for key, value in more.items():
        expect(row[key] == value, f"'{what}' has {key} {value}: {row}")
    return row


@case("whatever is written is in the audit of all, with who, from where and how it ended, and without its value")
def _(clusters):
    c = new(clusters, 4).start().form()
    joins = [r for r in last(c, 1, 50) if r["verb"] == "join"]
    expect([r["subject"] for r in joins] == ["n2", "n3", "n4"], f"who joined: {joins}")
    expect(all(r["who"].startswith("token ") for r in joins), f"by which token: {joins}")
    epoch = c[1].status()["master"]["epoch"]

    c.essaim(2, "kv", "put", "motd", "a-secret-value", as_json=False)
    next_row(c, 3, "kv put motd", who="root", **{"from": "n2"}, epoch=epoch, state="done", operation=None)
    c.refused(3, "kv", "put", "motd", "a-secret-value", "--if-version", "1", says=("the key 'motd' does not have version 1",))
    next_row(c, 1, "kv put motd", **{"from": "n3"}, state="refused", text="the row has another version")
    c.essaim(1, "kv", "delete", "motd", as_json=False)
    next_row(c, 4, "kv delete motd", **{"from": "n1"}, state="done")

    c.essaim(4, "cluster", "set", "voters", "3", as_json=False)
    next_row(c, 2, "cluster set voters", **{"from": "n4"})
    token = c.essaim(2, "token", "create")["token"]
    made = wait_for(lambda: next((r for r in last(c, 1) if told(r).startswith("token create ")), None), "a token")
    c.essaim(2, "token", "revoke", made["subject"], as_json=False)
    next_row(c, 3, f"token revoke {made['subject']}")

    heir = c.essaim(4, "master", "transfer")["name"]
    _, epoch = wait_for(c.agree, "all agree on the new master")
    next_row(c, 1, f"master transfer {heir}", who="root", **{"from": "n4"}, epoch=epoch)
    c.essaim(1, "node", "remove", "n4", as_json=False)
    next_row(c, 2, "node remove n4", **{"from": "n1"})
    everything = json.dumps(last(c, 1, 1000))
    expect("a-secret-value" not in everything and token not in everything, "no value, no token")


@case("a busy program's writes push no other out of the audit, and it outlives a restart of all")
def _(clusters):
    c = new(clusters, 3).start().form()
    c.essaim(1, "cluster", "set", "voters", "3", as_json=False)
    for i in range(600):
        c[1 + i % 3].ask("kv put", {"key": f"busy/{i}", "value": "x"})
    for node in c:
        node.kill()
    for node in c:
        node.start()
    c.wait_whole()
    for i in c.nodes:
        rows = last(c, i, 2000)
        busy = [r["subject"] for r in rows if r["verb"] == "put"]
        expect(len(busy) >= 512 and busy == [f"busy/{n}" for n in range(600 - len(busy), 600)], f"the last of them: {len(busy)}")
        expect("cluster set voters" in map(told, rows), f"n{i} has the setting still")
