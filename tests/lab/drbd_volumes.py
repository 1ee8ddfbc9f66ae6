"""drbd_volumes.py: volumes on a storage of type drbd, with real DRBD and LVM.

The commands come from docs/drbd.md. Each GiB there is 200 KiB here, because the machines are emulated.
"""
import json
import os
import re

from case import case
from mirror_site import NETWORK, MirrorSite
from site_of import LOG, expect, wait_for
from stack_site import ACCEPT_PARTITIONS

TUTORIAL = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "docs", "drbd.md")
GIB = 200 << 10
DEVICE = "/dev/essaim/mirror/data"


def documented(beginning):
    """The tutorial's first command that begins so, adapted to the lab."""
    with open(TUTORIAL) as page:
        line = next(line for line in page if line.startswith(f"    essaim {beginning}"))
    words = line.partition("#")[0].strip().removeprefix("essaim ").replace("10.0.1.0/24", NETWORK)
    return re.sub(r"(\d+)G\b", lambda size: f"{int(size[1]) * GIB}B", words)


def shown(lab, volume="mirror/data", on="a"):
    return lab.essaim(f"drbd show {volume}", on)["resources"][0]


def backing(lab, name, resource):
    return lab.sh(name, f"drbdadm sh-ll-dev {resource}")


def stored(lab, name, resource, size=20 * GIB):
    """A hash of what that host's own disk holds."""
    return lab.sh(name, f"dd if={backing(lab, name, resource)} bs={size} count=1 iflag=direct 2>/dev/null | md5sum")


def traces(lab):
    """Everything of DRBD that is on the hosts."""
    return lab.site.at_once(lambda machine: lab.sh(
        machine.name, "ls -A /etc/drbd.d /dev/essaim/* /sys/block 2>&1 | grep -E '^(drbd|\\.?essaim|data|archive)'; "
        "lvs --noheadings -o name 2>&1 | grep -o 'essaim.*'; true").split(), "ab")


def create_data(lab):
    lab.essaim(documented("volume create mirror/data"))
    resource = lab.resource("mirror/data")
    expect(stored(lab, "a", resource) == stored(lab, "b", resource), "the first sync makes the copies equal")
    expect(lab.as_primary("a", resource, f"blockdev --getsize64 {DEVICE}") == str(20 * GIB), "the size is exact")
    lab.as_primary("a", resource, f"dd if=/dev/urandom of={DEVICE} bs={GIB} count=5 oflag=direct")
    return resource


# ---- creating, renaming and removing ----

def failures_leave_nothing(lab):
    create = "volume create mirror/data 4M"
    lab.sh("b", "mv /usr/sbin/drbdadm /usr/sbin/drbdadm.away")
    lab.site.refused("a", create, "on b, the DRBD tools are not installed")
    lab.sh("b", "mv /usr/sbin/drbdadm.away /usr/sbin/drbdadm; rmmod drbd")
    lab.site.refused("a", create, "on b, the DRBD kernel module is not loaded")
    lab.sh("b", "modprobe drbd")
    lab.sh("a", "lvcreate -q -an -Zn -l 100%FREE -n filler vg0")
    lab.site.refused("a", create, "on a, not enough space")
    lab.sh("a", "lvremove -q -y vg0/filler")
    lab.site.refused("a", f"{create} --node c", "is not on 'c'")
    lab.site.refused("a", "storage add three --type drbd --nodes a,b,c --on fast", "exactly two nodes")
    expect(traces(lab) == {"a": [], "b": []} and not lab.essaim("drbd")["resources"], f"left: {traces(lab)}")


def secret_is_hidden(lab, resource):
    path = f"/etc/drbd.d/{resource}.res"
    secret = re.search(r'shared-secret "(\w{48})"', lab.sh("a", f"cat {path}"))[1]
    expect(lab.sh("a", f"stat -c %a {path}") == "600", "only root reads the resource file")
    number = lab.essaim("volume show mirror/data")["operation"]
    views = [lab.essaim(words) for words in ("drbd", "volume", "storage", "audit", f"op show {number}")]
    expect(secret not in json.dumps([views, lab.site.both(f"cat {LOG}")]), "no view or log has the secret")


def copies_in_and_out(lab, resource):
    lab.essaim("volume copy mirror/data fast/out --to c")
    lab.essaim("volume copy fast/out mirror/back --to b")
    back = lab.resource("mirror/back")
    expect(stored(lab, "a", back) == stored(lab, "a", resource), "a copy off DRBD and back onto it is equal")
    roles = {lab.state(name, one)["role"] for name in "ab" for one in (resource, back)}
    expect(roles == {"Secondary"}, "copying leaves no Primary")
    lab.essaim("volume remove mirror/back")


