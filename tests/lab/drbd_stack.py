"""drbd_stack.py: a classic stack that essaim builds, with real DRBD, kpartx and LVM."""
from case import case
from mirror_site import MOUNT
from site_of import expect, wait_for
from stack_site import ACCEPT_PARTITIONS, StackSite

WEB = "/dev/r0/web"


def failed_build_leaves_nothing(lab):
    lab.fails(lab.create_stack() + " --vg vg0", "already declared as the storage")
    lab.fails(lab.create_stack("4M"), "the filters in lvm.conf must accept /dev/mapper/drbd")
    left = lab.on_both("ls /sys/block /etc/drbd.d; lvs --noheadings -o lv_name")
    expect(not any(word in text for text in left.values() for word in ("drbd1", "dm-", "r0", "essaim")), f"{left}")


def build(lab):
    lab.accept_partitions().essaim(lab.create_stack())
    lab.fails(lab.create_stack(), "already")
    layers = lab.on_both("drbdadm role r0; pvs --noheadings --separator , -o pv_name,vg_free -S vg_name=r0 2>/dev/null")
    expect(all(text.split() == ["Primary/Primary", "/dev/mapper/drbd1000p1,20.00m"] for text in layers.values()),
           f"{layers}")


def volumes(lab):
    lab.essaim("volume create r0/first 4M")
    wait_for(lambda: [s["state"] for s in lab.essaim("storage show r0")["seen"]] == ["fine", "fine"], "both see it")
    lab.essaim("volume extend r0/first +4M", on="b")
    lab.essaim("volume rename r0/first web")
    before = lab.write("a", WEB)
    lab.on_both("modprobe dm-snapshot")
    lab.essaim("volume snapshot r0/web earlier")
    lab.write("a", WEB)
    lab.expect_data({"/dev/r0/earlier": before}, "a")
    lab.essaim("volume remove r0/earlier")
    lab.fails("volume create r0/other 4M --node c", "is not on")


def reboot(lab):
    lab.site["b"].power_off()
    written = lab.write("a", WEB)
    lab.site.boot("b")
    lab.sh("b", f"{ACCEPT_PARTITIONS}; {MOUNT}")
    lab.site.start_daemon("b")
    wait_for(lambda: "drbd1000p1" in lab.sh("b", "ls /dev/mapper"), "b brings the stack up", step=2)
    lab.sh("b", f"lvchange -ay {WEB}")
    lab.expect_data({WEB: written})


def forget(lab):
    lab.essaim("drbd forget r0")
    lab.fails("volume create r0/other 4M", "essaim drbd adopt r0")
    lab.essaim("drbd adopt r0")
    lab.essaim("volume create r0/other 4M")


@case("drbd create builds a classic stack that holds volumes and comes back after a power cut", lasts=240)
def classic_stack(new_site):
    lab = StackSite(new_site)
    for part in (failed_build_leaves_nothing, build, volumes, reboot, forget):
        part(lab)
