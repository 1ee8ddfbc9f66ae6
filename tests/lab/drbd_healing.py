"""What the reconciler repairs and what the doctor reports, with real DRBD. Machines a and b have the copies.

A shell loop stands for the guest, and essaim-drbd is called as the steps of `vm start` call it.
"""
import re
from typing import Any, Callable

from case import case
from drbd_fencing import Pair, freeze, per_disk, stop_daemon
from site_of import DATA, expect, wait_for

FOREIGN = "/etc/drbd.d/test.res"


def found(pair: Pair, code: str, host: str, says: str = "") -> None:
    """Waits until the doctor on that host has the finding, with that text in its sentence or command."""
    def look() -> bool:
        findings = pair.essaim("doctor examine", on=host, check=False).get("findings", [])
        return any(finding["code"] == code and says in str(finding) for finding in findings)
    wait_for(look, f"{code} on {host}, with '{says}'", step=2)


def carrier(pair: Pair, host: str, present: bool) -> None:
    """Like systemd-networkd and NetworkManager, this takes the address away with the carrier."""
    machine = pair.site[host]
    machine.link(1, present)
    pair.sh(host, f"ip address {'add' if present else 'del'} 10.9.1.{machine.number}/24 dev eth1")


def start_guest(pair: Pair, host: str) -> None:
    """A process holds the device open, because a daemon that has just started demotes an unused Primary."""
    def held() -> bool:
        pair.run(host, "promote")
        script = f"exec 3<{pair.device}; setsid sleep 900 </dev/null >/dev/null 2>&1 & echo $! >/run/guest"
        return bool(pair.site[host].try_(script)[0] == 0)
    wait_for(held, f"the device is open on {host}")


def stop_guest(pair: Pair, host: str) -> None:
    pair.sh(host, "kill $(cat /run/guest)")
    pair.run(host, "demote")


def backing(pair: Pair, host: str) -> str:
    """The device-mapper name of the resource's logical volume."""
    return str(pair.sh(host, f"dmsetup ls | grep -o 'vg0-{pair.name.replace('-', '--')}[^[:space:]]*'"))


def break_disk(pair: Pair, host: str) -> None:
    name = backing(pair, host)
    pair.sh(host, f"set -e; dmsetup table {name} >/run/table; "
                  f"dmsetup load {name} --table \"0 $(cut -d' ' -f2 /run/table) error\"; dmsetup resume {name}")


def repair_disk(pair: Pair, host: str) -> None:
    name = backing(pair, host)
    pair.sh(host, f"dmsetup load {name} </run/table && dmsetup resume {name}")


# ---- links ----

def await_notes_removed(pair: Pair) -> None:
    """Until its note of a failed disk is gone, a host does not promote its copy alone."""
    for host in "ab":
        wait_for(lambda: ".failed" not in pair.sh(host, "ls /var/lib/drbd"), f"{host} removes its note", step=1)


def carrier_returns(pair: Pair) -> None:
    start_guest(pair, "a")
    for host in "ab":
        carrier(pair, host, False)
    pair.write("a", "alone")
    pair.await_state("a", connection="StandAlone")
    found(pair, "DRBD_CANNOT_START", "a", "mirror/web: no interface has the address 10.9.1.1")
    for host in "ab":
        carrier(pair, host, True)
    pair.healthy()
    stop_guest(pair, "a")


def administrator_disconnects(pair: Pair) -> None:
    start_guest(pair, "a")
    pair.essaim("drbd disconnect mirror/web")
    pair.await_state("a", connection="StandAlone")
    pair.write("a", "apart")
    pair.await_outdated("b")
    found(pair, "DRBD_DISCONNECTED", "a", "essaim drbd connect mirror/web")
    expect(pair.state("a", pair.name)["connection"] == "StandAlone", "it stays disconnected")
    pair.essaim("drbd connect mirror/web")
    pair.healthy()
    stop_guest(pair, "a")
    pair.sh("b", f"drbdadm down {pair.name}")
    pair.healthy()


def resumed_copy_marks_its_peer(pair: Pair) -> None:
    """The disk is Secondary again before its host has a master."""
    start_guest(pair, "b")
    freeze(pair, "forced")
    found(pair, "DRBD_FROZEN", "b", "essaim drbd resume mirror/web")
    pair.essaim("drbd resume mirror/web --confirm mirror/web", on="b")
    pair.await_write("b")
    stop_guest(pair, "b")
    pair.site["b"].link(0, True)
    pair.await_outdated("a")
    pair.refuses("a", "promote", "outdated")
    pair.site["b"].link(1, True)
    pair.healthy()


