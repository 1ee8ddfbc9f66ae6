"""The scripts of examples/, unchanged, with real addresses, HAProxy's parser and an HTTP receiver."""
import json
import subprocess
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


@case("scripting: the examples do no harm under a cut link, a lost carrier or a killed script", long=True)
def examples_cut(clusters):
    c = new(clusters, 3)
    add_handler(c, 1, "10-webhook", f"exec {EXAMPLES}/webhook")
    record_events(c, 1)
    for i in c.nodes:
        for words in ("add service type veth peer name switch", "set service up", "set switch up"):
            lab.run("ip", "-n", f"n{i}", "link", *words.split())
        c[i].settings = "[check uplink]\ncommand = ip link show service | grep -q LOWER_UP\ninterval = 200ms"
        c[i].start(ENVIRONMENT)
    c.form()
    start(c, 1, "/usr/bin/python3", "-c", RECEIVER, "127.0.0.1")
    c.put(1, "webhook/url", "http://127.0.0.1:8080/")
    for name, port in (("n1", 99999), ("n2", 80), ("n3", 80)):
        c[1].ask("node set", {"name": name, "tag": ["role=web", f"port={port}"]})
    start(c, 1, "env", "CHECK=uplink", EXAMPLES / "haproxy-backends", "web.cfg", "sh", "-c", "cat web.cfg >>history",
          stderr=subprocess.DEVNULL)
    backend = ["backend web", *(f"    server n{i} {c.network.ip(i)}:80" for i in (2, 3))]
    wait_for(lambda: lines(c, "web.cfg") == backend, "the invalid port is left out")

    def moves_to(i):
        owners = [k for k in c.nodes if ADDRESS in lab.run("ip", "-n", f"n{k}", "address", "show", "service")]
        again = [k for k in owners if ADDRESS in lab.run("ip", "-n", f"n{k}", "address", "show", "service")]
        expect(len(again) < 2, f"two nodes have the address: {again}")
        return owners == [i]

    def float_on(i):
        return start(c, i, "essaim", "lock", "run", "vip", "--check", "uplink", "--", "sh", "-c",
                     f"echo $$ >pid{i}; exec {EXAMPLES}/floating-ip {ADDRESS} service", stderr=subprocess.DEVNULL)

    float_on(1)
    wait_for(lambda: moves_to(1), "n1 has the address", step=0.1)
    float_on(2)
    history = lines(c, "history")
    c.network.isolate(1)
    wait_for(lambda: moves_to(2), "the address leaves a node that is cut off", step=0.1)
    for name in ("n2", "n3"):
        wait_event(c, 1, "member-fail", name)
    expect([json.loads(line) for line in lines(c, "posted")] == [{"type": "no-master", "node": "n1"}], "no accusation")
    expect(start(c, 1, EXAMPLES / "cron-once", "report", "1h", "touch", "ran", stderr=subprocess.DEVNULL).wait(60) == 1
           and not Path(c.folder, "ran").exists(), "no job runs without a master")
    for words in ((EXAMPLES / "ansible-inventory", "--list"), ("timeout", "3", EXAMPLES / "rolling-reboot", "begin",
                                                               "touch", "ran")):
        expect(start(c, 1, *words, stderr=subprocess.DEVNULL).wait(60) != 0, f"{words} does nothing without a master")
    expect(lines(c, "history") == history, "the balancer keeps its list")
    c.network.heal()
    c.wait_whole()

    float_on(3)
    lab.run("ip", "-n", "n2", "link", "set", "switch", "down")
    wait_for(lambda: moves_to(3), "the address leaves a node without a carrier", step=0.1)
    wait_for(lambda: lines(c, "web.cfg") == [backend[0], backend[2]], "and so does the balancer")
    float_on(1)
    lab.run("sh", "-c", f"kill -9 {lines(c, 'pid3')[0]}")
    wait_for(lambda: moves_to(1), "the address leaves a killed script", step=0.1)


@case("scripting: the examples reboot one host at a time and give Ansible its groups", long=True)
def examples_hosts(clusters):
    c = new(clusters, 3)
    c[2].settings = "[check web]\ncommand = true"
    c.start().form()
    c[1].ask("node set", {"name": "n2", "tag": ["role=web-1", "note={{ 6 * 7 }}"]})
    wait_for(lambda: c[1].ask("node list", {"check": "web"}), "the check passes")

    def ansible(*words):
        return start(c, 1, "env", "LC_ALL=C.UTF-8", f"ANSIBLE_HOME={c.folder}", *words, "-i",
                     EXAMPLES / "ansible-inventory", stdout=subprocess.PIPE, stderr=subprocess.PIPE).communicate()[0]

    groups = json.loads(ansible("ansible-inventory", "--list"))
    expect(groups["tag_role_web_1"]["hosts"] == groups["check_web"]["hosts"] == ["n2"], groups)
    expect(groups["_meta"]["hostvars"]["n3"]["ansible_host"] == c.network.ip(3), groups)
    expect("6 * 7" in ansible("ansible", "n2", "-m", "debug", "-a", "msg={{essaim_tags.note}}"), "a tag stays text")

    for i in c.nodes:
        start(c, i, EXAMPLES / "rolling-reboot", "begin", "sh", "-c", f"echo {i} >>reboots", stdout=subprocess.DEVNULL)
    for count in (1, 2, 3):
        wait_for(lambda: len(lines(c, "reboots")) == count, "the next host reboots")
        i = int(lines(c, "reboots")[-1])
        c[i].terminate()
        c[i].start()
        c.wait_whole()
        expect(len(lines(c, "reboots")) == count, "the others wait for it")
        expect(start(c, i, EXAMPLES / "rolling-reboot", "finish", stdout=subprocess.DEVNULL).wait(60) == 0, "finish")
    wait_for(lambda: not c[1].ask("lock list"), "the lock is free")
