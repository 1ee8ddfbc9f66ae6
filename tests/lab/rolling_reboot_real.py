"""examples/rolling-reboot on two hosts and a witness, under an HA guest on DRBD that acknowledges each write.

The script's reboot command is `true`, and its node keeps the lock. The scenario then asks the kernels whether the
reboot is safe, performs it, and runs `finish` as early in the boot as it can.
"""
import contextlib
import queue
import shutil
import threading
from pathlib import Path

import image
from case import case
from machine import Broken
from site_of import SOCKET, expect, wait_for
from soak_checks import check_copies, is_healthy
from soak_guest import Acknowledgements
from soak_site import HOSTS, SoakSite

NEEDS_WHOLE_IMAGE = True
EXAMPLE = Path(__file__).resolve().parents[2] / "examples/rolling-reboot"
TOOLS = "/opt/rolling"
STEP_LIMIT_S = 600
ALL_LIMIT_S = 2000
REBOOT_WITHOUT_SYSTEMD = "kill $(pidof essaimd); sleep 5; sync; reboot -f"


def install_example(machine):
    """The images have no jq."""
    jq = shutil.which("jq")
    for path in map(Path, [jq, *image.ldd(jq)]):
        if not path.name.startswith(("libc.", "ld-")):
            machine.put(f"{TOOLS}/lib/{path.name}", path.read_bytes())
    machine.put(f"{TOOLS}/jq", f'#!/bin/sh\nLD_LIBRARY_PATH={TOOLS}/lib exec {TOOLS}/lib/jq "$@"\n')
    machine.put(f"{TOOLS}/rolling-reboot", EXAMPLE.read_bytes())
    machine.sh(f"chmod -R +x {TOOLS} && {TOOLS}/jq -n 1")


def run_example(machine, words, limit):
    socket = "" if machine.whole else f"ESSAIM_SOCKET={SOCKET}"
    machine.sh(f"{socket} PATH={TOOLS}:$PATH:/usr/sbin {TOOLS}/rolling-reboot {words} >>{TOOLS}/log 2>&1", limit)


def begin(machine, turns):
    try:
        run_example(machine, "begin true", ALL_LIMIT_S)
        turns.put(machine)
    except (Broken, OSError) as error:
        turns.put(error)


def obstacles(site, name):
    answer = site.ask(name, f"node ok-to-stop {name} --timeout 20s")
    expect(not answer.get("ok"), f"{name} must not be stopped")
    return {reason["kind"] for reason in answer.get("reasons", [])}


def await_writes(guest, when):
    count = len(guest.writes)
    wait_for(lambda: len(guest.writes) > count + 10, f"the guest writes {when}", STEP_LIMIT_S)
    expect(not guest.violations, "\n".join(guest.violations[:5]))
    expect(len({write.boot for write in guest.writes}) == 1, f"the guest was not restarted {when}")


def shut_down(site, machine):
    """It stays off until start_up."""
    if machine.whole:
        expect(not machine.sh("virsh -q -c qemu:///system list --name", 120).split(), f"{machine.name} runs no guest")
        disks = machine.sh(f"drbdadm dstate {site.resource}")
        expect("UpToDate/UpToDate" in disks, f"both copies are current: {disks}")
    with site.lock:
        site.unplugged.append(machine.name)
    with contextlib.suppress(Broken, OSError):  # It may go off before it answers.
        machine.try_("systemctl reboot --no-block" if machine.whole else REBOOT_WITHOUT_SYSTEMD)
    wait_for(lambda: not machine.is_on(), f"{machine.name} is off", STEP_LIMIT_S)
    machine.power_off()


def start_up(site, machine):
    with site.lock:
        site.unplugged.remove(machine.name)
    wait_for(machine.answers, f"{machine.name} boots", STEP_LIMIT_S)
    if not machine.whole:  # Its root is in memory.
        install_example(machine)


def take_turn(site, guest, turns):
    wait_for(lambda: not turns.empty(), "the next node may reboot", STEP_LIMIT_S)
    machine = turns.get()
    if isinstance(machine, Exception):
        raise machine
    shut_down(site, machine)
    await_writes(guest, f"while {machine.name} is off")
    host = guest.writes[-1].host
    wanted = {"majority", "guest"} | ({"copy"} if machine.whole else set())
    wait_for(lambda: obstacles(site, host) >= wanted, f"{host} is needed for {wanted}", step=3)
    start_up(site, machine)
    expect(turns.empty(), f"the others wait for {machine.name}")
    run_example(machine, "finish", STEP_LIMIT_S)


@case("rolling reboot: the example reboots two hosts and a witness, and a guest on DRBD loses no write", lasts=900)
def rolling_reboot(new_site):
    image.must_have("nbdkit", "as", "restic", "jq")
    site, guest, turns = new_site(kind=SoakSite), Acknowledgements([]), queue.Queue()
    site.install()
    site.at_once(install_example)
    site.create_guest()
    wait_for(lambda: is_healthy(site, guest), "the guest writes and is protected", STEP_LIMIT_S, 2)
    site.resource = wait_for(site.volume, "the volume is listed")["name"]
    wait_for(lambda: obstacles(site, "a") == {"guest"}, "only its guest keeps a from stopping", step=3)

    for machine in site:
        threading.Thread(target=begin, args=(machine, turns), daemon=True).start()
    try:
        for _ in site:
            take_turn(site, guest, turns)
    except Exception:
        for machine in site:
            with contextlib.suppress(Broken, OSError):
                print(f"--- rolling-reboot on {machine.name} ---\n{machine.try_(f'tail -n 40 {TOOLS}/log')[1]}")
        raise

    wait_for(lambda: is_healthy(site, guest), "the guest is protected again", STEP_LIMIT_S, 2)
    await_writes(guest, "after all reboots")
    expect({write.host for write in guest.writes} == set(HOSTS) and guest.writes[-1].host == "a", "it is back from b")
    expect(site.order("lock list") == [], "the lock is free")
    check_copies(site, guest)
