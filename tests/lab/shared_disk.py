"""One disk attached to two hosts, as a SAN's is. Each host's kernel has its own mapping of a volume."""
import packages
from case import case
from machines_real import LIBVIRT
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True
MIB = 1 << 20
WEB = "/dev/san/web"
DOMAIN = f"""<domain type='qemu'><name>web</name><memory unit='MiB'>16</memory><vcpu>1</vcpu>
<os><type arch='x86_64' machine='pc'>hvm</type></os><devices><controller type='usb' model='none'/>
<disk type='block' device='disk'><driver name='qemu' type='raw' cache='none'/><source dev='{WEB}'/>
<target dev='vda' bus='virtio'/></disk></devices></domain>
"""


def write(machine, text):
    machine.sh(f"echo {text} | dd of={WEB} bs=512 conv=notrunc,fsync")


def size(machine):
    return int(machine.sh(f"blockdev --getsize64 {WEB}"))


def active_on(site):
    return {machine.name for machine in site if machine.try_(f"test -e {WEB}")[0] == 0}


def wait_until_reported(site, **states):
    def reported(viewer):
        return {row["node"]: "open" if row["open"] else "active" if row["active"] else "inactive"
                for row in site.essaim(viewer, "volume list")["volumes"] if row["name"] == "web"}
    wait_for(lambda: all(reported(viewer) == states for viewer in "ab"), f"the volume is reported as {states}")


def create_volume(site, disk):
    site["a"].sh(f"vgcreate -q san {disk}")
    site["b"].sh("pvscan --cache")
    site.form()
    wait_for(lambda: all(site.status(name).get("level", 0) >= 5 for name in "ab"), "the level is 5")
    site.essaim("a", "storage add san --type lvm --vg san --shared", limit=120)
    site.essaim("a", "volume create san/web 8M", limit=120)
    write(site["a"], "OLD")


@case("shared disk: a volume is extended on every host, and its snapshot is made where it is in use", lasts=70)
def volumes(new_site):
    site = new_site(count=2, shared_disk=True).boot()
    a, b = site["a"], site["b"]
    site.both("modprobe dm_snapshot")
    create_volume(site, "/dev/vda")
    b.sh("vgchange -aay san")
    expect(active_on(site) == {"a"}, "a boot does not activate it")

    b.sh(f"lvchange -ay san/web; sleep 600 <{WEB} & echo $! >/run/user.pid")
    wait_until_reported(site, a="active", b="open")
    site.essaim("a", "volume extend san/web 12M", limit=120)
    expect(size(a) == size(b) == 12 * MIB, f"a has {size(a)} bytes and b {size(b)}")
    site.essaim("a", "volume extend san/web 16M --node a", limit=120)
    expect(size(a) == size(b) == 16 * MIB, "whichever host extends it")

    site.refused("a", "volume snapshot san/web before", "it is also active on 'a'")
    a.sh("lvchange -an san/web")
    wait_until_reported(site, a="inactive", b="open")
    site.refused("a", "volume snapshot san/web before --node a", "it is also active on 'b'")
    site.essaim("a", "volume snapshot san/web before", limit=120)
    write(b, "NEW")
    expect(b.sh("head -c 3 /dev/san/before") == "OLD", "the snapshot keeps the old data")
    a.sh("vgchange -aay san")
    expect(active_on(site) == {"b"}, "a boot does not activate it through its snapshot")

    b.sh("kill $(cat /run/user.pid)")
    for name in ("before", "web"):
        site.essaim("a", f"volume remove san/{name}", limit=120)
    expect(all("san-" not in table for table in site.both("dmsetup ls").values()), "no host keeps a mapping")


def install(machine):
    machine.sh(f"systemctl enable --now {LIBVIRT}", limit=120)
    packages.install(machine)
    machine.sh("systemctl restart essaimd", limit=120)


def capacity(machine):
    return int(machine.sh("virsh -q -c qemu:///system domblkinfo web vda", limit=120).split()[1])


@case("shared disk: a machine's volume is active only where it runs, and grows under it", lasts=250)
def machines(new_site):
    site = new_site(count=2, whole="ab", shared_disk=True).boot()
    a, b = site["a"], site["b"]

    def run(words):
        site.essaim("a", f"{words} --timeout 170s", limit=180)

    site.at_once(install)
    create_volume(site, "/dev/vdb")
    wait_for(lambda: [node["libvirt"] for node in site.essaim("a", "vm list")["nodes"]] == ["seen"] * 2, "libvirt")
    wait_until_reported(site, a="active", b="inactive")
    a.put("/root/web.xml", DOMAIN)
    run("vm define /root/web.xml --node a")
    run("vm start web --on b --dry-run")
    expect(active_on(site) == {"a"}, "a dry run changes nothing")
    run("vm start web --on b")
    expect(active_on(site) == {"b"}, "the volume moves with the machine")
    run("volume extend san/web 13M")
    expect(capacity(b) == size(b) == 16 * MIB, "the running machine has the whole device")

    wait_until_reported(site, a="inactive", b="open")
    run("volume snapshot san/web before")
    run("vm stop web")
    a.sh("lvchange -ay san/web")  # This mapping misses the block that b copies next.
    write(b, "NEW")
    run("vm start web --on a")
    expect(active_on(site) == {"a"} and capacity(a) == 16 * MIB, "it is back, with its new size")
    expect(a.sh(f"head -c 3 {WEB}; head -c 3 /dev/san/before") == "NEWOLD", "the stale mapping was replaced")

    run("vm stop web")
    a.sh("vgchange -an san")
    site.refused("a", "volume rename san/web other", "machine 'web'")
    run("vm start web")
    expect(active_on(site) == {"a"}, "it starts from an inactive volume, as after a boot")
