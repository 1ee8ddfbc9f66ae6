"""DRBD on zvols. Each host has a ZFS pool on a disk that loses its unflushed writes at a power cut."""
import os
from typing import Any

import soak_guest
from case import case
from machine import Machine
from mirror_site import NETWORK
from pool_hosts import DATASET, ZVOLS, add_zfs
from site_of import expect, wait_for
from snapshot_checks import contents, on_both_hosts, snapshots
from snapshots_real import (MIB, abandoned_revert_is_rolled_back, await_rest, backing_of, create_replicated, delete,
                            disk_of, install_cutters, on_drbd, overwrite, resource_of, revert, revert_under_cuts,
                            snapshot_under_cuts, survives_a_failover)
from soak_faults import kill, power_cut
from soak_site import HOSTS, WITNESS, SoakSite
from takeover_real import TPM, FastGuest

NEEDS_WHOLE_IMAGE = True
# With sync=disabled, a power cut would lose writes that DRBD takes for durable.
# Each boot of the lab replaces the index of the modules.
AT_BOOT = """set -e; zfs set sync=disabled tank; cd /etc/systemd/system; mkdir zfs-load-module.service.d
printf '[Service]\\nExecStartPre=depmod\\n' >zfs-load-module.service.d/lab.conf
systemctl -q enable zfs-load-module.service zfs-import-cache.service zfs-import.target zfs.target"""


class ZfsSoakSite(SoakSite):
    disk_mib = 400
    pool_options = f"--type zfs --pool {DATASET}"
    pool_folder = ZVOLS

    def create_pool(self, host: Machine) -> None:
        add_zfs(host, "/dev/vdb")
        host.sh(AT_BOOT, limit=120)

    def remove_volume(self, host: str, path: str) -> None:
        """One that has clones cannot be destroyed, so it leaves the storage."""
        self[host].sh(f"zfs rename {dataset_of(path)} tank/lost-{path[-12:]} && udevadm settle", limit=120)

    def datasets(self, host: str) -> list[str]:
        return str(self[host].sh(f"zfs list -Hr -t all -o name {DATASET}", limit=120)).split()[1:]


def dataset_of(path: str) -> str:
    return path.removeprefix("/dev/zvol/")


def own_dataset(site: ZfsSoakSite, host: str) -> str:
    return dataset_of(site[host].sh(f"echo {backing_of(site, 'two')}").strip())


def grows_and_stays_thin(site: ZfsSoakSite, data: bytes) -> None:
    site.order(f"volume extend {disk_of(site, 'two').removeprefix('/dev/essaim/')} +60M")
    await_rest(site)
    site.order("drbd replace mirror --node b --with b")
    await_rest(site)
    grown = on_both_hosts(site, backing_of(site, "two"), MIB + 60)  # DRBD's former metadata follows the data.
    expect(grown.startswith(data) and not any(grown[(MIB + 1) << 20:]), "both have the data and the new size")
    for host in HOSTS:
        used = int(site[host].sh(f"zfs list -Hp -o logicalreferenced {own_dataset(site, host)}"))
        expect(used < 8 << 20, f"the copy on {host} has stayed thin: {used}")


def is_not_imported(site: ZfsSoakSite, path: str, says: str) -> None:
    site["a"].put("/srv/a/storage.cfg", f"zfspool: old\n\tpool {DATASET}\n")
    site["a"].put("/srv/a/100.conf", f"memory: 16\nvga: none\nvirtio0: old:{path.rpartition('/')[2]}\n")
    site.refused("a", "vm import /srv/a/100.conf --name old --in-place --confirm old --timeout 60s", says)


def reverts_on_the_other_host(site: ZfsSoakSite, data: bytes) -> None:
    site.order("vm snapshot two good")
    copy = snapshots(site, "two")["good"]["disks"][0]["path"]
    is_not_imported(site, copy, "a part of a snapshot")
    is_not_imported(site, own_dataset(site, "a"), "is in use")
    site.remove_volume("a", copy)
    state = snapshots(site, "two")["good"]
    expect(state["whole"] and state["node"] == "b" and "peer" not in state, f"only b has the snapshot: {state}")
    overwrite(site, "two")
    revert(site, "two")
    expect(on_both_hosts(site, backing_of(site, "two", "b"), MIB) == data, "it is back on both hosts")
    site.order("vm remove-snapshot two good")
    site.order("vm migrate two --to a")


def survives_a_late_import(site: ZfsSoakSite) -> None:
    site["b"].sh("systemctl -q disable zfs-load-module.service zfs-import-cache.service; sync")
    with power_cut(site, ["b"], ""):
        pass
    name = resource_of(site, "two")
    wait_for(lambda: site["b"].answers() and "Diskless/UpToDate" in site["b"].try_(f"drbdadm dstate {name}")[1],
             "b runs without ZFS", 400, 3)
    wait_for(lambda: "ZFS module is not loaded" in str(site.ask(WITNESS, "storage list")), "b reports that", 200, 3)
    site.refused(WITNESS, "volume create mirror/more 4M --timeout 60s", "ZFS module is not loaded")
    expect(len(site.volumes()) == 1, "the refusal has left nothing")
    data = overwrite(site, "two")
    site["b"].sh("depmod && modprobe zfs && zpool import tank", limit=120)
    await_rest(site)
    expect(on_both_hosts(site, backing_of(site, "two"), MIB) == data, "b has caught up")


