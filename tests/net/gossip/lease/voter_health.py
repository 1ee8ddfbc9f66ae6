"""Useless voters, cut links and a filling ledger, as `status` and the doctor show them on every node."""
from accidents import roll_back, snapshot_of
from advice import follow, status_text
from case import case
from cluster import expect, new, wait_for
from restored_disks import status
import lab


def three(clusters):
    """A cluster, its master and its two followers."""
    c = new(clusters, 3).start().form()
    master = wait_for(c.master, "a master")
    return (c, master, *(i for i in c.nodes if i != master))


def all_report(c, impaired):
    """Waits until every node's status names exactly these (name, code) pairs."""
    def agreed(node):
        status = node.status()
        return [(v["name"], v["code"]) for v in status.get("voters_impaired", ())] == impaired and \
            status.get("voters_usable") == 3 - len(impaired)
    for node in c:
        wait_for(lambda: agreed(node), f"{node.name} reports {impaired}", step=0.5)


@case("health: a voter behind a path that drops large packets is reported on every node", lasts=35)
def lagging(clusters):
    c, master, slow, other = three(clusters)
    ip = c.network.ip(slow)
    lab.run("nft", "-f", "-", text=f"""table ip tunnel {{
        chain narrow {{
            type filter hook forward priority 0;
            ip daddr {ip} ip length > 1400 drop
            ip saddr {ip} ip length > 1400 drop
        }}
    }}""")
    c.put(master, "large", "x" * 3000)
    all_report(c, [(c[slow].name, "LEDGER_BEHIND")])
    text = status_text(c, other)
    expect("only 2 can vote and store" in text and f"{c[slow].name} lags" in text, text)
    c.found(other, "STREAM_STALLED", c[slow].name, says=(ip,))
    command = c.found(slow, "LEDGER_BEHIND", c[slow].name)["command"]
    c.refused(other, *command.split()[1:], says=("STREAM_STALLED",))
    lab.run("nft", "delete", "table", "ip", "tunnel")
    all_report(c, [])


@case("health: a rolled-back voter exits with an error, is reported on every node, and rejoins", lasts=25)
def rolled_back(clusters):
    c, master, back, other = three(clusters)
    snapshot = snapshot_of(c, back)
    c[back].kill()
    roll_back(c, back, snapshot)
    c[back].process = c[back].spawn()
    expect(c[back].process.wait(30) == 1 and "start essaimd again" in c[back].tail(), c[back].tail())
    c.start(back)
    all_report(c, [(c[back].name, "ROLLED_BACK")])
    expect("voting is disabled" in c[back].tail(100), c[back].tail(100))
    expect(not follow(c, back, c.found(other, "VOTER_SILENT", c[back].name)["command"])["votes"], "it has no vote")
    follow(c, back, c.found(other, "ROLLED_BACK", c[back].name)["command"])
    wait_for(lambda: status(c[back]).get("votes"), "it votes again", step=0.2)
    all_report(c, [])


@case("health: a link that is cut between a node and the master is named, and nothing else is blamed", lasts=35)
def cut_link(clusters):
    c, master, cut, other = three(clusters)
    c.network.cut(master, cut)
    for a, b in ((cut, master), (master, cut)):
        c.found(other, "LINK_CUT", c[b].name, says=(f"{c[a].name} cannot reach",))
        text = status_text(c, a)
        expect(f"the link from {c[a].name} to {c[b].name} is cut" in text, text)
        expect("election" not in text and "overloaded" not in text, text)
    told = f"{c[master].name} is master; {c[cut].name} cannot reach it, {c[other].name} can"
    expect(told in status_text(c, cut), status_text(c, cut))
    wait_for(lambda: " is cut" in status_text(c, other), "the third node names the cut link", step=1)
    c.over(other, "NO_MASTER")
    expect(not {"TCP_BLOCKED", "ONE_WAY_LINK"} & c.codes(other), c.findings(other))
    c.network.heal()
    c.over(other, "LINK_CUT")


@case("health: status shows the ledger's use, and the doctor warns before a limit is met", lasts=15)
def capacity(clusters):
    c = new(clusters, 2)
    c[1].settings = roomy = "[limits]\nledger_size = 4M"
    c[2].settings = "[limits]\nledger_size = 2M\nmembers_max = 2"
    c.start().form()
    wait_for(lambda: c[1].status()["ledger"]["smallest"] == "n2", "the smaller size counts")
    while (use := c[1].status()["ledger"])["used_bytes"] < 0.82 * use["user_limit_bytes"]:
        c.put(1, f"key{use['used_bytes']}", "x" * 30000)
    expect("iB used" in status_text(c, 2), status_text(c, 2))
    follow(c, 1, c.found(1, "LEDGER_FULL")["command"])
    follow(c, 1, c.found(1, "MEMBERS_FULL")["command"])
    c[2].settings = roomy
    follow(c, 2, c.found(1, "LEDGER_SIZES", "n2")["command"])
    for code in ("LEDGER_FULL", "MEMBERS_FULL", "LEDGER_SIZES"):
        c.over(1, code)