def rename_and_remove(lab, resource):
    lab.sh("b", f"drbdadm primary {resource}; dmsetup create user --table '0 8 linear {DEVICE} 0'")
    lab.site.refused("a", "volume remove mirror/data", "on b, it is in use")
    lab.sh("b", "dmsetup remove user")
    lab.essaim(documented("volume rename"))
    expect(all(lab.sh(name, "ls /dev/essaim/mirror") == "archive" for name in "ab"), "both links have the new name")
    lab.essaim(documented("volume remove"))
    expect(traces(lab) == {"a": [], "b": []}, f"left: {traces(lab)}")


def thin_pools(lab):
    lab.site.at_once(lambda m: lab.sh(m.name, "modprobe dm-thin-pool; lvcreate -q -L 32M -T vg0/pool"), "ab")
    lab.essaim("storage add thin --type lvm-thin --vg vg0 --pool pool --nodes a,b")
    lab.essaim(documented("storage add quick"))
    lab.essaim("volume create quick/zeroed 4M")
    expect(lab.state("b", lab.resource("quick/zeroed"))["received"] == "0", "pools that zero need no first sync")
    lab.sh("b", "lvchange -q -Zn vg0/pool")
    lab.essaim("volume create quick/synced 4M")
    minor = lab.resource("quick/synced").removeprefix("essaim-")
    expect("Began resync" in lab.sh("b", f"dmesg | grep drbd{minor}: | tail -n 12"), "any other pool gets one")
    expect(lab.essaim("drbd verify quick")["text"].count("equal") == 2, "both volumes have equal copies")


@case("drbd volumes are created, copied, renamed and removed, and a failure leaves nothing", lasts=200)
def volumes(new_site):
    lab = MirrorSite(new_site)
    lab.essaim(documented("storage add mirror"))
    failures_leave_nothing(lab)
    lab.sh("b", "lvcreate -q -L 8M -n old vg0; dd if=/dev/urandom of=/dev/vg0/old bs=1M count=4 oflag=direct; "
                "lvremove -q -y vg0/old; setsid nc -ll -p 7900 -e true </dev/null >/dev/null 2>&1 &")
    resource = create_data(lab)
    expect(lab.essaim(documented("drbd show"))["resources"][0]["port"] == 7901, "a port in use is passed over")
    secret_is_hidden(lab, resource)
    copies_in_and_out(lab, resource)
    rename_and_remove(lab, resource)
    thin_pools(lab)


# ---- verifying ----

def verify_and_repair(lab, resource):
    expect("mirror/data (no machine): equal" in lab.essaim(documented("drbd verify"))["text"], "equal copies pass")
    good = stored(lab, "a", resource)
    lab.sh("b", f"dd if=/dev/urandom of={backing(lab, 'b', resource)} bs=4096 seek=30 count=2 oflag=direct")
    lab.essaim(documented("job add"))
    lab.essaim("job run scrub", check=False)
    wait_for(lambda: shown(lab)["differing"] == 8192, "the job finds the damage")
    lab.site.refused("c", "drbd verify mirror", "mirror/data (no machine): 8")
    lab.site.refused("a", "drbd verify mirror/data --repair", "--keep NODE")
    expect(stored(lab, "b", resource) != good, "nothing is repaired unasked")
    expect("repaired" in lab.essaim(documented("drbd verify mirror/data --repair"))["text"], "the repair is reported")
    expect(stored(lab, "a", resource) == good == stored(lab, "b", resource), "both copies have the kept data")
    expect(lab.state("a", resource)["role"] == "Secondary", "the role is as before")
    wait_for(lambda: (shown(lab)["verdict"], shown(lab)["outdated"]) == ("fine", []), "the resource is healthy")


@case("drbd verify names the damaged volume of a classic stack", lasts=100)
def verify_classic_stack(new_site):
    lab = MirrorSite(new_site, count=2)
    locate_damage(lab)


def locate_damage(lab):
    lab.site.both(ACCEPT_PARTITIONS)
    lab.essaim(documented("drbd create r0"))
    lab.essaim(documented("volume create r0/web"))
    lab.essaim("volume create r0/db 4M")
    # The partition table and LVM's metadata take 1 MiB each, so db lies between 6 and 10 MiB.
    lab.sh("b", f"dd if=/dev/urandom of={backing(lab, 'b', 'r0')} bs=4096 seek=2048 count=1 oflag=direct")
    lab.site.refused("a", "drbd verify r0", "differ in db")
    lab.essaim("drbd verify r0 --repair --keep a")
    expect("equal" in lab.essaim("drbd verify r0")["text"], "a copy that is Primary is repaired too")


# ---- growing ----

