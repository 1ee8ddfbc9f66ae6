"""copy_real.py: copies between thick and thin logical volumes and files, on disks that hold old data."""
from case import case
from site_of import expect, wait_for

PREPARE = """set -e
modprobe -a dm_thin_pool dm_snapshot; mkdir -p /srv/files; mount -t tmpfs -o size=16m tmpfs /srv/files
yes old data | head -c 1048576 >/run/old
for i in $(seq 48); do cat /run/old; done | dd of=/dev/vda bs=1M conv=fsync
pvcreate -q /dev/vda; vgcreate -q vg0 /dev/vda
lvcreate -q -y --type thin-pool -L 12M -Zn --poolmetadataspare n -n pool vg0
"""
FILL = """set -e
dd if=/dev/urandom of=/srv/files/web.raw bs=4k count=200 seek=3 conv=notrunc
dd if=/dev/urandom of=/srv/files/web.raw bs=512 count=1 seek=10240 conv=notrunc
cat /srv/files/web.raw /dev/zero | head -c 8388608 | md5sum >/run/sum
"""


def volumes(machine):
    return set(machine.sh("lvs --noheadings -o lv_name vg0 2>/dev/null").split())


@case("volume copy between files, thin and thick LVM: no old data shows, and a crash is survived", lasts=150)
def between_kinds(new_site):
    site = new_site(count=2, disk_mib=64).boot()
    a, b = site["a"], site["b"]
    site.both(PREPARE, limit=240)
    site.form()
    wait_for(lambda: site.status("a").get("level", 0) >= 5, "the level is 5")

    def essaim(words):
        return site.essaim("a", f"--timeout 2m {words}", limit=300)

    def expect_data(machine, path):
        expect(machine.sh(f"md5sum <{path}") == a.sh("cat /run/sum"), f"{path} on {machine.name} differs")

    essaim("storage add files --type dir --path /srv/files")
    essaim("storage add thick --type lvm --vg vg0")
    essaim("storage add thin --type lvm-thin --vg vg0 --pool pool")
    essaim(f"volume create files/web {10241 * 512}B --node a --sparse")
    a.sh(FILL)
    wait_for(lambda: all(seen["state"] == "fine" for storage in essaim("storage list")["declared"]
                         for seen in storage["seen"]), "the storages are seen", step=1)
    said = str(essaim("volume migrate files/web --to b --storage thin"))
    expect_data(b, "/dev/vg0/web")
    expect("lvchange --zero y /dev/vg0/pool" in said, f"it warns of a pool without zeroing: {said}")
    b.sh("lvchange --test --zero y /dev/vg0/pool")
    used = float(b.sh("lvs --noheadings -o data_percent vg0/web 2>/dev/null"))
    expect(used < 15, f"the thin volume is {used} % full")
    essaim("volume migrate thin/web --to a --storage thick")
    expect_data(a, "/dev/vg0/web")
    essaim("volume copy thick/web files/back")
    expect_data(a, "/srv/files/back.raw")
    site.refused("a", "volume copy thick/web pool --to b", "exists")
    expect(len(volumes(b)) == 2 and "web" not in volumes(b), f"the source is kept: {volumes(b)}")
    essaim("volume confirm thick/web")
    expect(volumes(b) == {"pool"}, f"the source is deleted: {volumes(b)}")

    def begin():
        number = essaim("volume copy thick/web --to b --limit-rate 64K --detach")["operation"]
        wait_for(lambda: b.try_("ps | grep -q '[c]opy pull'")[0] == 0, "the copy runs")
        return number

    def ends(number, state):
        wait_for(lambda: site.essaim("a", f"op show {number}", check=False).get("state") == state, state, 300, 2)

    number = begin()
    essaim(f"op cancel {number}")
    ends(number, "undone")
    expect(volumes(b) == {"pool"}, f"the target is removed: {volumes(b)}")
    number = begin()
    b.sh("kill -KILL $(pidof essaimd)")
    wait_for(lambda: b.try_("lvchange -an vg0/web")[0] == 0, "the target is inactive, as after a reboot")
    site.start_daemon("b")
    ends(number, "done")
    expect_data(b, "/dev/vg0/web")

    migrate = "volume migrate thick/web --node a --to b --storage files"
    essaim("volume snapshot thick/web monday --room 4M --node a")
    site.follow("a", f"--timeout 2m {migrate}", "has snapshots")
    essaim("volume remove thick/monday")
    essaim(migrate)
    expect_data(b, "/srv/files/web.raw")


@case("volume copy stops before it fills a thin pool", lasts=90)
def pool_keeps_space(new_site):
    site = new_site(count=1, disk_mib=256).boot()
    a = site["a"]
    a.sh("set -e; modprobe dm_thin_pool; mkdir -p /srv/files; mount -t tmpfs -o size=48m tmpfs /srv/files; "
         "pvcreate -q /dev/vda; vgcreate -q vg0 /dev/vda; "
         "lvcreate -q -y --type thin-pool -L 200M -c 8M -Zn --poolmetadataspare n -n pool vg0; "
         "lvcreate -q -y -V 200M -n other vg0/pool", limit=240)
    site.form()
    wait_for(lambda: site.status("a").get("level", 0) >= 6, "the level is 6")
    for words in ("storage add files --type dir --path /srv/files",
                  "storage add thin --type lvm-thin --vg vg0 --pool pool",
                  "volume create files/web 32M --node a --sparse"):
        site.essaim("a", f"--timeout 2m {words}", limit=300)
    a.sh("cat >/run/mib; set -- /run/mib; for i in 1 2 3 4 5; do set -- $@ $@; done; cat $@ 1<>/srv/files/web.raw",
         limit=180, data=b"data" * (1 << 18))
    copy = "volume copy files/web thin/web"

    def other_guest_writes(first_mib, mib):
        """One sector allocates a whole chunk of 8 MiB."""
        a.sh(f"for mib in $(seq {first_mib} 8 {first_mib + mib - 1}); do "
             "dd if=/dev/zero of=/dev/vg0/other seek=$((mib * 2048)) count=1 conv=fsync || exit; done", limit=240)

    def fits():
        return "error" not in site.essaim("a", f"{copy} --dry-run", check=False)

    other_guest_writes(0, 152)
    wait_for(fits, "the copy fits", step=1)
    number = site.essaim("a", f"{copy} --limit-rate 1M --detach")["operation"]
    wait_for(lambda: a.try_("ps | grep -q '[c]opy send'")[0] == 0, "the copy runs")
    a.sh("kill -STOP $(pidof essaim-copy)")
    other_guest_writes(152, 16)
    a.sh("kill -CONT $(pidof essaim-copy)")
    wait_for(lambda: site.essaim("a", f"op show {number}", check=False).get("state") == "undone", "undone", 300, 2)
    said = site.essaim("a", f"op show {number}")["text"]
    expect("the copy was stopped" in said and volumes(a) == {"pool", "other"}, f"it is removed: {said}")
    expect("out-of-data-space" not in a.sh("dmesg"), "the pool was never full")
