"""A Debian container on DRBD, on two whole hosts with essaim-lxc and AppArmor, and without libvirt."""
from pathlib import Path
from typing import Any

import container_template
import packages
from case import case
from container_template import EXPECTED, LOOK, MARK
from drbd_tutorial import await_machines, await_roles, essaim, form
from site_of import Site, expect, wait_for

NEEDS_WHOLE_IMAGE = True


def prepare(host: Any) -> None:
    host.sh("modprobe -a softdog loop && ip link add br0 up type bridge && vgcreate -q vg0 /dev/vdb", limit=120)
    packages.install(host, "essaim-lxc")
    host.sh("systemctl restart essaimd", limit=120)


def inside(site: Site, script: str) -> str:
    """From the witness, which has neither LXC nor libvirt."""
    return str(site["c"].sh("/usr/sbin/essaim --socket /run/essaim.sock --timeout 100s ct exec mail sh", limit=300,
                            data=f"set -e; {script}".encode())).strip()


def await_boot(site: Site, host: str) -> None:
    await_machines(site, ["mail"], state="running", node=host)
    ask = "/usr/sbin/essaim --socket /run/essaim.sock --timeout 100s ct exec mail -- systemctl is-system-running --wait"
    state = wait_for(lambda: set(site["c"].try_(ask, 400)[1].split()) & {"running", "degraded"}, "a boot", 600, 3)
    expect(state == {"running"}, inside(site, "systemctl --failed"))


def create(site: Site) -> None:
    site["a"].put("/root/debian-12.tar.zst", Path(container_template.debian()).read_bytes())
    for words in ("storage add mirror --type drbd --nodes a,b --on fast",
                  "ct create mail --template /root/debian-12.tar.zst --disk 240M@mirror --memory 128M --bridge br0 "
                  "--ip 192.0.2.9/24", "vm set mail --ha restart", "vm start mail"):
        essaim(site, words)
    await_boot(site, "a")
    inside(site, MARK)


def is_confined(site: Site) -> None:
    facts = inside(site, "cd /sys/fs/cgroup; cat memory.max cpu.max; head -1 /proc/meminfo; cat /proc/1/attr/current")
    expect(facts.split()[:5] == [str(128 << 20), "100000", "100000", "MemTotal:", str(128 << 10)], facts)
    expect("lxc-" in facts, f"it has an AppArmor profile: {facts}")
    expect(inside(site, "echo max 2>&1 >/sys/fs/cgroup/memory.max || true; cat /sys/fs/cgroup/memory.max")
           .endswith(str(128 << 20)), "the guest cannot raise its limit")
    expect("/dev/drbd" not in site["a"].sh("cat /proc/1/mounts"), "the host does not see the mount")


def grow(site: Site) -> None:
    before = int(inside(site, "df -m --output=size / | tail -1"))
    essaim(site, "volume extend mirror/mail +60M")
    expect(int(inside(site, "df -m --output=size / | tail -1")) > before + 40, "the file system has grown")


def stop_with_its_unit(site: Site) -> None:
    """That is what a shutdown of the host does. The volume grows meanwhile."""
    before = int(inside(site, "df -m --output=size / | tail -1"))
    site["a"].sh("systemctl stop 'essaim-lxc@*'", limit=200)
    await_machines(site, ["mail"], state="off", wanted="off")
    essaim(site, "volume extend mirror/mail +40M")
    essaim(site, "vm start mail")
    await_boot(site, "a")
    expect(int(inside(site, "df -m --output=size / | tail -1")) > before + 20, "it has grown at the start")


def migrate(site: Site) -> None:
    await_machines(site, ["mail"], protected=True)
    essaim(site, "vm migrate mail --to b")
    await_boot(site, "b")
    await_roles(site["b"], "mail", "Primary/Secondary")


def cut_power(site: Site) -> None:
    await_machines(site, ["mail"], protected=True)
    written = inside(site, "head -c 1M /dev/urandom >/srv/data; sync; sha256sum /srv/data")
    site["b"].power_off()
    await_boot(site, "a")
    expect(inside(site, "sha256sum /srv/data") == written, "the synced file is on a")
    marks = inside(site, LOOK)
    expect(all(line in marks for line in EXPECTED), marks)


def freeze(site: Site) -> None:
    """DRBD holds every write, so the unmount cannot finish."""
    a = site["a"]
    a.sh("drbdadm suspend-io all")
    site["c"].power_off()
    wait_for(lambda: not a.is_on(), "the watchdog resets the host", 200)
    expect("Initiating system reboot" in a.console(), a.console())


@case("containers: Debian on DRBD has limits, grows, migrates and survives a power cut", lasts=900)
def on_drbd(new_site: Any) -> None:
    site = new_site(count=3, whole="ab")
    for name in "ab":
        site[name].words += " apparmor=1"
    site.boot()
    site.at_once(prepare, "ab")
    for part in (form, create, is_confined, grow, stop_with_its_unit, migrate, cut_power, freeze):
        print(f"     {part.__name__}", flush=True)
        part(site)