def split(site: ZfsSoakSite) -> dict[str, bytes]:
    """Overrides the fencing, and returns what each host has written."""
    name, path = resource_of(site, "two"), disk_of(site, "two")
    written = {host: os.urandom(4096) * (MIB * 256) for host in HOSTS}
    with kill(site, list(HOSTS), "essaimd"):
        for host in HOSTS:
            site[host].sh(f"drbdadm disk-options --fencing=dont-care {name}")
        for host, data in written.items():
            site[host].sh(f"set -e; drbdadm disconnect {name}; drbdadm primary --force {name}; "
                          f"dd of={path} bs=1M iflag=fullblock oflag=direct conv=fsync; udevadm settle; "
                          f"drbdadm secondary {name}; drbdadm disk-options --fencing=resource-and-stonith {name}",
                          data=data, limit=120)
    wait_for(lambda: site.whole() and site.volumes()[0]["verdict"] == "split-brain", "the copies are split", 300, 3)
    return written


def split_brain_can_be_undone(site: ZfsSoakSite) -> None:
    name = resource_of(site, "two")
    for discards in (False, True):
        written = split(site)
        site["b"].sh(f"zfs set quota=$(($(zfs list -Hp -o used {DATASET}) + {1 << 20})) {DATASET}")
        site.refused(WITNESS, f"drbd recover {name} --keep a --timeout 60s", "the undo copy needs")
        site["b"].sh(f"zfs set quota=none {DATASET}")
        site.order(f"drbd recover {name} --keep a")
        await_rest(site)
        expect(on_both_hosts(site, backing_of(site, "two"), MIB) == written["a"], "both have the data of a")
        site.order(f"drbd undo {name}" + f" --discard --confirm {name}" * discards)
        copy, = (one.rpartition("/")[2] for one in site.datasets("b") if "-undo" in one)
        if not discards:
            saved = written["b"]
        expect(contents(site, "b", f"{ZVOLS}/{copy}", MIB) == saved, "the first data of b is a volume")
    site["b"].sh(f"dd if=/dev/zero of={ZVOLS}/{copy} count=1 conv=fsync && udevadm settle")
    site.order(f"volume remove thin/{copy}")


def copy_needs_space_on_the_peer(site: ZfsSoakSite) -> None:
    def limit_peer(quota: str) -> None:
        site["b"].sh(f"zfs set quota={quota} {DATASET}")
        wait_for(lambda: any((seen["free"] < 8 << 20) == (quota != "none")
                             for storage in site.order("storage list --node b")["declared"] if storage["name"] == "thin"
                             for seen in storage["seen"] if seen["node"] == "b" and seen["state"] == "fine"),
                 "b reports its free space", 200, 3)

    site["a"].sh("mkdir /srv/files")
    site.order("storage add files --type dir --path /srv/files --nodes a")
    site.order("volume create files/large 12M --node a --sparse")
    site["a"].sh("dd if=/dev/urandom of=/srv/files/large.raw bs=1M count=12 conv=notrunc,fsync")
    limit_peer(f"$(($(zfs list -Hp -o used {DATASET}) + {6 << 20}))")
    site.refused(WITNESS, "volume copy files/large mirror/large --timeout 60s", "'mirror' on 'b' has")
    limit_peer("none")


def leaves_nothing(site: ZfsSoakSite) -> None:
    foreign = f"{own_dataset(site, 'b')}@nightly"
    site["b"].sh(f"zfs snapshot {foreign}")
    site.order("vm delete two --confirm two")
    site.refused(WITNESS, "volume confirm two --timeout 60s", "snapshots that essaim did not take")
    site["b"].sh(f"zfs destroy {foreign}")
    site.order("volume confirm two")
    for host in HOSTS:
        expect(not site.datasets(host), f"nothing is left on {host}: {site.datasets(host)}")


@case("drbd on zfs: volumes are cloned, extended, repaired, replaced and removed, and wait for a late pool", lasts=1300)
def stopped_guests(new_site: Any) -> None:
    site = new_site(ZfsSoakSite)
    site.install()
    site.refused(WITNESS, f"drbd create r0 --legacy-stack --nodes a,b --on thin --size 16M --network {NETWORK}",
                 "lacks the capability 'logical-volumes'")
    on_drbd(site)
    for guest in ("new", "old", "plain"):
        delete(site, guest)
    expect(site.order("volume list")["recorded"][0]["there"] == "yes", "the volume is listed as present")
    data = overwrite(site, "two")
    reverts_on_the_other_host(site, data)
    split_brain_can_be_undone(site)
    grows_and_stays_thin(site, overwrite(site, "two"))
    survives_a_late_import(site)
    copy_needs_space_on_the_peer(site)
    leaves_nothing(site)


@case("drbd on zfs: a writing machine fails over, and power cuts in snapshots leave equal copies", lasts=1500)
def power_cuts(new_site: Any) -> None:
    site = new_site(ZfsSoakSite)
    site.definition = soak_guest.DEFINITION.replace("<serial", f"{TPM}<serial")
    site.install()
    guest = FastGuest(site)
    with power_cut(site, ["a"], ""):
        guest.next_write("b")
    guest.check_data()
    site.order("vm migrate web --to a")
    guest.await_health()
    survives_a_failover(guest)
    install_cutters(site)
    revert_under_cuts(site, create_replicated(site), (("b", "create-clone"),))
    snapshot_under_cuts(site)


@case("a revert on zfs that is abandoned during a power cut can be rolled back", lasts=500)
def abandoned(new_site: Any) -> None:
    site = new_site(ZfsSoakSite)
    site.install()
    site.at_once(lambda host: host.sh("zfs set sync=standard tank"), HOSTS)  # Only DRBD's zvols override it.
    abandoned_revert_is_rolled_back(site)
