"""Machines, storages, operations and tags on the page and in the metrics, and the alert rules."""
import json
import re
import subprocess
from pathlib import Path

import daemon
from case import case
from cluster import expect, wait_for
from hosts import Hosts
from operations import WAITS, hook, let_go
from operations import start as start_hook
from scripts import EXAMPLES, start
from web import PORT, fetch

RULES = EXAMPLES / "prometheus-alerts.yml"
MARKUP = '<img src=x onerror="document.title=1">\\'
# Each series while all is well, and then in trouble.
SERIES = {
    "up{}": (1, 0), "essaim_member{}": (1, 1), "essaim_master{}": (1, 1), "essaim_master_known{}": (1, 0),
    "essaim_voters{}": (3, 3), "essaim_voters_needed{}": (2, 2), "essaim_voters_reachable{}": (3, 2),
    'essaim_member_reachable{node="n2"}': (1, 0), 'essaim_finding_open{code="X",severity="error"}': (0, 1),
    "essaim_ledger_used_bytes{}": (80, 95), "essaim_ledger_user_limit_bytes{}": (100, 100),
    'essaim_storage_free_bytes{name="s"}': (20, 5), 'essaim_storage_size_bytes{name="s"}': (100, 100),
    'essaim_drbd_healthy{name="r0"}': (1, 0), 'essaim_operation_age_seconds{operation="7"}': (60, 30000)}


def promtool(*words, text=None):
    done = subprocess.run(["promtool", *words], input=text, text=True, capture_output=True)
    expect(done.returncode == 0, done.stdout + done.stderr)


def check_rules(folder, metrics):
    rules = RULES.read_text()
    unknown = [name for name in re.findall(r"essaim_\w+", rules) if f"# TYPE {name} " not in metrics]
    expect(not unknown, f"the rules use metrics that the daemon lacks: {unknown}")
    firing = [{"labels": f'{{alertname="{name}"}}', "value": 1} for name in re.findall(r"alert: (\w+)", rules)]
    test = Path(folder, "rules-test.json")
    test.write_text(json.dumps({"rule_files": [str(RULES)], "tests": [{
        "interval": "1m",
        "input_series": [{"series": name.replace("{", '{job="essaim",instance="n1",'),
                          "values": f"{good}+0x20 {bad}+0x20"} for name, (good, bad) in SERIES.items()],
        "promql_expr_test": [{"expr": 'count by (alertname) (ALERTS{alertstate="firing"})', "eval_time": time,
                              "exp_samples": samples} for time, samples in (("20m", []), ("40m", firing))]}]}))
    promtool("check", "rules", RULES)
    promtool("test", "rules", test)


@case("monitoring: page and metrics show machines, storages and operations, and markup stays text", lasts=20)
def monitoring(clusters):
    h = Hosts(clusters, 3, 1)
    c = h.c
    definition = Path(h.definition("web"))
    definition.write_text(definition.read_text().replace("<name>web", "<name>" + MARKUP.replace("<", "&lt;")))
    h[1].virsh("define", str(definition))
    c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--nodes", "n1", as_json=False)
    c.essaim(1, "node", "set", "n2", "--tag", "note=" + MARKUP)
    hook(c, 2, "run", "slow", WAITS.replace("0.05", "0.5"))
    c[2].terminate()
    c[2].more = ["--hooks", f"{c.folder}/hooks/n2"]
    c[2].start()
    wait_for(lambda: c.whole() and c[2].status()["votes"], "n2 is back")
    c[3].kill()
    c.essaim(1, "wait", "--master")
    number = start_hook(c, 1, 2)
    for i, wanted in ((1, 'essaim_member_reachable{node="n3"} 0'), (1, 'essaim_member_reachable{node="n2"} 1'),
                      (2, f'essaim_operation_progress_ratio{{operation="{number}"}} 0'),
                      (1, f'essaim_operation_age_seconds{{operation="{number}",noun="hook",verb="run"'),
                      (1, f'essaim_vm_state{{name={json.dumps(MARKUP)},state="off"'),
                      (1, 'essaim_storage_state{name="vms",type="dir",state="fine"} 1'),
                      (1, 'essaim_storage_free_bytes{name="vms"} '),
                      (1, 'essaim_finding_open{code="UNREACHABLE"')):
        wait_for(lambda: wanted in fetch(c, i, "/metrics")[1], wanted, step=0.3)
    metrics = fetch(c, 1, "/metrics")[1]
    promtool("check", "metrics", text=metrics)
    check_rules(c.folder, metrics)
    expect("essaim_vm_state{" not in fetch(c, 2, "/metrics")[1], "a node reports only its own machines")
    browser = start(c, 2, "/usr/bin/python3", Path(daemon.FIXTURES, "monitoring_page.py"),
                    f"http://127.0.0.1:{PORT}/", MARKUP, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    output = browser.communicate(timeout=180)[0]
    let_go(c, 2)
    expect(browser.returncode == 0, output[-2000:])
    h[1].stop_libvirt()
    wait_for(lambda: 'state="off"' not in fetch(c, 1, "/metrics")[1], "an old state is not reported", step=0.3)
