#!/usr/bin/env python3
"""The soak test of DRBD: overlapping random faults on two whole hosts and a witness, under a guest that writes.

A seed has 20 faults in three rounds. After each round the hardware is repaired. The cluster must then heal by
itself, or by commands that the doctor prints and that give up no data. soak_checks.py has the checks.
"""
import argparse
import os
import random
import re
import sys
import tempfile
import threading
import time
import traceback
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "net/fixtures"))
import image  # noqa: E402
import lab  # noqa: E402
import packages  # noqa: E402
from machine import Broken  # noqa: E402
from run import BUILD  # noqa: E402
from site_of import Failure, expect  # noqa: E402
from snapshot_checks import check_and_remove  # noqa: E402
from soak_checks import check_copies, is_healthy, watch_reports  # noqa: E402
from soak_container import ContainerSite  # noqa: E402
from soak_faults import KINDS, Step, draw_schedule, format_schedule, parse_schedule  # noqa: E402
from soak_guest import Acknowledgements  # noqa: E402
from soak_site import HOSTS, WITNESS, SoakSite  # noqa: E402
from volatile_disk import check_that_power_cuts_lose_writes  # noqa: E402

OVERLAP_S = 15  # from the last step of a round to the repair
DOCTOR_AFTER_S = 120  # An administrator first gives the cluster some time.
HEALING_LIMIT_S = 900  # On a busy machine, emulated hosts take minutes to boot.
SEED_LIMIT_S = 5400
# The doctor's other commands only show something, give up data, or are for new hardware.
SAFE_COMMAND = re.compile(r"essaim ((?:drbd connect|drbd verify|vm resume|vm stop|vm start|op resume) [^;#]+)")
LOSING_A_DISK = ("disk-fails", "disk-fills", "bad-sector")
STARTED = time.monotonic()


def say(text: str) -> None:
    print(f"{time.monotonic() - STARTED:6.0f} s  {text}\n", end="", flush=True)  # Several threads print.


def perform(site: SoakSite, step: Step, names: list[str], repair: threading.Event) -> None:
    time.sleep(step.start)
    say(f"{step.kind} {' '.join(names)} {step.detail}")
    with KINDS[step.kind](site, names, step.detail):
        repair.wait(step.duration)


def inject_and_repair(site: SoakSite, steps: list[Step], home: str) -> None:
    roles = {"home": home, "other": "b" if home == "a" else "a", "witness": WITNESS}
    repair = threading.Event()
    with ThreadPoolExecutor(len(steps)) as pool:
        running = [pool.submit(perform, site, step, [roles[role] for role in step.targets], repair) for step in steps]
        time.sleep(max(step.start for step in steps) + OVERLAP_S)
        say("repairing the hardware")
        repair.set()
    for step in running:
        step.result()


def findings(site: SoakSite) -> list[dict[str, str]]:
    return list(site.ask(WITNESS, "doctor").get("findings", []))


def succeeds(site: SoakSite, words: str) -> bool:
    try:
        site.order(words)
    except Broken:
        return False
    return True


def advice(finding: dict[str, str], keep: str) -> list[str]:
    """`keep`: the host whose copy a repair keeps, or "" if nothing in the round explains a difference."""
    if finding["code"] == "DRBD_OLD_COPY":
        return [finding["command"].removeprefix("essaim ")]
    expect(keep or finding["code"] != "DRBD_DIFFERS", f"a write was lost: {finding['what']}")
    return [words.strip().replace("NODE", keep) for words in SAFE_COMMAND.findall(finding["command"])]


def follow_the_doctor(site: SoakSite, refused: list[str], keep: str) -> list[str]:
    """Returns the commands that were refused. Like an administrator, the test tries those again."""
    advised = [words for finding in findings(site) for words in advice(finding, keep)]
    for words in dict.fromkeys(advised):
        say(f"the doctor advises: essaim {words}")
    return [words for words in dict.fromkeys(advised + refused)
            if not succeeds(site, words) and not words.startswith("drbd replace")]


def restore_devices(site: SoakSite) -> None:
    """LVM keeps a disk marked as missing if its group was changed while the disk had failed."""
    for finding in findings(site):
        if finding["code"] == "VG_MISSING_PV":
            say(f"the doctor advises: {finding['command']}")
            site[finding["about"]].try_(finding["command"].split("#")[0].replace("DEVICE", "/dev/vdb"))


def describe_guest(site: SoakSite, guest: Acknowledgements) -> str:
    """Tells a guest that hangs from a damaged disk, and from acknowledgements that do not arrive."""
    monitor = "virsh -q -c qemu:///system qemu-monitor-command web --hmp"
    script = (f"{monitor} 'info registers' | head -n 6; {monitor} 'info blockstats'; {monitor} 'info status'; "
              "tail -n 5 /var/log/libvirt/qemu/web.log; "
              f"dd if=$(drbdadm sh-ll-dev {site.resource}) iflag=direct bs=4k count=1 status=none | od -Ax -tx1 -N512")
    hosts = [f"on {name}:\n{site[name].try_(script)[1]}" for name in HOSTS if site[name].answers()]
    return "\n".join([f"last writes at {time.monotonic():.0f}: {guest.writes[-3:]}", *hosts])


