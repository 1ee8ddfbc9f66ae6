"""Failed jobs as findings, and examples/notify against loopback receivers."""
import email
import email.policy
import json
import runpy
import subprocess
from pathlib import Path
from types import SimpleNamespace

import daemon
import lab
from case import case
from cluster import expect, new, wait_for
from daemon import Refused
from operations import WAITS, hook, let_go, ran
from scripts import ENVIRONMENT, EXAMPLES, lines, start

# Both protocols on one port each. They refuse messages while the file `down` exists.
RECEIVERS = r"""
import http.server, itertools, json, os, socketserver, threading
def accept(text):
    up = not os.path.exists("down")
    with open("received" if up else "refused", "a") as out:
        out.write(json.dumps(text.decode()) + "\n")
    return up
class Http(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        self.send_response_only(204 if accept(self.rfile.read(int(self.headers["Content-Length"]))) else 302)
        self.end_headers()
class Smtp(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b"220 mock\r\n")
        for line in self.rfile:
            if line.startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                if not accept(b"".join(itertools.takewhile(lambda line: line != b".\r\n", self.rfile))):
                    self.wfile.write(b"451 later\r\n")
                    continue
            self.wfile.write(b"250 ok\r\n")
servers = [socketserver.TCPServer(("127.0.0.1", port), kind) for port, kind in ((8080, Http), (2525, Smtp))]
print(file=open("listening", "a"), flush=True)
threading.Thread(target=servers[0].serve_forever).start()
servers[1].serve_forever()
"""
TEXT = 'caf\u00e9 "full", \\ =?utf-8?q?=0ABcc:_x?='
FAILS_UNTIL_FIXED = f"[ -e fixed ] && exit\nprintf '%s\\r\\n.\\r\\nBcc: x' '{TEXT}' >&2\nexit 1\n"


def configure(c, config, close_after):
    Path(c.folder, "notify.new").write_text(f"[notify]\n{config}\nclose_after = {close_after}\n")
    Path(c.folder, "notify.new").rename(Path(c.folder, "notify.conf"))


def prepare(clusters, count):
    c = new(clusters, count)
    for node in c:
        node.more = ["--hooks", f"{c.folder}/hooks/{node.name}", "--http", "off"]
        start(c, node.index, "/usr/bin/python3", "-c", RECEIVERS)
    wait_for(lambda: len(lines(c, "listening")) == count, "the receivers listen")
    return c, ENVIRONMENT | {"NOTIFY_CONFIG": f"{c.folder}/notify.conf"}


def until_done(c, i, verb, args):
    """Asks again after an election. The first attempt may have taken effect."""
    def ask():
        try:
            return [c[i].ask(verb, args)]
        except Refused as refusal:
            return refusal.error["code"] in ("already_exists", "job_not_found")
    wait_for(ask, f"{verb} {args}", step=0.2)


def add_and_run(c, i, name, command):
    noun, verb, arguments = command
    until_done(c, i, "job add", {"name": name, "noun": noun, "verb": verb, "arguments": arguments, "every_ms": 10**8})
    run(c, i, name)


def run(c, i, name):
    def runs():
        return sum(job["runs"] for job in c[i].ask("job list") if job["name"] == name)

    def has_run():
        try:
            c[i].ask("job run", {"name": name})
        except Refused:
            pass  # A refused run counts too.
        c.wait_caught_up(i)
        return runs() > before
    c.wait_caught_up(i)
    before = runs()
    wait_for(has_run, f"the job {name} runs", step=0.2)


def failed_jobs(c, i):
    return [finding["detail"] for finding in c.findings(i) if finding["code"] == "JOB_FAILED"]


def received(c, name="received"):
    return [json.loads(line) for line in lines(c, name)]


@case("jobs: a failed job is a finding through a restart and its next run, and the timer mails it", lasts=45)
def mailed(clusters):
    c, environment = prepare(clusters, 1)
    config = "url = smtp://127.0.0.1:2525\nfrom = a@example.org\nto = b@example.org"
    configure(c, config, 3600)
    c[1].settings = "[events]\ninterval = 3"
    hook(c, 1, "run", "backup", FAILS_UNTIL_FIXED)
    hook(c, 1, "timer", "notify", f"exec {EXAMPLES}/notify")
    Path(c.folder, "down").touch()
    c[1].start(environment)
    c.form()

    def mails():
        parsed = [email.message_from_string(text, policy=email.policy.default) for text in received(c)]
        return list({mail["Message-ID"]: mail for mail in parsed if "JOB_FAILED" in mail["Subject"]}.values())

    add_and_run(c, 1, "backup", ("hook", "run", {"node": "n1", "name": "backup"}))
    c.found(1, "JOB_FAILED", says=("backup", "full", "essaim op show", "essaim job run backup"))
    c.found(1, "HANDLER_FAILING", says=("notify",))
    wait_for(lambda: c[1].ask("kv list", {"prefix": "notify/open/JOB_FAILED"}), "the finding is recorded", step=0.3)
    Path(c.folder, "down").unlink()
    mail, = wait_for(mails, "the refused mail is sent again")
    expect(mail["Subject"] == "essaim warning: JOB_FAILED backup" and "Bcc" not in mail, mail)
    expect(TEXT[4:] in mail.get_content() and "Bcc: x" in mail.get_content(), mail.get_content())

    hook(c, 1, "run", "backup", WAITS.replace("600", "6000"))
    run(c, 1, "backup")
    wait_for(lambda: ran(c, 1), "the next run has begun")
    c[1].kill()
    c[1].start(environment)
    c.found(1, "JOB_FAILED", says=("backup", "full"))
    let_go(c, 1)
    c.over(1, "JOB_FAILED")
    configure(c, config, 0)
    wait_for(lambda: len(mails()) > 1, "the closing is mailed")
    expect([mail["Subject"] for mail in mails()[1:]] == ["essaim closed: JOB_FAILED backup"], received(c))


