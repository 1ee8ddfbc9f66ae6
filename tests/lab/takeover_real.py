"""`vm set --failover fast` on the soak test's cluster, under a guest that acknowledges its writes."""
import time
from typing import Any

import soak_guest
from case import case
from site_of import expect, wait_for
from soak_checks import check_copies, is_healthy
from soak_container import ContainerSite
from soak_faults import carrier, disk_fails, kill, power_cut, reboot, switched
from soak_site import HOSTS, WITNESS, SoakSite

NEEDS_WHOLE_IMAGE = True
BEYOND_PERMIT_S = 46
TPM = "<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>"
SECOND_DISK = ("<disk type='block' device='disk'><driver name='qemu' type='raw' cache='none'/>"
               "<source dev='/dev/essaim/mirror/data'/><target dev='hdb' bus='ide'/></disk>")
FROZEN = "grep -rlx 1 --include=cgroup.freeze /sys/fs/cgroup"


class FastGuest:
    """The guest `web`, which begins on host a."""

    def __init__(self, site: SoakSite) -> None:
        self.site = site
        self.acknowledged = soak_guest.Acknowledgements([])
        site.create_guest()
        site.resource = site.volume()["name"]
        self.await_health()
        self.set_failover("fast")

    def set_failover(self, kind: str) -> None:
        self.site.set_failover(kind)
        ping = "1" if kind == "fast" else "3"
        for host in HOSTS:
            wait_for(lambda: self.site[host].try_(f"drbdsetup show {self.site.resource} | "
                                                  f"grep 'ping-int\\s*{ping};'")[0] == 0, f"{host} pings", step=2)

    def await_health(self) -> None:
        wait_for(lambda: is_healthy(self.site, self.acknowledged), "the guest is protected", 500, 3)
        expect(not self.acknowledged.violations, str(self.acknowledged.violations))

    def next_write(self, host: str) -> soak_guest.Write:
        writes, since = self.acknowledged.writes, time.monotonic()
        return wait_for(lambda: next((one for one in writes if one.time > since and one.host == host), None),
                        f"the guest writes on {host}", 240)

    def expect_same_instance(self, earlier: soak_guest.Write) -> None:
        expect(self.next_write(earlier.host).boot == earlier.boot, "the guest was not restarted")

    def is_paused(self, host: str) -> bool:
        return bool(self.site[host].try_(FROZEN)[1].strip())

    def await_pause(self, host: str) -> None:
        wait_for(lambda: self.is_paused(host), f"{host} pauses the guest", step=1)

    def check_data(self) -> None:
        self.await_health()
        check_copies(self.site, self.acknowledged)


def loses_one_network_then_both(guest: FastGuest) -> None:
    site, before = guest.site, guest.next_write("a")
    with carrier(site, ["a"], "cluster"):
        time.sleep(BEYOND_PERMIT_S)
        guest.expect_same_instance(before)
        expect(site.guest()["ha_status"] == "host_silent", str(site.guest()))
        site.refused("b", "vm start web --on b", "may still be running there")
        with carrier(site, ["a"], "replication"):
            guest.await_pause("a")
            guest.next_write("b")
            expect(site.guest("a")["ha_status"] == "cut_off", str(site.guest("a")))
            site.refused("a", "drbd resume mirror/web --confirm mirror/web", "--force")
        time.sleep(15)
        expect(guest.is_paused("a"), "the old instance stays paused when only the replication link returns")
        expect(set(site["b"].sh("drbdadm cstate all").split()) == {"StandAlone"}, "b keeps it out")
    guest.check_data()
    expect("was discarded" in site["a"].sh("journalctl -u essaimd", limit=120), "a reports the old instance's end")


def continues_after_a_freeze(guest: FastGuest) -> None:
    site, before = guest.site, guest.next_write("b")
    with carrier(site, ["b"], "replication"):
        wait_for(lambda: site.volume()["outdated"], "b claims its disk", step=1)
        guest.expect_same_instance(before)
    guest.await_health()
    with kill(site, list(HOSTS), "essaimd"):
        site["a"].sh("nft 'add table ip cut; add chain ip cut in { type filter hook input priority 0; }; "
                     "add rule ip cut in iifname eth1 drop'")
        guest.await_pause("b")
        site["a"].sh("nft delete table ip cut")
        guest.expect_same_instance(before)
    guest.await_health()


def leaves_a_host_without_a_disk(guest: FastGuest) -> None:
    site = guest.site
    with disk_fails(site, ["b"], ""):
        wait_for(lambda: site.volume()["outdated"], "b's copy is marked", step=1)
        with carrier(site, ["b"], "both"):
            guest.await_pause("b")
            guest.next_write("a")
    guest.check_data()


