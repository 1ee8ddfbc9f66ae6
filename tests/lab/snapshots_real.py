"""Snapshots and instant clones on thin LVM, and on DRBD above it. Both backing volumes are compared byte by byte."""
import base64
import json
import os
import re
from typing import Any

import soak_guest
from case import case
from site_of import expect, wait_for
from snapshot_checks import await_no_copies, check_and_remove, contents, on_both_hosts, snapshots
from soak_checks import OPEN_STATES
from soak_container import ContainerSite
from soak_faults import disk_fills, power_cut
from soak_site import HOSTS, WITNESS, SoakSite
from takeover_real import TPM, FastGuest

NEEDS_WHOLE_IMAGE = True
MIB = 2
HELPERS = "/usr/libexec/essaim"
CUTTER = """#!/bin/sh
[ -e "/run/cut-after-$1" ] || exec "$0.real" "$@"
"$0.real" "$@"
touch /run/cut
for _ in $(seq 600); do [ -e /run/cut ] && sleep 1; done
exit 1
"""
# The steps of a revert that change a host. The guest is on a.
REVERT_STEPS = (("b", "create-clone"), ("b", "start"), ("a", "create-clone"), ("a", "first-sync"),
                ("a", "make-primary"), ("a", "make-secondary"), ("a", "keep"), ("a", "recover"))


class RoomySite(SoakSite):
    disk_mib = 160  # A replaced disk cannot be deleted while a host that had its guest is dead.


def disk_of(site: SoakSite, guest: str, host: str = "a") -> str:
    return str(re.findall(r"source dev='(.*?)'", site[host].sh(f"cat /etc/libvirt/qemu/{guest}.xml"))[0])


def resource_of(site: SoakSite, guest: str, host: str = "a") -> str:
    return str(site[host].sh(f"readlink {disk_of(site, guest, host)}")).strip().replace("/dev/drbd", "essaim-")


def backing_of(site: SoakSite, guest: str, host: str = "a") -> str:
    return f"$(drbdadm sh-ll-dev {resource_of(site, guest, host)})"


def was_resynchronized(site: SoakSite, guest: str) -> bool:
    return " received:0 " not in site["b"].sh(f"drbdsetup events2 --now --statistics {resource_of(site, guest)}")


def overwrite(site: SoakSite, guest: str) -> bytes:
    data, path = os.urandom(4096) * (MIB * 256), disk_of(site, guest)
    script = f"dd of={path} bs=1M iflag=fullblock oflag=direct conv=fsync"
    if "/mirror/" in path:
        name = resource_of(site, guest)
        script = f"drbdadm primary {name} && {script} && udevadm settle && drbdadm secondary {name}"
    site["a"].sh(script, data=data, limit=120)
    return data


def revert(site: SoakSite, guest: str) -> None:
    number = site.order(f"vm revert {guest} --to good --confirm {guest} --detach")["operation"]
    site.order(f"op wait {number}")
    site.order(f"volume confirm {number}")


def delete(site: SoakSite, guest: str) -> None:
    site.order(f"vm delete {guest} --confirm {guest}")
    site.order(f"volume confirm {guest}")


def await_rest(site: SoakSite) -> None:
    def rests() -> bool:
        listed = site.essaim(WITNESS, "op list", check=False)
        return isinstance(listed, list) and not any(row["state"] in OPEN_STATES for row in listed) and \
            all(one["verdict"] == "fine" and not one["outdated"] for one in site.volumes()) and \
            all([node["libvirt"] for node in site.ask(host, "vm list").get("nodes", [])].count("seen") == 2
                for host in HOSTS)
    wait_for(rests, "no operation is open, and all volumes are fine", 600, 3)


