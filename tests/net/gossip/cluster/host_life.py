"""Images, copies, reinstallations, new names and new addresses, each with the advice that essaim gives."""
import os
import shutil

from advice import follow, hint, refusal, restart, status_text
from case import case
from cluster import expect, new, wait_for
from seizure import seize, unreachable


def members(c, i):
    return {row["name"]: (row["id"], row["address"]) for row in c[i].ask("node list")
            if row["state"] not in ("left", "removed")}


def join_words(c, through=1):
    return ("join", c[through].address, "--token", c.token(through))


def check_command(report, check):
    """The command that a failed join prints for one of its checks."""
    rows = report["doctor"]["checks"]
    return next(row["command"] for row in rows if row["check"] == check and row["state"] == "wrong")


def move(c, *which):
    for i in which:
        c[i].nets = [1]
    c.start(*which)
    wait_for(lambda: all(c[i].status()["standing"] != "starting" for i in which), "they have started")


def stopped_on_first_network(clusters):
    c = new(clusters, 3, networks=2)
    for node in c:
        node.nets = [0]
    c.start().form().put(1, "k", "v")
    for node in c:
        node.terminate()
    return c


@case("life: hosts from one image get keys of their own, and no join replaces a member")
def image(clusters):
    c = new(clusters, 4).start(1, 2)
    c.essaim(1, "init")
    c[2].terminate()
    shutil.copytree(c[2].data, c[3].data)
    c.start(2, 3)
    c.essaim(2, *join_words(c))
    # A key that was offered once is kept, so an image taken after a failed join does share it.
    refusal(c, 3, *join_words(c), "--name", "n1")
    c[3].terminate()
    shutil.copytree(c[3].data, c[4].data)
    c.start(3, 4)
    c.essaim(3, *join_words(c))
    wait_for(lambda: c.state_of(1, 3) == "reachable", "n3 is a member")
    before, join = members(c, 1), join_words(c)
    expect(len(before) == 3, before)
    expect("already uses" in refusal(c, 4, *join, "--name", "n3")["error"]["why"], "refused under the same name")
    command = check_command(refusal(c, 4, *join), "key")
    expect(members(c, 1) == before, "no member has changed")
    follow(c, 4, command)
    c.essaim(4, *join)
    c.wait_whole()


@case("life: a copy of a member never displaces it, however often it starts, and can be reset", lasts=12)
def copied(clusters):
    c = new(clusters, 4)
    copy = c.nodes.pop(4)
    c.start().form()
    c[3].terminate()
    shutil.copytree(c[3].data, copy.data)
    c.start(3).wait_whole()
    c.nodes[4] = copy
    for _ in range(3):
        restart(copy)
        wait_for(lambda: copy.status().get("standing") == "copy", "it knows that it is a copy")
    expect("copy of a member's data folder" in status_text(c, 4), status_text(c, 4))
    c.refused(4, "leave", says=("copy", "node reset"))
    follow(c, 4, c.found(1, "KEY_CLONE", "n3")["command"])
    c.essaim(4, *join_words(c))
    c.wait_whole()
    wait_for(lambda: c[3].status()["votes"], "the original still votes")
    c.over(1, "KEY_CLONE")


@case("life: a copy taken while the member runs does not displace it", lasts=12)
def copied_running(clusters):
    c = new(clusters, 4)
    copy = c.nodes.pop(4)
    c.start().form()
    c[3].stop()  # as a snapshot does
    shutil.copytree(c[3].data, copy.data)
    c[3].cont()
    c.nodes[4] = copy
    for _ in range(2):
        restart(copy)
        wait_for(lambda: copy.status().get("standing") == "copy", "it knows that it is a copy")
    follow(c, 4, c.found(1, "KEY_CLONE", "n3", says=(c[3].address, copy.address))["command"])
    c.essaim(4, *join_words(c))
    c.wait_whole()
    wait_for(lambda: c[3].status()["votes"], "the original still votes")
    kept = [name for name in os.listdir(copy.data) if name.startswith("reset-")]
    expect(kept == ["reset-1.db"], f"the copy keeps the store, but not the original's key: {kept}")


