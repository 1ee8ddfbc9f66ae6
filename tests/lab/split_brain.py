"""split_brain.py: real split brains, repaired by `drbd recover` and checked by the hashes of the data."""
import time

from case import case
from site_of import drbd_resource, expect, wait_for
from stack_site import StackSite

ONE, TWO, BOTH = (f"/dev/drbdvg/{name}" for name in ("one", "two", "both"))
DISK = "/dev/essaim/mirror/disk"


def configure(lab, policy):
    for name in "ab":
        text = drbd_resource(volume="/dev/vg0/data2").replace("resource r0", "resource data2")
        lab.site[name].put("/etc/drbd.d/data2.res", text.replace("1pri disconnect", f"1pri {policy}"))


def build_by_hand(lab):
    """The Proxmox 1.9 procedure. The fdisk of that time began a partition at sector 63."""
    configure(lab.accept_partitions(), "disconnect")
    lab.on_both("lvcreate -n data2 -L 28M vg0 && drbdadm create-md --force data2 && drbdadm up data2")
    wait_for(lambda: lab.state("a", "data2")["replication"] == "Established", "they connect", step=1)
    lab.sh("a", "drbdadm new-current-uuid --clear-bitmap data2/0 && drbdadm primary data2")  # The disks are blank.
    lab.settled("data2")
    lab.sh("a", "echo 63,,8e | sfdisk --force --no-reread --no-tell-kernel /dev/drbd0")
    lab.on_both("drbdadm primary data2 || drbdadm primary data2; kpartx -a /dev/drbd0")
    lab.sh("a", "set -e; pvcreate /dev/mapper/drbd0p1; vgcreate drbdvg /dev/mapper/drbd0p1; "
                "for name in one two both; do lvcreate -y -n $name -L 4M drbdvg; done; lvextend -L 8M drbdvg/two")
    lab.sh("b", "vgchange -ay drbdvg")
    lab.verdict("data2", "fine")


def detection(lab):
    lab.fails("drbd recover data2", "not in a split brain")
    lab.cut("data2")
    lab.write("a", ONE, blocks=32)
    lab.write("b", TWO, at=1020)  # across its two segments
    lab.link(True)
    wait_for(lambda: "Split-Brain detected" in lab.sh("a", "dmesg") + lab.sh("b", "dmesg"), "DRBD detects it")
    began = time.monotonic()
    for name in "abc":
        wait_for(lambda: "DRBD_SPLIT_BRAIN" in str(lab.essaim("events", name)), f"an event on {name}")
    print(f"     the event reached every node after {time.monotonic() - began:.1f} s", flush=True)
    for name in "abc":
        expect("essaim drbd recover data2" in str(lab.essaim("doctor examine", name, check=False)), f"doctor on {name}")


def preview_and_adopt(lab):
    before = lab.on_both("md5sum /dev/drbd0 /etc/drbd.d/data2.res; drbdadm get-gi data2")
    began = time.monotonic()
    preview = lab.essaim("drbd recover data2", "c")
    print(f"     the preview took {time.monotonic() - began:.1f} s", flush=True)
    sides = {side["node"]: side for side in preview["sides"]}
    changed = {name: {v["name"] for v in side["volumes"] if v["changed"] != "no"} for name, side in sides.items()}
    expect(preview["suggested"] == "a" and "one" in changed["a"] and "two" in changed["b"], f"{preview}")
    expect(sides["a"]["changed_bytes"] == 33 * 4096 and preview["merge"]["possible"], f"{preview}")
    lab.fails("drbd recover data2 --keep a", "essaim drbd adopt data2")
    configure(lab, "discard-secondary")
    lab.fails("drbd adopt data2", "DRBD silently discards changes")
    configure(lab, "disconnect")
    lab.essaim("drbd adopt data2")
    expect(before == lab.on_both("md5sum /dev/drbd0 /etc/drbd.d/data2.res; drbdadm get-gi data2"), "nothing changed")


def refusals(lab):
    before = lab.hash("b", TWO)
    lab.fails("volume create data2/new 4M", "split brain")
    lab.fails("volume copy data2/one fast/half --node a", "split brain")
    lab.fails("drbd recover data2 --keep c", "has no copy")
    lab.fails("drbd recover data2 --keep a --generations 2:4", "have changed since the preview")
    lab.fails("drbd recover data2 --keep a --without-undo", "--confirm data2")
    holder = lab.sh("b", f"setsid sleep 900 <{TWO} >/dev/null 2>&1 & echo $!")
    lab.fails("drbd recover data2 --keep a", f"held open by process {holder} (sleep); the device drbdvg-two")
    side = next(side for side in lab.essaim("drbd recover data2")["sides"] if side["node"] == "b")
    changed = {volume["name"]: volume["changed"] for volume in side["volumes"]}
    expect((changed["two"], changed["both"]) == ("yes", "possibly"), f"`both` only shares blocks with `two`: {changed}")
    lab.sh("b", f"kill {holder}; lvcreate -y -n filler -l 100%FREE vg0")
    lab.fails("drbd recover data2 --keep a", "the undo copy needs 8")
    lab.sh("b", "lvremove -y vg0/filler")
    lab.expect_data({TWO: before}, "b")


