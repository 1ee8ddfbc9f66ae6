"""volumes_real.py: what of the volumes' verbs needs a real device-mapper: activation, snapshots, thin pools, mounts, crashes."""
from case import case
from site_of import expect, wait_for


def lvs(machine):
    said = machine.sh("lvs --noheadings --units b --nosuffix --separator , -o lv_name,lv_size,origin,pool_lv vg0")
    rows = [line.strip().split(",") for line in said.splitlines() if line.count(",") == 3]  # not its warnings
    return {name: (int(size), origin, pool) for name, size, origin, pool in rows}


@case("volumes on a real device-mapper: active, extended while in use, snapshots, thin; in use is said by what", lasts=80)
def volumes(new_site):
    site = new_site(count=2).boot()
    a = site["a"]
    a.sh("modprobe dm_snapshot; modprobe dm_thin_pool; pvcreate -q /dev/vda && vgcreate -q vg0 /dev/vda")
    pooled = a.try_("lvcreate -q -y --type thin-pool -L 16M -Zn -n pool vg0")[0] == 0
    site.form()
    wait_for(lambda: site.status("b").get("level", 0) >= 3, "the level is 3")
    essaim = lambda words, limit=120: site.essaim("b", words, limit=limit)
    refused = lambda words: str(site.essaim("b", words, limit=120, check=False))
    essaim("storage add fast --type lvm --vg vg0 --nodes a")
    essaim("volume create fast/web 8M")
    expect(a.sh("blockdev --getsize64 /dev/vg0/web").strip() == str(8 << 20), "its device is there")
    a.sh("sleep 300 </dev/vg0/web & echo $! >/run/user.pid")
    for words in ("volume remove fast/web", "volume rename fast/web shop"):
        text = refused(words)
        expect("it is in use" in text, f"{words}: {text}")
    essaim("volume extend fast/web 12M")
    expect(a.sh("blockdev --getsize64 /dev/vg0/web").strip() == str(12 << 20), "it grows while it is used")
    a.sh("kill $(cat /run/user.pid)")
    essaim("volume snapshot fast/web monday --room 4M")
    expect(lvs(a)["monday"][:2] == (4 << 20, "web"), f"the snapshot, with its room: {lvs(a)}")
    text = refused("volume remove fast/web")
    expect("it has snapshots (monday)" in text, text)
    for name in ("monday", "web"):
        essaim(f"volume remove fast/{name}")
    expect("web" not in lvs(a) and "monday" not in lvs(a), "both are gone")
    expect(pooled, "there is a thin pool")
    essaim("storage add thin --type lvm-thin --vg vg0 --pool pool --nodes a")
    essaim("volume create thin/disk 64M")
    essaim("volume snapshot thin/disk before")
    essaim("volume extend thin/disk 80M")
    seen = lvs(a)
    expect(seen["disk"] == (80 << 20, "", "pool") and seen["before"] == (64 << 20, "disk", "pool"), f"{seen}")
    essaim("volume remove thin/disk")
    expect("before" in lvs(a) and "disk" not in lvs(a), "the snapshot stands by itself")


# Stands before LVM and in the hooks: counts them, but for what the observer asks at times of its own, and kills the
# daemon before or after the one that /run/die names.
COUNTS = """#!/bin/sh
case "$0 $1" in *"lvm fullreport" | *"lvm lvmconfig") exec /sbin/lvm "$@" ;; esac
n=$(($(cat /run/count) + 1)); echo $n >/run/count; echo "$(basename "$0") $1" >>/run/steps
[ "$(cat /run/die)" = "before $n" ] && kill -KILL $(pidof essaimd)
case $0 in */lvm) /sbin/lvm "$@" ;; esac; s=$?
[ "$(cat /run/die)" = "after $n" ] && kill -KILL $(pidof essaimd)
exit $s
"""


def create_and_die(site, name, when):
    """What its steps were; afterwards the volume is there once and known, or nothing of it is."""
    a = site["a"]
    a.sh(f"echo 0 >/run/count; echo '{when}' >/run/die; rm -f /run/steps")
    said = site.essaim("b", f"volume create fast/{name} 4M --detach", limit=120)
    number = said["operation"]
    ended = lambda: site.essaim("b", f"op show {number}", check=False).get("state") in ("done", "undone", "failed")
    if when != "never":
        wait_for(lambda: a.try_("pidof essaimd")[0] != 0, f"the daemon is killed {when}")
        site.start_daemon("a")
    wait_for(ended, f"operation {number} ends after the daemon was killed {when}")
    state = site.essaim("b", f"op show {number}")["state"]
    known = [v["name"] for v in site.essaim("b", "volume list --storage fast")["recorded"]]
    there = [one for one in lvs(a) if one == name]
    expect(there == [one for one in known if one == name] == ([name] if state == "done" else []), f"{when}: {state}, {there}, {known}")
    return a.sh("cat /run/steps").splitlines()


@case("volumes on a real device-mapper: a daemon killed before and after each step of making one: there once, or not at all", lasts=150)
def killed_at_each_step(new_site):
    site = new_site(count=2).boot()
    a = site["a"]
    a.sh("pvcreate -q /dev/vda && vgcreate -q vg0 /dev/vda")
    for path in ("/usr/sbin/lvm", "/etc/essaim/hooks/before.d/50-count", "/etc/essaim/hooks/after.d/50-count"):
        a.put(path, COUNTS)
        a.sh(f"chmod 755 {path}; echo 0 >/run/count; echo never >/run/die")
    site.form()
    wait_for(lambda: site.status("b").get("level", 0) >= 3, "the level is 3")
    site.essaim("b", "storage add fast --type lvm --vg vg0 --nodes a", limit=120)
    steps = create_and_die(site, "whole", "never")
    expect(len(steps) >= 3 and "lvm lvcreate" in steps, f"hooks and commands: {steps}")
    for n in range(1, len(steps) + 1):
        for when in ("before", "after"):
            create_and_die(site, f"v{n}{when}", f"{when} {n}")
    cut_off_before_it_is_wiped(site)


# A machine that dies in the middle of lvcreate: the volume is there, and nothing of it was wiped.
UNWIPED = """#!/bin/sh
[ "$1" = lvcreate ] || exec /sbin/lvm "$@"
/sbin/lvm "$@" -Wn -Zn
kill -KILL $(pidof essaimd)
"""


def cut_off_before_it_is_wiped(site):
    a = site["a"]
    a.sh("for n in $(lvs --noheadings -o lv_name vg0); do lvremove -q -y vg0/$n; done")
    a.sh("lvcreate -q -y -L 8M -n old vg0 && mkfs.ext4 -q /dev/vg0/old && lvremove -q -y vg0/old")
    a.put("/usr/sbin/lvm", UNWIPED)
    a.sh("rm -r /etc/essaim/hooks; chmod 755 /usr/sbin/lvm")
    number = site.essaim("b", "volume create fast/new 8M --detach", limit=120)["operation"]
    wait_for(lambda: a.try_("pidof essaimd")[0] != 0, "the daemon dies with it")
    expect("TYPE=\"ext4\"" in a.sh("blkid -p /dev/vg0/new"), "the file system that lay there shows")
    site.start_daemon("a")
    wait_for(lambda: site.essaim("b", f"op show {number}", check=False).get("state") == "done", "it is done")
    expect(a.try_("blkid -p /dev/vg0/new")[0] == 2, "and nothing of it shows any more")
