"""`volume extend` under machines of a real libvirt and QEMU. They stay paused, so no guest is needed."""
import os
import subprocess

from case import case
from cluster import expect, wait_for
from hosts import Hosts, write
from volume_verbs import essaim

MIB = 1 << 20
DOMAIN = """<domain type='qemu'><name>m</name><memory unit='MiB'>16</memory><os><type arch='x86_64'>hvm</type></os>
<devices><controller type='usb' model='none'/>
<disk type='file'><driver type='raw'/><source file='{0}/plain.raw'/><target dev='vda'/></disk>
<disk type='file'><driver type='qcow2'/><source file='{0}/image.raw'/><target dev='vdb'/></disk>
<disk type='file'><driver type='qcow2'/><source file='{0}/large.raw'/><target dev='vdc'/></disk>
</devices></domain>
"""


def capacity(host, target):
    return int(host.virsh("domblkinfo", "m", target).stdout.split()[1])


@case("volume extend: a machine that runs on another host gets the new size, and no image shrinks", lasts=15)
def running_machine(clusters):
    hosts = Hosts(clusters, 2, 2, emulated=True)
    cluster, host = hosts.c, hosts[2]
    wait_for(lambda: all(node.status()["level"] >= 5 for node in cluster), "the level is 5")
    essaim(cluster, 1, "storage", "add", "vms", "--type", "dir", "--path", hosts.shared, "--shared")
    for name in ("plain", "image", "large"):
        essaim(cluster, 1, "volume", "create", f"vms/{name}", "8M")
    for name, size in (("image", "8M"), ("large", "64M")):
        subprocess.run(["qemu-img", "create", "-q", "-f", "qcow2", f"{hosts.shared}/{name}.raw", size], check=True)
    definition = os.path.join(cluster.folder, "m.xml")
    write(definition, DOMAIN.format(hosts.shared))
    host.virsh("define", definition)
    host.virsh("start", "m", "--paused")
    for viewer in (1, 2):
        hosts.become(viewer, "m", {"n2": "paused"})

    for name, target, size in (("plain", "vda", 16), ("image", "vdb", 16), ("large", "vdc", 64)):
        essaim(cluster, 1, "volume", "extend", f"vms/{name}", "+8M")
        expect(capacity(host, target) == size * MIB, f"{name} has {capacity(host, target)} bytes")
    essaim(cluster, 1, "volume", "extend", "vms/plain", "20M", "--node", "n1")
    expect(capacity(host, "vda") == 20 * MIB, "the machine is told also when another node extends the file")

    essaim(cluster, 1, "vm", "adopt", "m")
    host.virsh("destroy", "m")
    said = essaim(cluster, 1, "volume", "extend", "vms/image", "+8M")
    expect("virsh blockresize m vdb" in said, f"an image that does not grow is mentioned: {said}")
    subprocess.run(["qemu-img", "check", "-q", f"{hosts.shared}/image.raw"], check=True)
