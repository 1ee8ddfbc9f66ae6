"""restart.py: machines that are started elsewhere when their host dies (`vm set --ha restart`), on real libvirt daemons."""
import os
import subprocess
import threading
import time

import lab

from case import case
from cluster import expect, wait_for
from hosts import Hosts
from keys import dying_at, try_rekey
from operations import hook, ran
from vms import essaim, row_of

PERMIT_S, WATCHDOG_S = 30, 10


def sharing_hosts(*arguments, **options):
    """Only a machine on a shared storage is armed."""
    h = Hosts(*arguments, **options)
    h.c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, "--shared", as_json=False)
    return h


def halted(host):
    """What still runs once the hand has stopped the watchdog. Asking virsh all that time would cost much CPU."""
    wait_for(lambda: host.petted().endswith("V"), "the permit is over, and the watchdog stopped", 60)
    return host.running()


def armed(h, viewer, name, what="restart"):
    wait_for(lambda: (row_of(h, viewer, name) or {}).get("ha") == what, f"'{name}' is {what}", 30)


@case("restart: a machine without a permit stops, the others go on, and it is started again when there is one", lasts=90)
def permit_over(clusters):
    h = sharing_hosts(clusters, 3, 1, emulated=True)
    c = h.c
    for name in ("web", "own"):
        essaim(h, 3, "define", h.definition(name), "--node", "n1")
        essaim(h, 3, "start", name)
    expect(h[1].petted() == "", "nothing is guarded, and no watchdog opened")
    essaim(h, 3, "set", "web", "--ha", "restart")
    armed(h, 3, "web")
    wait_for(lambda: "." in h[1].petted(), "its watchdog is petted")
    time.sleep(6)  # a permit is renewed meanwhile
    c.network.isolate(1)
    cut = time.monotonic()
    expect(halted(h[1]) == {"own"}, "the one stops that needs a permit")
    lasted = time.monotonic() - cut
    expect(PERMIT_S - 8 < lasted < PERMIT_S + WATCHDOG_S, f"when its permit is over: after {lasted:.1f} s")
    refused = h[1].virsh("start", "web", check=False)
    expect("no permit from the master" in refused.stderr, f"nor does anybody start it there: {refused.stderr}")
    c.network.heal()
    wait_for(lambda: h[1].running() == {"web", "own"}, "with a new permit it is started again", 60)
    wait_for(lambda: not c.essaim(3, "op", "list"), "nobody works on it any more")
    essaim(h, 3, "set", "web", "--ha", "no")
    wait_for(lambda: h[1].petted().endswith("V"), "nothing is guarded any more")
    expect(h[1].running() == {"web", "own"}, "and they run")


@case("restart: what was switched off while essaimd was away is started again when it is back, and nothing else is", lasts=90)
def permit_over_without_daemon(clusters):
    h = sharing_hosts(clusters, 3, 1, apart=True)
    c = h.c
    for name in ("web", "db", "idle"):
        essaim(h, 3, "define", h.definition(name), "--node", "n1")
        essaim(h, 3, "set", name, "--ha", "restart")
        armed(h, 3, name)
    for name in ("web", "db"):
        essaim(h, 3, "start", name)
    h.become(3, "db", {"n1": "running"})
    time.sleep(2)
    c[1].terminate()
    h[1].virsh("destroy", "db")
    c[1].start()
    time.sleep(10)
    expect(h[1].running() == {"web"}, f"its permit was never over, and somebody switched it off: {h[1].running()}")
    c[1].kill()
    expect(halted(h[1]) == set(), "the permit is over")
    c[1].start()
    wait_for(lambda: "web" in h[1].running(), "there is a new one, and it runs again", 60)
    time.sleep(8)  # so long it is not sure that it goes on
    essaim(h, 3, "stop", "web")
    time.sleep(10)
    expect(h[1].running() == set(), f"once: {h[1].running()}")


def firewall(c, node, rules):
    subprocess.run(["nft", rules], check=True, preexec_fn=lambda: lab.enter_namespace(c.network.namespace(node)))


@case("restart: a machine that is guarded since its host changes its key is started again, and guarded under the new one", lasts=90)
def guarded_while_key_changes(clusters):
    h = sharing_hosts(clusters, 3, 1, apart=True)
    c = h.c
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    essaim(h, 3, "start", "web")
    c[1].terminate()
    c[1].start(dying_at(c, "before node.key"))
    wait_for(lambda: c[1].status().get("votes") and c[3].status()["voters"]["total"] == 3, "it votes, so that the change takes a while")
    h.become(3, "web", {"n1": "running"})
    if c.master() != 3:
        c.essaim(3, "master", "transfer", "n3", as_json=False)
    wait_for(lambda: c.master() == 3 and not c.essaim(1, "op", "list"), "n3 is master, and n1 is idle")
    # n1's request to change its key has a key and two signatures. It is held back, while those for permits pass.
    firewall(c, 1, "add table inet hold; add chain inet hold out { type filter hook output priority 0; }; "
                   "add rule inet hold out meta length > 270 drop")
    threading.Thread(target=try_rekey, args=(c, 1, 60), daemon=True).start()
    wait_for(lambda: os.path.exists(os.path.join(c[1].data, "key.new")), "n1 has begun to change its key")
    essaim(h, 3, "set", "web", "--ha", "restart")
    wait_for(lambda: "." in h[1].petted() and os.path.exists(os.path.join(c[1].data, "vm.ran")), "its host begins to guard it")
    firewall(c, 1, "delete table inet hold")
    c[1].process.wait(60)
    expect(halted(h[1]) == set(), "its permit is over")
    c[1].start()
    wait_for(lambda: h[1].running() == {"web"}, "with a new one it runs again", 60)
    armed(h, 3, "web")


