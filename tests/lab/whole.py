"""whole.py: a Debian with systemd in a machine: what only a real boot shows of package, units and privileges."""
import json

import packages
from case import case
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True
EXPOSURE_MOST = 30  # in tenths, as in tests/package


def cluster_of_one(machine):
    packages.install(machine)
    machine.sh("systemctl restart essaimd", limit=120)
    wait_for(lambda: machine.try_("essaim version")[0] == 0, "the daemon of the package answers")
    machine.sh("essaim init a --profile default && essaim kv put who a --timeout 30s", limit=60)


def users_of(machine, program):
    """Who runs it, by /proc: the tools of the package have no say in it."""
    return set(machine.sh(f"for p in /proc/[0-9]*; do [ \"$(readlink $p/exe)\" = {program} ] && "
                          "stat -c %U $p; done; true").split())


def looks_through_the_hand(machine):
    """Within both sandboxes: LVM, DRBD and the kernel's log are read, and a shared folder is marked, as root."""
    ask = lambda: json.loads(machine.sh("essaim --json storage list"))
    wait_for(lambda: ask()["nodes"] and ask()["nodes"][0]["lvm"] == "seen", "its LVM is seen")
    machine.sh("modprobe drbd")
    reader = "/usr/libexec/essaim/essaim-kernel-log"  # begun when DRBD's events have told what there is
    wait_for(lambda: users_of(machine, reader) == {"root"}, "DRBD's events came, and the kernel's log is read")
    machine.sh("mkdir -p /srv/vms && essaim storage add vms --type dir --path /srv/vms --shared --timeout 30s", limit=60)
    wait_for(lambda: [s["state"] for s in ask()["declared"][0]["seen"]] == ["fine"], "the folder is seen, with its marker")
    expect(machine.sh("stat -c %U /srv/vms/.essaim-storage").strip() == "root", "the hand made it")


HOOK = "#!/bin/sh\ncat >/run/hook.json; id -u >/run/hook.user\n"


def makes_volumes(machine):
    """What the hand's sandbox has to let through: device-mapper with udev, LVM's own archive, folders, hooks."""
    volume = lambda words: machine.sh(f"essaim volume {words} --timeout 60s", limit=120)
    machine.sh("pvcreate -q /dev/vdb && vgcreate -q vg0 /dev/vdb && lvcreate -q -y -L 200M -n srv vg0 && mkfs.ext4 -q /dev/vg0/srv", limit=120)
    machine.sh("essaim storage add fast --type lvm --vg vg0 --timeout 30s", limit=60)
    volume("create fast/web 8M")
    machine.sh("mkfs.ext4 -q /dev/vg0/web")
    volume("extend fast/web 12M")
    volume("snapshot fast/web monday --room 4M")
    expect(machine.sh("blockdev --getsize64 /dev/vg0/web /dev/vg0/monday").split() == [str(12 << 20)] * 2, "both are there")
    expect(machine.sh("ls /etc/lvm/archive | grep -c vg0").strip() not in ("", "0"), "LVM could write its archive")
    seen = lambda: any(v["name"] == "srv" for v in json.loads(machine.sh("essaim --json volume list"))["volumes"])
    wait_for(seen, "what was made by hand is seen")
    status, said = machine.try_("essaim volume create fast/huge 400M --timeout 60s 2>&1", 120)
    expect(status == 1 and "volume shrink /dev/vg0/srv" in said, f"who could give the room was looked at: {said}")
    for name in ("monday", "web"):
        volume(f"remove fast/{name}")
    volume("create vms/disk 4M")
    volume("snapshot vms/disk copy")
    volume("remove vms/disk")
    expect(machine.sh("ls /srv/vms").split() == ["copy.raw"], "files, too")
    plan = json.loads(machine.sh("essaim --json node add root@10.9.0.9 --dry-run"))
    expect(plan.get("package"), f"its own package can be had for other machines: {plan}")
    machine.put("/etc/essaim/hooks/before.d/who", HOOK)
    machine.sh("chmod 755 /etc/essaim/hooks/before.d/who")
    volume("remove vms/copy")
    heard = machine.sh("cat /run/hook.user /run/hook.json")
    expect(heard.startswith("0\n{") and "vms/copy" in heard, f"a hook is root, and reads what is to be done: {heard}")
    machine.sh("rm /etc/essaim/hooks/before.d/who")


def sees_its_machine(machine):
    """The daemon's own sandbox leaves it what it observes by itself."""
    clock = lambda: json.loads(machine.sh("essaim --json clock"))["nodes"]
    wait_for(lambda: clock() and not clock()[0]["unknown"], "the kernel says how its clock is kept")
    node = json.loads(machine.sh("essaim --json node show a"))
    expect(not node["usage"]["unknown"] and node["host"]["kernel"], f"{node}")
    found = json.loads(machine.sh("essaim --json doctor examine --node a 2>/dev/null || true"))["findings"]
    expect("FACTS_OLD" not in {f["code"] for f in found}, f"nothing of it is unknown: {found}")


UUID = "11111111-1111-4111-8111-111111111111"
STARTS = f"echo '<domain><name>web</name><uuid>{UUID}</uuid></domain>' | /etc/libvirt/hooks/qemu.d/essaim web prepare begin -"


def guards_machines(machine):
    """libvirt's hook asks the daemon, by the socket that the package gives both; libvirt itself sleeps in this one."""
    noted = f"echo '{UUID} web' >>/var/lib/essaim/vm.notes"
    machine.sh(f"{noted}; {STARTS}")  # the daemon knows that it is none of ours any more
    machine.sh("systemctl stop essaimd", limit=120)
    status, said = machine.try_(f"{noted}; {STARTS} 2>&1")
    expect(status == 1 and "essaimd does not answer" in said, f"without the daemon it is not started: {status} {said}")
    machine.sh("systemctl start essaimd", limit=120)
    wait_for(lambda: machine.try_("essaim kv get who --timeout 5s")[0] == 0, "it is back")


@case("the package, installed on a real Debian: hand as root, daemon not, hardened, up again after a boot and a kill", lasts=300)
def installed(new_site):
    site = new_site(count=1, whole=("a",)).boot()
    a = site["a"]
    expect(a.sh("cat /proc/1/comm").strip() == "systemd", "the first process is systemd")
    cluster_of_one(a)
    expect(users_of(a, "/usr/sbin/essaimd") == {"essaim"}, f"essaimd runs as {users_of(a, '/usr/sbin/essaimd')}")
    expect(users_of(a, "/usr/libexec/essaim/essaim-hand") == {"root"}, "the hand is root")
    looks_through_the_hand(a)
    makes_volumes(a)
    sees_its_machine(a)
    guards_machines(a)
    for unit in ("essaimd.service", "essaim-hand.service"):
        a.sh(f"systemd-analyze security --threshold={EXPOSURE_MOST} {unit}", limit=120)
    before = a.sh("systemctl show -P MainPID essaimd").strip()
    a.sh(f"kill -KILL {before}")
    wait_for(lambda: a.sh("systemctl show -P MainPID essaimd").strip() not in ("0", before), "systemd starts it again")
    a.sh("sync")
    a.power_off()
    a.power_on()
    a.wait_up()
    wait_for(lambda: a.try_("essaim kv get who --timeout 5s")[1].strip() == "a", "the member is back after the boot", 180)
    order = a.sh("systemctl show -P ActiveEnterTimestampMonotonic essaim-hand.socket essaimd.service").split()
    expect(int(order[0]) <= int(order[1]), f"the hand's socket is there before the daemon: {order}")
