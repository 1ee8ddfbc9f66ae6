"""Backups of virtual machines on LVM, thin pools and DRBD, under AppArmor and the packages' sandboxes."""
from pathlib import Path
from typing import Any

import counter
import image
from backup_site_real import BackupSite
from case import case
from everyday_real import PATHS
from site_of import expect

NEEDS_WHOLE_IMAGE = True
PLACES_MIB = (1, 5000, 700001, (1 << 20) - 1)
SSHD = """set -e; useradd -r sshd; useradd -m -p '*' keeper; mkdir -p /run/sshd ~essaim/.ssh ~keeper/.ssh
ssh-keygen -q -t ed25519 -N '' -f /root/host; ssh-keygen -q -t ed25519 -N '' -f ~essaim/.ssh/id_ed25519
cp ~essaim/.ssh/id_ed25519.pub ~keeper/.ssh/authorized_keys; chown -R keeper ~keeper
echo "127.0.0.1 $(cat /root/host.pub)" >~essaim/.ssh/known_hosts; chown -R essaim ~essaim/.ssh; chmod +x /usr/sbin/sshd
/usr/sbin/sshd -f /dev/null -h /root/host -o ListenAddress=127.0.0.1 -o 'Subsystem sftp internal-sftp'"""


def all_storages(lab: BackupSite) -> None:
    lab.b.put("/root/guest", counter.image(4)[:1024])
    lab.run("vm create web --memory 16M --node b --image /root/guest --disk 4M@mirror --disk 4M@thin --disk 4M@fast")
    for path in lab.disks("web")[1:]:
        lab.sh("b", f"blkdiscard -fz {path}; dd if=/dev/urandom of={path} bs=4k count=100 seek=300 conv=fsync")
    wanted = [lab.checksum(volume) for volume in ("thin/web-disk2", "fast/web-disk3")]
    shown = lab.run("vm show web")
    expect("thin/web-disk2" in shown and "fast/web-disk3" in shown, f"storages of one group are told apart: {shown}")
    lab.run("vm start web")
    lab.counts(PATHS["mirror"].format("web"))
    lab.run("backup run web --label running")
    lab.counts(PATHS["mirror"].format("web"))
    lab.run("vm stop web")
    lab.run("backup run web")
    stopped = lab.checksum("mirror/web")

    lab.run("backup restore web --label running --as old --storage thin")
    expect([lab.checksum(f"thin/old-disk{number}") for number in (2, 3)] == wanted, "no old data shows in the holes")
    lab.run("backup restore web --label running --confirm web")
    lab.run("vm attach old --volume mirror/web", says="will expire", status=1)
    lab.run("vm revert web --confirm web")
    expect(lab.disks("web")[0] == PATHS["mirror"].format("web") and lab.checksum("mirror/web") == stopped,
           "the old DRBD volume was kept")
    newer, = {kept["operation"] for kept in lab.essaim("volume kept", "b")["kept"]}
    lab.run(f"volume confirm {newer}")
    lab.run("backup restore web --confirm web")
    lab.run("vm confirm web")
    names = [one["name"] for one in lab.essaim("volume list", "b")["recorded"] if one["name"].startswith("web")]
    expect(len(names) == 3 and all("restored" in name for name in names), f"all old disks are deleted: {names}")
    restored = ("mirror/web-restored", "thin/web-disk2-restored", "fast/web-disk3-restored")
    expect([lab.checksum(volume) for volume in restored] == [stopped, *wanted], "each disk is back on its own storage")


def samples(lab: BackupSite, volume: str) -> str:
    return str(lab.sh("b", f"for at in {' '.join(map(str, PLACES_MIB))}; do"
                           f" dd if=/dev/vg0/{volume} bs=1M skip=$at count=1 status=none; done | sha256sum"))