def on_thin_lvm(site: SoakSite) -> None:
    site.order(f"vm create one --memory 16M --node a --disk {MIB}M@thin")
    good = overwrite(site, "one")
    site.order("vm start one")
    site.order("vm snapshot one good")
    with disk_fills(site, ["a"], ""):
        site.refused(WITNESS, "vm snapshot one full --timeout 60s", "nearly full")
    site.order("vm stop one")
    site.order("volume extend thin/one +1M")
    overwrite(site, "one")
    wait_for(lambda: "error" not in site.ask(WITNESS, "vm snapshot one --dry-run"), "the pool has room", step=2)
    revert(site, "one")
    expect(contents(site, "a", "/dev/vg0/one", MIB) == good, "the revert has brought the data back")
    later = overwrite(site, "one")
    site.order("vm clone one old --snapshot good")
    site.order("vm clone one new")
    origins = site["a"].sh("lvs --noheadings -o origin vg0/old vg0/new 2>/dev/null").split()
    expect(len(origins) == 2, "both share blocks")
    site.order("vm remove-snapshot one good")
    await_no_copies(site, "one")
    delete(site, "one")
    for guest, data in (("old", good), ("new", later)):
        expect(contents(site, "a", f"/dev/vg0/{guest}", MIB) == data, f"the clone '{guest}' survives its origin")
        delete(site, guest)


def create_replicated(site: SoakSite) -> bytes:
    site.order(f"vm create two --memory 16M --node a --disk {MIB}M@mirror")
    good = overwrite(site, "two")
    await_rest(site)
    site.order("vm snapshot two good")
    return good


def on_drbd(site: SoakSite) -> None:
    good = create_replicated(site)
    later = overwrite(site, "two")
    site.order("vm clone two new")
    site.order("vm clone two old --snapshot good")
    revert(site, "two")
    for guest, data in (("new", later), ("old", good), ("two", good)):
        expect(on_both_hosts(site, backing_of(site, guest), MIB) == data, f"'{guest}' has the right data")
        expect(not was_resynchronized(site, guest), f"'{guest}' needed no resync")
    site.order("vm clone two plain --snapshot good --storage thin")
    plain = f"{site.pool_folder}/plain"
    expect(contents(site, "a", plain, MIB) == good and int(site["a"].sh(f"blockdev --getsize64 {plain}")) == len(good),
           "a copy lacks DRBD's metadata")
    site.remove_volume("b", snapshots(site, "two")["good"]["disks"][0]["path"])
    revert(site, "two")
    expect(on_both_hosts(site, backing_of(site, "two"), MIB) == good, "a host that lacks the snapshot gets the data")
    site.order("vm remove-snapshot two good")
    await_no_copies(site, "two")


def survives_a_failover(guest: FastGuest) -> None:
    site, earlier, before = guest.site, list(guest.acknowledged.writes), guest.next_write("a")
    key = f"/var/lib/libvirt/swtpm/{site.guest()['uuid']}/tpm2/key"
    site["a"].sh(f"printf first >{key}")
    site.order("vm snapshot web good")
    site["a"].sh(f"printf second >{key}")
    guest.expect_same_instance(before)
    good = on_both_hosts(site, snapshots(site)["good"]["disks"][0]["path"], soak_guest.VOLUME_MIB)
    expect(not soak_guest.missing_in_copy(earlier, good), "the snapshot has all earlier writes")
    with power_cut(site, ["a"], ""):
        guest.next_write("b")
        site.refused(WITNESS, "vm snapshot web alone --timeout 60s", "not connected and in sync")
        site.order("vm stop web")
        site.order("node declare-dead a --confirm a")
        site.order("vm revert web --to good --confirm web")
        expect(site["b"].sh(f"cat {key}") == "first", "the other host has the snapshot's TPM state")
        site.order("vm remove-snapshot web good")
    await_rest(site)
    expect(on_both_hosts(site, backing_of(site, "web", "b"), soak_guest.VOLUME_MIB) == good, "both have the snapshot")
    await_no_copies(site)


def install_cutters(site: SoakSite) -> None:
    for host in HOSTS:
        site[host].put("/root/cutter", CUTTER)
        site[host].sh(f"cd {HELPERS}; for name in essaim-drbd essaim-copy essaim-virt-backup; do ln $name $name.real; "
                      "install /root/cutter new; mv new $name; done; sync", limit=120)