def keep_and_undo(lab):
    kept, lost = {device: lab.hash("a", device) for device in (ONE, TWO, BOTH)}, lab.hash("b", TWO)
    expect("essaim drbd undo data2" in str(lab.essaim("drbd recover data2 --keep a", "c")), "it says how to undo")
    lab.expect_data(kept)
    lab.write("b", TWO, blocks=2048, at=0)
    copy = lab.copy_of("b", "two")
    expect(not any("one-undo" in path for path in lab.volumes("b")), "the unchanged volume was not saved")
    volume = copy.replace("/dev/vg0", "fast")
    expect(volume in str(lab.essaim("drbd undo data2")), "it names the volume")
    lab.expect_data({copy: lost}, "b")
    lab.write("b", copy)
    lab.fails("drbd undo data2", "has no undo copy")
    lab.essaim(f"volume remove {volume}")


@case("drbd recover and undo on an adopted stack that was built by the old procedure", lasts=300)
def old_procedure(new_site):
    lab = StackSite(new_site)
    for part in (build_by_hand, detection, preview_and_adopt, refusals, keep_and_undo):
        part(lab)


# ---- merging ----

def disturbed_merge(lab):
    """Only b changes the metadata, so a is the one that is overwritten."""
    lab.cut("data2")
    lab.sh("b", "lvcreate -y -n new -L 4M drbdvg")
    wanted = {ONE: lab.write("a", ONE, blocks=700), TWO: lab.write("b", TWO), BOTH: lab.write("a", BOTH)}
    rescued, new = lab.write("b", BOTH), lab.write("b", "/dev/drbdvg/new")
    lab.rejoin("data2")
    lab.fails("drbd recover data2 --merge", "--pick both=")
    lab.on_both("drbdsetup disk-options 0 --resync-rate=40K")
    number = lab.essaim("drbd recover data2 --merge --pick both=a --detach")["operation"]
    for name in "ba":
        # `ls` would fail if the recovery removed a device while it lists them.
        wait_for(lambda: "undo" in lab.sh(name, "echo /dev/mapper/*"), f"{name} saves its volumes", limit=300)
        lab.kill_daemon(name)
    wait_for(lambda: lab.state("a", "data2")["replication"] == "SyncTarget", "the resync begins", limit=300, step=1)
    lab.cut("data2")
    lab.fails("drbd undo data2", "not finished")
    lab.essaim(f"master transfer {'b' if lab.site.status('c')['master']['name'] == 'c' else 'c'}")
    lab.kill_daemon("c")
    lab.on_both("drbdsetup disk-options 0 --resync-rate=8M")
    lab.link(True)
    lab.essaim(f"op wait {number}")
    lab.expect_data(wanted)
    lab.expect_data({lab.copy_of("b", "both"): rescued, "/dev/drbdvg/new": new}, "b")
    lab.essaim("drbd undo data2 --discard --confirm data2")
    expect(lab.volumes("a") == lab.volumes("b") == ["/dev/vg0/data2"], "the copies are deleted")


def resumed_merge(lab):
    lab.cut("data2")
    wanted = {ONE: lab.write("a", ONE), TWO: lab.write("b", TWO, at=1020)}
    lab.rejoin("data2")
    lab.on_both("drbdsetup pause-sync 0")
    number = lab.essaim("drbd recover data2 --merge --keep a --detach")["operation"]
    wait_for(lambda: lab.state("b", "data2")["disk"] == "Inconsistent", "b is discarded", limit=300, step=1)
    lab.sh("a", "drbdadm primary data2")
    lab.on_both("drbdsetup resume-sync 0 || true")
    lab.fails(f"op wait {number}", "the peer was promoted during the merge")
    lab.fails("drbd recover data2 --keep b", "other options")
    lab.sh("a", "drbdadm secondary data2")
    lab.essaim("drbd recover data2 --merge")
    lab.expect_data(wanted)


def both_change_the_metadata(lab):
    lab.cut("data2")
    lab.on_both("lvcreate -y -n only-$(hostname) -L 4M drbdvg")
    kept, lost = lab.write("a", "/dev/drbdvg/only-a"), lab.write("b", "/dev/drbdvg/only-b")
    lab.rejoin("data2")
    lab.fails("drbd recover data2 --merge", "both sides changed the LVM metadata")
    lab.essaim("drbd recover data2 --keep a")
    lab.sh("b", "lvchange -ay drbdvg/only-a")
    lab.expect_data({"/dev/drbdvg/only-a": kept, lab.copy_of("b", "only-b"): lost}, "b")


