"""The scripts of examples/, unchanged, with real addresses, HAProxy's parser and an HTTP receiver."""
import json
from pathlib import Path

import lab
from case import case
from cluster import expect, new, wait_for
from scripts import ENVIRONMENT, EXAMPLES, add_handler, lines, record_events, start, wait_event

ADDRESS = "192.0.2.100/32"
RECEIVER = """
import http.server, sys
class Receiver(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        with open("posted", "ab") as out:
            out.write(self.rfile.read(int(self.headers["Content-Length"])) + b"\\n")
        self.send_response_only(204)
        self.end_headers()
server = http.server.socketserver.TCPServer((sys.argv[1], 8080), Receiver)
print(file=open("listening", "w"), flush=True)
server.serve_forever()
"""


def has_address(i):
    return ADDRESS in lab.run("ip", "-n", f"n{i}", "address", "show", "lo")


@case("scripting: the examples move an address, list backends, run a job once and post a failure", lasts=15)
def examples(clusters):
    c = new(clusters, 3)
    for i in c.nodes:
        add_handler(c, i, "10-webhook", f"exec {EXAMPLES}/webhook")
        record_events(c, i)
        c[i].start(ENVIRONMENT)
    c.form()
    log = open(c[1].log, "a")  # shown if the case fails
    receiver = start(c, 1, "/usr/bin/python3", "-c", RECEIVER, c.network.ip(1))
    c.put(1, "webhook/url", f"http://{c.network.ip(1)}:8080/")

    job = (EXAMPLES / "cron-once", "report", "1h", "sh", "-c", "echo >>reports")
    codes = [process.wait(60) for process in [start(c, i, *job) for i in (1, 2)]] + [start(c, 3, *job).wait(60)]
    expect(codes == [0, 0, 0] and len(lines(c, "reports")) == 1, f"the job runs once, also for a latecomer: {codes}")

    Path(c.folder, "main.cfg").write_text("defaults\n timeout client 1s\n timeout server 1s\n timeout connect 1s\n"
                                          "frontend in\n bind 127.0.0.1:8000\n default_backend web\n")
    start(c, 1, EXAMPLES / "haproxy-backends", "web.cfg",
          "sh", "-c", "/usr/sbin/haproxy -q -c -f main.cfg -f web.cfg && cp web.cfg loaded", stderr=log)
    for name, more in (("n1", ["port=80 backup"]), ("n2", ["port=8080"]), ("n3", [])):
        c[1].ask("node set", {"name": name, "tag": ["role=web", *more]})
    backend = ["backend web", f"    server n2 {c.network.ip(2)}:8080", f"    server n3 {c.network.ip(3)}:80"]
    wait_for(lambda: lines(c, "loaded") == backend, "HAProxy accepts both backends")

    floating = ("essaim", "lock", "run", "vip", "--", EXAMPLES / "floating-ip", ADDRESS, "lo")
    first = start(c, 3, *floating, stderr=log)
    wait_for(lambda: has_address(3) and lines(c, "listening"), "n3 has the address", step=0.1)
    second = start(c, 2, *floating, stderr=log)
    c[3].kill()
    wait_for(lambda: has_address(2), "the address moves to n2", step=0.1)
    expect(not has_address(3) and first.wait(60) == 76, "n3 gave it up before")
    second.terminate()
    expect(second.wait(60) == 0 and not has_address(2), "a clean stop removes it")

    wait_for(lambda: lines(c, "loaded") == backend[:2], "the failed backend is dropped")
    for i in (1, 2):
        wait_event(c, i, "member-fail", "n3")
    expect([json.loads(line)["member"]["name"] for line in lines(c, "posted")] == ["n3"], lines(c, "posted"))
    receiver.kill()
