"""pveca against real daemons and a real sshd."""
import os
import subprocess

import daemon
import lab
from adding import Adding, Far
from case import case
from cluster import expect, wait_for

PVECA = os.path.join(os.path.dirname(daemon.ESSAIM), "pveca")


def pveca(c, node, words, says, code=0):
    namespace = c.network.namespace(node)
    env = daemon.SANITIZED | {"HOME": c.home, "ESSAIM_SOCKET": c[node].socket, "SSH_AUTH_SOCK": ""}
    done = subprocess.run([PVECA, *words.split()], env=env, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          timeout=90, preexec_fn=lambda: lab.enter_namespace(namespace))
    expect(done.returncode == code and says in done.stderr, f"pveca {words}: {done}")
    return done.stdout


def form(c):
    for words in ("", "-a", "-c -l", "-m x", "-d", "-x", "-s a b", "-a -h --json"):
        pveca(c, 1, words, "usage: pveca", 2)
    pveca(c, 1, "-l", c[1].socket, 1)
    for node in c.nodes.values():
        node.start()
    pveca(c, 1, "-c", "essaim init")
    wait_for(lambda: c[1].status().get("master"), "a master")
    far = c.fars[1] = Far(c, 1)
    with open(c.identity + ".pub") as public:
        far.admit(public.read())
    pveca(c, 2, f"-a -h {c[1].address}", "not known here", 1)
    c.know(far)
    pveca(c, 2, f"-a -h {far.ip}:0", "essaim join", 2)
    expect(far.was_asked("essaim token revoke") and not c.open_tokens(), "a failed join leaves no token")
    for node in (2, 3, 4, 2):
        pveca(c, node, f"-a -h {c[1].address}", f"essaim join {c[1].address} --ssh root@{far.ip}")
    expect(len(far.was_asked("essaim token create")) == 4, "a member fetches no token")


@case("pveca creates, joins over ssh, lists, removes, waits and transfers, and never seizes", lasts=25)
def old_flags(clusters):
    c = Adding(4)
    clusters.append(c)
    form(c)
    ids = {row.split()[-1]: row.split()[0] for row in pveca(c, 1, "-l", "essaim node list").splitlines()[1:]}
    expect(ids == {row["name"]: row["id"] for row in c[1].ask("node list")}, ids)
    c[4].terminate()
    pveca(c, 1, "-d 2", "no node has the ID", 1)
    pveca(c, 1, f"-d {ids['n4']}", "essaim node remove n4")
    pveca(c, 1, f"-d {ids['n4']}", "no longer a member's ID", 1)  # A new node may have taken the name.
    wait_for(lambda: all(c[i].status().get("votes") for i in (1, 2, 3)), "three voters")

    c[3].terminate()
    for value in range(50):
        c[1].ask("kv put", {"key": "k", "value": str(value)})
    c[3].start()
    for words in (f"-s -h {c[1].address}", f"-s {c[1].address}", "-s"):
        pveca(c, 3, words, "essaim node sync")
        expect(c[3].ask("kv get", {"key": "k", "local": True})["value"] == "49", "n3 has the last write")

    for _ in range(2):
        pveca(c, 2, "-m", "essaim master transfer n2")
        expect([row["name"] for row in c[2].ask("node list") if row["master"]] == ["n2"], "n2 is master")
    c[1].kill()
    c[2].kill()
    wait_for(lambda: not c[3].status().get("master"), "no master")
    pveca(c, 3, "-m", "essaim master seize", 3)
    expect(not c[3].status().get("master"), "nothing was seized")
