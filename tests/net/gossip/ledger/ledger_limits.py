"""A full ledger, members with different sizes, and a store on which release 4 aborts."""
import itertools
import os
from concurrent.futures import ThreadPoolExecutor

import daemon
import release
from case import case
from cluster import expect, new, wait_for
from daemon import Refused

LARGE = 60000


def set_size(node, size):
    node.settings = f"[limits]\nledger_size = {size}"


def restart_with(c, i, size):
    c[i].terminate()
    set_size(c[i], size)
    c[i].start()
    c.wait_whole()


def fits(c, key, size):
    try:
        c.put(1, key, "x" * size)
        return True
    except Refused as refusal:
        expect(refusal.code == 1 and "raise ledger_size" in str(refusal), f"the way out is named: {refusal}")
        return False


def put_small_keys(node, count):
    def put_share(first):
        for number in range(first, count, 16):
            node.ask("kv put", {"key": f"app/{number:07}", "value": "x" * 32})
    with ThreadPoolExecutor(16) as pool:
        list(pool.map(put_share, range(16)))


@case("limits: a full ledger still takes administration, and grows only with its smallest member", lasts=25)
def full_ledger(clusters):
    c = new(clusters, 3)
    for node in c:
        set_size(node, "1M")
    c.start().form()
    numbers = itertools.count()
    for size in (LARGE, 8000, 1000, 100, 1):
        while fits(c, f"k{next(numbers)}", size):
            pass
    expect(fits(c, "k0", LARGE), "a write that does not grow is taken")
    c.essaim(2, "token", "create")
    c.essaim(2, "storage", "add", "iso", "--type", "dir", "--path", "/srv/iso", as_json=False)
    for i in (3, 1):
        restart_with(c, i, "16M")
    wait_for(lambda: c.master() == 1 or c.essaim(1, "master", "transfer", "n1", check=False).returncode == 0,
             "the larger node is master", step=0.5)
    c.refused(2, "kv", "put", "more", "x" * LARGE, says=("of 1024 KiB", "smallest: n2"))
    restart_with(c, 2, "16M")
    wait_for(lambda: fits(c, "more", LARGE), "the capacity has risen", step=0.2)


@case("limits: a node that is too small for the ledger exits with an error that names the setting", lasts=10)
def too_small(clusters):
    c = new(clusters, 2).start()
    joiner = c.nodes.pop(2)
    c.form()
    c.nodes[2] = joiner
    for number in range(60):
        c.put(1, f"k{number}", "x" * LARGE)
    small = "1M\nmembers_max = 4"
    joiner.terminate()
    set_size(joiner, small)
    joiner.start()
    c.essaim(2, "join", c[1].address, "--token", c.token(1), check=False)
    expect(joiner.process.wait(30) == 1 and "raise ledger_size" in joiner.tail(), joiner.tail())
    expect(fits(c, "more", LARGE), "the cluster goes on")
    set_size(joiner, "16M")
    joiner.start()
    c.wait_whole()
    joiner.terminate()
    set_size(joiner, small)
    expect(joiner.spawn().wait(30) == 1 and "raise ledger_size" in joiner.tail(2), joiner.tail())


@case("limits: a store on which release 4 aborts at every start opens and takes more keys", lasts=20)
def crashed_store(clusters):
    c = new(clusters, 1)
    node = c[1]
    config = os.path.join(c.folder, "old.conf")
    with open(config, "w") as out:
        out.write("[storage]\nobserve = no\n[limits]\nledger_size = 1M\n")
    node.essaimd, node.more = release.previous(4)[0], ["--config", config]
    c.start().form()
    try:
        put_small_keys(node, 6200)
    except OSError:
        pass
    expect(node.process.wait(30) < 0, f"release 4 aborts at its row limit: {node.tail(3)}")
    os.truncate(node.log, 0)  # The runner would count the old release's assertion against this case.
    node.essaimd, node.more = daemon.ESSAIMD, []
    set_size(node, "1M")
    node.start()
    wait_for(lambda: node.status().get("level") == release.LEVEL, "it is upgraded")
    expect(fits(c, "more", 32), "the row limit is gone")
    expect(len(node.ask("kv list", {"prefix": "app/"})) > 6000, "the keys are there")


@case("limits: 100,000 small keys are listed, reach a new member, and survive a restart and a restore", lasts=150,
      long=True)
def many_keys(clusters):
    c = new(clusters, 3).start()
    others = {i: c.nodes.pop(i) for i in (2, 3)}
    c.form()
    c.nodes.update(others)
    put_small_keys(c[1], 100000)
    c.join(2, 1, c.token(1))
    wait_for(lambda: c[2].status()["voters"]["total"] == 2, "the new member has caught up")
    c[2].terminate()
    c[2].start()
    wait_for(lambda: c.agree((1, 2)), "a master")
    backup = os.path.join(c.folder, "backup")
    c.essaim(2, "cluster", "backup", backup, "--timeout", "2m", timeout=150)
    c.essaim(3, "cluster", "restore", backup, "--timeout", "2m", timeout=150)
    for i in c.nodes:
        keys = c.essaim(i, "kv", "list", "--timeout", "2m", timeout=150)
        expect(len(keys) == 100000, f"n{i} has every key")