@case("jobs: each finding is posted once and in order, although the receiver and then the sender fail", lasts=60,
      long=True)
def posted(clusters):
    c, environment = prepare(clusters, 3)
    config = "url = http://127.0.0.1:8080/"
    configure(c, config, 0)
    for i in c.nodes:
        hook(c, i, "run", "backup", FAILS_UNTIL_FIXED)
    c.start().form()

    def notify(i):
        """The test is the timer, so that it knows when a run is over."""
        master = c[i].status().get("master") or {}
        event = {"node": f"n{i}", "time": "now", "master": master.get("name"), "epoch": master.get("epoch")}
        variables = daemon.SANITIZED | environment | {"ESSAIM_SOCKET": c[i].socket, "ESSAIM_EVENT": "timer"}
        return subprocess.run([EXAMPLES / "notify"], input=json.dumps(event), text=True, stderr=open(c[i].log, "a"),
                              env=variables,
                              preexec_fn=lambda: lab.enter_namespace(c.network.namespace(i))).returncode

    def notify_until(condition, what):
        wait_for(lambda: notify(wait_for(c.master, "a master")) is not None and condition(), what, limit=120, step=2)

    def stored(prefix):
        try:
            keys = c[wait_for(c.master, "a master")].ask("kv list", {"prefix": prefix, "values": True})["keys"]
        except Refused:
            return stored(prefix)
        return [json.loads(key["value"]) for key in keys]

    def queued(job):
        return [message["type"] for message in stored("notify/queue/") if message["finding"]["detail"] == job]

    def posts(code, detail=""):
        messages = {message["id"]: message for message in map(json.loads, received(c))}.values()
        return [m["type"] for m in messages if (m["finding"]["code"], m["finding"]["detail"]) == (code, detail)]

    def settle(jobs):
        wait_for(lambda: all(failed_jobs(c, node.index) == jobs for node in c if node.running()), f"{jobs} have failed",
                 step=0.3)

    first = wait_for(c.master, "a master")
    other = c.other(first)
    Path(c.folder, "down").touch()
    add_and_run(c, other, "backup", ("hook", "run", {"node": f"n{other}", "name": "backup"}))
    add_and_run(c, other, "morning", ("vm", "start", {"tag": "web"}))
    wait_for(lambda: [len(f["where"]) for f in c.findings(first) if f["code"] == "JOB_FAILED"] == [3, 3],
             "all nodes report both jobs", step=0.3)
    c.found(other, "JOB_FAILED", says=("morning", "refused", "web"))
    notify_until(lambda: received(c, "refused") and queued("backup") and queued("morning"), "both messages wait")

    c[first].kill()
    Path(c.folder, f"hooks/n{other}/fixed").touch()
    wait_for(c.master, "another master")
    run(c, other, "backup")
    settle(["morning"])
    notify_until(lambda: queued("backup") == ["finding-open", "finding-close"], "the closing waits behind the opening")
    Path(c.folder, "down").unlink()
    notify_until(lambda: not stored("notify/queue/"), "the new master delivers")
    expect(posts("JOB_FAILED", "backup") == ["finding-open", "finding-close"], received(c))
    expect(any(TEXT[4:] in json.loads(text)["finding"]["what"] for text in received(c)), received(c))

    delivered = len(received(c))
    Path(c.folder, f"hooks/n{other}/fixed").unlink()
    run(c, other, "backup")
    until_done(c, other, "job remove", {"name": "morning"})
    settle(["backup"])
    configure(c, config, 3600)
    notify_until(lambda: len(posts("JOB_FAILED", "backup")) == 3 and not stored("notify/queue/"), "it opens again")
    expect(posts("JOB_FAILED", "morning") == ["finding-open"], "a closing waits for close_after")
    expect(not set(received(c)[:delivered]) & set(received(c)[delivered:]), "a delivered message is not repeated")
    configure(c, config, 0)
    notify_until(lambda: posts("JOB_FAILED", "morning") == ["finding-open", "finding-close"], "the removed job closes")

    second = c.other(other)
    c[second].kill()
    c.found(other, "NO_QUORUM")
    wait_for(lambda: not c[other].status().get("master"), "the lease is over")
    wait_for(lambda: notify(other) == 0 and posts("NO_QUORUM"), "the outage is posted without a master", step=1)
    notify(other)
    expect(posts("NO_QUORUM") == ["finding-open"], received(c))
    c[second].start()
    wait_for(lambda: c[other].status().get("master") and notify(other) is not None and len(posts("NO_QUORUM")) == 2,
             "the end of the outage is posted", step=1)


@case("jobs: notify closes no finding that nobody can see, and repeats only one that has become worse", lasts=1)
def decisions(clusters):
    advance = runpy.run_path(str(EXAMPLES / "notify"))["advance"]
    warning = {"about": "n3", "where": ["n1", "n2"], "severity": "warning"}

    def message(finding, silent=(), close_after=0, **incident):
        return advance(SimpleNamespace(close_after=close_after), {"epoch": 2},
                       {"id": "a", "finding": warning, **incident}, finding, set(silent))[1]

    expect([message(warning | {"severity": s}) for s in ("info", "warning", "error")] == [None, None, "open"], "worse")
    expect([message(None, silent) for silent in (["n1"], ["n1", "n2"], ["n3"])] == ["close", None, None], "silence")
    expect([message(None, close_after=60, absent=[epoch, -60]) for epoch in (1, 2)] == [None, "close"],
           "the clock of an earlier master does not count")