def cut_after(site: SoakSite, words: str, host: str, word: str) -> bool:
    """Cuts that host's power when its helper has done `word`. Returns whether the operation then succeeded."""
    site[host].sh(f"touch /run/cut-after-{word}")
    number = site.order(f"{words} --detach")["operation"]
    wait_for(lambda: site[host].try_("test -e /run/cut")[0] == 0, f"{host} has done '{word}'", step=1)
    with power_cut(site, [host], ""):
        pass
    await_rest(site)
    return bool(site.order(f"op show {number}")["state"] == "done")


def revert_under_cuts(site: SoakSite, good: bytes, steps: tuple[tuple[str, str], ...]) -> None:
    for host, word in steps:
        later = overwrite(site, "two")
        done = cut_after(site, "vm revert two --to good --confirm two", host, word)
        expect(on_both_hosts(site, backing_of(site, "two"), MIB) == (good if done else later),
               f"after a cut at '{word}' on {host}, the data fits the outcome")
        print(f"     a cut after '{word}' on {host}: the revert was {'completed' if done else 'undone'}", flush=True)


def snapshot_under_cuts(site: SoakSite) -> None:
    good = overwrite(site, "two")
    expect(not cut_after(site, "vm snapshot two lost", "a", "take"), "an interrupted snapshot fails")
    expect(cut_after(site, "vm snapshot two kept", "b", "follow"), "one that both hosts have confirmed succeeds")
    expect(on_both_hosts(site, snapshots(site, "two")["kept"]["disks"][0]["path"], MIB) == good, "it is durable")
    wait_for(lambda: "lost" not in snapshots(site, "two"), "the failed one is removed", 400, 3)
    for name in snapshots(site, "two"):
        site.order(f"vm remove-snapshot two {name}")
    await_no_copies(site, "two")


def revert_until(site: SoakSite, guest: str, word: str) -> int:
    site["a"].sh(f"touch /run/cut-after-{word}")
    number = site.order(f"vm revert {guest} --to good --confirm {guest} --detach")["operation"]
    wait_for(lambda: site["a"].try_("test -e /run/cut")[0] == 0, f"a has done '{word}'", step=1)
    return int(number)


def abandon_and_repair(site: SoakSite, guest: str, word: str) -> None:
    number = revert_until(site, guest, word)
    with power_cut(site, ["a"], ""):
        wait_for(lambda: site.ask(WITNESS, f"op cancel --abandon {number}") and
                 site.essaim(WITNESS, "op list", check=False) == [], "the revert is abandoned", step=2)
    await_rest(site)
    site.refused(WITNESS, f"vm start {guest} --timeout 60s", "--repair")
    site.order(f"vm revert {guest} --repair --confirm {guest}")


def abandoned_revert_is_rolled_back(site: SoakSite) -> None:
    install_cutters(site)
    site.order(f"vm create one --memory 16M --node a --disk {MIB}M@thin")
    site.order("vm snapshot one good")
    later = overwrite(site, "one")
    abandon_and_repair(site, "one", "recover")
    expect(contents(site, "a", f"{site.pool_folder}/one", MIB) == later, "the guest has its newest data")
    site.order("vm start one")
    site.order("vm remove-snapshot one good")
    await_no_copies(site, "one")


def replicated_key(site: SoakSite, uuid: str) -> str:
    """From the newest record in b's copy of the state volume."""
    resource = f"$(readlink /dev/essaim/mirror/state-{uuid} | sed s,/dev/drbd,essaim-,)"
    slots = re.findall(rb'\0(\{[^\0]*"sequence"[^\0]*)', contents(site, "b", f"$(drbdadm sh-ll-dev {resource})", 8))
    record = max(map(json.loads, slots), key=lambda record: int(record["sequence"]))
    return base64.b64decode(record["files"]["tpm"]["/tpm2/key"]).decode()