def thin_terabyte(lab: BackupSite) -> None:
    lab.run("vm create huge --memory 16M --node b --disk 1T@wide")
    lab.b.put("/root/guest", counter.image(4)[:1024])
    lab.sh("b", f"dd if=/root/guest of=/dev/vg0/huge; for at in {' '.join(map(str, PLACES_MIB))}; do"
                " dd if=/dev/urandom of=/dev/vg0/huge bs=1M seek=$at count=1 conv=fsync; done")
    for name in ("cold", "warm"):
        if name == "warm":
            lab.run("vm start huge")
            lab.counts("/dev/vg0/huge")
        before = lab.mib_read("huge")
        said = lab.run(f"backup run huge --label {name}")
        expect(lab.mib_read("huge") - before < 32 and "read whole" not in said, f"only the data is read: {said}")
        lab.run(f"backup restore huge --label {name} --as {name}")
        expect(lab.mib_read(name) < 32, "a restore does not read the holes either")
        expect(samples(lab, name) == samples(lab, "huge"), f"{name} has the data")
        lab.is_clean()
    lab.counts("/dev/vg0/huge")
    lab.run("vm stop huge")


def unknown_maps(lab: BackupSite) -> None:
    lab.run("vm create small --memory 16M --node b --disk 8M@wide")
    lab.b.put("/root/guest", counter.image(1)[:1024])  # Without a system, the firmware would never rest.
    lab.sh("b", "dd if=/root/guest of=/dev/vg0/small;"
                " dd if=/dev/urandom of=/dev/vg0/small bs=1M seek=3 count=2 conv=fsync")
    lab.sh("b", "dmsetup message vg0-wide-tpool 0 reserve_metadata_snap")
    lab.run("backup run small", says="another program has")
    expect(lab.pool_is_held(), "the snapshot of another program stays")
    lab.sh("b", "dmsetup message vg0-wide-tpool 0 release_metadata_snap")

    lab.wrap("/usr/sbin/thin_dump", '$real "$@" | grep -v _mapping; exit 0')
    lab.run("backup run small", says="no complete map")
    lab.run("backup restore small --as whole")
    expect(lab.checksum("thin/whole") == lab.checksum("thin/small"), "without a map, everything is read")
    lab.wrap("/usr/sbin/thin_dump", "kill -9 $PPID")
    lab.run("backup run small", says="signal 9", status=1)
    lab.is_clean()
    lab.wrap("/usr/sbin/thin_dump", "")

    lab.run("vm start small")
    lab.wrap("/usr/sbin/dmsetup", '[ "$4" != reserve_metadata_snap ] || blkdiscard -f -o 4M /dev/vg0/small')
    lab.run("backup run small", says="discarded blocks")
    lab.wrap("/usr/sbin/dmsetup", "")
    lab.run("vm stop small")
    lab.is_clean()


def sftp_without_root(lab: BackupSite) -> None:
    for path in ("/usr/sbin/sshd", *image.ldd("/usr/sbin/sshd")):
        if lab.b.try_(f"test -e {path}")[0] != 0:
            lab.b.put(path, Path(path).read_bytes())
    lab.sh("b", SSHD)
    lab.run("repository add far sftp:keeper@127.0.0.1:/home/keeper/vault")
    with lab.held("small --to far --keep 1") as number:
        users = {lab.sh("b", f"stat -c %U /proc/{pid}") for pid in lab.processes("--stdin-filename")[:1]}
    expect(users == {"essaim"}, f"restic runs as essaim: {users}")
    lab.run(f"op wait {number}", says="is complete")
    lab.run("backup check far")
    lab.run("backup restore small --from far --as fetched")
    expect(lab.checksum("thin/fetched") == lab.checksum("thin/small"), "the copy has the data")
    lab.run("repository remove far --confirm far")


PARTS = (all_storages, thin_terabyte, unknown_maps, sftp_without_root)


@case("backup: machines on LVM, thin pools and DRBD restore over old data, also through SFTP", lasts=1200)
def block_storage(new_site: Any) -> None:
    lab = BackupSite(new_site)
    for part in PARTS:
        print(f"     {part.__name__}", flush=True)
        part(lab)
