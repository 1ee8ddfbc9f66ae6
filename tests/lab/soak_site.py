"""The cluster of the soak test: two whole hosts with volatile disks, a witness, and the machine `web`.

Each host has a thin pool. Its data is on the disk that the faults hit, and its metadata on a disk of its own.
A machine that goes off, by a reboot or its watchdog, is switched on again unless its power is cut.
"""
import contextlib
import json
import os
import shutil
import subprocess
import threading
import time
from pathlib import Path
from typing import Any

import soak_guest
from drbd_tutorial import resource
from machine import Broken, Machine
from mirror_site import MOUNT, NETWORK
from site_of import Site, wait_for
from uefi_tpm import prepare_host
from volatile_disk import VolatileDisk

HOSTS, WITNESS = "ab", "c"
HOST_SETUP = r"""set -e
# Boots take most of the test's time, so these are left out.
mkdir -p /etc/systemd/system-generators
for name in nfs-server- rpc-pipefs- systemd-sysv- systemd-getty- systemd-gpt-auto- systemd-cryptsetup- \
    systemd-veritysetup- systemd-integritysetup- systemd-hibernate-resume- systemd-rc-local- systemd-debug-; do
    ln -sf /dev/null /etc/systemd/system-generators/${name}generator
done
for unit in nfs-server.service nfs-client.target rpcbind.service rpcbind.socket cron.service logrotate.timer \
    getty.target systemd-logind.service systemd-update-utmp.service systemd-update-utmp-runlevel.service \
    modprobe@drm.service modprobe@fuse.service modprobe@configfs.service modprobe@efi_pstore.service \
    modprobe@loop.service dev-hugepages.mount dev-mqueue.mount sys-kernel-debug.mount sys-kernel-tracing.mount; do
    ln -sf /dev/null /etc/systemd/system/$unit
done
echo 'devices { global_filter = [ "r|^/dev/drbd1[0-2][0-9][0-9]$|" ] }' >/etc/lvm/lvmlocal.conf
printf 'ON_SHUTDOWN=shutdown\nSHUTDOWN_TIMEOUT=1\n' >>/etc/default/libvirt-guests
systemctl start dbus.socket systemd-networkd  # The boot may not be over.
networkctl reload
"""
THIN_POOL = r"""set -e
# A pool that passes discards down leaks their blocks if the power is cut meanwhile.
vgcreate -q -s 1M vg0 /dev/vdb /dev/vdc
lvcreate -qy -n pool -L {pool_mib}M vg0 /dev/vdb
lvcreate -qy -n metadata -L 4M vg0 /dev/vdc
lvconvert -qy --type thin-pool --poolmetadata metadata --poolmetadataspare n --errorwhenfull y \
    --discards nopassdown vg0/pool
lvcreate -qy -n filler -V {disk_mib}M --thinpool pool vg0
"""


