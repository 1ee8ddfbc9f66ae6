"""split_machines.py: a recovery shuts real guests down and starts them again.

b is a whole Debian with libvirt, udev and the hand's sandbox, and is the side that is overwritten. a is small.
"""
from case import case
from machines_real import prepare, running
from site_of import expect, wait_for
from stack_site import ACCEPT_PARTITIONS, StackSite

NEEDS_WHOLE_IMAGE = True
DISK = "/dev/essaim/mirror/web"
GUEST = bytes.fromhex(
    "31c0 8ec0 fb 52"                       # es = 0; enable interrupts; save the boot drive
    "ba0206 b80001 ef"                      # enable the ACPI power button
    "ba0006 f4 ed f6c401 74f9"              # wait until it is pressed
    "5a bb007c b90200 b600 b80103 cd13"     # copy the boot sector into the second sector
    "ba0406 b80020 ef f4"                   # power off
).ljust(510, b"\0") + b"\x55\xaa" + bytes(512)


class MixedSite(StackSite):
    def __init__(self, new_site):
        self.site = new_site(count=2, whole="b").boot()
        prepare(self.site["b"])
        self.site["b"].put("/root/guest.raw", GUEST)
        self.sh("a", f"{ACCEPT_PARTITIONS}; modprobe drbd; vgcreate -q vg0 /dev/vda")
        self.sh("b", "modprobe drbd; vgcreate -q vg0 /dev/vdb")
        self.site.form()
        self.essaim("storage add fast --type lvm --vg vg0")
        wait_for(lambda: "seen" in [node["libvirt"] for node in self.essaim("vm list")["nodes"]], "libvirt", step=2)


def start_guest(lab, name, storage):
    lab.essaim(f"vm create {name} --memory 16M --disk 4M@{storage} --image /root/guest.raw --node b", "b")
    lab.essaim(f"vm start {name}")


def has_last_write(lab, device):
    return lab.sh("b", f"od -An -tx1 -j1022 -N2 {device}") == "55 aa"


def merge_with_a_guest(lab):
    lab.essaim(lab.create_stack("16M"))
    lab.essaim("volume create r0/other 4M --node a")
    start_guest(lab, "old", "r0")
    lab.essaim("vm create idle --memory 16M --disk 4M@r0 --image /root/guest.raw --node b", "b")
    lab.cut("r0")
    other = lab.write("a", "/dev/r0/other")
    lab.rejoin("r0")
    wait_for(lambda: "has a split brain" in str(lab.essaim("vm start idle --dry-run", check=False)),
             "the kernel has reported the split brain", step=1)
    lab.site.follow("a", "vm start idle", "has a split brain")
    side = next(side for side in lab.essaim("drbd recover r0")["sides"] if side["node"] == "b")
    expect(side["running"] == ["old"] and ["old"] in [volume["machines"] for volume in side["volumes"]], f"{side}")
    lab.fails("drbd recover r0 --merge --keep a", "This shuts down old on b")
    answer = lab.essaim("drbd recover r0 --merge --keep a --confirm r0")
    expect(running(lab.site["b"]) == ["old"], f"the guest runs again: {answer}")
    expect(has_last_write(lab, "/dev/r0/old"), "what it wrote while shutting down was merged")
    lab.expect_data({"/dev/r0/other": other}, "a")
    for words in ("vm stop old", "vm start idle", "vm stop idle"):
        lab.essaim(words)


def keep_the_side_without_the_guest(lab):
    start_guest(lab.add_mirror(), "web", "mirror")
    resource = lab.resource("mirror/web")
    lab.cut(resource)
    wait_for(lambda: lab.state("b", resource)["suspended"] == "no", "b goes on alone", step=2)
    lab.sh("a", f"drbdadm disk-options --fencing=dont-care {resource} && drbdadm primary --force {resource}")
    kept = lab.write("a", DISK)
    lab.rejoin(resource)
    answer = lab.essaim("drbd recover mirror/web --keep a --confirm mirror/web")
    expect(running(lab.site["b"]) == ["web"], f"the guest runs again: {answer}")
    expect(lab.sh("b", f"drbdadm role {resource}") == "Primary/Secondary", "a has given way")
    lab.expect_data({DISK: kept}, "b")
    expect(has_last_write(lab, lab.copy_of("b", "web")), "the guest's last write is in the undo copy")


@case("drbd recover shuts guests down, keeps their last writes and starts them again", lasts=600)
def guests(new_site):
    lab = MixedSite(new_site)
    merge_with_a_guest(lab)
    keep_the_side_without_the_guest(lab)
