"""essaim-lvm with real LVM on loop devices. A script stands in for drbdadm; the lab has the real one."""
import hashlib
import json
import os
import subprocess

import daemon
from case import case
from cluster import expect, new
from inventory import Disks

HELPER = os.path.join(os.path.dirname(daemon.HAND), "essaim-lvm")
NOT_RUN = 100
IN_USE = 214  # CAUSE_EXIT(CAUSE_IN_USE)
# A private /dev with only the test's loop devices, each with a link as udev would make it.
SETUP = """set -e
cd "$1"; devices=$2; shift 2
mkdir -p dev; mount -t tmpfs dev dev; mkdir dev/disk; cp -a /dev/null /dev/urandom $devices dev
for device in $devices; do ln -s $device "dev/disk/my.${device##*/}"; done
cp -a links dev; mount --move dev /dev; mount --bind lvm /etc/lvm; mount -t tmpfs run /run
mount -t overlay tools -o lowerdir=tools:/usr/sbin /usr/sbin
exec "$@"
"""


class Host:
    """Three disks, with the volume groups drbd, plain and private."""

    def __init__(self, disks):
        self.disks = disks
        for name in ("tools", "links"):
            os.mkdir(os.path.join(disks.folder, name))
        for name, device in zip(("drbd", "plain", "private"), disks.devices):
            disks.lvm("vgcreate", name, device)
        disks.create("plain", "r1", 1)

    def drbdadm(self, script):
        path = os.path.join(self.disks.folder, "tools", "drbdadm")
        with open(path, "w") as out:
            out.write(f"#!/bin/sh\n{script}\n")
        os.chmod(path, 0o755)

    def configure(self, devices="", more=""):
        with open(os.path.join(self.disks.system, "lvm.conf"), "w") as out:
            out.write(f"devices {{ obtain_device_list_from_udev=0 {devices} }}\nglobal {{ activation=0 }}\n{more}\n")

    def run(self, *words):
        return subprocess.run(["unshare", "-m", "--propagation", "private", "sh", "-c", SETUP, "sh", self.disks.folder,
                               " ".join(self.disks.devices), *words], text=True, capture_output=True, timeout=60)

    def expect_groups(self, wanted):
        done = self.run(HELPER, "vgs", "--reportformat", "json", "-o", "vg_name")
        expect(done.returncode == 0, done.stderr)
        seen = {group["vg_name"] for group in json.loads(done.stdout)["report"][0]["vg"]}
        expect(seen == wanted, f"LVM sees {seen}, not {wanted}")
        return done

    def expect_refusal(self, text, *words):
        done = self.run(HELPER, *words)
        status = IN_USE if "backing disk" in text else NOT_RUN
        expect(done.returncode == status and text in done.stderr, f"{words}: {done}")


def adds_to_the_administrators_filters(host):
    backing, plain, private = (os.path.basename(device) for device in host.disks.devices)
    host.drbdadm(f"seq -f /dev/vg/r%g 1000; echo /dev/disk/my.{backing}; echo /dev/plain/r1")
    host.configure()
    host.expect_groups({"plain", "private"})
    hide, accept = f'["r|{private}$|", "a|.*|"]', '["a|^/dev/disk/|", "r|.*|"]'
    for settings in (f"filter={hide}", f"global_filter={hide}", f"filter={hide} global_filter={accept}",
                     f"filter={accept} global_filter={hide}"):
        host.configure(settings)
        host.expect_groups({"plain"})
    host.configure("use_devicesfile=1")
    for device in (backing, plain):
        expect(host.run("lvm", "lvmdevices", "--adddev", f"/dev/{device}").returncode == 0, "it is in the devices file")
    host.expect_groups({"plain"})


def hides_many_long_names(host):
    """As much text as the links of 256 resources. With both filters set, every link has to be rejected."""
    links = [os.path.join(host.disks.folder, "links", hashlib.sha512(b"%d" % i).hexdigest()) for i in range(512)]
    for link in links:
        os.symlink(host.disks.devices[0], link)
    host.configure('filter=["a|^/dev/|"] global_filter=["a|^/dev/|"]')
    host.expect_groups({"plain", "private"})
    for link in links:
        os.unlink(link)


def protects_backing_volumes(host):
    host.configure()
    host.expect_refusal("backing disk of a DRBD resource", "lvremove", "--yes", "-S", "lv_tags=t", "plain")
    host.expect_refusal("backing disk of a DRBD resource", "lvrename", "plain", "r1", "other")
    host.drbdadm("echo 'r0.res:3: Parse error' >&2; exit 10")
    host.expect_refusal("r0.res:3: Parse error", "vgs")
    host.drbdadm("echo 'no resources defined!' >&2; exit 1")
    host.expect_groups({"drbd", "plain", "private"})


def keeps_warnings_on_stderr(host):
    """report_command_log=1 is the default for JSON from LVM 2.03.26 on."""
    source, _, copy = host.disks.devices
    subprocess.run(["dd", f"if={source}", f"of={copy}", "bs=1M", "count=2", "conv=fsync", "status=none"], check=True)
    host.configure(more="log { report_command_log=1 }")
    warnings = host.expect_groups({"drbd", "plain"}).stderr
    expect("Not using device" in warnings, f"the duplicate is reported: {warnings}")


@case("lvm filter: DRBD's configured disks are hidden and kept, whatever lvm.conf says", lasts=5)
def lvm_filter(clusters):
    disks = Disks(new(clusters, 1), 3)
    try:
        host = Host(disks)
        adds_to_the_administrators_filters(host)
        hides_many_long_names(host)
        protects_backing_volumes(host)
        keeps_warnings_on_stderr(host)
    finally:
        disks.detach()
