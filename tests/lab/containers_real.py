"""A Debian container on DRBD and on LVM, on two whole hosts with essaim-lxc and AppArmor, and without libvirt."""
from pathlib import Path
from typing import Any, Callable

import container_template
import packages
from case import case
from container_template import EXPECTED, LOOK, MARK
from drbd_tutorial import await_machines, await_roles, essaim, form
from site_of import Site, expect, wait_for

NEEDS_WHOLE_IMAGE = True
EXEC = "/usr/sbin/essaim --socket /run/essaim.sock --timeout 100s ct exec"
# The label of each process that has an ID of a container.
LABELS = "for p in /proc/[0-9]*; do [ $(stat -c %u $p) -lt 1879048192 ] || cat $p/attr/current; done 2>/dev/null; true"


def prepare(host: Any) -> None:
    host.sh("modprobe -a softdog loop && ip link add br0 up type bridge && vgcreate -q vg0 /dev/vdb", limit=120)
    packages.install(host, "essaim-lxc")
    host.sh("systemctl restart essaimd", limit=120)


def inside(site: Site, script: str, name: str = "mail") -> str:
    """From the witness, which has neither LXC nor libvirt."""
    return str(site["c"].sh(f"{EXEC} {name} sh", limit=300, data=f"set -e; {script}".encode())).strip()


def await_boot(site: Site, host: str, name: str = "mail") -> None:
    await_machines(site, [name], state="running", node=host)
    ask = f"{EXEC} {name} -- systemctl is-system-running --wait"
    state = wait_for(lambda: set(site["c"].try_(ask, 400)[1].split()) & {"running", "degraded"}, "a boot", 600, 3)
    expect(state == {"running"}, inside(site, "systemctl --failed", name))


def has_its_marks(site: Site, name: str = "mail") -> None:
    marks = inside(site, LOOK, name)
    expect(all(line in marks for line in EXPECTED), marks)


def create(site: Site, storage: str) -> None:
    site["a"].put("/root/debian-12.tar.zst", Path(container_template.debian()).read_bytes())
    for words in ("storage add mirror --type drbd --nodes a,b --on fast",
                  f"ct create mail --template /root/debian-12.tar.zst --disk 240M@{storage} --memory 128M --bridge br0 "
                  "--ip 192.0.2.9/24 --node a", "vm start mail"):
        essaim(site, words)
    await_boot(site, "a")
    inside(site, MARK)


def create_on_drbd(site: Site) -> None:
    create(site, "mirror")
    essaim(site, "vm set mail --ha restart")


def is_confined(site: Site) -> None:
    facts = inside(site, "cd /sys/fs/cgroup; cat memory.max cpu.max; head -1 /proc/meminfo")
    expect(facts.split()[:5] == [str(128 << 20), "100000", "100000", "MemTotal:", str(128 << 10)], facts)
    expect(inside(site, "echo max 2>&1 >/sys/fs/cgroup/memory.max || true; cat /sys/fs/cgroup/memory.max")
           .endswith(str(128 << 20)), "the guest cannot raise its limit")
    # find fails if the cgroup of a short-lived helper disappears during the search.
    search = "find /sys/fs/cgroup -path '*6c786331/cpuset.cpus' -exec cat {} + 2>/dev/null || true"
    expect(site["a"].sh(search).split() == ["0"],
           "it is bound to a CPU")
    expect(int(site["a"].sh("cat /proc/sys/fs/inotify/max_user_instances")) == 65536, "the package raises the limit")
    expect(site["a"].try_("systemctl restart 'essaim-lxc@*'")[0] != 0, "systemd refuses to restart its service")
    expect("/dev/drbd" not in site["a"].sh("cat /proc/1/mounts"), "the host does not see the mount")
    labels = set(site["a"].sh(LABELS).splitlines())
    expect(labels == {"lxc-essaim (enforce)"}, f"all its processes have the AppArmor profile: {labels}")
    denied = inside(site, "cd /dev/.lxc/proc; stat -c %a uptime; cat uptime 2>&1 || true")
    expect(denied == "444\ncat: uptime: Permission denied", f"the profile denies a file that all may read: {denied}")
    options = "-p PrivateNetwork=yes -p PrivateDevices=yes -p ProtectKernelTunables=yes -p DynamicUser=yes"
    inside(site, f"systemd-run --wait {options} true </dev/null")


