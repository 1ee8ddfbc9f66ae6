"""The commands of docs/tutorial.md on three Debian hosts, then a power cut. The witness also tries docs/dns.md.

The packages are built on this host, with the page's tool. FOR_THE_LAB lists the other changes to the commands.
The lab also differs from real hosts in these ways: ssh has a key file and knows the host keys; QEMU is installed and
libvirt has probed it; recommended packages are absent; S3 is a stand-in; the guest is a small writer without
cloud-init, which everyday_cloud.py of the net suite covers.
"""
import re
import shlex
import subprocess
import textwrap
from pathlib import Path

import object_store
import packages
import tutorial_image
from case import case
from drbd_tutorial import COMPLETED, FOUND, WRITER, await_machines, await_writes, counter
from site_of import expect, wait_for

PAGE = (Path(__file__).resolve().parents[2] / "docs" / "tutorial.md").read_text().replace("\\\n", "")
COMMANDS = re.findall(r"^    ([abc])# (.*)", PAGE, re.M)
BRIDGE = re.search(r"^    auto br0\n(    .*\n)+", PAGE, re.M)[0]
PORT = 9000
OUTSIDE = f"http://10.0.2.2:{PORT}"  # QEMU's user network leads to the loopback of the lab's namespace.
FOR_THE_LAB = {
    r"https://cloud\.debian\.org/\S+": f"{OUTSIDE}/image",
    r"https://s3\.example\.org": OUTSIDE,
    r"\b100G": "200M", r"\b20G": "8M", r"\b2G": "16M",
    "^apt install": "apt install -y",
    "^essaim init": "essaim init --profile default",  # Emulated machines stall.
    "^essaim ": "essaim --timeout 120s ",
}
OTHER_INTERFACES = "auto lo eth2\niface lo inet loopback\niface eth2 inet static\n address 10.0.2.15/24\n"


def address(host):
    return f"192.0.2.{10 + host.number}"


def check_page():
    expect(len(COMMANDS) <= 20 and f"In {len(COMMANDS)} commands" in PAGE, f"the page has {len(COMMANDS)} commands")
    expect(len(re.findall("^    ", PAGE.replace(BRIDGE, ""), re.M)) == len(COMMANDS), "each command has a prompt")
    for _, line in COMMANDS:
        expect(not re.search(r"[;&|`]|\$\(", line), f"this is one command: {line}")


def serve_outside(site):
    raw, qcow2 = Path(site.folder, "guest.raw"), Path(site.folder, "guest.qcow2")
    raw.write_bytes(WRITER)
    subprocess.run(["qemu-img", "convert", "-f", "raw", "-O", "qcow2", raw, qcow2], check=True)
    object_store.serve(PORT, {"/image": qcow2.read_bytes()})


def install_debian(site):
    """What the page's first section asks for."""
    for host in site:
        subprocess.run(["cp", "--sparse=always", f"{tutorial_image.folder()}/root.img", host.disks[0]], check=True)
        host.more_devices += ["-netdev", "user,id=out,ipv6=off", "-device", "virtio-net-pci,netdev=out,romfile="]
    site.boot()
    key = site["a"].sh("ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519 && cat /root/.ssh/id_ed25519.pub")
    for host in site:
        host.try_("systemctl is-system-running --wait", limit=300)
        host.put("/root/.ssh/authorized_keys", key)
        host.put("/etc/network/interfaces", f"{OTHER_INTERFACES}auto eth0\niface eth0 inet static\n"
                                            f" address {address(host)}/24\n gateway 192.0.2.1\n")
        host.sh("ifup -a && test ! -e /dev/watchdog && ! command -v drbdadm", limit=120)
        host_key = host.sh("cat /etc/ssh/ssh_host_ed25519_key.pub")
        site["a"].sh("cat >>/root/.ssh/known_hosts", data=f"{address(host)} {host_key}".encode())
    site.at_once(lambda host: host.sh("vgcreate -q vg0 /dev/vdb", limit=120), "ab")


def reboot(site, host):
    host.sh("test -e /dev/watchdog -a -e /proc/drbd")  # A server that has a bridge already needs no reboot.
    host.sh("systemd-run --on-active=1 --timer-property=AccuracySec=1 reboot")
    wait_for(lambda: not host.is_on(), f"{host.name} shuts down", limit=300)
    site.boot(host.name)
    host.try_("systemctl is-system-running --wait", limit=300)
    host.sh("virsh -c qemu:///system capabilities >/dev/null", limit=300)  # Emulation slows the first probe of QEMU.