def file_breaks_while_the_resource_is_up(pair: Pair) -> None:
    """A promotion without the peer and a resync both make the kernel run drbdadm."""
    other = f"sed 's/{pair.name}/test/; s/minor 1000/minor 5/' /etc/drbd.d/{pair.name}.res"
    pair.sh("b", f"{other} >{FOREIGN}; ! drbdadm sh-nop")
    pair.site["a"].link(1, False)
    pair.await_state("b", connection="Connecting")
    start_guest(pair, "b")
    pair.write("b", "forced")
    pair.site["a"].link(1, True)
    pair.healthy()
    stop_guest(pair, "b")
    pair.sh("b", f"rm {FOREIGN}")


def boot_without_carrier_beside_a_broken_file(pair: Pair) -> None:
    pair.sh("a", f"echo 'resource test {{ net {{ protocol C }}' >{FOREIGN}; sync")
    pair.site["b"].power_off()
    pair.power_on("a", before_daemon="ip address del 10.9.1.1/24 dev eth1")
    pair.await_master("a")
    start_guest(pair, "a")
    pair.holds("a", "forced")
    pair.write("a", "booted")
    found(pair, "DRBD_CONFIGURATION", "a", "test.res")
    carrier(pair, "a", True)
    pair.power_on("b")
    pair.healthy()
    pair.sh("a", f"rm {FOREIGN}")
    stop_guest(pair, "a")


