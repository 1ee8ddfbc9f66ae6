"""essaim-dns with a real dnsmasq and dig, on the loopback of each node's namespace."""
import re
import subprocess
from pathlib import Path

import daemon
from case import case
from cluster import expect, new, wait_for
from scripts import lines, start

PROGRAM = (Path(daemon.REPOSITORY, "node/dns/essaim-dns"), "--config", Path(daemon.REPOSITORY, "etc/dnsmasq.conf"))
CLOSED = "connection refused"


def serve(c, i, *options):
    with open(Path(c.folder, f"dns{i}"), "a") as log:
        return start(c, i, "env", f"RUNTIME_DIRECTORY={c.folder}", *PROGRAM, *options, stderr=log)


def dig(c, i, name, *options):
    """The set of addresses that have a TTL of 0, or else the kind of failure."""
    said = start(c, i, "dig", "-r", "@127.0.0.1", "-p", 7853, "+tries=1",
                 name if name.endswith(".") else f"{name}.essaim.internal.", *options,
                 stdout=subprocess.PIPE).communicate()[0]
    status = re.search(rf"(?<=status: )\w+|{CLOSED}", said)
    return set(re.findall(r"\s0\s+IN\s+A+\s+(\S+)", said)) or (status[0] if status else said)


def await_answer(c, i, name, wanted, *options):
    if not isinstance(wanted, str):
        wanted = {c.network.ip(node, c[node].family) for node in wanted}
    wait_for(lambda: dig(c, i, name, *options) == wanted, f"n{i} answers {name} with {wanted}", step=0.1)


def web_cluster(clusters):
    c = new(clusters, 3)
    for node in c:
        node.settings = f"tags = role=web\n[check shop]\ncommand = test ! -e {node.data}.broken\ninterval = 200ms"
    return c.start().form()


@case("members in dns: each side of a partition answers for its own members, tags and passing checks", lasts=20)
def partition(clusters):
    c = web_cluster(clusters)
    for i in (1, 3):
        serve(c, i)
        for name in ("role.tag", "WEB.role.tag", "shop.check"):
            await_answer(c, i, name, [1, 2, 3])
    await_answer(c, 1, "n3.node", [3], "+tcp")
    await_answer(c, 1, "n3.node", "NOERROR", "AAAA")
    await_answer(c, 1, "other.example.", "REFUSED")
    Path(c[2].data + ".broken").touch()
    await_answer(c, 1, "shop.check", [1, 3])

    c.network.isolate(3)
    await_answer(c, 1, "web.role.tag", [1, 2])
    await_answer(c, 1, "n3.node", "NXDOMAIN")
    wait_for(lambda: c[3].status().get("master", True) is None, "n3 has no master")
    await_answer(c, 3, "web.role.tag", [3])
    await_answer(c, 3, "shop.check", [3])
    Path(c[3].data + ".broken").touch()
    await_answer(c, 3, "shop.check", "NXDOMAIN")
    c[3].terminate()
    await_answer(c, 3, "role.tag", CLOSED)
    c[3].start()
    first = wait_for(lambda: isinstance(answer := dig(c, 3, "role.tag"), set) and answer, "n3 answers again")
    expect(first == {c.network.ip(3)}, f"members of unknown state are left out: {first}")

    c.network.heal()
    c.wait_whole()
    c.essaim(1, "node", "set", "n2", "--untag", "role")
    for i in (1, 3):
        await_answer(c, i, "web.role.tag", [1, 3])
    c.essaim(3, "leave", "--yes")
    await_answer(c, 1, "n3.node", "NXDOMAIN")
    await_answer(c, 3, "n1.node", CLOSED)


