"""Tags, event handlers and unattended joins."""
import subprocess
from pathlib import Path

from case import case
from cluster import expect, new, wait_for
from scripts import add_handler, error_of, handled, lines, record_events, start, wait_event


def tags(c, i, name):
    return c[i].ask("node show", {"name": name})["tags"]


def names(c, *filters):
    return [member["name"] for member in c.essaim(1, "node", "list", *filters)]


@case("scripting: nodes join unattended, and a handler follows each member from its join to its removal", lasts=25)
def member_life(clusters):
    c = new(clusters, 3)
    token = Path(c.folder, "token")
    joining = f"join = localhost:7999, {c[2].address}, {c.network.ip(1)}\ntoken_file = {token}\n"
    c[2].settings = joining + "tags = role=web, zone=a, old=1"
    c[3].settings = joining + "witness = yes"
    for i in c.nodes:
        record_events(c, i)
    waiting = start(c, 2, "essaim", "wait", "--master", "--members", 3)
    c.start()
    c.refused(2, "wait", "--timeout", "200ms", says=("token_file", "No such file"))
    c.essaim(1, "init")
    wait_event(c, 1, "master-change", master="n1")
    token.write_text(c.token(1) + "\r\n")
    wait_event(c, 1, "member-join", "n2")
    wait_for(lambda: "cannot read" not in c[3].status()["join_problem"], "the witness is refused with that token")
    expect(waiting.poll() is None, "two members are not three")
    token.write_text(c.token(1, role="witness"))
    expect(waiting.wait(60) == 0, "wait ends when all have joined")
    expect(wait_event(c, 1, "member-join", "n3")["member"]["role"] == "witness", "n3 is a witness")
    c.wait_whole()

    wait_for(lambda: tags(c, 1, "n2") == {"role": "web", "zone": "a", "old": "1"}, "the tags of essaim.conf")
    c.essaim(3, "node", "set", "n2", "--tag", "role=db", "--dry-run")
    c.essaim(3, "node", "set", "n2", "--tag", "note=a, b=é", "--untag", "zone")
    wanted = {"role": "web", "note": "a, b=é", "old": "1"}
    expect(tags(c, 3, "n2") == wanted, "a node shows its own write at once")
    update = wait_for(lambda: [e for e in handled(c, 1, "member-update") if e["member"]["tags"] == wanted], "update")
    expect(update[0]["previous"]["tags"]["zone"] == "a", update)
    expect(names(c, "--tag", "role=web", "--tag", "old", "--state", "reachable") == ["n2"], "all filters match")
    expect(names(c, "--tag", "role=we") == [], "a value matches as a whole")
    for i in (2, 3):
        c.essaim(i, "event", "send", "deploy", f'"v{i}"\n')
    for i in c.nodes:
        wait_event(c, i, "user", payload='"v3"\n', name="deploy")
        expect([e["from"] for e in handled(c, i, "user")] == ["n2", "n3"], f"n{i} gets user events once, in order")

    c[2].crash()
    expect(wait_event(c, 1, "member-fail", "n2", reason="unreachable")["member"]["tags"] == wanted, "with tags")
    expect(names(c, "--tag", "role", "--state", "reachable,suspect") == [], "the state filter")

    def findings(event):
        return [e["finding"]["code"] for e in handled(c, 1, event) if e["finding"]["about"] == "n2"]
    wait_for(lambda: "UNREACHABLE" in findings("finding-open"), "a finding")
    c.essaim(1, "event", "send", "late")
    c[2].settings = joining + "tags = role=cache, zone=a"
    c[2].start()
    wait_event(c, 1, "member-return", "n2")
    wait_event(c, 2, "user", name="late")
    wanted = {"role": "cache", "note": "a, b=é"}
    wait_for(lambda: tags(c, 1, "n2") == wanted, "only the changes of essaim.conf are applied")
    wait_for(lambda: "UNREACHABLE" in findings("finding-close"), "the finding closes")

    c.essaim(2, "node", "rekey", "--yes", "--timeout", "50s")
    c.wait_whole()
    c.essaim(1, "node", "rename", "n2", "cache")
    expect(wait_event(c, 1, "member-update", "cache")["member"]["tags"] == wanted, "tags follow key and name")
    c[3].terminate()
    wait_event(c, 1, "member-fail", "n3", reason="stopped")
    c[3].start()
    wait_event(c, 1, "member-return", "n3")
    wait_for(lambda: c.essaim(1, "node", "remove", "cache", "--yes", check=False).returncode == 0, "the removal")
    expect(wait_event(c, 1, "member-leave", "cache", reason="removed")["member"]["tags"] == wanted, "its last tags")
    events = handled(c, 1)
    expect(events[0]["type"] == "start" and [e["sequence"] for e in events] == list(range(1, len(events) + 1)), events)
    expect(len(handled(c, 1, "member-join")) == 2 and len(handled(c, 1, "member-leave")) == 1, events)


@case("scripting: a slow handler is told what it missed, a hung one is killed, and limits are named")
def slow_handlers(clusters):
    c = new(clusters, 1)
    record_events(c, 1)
    slow = add_handler(c, 1, "10-slow", "echo >>began; until [ -e go ]; do sleep 0.1; done")
    add_handler(c, 1, "20-fails", "echo out of paper >&2; exit 3")
    add_handler(c, 1, "30-unsafe", "echo >>wrong", 0o777)
    add_handler(c, 1, "40-saved~", "echo >>wrong")
    c[1].settings = "[events]\ntimeout = 10m"
    c.start().form()
    wait_for(lambda: lines(c, "began"), "the first handler runs")
    for _ in range(60):
        c[1].ask("event send", {"name": "big", "payload": "x" * 16384})
    expect(not handled(c, 1), "handlers run one at a time, and the daemon works meanwhile")
    Path(c.folder, "go").touch()
    missed = wait_event(c, 1, "missed", reason="overflow")
    expect(missed["count"] == missed["sequence"] - 1 >= 60, missed)
    log = c[1].tail(200)
    expect("exited with 3: out of paper" in log and "chmod go-w" in log and not lines(c, "wrong"), log)

    c[1].terminate()
    add_handler(c, 1, slow.name, '[ "$ESSAIM_EVENT" != user ] || flock hung sleep 600')
    c[1].settings = "[events]\ntimeout = 2s"
    c[1].start()
    c.essaim(1, "event", "send", "next")
    wait_event(c, 1, "user", name="next")
    expect("exceeded the limit of 2 s" in c[1].tail(50), c[1].tail(50))
    subprocess.run(["flock", "-w", "30", "hung", "true"], cwd=c.folder, check=True)  # its children are gone too

    c.refused(1, "event", "send", "big", "x" * 16385, code=2, says=("16384",))
    c.refused(1, "node", "set", "n1", "--tag", "a=" + "x" * 256, code=2, says=("255",))
    c.refused(1, "node", "set", "n1", *[f"--tag={k}={'x' * 250}" for k in "abcde"], code=2, says=("1024",))
    for words in (("set", "n1", "--tag", "a=1\nb=2"), ("set", "n1", "--tag", "a"), ("list", "--state", "alive")):
        expect(error_of(c, 1, "node", *words) == (2, "invalid_request"), words)
    expect(tags(c, 1, "n1") == {}, "a refused change sets nothing")
