"""`vm migrate` between two real libvirt daemons, with a guest that notices lost writes and second copies."""
import os
import signal
from pathlib import Path

from case import case
from cluster import expect, wait_for
from migration_site import FOLDER, Site
from restart import armed
from vm_needs import LOCAL, TPM, define, disk, refused_both_ways, shown, state_files
from vms import Console, die, essaim, row_of

TO_N2 = ("vm", "migrate", "web", "--to", "n2")


def rolled_back(s, number, says):
    code, said = s.outcome(number)
    expect(code == 1 and says in said, f"it fails with '{says}': {code} {said}")
    s.runs_on(1)
    expect((s.files(1), s.files(2)) == (["web.raw"], []), f"nothing is left: {s.files(1)} {s.files(2)}")


def libvirt_pid(s, node):
    return int(Path(s.h[node].folder, "run/lab.pid").read_text())


def kill_libvirt(s, node):
    pid = libvirt_pid(s, node)
    os.kill(pid, signal.SIGKILL)
    wait_for(lambda: not os.path.exists(f"/proc/{pid}"), "libvirtd has ended")


@case("migration: local disks move live and offline, and a cancel leaves nothing behind", lasts=30)
def local_disks(clusters):
    s = Site(clusters)
    s.create(FOLDER, ballast_mib=48)
    ballast = s.file(1, s.path).read_bytes()[1024:]
    number = s.begin(2)
    s.c.refused(3, "op", "cancel", "--abandon", number, says=["may be running on either host"])
    s.c.essaim(3, "op", "cancel", number)
    rolled_back(s, number, "cancelled")
    expect("live to n2; copy" in s.migrate(2, "--dry-run")["text"], "the dry run names the method and the disk")
    for options, warns in ((["--offline", "--dry-run"], False), (["--dry-run"], True), ([], True)):
        said = str(s.migrate(2, *options))
        expect(("without KVM" in said) == warns, f"only a live migration warns of QEMU's emulation: {said}")
    s.runs_on(2)
    expect(len(s.files(1)) == 1 and "web.raw" not in s.files(1), f"the old disk is kept aside: {s.files(1)}")
    s.migrate(1, "--offline")
    s.runs_on(1, boots=2)
    expect(s.file(1, s.path).read_bytes()[1024:] == ballast, "the data has survived both copies")
    essaim(s.h, 3, "confirm", "web")
    wait_for(lambda: (s.files(1), s.files(2)) == (["web.raw"], []), "the old disks are removed")


@case("migration: a protected guest with an open console is evacuated and restored live", lasts=25)
def shared_disk(clusters):
    s = Site(clusters)
    s.create(s.h.shared)
    essaim(s.h, 3, "set", "web", "--ha", "restart")
    armed(s.h, 3, "web")
    console = Console(s.h, 3, "web")
    wait_for(lambda: "serial" in s.run(1, "ps", "-C", "essaim-virt", "-o", "args"), "the console is open")
    s.hook(2, "prepare", f"grep -qF . {s.h[2].watchdog}")  # The target's watchdog counts before the guest arrives.
    for verb, node in (("evacuate", 2), ("restore", 1)):
        done = s.c.essaim(3, "node", verb, "n1", check=False, as_json=False)
        expect(done.returncode == 0 and "'web' migrates live" in done.stderr, f"{verb}: {done.stderr}")
        expect(row_of(s.h, 3, "web")["ha"] == "restart", "it is still armed")
        s.runs_on(node)
    console.child.wait(30)
    wait_for(lambda: s.h[2].petted().endswith("V"), "n2 guards nothing any more")


