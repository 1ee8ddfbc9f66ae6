"""maintenance.py: upgrade, restart, shutdown and removal of the packages on a host whose watchdog counts.

One Debian with systemd, libvirt and softdog runs two guests: web has `ha = restart`, and own has not.
"""
import packages
from case import case
from machines_real import DOMAIN, LIBVIRT, UUID, running
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True
RELEASE = "53c4b54"
CONFIG = "/etc/essaim/essaim.conf"
STATE = "/run/essaim-hand/guard"
WATCHDOG_S = 10
INSTALL = "dpkg -i /root/essaim.deb /root/essaim-virt.deb 2>&1"
BREAK_CONFIG, FIX_CONFIG = f"echo nonsense >>{CONFIG}", f"sed -i /^nonsense/d {CONFIG}"
HALTED = "powering off the HA machines"


def install(host, debs):
    for name, deb in debs.items():
        host.put(f"/root/{name}.deb", deb)
    return host.sh(INSTALL, limit=300)


def watchdog(host, attribute="state"):
    return host.sh(f"cat /sys/class/watchdog/watchdog0/{attribute}").strip()


def guests(host):
    return set(host.try_("pidof qemu-system-x86_64")[1].split())


def services(host):
    return set(host.sh("systemctl show -P MainPID essaimd essaim-hand").split())


def hand_log(host, boot=0):
    return host.sh(f"journalctl -q --no-pager -b {boot} -u essaim-hand")


def set_ha(host, value):
    command = f"essaim vm set web --ha {value} --timeout 50s"
    wait_for(lambda: host.try_(command)[0] == 0, f"web has ha = {value}", 180, 2)


def outlive_watchdog(host):
    """Fails if the host is reset because nobody pets."""
    host.sh(f"sleep {WATCHDOG_S + 2}")


def armed_host(new_site, debs, names):
    host = new_site(count=1, whole=("a",)).boot()["a"]
    host.put("/etc/modules-load.d/softdog.conf", "softdog\n")
    # After a reset only the console is left to tell what the hand did.
    host.put("/etc/systemd/system/essaim-hand.service.d/lab.conf", "[Service]\nStandardError=kmsg\nSyslogLevel=err\n")
    host.sh(f"modprobe softdog && systemctl enable --now {LIBVIRT}", limit=240)
    install(host, debs)
    host.sh("systemctl start essaimd && essaim init a --profile default", limit=180)
    for name, uuid in zip(names, (UUID, UUID.replace("2", "3"))):
        host.put("/root/vm.xml", DOMAIN.replace("web", name).replace(UUID, uuid))
        wait_for(lambda: host.try_("essaim vm define /root/vm.xml --node a --timeout 100s", 120)[0] == 0,
                 f"{name} is defined", 400, 3)
        host.sh(f"essaim vm start {name} --timeout 120s", limit=180)
    set_ha(host, "restart")
    wait_for(lambda: "permit" in host.sh("cat /var/lib/essaim/vm.notes"), "web is armed")
    return host


def upgrades(host, debs):
    both, old = guests(host), services(host)
    expect(len(both) == 2 and watchdog(host) == "active", "two guests run, and the watchdog counts")
    host.sh(BREAK_CONFIG)
    said = install(host, debs)
    expect("keeps running" in said and services(host) == old, f"a wrong configuration prevents the restart: {said}")
    host.sh(FIX_CONFIG)
    for count, command in enumerate(("dpkg-reconfigure essaim 2>&1", INSTALL), 1):
        old = services(host)
        said = host.sh(command, limit=300)
        outlive_watchdog(host)
        expect(not services(host) & (old | {"0"}), f"both services are new: {said}")
        expect(hand_log(host).count("guarded machines: 1") == count, f"the new hand took over: {hand_log(host)}")
        expect(guests(host) == both and HALTED not in hand_log(host), "no guest was stopped")


def removal_is_refused(host):
    before = services(host)
    for command in ("dpkg -r essaim-virt", "dpkg -P --force-depends essaim"):
        status, said = host.try_(f"{command} 2>&1", 120)
        expect(status != 0 and "--ha no" in said, f"{command} is refused: {said}")
    expect(services(host) == before, "nothing was restarted")


