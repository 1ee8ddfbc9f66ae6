"""The rolling reboot of examples/, with guests that run in QEMU and notice a restart."""
import subprocess
from pathlib import Path

import counter
from case import case
from cluster import Cluster, expect, wait_for
from migration_site import Site
from scripts import EXAMPLES, lines, start
from vm_needs import xml_file
from vms import essaim


@case("scripting: a rolling reboot moves real guests away and back, also if libvirt starts late", lasts=60, long=True)
def rolling_reboot(clusters: list[Cluster]) -> None:
    s = Site(clusters)
    c, h = s.c, s.h
    homes = {"web": 1, "db": 2}
    disks = {name: Path(h.shared, f"{name}.raw") for name in homes}
    for name, home in homes.items():
        disks[name].write_bytes(counter.image())
        essaim(h, 3, "define", xml_file(h, counter.DOMAIN.format(name=name, path=disks[name], more="")),
               "--node", f"n{home}")
        essaim(h, 3, "start", name)
        h.become(3, name, {f"n{home}": "running"})

    def script(i: int, *words: str) -> "subprocess.Popen[str]":
        return start(c, i, EXAMPLES / "rolling-reboot", *words, stdout=subprocess.DEVNULL, stderr=open(c[i].log, "a"))

    begun = [script(i, "begin", "sh", "-c", f"echo {i} >>reboots") for i in c.nodes]
    for count in (1, 2, 3):
        wait_for(lambda: len(lines(c, "reboots")) == count or any(one.poll() for one in begun), "the next reboot", 120)
        expect(not any(one.poll() for one in begun), "no host gave up")
        i = int(lines(c, "reboots")[-1])
        if i in h.hosts:
            expect((h[i].running(), h[3 - i].running()) == (set(), set(homes)), f"n{i} is empty when it reboots")
            h[i].stop_libvirt()
        c[i].terminate()
        c[i].start()
        finish = script(i, "finish")
        c.wait_whole()
        expect(len(lines(c, "reboots")) == count or i not in h.hosts, "the others wait for it")
        if i in h.hosts:
            wait_for(lambda: finish.poll() is not None or "trying again" in c[i].tail(1000), "it tries without libvirt")
            h[i].start_libvirt()
        expect(finish.wait(120) == 0, f"n{i} finishes")
    expect((h[1].running(), h[2].running()) == ({"web"}, {"db"}), "each guest is at home")
    for name, disk in disks.items():
        before = counter.read(disk).count
        wait_for(lambda: counter.read(disk).count > before, f"'{name}' counts")
        expect(counter.read(disk)[1:] == (1, 0), f"'{name}' booted once and lost nothing")
    wait_for(lambda: not c[1].ask("lock list"), "the lock is free")
