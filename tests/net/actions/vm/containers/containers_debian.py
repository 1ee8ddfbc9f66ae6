"""A container with Debian 12 and systemd."""
import subprocess
import tarfile
from pathlib import Path
from typing import Any

import container_template
from case import case
from cluster import Failure, expect, wait_for
from container_site import KEY, Site, site
from container_template import EXPECTED, LOOK, MARK
from containers import on_terminal, read_until

CAP_SYS_RESOURCE = 24


def boots(s: Site, node: int, name: str = "mail") -> None:
    s.becomes(name, {f"n{node}": "running"})
    state = wait_for(lambda: s.execute(name, "systemctl", "is-system-running", "--wait").stdout.strip(), "a state")
    if state == b"offline":  # init has not begun yet
        return boots(s, node, name)
    if state != b"running":
        raise Failure(f"systemd is {state}: {s.sh(name, 'systemctl --failed; journalctl -n 30')}")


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


def dhcp_template(s: Site) -> Path:
    """Debian's ifupdown takes BusyBox's DHCP client if it finds no other."""
    path, script = s.shared / "debian.tar", Path(s.c.folder, "script")
    subprocess.run(["zstd", "-qd", container_template.debian(), "-o", path], check=True)
    script.write_text('#!/bin/sh\n[ "$1" != bound ] || ip address add "$ip/24" dev "$interface"\n')
    script.chmod(0o755)
    with tarfile.open(path, "a") as tar:
        tar.add("/bin/busybox", "usr/sbin/udhcpc")
        tar.add(script, "etc/udhcpc/default.script")
    return path


def address_of(s: Site, name: str, node: int = 1) -> str:
    s.run("ct", "start", name)
    boots(s, node, name)
    return str(wait_for(lambda: s.c.essaim(3, "ct", "show", name)["vms"][0].get("addresses"), "it has an address")[0])


@case("containers: Debian and its clone get addresses by DHCP, with ifupdown or networkd", lasts=60, long=True)
def dhcp(clusters: list[Any]) -> None:
    with site(clusters) as s:
        host, config = s.hosts[1], Path(s.c.folder, "udhcpd.conf")
        config.write_text(f"interface br0\nstart 192.0.2.100\nend 192.0.2.199\noption subnet 255.255.255.0\n"
                          f"lease_file {s.c.folder}/leases\npidfile {s.c.folder}/udhcpd.pid\n")
        server = subprocess.Popen([*host.within(), "busybox", "udhcpd", "-f", "-a", "100", config],
                                  stderr=subprocess.DEVNULL)
        template = dhcp_template(s)
        s.create("old", str(template), "--bridge", "br0", disk="400M@vms")
        subprocess.run(["tar", "--delete", "-f", template, "--wildcards", "./usr/sbin/ifup", "*/networking.service"],
                       check=True)
        s.create("new", str(template), "--bridge", "br0", disk="400M@vms")
        addresses = {address_of(s, name) for name in ("old", "new")}
        expect(s.sh("new", "systemctl is-active systemd-networkd") == "active", "it has systemd-networkd")
        s.run("ct", "shutdown", "new")
        s.run("ct", "clone", "new", "twin")
        addresses.add(address_of(s, "twin"))
        expect(len(addresses) == 3 and all(one.startswith("192.0.2.1") for one in addresses), f"{addresses}")
        s.run("ct", "clone", "new", "fixed", "--ip", "192.0.2.9/24")
        expect(address_of(s, "fixed") == "192.0.2.9", "a clone takes a static address")
        server.terminate()
        server.wait()
