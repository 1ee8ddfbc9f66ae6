"""A real cloud-init reads the seed."""
import subprocess
from pathlib import Path
from typing import Any

import cloud_image
from case import case
from cluster import expect, wait_for
from everyday_site import local_file, run, shown, site
from vm_needs import disk, xml_file

TEMPLATE = """<domain type='qemu'><name>debian</name><memory unit='MiB'>512</memory>
<os><type arch='x86_64' machine='pc'>hvm</type><kernel>{image}/vmlinuz</kernel><initrd>{image}/initrd.img</initrd>
<cmdline>root=/dev/vda console=ttyS0 systemd.default_device_timeout_sec=600</cmdline></os><features><acpi/></features>
<devices>{disk}<interface type='bridge'><source bridge='br0'/><model type='virtio'/></interface>
<serial type='file'><source path='{folder}/console.log'/></serial>
<rng model='virtio'><backend model='random'>/dev/urandom</backend></rng></devices></domain>"""
USER_DATA = b"#cloud-config\nssh_genkeytypes: [ed25519]\nwrite_files: [{path: /etc/greeting, content: hello}]\n"


@case("everyday: a clone of a Debian with the cloud kernel takes its name, address and key from the seed", lasts=200,
      long=True)
def logs_in(clusters: list[Any]) -> None:
    image, s = cloud_image.folder(), site(clusters)
    in_host, key = ("nsenter", "-t", str(s.h[1].holder.pid), "-n"), f"{s.c.folder}/id"
    s.add_bridge(1, "br0")
    s.run(1, *in_host, "sh", "-c", "ip address add 192.0.2.1/24 dev br0 && ip link set br0 up")
    s.run(1, "ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-C", 'ssh: "a@b"', "-f", key)
    run(s, "volume", "upload", f"{image}/root.raw", "vms/debian", node=1)
    definition = TEMPLATE.format(image=image, disk=disk(f"{s.h.shared}/debian.raw"), folder=s.c.folder)
    run(s, "vm", "define", xml_file(s.h, definition), "--node", "n1")
    run(s, "vm", "clone", "debian", "web", "--ssh-key", f"{key}.pub", "--ip", "192.0.2.10/32,2001:db8:1::7/128",
        "--gateway", "192.0.2.1,2001:db8:2::1", "--dns", "fe80::1%eth0",
        "--cloud-init", local_file(s, "user-data", USER_DATA))
    run(s, "vm", "start", "web")

    def log_in() -> str:
        return subprocess.run(
            [*in_host, "ssh", "-F", "none", "-i", key, "-o", "BatchMode=yes", "-o", "IdentitiesOnly=yes",
             "-o", "StrictHostKeyChecking=no", "-o", "UserKnownHostsFile=/dev/null", "-o", "ConnectTimeout=30",
             "debian@192.0.2.10",
             "hostname; uname -r; ip route show default; ip -6 route show default; cat /etc/greeting"],
            stdin=subprocess.DEVNULL, capture_output=True, text=True).stdout
    try:
        said = wait_for(log_in, "the key logs in", 480, 3)
    except Exception:
        print(Path(s.c.folder, "web-console.log").read_text(errors="replace")[-6000:])
        raise
    name, release, route, route6, greeting = said.splitlines()
    expect((name, greeting) == ("web", "hello") and "cloud" in release and "via 192.0.2.1 " in route, said)
    expect("via 2001:db8:2::1 " in route6, said)
    expect(shown(s, "web", "addresses")["addresses"] == ["192.0.2.10"], "vm show has its address")
