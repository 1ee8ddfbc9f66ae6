"""The companion process reports the exit of its daemon, and nothing else."""
import os
import signal

from case import case
from cluster import expect, new, wait_for
from daemon import companion_of


def notices(node, about):
    return node.tail(10000).count(f"rule=EXITED subject={about.name} ")


def crash_is_reported(c, victim):
    others = [node for node in c if node is not victim]
    before = [notices(node, victim) for node in others]
    victim.crash()
    wait_for(lambda: [notices(node, victim) - 1 for node in others] == before, "all get the notice")
    expect(all(c.state_of(node.index, victim.index) == "unreachable" for node in others), "it is unreachable")
    c.put(others[0].index, "key", "value")
    victim.start()
    c.wait_whole()


@case("an exit notice follows a crash, but no pause, clean stop or loss of the companion", lasts=20)
def _(clusters):
    c = new(clusters, 3).start().form()
    c[1].stop()
    wait_for(lambda: c.agree([2, 3]), "the paused master is replaced")
    c[1].cont()
    companion = companion_of(c[1].process.pid)
    expect(c[1].terminate() == 0 and not os.path.exists(f"/proc/{companion}"), "a clean stop ends the companion")
    c[1].start()
    c.wait_whole()
    c[1].kill()
    wait_for(lambda: c.state_of(2, 1) == "unreachable", "probes find the failure without a companion")
    c[1].start()
    c.wait_whole()
    expect(notices(c[2], c[1]) + notices(c[3], c[1]) == 0, "no notice so far")
    master = c[wait_for(c.master, "a master")]
    os.kill(companion_of(master.process.pid), signal.SIGTERM)  # as systemd does
    crash_is_reported(c, master)


@case("the exit notice survives a killed companion and a restart of the only peer, over IPv6", lasts=15)
def _(clusters):
    c = new(clusters, 2, family=6).start().form()
    first = companion_of(c[1].process.pid)
    os.kill(first, signal.SIGKILL)
    c[2].terminate()
    c[2].start()
    c.wait_whole()
    wait_for(lambda: companion_of(c[1].process.pid) not in (None, first), "a new companion")
    c[1].crash()
    wait_for(lambda: notices(c[2], c[1]), "the notice was sealed for the peer's new incarnation")


@case("a new cluster has the short lease, and its HA times have bounds", lasts=2)
def _(clusters):
    c = new(clusters, 1).start()
    c.essaim(1, "init")
    expect(c[1].status()["profile"] == "lan", "the profile of a new cluster")
    for name, value in (("ha-permit", "9s"), ("ha-permit", "1m"), ("ha-watchdog", "3s"), ("ha-watchdog", "4500ms")):
        c.refused(1, "cluster", "set", name, value, code=2, says=("whole seconds from",))
    c.essaim(1, "cluster", "set", "ha-permit", "10s")
    expect(c.essaim(1, "cluster", "show")["settings"]["ha-permit"]["value"] == "10s", "it is stored")