class SoakSite(Site):
    records_are_in_a_file = False
    definition = soak_guest.DEFINITION
    failover = "normal"
    level = 7
    disk_mib = 72  # Its thin pool has 8 less.
    pool_options = "--type lvm-thin --vg vg0 --pool pool"
    pool_folder = "/dev/vg0"

    def __init__(self, build: str) -> None:
        super().__init__(build, count=3, disk_mib=self.disk_mib, whole=HOSTS)
        self.lock = threading.Lock()  # for the switches below, and for power
        self.unplugged: list[str] = []
        self.cut_links: list[tuple[str, int]] = []
        self.hanging: list[str] = []
        self.last_on = dict.fromkeys(self.machines, 0.0)
        self.closing = False
        self.resource = ""  # of the guest's volume
        for machine in self:
            machine.disks.append(os.path.join(self.folder, f"{machine.name}.second"))
            with open(machine.disks[-1], "wb") as out:
                out.truncate(96 << 20)
            machine.volatile = {path: VolatileDisk(path) for path in machine.disks}
            if machine.whole:
                subprocess.run(["tune2fs", "-j", machine.disks[0]], check=True, capture_output=True)
                soak_guest.add_network_card(machine)

    def data_disk(self, host: str) -> VolatileDisk:
        return self[host].volatile[self[host].disks[1]]

    def order(self, words: str) -> Any:
        return self.essaim(WITNESS, f"{words} --timeout 120s", limit=300)

    def ask(self, name: str, words: str) -> dict[str, Any]:
        """The answer of a command, or nothing if that machine or its daemon is away."""
        program = "essaim" if self[name].whole else "/usr/sbin/essaim --socket /run/essaim.sock"
        try:
            return dict(json.loads(self[name].try_(f"{program} --json {words} 2>/dev/null", limit=30)[1]))
        except (Broken, OSError, ValueError):
            return {}

    def guest(self, viewer: str = WITNESS) -> dict[str, Any]:
        guests = self.ask(viewer, "vm list").get("vms", [])
        return next((vm for vm in guests if vm["managed"] and vm["name"] == "web"), {})

    def volumes(self, viewer: str = WITNESS) -> list[dict[str, Any]]:
        return list(self.ask(viewer, "drbd list").get("resources", []))

    def volume(self, viewer: str = WITNESS) -> dict[str, Any]:
        return next((one for one in self.volumes(viewer) if one.get("volume") == "mirror/web"), {})

    # ---- setting up ----

    def install(self) -> None:
        self.boot()
        self.at_once(self.install_host, HOSTS)
        self[WITNESS].sh(f"mkfs.ext4 -q /dev/vdb; {MOUNT}")
        self.start_daemon(WITNESS)
        self.essaim("a", "init a --profile default")
        for name, option in (("b", ""), (WITNESS, "--witness")):
            token = self.essaim("a", f"token create {option}")["token"]
            self.essaim(name, f"join {self.address('a')} --token {token} {option}", limit=120)
        wait_for(lambda: self.whole() and self.status(WITNESS).get("level", 0) >= self.level, "the cluster is whole",
                 step=2)
        wait_for(lambda: [node["libvirt"] for node in self.order("vm list")["nodes"]].count("seen") == 2,
                 "both hosts report their libvirt", limit=300, step=2)
        self.order(f"storage add thin {self.pool_options} --nodes a,b")
        self.order(f"storage add mirror --type drbd --nodes a,b --on thin --network {NETWORK}")
        self.at_once(lambda host: self.essaim(host.name, f"repository add on-{host.name} /srv/{host.name} --timeout 5m",
                                              limit=400), HOSTS)
        self.at_once(lambda host: host.sh("sync", limit=120), HOSTS)
        for machine in self:
            threading.Thread(target=self._keep_on, args=(machine,), daemon=True).start()

    def install_host(self, host: Machine) -> None:
        host.put("/etc/systemd/network/12-soak.network", soak_guest.NETWORK_FILE.format(number=host.number))
        host.sh(HOST_SETUP, limit=300)
        self.create_pool(host)
        host.put("/usr/bin/restic", Path(shutil.which("restic") or "").read_bytes())
        host.sh(f"chmod +x /usr/bin/restic; mkdir /srv/{host.name}")
        prepare_host(host)

    def create_pool(self, host: Machine) -> None:
        host.sh(THIN_POOL.format(disk_mib=self.disk_mib, pool_mib=self.disk_mib - 8), limit=300)

    def remove_volume(self, host: str, path: str) -> None:
        self[host].sh(f"lvremove -y {path}")

    def create_guest(self) -> None:
        a = self["a"]
        self.order(f"volume create mirror/web {soak_guest.VOLUME_MIB}M")
        name = resource(a, "web")
        a.sh(f"drbdadm primary {name} && dd of=/dev/essaim/mirror/web conv=fsync", data=soak_guest.image())
        self[WITNESS].put("/run/web.xml", self.definition)
        for words in ("vm define /run/web.xml --node a", "vm set web --ha restart", "vm start web"):
            self.order(words)

    def set_failover(self, kind: str) -> None:
        self.order(f"vm set web --failover {kind}")
        wait_for(lambda: self.guest().get("failover_in_effect") == kind, f"fail-over is {kind}", step=1)

    def remove_guest(self) -> None:
        self.order("vm stop web")
        self.order("vm undefine web")
        wait_for(lambda: not self.order("vm list")["vms"], "no host reports the machine", step=1)
        for one in self.volumes():
            self.order(f"volume remove {one['volume']}")

    # ---- power ----

    def apply_switches(self, name: str) -> None:
        """Makes a machine's links and disk follow the switches. The caller holds the lock."""
        machine = self[name]
        if machine.is_on():
            with contextlib.suppress(Broken, OSError, ValueError):  # It may go off meanwhile.
                for link in (0, 1):
                    machine.link(link, (name, link) not in self.cut_links)
        if machine.whole:
            self.data_disk(name).hang(name in self.hanging)

    def _keep_on(self, machine: Machine) -> None:
        while not self.closing:
            time.sleep(0.5)
            with self.lock:
                if machine.is_on():
                    self.last_on[machine.name] = time.monotonic()
                if machine.is_on() or machine.name in self.unplugged or self.closing:
                    continue
                machine.power_on()
                self.apply_switches(machine.name)
            with contextlib.suppress(Broken, OSError):  # Its power may be cut again.
                machine.wait_up()
                if not machine.whole:
                    machine.sh(MOUNT)
                    self.start_daemon(machine.name)

    def close(self) -> list[str]:
        with self.lock:
            self.closing = True
        return list(super().close())
