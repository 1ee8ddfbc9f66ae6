"""Each refusal of a migration, a revert or a confirm prints a command. These cases run it, and then expect success.

Some commands only show the obstacle. Such a command must work too, and the case then removes the obstacle by hand.
"""
import os
import re
from pathlib import Path
from typing import Any

import counter
from case import case
from cluster import expect, wait_for
from migration_guests import MIB, advice, cd, follow, running, small_storage, state, to
from migration_site import FOLDER, Site
from restart import armed
from vm_needs import LOCAL, define, disk, qcow2, xml_file
from vms import essaim, row_of

NETWORK = "<network><name>lan</name><forward mode='bridge'/><bridge name='br0'/></network>"
BACKUP = """<domainbackup mode='pull'><server transport='unix' socket='{folder}/backup.sock'/>
<disks><disk name='vda' type='file'><scratch file='{folder}/scratch'/></disk></disks></domainbackup>"""
BACKING = "<backingStore type='file'><format type='raw'/><source file='{path}'/><backingStore/></backingStore>"


def moves(s: Site, name: str, *options: str, node: int = 2) -> None:
    """The hosts' reports may lag behind a repair."""
    words = (*to(name, node), *options)
    try:
        wait_for(lambda: s.c.essaim(3, *words, "--dry-run", check=False).returncode == 0, "it could move", 60, 1)
    finally:
        s.c.essaim(3, *words, as_json=False)
    arrived(s, name, node)


def arrived(s: Site, name: str, node: int = 2) -> None:
    expect(name in s.defined(node) and name not in s.defined(3 - node), f"'{name}' is on n{node} only")


def obey(s: Site, name: str, says: str, *options: str, host: int = 1, editor: str = "true") -> None:
    """Waits until the migration is refused for that reason, and runs the command on that host."""
    words = (*to(name, 2), *options)
    said = [""]

    def is_refused() -> bool:
        said[0] = s.c.essaim(3, *words, "--dry-run", check=False).stdout
        return says in said[0]
    try:
        wait_for(is_refused, f"refused with '{says}'", 30, 1)
    except AssertionError as failure:
        raise AssertionError(f"{failure}: {said[0]}") from None
    follow(s, advice(s, *words, says=says), host, editor)


def counting(s: Site, name: str, more: str = "", path: str = "", cpu: str = "") -> None:
    """Starts a guest that shuts down when it is asked to."""
    path = path or s.h.disk(name)
    s.file(1, path).write_bytes(counter.image())
    definition = counter.DOMAIN.format(name=name, path=path, more=more).replace("</os>", f"</os>{cpu}")
    essaim(s.h, 3, "define", xml_file(s.h, definition), "--node", "n1")
    essaim(s.h, 3, "start", name)
    wait_for(lambda: counter.read(s.file(1, path)).count, f"'{name}' counts", 60)


def goes_offline(s: Site, name: str, says: str) -> None:
    obey(s, name, says)
    arrived(s, name)
    expect(state(s, 2, name) == "running", f"'{name}' runs again")
    essaim(s.h, 3, "stop", name)


@case("migration advice: what the target lacks", lasts=60, long=True)
def target_lacks(clusters: list[Any]) -> None:
    s = Site(clusters)
    h = s.h
    define(h, "net", disk(h.disk("net")))
    h[1].virsh("attach-interface", "net", "network", "lan", "--config")
    obey(s, "net", "no network 'lan'", host=2)
    h[2].virsh("net-define", xml_file(h, NETWORK))
    obey(s, "net", "is not active", host=2)
    moves(s, "net")

    define(h, "twin", disk(h.disk("twin")))
    h[2].virsh("define", h.definition("twin"))
    obey(s, "twin", "another machine of that name", host=2)
    moves(s, "twin")

    for node in (1, 2):
        s.file(node, f"{FOLDER}/taken.raw").write_bytes(bytes([node]) * MIB)
    define(h, "taken", disk(f"{FOLDER}/taken.raw"))
    obey(s, "taken", "exists on the target already")
    obey(s, "taken", "applies to none of its disks", "--storage", "other=vms")
    obey(s, "taken", "takes FROM=TO", "--storage", "local=")
    moves(s, "taken", "--storage", "vms")

    folder = small_storage(s, (32, 8))
    s.file(1, f"{folder}/large.raw").write_bytes(os.urandom(9 * MIB))
    define(h, "large", disk(f"{folder}/large.raw"))
    obey(s, "large", "are needed")
    moves(s, "large", "--storage", "local")

    listen = f"<graphics type='vnc' autoport='yes' listen='{s.c.network.ip(1)}'/>"
    counting(s, "screen", listen)
    obey(s, "screen", "not an address of the new host", editor=f"sed -i s/{s.c.network.ip(1)}/127.0.0.1/")
    goes_offline(s, "screen", "the running guest differs")

    fixed = "<graphics type='vnc' port='5977' autoport='no'/>"
    define(h, "first", fixed, node=2)
    essaim(h, 3, "start", "first")
    define(h, "second", fixed)
    obey(s, "second", "fixed port 5977", editor="sed -i s/5977/5978/")
    moves(s, "second")
    essaim(h, 3, "start", "second")


