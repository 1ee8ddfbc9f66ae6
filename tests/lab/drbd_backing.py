"""A volume group on DRBD over a plain disk that lvm.conf does not hide."""
from case import case
from lvm_real import found
from site_of import drbd_resource, expect, wait_for

MANY = 33  # resources; each Secondary hides two devices


def wait_for_verdict(site, verdict):
    def verdicts(viewer):
        return [row["verdict"] for row in site.essaim(viewer, "drbd show r0", check=False).get("resources", [])]
    wait_for(lambda: all(verdicts(viewer) == [verdict] for viewer in "ab"), f"r0 is {verdict}")


def suspended(site):
    site["a"].sh("drbdadm suspend-io r0")
    site.refused("b", "volume create rep/x 4M", "not suspended")
    wait_for_verdict(site, "suspended")
    found(site, "DRBD_SUSPENDED", "error")
    site["a"].sh("drbdadm resume-io r0")
    wait_for_verdict(site, "fine")


def down(site):
    a = site["a"]
    for script in ("drbdadm down r0", "rmmod drbd"):
        wait_for(lambda: a.try_(script)[0] == 0, script)
        expect("rep" in a.sh("pvs"), "LVM by itself sees the group through the backing disk")
        site.refused("b", "volume create rep/x 4M --inactive", "the resource must be up")
        site.refused("b", "volume remove rep/web", "the resource must be up")
    sums = site.both("dd if=/dev/vda bs=1M count=1 iflag=direct 2>/dev/null | md5sum")
    expect(sums["a"] == sums["b"], "nothing was written underneath DRBD")
    a.sh("modprobe drbd && drbdadm up r0")
    wait_for_verdict(site, "fine")
    a.sh("drbdadm primary r0")


def many_secondaries(site):
    """These are made without a configuration file, so only the kernel knows their disks."""
    site["a"].sh(f"""set -e; modprobe loop max_loop={MANY + 1}
        for i in $(seq {MANY}); do
            truncate -s 4M /run/disk$i; losetup /dev/loop$i /run/disk$i
            drbdmeta --force $i v08 /dev/loop$i internal create-md
            drbdsetup new-resource s$i; drbdsetup new-minor s$i $i 0
            drbdsetup attach $i /dev/loop$i /dev/loop$i internal
        done""", limit=300)
    site.essaim("b", "volume create rep/x 4M", limit=120)
    wait_for(lambda: "x" in [row["name"] for row in site.essaim("b", "volume list")["volumes"]], "LVM is still queried")


@case("DRBD that is suspended or down: reported, and LVM never writes underneath it", lasts=100)
def backing_disk(new_site):
    site = new_site(count=2, disk_mib=32).boot()
    for machine in site:
        machine.put("/etc/drbd.d/r0.res", drbd_resource(volume="/dev/vda"))
    site.both("modprobe drbd && drbdadm create-md --force r0 && drbdadm up r0")
    site["a"].sh("drbdadm primary --force r0 && vgcreate -q --devices /dev/drbd0 rep /dev/drbd0")
    site.form()
    wait_for_verdict(site, "fine")
    site.essaim("b", "storage add rep --type lvm --vg rep --nodes a", limit=120)
    site.essaim("b", "volume create rep/web 4M --inactive", limit=120)
    for part in (suspended, down, many_secondaries):
        part(site)
