"""A container with Debian 12 and systemd."""
import subprocess
from pathlib import Path
from typing import Any

import container_template
from case import case
from cluster import expect, wait_for
from container_site import KEY, Site, site
from container_template import EXPECTED, LOOK, MARK
from containers import on_terminal, read_until

CAP_SYS_RESOURCE = 24


def boots(s: Site, node: int) -> None:
    s.becomes("mail", {f"n{node}": "running"})
    state = wait_for(lambda: s.execute("mail", "systemctl", "is-system-running", "--wait").stdout.strip(), "a state")
    if state == b"offline":  # init has not begun yet
        return boots(s, node)
    expect(state == b"running", f"systemd is {state}: {s.sh('mail', 'systemctl --failed')}")


def is_set_up(s: Site) -> None:
    shown = wait_for(lambda: next((vm for vm in s.c.essaim(3, "ct", "show", "mail")["vms"] if "usage" in vm), None),
                     "its usage is shown")
    expect(shown["addresses"] == ["192.0.2.9"] and shown["usage"]["cpu_seconds"] > 0, f"{shown}")
    expect(s.sh("mail", "hostname; cat /etc/machine-id /etc/resolv.conf; ip route show default").split()[:7] ==
           ["mail", shown["uuid"].replace("-", ""), "nameserver", "192.0.2.53", "default", "via", "192.0.2.1"],
           "it has its name, machine ID, name server and route")
    key = s.hosts[1].run("ssh-keyscan", "-T", "50", "-t", "ed25519", "192.0.2.9").split()[2]
    old = subprocess.check_output(["tar", "-xOf", container_template.debian(), "./etc/ssh/ssh_host_ed25519_key.pub"])
    expect(key.encode() not in old, "its sshd answers on the bridge, with a host key of its own")


def grows(s: Site) -> None:
    """Without the capability the kernel refuses, which must be reported."""
    allowed = int(Path("/proc/self/status").read_text().split("CapEff:")[1].split()[0], 16) >> CAP_SYS_RESOURCE & 1
    if not allowed:
        return s.refused("volume", "extend", "vms/mail", "500M", says="cannot grow the file system")
    s.run("volume", "extend", "vms/mail", "500M")
    expect(int(s.sh("mail", "df -m --output=size / | tail -1")) > 420, "the file system has grown")


@case("containers: Debian boots under systemd, and keeps owners, capabilities and ACLs when it moves", lasts=40)
def debian(clusters: list[Any]) -> None:
    template = container_template.debian()
    with site(clusters) as s:
        keys = Path(s.c.folder, "id.pub")
        keys.write_text(KEY)
        s.run("volume", "upload", template, "vms/debian-12.tar.zst", node=1)
        s.create("mail", "vms/debian-12.tar.zst", "--bridge", "br0", "--ssh-key", keys, "--ip", "192.0.2.9/24",
                 "--gateway", "192.0.2.1", "--dns", "192.0.2.53", disk="400M@local")
        s.create("first", s.template("tiny.tar.gz", container_template.busybox()))
        s.start("first")  # It takes the range of IDs that the other host will give to mail.
        s.run("ct", "start", "mail")
        boots(s, 1)
        is_set_up(s)
        s.sh("mail", MARK)
        before, ids = s.sh("mail", LOOK), s.sh("mail", "cat /proc/self/uid_map")
        expect(all(line in before for line in EXPECTED), before)
        client, terminal = on_terminal([*s.command("mail")[:5], "vm", "console", "mail"])
        read_until(terminal, b"mail login:", b"\r")
        s.run("vm", "migrate", "mail", "--to", "n2", "--storage", "vms")
        expect(client.wait(60) == 0, "the console has closed")
        boots(s, 2)
        expect(s.sh("mail", LOOK) == before and s.sh("mail", "cat /proc/self/uid_map") != ids, "nothing has changed")
        grows(s)
        for verb in ("shutdown", "start", "shutdown"):  # The last comes before systemd listens.
            s.run("ct", verb, "mail")
        s.run("ct", "stop", "first")
        s.is_clean()