@case("migration: what would fail is refused first, and a paused guest stays paused", lasts=40)
def refusals(clusters):
    s = Site(clusters)
    h = s.h
    s.create(FOLDER)
    refused_both_ways(h, *TO_N2[:-1], "n1", says=["already"])
    refused_both_ways(h, *TO_N2, "--storage", "local=none", says=["'none'"])
    refused_both_ways(h, *TO_N2, "--storage", "other=vms", says=["none of its disks"])
    refused_both_ways(h, *TO_N2, "--storage", "local=", says=["FROM=TO"])
    s.file(2, s.path).write_text("not ours")
    s.c.refused(3, *TO_N2, says=["web.raw"])
    expect(s.file(2, s.path).read_text() == "not ours", "a file in the way is not touched")
    s.file(2, s.path).unlink()
    wait_for(lambda: s.c.essaim(2, *TO_N2, "--dry-run", check=False).returncode == 0, "it could move again", 60, 1)
    s.run(2, "sh", "-c", f"mkdir {LOCAL}/tiny && mount -t tmpfs -o size=512K none {LOCAL}/tiny")
    s.c.essaim(3, "storage", "add", "tiny", "--type", "dir", "--path", f"{LOCAL}/tiny", "--nodes", "n2", as_json=False)
    too_small = (*TO_N2, "--storage", "tiny", "--offline")
    wait_for(lambda: "are needed" in s.c.refused(2, *too_small, "--dry-run"), "the dry run sees the lack of space")
    s.c.refused(2, *too_small, says=["'tiny'"])
    h[2].virsh("define", h.definition("web"))
    refused_both_ways(h, *TO_N2, says=["another machine of that name", "domrename"])
    h[2].virsh("undefine", "web")
    h[1].virsh("attach-interface", "web", "network", "lan", "--config")
    refused_both_ways(h, *TO_N2, says=["no network 'lan'"])
    h[1].virsh("detach-interface", "web", "network", "--config")
    uuid, virt = shown(h, "web")["uuid"], Path(h[2].hand).with_name("essaim-virt")
    for platform, says in (("pc-i440fx-99.0,", "machine type"), ("pc,qemu64,+avx512f", "avx512f"), ("pc,=0", "differ")):
        Path(h.shared, "xml").write_text(h[1].virsh("dumpxml", "web", "--inactive").stdout)
        said = s.run(2, "sh", "-c", f"{virt} receives {uuid} ,vda, {platform} <{h.shared}/xml")
        expect("does not offer" in said and says in said, f"{platform} is refused: {said}")
    essaim(h, 3, "pause", "web")
    s.migrate(2)
    expect(h[2].virsh("domstate", "web").stdout.strip() == "paused", "it is still paused")
    essaim(h, 3, "resume", "web")
    s.runs_on(2)
    h[2].virsh("attach-disk", "web", h.disk("more"), "vdb", "--live")
    refused_both_ways(h, *TO_N2[:-1], "n1", says=["only until the guest stops", "--offline"])


@case("migration: a dry run checks the new files, and a converted volume is renamed", lasts=25)
def new_files(clusters):
    s = Site(clusters)
    essaim(s.h, 3, "create", "web", "--memory", "64M", "--disk", "4M@local", "--node", "n1")
    s.h.become(2, "web", {"n1": "off"})
    s.file(2, f"{FOLDER}/web.raw").write_text("not ours")
    refused_both_ways(s.h, *TO_N2, says=["web.raw exists on the target"])
    s.migrate(2, "--format", "qcow2")
    expect(s.files(2) == ["web.qcow2", "web.raw"], f"the name states the format: {s.files(2)}")
    s.c.refused(3, "volume", "copy", "local/web", "other", says=["no managed volume"])
    s.run(1, "sh", "-c", f"mkdir {LOCAL}/own && truncate -s 1M {LOCAL}/own/db.img")
    define(s.h, "db", disk(f"{LOCAL}/own/db.img"))
    refused_both_ways(s.h, "vm", "migrate", "db", "--to", "n2", says=[f"mkdir -p {LOCAL}/own"])


@case("migration: UEFI variables, TPM state and a backing chain go along, off and live", lasts=60)
def state_and_chain(clusters):
    s = Site(clusters)
    h, data = s.h, os.urandom(1 << 20)
    s.add_storage("other")
    s.file(1, f"{FOLDER}/base.raw").write_bytes(data)
    for name, live in (("off", False), ("live one", True)):
        image = f"{name.split()[0]}.qcow2"
        s.run(1, "qemu-img", "create", "-f", "qcow2", "-b", "base.raw", "-F", "raw", f"{FOLDER}/{image}")
        s.run(1, "qemu-io", "-c", "write -P 7 0 512", f"{FOLDER}/{image}")
        define(h, name, disk(f"{FOLDER}/{image}", image="qcow2") + TPM, firmware=" firmware='efi'")
        h[1].virsh("start", name, "--paused")
        essaim(h, 3, "stop", name)
        first, second = (state_files(h, node, name, shown(h, name)["uuid"]) for node in (1, 2))
        with open(first[0], "r+b") as variables:
            variables.seek(64 * 4096)  # The firmware leaves this block alone.
            variables.write(b"a mark")
        if live:
            essaim(h, 3, "start", name)
        essaim(h, 3, "migrate", name, "--to", "n2", "--storage", "local=other", "--format", "raw")
        expect(bool(h[2].running()) == live, "it runs only if it did")
        essaim(h, 3, "stop", name)
        expect(b"a mark" in second[0].read_bytes(), "the variables came along")
        expect(first[1].read_bytes()[-1024:] == second[1].read_bytes()[-1024:], "the TPM's keys came along")
        copy = f"{LOCAL}/other/{name.split()[0]}.raw"
        expect(copy in h[2].virsh("domblklist", name).stdout, "its definition names the copy")
        expect(s.file(2, copy).read_bytes() == b"\7" * 512 + data[512:], "the chain is one image")
    expect(s.file(1, f"{FOLDER}/base.raw").read_bytes() == data, "the backing file stays")


