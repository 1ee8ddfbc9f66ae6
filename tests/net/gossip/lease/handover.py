"""The lease goes where an administrator wants it, at once, and nothing is lost on the way."""
import statistics
import threading
import time

from case import case
from cluster import expect, new, wait_for
from daemon import Refused
from mastership import Watch


class Writer(threading.Thread):
    """Puts a number that grows, through one node, one put after the other; keeps what was
    acknowledged and how long the longest took."""

    def __init__(self, cluster, node):
        super().__init__(daemon=True)
        self.cluster, self.node = cluster, node
        self.acknowledged, self.longest, self.failed, self.ended = 0, 0.0, None, threading.Event()
        self.start()

    def run(self):
        number = 0
        while not self.ended.is_set():
            number, began = number + 1, time.monotonic()
            try:
                self.cluster[self.node].ask("kv put", {"key": "counter", "value": str(number)}, 30)
            except (Refused, OSError, ConnectionError) as failure:
                self.failed = failure
                return
            self.longest = max(self.longest, time.monotonic() - began)
            self.acknowledged = number

    def check(self):
        self.ended.set()
        self.join(60)
        expect(self.failed is None, f"a put failed: {self.failed}")
        expect(self.acknowledged > 10, f"only {self.acknowledged} puts were made")
        value = self.cluster.get(self.node, "counter")["value"]
        expect(value == str(self.acknowledged), f"{value} is there, {self.acknowledged} was acknowledged")


@case("the lease is handed to a named node again and again, while no write is lost or refused")
def _(clusters):
    c = new(clusters, 3).start().form()
    watch, gaps = Watch(c), []
    writer = Writer(c, 3)
    for turn in range(20):
        name, epoch = wait_for(c.agree, "all agree on a master")
        heir = next(n for n in c if n.name != name and n.name != (gaps[-1][0] if gaps else ""))
        asked = 1 + turn % 3  # any node takes the command
        done = c.essaim(asked, "master", "transfer", heir.name)
        expect(done["name"] == heir.name, f"{heir.name} was asked for, not {done}")
        expect(done["epoch"] > epoch, f"a later epoch than {epoch}: {done}")
        expect(done["gap_ms"] is None or done["gap_ms"] > 0, f"a gap: {done}")
        wait_for(lambda: heir.status().get("self_master"), "the heir is master")
        gaps.append((name, done["gap_ms"]))
    writer.check()
    watch.check(released=True)
    measured = [gap for _, gap in gaps if gap is not None]
    expect(len(measured) >= 15, f"most hand-overs were measured: {gaps}")
    print(f"     gap of authority: median {statistics.median(measured):.2f} ms, most {max(measured):.2f} ms; "
          f"the longest of {writer.acknowledged} puts: {writer.longest * 1000:.1f} ms")


@case("without a name the lease goes to another voter that is fit")
def _(clusters):
    c = new(clusters, 5).start().form()
    for asked in (1, 3, 5):
        name, epoch = wait_for(c.agree, "all agree on a master")
        done = c.essaim(asked, "master", "transfer")
        expect(done["name"] != name and done["epoch"] > epoch, f"another master after {name} {epoch}: {done}")
    wait_for(c.agree, "all agree again")


@case("a hand-over that cannot be is refused with the reason, and the master stays")
def _(clusters):
    c = new(clusters, 5).start().form(witnesses=(4,))
    roles = {row["name"]: row for row in c.essaim(1, "node", "list")}
    expect(roles["n4"]["role"] == "witness", f"n4 is a witness: {roles['n4']}")
    before = c.agree()
    c.refused(1, "master", "transfer", "n9", says=("no such node", "n9"))
    c.refused(1, "master", "transfer", "n4", says=("witness",))
    plain = next((name for name, row in roles.items() if not row["voter"]), None)
    if plain:
        c.refused(1, "master", "transfer", plain, says=("not a voter",))
    expect(c.agree() == before, "the master stayed")
    dead = next(i for i in (2, 3, 5) if roles[c[i].name]["voter"] and c[i].name != before[0])
    c[dead].kill()
    wait_for(lambda: c.state_of(1, dead) == "unreachable", "it is found unreachable")
    c.refused(1, "master", "transfer", c[dead].name, says=("unreachable",))
    expect(c[c.master()].name == before[0], "the master stayed")
    c[dead].start()
    c.wait_out_quarantine()
    before = c.agree()
    c.essaim(1, "master", "transfer", before[0])  # it is there already: that is no failure
    expect(c.agree() == before, "nothing changed")


@case("a voter that is paused does not get the lease, and the master goes on")
def _(clusters):
    c = new(clusters, 3).start().form()
    paused = c.other(c.master())
    c[paused].stop()
    asked = c.other(paused)
    talk = c.refused(asked, "master", "transfer", c[paused].name)
    expect(any(word in talk for word in ("ready", "lags", "unreachable", "answered")), f"says why: {talk}")
    c.put(asked, "after", "1")
    c[paused].cont()
    c.wait_whole()


@case("one node alone has nobody to hand over to, and says so")
def _(clusters):
    c = new(clusters, 1).start().form()
    c.refused(1, "master", "transfer", says=("no other",))
    c.refused(1, "master", "transfer", "n2", says=("no such node",))