@case("migration advice: what a machine would lose", lasts=60)
def machine_would_lose(clusters: list[Any]) -> None:
    s = Site(clusters)
    h = s.h
    running(s, "history", disk(qcow2(f"{h.shared}/history.qcow2"), image="qcow2"))
    h[1].virsh("snapshot-create-as", "history", "before")
    offline = advice(s, *to("history", 2), says="only an offline migration takes its snapshots")
    expect(offline == "essaim vm migrate history --to n2 --offline", offline)
    h[1].virsh("snapshot-delete", "history", "before")
    h[1].virsh("checkpoint-create-as", "history", "monday")
    obey(s, "history", "checkpoint 'monday'")
    h[1].save("history")
    obey(s, "history", "saved memory")
    moves(s, "history")

    s.file(1, f"{FOLDER}/base.raw").write_bytes(b"\7" * MIB)
    overlay = qcow2(f"{h.shared}/overlay.qcow2", "-u", "-b", f"{FOLDER}/base.raw", "-F", "raw")
    define(h, "overlay", disk(overlay, image="qcow2"))
    obey(s, "overlay", "local backing file")
    h[1].virsh("start", "overlay")  # Its host reads the image's header again.
    moves(s, "overlay")
    essaim(h, 3, "stop", "overlay")
    s.run(2, "qemu-io", "-c", "read -P 7 0 1M", overlay)

    top = f"{FOLDER}/top.qcow2"
    s.run(1, "sh", "-ec", f"qemu-img create -f qcow2 -b base.raw -F raw {top}; qemu-img snapshot -c inner {top}")
    define(h, "top", disk(top, image="qcow2"))
    obey(s, "top", "would lose its internal snapshots")
    s.run(1, "qemu-img", "snapshot", "-d", "inner", top)
    moves(s, "top")

    define(h, "folder", f"<filesystem type='mount'><source dir='{FOLDER}'/><target dir='x'/></filesystem>")
    obey(s, "folder", "attached from its host", editor=f"sed -i s,{FOLDER},{h.shared},")
    moves(s, "folder")

    s.file(1, f"{FOLDER}/common.raw").write_bytes(bytes(MIB))
    for name in ("one", "other"):
        define(h, name, disk(f"{FOLDER}/common.raw"))
    obey(s, "one", "needs its disk")
    h[1].virsh("detach-disk", "other", "vda", "--config")
    moves(s, "one")

    counting(s, "guarded")
    essaim(h, 3, "set", "guarded", "--ha", "restart")
    armed(h, 3, "guarded")
    obey(s, "guarded", "could not fail over", "--storage", "vms=local")
    moves(s, "guarded", "--storage", "vms=local")