@case("drbd recover merges both sides while daemons are killed, the link is cut and the master changes", lasts=480)
def merge(new_site):
    lab = StackSite(new_site)
    build_by_hand(lab)
    lab.essaim("drbd adopt data2")
    for part in (disturbed_merge, resumed_merge, both_change_the_metadata):
        part(lab)


# ---- one resource for each disk ----

def await_standalone(lab, resource):
    wait_for(lambda: all(lab.state(name, resource)["connection"] == "StandAlone" for name in "ab"), "both disconnect")


def force_split(lab, resource, writers):
    """Only an administrator who overrides the fencing can cause this. Returns each side's hash."""
    lab.essaim("drbd disconnect mirror/disk")
    await_standalone(lab, resource)
    lab.on_both(f"drbdadm disk-options --fencing=dont-care {resource}")
    hashes = {}
    for name in "ab":
        write = f"dd if=/dev/urandom of={DISK} bs=4096 count=8 conv=fsync 2>/dev/null" if name in writers else "true"
        hashes[name] = lab.as_primary(name, resource, f"{write}; md5sum {DISK}").split()[0]
    lab.on_both(f"drbdadm disk-options --fencing=resource-and-stonith {resource}")
    return hashes


def expect_disk(lab, resource, wanted):
    for name in "ab":
        found = lab.as_primary(name, resource, f"md5sum {DISK}").split()[0]
        expect(found == wanted, f"{name} has {found} instead of {wanted}")
    policies = lab.on_both(f"drbdsetup show {resource}")
    expect(all("discard-zero-changes" in text for text in policies.values()), "the policies are back")


def keep_the_unchanged_side(lab, resource):
    """DRBD's own policy would synchronize in the other direction."""
    hashes = force_split(lab, resource, "b")
    expect(lab.essaim("drbd recover mirror/disk")["suggested"] == "b", "a has changed nothing")
    lab.fails("drbd recover mirror/disk --merge", "cannot be merged")
    lab.sh("b", "modprobe dm-thin-pool; lvcreate -y -T -Zn -c 4M -L 16M vg0/pool")
    lab.essaim("storage add thin --type lvm-thin --vg vg0 --pool pool --nodes b")
    lab.link(False)
    lab.fails("drbd recover mirror/disk --keep a", "cannot be reached over the replication link")
    expect(not any("undo" in path for path in lab.volumes("b")), "the rollback removed the copy")
    lab.link(True)
    lab.essaim("drbd recover mirror/disk --keep a --undo-on thin")
    expect_disk(lab, resource, hashes["a"])
    expect("restored thin/disk-undo" in str(lab.essaim("drbd undo mirror/disk")), "it is a thin volume")
    lab.expect_data({lab.copy_of("b", "disk"): hashes["b"]}, "b")


def without_undo(lab, resource):
    hashes = force_split(lab, resource, "ab")
    lab.verdict(resource, "split-brain")
    lab.essaim("drbd recover mirror/disk --keep b --without-undo --confirm mirror/disk")
    expect_disk(lab, resource, hashes["b"])
    expect(not any("undo" in path for path in lab.volumes("a")), "no copy was saved")


def successor_inherits_no_copy(lab, resource):
    hashes = force_split(lab, resource, "ab")
    lab.essaim("drbd recover mirror/disk --keep b")
    lab.verdict(resource, "fine")
    lab.essaim("volume remove mirror/disk")
    lab.essaim("volume create mirror/disk 1M")
    expect(lab.resource("mirror/disk") == resource, "the new volume has the old resource's name")
    lab.essaim("drbd undo mirror/disk --discard --confirm mirror/disk")
    lab.expect_data({lab.copy_of("a", "disk"): hashes["a"]}, "a")


def cannot_be_recovered(lab, resource):
    lab.essaim("drbd disconnect mirror/disk")
    await_standalone(lab, resource)
    lab.fails("drbd recover mirror/disk --keep a", "not in a split brain")
    lab.sh("b", f"set -e; drbdadm down {resource}; drbdadm create-md --force {resource}; drbdadm up {resource}; "
                f"drbdadm disk-options --fencing=dont-care {resource}; drbdadm primary --force {resource}")
    lab.fails("drbd recover mirror/disk --keep a", "unrelated data")
    lab.site["b"].power_off()
    wait_for(lambda: lab.site.status("a")["members"]["reachable"] == 2, "b is missed")
    wait_for(lambda: "needs both hosts" in str(lab.essaim("drbd recover mirror/disk --keep a", check=False)), "refused")


@case("drbd recover and undo on the resource of one disk, and what it refuses", lasts=300)
def per_disk(new_site):
    lab = StackSite(new_site).add_mirror()
    lab.essaim("volume create mirror/disk 8M")
    for part in (keep_the_unchanged_side, without_undo, successor_inherits_no_copy, cannot_be_recovered):
        part(lab, lab.resource("mirror/disk"))
