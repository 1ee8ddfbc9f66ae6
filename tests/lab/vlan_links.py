"""The links that a host builds for a VLAN, in a real kernel. Namespaces stand in for guests, and b for a switch."""
import json
import os
from pathlib import Path
from typing import Any

from case import case
from site_of import expect, wait_for

BUILD = os.path.abspath(os.path.join(os.environ.get("ESSAIM_BUILD", Path(__file__).parents[2] / "build"),
                                     "tests/lab-vlan"))
REAL_IP = 'set -e; ip() { /bin/ip "$@"; }; '  # busybox's shell prefers its own
FULL_SIZE = 4000 - 28  # the MTU, without the headers of IP and ICMP


def sh(host: Any, script: str) -> str:
    return str(host.sh(REAL_IP + script, limit=200))


def addresses(host: Any) -> dict[str, object]:
    """Of each link that has an IP address."""
    return {link["ifname"]: (link["address"], link["mtu"], sorted(each["local"] for each in link["addr_info"]))
            for link in json.loads(sh(host, "ip -j address")) if link["addr_info"]}


def hears_guest(host: Any, bridge: str) -> bool:
    """Does the host get its IPv6 multicast there, as it would a router advertisement?"""
    count = f"grep Ip6InReceives /proc/net/dev_snmp6/{bridge}"
    before, after = sh(host, f"{count}; ip netns exec guest ping6 -c1 -I eth0 ff02::1 >/dev/null; {count}").splitlines()
    return before != after


def pings(host: Any, address: str, prefix: str = "ip netns exec guest") -> None:
    script = f"{REAL_IP}{prefix} ping -c1 -W2 -s{FULL_SIZE} {address}"
    wait_for(lambda: host.try_(script)[0] == 0, f"{address} answers", 30)


def connects(a: Any, bridge: str = "v20--br0") -> None:
    before = addresses(a)
    sh(a, f"{BUILD} {bridge} & one=$!; {BUILD} {bridge} & two=$!; {BUILD} {bridge}; wait $one; wait $two")
    sh(a, f"ip link set card master {bridge}; ip -n guest neigh flush all")
    pings(a, "10.20.0.2")
    expect(addresses(a) == before, f"the host keeps its addresses: {before}, {addresses(a)}")
    expect(not hears_guest(a, bridge), "the host receives nothing from the guests' bridge")
    sh(a, f"PATH=/nowhere {BUILD} {bridge}")  # A complete network needs no command.


def refuses(a: Any, bridge: str, says: str) -> None:
    look = "ip -br link | cut -d' ' -f1; /sbin/bridge vlan"
    before = sh(a, look)
    status, output = a.try_(f"{BUILD} {bridge}")
    expect(status != 0 and says in output and sh(a, look) == before, f"{bridge} is refused for '{says}': {output}")


def remove(a: Any) -> None:
    sh(a, "ip link delete v20--br0; ip link delete t20--br0")


def plain_bridge(a: Any) -> None:
    sh(a, "ip link add br0 up type bridge; ip link set eth1 master br0; ip address add 10.9.1.1/24 dev br0; "
          "ip link add br0.20 up link br0 type vlan id 20; ip address add 10.20.0.1/24 dev br0.20")
    pings(a, "10.20.0.2", "")
    connects(a)
    pings(a, "10.20.0.2", "")
    pings(a, "10.9.1.2", "")
    pings(a, "10.20.0.1")
    sh(a, "ip -n guest link add inner up link eth0 type vlan id 30")
    for card, address in (("eth0", "10.9.1.2"), ("inner", "10.30.0.2")):
        sh(a, f"ip -n guest address add {address}0/24 dev {card}")
    expect(a.try_("/bin/ip netns exec guest ping -c1 -W2 10.9.1.2")[0] != 0, "the untagged network is out of reach")
    expect(a.try_("/bin/ip netns exec guest ping -c1 -W2 10.30.0.2")[0] != 0, "and so is another VLAN")
    sh(a, "ip link delete br0.20")