def enter(site, name, line):
    host = site[name]
    if line == "essaim/tools/build-packages":
        for package in re.findall("^Package: (.*)", Path(packages.TESTS, "../debian/control").read_text(), re.M):
            host.put(f"/root/essaim/build-packages/{package}_lab.deb", packages.built(package))
    elif line.startswith("editor "):
        bridge = textwrap.dedent(BRIDGE).replace("eno1", "eth0").replace("192.0.2.11", address(host))
        host.put(line.split()[1], OTHER_INTERFACES + bridge)
    elif line == "reboot":
        reboot(site, host)
    else:
        for pattern, replacement in FOR_THE_LAB.items():
            line = re.sub(pattern, replacement, line)
        return host.sh(f"cd /root && HOME=/root DEBIAN_FRONTEND=noninteractive bash -c {shlex.quote(line)}", limit=900,
                       data=b"the secret\n" if line.endswith(" -") else b"")
    return ""


def check_web(site, said):
    url, link = re.search(r"(https://\S+)/#login=(\S+)", said).groups()
    expect(url == "https://192.0.2.11:7843", f"the link leads to a: {url}")
    for name in "ba":
        site["c"].put("/root/web.crt", site[name].sh("openssl x509 -in /var/lib/essaim-web/certificate.pem"))
        curl = f"curl -fsS --compressed --cacert /root/web.crt https://{address(site[name])}:7843"
        expect("<script" in site["c"].sh(curl), f"{name} serves the page")
    expect("admin" in site["c"].sh(f"""{curl}/v1/session -d '{{"link": "{link}"}}'"""), "the link logs in")


def run_job(site, name):
    """Returns the repository's backups."""
    number = site.essaim(name, "job run nightly --timeout 120s", limit=300)["operation"]
    site.essaim(name, f"op wait {number} --timeout 600s", limit=700)
    return site.essaim(name, "backup list --timeout 300s", limit=400)["backups"]


def fail_over(site):
    await_machines(site, ["web"], protected=True, failover_to="b")
    await_writes(site["a"], "web")
    completed = counter(site["a"], "web", COMPLETED)
    site["a"].power_off()
    await_machines(site, ["web"], state="running", node="b")
    await_writes(site["b"], "web")
    expect(counter(site["b"], "web", FOUND) >= completed, "every completed write is on b")


def check_dns_unit(host):
    def await_answer(server):
        wait_for(lambda: host.try_(f"dig +short +tries=1 {server} b.node.essaim.internal") == (0, "192.0.2.12\n"),
                 f"{server} answers", step=2)
    host.put("/root/essaim-dns.deb", packages.built("essaim-dns"))
    host.sh("DEBIAN_FRONTEND=noninteractive apt-get -y install /root/essaim-dns.deb", limit=600)
    await_answer("@127.0.0.1 -p 7853")
    host.put("/etc/default/essaim-dns", f'OPTIONS="--listen {address(host)} --port 53"\n')
    host.sh("systemctl restart essaim-dns")
    await_answer(f"@{address(host)}")
    for signal in ("STOP", "KILL"):
        dnsmasq = host.sh("pidof -s dnsmasq").strip()
        host.sh(f"systemctl kill --kill-who=main -s {signal} essaim-dns")
        wait_for(lambda: host.try_(f"test -e /proc/{dnsmasq}")[0] != 0, f"dnsmasq ends after SIG{signal}", step=1)
        await_answer(f"+tcp @{address(host)}")
    host.sh("systemctl stop essaimd")
    wait_for(lambda: host.try_("pidof dnsmasq")[0] != 0, "dnsmasq ends with the daemon")
    host.sh("systemctl start essaimd")
    await_answer(f"@{address(host)}")
    host.sh("dpkg --purge essaim-dns && ! pidof dnsmasq", limit=300)


@case("the first tutorial: 20 commands give a protected guest, a nightly backup and the web page", lasts=900)
def first_guest(new_site):
    check_page()
    packages.built("essaim")
    site = new_site(count=3, whole="abc")
    serve_outside(site)
    install_debian(site)
    check_web(site, "".join(enter(site, name, line) for name, line in COMMANDS))
    expect(site["c"].try_("dpkg -s essaim-virt")[0] != 0, "the witness has only the daemon")
    first = run_job(site, "a")
    expect(len(first) == 1, f"the job makes a backup: {first}")
    fail_over(site)
    expect(any(row["id"] != first[0]["id"] for row in run_job(site, "b")), "the job also works on b")
    site.essaim("b", "vm stop web --timeout 120s", limit=300)
    check_dns_unit(site["c"])