def reboot(lab, name, resource):
    lab.power_on(name)
    lab.settled(resource, name)
    wait_for(lambda: lab.site.whole() and not shown(lab)["outdated"], f"{name} is back", step=1)


def grow_and_cut_power(lab, resource):
    good = stored(lab, "a", resource)
    lab.sh("b", f"drbdadm primary {resource}; dmsetup create user --table '0 8 linear {DEVICE} 0'")
    lab.essaim(documented("volume extend"))
    expect(lab.sh("b", f"blockdev --getsize64 {DEVICE}") == str(50 * GIB), "a volume in use has its new size")
    lab.sh("b", f"dd if=/dev/urandom of={DEVICE} bs={GIB} seek=49 count=1 oflag=direct")
    reboot(lab, "a", resource)
    expect(stored(lab, "a", resource) == good, "the old part is unchanged")
    expect(stored(lab, "a", resource, 50 * GIB) == stored(lab, "b", resource, 50 * GIB), "the new part is equal")
    lab.sh("b", f"dmsetup remove user; drbdadm secondary {resource}")


def cut_power_while_growing(lab, resource):
    """The backing volume has grown, and DRBD's metadata is still at its old end."""
    lab.sh("b", f"lvextend -q -L 16M {backing(lab, 'b', resource)}")
    reboot(lab, "b", resource)
    lab.essaim(f"volume extend mirror/data {(13 << 20) + 512}B")
    expect(lab.as_primary("b", resource, f"blockdev --getsize64 {DEVICE}") == str((13 << 20) + 512), "it is finished")


@case("drbd verify finds corruption and repairs it when told; a grown volume survives power cuts", lasts=200)
def verify_and_grow(new_site):
    lab = MirrorSite(new_site).add_mirror()
    resource = create_data(lab)
    verify_and_repair(lab, resource)
    grow_and_cut_power(lab, resource)
    cut_power_while_growing(lab, resource)


# ---- replacing ----

def replace_disk(lab, resource):
    old = backing(lab, "b", resource)
    lab.sh("b", f"drbdadm detach {resource} && dd if=/dev/zero of={old} bs=1M oflag=direct; true")  # a blank disk
    lab.site.refused("a", "drbd replace mirror --node a --with c", "that would stay")
    lab.essaim(documented("drbd replace mirror --node b --with b"))
    expect(lab.site["b"].try_(f"test -e {old}")[0] != 0, "the old volume is deleted")
    expect(stored(lab, "b", resource) == stored(lab, "a", resource), "the new disk has the data")
    wait_for(lambda: not shown(lab)["outdated"], "the new copy counts as current")


def replace_host(lab, resource):
    lab.sh("a", f"drbdadm primary {resource}; dmsetup create user --table '0 8 linear {DEVICE} 0'")
    lab.site["b"].power_off()
    lab.sh("a", f"dd if=/dev/urandom of={DEVICE} bs={GIB} count=1 oflag=direct")
    good = stored(lab, "a", resource)
    wait_for(lambda: all(lab.site.status(name)["members"]["reachable"] == 2 for name in "ac"), "b is missed")
    second = lab.resource("mirror/second")  # It is idle, so DRBD notices only at its next ping.
    wait_for(lambda: lab.state("a", second).get("connection") != "Connected", "DRBD misses b", step=1)
    wait_for(lambda: "unreachable" in json.dumps(lab.essaim("volume create mirror/x 1M --dry-run", check=False)),
             "no volume is created without the peer")
    lab.essaim(documented("drbd replace mirror --node b --with c"))
    expect(stored(lab, "c", resource) == good, "the new host has every write")
    expect(lab.essaim("storage show mirror")["nodes"] == ["a", "c"], "the storage has the new host")
    wait_for(lambda: [pair["verdict"] for pair in lab.essaim("drbd")["resources"]] == ["fine"] * 2, "b is not listed")
    wait_for(lambda: not shown(lab)["outdated"], "the new copy counts as current")


def move_back(lab, resource):
    lab.power_on("b")
    wait_for(lab.site.whole, "b is back", step=1)
    lab.essaim("drbd verify")
    expect(not lab.state("b", resource), "the old host leaves its stale copy down")
    lab.essaim("drbd replace mirror --node c --with b")
    expect(stored(lab, "b", resource) == stored(lab, "a", resource), "the stale copy is not reused")
    expect("essaim" not in lab.sh("c", "lvs; ls /etc/drbd.d"), "a reachable old host keeps nothing")


@case("drbd replace gives volumes a new disk, then a new host while they are in use", lasts=200)
def replace(new_site):
    lab = MirrorSite(new_site).add_mirror()
    resource = create_data(lab)
    lab.essaim("volume create mirror/second 1M")
    replace_disk(lab, resource)
    replace_host(lab, resource)
    move_back(lab, resource)