def filtering_bridge(a: Any) -> None:
    sh(a, "ip link set br0 type bridge vlan_filtering 1")
    connects(a)
    sh(a, f"{BUILD} v1--br0; ip link set card master v1--br0")  # the VLAN that eth1 carries untagged
    pings(a, "10.9.1.2")
    pings(a, "10.9.1.2", "")
    sh(a, "/sbin/bridge vlan add dev eth1 vid 100-200")
    sh(a, f"{BUILD} v150--br0; PATH=/nowhere {BUILD} v150--br0")


def interruptions(a: Any) -> None:
    """Each attempt can run only one command."""
    remove(a)
    for tool in ("/bin/ip", "/sbin/bridge"):
        a.put(f"/tmp/{Path(tool).name}", f'#!/bin/sh\n/bin/mkdir /tmp/used && exec {tool} "$@"\n')
    attempts = sh(a, "chmod +x /tmp/ip /tmp/bridge; /sbin/bridge vlan del dev eth1 vid 20; for i in $(seq 30); do "
                     f"PATH=/tmp {BUILD} v20--br0 2>/dev/null && break; rmdir /tmp/used; done; echo $i")
    expect(5 < int(attempts) < 30, f"it goes on where it was interrupted: {attempts}")
    connects(a)
    sh(a, "/sbin/bridge vlan add dev v20--br0 vid 20 pvid untagged self")
    expect(hears_guest(a, "v20--br0"), "as a member of the VLAN, the host would hear the guest")
    connects(a)
    for damage in ("delete v20--br0", "delete t20--br0", "set u20--br0 nomaster"):
        sh(a, f"ip link {damage}")
        connects(a)


def obstacles(a: Any) -> None:
    sh(a, "ip link add eth1.30 up link eth1 type vlan id 30; ip link add v31--br0 type bridge")
    refuses(a, "v30--br0", "'eth1.30' takes all traffic of VLAN 30")
    refuses(a, "v31--br0", "which essaim did not create")
    refuses(a, "v20--eth1", "is a port of 'br0'")
    refuses(a, "v20--br9", "no uplink 'br9'")
    sh(a, "ip link delete eth1.30")


def empty_bridge(a: Any) -> None:
    look = "cat /sys/class/net/br1/address"
    before = sh(a, f"ip link add br1 up type bridge; {look}")
    expect(sh(a, f"{BUILD} v20--br1; {look}") == before, "a bridge without ports keeps its MAC address")


def bond(a: Any) -> None:
    sh(a, "ip link add bond1 mtu 4000 type bond mode active-backup; ip link set eth1 down nomaster; "
          "ip link set eth1 master bond1; ip link set bond1 up master br0")
    pings(a, "10.9.1.2", "")
    connects(a)
    sh(a, "ip link delete br0; ip address add 10.9.1.1/24 dev bond1")
    connects(a, "v20--bond1")
    pings(a, "10.9.1.2", "")


@case("vlan links: plain and filtering bridges and bonds carry a VLAN, and the host's own traffic")
def links(new_site: Any) -> None:
    site = new_site(count=2, programs=(BUILD,))
    a, b = site
    a.cable_to, b.cable_to = b.number, a.number
    site.boot()
    site.both("modprobe -a bridge veth 8021q bonding; /bin/ip link set eth1 mtu 4000")
    # b answers only on the link that has the address.
    sh(b, "echo 1 >/proc/sys/net/ipv4/conf/all/arp_ignore; for n in 20 30; do "
          "ip link add eth1.$n up link eth1 type vlan id $n; ip address add 10.$n.0.2/24 dev eth1.$n; done")
    sh(a, "ip address flush eth1; ip netns add guest; "
          "ip netns exec guest sysctl -w net.ipv6.conf.default.accept_dad=0; ip -n guest link set lo up; "
          "ip link add card mtu 4000 type veth peer eth0 mtu 4000 netns guest; ip link set card addrgenmode none; "
          "ip link set card up; ip -n guest link set eth0 up; ip -n guest address add 10.20.0.9/24 dev eth0")
    for part in (plain_bridge, filtering_bridge, interruptions, obstacles, empty_bridge, bond):
        print(f"     {part.__name__}", flush=True)
        part(a)