@case("members in dns: no answer outlives a killed or hung daemon, or a killed handler", lasts=15)
def no_stale_answers(clusters):
    c = new(clusters, 1).start()
    handler = serve(c, 1)
    wait_for(lambda: "not a member" in str(lines(c, "dns1")), "it says why a blank node has no answers")
    expect(dig(c, 1, "n1.node") == CLOSED, "a blank node does not deny that a name exists")
    c.form()
    for fault, repair in ((c[1].kill, c[1].start), (c[1].stop, c[1].cont)):
        await_answer(c, 1, "n1.node", [1])
        client = start(c, 1, "bash", "-c", "exec </dev/tcp/127.0.0.1/7853; echo open; cat", stdout=subprocess.PIPE)
        expect(client.stdout.readline() == "open\n", "a client keeps a TCP connection")
        fault()
        await_answer(c, 1, "n1.node", CLOSED)
        client.communicate(timeout=60)
        repair()
    await_answer(c, 1, "n1.node", [1])
    handler.kill()
    await_answer(c, 1, "n1.node", CLOSED)


@case("members in dns: invalid names neither inject nor collide, and wrong options are explained", lasts=10)
def invalid_names(clusters):
    c = new(clusters, 2, family=6)
    c[1].settings = "tags = role=web, release=1.4.2"
    c.start().form()
    serve(c, 1, "--domain", "Lab.Example.")
    await_answer(c, 1, "1.4.2.release.tag.lab.example.", [1], "AAAA")
    tags = ("role=Web", "web.role=x", "Role=web", "a=n1.node.lab.example x", "b=n1.node.lab.example#", "c=é",
            "d=" + "x" * 64, "e=" + "x." * 120 + "x", "f=x..y", "g=-x", "h/i=x")
    c.essaim(1, "node", "set", "n2", *(f"--tag={tag}" for tag in tags))
    await_answer(c, 1, "role.tag.lab.example.", [1, 2], "AAAA")
    for name in ("n1.node", "web.role.tag"):
        expect(dig(c, 1, f"{name}.lab.example.", "AAAA") == {c.network.ip(1, 6)}, f"{name} is only n1")
    hosts = next(Path(c.folder).glob("essaim-dns-*/members")).read_text()
    names = set(re.findall(rf"^{c.network.ip(2, 6)} (.*)\.lab\.example$", hosts, re.M))
    expect(names == {"n2.node", "role.tag", *(f"{key}.tag" for key in "abcdefg")}, hosts)
    wait_for(lambda: any("'Web' of tag 'role' is left out" in line for line in lines(c, "dns1")), "it is logged")

    for options, code, says in ((["--domain", "a/b"], 2, "not a DNS name"), (["--port", "0"], 2, "between 1 and"),
                                (["--listen", "here"], 2, "--listen"), ([], 1, "if it cannot listen")):
        expect(serve(c, 1, *options).wait(60) == code and says in lines(c, "dns1")[-1], lines(c, "dns1"))


@case("members in dns: an address survives a change of network, and the manual's resolver a dead node", lasts=20)
def resolver(clusters):
    c = new(clusters, 3, networks=2).start().form()
    page = Path(daemon.REPOSITORY, "docs/dns.md").read_text()
    settings = re.search(r"(    server=.*\n)(    .*\n)+", page)[0]
    for i in (1, 2):
        serve(c, i, "--listen", "127.0.0.1", "--listen", c.network.ip(i))
        settings = settings.replace(f"192.0.2.1{i}", f"{c.network.ip(i)}#7853")
    start(c, 3, "/usr/sbin/dnsmasq", "-k", "-C", "/dev/null", "--pid-file=", "--no-resolv", "--port=7853",
          *(f"--{line}" for line in settings.split()))
    for i in (1, 2):
        for asked in (1, 2, 3):
            await_answer(c, asked, "n3.node", [3])
        c[i].kill()
        await_answer(c, i, "n3.node", CLOSED)
        expect(dig(c, 3, "n3.node") == {c.network.ip(3)}, f"the first query without n{i} is answered")
        c[i].start()

    c.wait_whole()
    c.network.unplug(3, 0)
    wait_for(lambda: c[1].ask("node show", {"name": "n3"})["address"].startswith(c.network.ip(3, net=1)),
             "n1 reaches n3 by the second network")
    c.essaim(1, "node", "set", "n3", "--tag", "role=web")
    await_answer(c, 1, "role.tag", [3])
