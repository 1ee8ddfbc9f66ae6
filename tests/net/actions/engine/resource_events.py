"""Events about operations, machines and volumes."""
from pathlib import Path

from case import case
from cluster import expect, wait_for
from hosts import Hosts
from scripts import add_handler, handled, record_events, wait_event
from vms import essaim

TYPES = ("operation-start", "operation-end", "vm-change", "volume-change")
HISTORY_RECORDS = 2048


def listed(c, i):
    return [event for event in c[i].ask("event list", {"lines": HISTORY_RECORDS}) if event["type"] in TYPES]


def last_is(c, kind, change, **fields):
    """Waits until this is the last event of its kind that the handler of n3 got."""
    def matches():
        return [e for e in handled(c, 3, f"{kind}-change")[-1:]
                if e["change"] == change and fields.items() <= e[kind].items()]
    return wait_for(matches, f"{kind} {change} {fields}")[0]


def restart(c, i):
    c[i].terminate()
    c[i].start()
    c.wait_whole()


def burst(c):
    """Overflows the handlers' queue with operations that have no steps."""
    add_handler(c, 3, "10-slow", "until [ -e go ]; do sleep 0.1; done")
    for name in ("first", "second"):
        c.essaim(1, "event", "send", name)
    job = {"name": "j", "noun": "vm", "verb": "start", "arguments": {"tag": "web"}, "every_ms": 86400000}
    for _ in range(HISTORY_RECORDS // 2 + 10):
        c[1].ask("job add", job)
        c[1].ask("job remove", {"name": "j"})
    wait_for(lambda: {e["type"] for e in listed(c, 3)} == {"operation-end"}, "only the ends of the burst are listed")
    wait_for(lambda: listed(c, 3)[-1]["operation"] == listed(c, 1)[-1]["operation"], "n3 has caught up")
    c.essaim(1, "event", "send", "third")
    wait_for(lambda: any(e.get("name") == "third" for e in c[3].ask("event list")), "n3 has all events")
    Path(c.folder, "go").touch()
    wait_event(c, 3, "missed", reason="overflow")
    expect([e["name"] for e in handled(c, 3, "user")] == ["first", "second", "third"], handled(c, 3, "user"))


@case("resource events: operations, machines and volumes are announced once, and a burst costs no user event", lasts=70,
      long=True)
def resources(clusters):
    h = Hosts(clusters, 3, 2)
    c = h.c
    record_events(c, 3)
    restart(c, 3)
    wait_event(c, 3, "start")
    c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", as_json=False)
    wait_for(lambda: c.essaim(1, "volume", "create", "vms/data", "1M", check=False).returncode == 0, "a volume")
    last_is(c, "volume", "added", volume="vms/data", node=None, size=1 << 20)
    c.essaim(1, "volume", "extend", "vms/data", "2M", as_json=False)
    last_is(c, "volume", "changed", size=2 << 20)

    essaim(h, 1, "define", h.definition("web"), "--node", "n1")
    last_is(c, "vm", "added", name="web", node="n1", state="off", managed=True)
    essaim(h, 1, "migrate", "web", "--to", "n2")
    last_is(c, "vm", "changed", name="web", node="n2", state="off")
    essaim(h, 1, "start", "web")
    last_is(c, "vm", "changed", node="n2", state="running")
    h[2].virsh("define", h.definition("stray"))
    last_is(c, "vm", "added", name="stray", node="n2", managed=False)
    start, end = [e["operation"] for e in handled(c, 3) if e.get("operation", {}).get("verb") == "start"]
    expect((start["state"], end["state"], start["operation"]) == ("open", "done", end["operation"]), (start, end))

    restart(c, 3)
    h.become(3, "stray", {"n2": "off"})
    h[2].stop_libvirt()
    wait_for(lambda: h.libvirt(3)["n2"] == "unknown", "the libvirt of n2 does not answer", 60)
    restart(c, 2)
    h[1].virsh("define", h.definition("marker"))
    last_is(c, "vm", "added", name="marker")
    events = [e for e in listed(c, 3) if e["type"] != "vm-change" or e["vm"]["name"] != "marker"]
    expect(not events, f"neither a restart nor a silent host is a change: {events}")
    h[1].virsh("undefine", "marker")
    last_is(c, "vm", "removed", name="marker")
    c.essaim(1, "volume", "remove", "vms/data", as_json=False)
    last_is(c, "volume", "removed", volume="vms/data")
    burst(c)