@case("life: after all addresses changed, join on the members brings the cluster together", lasts=20)
def renumbered(clusters):
    c = stopped_on_first_network(clusters)
    move(c, 1, 2, 3)
    expect(members(c, 2)["n2"][1] == c[2].address, "a node shows its own new address")
    expect("essaim join ADDRESS" in status_text(c, 2), status_text(c, 2))
    c.refused(2, "join", c[1].address_in(0), says=("no member of its cluster answers",))
    c.refused(2, "join", c[2].address, says=("no member of its cluster answers",))
    wait_for(lambda: "n1 is unreachable, not heard since this node started" in status_text(c, 2), "never heard", step=1)
    talk = c.refused(2, "kv", "put", "k", "w", "--timeout", "1s", code=3)
    expect(talk.count("there is no master") == 1 and talk.count("needed") == 1, talk)
    for i in (2, 3):
        command = c.found(i, "ADDRESS_CHANGED", f"n{i}", says=(c[i].address_in(0),))["command"]
        result = follow(c, i, command.replace("ADDRESS", c[1].address))
        expect(result["found"] == ["n1"] and result["changed"], result)
    c.wait_whole()
    expect(c.get(3, "k")["value"] == "v", "the ledger is kept")


@case("life: members that a seizure left behind at new addresses have a way back", lasts=25)
def left_behind(clusters):
    c = stopped_on_first_network(clusters)
    move(c, 1)
    unreachable(c, 1, 2, 3)
    seize(c, 1, 2, 3)
    move(c, 2, 3)
    follow(c, 2, hint(c, 2, "join", c[1].address))
    follow(c, 3, hint(c, 3, "node", "reset"))
    for i in (2, 3):
        c.essaim(i, *join_words(c))
    c.wait_whole()


@case("life: init and join can be repeated, and an init on the wrong host can be undone", lasts=8)
def repeated(clusters):
    c = new(clusters, 3).start()
    first = c.essaim(1, "init")
    expect(first["node"] == "n1" and first["changed"], first)
    restart(c[1])
    expect(c.essaim(1, "init", "n1") == {**first, "changed": False}, "a second init changes nothing")
    expect("nothing changed" in c.essaim(1, "init", as_json=False, check=False).stderr, "and says so")
    follow(c, 1, hint(c, 1, "init", "--profile", "default"))
    join = ("join", c[1].address, "--token", follow(c, 1, hint(c, 2, "join", c[1].address, code=2))["token"])

    for command in (join, ("leave",)):
        c.essaim(2, "init")
        follow(c, 2, hint(c, 2, *command))
    expect(c.essaim(2, *join)["changed"], "it joins")
    wait_for(lambda: c.agree([1, 2]), "both know the master")
    expect(not c.essaim(2, *join)["changed"], "a second join changes nothing, though the token is used up")
    expect("used up" not in c.refused(2, *join, "--witness"), "the token is not blamed")
    refusal(c, 2, "init")

    c.essaim(3, "init")
    c.put(3, "only", "copy")
    follow(c, 3, hint(c, 3, "node", "reset"))
    c.essaim(3, "cluster", "restore", os.path.join(c.folder, "essaim.backup"))
    expect(c.get(3, "only")["value"] == "copy", "the advice has kept the data")

    elsewhere = join_words(c, 3)
    follow(c, 2, hint(c, 2, *elsewhere))
    c.essaim(2, *elsewhere)
    expect(list(members(c, 1)) == ["n1"], "n2 has left its first cluster")


@case("life: a member has one name everywhere, can be renamed, and can be reinstalled", lasts=20)
def names(clusters):
    c = new(clusters, 3).start()
    done = c.essaim(1, "init", "mycluster", as_json=False, check=False)
    expect(done.returncode == 0 and "essaim node rename mycluster n1" in done.stderr, done)
    for i in (2, 3):
        c.essaim(i, *join_words(c))
    expect("configured name 'n1' is ignored" in status_text(c, 1), status_text(c, 1))
    finding = c.found(1, "NAME_IGNORED", "mycluster")
    expect(finding["where"] == ["mycluster"], finding)
    identity = members(c, 1)["mycluster"]
    c.refused(2, "node", "rename", "mycluster", "n3", says=("another member",))
    c.refused(2, "node", "rename", "mycluster", "no name", code=2)
    expect(not c.essaim(2, "node", "rename", "mycluster", "x", "--dry-run")["changed"], "a dry run")
    follow(c, 2, finding["command"])
    c.wait_whole()
    wait_for(lambda: all(members(c, i).get("n1") == identity for i in c.nodes), "all know the new name")

    c[3].kill()
    c.essaim(1, "node", "rename", "n3", "away")
    c.start(3)
    wait_for(lambda: c[3].status()["node"] == "away", "a node that was down learns its name")
    restart(c[3])
    expect(c[3].status()["node"] == "away", "and keeps it")
    follow(c, 3, hint(c, 3, *join_words(c), "--name", "n3"))

    c[3].kill()
    shutil.rmtree(c[3].data)
    c.start(3)
    token = follow(c, 1, check_command(refusal(c, 3, *join_words(c)), "name"))["token"]
    c.essaim(3, "join", c[1].address, "--token", token)
    c.wait_whole()
