"""A disk beneath DRBD that gives neither an answer nor an error, under a guest that acknowledges its writes."""
from typing import Any

from case import case
from drbd_on_zfs import ZfsSoakSite
from site_of import expect, wait_for
from soak_faults import disk_fails, disk_hangs, power_cut
from soak_site import WITNESS, SoakSite
from takeover_real import FastGuest

NEEDS_WHOLE_IMAGE = True


def found(site: SoakSite, code: str, says: str) -> None:
    def look() -> bool:
        return any(one["code"] == code and says in str(one) for one in site.ask(WITNESS, "doctor").get("findings", []))
    wait_for(look, f"the doctor finds {code} with '{says}'", 200, 3)


def is_reported(site: SoakSite, host: str) -> None:
    found(site, "DRBD_DISK_HANGS", f"mirror/web (machine web) do not complete on {host}")
    expect(site.volume()["verdict"] == "hangs", str(site.volume()))
    expect(site.guest()["ha_status"] == "no_copy", str(site.guest()))


def fails_over_when_switched_off(guest: FastGuest) -> None:
    site = guest.site
    is_reported(site, "a")
    with power_cut(site, ["a"], ""):
        guest.next_write("b")
        for _ in range(2):
            before = site.volume()["out_of_sync"]
            wait_for(lambda: site.volume()["out_of_sync"] > before, "the amount that a lacks grows", step=2)


@case("drbd reports a disk that hangs, and its guest continues after a repair or on the other host", lasts=500)
def on_thin_lvm(new_site: Any) -> None:
    site = new_site(SoakSite)
    site.install()
    guest = FastGuest(site)
    before = guest.next_write("a")
    with disk_hangs(site, ["a"], ""):
        is_reported(site, "a")
    guest.expect_same_instance(before)
    guest.check_data()
    with disk_hangs(site, ["a"], ""):
        fails_over_when_switched_off(guest)
    guest.check_data()


@case("drbd on zfs reports a suspended pool, and its guest continues after a repair or on the other host", lasts=700)
def on_zfs(new_site: Any) -> None:
    site = new_site(ZfsSoakSite)
    site.install()
    guest = FastGuest(site)
    before = guest.next_write("a")
    for host in "ab":
        with disk_fails(site, [host], ""):
            is_reported(site, host)
            if host == "b":
                site.refused(WITNESS, "vm migrate web --to b --timeout 60s", "on 'b'")
                guest.expect_same_instance(before)
        site[host].sh("zpool clear tank", limit=200)
        guest.expect_same_instance(before)
        guest.check_data()
    with disk_fails(site, ["a"], ""):
        fails_over_when_switched_off(guest)
    guest.check_data()
