"""machines_real.py: virtual machines on two Debians with systemd, libvirt and our packages, and the kernel's own watchdog.

    a, b  whole, with libvirtd: QEMU emulated within an emulated machine, so a guest is only firmware that finds nothing to boot
    c     a light one without libvirt: the third voter
"""
import time

import packages
from case import case
from site_of import expect, wait_for
from whole import users_of

NEEDS_WHOLE_IMAGE = True
HOSTS = "ab"
UUID = "22222222-2222-4222-8222-222222222222"
DOMAIN = f"""<domain type='qemu'><name>web</name><uuid>{UUID}</uuid><memory unit='MiB'>16</memory><vcpu>1</vcpu>
<os><type arch='x86_64' machine='pc'>hvm</type></os><features><acpi/></features>
<devices><emulator>/usr/bin/qemu-system-x86_64</emulator><serial type='pty'/>
<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>
"""
GIVEN_UP = 10  # after so many starts systemd would have, by its standard
LIBVIRT = "libvirtd.service libvirtd.socket libvirtd-ro.socket libvirt-guests.service virtlogd.socket"


def prepare(machine):
    """A host that has libvirt and a watchdog already, as its administrator set them up, gets our packages."""
    machine.put("/etc/modules-load.d/softdog.conf", "softdog\n")
    machine.sh(f"systemctl restart systemd-modules-load && systemctl enable --now {LIBVIRT}", limit=120)
    packages.install(machine)
    machine.sh("systemctl restart essaimd", limit=120)


def running(machine):
    return machine.sh("virsh -q -c qemu:///system list --name", limit=120).split()


def emulators(machine):
    """Who runs QEMU there."""
    return users_of(machine, "/usr/bin/qemu-system-x86_64")


def row(site, viewer):
    return next((vm for vm in site.essaim(viewer, "vm list", check=False).get("vms", []) if vm["managed"]), {})


def from_the_command_line(site):
    """c has no libvirt; a's hand starts the machine for it."""
    a, b = site["a"], site["b"]
    site["c"].put("/root/web.xml", DOMAIN)
    site.essaim("c", "vm define /root/web.xml --node a --timeout 60s", limit=120)
    site.essaim("c", "vm start web --timeout 120s", limit=180)
    expect(running(a) == ["web"] and emulators(a) == {"libvirt-qemu"}, "it runs on a, as Debian's libvirt has them run")
    b.put("/root/web.xml", DOMAIN)
    b.sh("virsh -c qemu:///system define /root/web.xml", limit=120)
    status, said = b.try_("virsh -c qemu:///system start web 2>&1", limit=120)
    expect(status == 1 and "the cluster has placed it on 'a'" in said, f"b's libvirt asks the installed hook: {said}")
    b.sh("virsh -c qemu:///system undefine web", limit=120)
    site.essaim("b", "vm stop web --timeout 60s", limit=120)
    expect(running(a) == [] and emulators(a) == set(), "it was switched off")


def guarded(site):
    site.essaim("c", "vm start web --timeout 120s", limit=180)
    site.essaim("c", "vm set web --ha restart --timeout 60s", limit=120)
    wait_for(lambda: row(site, "c").get("ha") == "restart", "a guards it, by its kernel's watchdog")
    expect("softdog" in site["a"].sh("readlink -f /sys/class/watchdog/watchdog0/device/driver /sys/module/softdog; "
                                     "cat /sys/class/watchdog/watchdog0/identity"), "which is softdog")


def reset_by_its_watchdog(site):
    """a is cut off, and neither its daemon nor its libvirt does anything any more: the machine cannot be switched off."""
    a, b = site["a"], site["b"]
    if site.status("c")["master"]["name"] == "a":
        site.essaim("c", "master transfer c --timeout 30s", limit=60)
    a.sh("kill -STOP $(pidof essaimd) $(pidof libvirtd)")
    a.link(0, False)
    cut = time.monotonic()
    while a.is_on():
        both = running(b) != [] and a.is_on()
        expect(not both and time.monotonic() < cut + 120, f"it runs on both, or a is not reset: {time.monotonic() - cut:.1f} s")
        time.sleep(0.2)
    print(f"     reset {time.monotonic() - cut:.1f} s after the cut")
    expect("Initiating system reboot" in a.console(), f"softdog did it:\n{a.console()}")
    wait_for(lambda: running(b) == ["web"], "it is started on b")
    print(f"     started elsewhere {time.monotonic() - cut:.1f} s after the cut")


def back_after_the_boot(site):
    """As after a power failure: the host is up long before its switch, so it has no address, and then no master."""
    a, b = site["a"], site["b"]
    a.power_on()
    a.link(0, False)
    a.wait_up()
    wait_for(lambda: int(a.sh("systemctl show -P NRestarts essaimd")) > GIVEN_UP, "systemd does not give its daemon up")
    a.sh("ip addr add 10.9.0.1/24 dev eth0")
    wait_for(lambda: a.try_("essaim version")[0] == 0, "its daemon is back")
    time.sleep(8)  # longer than it waits between two looks
    expect(running(a) == [], "cut off, it starts nothing")
    a.link(0, True)
    wait_for(lambda: row(site, "a").get("placed") == "b", "it learns where the machine is")
    time.sleep(5)
    expect((running(a), running(b)) == ([], ["web"]), "and leaves it there")


def shut_down_in_order(site):
    """systemd has stopped libvirtd before the hand looks whether its machines are off; the watchdog is stopped all the same."""
    b = site["b"]
    wait_for(lambda: row(site, "c").get("ha") == "restart", "b guards it now")
    b.sh("virsh -c qemu:///system destroy web && systemctl poweroff --no-block", limit=120)
    wait_for(lambda: not b.is_on(), "b is off")
    expect("Power down" in b.console() and "Initiating system reboot" not in b.console(), f"by itself:\n{b.console()}")


@case("virtual machines by the installed packages, on real libvirt: only where placed; a host that cannot stop its own is reset", lasts=350)
def machines(new_site):
    site = new_site(count=3, whole=HOSTS).boot()
    site.at_once(prepare, HOSTS)
    site.form()
    wait_for(lambda: site.status("c").get("level", 0) >= 3, "the level is 3")
    told = lambda: {n["node"]: n["libvirt"] for n in site.essaim("c", "vm list", check=False).get("nodes", [])}
    wait_for(lambda: {"a": "seen", "b": "seen"}.items() <= told().items(), "c, which has none, hears of both hosts' libvirt")
    from_the_command_line(site)
    guarded(site)
    reset_by_its_watchdog(site)
    back_after_the_boot(site)
    shut_down_in_order(site)