@case("restart: a host without a watchdog says so, and its machine is never stopped nor started elsewhere", lasts=30)
def no_watchdog(clusters):
    h = sharing_hosts(clusters, 3, 1)
    essaim(h, 3, "define", h.definition("web"), "--node", "n1")
    essaim(h, 3, "start", "web")
    h.c[1].terminate()
    h[1].watch(False)
    h.c[1].start()
    wait_for(lambda: h.libvirt(3).get("n1") == "seen", "n1 sees its machines", 30)
    essaim(h, 3, "set", "web", "--ha", "restart")
    wait_for(lambda: "has no watchdog" in h.c.essaim(3, "vm", "why", "web", as_json=False), "it is said why", 30)
    expect(row_of(h, 3, "web")["ha"] == "not armed" and h[1].running() == {"web"}, "it counts for nothing")


@case("restart: a host is cut off: its machine stops there, then and only then it is started on the other", lasts=100)
def elsewhere(clusters):
    h = sharing_hosts(clusters, 3, 2, emulated=True)
    c = h.c
    for name in ("web", "own"):
        essaim(h, 3, "define", h.definition(name), "--node", "n1")
        essaim(h, 3, "start", name)
    essaim(h, 3, "set", "web", "--ha", "restart")
    armed(h, 3, "web")
    h.become(2, "web", {"n1": "running"})
    h.become(3, "web", {"n1": "running"})
    if c.master() == 1:
        c.essaim(3, "master", "transfer", "n3", as_json=False)
    h.counts("web")
    boot = h.count("web")[1]
    c.network.isolate(1)
    cut = time.monotonic()
    while "web" in h[1].running():
        expect("web" not in h[2].running(), "it does not run on both")
        time.sleep(0.5)
    stopped = time.monotonic() - cut
    wait_for(lambda: "web" in h[2].running(), "it is started on the other host", 60)
    started = time.monotonic() - cut
    expect(h[1].running() == {"own"}, "there it does not run any more, and the other one does")
    h.counts("web")
    expect(h.count("web")[1] != boot, "it has booted anew")
    print(f"stopped {stopped:.1f} s and started elsewhere {started:.1f} s after the cut")
    armed(h, 3, "web")
    c.network.heal()
    wait_for(lambda: (row_of(h, 1, "web") or {}).get("placed") == "n2", "its old host learns of it")
    time.sleep(3)
    expect(h[1].running() == {"own"} and h[2].running() == {"web"}, "and does not start it")


@case("restart: with a fence the machine of a dead host is started elsewhere at once", lasts=40)
def fenced(clusters):
    h = sharing_hosts(clusters, 3, 3)
    c = h.c
    for node in (1, 3):  # on n2, which has the fewest machines, it could not run
        add = ["ip", "link", "add", "br0", "type", "bridge"]
        subprocess.run(add, check=True, preexec_fn=lambda: lab.enter_namespace(c.network.namespace(node)))
    c[3].terminate()
    hooks = ["--hooks", os.path.join(c.folder, "hooks", "n3")]
    c[3].settings, c[3].more = "fence = off", [*hooks, "--http", "off"]
    c[3].before[-1:-1] = hooks  # its hand runs them
    c[3].start()
    hook(c, 3, "run", "off", 'echo "$3" >> ran\n')
    wait_for(lambda: all(h.libvirt(i).get("n3") == "seen" for i in (1, 2, 3)), "n3 sees its machines again", 30)
    essaim(h, 2, "define", h.definition("own"), "--node", "n3")
    essaim(h, 2, "start", "own")
    essaim(h, 2, "define", h.definition("web", more="<interface type='bridge'><source bridge='br0'/></interface>"), "--node", "n1")
    essaim(h, 2, "start", "web")
    essaim(h, 2, "set", "web", "--ha", "restart")
    armed(h, 3, "web")
    h.become(3, "own", {"n3": "running"})
    h.become(3, "web", {"n1": "running"})
    if c.master() != 3:
        c.essaim(3, "master", "transfer", "n3", as_json=False)
    died = time.monotonic()
    c.network.isolate(1)
    h[1].virsh("destroy", "web")
    wait_for(lambda: "web" in h[3].running(), "it is started on the host that has its bridge", 30)
    print(f"started elsewhere {time.monotonic() - died:.1f} s after the death of its host")
    expect(ran(c, 3) == ["n1"], f"its host was fenced, once: {ran(c, 3)}")
    expect("no bridge" not in c[3].tail(200), "and n2 was not even tried")