@case("migration advice: what only the running guest has", lasts=90)
def running_guest(clusters: list[Any]) -> None:
    s = Site(clusters)
    h = s.h
    counting(s, "plugged")
    h[1].virsh("attach-disk", "plugged", h.disk("more"), "vdb", "--live")
    goes_offline(s, "plugged", "only until the guest stops")

    s.add_bridge(1, "br9")
    counting(s, "bridged", "<interface type='bridge'><source bridge='br9'/><model type='virtio'/></interface>")
    h[1].virsh("detach-interface", "bridged", "bridge", "--config")
    goes_offline(s, "bridged", "the running guest differs")

    s.file(1, f"{FOLDER}/config.img").write_bytes(bytes(MIB))
    counting(s, "readonly", disk(f"{FOLDER}/config.img", "vdb", more="<readonly/>"))
    goes_offline(s, "readonly", "read-only or shareable")

    counting(s, "paused")
    essaim(h, 3, "pause", "paused")
    obey(s, "paused", "cannot shut down", "--offline")
    moves(s, "paused", "--offline")
    essaim(h, 3, "stop", "paused")

    counting(s, "inserted", "<disk device='cdrom'><target dev='hdc' bus='ide'/></disk>")
    s.file(1, f"{FOLDER}/tools.iso").write_bytes(bytes(MIB))
    h[1].virsh("change-media", "inserted", "hdc", f"{FOLDER}/tools.iso", "--live")
    obey(s, "inserted", "is missing")
    moves(s, "inserted")
    essaim(h, 3, "stop", "inserted")

    define(h, "uefi", disk(h.disk("uefi")), firmware=" firmware='efi'")
    essaim(h, 3, "start", "uefi")
    essaim(h, 3, "pause", "uefi")
    obey(s, "uefi", "saves the UEFI variables")
    moves(s, "uefi")
    essaim(h, 3, "stop", "uefi")


@case("migration advice: a failed disk, a backup job, another CPU and another backing file", lasts=60)
def guest_is_hindered(clusters: list[Any]) -> None:
    s = Site(clusters)
    h = s.h
    path = h.disk("failing")
    Path(path).write_bytes(counter.image())
    stopping = counter.DOMAIN.replace("type='raw'", "type='raw' error_policy='stop'")
    essaim(h, 3, "define", xml_file(h, stopping.format(name="failing", path=path, more="")), "--node", "n1")
    essaim(h, 3, "start", "failing")
    limit = "prlimit --pid $(cat /run/libvirt/qemu/failing.pid) --fsize="
    s.run(1, "sh", "-c", f"{limit}512:")
    h.become(3, "failing", {"n1": "paused"})
    command = advice(s, *to("failing", 2), says="paused by an I/O error")
    s.run(1, "sh", "-c", f"{limit}unlimited:")
    follow(s, command)
    moves(s, "failing")
    essaim(h, 3, "stop", "failing")

    counting(s, "saved")
    h[1].virsh("backup-begin", "saved", xml_file(h, BACKUP.format(folder=FOLDER)))
    obey(s, "saved", "running a job")
    h[1].virsh("domjobabort", "saved")
    moves(s, "saved")
    essaim(h, 3, "stop", "saved")

    for name in ("old", "new"):
        s.file(1, f"{FOLDER}/{name}.raw").write_bytes(name[0].encode() * MIB)
    top = f"{FOLDER}/top.qcow2"
    s.run(1, "qemu-img", "create", "-f", "qcow2", "-b", "old.raw", "-F", "raw", top)
    define(h, "top", disk(top, image="qcow2", more=BACKING.format(path=f"{FOLDER}/new.raw")))
    obey(s, "top", "name different backing files")
    s.run(1, "qemu-img", "rebase", "-u", "-b", f"{FOLDER}/new.raw", "-F", "raw", top)
    moves(s, "top")
    s.run(2, "qemu-io", "-c", f"read -P {ord('n')} 0 1M", top)

    remove_cpu_feature(s, 2, "popcnt")
    counting(s, "modern", cpu="<cpu mode='maximum'/>")
    goes_offline(s, "modern", "does not offer its CPU")


def remove_cpu_feature(s: Site, node: int, feature: str) -> None:
    """libvirt takes the host's CPU from its cached answers of QEMU."""
    s.h[node].virsh("capabilities")
    s.h[node].stop_libvirt()
    for path in Path(s.h[node].folder, "cache/qemu/capabilities").glob("*.xml"):
        path.write_text(re.sub(f"(name='{feature}' type='boolean' value=)'true'", r"\1'false'", path.read_text()))
    s.h[node].start_libvirt()


@case("migration advice: vm start --on compares CD images too", lasts=15)
def other_seed(clusters: list[Any]) -> None:
    s = Site(clusters)
    seed, start = f"{FOLDER}/seed.img", ("vm", "start", "web", "--on")
    for node in (1, 2):
        s.file(node, seed).write_bytes(b"seed" * 1024)
    define(s.h, "web", disk(s.h.disk("web")) + cd(seed))
    s.c.essaim(3, *start, "n2", as_json=False)
    essaim(s.h, 3, "stop", "web")
    s.file(1, seed).write_bytes(b"SEED" * 1024)
    follow(s, advice(s, *start, "n1", says="a different file"))
    s.c.essaim(3, *start, "n1", as_json=False)
    expect(seed not in s.h[1].virsh("domblklist", "web").stdout, "it runs without the other file")