def hand_acts_alone(host):
    host.try_(f"{BREAK_CONFIG}; systemctl try-restart essaimd; systemctl stop essaim-hand", 120)
    wait_for(lambda: watchdog(host) == "inactive", "a new hand stops the watchdog when the permit has expired", step=2)
    expect(running(host) == ["own"], "it stopped only the guest that needs a permit")
    host.sh(f"{FIX_CONFIG}; systemctl start essaimd", limit=120)
    wait_for(lambda: len(guests(host)) == 2 and "web" in running(host), "web is started again", step=2)


def shutdown_waits_for_guests(host):
    """The guests have no operating system and ignore the request, for longer than a permit and the watchdog last."""
    host.put("/etc/default/libvirt-guests", "ON_SHUTDOWN=shutdown\nPARALLEL_SHUTDOWN=2\nSHUTDOWN_TIMEOUT=40\n")
    halts = hand_log(host).count(HALTED)
    host.sh("systemctl poweroff --no-block")
    wait_for(lambda: not host.is_on(), "the host is off", 600)
    expect("Power down" in host.console(), f"it was not reset:\n{host.console()}")
    host.power_on()
    host.wait_up()
    wait_for(lambda: guests(host) and running(host) == ["web"], "web is started after the boot", 400, 3)
    expect(hand_log(host, -1).count(HALTED) == halts, f"the hand stopped no guest: {hand_log(host, -1)}")
    log = host.sh("journalctl -q --no-pager -b -1 | sed -n '/essaimd.*the host is shutting down:/,$p'")
    expect("Timeout expired" in log, f"essaimd knew of the shutdown, and the guests had all their time: {log}")
    expect("watchdog did not stop" not in log, f"the hand stopped the watchdog: {log}")


def removal_stops_both(host):
    set_ha(host, "no")
    wait_for(lambda: watchdog(host) == "inactive", "the watchdog is stopped")
    host.sh("dpkg -r essaim-virt essaim", limit=300)
    expect(host.try_("pidof essaimd essaim-hand")[0] != 0 and guests(host), "both services ended, and the guest runs")
    host.sh(f"{INSTALL} && systemctl start essaimd", limit=300)


def nowayout(host):
    host.sh("rmmod softdog && modprobe softdog nowayout=1")
    set_ha(host, "restart")
    wait_for(lambda: watchdog(host) == "active", "the watchdog counts")
    set_ha(host, "no")
    wait_for(lambda: int(watchdog(host, "timeout")) > WATCHDOG_S, "it gets time enough for a shutdown")
    host.sh("systemctl restart essaim-hand", limit=120)
    wait_for(lambda: holds_watchdog(host), "the new hand pets it")
    expect("Reboot the host" in host.try_("dpkg -r essaim-virt 2>&1", 120)[1], "the package stays")
    set_ha(host, "restart")
    wait_for(lambda: int(watchdog(host, "timeout")) == WATCHDOG_S, "it has its short timeout again")


def holds_watchdog(host):
    return "/dev/watchdog" in host.try_("readlink /proc/$(pidof -s essaim-hand)/fd/*")[1]


def death_does_not_pet(host):
    """libvirt hangs, and the hand is killed again and again after the permit's end. The times are the kernel's own."""
    host.sh("kill -STOP $(pidof essaimd libvirtd)")
    outlive_watchdog(host)
    end = int(host.sh(f"cat {STATE}").split()[1]) // 10**9 + 1
    host.sh(f"(while sleep 3; do [ $(cut -d. -f1 /proc/uptime) -lt {end + 4} ] || "
            "kill -KILL $(pidof essaim-hand); done) </dev/null >/dev/null 2>&1 &")
    wait_for(lambda: not host.is_on(), "the host is reset")
    line = next(line for line in host.console().splitlines() if "Initiating system reboot" in line)
    reset = float(line.split("[")[-1].split("]")[0])
    expect(reset < end + WATCHDOG_S + 2, f"the permit ended at {end} s, and the reset came at {reset} s")


@case("maintenance: an upgrade from the release, restarts and a shutdown never trip the watchdog", lasts=500)
def upgrade_and_shutdown(new_site):
    debs = packages.of_a_host()
    host = armed_host(new_site, packages.of_a_host(release=RELEASE), ("web", "own"))
    upgrades(host, debs)
    removal_is_refused(host)
    hand_acts_alone(host)
    shutdown_waits_for_guests(host)


@case("maintenance: removal stops the services, nowayout is petted, and a dying hand delays no reset", lasts=300)
def removal_and_reset(new_site):
    host = armed_host(new_site, packages.of_a_host(), ("web",))
    removal_stops_both(host)
    nowayout(host)
    death_does_not_pet(host)
