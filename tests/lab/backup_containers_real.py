"""Backups of running containers: from snapshots on LVM and a thin pool, and with --stop on DRBD."""
from typing import Any

import container_template
import packages
from backup_site_real import BackupSite
from case import case
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True
LVM = "/usr/libexec/essaim/essaim-lvm"
# It never syncs, so only a flushed snapshot has what it wrote last.
WORK = "i=0; while :; do i=$((i+1)); echo $i >>/count; sleep 1; done"
GUESTS = {"on-thin": "wide", "on-lvm": "fast", "on-drbd": "mirror"}


def inside(lab: BackupSite, name: str, script: str) -> str:
    return str(lab.sh("b", f"essaim --timeout 2m ct exec {name} -- sh -ec '{script}' </dev/null"))


def count(lab: BackupSite, name: str) -> int:
    return int(inside(lab, name, "cat /count 2>/dev/null | wc -l"))


def works(lab: BackupSite, name: str, boots: int = 1) -> None:
    before = count(lab, name)
    wait_for(lambda: count(lab, name) > before, f"{name} writes", step=1)
    expect(inside(lab, name, "cat /boots").split() == ["boot"] * boots, f"{name} has booted {boots} times")


def create(lab: BackupSite) -> None:
    lab.b.put("/root/essaim-lxc.deb", packages.built("essaim-lxc"))
    lab.b.sh("DEBIAN_FRONTEND=noninteractive dpkg -i /root/essaim-lxc.deb && systemctl restart essaimd", limit=400)
    lab.b.put("/srv/busybox.tar.gz", container_template.busybox(work=WORK))
    for name, storage in GUESTS.items():
        words = f"ct create {name} --template /srv/busybox.tar.gz --disk 16M@{storage} --memory 32M --node b"
        wait_for(lambda: lab.attempt(f"{words} --dry-run")[0] == 0, "b runs containers", 300, 2)
        lab.run(words)
        lab.run(f"ct start {name}")
        works(lab, name)


def snapshots(lab: BackupSite) -> None:
    for name in ("on-thin", "on-lvm"):
        least = count(lab, name)
        with lab.held(f"{name} --stop") as number:
            most = count(lab, name)
            works(lab, name)
        lab.run(f"op wait {number}", says="is complete")
        lab.is_clean()
        lab.run(f"backup restore {name} --as copy-{name} --storage wide")
        lab.sh("b", f"e2fsck -fn /dev/vg0/copy-{name}")
        saved = lab.sh("b", f"debugfs -R 'cat /count' /dev/vg0/copy-{name} 2>/dev/null").split()
        expect(least <= len(saved) <= most and saved == [str(i + 1) for i in range(len(saved))],
               f"it has the instant between {least} and {most}: {saved}")
    lab.run("ct start copy-on-lvm")
    works(lab, "copy-on-lvm", 2)
    lab.run("ct stop copy-on-lvm")


def crashes(lab: BackupSite) -> None:
    note = "grep -rlx 1 --include=cgroup.freeze /sys/fs/cgroup >/run/frozen"
    lab.wrap(LVM, f'[ "$1" != lvcreate ] || {{ {note}; echo no room >&2; exit 5; }}')
    lab.run("backup run on-thin", says="no room", status=1)
    expect(lab.sh("b", "cat /run/frozen"), "it is frozen for the snapshot")
    lab.wrap(LVM, '[ "$1" != lvcreate ] || ! mkdir /run/once 2>/dev/null || { $real "$@"; kill -9 $PPID; exit; }')
    lab.run("backup run on-thin", says="is complete")
    lab.wrap(LVM, "")
    works(lab, "on-thin")
    for name in ("on-thin", "on-lvm"):
        with lab.held(name) as number:
            if name == "on-thin":
                lab.sh("b", f"kill -9 {lab.processes('backup save')[0]}")
            else:
                lab.run(f"op cancel {number}")
            lab.run(f"op wait {number}", status=1)
        lab.is_clean()
        works(lab, name)


def full_pool(lab: BackupSite) -> None:
    free = "set -- $(dmsetup status vg0-wide-tpool | tr / ' '); echo $(($8 - $7))"
    with lab.held("on-thin") as number:
        lab.sh("b", "lvcreate -q -V 64M -n ballast -T vg0/wide")
        lab.sh("b", f"dd if=/dev/zero of=/dev/vg0/ballast bs=64k count={int(lab.sh('b', free)) - 32} oflag=direct")
        lab.run(f"op wait {number}", says="pool is almost full", status=1)
    works(lab, "on-thin")
    lab.sh("b", "lvremove -qy vg0/ballast")
    lab.is_clean()


def abandoned(lab: BackupSite) -> None:
    """As after a power cut that outlasts the operation: a snapshot and its mark exist, and no backup runs."""
    with lab.held("on-lvm") as number:
        name, = (name for name in lab.logical_volumes() if name.startswith("essaim-backup-"))
        lab.sh("b", "cp /var/lib/essaim-backup/*.snapshot /root")
    lab.run(f"op wait {number}")
    lab.sh("b", f"lvcreate -qs -L 4M -n {name} --addtag {name} vg0/on-lvm; mv /root/*.snapshot /var/lib/essaim-backup")
    wait_for(lambda: not lab.sh("b", "ls /var/lib/essaim-backup"), "the daemon cleans up", step=2)
    lab.is_clean()


def on_drbd(lab: BackupSite) -> None:
    lab.run("backup run on-drbd", says="--stop", status=1)
    inside(lab, "on-drbd", "echo first >/note")
    lab.run("backup run on-drbd --stop", says="running again")
    works(lab, "on-drbd", 2)
    inside(lab, "on-drbd", "echo second >/note")
    lab.run("ct shutdown on-drbd")
    lab.run("backup restore on-drbd --confirm on-drbd")
    lab.run("ct start on-drbd")
    works(lab, "on-drbd", 2)
    expect(inside(lab, "on-drbd", "cat /note") == "first", "it is rolled back")


PARTS = (create, snapshots, crashes, full_pool, abandoned, on_drbd)


@case("backup: running containers on LVM, a thin pool and DRBD, and every ending cleans up", lasts=1200)
def containers(new_site: Any) -> None:
    lab = BackupSite(new_site)
    for part in PARTS:
        print(f"     {part.__name__}", flush=True)
        part(lab)
