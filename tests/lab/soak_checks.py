"""What the soak test checks: essaim's reports all the time, and both copies after each repair."""
import base64
import gzip
import itertools
import time
from pathlib import Path

from site_of import expect
from soak_guest import RECORD_SPACING, SECTOR, Acknowledgements, missing_anywhere, missing_in_copy
from soak_site import HOSTS, WITNESS, SoakSite

COPY_REPORT_S = 10  # A machine with one usable copy must be reported within this time.
ABSENCE_REPORT_S = 30  # The same for a host or a witness that is off; the members must first agree on that.
OPEN_STATES = ("queued", "running", "cancelling")


def check_report(site: SoakSite, guest: Acknowledgements, viewer: str, claim: str, asked: float) -> None:
    """Both disks must hold the writes from before the report, flushed."""
    for host in HOSTS:
        missing = missing_anywhere(guest.before(asked - COPY_REPORT_S), Path(site.data_disk(host).path).read_bytes())
        if missing:
            guest.violations.append(f"{viewer} reported '{claim}' while the disk of {host} lacked {len(missing)} "
                                    f"writes, from number {missing[0]} on")
    for name in site.machines if claim == "protected" else HOSTS:
        if not site[name].is_on() and asked - site.last_on[name] > ABSENCE_REPORT_S:
            guest.violations.append(f"{viewer} reported '{claim}' while {name} was off")


def watch_reports(site: SoakSite, guest: Acknowledgements) -> None:
    """Asks the members in turn, until the site is closed."""
    for viewer in itertools.cycle(site.machines):
        asked = time.monotonic()
        if site.volume(viewer).get("verdict") == "fine":
            check_report(site, guest, viewer, "fine", asked)
        asked = time.monotonic()
        if site.guest(viewer).get("protected"):
            check_report(site, guest, viewer, "protected", asked)
        if site.closing:
            return
        time.sleep(3)


def is_healthy(site: SoakSite, guest: Acknowledgements) -> bool:
    if not guest.is_writing():
        return False
    volumes = [one for one in site.volumes() if one.get("phase") == "ready"]
    if not volumes or any(one["verdict"] != "fine" or one["outdated"] or one["problems"] for one in volumes):
        return False
    if not site.guest().get("protected"):
        return False
    operations = site.essaim(WITNESS, "op list", check=False)
    return isinstance(operations, list) and not any(row["state"] in OPEN_STATES for row in operations)


def check_copies(site: SoakSite, guest: Acknowledgements) -> None:
    """Looks for every acknowledged write in each copy beneath DRBD, and lets DRBD compare the whole."""
    writes = list(guest.writes)
    script = f"dd if=$(drbdadm sh-ll-dev {site.resource}) iflag=direct bs=1M status=none | gzip -1 | base64"
    copies = site.at_once(lambda host: gzip.decompress(base64.b64decode(host.sh(script, limit=120))), HOSTS)
    for host, copy in copies.items():
        missing = (missing_anywhere if site.records_are_in_a_file else missing_in_copy)(writes, copy)
        expect(not missing, f"the copy on {host} lacks the acknowledged writes {missing}")
    if not site.records_are_in_a_file:  # A file system changes between the two reads.
        records = range(0, writes[-1].number * RECORD_SPACING, RECORD_SPACING)
        expect(all(copies["a"].startswith(copies["b"][at:at + SECTOR], at) for at in records),
               "the copies differ in records that were not acknowledged")
    site.order("drbd verify mirror")