def is_disarmed_outside_its_cgroup(guest: FastGuest) -> None:
    site = guest.site
    move = "cd /sys/fs/cgroup/machine.slice/*.scope/libvirt && cat /run/libvirt/qemu/web.pid >{}/cgroup.threads"
    site["a"].sh(move.format(".") + " && systemctl restart essaimd", limit=120)
    wait_for(lambda: site.guest().get("ha_status") == "not_armed", "it is disarmed", step=2)
    site["a"].sh(move.format("emulator"))
    guest.await_health()


def grows_and_reboots_while_its_old_host_is_cut_off(guest: FastGuest) -> None:
    """The declaration is wrong: the old host still has its paused instance."""
    site = guest.site
    with carrier(site, ["a"], "cluster"):
        with carrier(site, ["a"], "replication"):
            guest.next_write("b")
            site.order("node declare-dead a --confirm a")
            site.order("volume extend mirror/web +1M")
            with power_cut(site, ["b"], ""):
                pass
        guest.next_write("b")
        expect(guest.is_paused("a"), "the old instance stays paused")
    guest.check_data()


def is_restored_as_fast(guest: FastGuest) -> None:
    site = guest.site
    for words in ("vm stop web", "backup run web --to on-b", "vm delete web --confirm web", "volume confirm web"):
        site.order(words)
    site.essaim("b", "backup restore web --from on-b --timeout 5m", limit=600)
    expect(site.guest()["failover"] == "fast", str(site.guest()))


def is_guarded_again(guest: FastGuest) -> None:
    site, before = guest.site, guest.next_write("a")
    state = "cat /sys/class/watchdog/watchdog0/state"
    expect(site["a"].sh(state).strip() == "inactive", "a fast guest needs no watchdog")
    guest.set_failover("normal")
    expect(site["a"].sh(state).strip() == "active", "a normal one does")
    site.order("cluster set ha-maintenance on")
    with carrier(site, ["b", WITNESS], "cluster"):
        time.sleep(BEYOND_PERMIT_S)
        guest.expect_same_instance(before)


def keeps_tpm_state_without_daemons(guest: FastGuest) -> None:
    site = guest.site
    uuid = site["a"].sh("virsh -q -c qemu:///system domuuid web").strip()
    key, volume = f"/var/lib/libvirt/swtpm/{uuid}/tpm2/key", f"/dev/essaim/mirror/state-{uuid}"
    wait_for(lambda: site["a"].try_(f"test -e /run/essaim-state/{uuid}")[0] == 0, "its state is attached", step=1)
    site["a"].sh(f"systemctl stop essaimd essaim-hand.socket essaim-hand; printf sealed >{key}")
    wait_for(lambda: site["a"].try_(f"dd if={volume} bs=4M iflag=direct | grep -qa c2VhbGVk")[0] == 0,
             "the key reaches the state volume", step=1)
    with power_cut(site, ["a"], ""):
        guest.next_write("b")
        expect(site["b"].sh(f"cat {key}").strip() == "sealed", "the new host has the key")


@case("a fast machine with two disks and a TPM outlives one network, and leaves a host that loses both", lasts=700)
def machine(new_site: Any) -> None:
    site = new_site(SoakSite)
    site.definition = soak_guest.DEFINITION.replace("<serial", f"{SECOND_DISK}{TPM}<serial")
    site.install()
    site.order("volume create mirror/data 4M")
    guest = FastGuest(site)
    site.refused("a", "vm attach web --disk 1M@thin", "--failover normal")
    is_disarmed_outside_its_cgroup(guest)
    loses_one_network_then_both(guest)
    continues_after_a_freeze(guest)
    site.order("vm migrate web --to a")
    guest.await_health()
    keeps_tpm_state_without_daemons(guest)
    guest.check_data()


@case("a fast container leaves a host that reboots, or is cut off without its disk, and is guarded again", lasts=600)
def container(new_site: Any) -> None:
    site = new_site(ContainerSite)
    site.install()
    guest = FastGuest(site)
    removal = "/usr/libexec/essaim/essaim-maintain check-removal"
    expect([site[host].try_(removal)[0] for host in HOSTS] == [1, 0], "its host keeps its packages")
    # A host that is back before its permit has expired restarts the guest itself, so this one stays off.
    with switched(site, [], site.unplugged, ["a"]), reboot(site, ["a"], ""):
        guest.next_write("b")
    guest.await_health()
    leaves_a_host_without_a_disk(guest)
    is_guarded_again(guest)


@case("a fast machine grows and outlives a power cut while its old host is cut off, and is restored", lasts=700)
def second_faults(new_site: Any) -> None:
    site = new_site(SoakSite)
    site.install()
    guest = FastGuest(site)
    grows_and_reboots_while_its_old_host_is_cut_off(guest)
    is_restored_as_fast(guest)