@case("a revert on DRBD keeps disks and TPM state together if the power fails before or after its commit", lasts=600)
def firmware_follows_disks(new_site: Any) -> None:
    site = new_site(RoomySite)
    site.install()
    install_cutters(site)
    site.order(f"vm create two --memory 16M --node a --disk {MIB}M@mirror --tpm")
    uuid = site.order("vm show two")["vms"][0]["uuid"]
    key, command = f"/var/lib/libvirt/swtpm/{uuid}/tpm2/key", "vm revert two --to good --confirm two"
    wait_for(lambda: f"state-{uuid}" in str(site.order("volume list")["recorded"]), "it has a state volume", 400, 3)
    await_rest(site)
    site["a"].sh(f"mkdir -p $(dirname {key}); printf older >{key}")
    site.order("vm snapshot two good")
    site["a"].sh(f"printf newer >{key}")
    expect(cut_after(site, command, "a", "firmware"), "a committed revert is completed after the boot")
    expect(replicated_key(site, uuid) == "older" and site["a"].sh(f"cat {key}") == "older", "so is its TPM state")
    site["a"].sh(f"printf newer >{key}")
    abandon_and_repair(site, "two", "release")
    expect(replicated_key(site, uuid) == "older", "a repair completes that too")
    site.order("vm start two")
    expect(site["a"].sh(f"cat {key}") == "older", "and the guest runs with it")
    site["a"].sh(f"printf newest >{key}")
    site.order("vm stop two")
    disk = disk_of(site, "two")
    site.ask(WITNESS, f"op cancel --abandon {revert_until(site, 'two', 'recover')}")
    expect("Primary" in site["a"].sh("rm /run/cut*; cat /proc/drbd"), "an abandoned revert leaves the volume promoted")
    site.order("vm revert two --repair --confirm two")
    expect("Primary" not in site["a"].sh("cat /proc/drbd"), "the repair demotes it")
    await_rest(site)
    revert_until(site, "two", "recover")
    with power_cut(site, ["a"], ""):
        wait_for(lambda: "text" in site.ask(WITNESS, "node declare-dead a --confirm a --dry-run"), "a is away", step=2)
        site.order("node declare-dead a --confirm a")
        wait_for(lambda: site.essaim(WITNESS, "op list", check=False) == [], "the revert has ended", step=2)
        site.order("vm start two --on b")
        expect((disk_of(site, "two", "b"), site["b"].sh(f"cat {key}")) == (disk, "newest"), "both are the newest")


@case("a revert on thin LVM that is abandoned during a power cut can be rolled back", lasts=400)
def abandoned(new_site: Any) -> None:
    site = new_site(SoakSite)
    site.install()
    abandoned_revert_is_rolled_back(site)


@case("snapshots and clones share blocks on thin LVM and on DRBD, and survive their origins", lasts=800)
def stopped_guests(new_site: Any) -> None:
    site = new_site(SoakSite)
    site.install()
    on_thin_lvm(site)
    on_drbd(site)


@case("the snapshot of a writing machine on DRBD survives a fail-over, with its TPM state", lasts=700)
def failover(new_site: Any) -> None:
    site = new_site(RoomySite)
    site.definition = soak_guest.DEFINITION.replace("<serial", f"{TPM}<serial")
    site.install()
    survives_a_failover(FastGuest(site))


@case("the snapshot of a writing container on DRBD has its writes on both hosts", lasts=400)
def container(new_site: Any) -> None:
    site = new_site(ContainerSite)
    site.install()
    guest = FastGuest(site)
    earlier = list(guest.acknowledged.writes)
    site.order("vm snapshot web good")
    guest.expect_same_instance(earlier[-1])
    expect(check_and_remove(site, earlier) == 1, "the snapshot is whole")


@case("a power cut at any step of a snapshot or a revert on DRBD leaves equal copies", lasts=1500)
def power_cuts(new_site: Any) -> None:
    site = new_site(SoakSite)
    site.install()
    install_cutters(site)
    revert_under_cuts(site, create_replicated(site), REVERT_STEPS)
    snapshot_under_cuts(site)
