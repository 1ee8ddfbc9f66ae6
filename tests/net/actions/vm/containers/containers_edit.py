"""Changing a container: its network cards, its description, and clones."""
from pathlib import Path
from typing import Any

import daemon
from case import case
from cluster import expect, wait_for
from container_site import KEY, LOCAL, Site, site
from container_template import busybox

CARDS = "cd /sys/class/net; for card in eth*; do echo $card $(cat $card/address $card/mtu $card/carrier); done"
IDENTITY = "hostname; cat /etc/hostname /etc/machine-id /sys/class/net/eth1/address /etc/ssh/ssh_host_ed25519_key.pub"


def hardware(s: Site, name: str) -> Any:
    return wait_for(lambda: s.c.essaim(3, "ct", "show", name)["vms"][0].get("hardware"), "its host answers")


def cards_change(s: Site) -> None:
    s.hosts[1].run("sh", "-ec", "ip link add br1 type bridge; ip link set br1 mtu 9000 up")
    first = hardware(s, "web")["cards"][0]["mac"]
    second = s.run("ct", "attach", "web", "--bridge", "br1").split()[-1]
    expect(s.sh("web", CARDS) == f"eth0 {first} 1500 1\neth1 {second} 9000 1", "it is up, with its bridge's MTU")
    s.sh("web", "ip link set eth0 down; ip link set eth0 name hidden address 02:00:00:00:00:01")
    s.run("ct", "detach", "web", first)
    expect(s.sh("web", "ls /sys/class/net").split() == ["eth1", "lo"], "a renamed card is detached too")
    s.run("ct", "reboot", "web")
    s.has_booted("web", 1, 2)
    expect(s.sh("web", CARDS) == f"eth1 {second} 9000 1", "after a reboot the other card has its name")
    expect(f"{second} eth1, bridge br1" in s.run("ct", "show", "web"), "and is shown")
    for words, says in (("attach web --disk 1M@vms", "only its root volume"), ("detach web root", "its root volume"),
                        ("attach web --bridge br9", "no bridge 'br9'"), (f"detach web {first}", "no network card"),
                        ("attach web --bridge br9 --vlan 5", "no uplink 'br9'"), ("set web --boot disk", "--cpus"),
                        ("set web --iso none", "no CD drives"), ("clone web twin", "it is running")):
        s.refused("ct", *words.split(), says=says)
    expect([path.name for path in s.shared.glob("*.raw")] == ["web.raw"], "the refusals have left no volume")


def is_cloned(s: Site) -> None:
    s.sh("web", "mkdir -p /var/lib/dhcp; : >/var/lib/dhcp/dhclient.eth0.leases; chown 12:34 /boots")
    before = s.sh("web", IDENTITY).splitlines()
    s.run("ct", "set", "web", "--description", "a <shop> & more")
    s.run("ct", "shutdown", "web")
    s.refused("ct", "clone", "web", "twin", "--ip", "192.0.2.9/24", says="ifupdown or systemd-networkd")
    expect(not list(s.shared.glob("*twin*")) and not s.seen("twin"), "a clone that fails leaves nothing")
    s.is_clean()
    keys = Path(s.c.folder, "id.pub")
    keys.write_text(KEY)
    expect("static address" in s.run("ct", "clone", "web", "twin", "--ssh-key", keys, "--storage", "local"), "it warns")
    s.start("twin", boots=3)
    s.start("web", boots=3)
    expect(s.sh("web", IDENTITY).splitlines() == before, "the source is unchanged")
    after = s.sh("twin", IDENTITY).splitlines()
    expect(after[:2] == ["twin", "twin"] and not set(before) & set(after), f"the clone has its own identity: {after}")
    files = s.sh("twin", "cat /etc/hosts /root/.ssh/authorized_keys; ls /var/lib/dhcp; stat -c %u:%g /boots")
    expect(files.split() == ["127.0.0.1", "localhost", "127.0.1.1", "twin", *KEY.split(), "12:34"], files)
    expect(hardware(s, "twin")["description"] == "a <shop> & more", "it has the description")


@case("containers: cards are attached and detached while one runs, and its clone has its own identity", lasts=20)
def cards_and_clone(clusters: list[Any]) -> None:
    with site(clusters) as s:
        s.create("web", s.template("tiny.tar.gz", busybox(("etc/ssh", ""))), "--bridge", "br0")
        s.start("web")
        cards_change(s)
        is_cloned(s)


@case("containers: one returns to its old volume, and is defined anew on a volume that remains", lasts=20)
def reverts(clusters: list[Any]) -> None:
    with site(clusters) as s:
        s.create("web", s.template("tiny.tar.gz", busybox()), disk="32M@local")
        s.start("web")
        for boots, words in enumerate((("--to", "n2"), ("--storage", "vms")), 2):
            s.run("ct", "migrate", "web", *words)
            s.has_booted("web", 2, boots)
        s.run("ct", "stop", "web")
        s.run("ct", "revert", "web", "--confirm", "web")
        s.start("web", node=2, boots=3)
        s.run("ct", "stop", "web")
        s.run("ct", "undefine", "web")
        s.becomes("web", {})
        page = Path(daemon.REPOSITORY, "docs/containers.md").read_text()
        definition = Path(s.c.folder, "mail.xml")
        definition.write_text(page[page.index("<domain"):page.index("</domain>")].replace(
            "/srv/vms/mail.raw", f"{LOCAL}/web.raw") + "</domain>")
        s.run("ct", "define", definition, "--node", "n2")
        s.start("mail", node=2, boots=4)