def grow(site: Site, storage: str = "mirror") -> None:
    before = int(inside(site, "df -m --output=size / | tail -1"))
    essaim(site, f"volume extend {storage}/mail +60M")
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
    has_its_marks(site)


def cut_power(site: Site) -> None:
    await_machines(site, ["mail"], protected=True)
    written = inside(site, "head -c 1M /dev/urandom >/srv/data; sync; sha256sum /srv/data")
    site["b"].power_off()
    await_boot(site, "a")
    expect(inside(site, "sha256sum /srv/data") == written, "the synced file is on a")
    has_its_marks(site)


def lose_the_permit(site: Site) -> None:
    """Unless its I/O is frozen, the guard stops it and the host stays on."""
    a = site["a"]
    site["c"].link(0, False)
    wait_for(lambda: not a.sh(LABELS).strip(), "the guard kills the container", 200, 2)
    wait_for(lambda: a.sh("cat /sys/class/watchdog/watchdog0/state") == "inactive\n", "the watchdog is off", 200, 2)
    site["c"].link(0, True)
    await_boot(site, "a")


def freeze(site: Site) -> None:
    """DRBD holds every write, so the unmount cannot finish."""
    a = site["a"]
    a.sh("drbdadm suspend-io all")
    site["c"].power_off()
    wait_for(lambda: not a.is_on(), "the watchdog resets the host", 200)
    expect("Initiating system reboot" in a.console(), a.console())


def run(new_site: Any, *parts: Callable[[Site], None]) -> None:
    site = new_site(count=3, whole="ab", disk_mib=1024)
    for name in "ab":
        site[name].words += " apparmor=1"
    site.boot()
    site.at_once(prepare, "ab")
    for part in (form, *parts):
        print(f"     {part.__name__}", flush=True)
        part(site)


@case("containers: Debian on DRBD has limits, grows, migrates and survives a power cut", lasts=900)
def on_drbd(new_site: Any) -> None:
    run(new_site, create_on_drbd, is_confined, grow, stop_with_its_unit, migrate, cut_power, lose_the_permit, freeze)


def create_on_lvm(site: Site) -> None:
    create(site, "fast")
    grow(site, "fast")


def change_cards(site: Site) -> None:
    essaim(site, "vm attach mail --bridge br0")
    mac = inside(site, "cat /sys/class/net/eth1/address")
    essaim(site, f"vm detach mail {mac}")
    expect(inside(site, "ls /sys/class/net").split() == ["eth0", "lo"], "the card is gone")


def lose_memory_and_lxcfs(site: Site) -> None:
    site["a"].sh("systemctl kill -s KILL lxcfs")
    said = inside(site, "(echo 1000 >/proc/self/oom_score_adj; exec dd if=/dev/zero of=/dev/null bs=200M count=1) "
                        "2>/dev/null || echo $?; systemctl is-active ssh")
    expect(said.split()[-2:] == ["137", "active"], f"only the process that exceeds the limit is killed: {said}")
    site["a"].sh("umount --lazy /var/lib/lxcfs; systemctl reset-failed lxcfs")  # The image lacks fuse3, which does it.


def move_and_check(site: Site, words: str) -> None:
    written = inside(site, "head -c 1M /dev/urandom >/srv/data; sha256sum /srv/data")
    essaim(site, f"vm migrate mail {words}")
    await_boot(site, "b")
    expect(inside(site, "sha256sum /srv/data") == written, "a file that was not synced has arrived")
    has_its_marks(site)
    essaim(site, "vm confirm mail")


def move_to_the_other_host(site: Site) -> None:
    move_and_check(site, "--to b")


def move_onto_drbd(site: Site) -> None:
    move_and_check(site, "--storage mirror")
    await_roles(site["b"], "mail", "Primary/Secondary")


def clone(site: Site) -> None:
    for words in ("vm shutdown mail", "vm clone mail twin --ip 192.0.2.10/24", "vm start twin --on a"):
        essaim(site, words)
    await_boot(site, "a", "twin")
    has_its_marks(site, "twin")
    facts = inside(site, "hostname; hostname -I; head -1 /proc/meminfo", "twin")
    expect(facts.split()[:4] == ["twin", "192.0.2.10", "MemTotal:", str(128 << 10)], facts)


@case("containers: Debian on LVM grows, moves to another host and onto DRBD, and is cloned", lasts=900)
def on_lvm(new_site: Any) -> None:
    run(new_site, create_on_lvm, change_cards, lose_memory_and_lxcfs, move_to_the_other_host, move_onto_drbd, clone)