@case("migration advice: an evacuation adds up the memory that the running guests have", lasts=30, long=True)
def memory_adds_up(clusters: list[Any]) -> None:
    s = Site(clusters)
    free_kib = sum(map(int, re.findall(r"(?:MemAvailable|SwapFree): +(\d+)", Path("/proc/meminfo").read_text())))
    for name in ("one", "two"):  # The guests touch next to none of it.
        define(s.h, name, disk(s.h.disk(name)), sizes=f"<memory unit='MiB'>{free_kib * 2 // 3 >> 10}</memory>")
        essaim(s.h, 3, "start", name)
        s.c.essaim(3, *to(name, 2), "--dry-run")
    evacuate, reason = ("node", "evacuate", "n1"), "the machines before it need"
    follow(s, advice(s, *evacuate, says=reason), 2)
    for name in ("one", "two"):
        s.h[1].virsh("setmaxmem", name, "64M", "--config")
    said = s.c.essaim(3, *evacuate, "--dry-run", "--timeout", "50s", as_json=False)
    expect("migrates live" in said and "started again" in said and reason in said, f"one must be restarted: {said}")
    essaim(s.h, 3, "stop", "two")
    expect("migrates live" in s.c.essaim(3, *evacuate, "--dry-run", as_json=False), "the other fits as it is")
    essaim(s.h, 3, "stop", "one")


@case("migration advice: the refusals of vm revert", lasts=40)
def revert_refusals(clusters: list[Any]) -> None:
    s = Site(clusters)
    h, revert = s.h, ("vm", "revert", "web", "--confirm", "web")
    s.c.essaim(3, "volume", "create", "local/web", "1M", "--node", "n1", as_json=False)
    s.create(FOLDER)
    follow(s, advice(s, *revert, says="no old disks"))
    s.migrate(2, "--storage", "vms")
    essaim(h, 3, "set", "web", "--ha", "restart")
    follow(s, advice(s, *revert, says="could not fail over"))
    for viewer in (1, 2, 3):
        h.become(viewer, "web", {"n2": "running"})
    follow(s, advice(s, *revert, says="it is running"))
    said = s.c.refused(3, *revert[:-1], "db", says=["must repeat"])
    follow(s, re.findall(r"essaim vm revert web --confirm \w+", said)[0])
    essaim(h, 3, "start", "web")
    s.counts_on(1, boots=2)
    expect(row_of(h, 3, "web")["placed"] == "n1", "it is back on n1")
    follow(s, advice(s, "vm", "confirm", "web", says="it was reverted"))
    expect(s.c.essaim(3, "volume", "kept")["kept"] == [], "the newer disk is deleted by its number")

    essaim(h, 3, "stop", "web")
    s.migrate(2)
    s.file(2, s.path).unlink()
    s.c.refused(3, "vm", "confirm", "web", says=["only copy", "essaim vm revert web"])
    s.c.essaim(3, *revert, as_json=False)
    expect(s.c.essaim(3, "volume", "kept")["kept"] == [], "a disk that is gone is not listed as kept")
    essaim(h, 3, "start", "web")
    s.counts_on(1, boots=3)


@case("migration advice: a storage that is declared by a link is refused, and the real folder works", lasts=20)
def linked_storage(clusters: list[Any]) -> None:
    s = Site(clusters)
    s.run(1, "sh", "-ec", f"mkdir {LOCAL}/data; ln -s data {LOCAL}/images")
    add = ("storage", "add", "--type", "dir", "--nodes", "n1", "--path")
    create = ("vm", "create", "web", "--memory", "64M", "--node", "n1", "--disk")
    s.c.essaim(3, *add, f"{LOCAL}/images", "link", as_json=False)
    said = s.c.refused(3, *create, "1M@link", says=["symbolic link"])
    real = s.run(1, "sh", "-c", re.findall(r"readlink -f [^\s)]+", said)[0]).strip()
    s.c.essaim(3, *add, real, "real", as_json=False)
    s.c.essaim(3, *create, "1M@real", as_json=False)
