"""A machine and a container in VLAN 20, on packaged hosts. a has a plain bridge, and b a filtering one."""
import re
from pathlib import Path
from typing import Any

import packages
from case import case
from container_template import busybox
from containers_real import inside
from drbd_tutorial import await_machines, counter, essaim, form
from site_of import Site, expect, wait_for
from soak_guest import boot_sector
from uefi_tpm import prepare_host

NEEDS_WHOLE_IMAGE = True
ANSWERS = 0x9000  # see arp_guest.s
ADDRESSES = "ip -o address | grep -Ev ': (vnet|veth)' | cut -d/ -f1; cat /sys/class/net/br0/address"


def prepare(host: Any) -> None:
    """The host has addresses of its own with and without the tag. DRBD is on eth0."""
    prepare_host(host)
    host.put("/root/lxc.deb", packages.built("essaim-lxc"))
    host.put("/usr/local/bin/busybox", Path("/bin/busybox").read_bytes())
    host.sh("chmod +x /usr/local/bin/busybox && dpkg -i /root/lxc.deb && modprobe -a softdog loop tun && "
            "vgcreate -q vg0 /dev/vdb && systemctl restart essaimd", limit=300)
    # The hosts have one machine ID, from which udev would give both bridges the same MAC address.
    host.sh(f"""set -e; rm /etc/systemd/network/11-lab.network; networkctl reload; ip address flush eth1
        ip link add br0 address 02:00:00:00:00:0{host.number} up type bridge vlan_filtering {int(host.name == 'b')}
        ip link set eth1 up master br0
        ip link add br0.20 up link br0 type vlan id 20; bridge vlan add dev br0 vid 20 self
        ip address add 10.9.1.{host.number}/24 dev br0; ip address add 10.20.0.{host.number}/24 dev br0.20""", 120)


def gets_answers(host: Any) -> None:
    before = counter(host, "web", ANSWERS)
    wait_for(lambda: counter(host, "web", ANSWERS) > before + 2, f"mail answers web on {host.name}", 200, 2)


def has_link(host: Any, name: str) -> bool:
    return bool(host.try_(f"ip link show {name}")[0] == 0)


def create(site: Site) -> None:
    site["a"].put("/root/web.raw", boot_sector("arp_guest.s"))
    site["b"].put("/root/mail.tar.gz", busybox(work="ifconfig eth0 192.0.2.9 up; exec sleep 100000"))
    for words in ("storage add mirror --type drbd --nodes a,b --on fast", "network add dmz --on br0 --vlan 20",
                  "ct create mail --template /root/mail.tar.gz --disk 32M@mirror --memory 32M --network dmz --node b",
                  "vm create web --image /root/web.raw --disk 1M@mirror --memory 16M --bridge br0 --vlan 20 --node a",
                  "vm set web --card-model rtl8139", "vm start mail"):
        essaim(site, words)
    inside(site, "ip address add 10.20.0.9/24 dev eth0; ping -c1 -W30 10.20.0.1")  # a's address needs the tag.


def start_and_plug(site: Site) -> None:
    essaim(site, "vm start web")
    gets_answers(site["a"])
    essaim(site, "vm attach web --bridge br0 --vlan 30 --model virtio")
    essaim(site, "vm attach mail --bridge br0 --vlan 40")
    expect(has_link(site["a"], "v30--br0") and has_link(site["b"], "v40--br0"), "a hot-plug builds its network")


def migrate(site: Site) -> None:
    wait_for(lambda: "error" not in str(site.essaim("c", "vm migrate web --to b --dry-run", limit=300, check=False)),
             "web can migrate", limit=300, step=5)
    expect(not has_link(site["b"], "v30--br0"), "a dry run builds nothing")
    essaim(site, "vm migrate web --to b")
    gets_answers(site["b"])
    essaim(site, "vm migrate mail --to a")
    gets_answers(site["b"])


def found(host: Any, code: str) -> bool:
    return code in host.try_("essaim doctor --json")[1]


def recreate_uplink(site: Site) -> None:
    site["b"].sh("ip link delete br0")
    wait_for(lambda: found(site["b"], "VLAN_CUT"), "the doctor reports the cut", 200, 3)
    site["b"].sh("ip link add br0 up type bridge vlan_filtering 1; ip link set eth1 master br0")
    gets_answers(site["b"])
    wait_for(lambda: not found(site["b"], "VLAN_CUT"), "the finding ends", 200, 3)


def fail_over(site: Site) -> None:
    a = site["a"]
    a.sh("ip link delete v30--br0 && ip link delete t30--br0")
    essaim(site, "vm set web --ha restart")
    await_machines(site, ["web"], protected=True)
    a.sh("ip link set br0 down")
    await_machines(site, ["web"], protected=False)
    a.sh("ip link set br0 up")
    await_machines(site, ["web"], protected=True)
    site["b"].power_off()
    await_machines(site, ["web"], state="running", node="a")
    gets_answers(a)


def start_ping(host: Any, address: str) -> None:
    host.sh(f"systemd-run -u ping-{address} -p StandardOutput=file:/run/{address} -p KillSignal=INT "
            f"busybox ping -i 0.2 {address}")


def lost_nothing(host: Any, address: str) -> None:
    said = host.sh(f"systemctl stop ping-{address}; cat /run/{address}")
    answered = sorted(map(int, re.findall(r"seq=(\d+)", said)))
    sent = int(re.findall(r"(\d+) packets transmitted", said)[0])
    expect(answered and answered == list(range(len(answered))) and sent - len(answered) < 5,  # the last are under way
           f"{address} has answered each ping once: {said[-200:]}")


@case("vlan guests: tagged traffic across hot-plugs, migrations and a fail-over, and the hosts lose no packet",
      lasts=800)
def guests(new_site: Any) -> None:
    site = new_site(count=3, whole="ab")
    a, b = site["a"], site["b"]
    for host, other in ((a, b), (b, a)):
        host.cable_to = other.number
        host.words += " apparmor=1"
    site.boot()
    site.at_once(prepare, "ab")
    a.sh("busybox ping -c1 -W30 10.9.1.2")
    form(site)
    before = a.sh(ADDRESSES), b.sh(ADDRESSES)
    start_ping(a, "10.9.1.2")
    create(site)
    start_ping(a, "10.20.0.2")  # b's card has the VLAN only now.
    for part in (start_and_plug, migrate):
        print(f"     {part.__name__}", flush=True)
        part(site)
    for address in ("10.9.1.2", "10.20.0.2"):
        lost_nothing(a, address)
    after = a.sh(ADDRESSES), b.sh(ADDRESSES)
    expect(after == before, f"the hosts keep their addresses: {before}, {after}")
    recreate_uplink(site)
    fail_over(site)