@case("drbd heals: lost carriers, a resume without a master, and a broken file of somebody else", lasts=240)
def links(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    carrier_returns(pair)
    resumed_copy_marks_its_peer(pair)
    file_breaks_while_the_resource_is_up(pair)
    boot_without_carrier_beside_a_broken_file(pair)
    administrator_disconnects(pair)


# ---- disks ----

def running_resource_gets_new_settings(pair: Pair) -> None:
    stop_daemon(pair, "a")
    pair.sh("a", f"drbdsetup resource-options {pair.name} --on-no-data-accessible=io-error; "
                 "drbdsetup disk-options 1000 --on-io-error=detach")
    pair.site.start_daemon("a")
    for option in ("suspend-io", "call-local-io-error"):
        wait_for(lambda: option in pair.sh("a", "drbdsetup show"), f"{option} is set", step=1)


def writes_wait_for_the_only_copy(pair: Pair) -> None:
    start_guest(pair, "a")
    break_disk(pair, "a")
    pair.write("a", "remote")
    pair.await_outdated("a")
    found(pair, "DRBD_DISK_FAILED", "a", "essaim drbd replace mirror/web --node a --with a")
    carrier(pair, "a", False)
    pair.begin_write("a", "waited")
    found(pair, "DRBD_NO_DATA", "a")
    expect(not pair.written("a"), "the write waits")
    carrier(pair, "a", True)
    pair.await_write("a")


def guest_migrates_off_the_failed_disk(pair: Pair) -> None:
    for host in "ab":
        stop_daemon(pair, host)  # Without an open migration they would demote both sides.
        pair.run(host, "share")
    pair.run("b", "promote-second")
    pair.holds("b", "waited")
    stop_guest(pair, "a")
    for host in "ab":
        pair.run(host, "unshare")
    pair.run("b", "demote")
    for host in "ab":
        pair.site.start_daemon(host)
    repair_disk(pair, "a")
    pair.healthy()


def both_disks_fail(pair: Pair) -> None:
    """As when two equal thin pools fill. Only b has the last write, and a's disk returns first."""
    start_guest(pair, "a")
    break_disk(pair, "a")
    pair.write("a", "newest")
    break_disk(pair, "b")
    pair.begin_write("a", "newest")
    found(pair, "DRBD_NO_DATA", "b")
    for host in "ab":
        repair_disk(pair, host)
    pair.healthy()
    pair.await_state("a", suspended="no")
    pair.holds("a", "newest")
    await_notes_removed(pair)


def both_disks_fail_and_the_primarys_returns_first(pair: Pair) -> None:
    """The reads go to b alone. DRBD does not restart those that b refuses after the freeze has begun."""
    start_guest(pair, "a")
    name = backing(pair, "b")
    for host in "ac":  # A master could mark a's copy as outdated between the failures. Then a would wait for b's disk.
        stop_daemon(pair, host)
    wait_for(lambda: not pair.site.essaim("b", "status", check=False)["master"], "b's lease has lapsed", step=1)
    for host in "ab":
        break_disk(pair, host)
    pair.sh("b", f"dmsetup suspend --nolockfs {name}")
    reads = (f"for i in $(seq 0 15); do dd if={pair.device} of=/dev/null bs=4096 skip=$((2 * i)) count=1 "
             "iflag=direct || touch /run/failed & done; wait; [ -e /run/failed ] || touch /run/written")
    pair.sh("a", f"rm -f /run/written; setsid sh -c '{reads}' </dev/null >/dev/null 2>&1 &")
    wait_for(lambda: pair.sh("a", "pidof dd | wc -w") == "16", "the reads wait", step=1)
    pair.sh("b", f"dmsetup resume {name}")
    pair.await_state("b", disk="Diskless")
    wait_for(lambda: "report-peer" not in pair.sh("b", "ps"), "b's request for that mark has ended", step=1)
    for host in "ac":
        pair.site.start_daemon(host)
    found(pair, "DRBD_NO_DATA", "b")
    pair.await_outdated()
    repair_disk(pair, "a")
    pair.await_write("a")
    repair_disk(pair, "b")
    pair.healthy()
    stop_guest(pair, "a")


def frozen_write_never_reaches_the_new_host(pair: Pair) -> None:
    break_disk(pair, "a")
    pair.write("a", "remote")
    pair.await_outdated("a")
    stop_daemon(pair, "a")
    pair.site["a"].link(1, False)
    pair.begin_write("a", "stale")
    pair.await_state("b", connection="Connecting")
    pair.run("b", "take-over")
    pair.write("b", "taken")
    pair.run("b", "demote")
    pair.site["a"].link(1, True)
    pair.sh("b", f"drbdadm connect {pair.name}")  # essaim would not, but DRBD must refuse it too.
    pair.await_state("a", connection="StandAlone")
    pair.run("a", "fail-io")
    expect(not pair.written("a"), "the frozen write fails")
    repair_disk(pair, "a")
    pair.sh("a", "kill $(cat /run/guest)")
    pair.site.start_daemon("a")
    pair.healthy()
    start_guest(pair, "a")
    pair.holds("a", "taken")
    stop_guest(pair, "a")


def failed_disk_boots_first(pair: Pair) -> None:
    """No master records that only b has the last write."""
    start_guest(pair, "a")
    for host in "bc":
        stop_daemon(pair, host)
    break_disk(pair, "a")
    pair.write("a", "unmarked")
    pair.await_state("a", disk="Diskless")
    pair.site["b"].power_off()
    pair.power_on("a")
    pair.site.start_daemon("c")
    pair.await_master("a")
    pair.refuses("a", "promote", "the other copy may be newer")
    pair.power_on("b")
    pair.healthy()
    await_notes_removed(pair)
    start_guest(pair, "a")
    pair.holds("a", "unmarked")
    stop_guest(pair, "a")


def guest_group_is_hidden(pair: Pair) -> None:
    pair.essaim("volume create mirror/guest 8M")
    resource = pair.resource("mirror/guest")
    device = resource.replace("essaim-", "/dev/drbd")
    pair.sh("a", f"set -e; drbdadm primary {resource}; mv /dev/vg0 /dev/host; "
                 f"vgcreate -q --devices {device} -s 1M vg0 {device}; mv /dev/host /dev/vg0")
    expect(pair.sh("a", "vgs --noheadings -o vg_name 2>/dev/null").split() == ["vg0"] * 2, "LVM sees two groups")
    pair.essaim("volume create fast/x 4M --node a")
    pair.sh("a", f"drbdadm secondary {resource}")


@case("drbd heals: failed disks with a second fault, and a guest's volume group", lasts=240)
def disks(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    running_resource_gets_new_settings(pair)
    writes_wait_for_the_only_copy(pair)
    guest_migrates_off_the_failed_disk(pair)
    both_disks_fail(pair)
    frozen_write_never_reaches_the_new_host(pair)
    failed_disk_boots_first(pair)
    guest_group_is_hidden(pair)


@case("drbd heals: a request that both disks have failed goes on when the Primary's disk returns", lasts=90)
def forgotten_request(new_site: Callable[..., Any]) -> None:
    both_disks_fail_and_the_primarys_returns_first(per_disk(Pair(new_site)))


def tear_a_write(pair: Pair) -> None:
    """Changes a's disk beneath DRBD, as a write does that was under way. Only the activity log covers it."""
    pair.sh("a", f"echo torn | dd of=/dev/mapper/{backing(pair, 'a')} bs=4096 seek=100 conv=sync,fsync")


def begin_extension(pair: Pair, size_mib: int) -> None:
    """The steps of `volume extend` before DRBD takes the new size."""
    for host in "ab":
        pair.run(host, f"extend {size_mib << 20}")
        pair.sh(host, f"sed -i 's/size [0-9]*s/size {size_mib * 2048}s/' /etc/drbd.d/{pair.name}.res && sync")


def await_equal_copies(pair: Pair) -> None:
    pair.healthy()
    copies = {pair.sh(host, f"dd if=$(ls /dev/vg0/{pair.name}*) iflag=direct bs=1M count=1 2>/dev/null | od -c")
              for host in "ab"}
    expect(len(copies) == 1 and "" not in copies, f"the resync has covered the torn write: {copies}")


@case("drbd heals: a torn write is resynchronized if the disk returns in the middle of an extension", lasts=90)
def attached_while_growing(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    start_guest(pair, "a")
    pair.write("a", "before")
    stop_daemon(pair, "a")
    break_disk(pair, "a")
    pair.write("a", "failed")
    pair.await_state("a", disk="Diskless")
    repair_disk(pair, "a")
    tear_a_write(pair)
    begin_extension(pair, 8)
    pair.site.start_daemon("a")
    await_equal_copies(pair)
    pair.holds("a", "failed")


@case("drbd heals: a returning disk is not used if the other one fails during the attachment", lasts=120)
def peer_fails_during_attachment(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    start_guest(pair, "a")
    pair.write("a", "before")
    for host in "ab":
        stop_daemon(pair, host)
    break_disk(pair, "a")
    pair.write("a", "failed")
    pair.await_state("a", disk="Diskless")
    repair_disk(pair, "a")
    pair.write("a", "newest")
    begin_extension(pair, 8)  # The new size makes b write its metadata during the attachment.
    break_disk(pair, "b")
    pair.helper("a", "attach")
    pair.await_state("b", disk="Diskless")
    disk = pair.state("a", pair.name)["disk"]
    expect(disk != "UpToDate", f"the old copy is {disk}")
    repair_disk(pair, "b")
    for host in "ab":
        pair.site.start_daemon(host)
    await_equal_copies(pair)
    pair.holds("a", "newest")


@case("drbd heals: a torn write is resynchronized if the power fails in the middle of an extension", lasts=90)
def booted_while_growing(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    start_guest(pair, "a")
    pair.write("a", "before")
    tear_a_write(pair)
    begin_extension(pair, 8)
    pair.site["a"].power_off()
    pair.power_on("a")
    await_equal_copies(pair)


# ---- new node IDs ----

def empty_node(pair: Pair, host: str) -> None:
    stop_daemon(pair, host)
    pair.sh(host, f"rm -rf {DATA}/*")
    pair.site.start_daemon(host)


def join(pair: Pair, host: str) -> None:
    token = pair.essaim("token create", on="c")["token"]
    pair.site.essaim(host, f"join {pair.site.address('c')} --token {token}", limit=90)


def restore(pair: Pair) -> None:
    """The backup knows neither the volume's present size nor that b is behind."""
    pair.essaim("cluster backup /run/backup", on="c")
    pair.essaim("volume extend mirror/web 2M")
    start_guest(pair, "a")
    pair.site["a"].link(1, False)
    pair.write("a", "newer")
    stop_guest(pair, "a")
    pair.site.at_once(lambda machine: empty_node(pair, machine.name))
    pair.essaim("cluster restore /run/backup --name c --yes", on="c")
    pair.await_master("c")
    for host in "ab":
        join(pair, host)
    wait_for(lambda: pair.site.whole() and pair.site.status("c")["level"] >= 6, "the cluster is whole", step=1)


def copies_are_taken_back(pair: Pair) -> None:
    found(pair, "DRBD_ORPHANED", "c", "essaim drbd reclaim mirror")
    pair.site.refused("c", "drbd reclaim mirror --node c", "does not have the address")
    for host in "ba":
        pair.essaim(f"drbd reclaim mirror --node {host}")
    found(pair, "DRBD_UNCOMPARED", "b")
    pair.refuses("b", "promote", "outdated")
    pair.site.refused("c", "drbd use-copy mirror/web --node b --confirm mirror/web", "is not lost")
    pair.site["a"].link(1, True)
    pair.healthy()
    expect(pair.essaim("storage show mirror")["nodes"] == ["a", "b"], "the storage has its hosts")
    pair.power_on("b")
    pair.healthy()
    start_guest(pair, "b")
    pair.holds("b", "newer")
    expect(pair.sh("b", f"blockdev --getsize64 {pair.device}") == str(2 << 20), "the volume keeps its size")
    stop_guest(pair, "b")


@case("drbd heals: a lost host is replaced after restoring a backup from before an extension", lasts=100)
def replaced_after_restore(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    pair.run("a", "may-serve")
    pair.sh("a", f"cp {pair.noted_row('a')} /run/small.row")
    restore(pair)
    status, said = pair.site["a"].try_("/usr/sbin/essaim-drbd may-serve </run/small.row")
    expect(status != 0 and "more than the cluster has recorded" in said, f"a size that is too small is refused: {said}")
    pair.site["b"].power_off()
    pair.site["a"].link(1, True)
    wait_for(lambda: all(pair.site.status(host)["members"]["reachable"] == 2 for host in "ac"), "b is missed", step=1)
    pair.essaim("drbd reclaim mirror --node a")
    pair.essaim("drbd use-copy mirror/web --node a --confirm mirror/web")
    pair.essaim("drbd replace mirror --node b --with c")
    pair.healthy()
    pair.essaim("volume extend mirror/web 2M")
    expect(pair.essaim("volume show mirror/web")["size"] == 2 << 20, "the repeated extension corrects the record")
    start_guest(pair, "c")
    pair.holds("c", "newer")
    expect(pair.sh("c", f"blockdev --getsize64 {pair.device}") == str(2 << 20), "the new copy has the real size")


# ---- DRBD 9's parser, and a host without the module ----

NINE = r"""set -e
echo 'version: 9.2.12 (api:2/proto:86-122)' >/run/nine; mount --bind /run/nine /proc/drbd
cp /usr/sbin/drbdadm /run/drbdadm; mount -t tmpfs files /etc/drbd.d
echo "global { usage-count no; }" >/etc/drbd.d/global_common.conf
export DRBD_DRIVER_VERSION_OVERRIDE=9.2.12
printf '#!/bin/sh\n/run/drbdadm -d "$@" >>/run/lines 2>&1 || echo REJECTED >>/run/lines\n' >/run/adm
printf '#!/bin/sh\ncat /run/events\n' >/run/setup; chmod +x /run/adm /run/setup
mount --bind /run/adm /usr/sbin/drbdadm; mount --bind /run/setup /usr/sbin/drbdsetup
echo 'exists -' >/run/events; /usr/sbin/essaim-drbd start <$row
for state in Diskless:StandAlone UpToDate:Connecting; do
    printf "exists resource name:$name role:Secondary suspended:no\n" >/run/events
    printf "exists connection name:$name peer-node-id:1 conn-name:p connection:${state#*:} role:Unknown\n" >>/run/events
    printf "exists device name:$name volume:0 minor:1000 disk:${state%:*}\nexists -\n" >>/run/events
    for word in attach reconnect disconnect unshare; do /usr/sbin/essaim-drbd $word <$row; done
done
cat /run/lines"""


def drbd_nine_accepts_the_file(pair: Pair) -> None:
    """The real parser of DRBD 9 prints what it would do. Scripts stand for the kernel."""
    pair.site["b"].put("/run/nine.sh", f"name={pair.name}; row={pair.noted_row('b')}\n{NINE}")
    lines = pair.sh("b", "unshare -m sh /run/nine.sh")
    expect("REJECTED" not in lines, lines)
    for wanted in (f"new-resource {pair.name} 1 .*suspend-io", "new-peer .*--fencing=resource-and-stonith",
                   "attach 1000", "disconnect", "allow-two-primaries=no"):
        expect(re.search(wanted, lines), f"no '{wanted}' in: {lines}")


def lvm_works_without_the_module(pair: Pair) -> None:
    stop_daemon(pair, "b")
    pair.sh("b", "drbdadm down all && rmmod drbd && DRBD_DRIVER_VERSION_OVERRIDE=9.2.12 /usr/sbin/essaim-lvm vgs vg0")


@case("drbd heals: copies are taken back after a restore, and DRBD 9's parser accepts their files", lasts=200)
def identities(new_site: Callable[..., Any]) -> None:
    pair = per_disk(Pair(new_site))
    drbd_nine_accepts_the_file(pair)
    restore(pair)
    copies_are_taken_back(pair)
    lvm_works_without_the_module(pair)
