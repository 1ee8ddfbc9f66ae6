"""What a container gets from its host: its addresses, a TLS key, and the return of freed space."""
import os
import subprocess
import ssl
from pathlib import Path
from typing import Any

import container_template
from case import case
from cluster import expect, wait_for
from container_site import Site, site
from containers_debian import boots

MIB = 1 << 20
KEY, CERTIFICATE = "etc/ssl/private/ssl-cert-snakeoil.key", "etc/ssl/certs/ssl-cert-snakeoil.pem"
ADDRESSES = ("--ip", "203.0.113.7/32,2001:db8:1::7/128", "--gateway", "2001:db8:2::1,198.51.100.1",
             "--dns", "fe80::1%eth0,192.0.2.53")


def tls_key(s: Site, name: str) -> str:
    pair = Path(s.c.folder, "pair.pem")
    pair.write_text(s.sh(name, f"cat /{KEY} /{CERTIFICATE}"))
    ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER).load_cert_chain(pair)  # It fails unless the two match.
    expect(f"DNS:{name}" in s.hosts[1].run("openssl", "x509", "-in", str(pair), "-text"), "it has the guest's name")
    return s.sh(name, f"cat /{KEY}")


def freed_bytes(s: Site, name: str) -> int:
    """ext4 discards in the background, and has finished when it is unmounted."""
    s.sh(name, "dd if=/dev/urandom of=/data bs=1M count=12; sync")
    before = os.stat(s.shared / f"{name}.raw").st_blocks
    s.sh(name, "rm /data; sync")
    s.run("ct", "shutdown", name)
    return (before - os.stat(s.shared / f"{name}.raw").st_blocks) * 512


@case("containers: each has a TLS key of its own, and only a sparse volume returns freed space", lasts=20)
def key_and_space(clusters: list[Any]) -> None:
    with site(clusters) as s:
        template = s.template("tiny.tar.gz", container_template.busybox((KEY, b"known"), (CERTIFICATE, b"known")))
        s.create("thick", template)
        subprocess.run(["fallocate", "--dig-holes", s.shared / "thick.raw"], check=True)
        s.start("thick")
        expect("noinit_itable" in s.sh("thick", "grep ' / ' /proc/mounts"), "ext4 zeroes no inode tables")
        freed_bytes(s, "thick")
        expect(os.stat(s.shared / "thick.raw").st_blocks * 512 >= 32 * MIB, "all its space is reserved")
        s.create("web", template, "--sparse", "--description", "a <b> & c", "--tags", "lab", "--order", 3,
                 "--nodes", "n1", "--apart", "fronts", "--ha", "no", "--autostart")
        shown = s.run("ct", "show", "web")
        expect(all(text in shown for text in ("a <b> & c", "lab", "fronts")), f"it has the options of `set`: {shown}")
        s.start("web")
        first = tls_key(s, "web")
        s.sh("web", f"chown 0:107 /{KEY}; chmod 640 /{KEY}")
        expect(freed_bytes(s, "web") > 10 * MIB, "the space returns")
        s.run("ct", "clone", "web", "twin")
        s.start("twin", boots=2)
        expect(tls_key(s, "twin") != first, "the clone has another key")
        expect(s.sh("twin", f"stat -c '%g %a' /{KEY}") == "107 640", "its services can still read it")
        expect("errors=remount-ro" in s.sh("twin", "grep ' / ' /proc/mounts"), "the mount keeps its options")
        s.run("ct", "pause", "twin")
        s.refused("ct", "start", "twin", "--dry-run", says="essaim vm resume twin")
        s.run("ct", "resume", "twin")
        expect(freed_bytes(s, "twin") > 10 * MIB, "and so does that of its clone")


def has_its_network(s: Site, name: str) -> None:
    wanted = ("203.0.113.7/32", "2001:db8:1::7/128", "default via 198.51.100.1", "default via 2001:db8:2::1",
              "nameserver fe80::1%eth0\nnameserver 192.0.2.53")
    s.run("ct", "start", name)
    boots(s, 1, name)

    def is_complete() -> bool:
        found = s.sh(name, "ip address; ip route; ip -6 route; cat /etc/resolv.conf")
        return all(text in found for text in wanted)
    wait_for(is_complete, f"{name} has its addresses and routes", step=0.5)


@case("containers: ifupdown and networkd get both IP versions, with gateways outside the subnets", lasts=30, long=True)
def addresses(clusters: list[Any]) -> None:
    with site(clusters) as s:
        s.create("old", container_template.debian(), "--bridge", "br0", *ADDRESSES, disk="400M@vms")
        has_its_network(s, "old")
        s.sh("old", "systemctl disable networking; rm /usr/sbin/ifup /etc/resolv.conf")
        s.run("ct", "shutdown", "old")
        for option, value in (("--gateway", "192.0.2.1,192.0.2.2"), ("--gateway", "fe80::1"), ("--dns", "fe80::1%br0")):
            s.refused("ct", "clone", "old", "new", "--ip", "192.0.2.9/24", option, value, says=option, code=2)
        s.refused("ct", "clone", "old", "new", "--ip", "192.0.2.9/24,192.0.2.8/24", says="at most one IPv4", code=2)
        s.run("ct", "clone", "old", "new", *ADDRESSES)
        has_its_network(s, "new")