@case("migration: a full disk, a cut link and killed daemons leave one guest and no orphan", lasts=150)
def faults(clusters):
    s = Site(clusters)
    c = s.c
    s.create(FOLDER, ballast_mib=48)
    s.lead(3)
    for node in (1, 2):
        number = s.begin(2)
        kill_libvirt(s, node)
        s.h[node].start_libvirt()
        rolled_back(s, number, "stays on the source")
        wait_for(lambda: set(s.h.libvirt(3).values()) == {"seen"}, "both report their libvirt", 60)

    number = s.begin(2)
    c.network.isolate(2)
    wait_for(lambda: "None" in s.h[1].virsh("domjobinfo", "web", check=False).stdout, "the source gives up", 90, 1)
    s.counts_on(1, boots=1)
    c.network.heal()
    rolled_back(s, number, "stays on the source")

    for node in (1, 2):
        s.lead(node)
        number = s.begin(2)
        die(s.h, node)
        c[node].start()
        rolled_back(s, number, "stays on the source")
        wait_for(lambda: c.essaim(3, *TO_N2, "--dry-run", check=False).returncode == 0, "it can move again", 60, 1)

    s.lead(3)
    s.run(2, "sh", "-c", f"mkdir {LOCAL}/small && mount -t tmpfs -o size=400M none {LOCAL}/small")
    c.essaim(3, "storage", "add", "small", "--type", "dir", "--path", f"{LOCAL}/small", "--nodes", "n2", as_json=False)
    wait_for(lambda: c.essaim(3, *TO_N2, "--storage", "small", "--dry-run", check=False).returncode == 0, "it fits")
    fill = s.hook(2, "prepare", f"fallocate -l $(($(df --output=avail -k {LOCAL}/small | tail -1) - 4096))K "
                                f"{LOCAL}/small/filler")
    rolled_back(s, s.migrate(2, "--storage", "small", "--detach")["operation"], "the copy was stopped")
    expect(not list(s.file(2, f"{LOCAL}/small").glob("*web*")), "the partial disk is removed")
    fill.unlink()

    number = s.begin(2)
    c[3].kill()
    code, said = s.outcome(number, viewer=1)
    expect(code == 0, f"the next master completes it: {said}")
    c[3].start()
    s.runs_on(2)


def stop_before_confirm(s, target):
    """Lets the target finish a migration whose source then loses its libvirtd. Returns the operation."""
    def has_state(node, text):
        return text in s.h[node].virsh("domstate", "web", "--reason").stdout
    source, number = 3 - target, s.begin(target)
    os.kill(libvirt_pid(s, target), signal.SIGSTOP)
    status = Path(s.h[source].folder, "run/qemu/web.xml")
    wait_for(lambda: "perform3_done" in status.read_text() and has_state(source, "paused"), "all is sent", 60, 0.2)
    os.kill(libvirt_pid(s, source), signal.SIGSTOP)
    os.kill(libvirt_pid(s, target), signal.SIGCONT)
    wait_for(lambda: has_state(target, "paused (user)"), "the target is complete", 30, 0.2)
    kill_libvirt(s, source)
    return number


@case("migration: a hand-over that is interrupted at its last moment is decided safely", lasts=60)
def last_moment(clusters):
    s = Site(clusters)
    s.create(FOLDER, ballast_mib=20)
    number = stop_before_confirm(s, 2)
    os.kill(int(Path(s.h[1].folder, "run/qemu/web.pid").read_text()), signal.SIGKILL)
    s.h[1].start_libvirt()
    code, said = s.outcome(number)
    expect(code == 1 and "essaim vm start web" in said, f"without a proof the target is not resumed: {said}")
    expect((s.defined(2), s.files(2)) == ([], []), "its copy is discarded")
    s.h.become(3, "web", {"n1": "off"})
    essaim(s.h, 3, "start", "web")
    s.runs_on(1, boots=2)

    number = stop_before_confirm(s, 2)
    s.h[1].start_libvirt()
    code, said = s.outcome(number)
    expect(code == 0, f"a frozen source gives way to a complete target: {said}")
    s.runs_on(2, boots=2)

    held = Path(s.c.folder, "held")
    s.hook(2, "stopped", f"touch {held}; while [ -e {held} ]; do sleep 0.1; done")
    number = s.migrate(1, "--detach")["operation"]
    wait_for(held.exists, "the source's QEMU has ended", 60)
    s.c.essaim(3, "op", "cancel", number)
    held.unlink()
    code, said = s.outcome(number)
    expect(code == 0 and "too late" in said, f"a cancel after the hand-over changes nothing: {said}")
    s.runs_on(1, boots=2)


@case("migration: a protected guest fails over when its source dies during the transfer", lasts=100)
def source_dies(clusters):
    s = Site(clusters)
    s.create(s.h.shared)
    s.lead(3)
    essaim(s.h, 3, "set", "web", "--ha", "restart")
    armed(s.h, 3, "web")
    held = Path(s.c.folder, "held")
    hook = s.hook(2, "started", f"touch {held}; while [ -e {held} ]; do sleep 0.1; done")
    number = s.migrate(2, "--detach")["operation"]
    wait_for(held.exists, "the target has started its QEMU", 60)
    die(s.h, 1, "web")
    hook.unlink()
    held.unlink()
    code, said = s.outcome(number)
    expect(code == 1 and "the source is dead" in said, f"the migration ends by itself: {said}")
    s.counts_on(2, boots=2)