def await_health(site: SoakSite, guest: Acknowledgements, may_differ: bool = False) -> None:
    began = time.monotonic()
    consultation = began + DOCTOR_AFTER_S
    refused: list[str] = []
    while not guest.violations and not is_healthy(site, guest):
        if time.monotonic() > began + HEALING_LIMIT_S:
            raise Failure(f"not healed within {HEALING_LIMIT_S} s\nmachine: {site.guest()}\nvolume: {site.volume()}\n"
                          + f"{describe_guest(site, guest)}\n"
                          + "\n".join(f"{finding['code']}: {finding['what']}" for finding in findings(site)))
        if time.monotonic() > consultation:
            restore_devices(site)
            refused = follow_the_doctor(site, refused, guest.writes[-1].host if may_differ else "")
            consultation = time.monotonic() + 30
        time.sleep(2)
    expect(not guest.violations, "\n".join(guest.violations[:5]))


def run_round(site: SoakSite, guest: Acknowledgements, steps: list[Step]) -> None:
    earlier = list(guest.writes)
    inject_and_repair(site, steps, guest.writes[-1].host)
    # DRBD marks the blocks in use if both disks fail together.
    hit = {role for step in steps if step.kind in LOSING_A_DISK for role in step.targets}
    await_health(site, guest, may_differ={"home", "other"} <= hit)
    check_copies(site, guest)
    await_health(site, guest)
    restore_devices(site)
    say(f"{check_and_remove(site, earlier)} snapshots are intact")
    say(f"healed: {len(guest.writes)} writes of {len({write.boot for write in guest.writes})} boots are on both copies")


def run_schedule(site: SoakSite, guest: Acknowledgements, title: str, rounds: list[list[Step]]) -> bool:
    begun = 0
    try:
        site.create_guest()
        site.resource = site.volume()["name"]
        await_health(site, guest)
        site.set_failover(site.failover)
        for begun, steps in enumerate(rounds, 1):
            say(f"{title}, round {begun}")
            run_round(site, guest, steps)
        site.remove_guest()
    except Exception:
        print(f"FAIL {title}\n{traceback.format_exc()}{site.logs()}\nTo replay it, save these lines and run "
              f"tests/lab/soak.py --schedule FILE\n{format_schedule(rounds[:begun])}", flush=True)
        return False
    guest.writes.clear()
    print(f"ok   {title}", flush=True)
    return True


def soak(asked: argparse.Namespace, site: SoakSite) -> list[bool]:
    """Ends at the first failure, because the cluster may not recover from it."""
    guest = Acknowledgements([])
    site.install()
    threading.Thread(target=watch_reports, args=(site, guest), daemon=True).start()
    if asked.schedule:
        return [run_schedule(site, guest, asked.schedule, asked.rounds)]
    results: list[bool] = []
    while not results or (all(results) and time.monotonic() < STARTED + 60 * asked.minutes):
        seed = asked.seed + len(results)
        results.append(run_schedule(site, guest, f"seed {seed}", draw_schedule(seed)))
    return results


def arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--minutes", type=int, default=0, help="begin further seeds for this long")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6), help="the first one; default: random")
    parser.add_argument("--schedule", metavar="FILE", help="replay these steps instead (see soak_faults.py)")
    parser.add_argument("--container", action="store_true", help="the guest is a container")
    parser.add_argument("--failover", choices=("normal", "fast"), default="normal", help="as in vm set")
    asked = parser.parse_args()
    try:
        asked.rounds = asked.schedule and parse_schedule(Path(asked.schedule).read_text())
    except (OSError, ValueError) as error:
        parser.error(str(error))
    return asked


def main() -> int:
    asked = arguments()
    try:
        image.must_have("nbdkit", "qemu-io", "as", "restic")
        image.whole()
    except image.CannotBuild as reason:
        print(f"the soak test cannot run here: {reason}\n0 passed, 1 failed, 0 skipped")
        return 1
    lab.enter(60 * asked.minutes + SEED_LIMIT_S)
    check_that_power_cuts_lose_writes()
    with tempfile.TemporaryDirectory(prefix="essaim-lab-packages-") as folder:
        os.environ.setdefault(packages.SHARED, folder)
        site = (ContainerSite if asked.container else SoakSite)(BUILD)
        site.failover = asked.failover
        try:
            results = soak(asked, site)
        finally:
            crashes = site.close()
            site.forget()
    failed = results.count(False) + len(crashes)
    print(*crashes, f"{results.count(True)} passed, {failed} failed, 0 skipped", sep="\n")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
