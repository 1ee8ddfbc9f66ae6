"""Migrations that went wrong for users of other cluster managers, most of them with a second fault added."""
import os
import signal
from pathlib import Path
from typing import Any

import counter
from case import case
from cluster import expect, wait_for
from hand import child_of
from migration import kill_libvirt, libvirt_pid, rolled_back
from migration_advice import arrived, counting, moves, obey
from migration_guests import MIB, advice, follow, state, to
from migration_site import FOLDER, Site
from vm_needs import TPM, define, disk
from vms import die, essaim, row_of

IDE_CD = "<disk type='file' device='cdrom'>{source}<target dev='{dev}' bus='ide'/></disk>"


def qemu_pid(s: Site, node: int, name: str = "web") -> int:
    return int(Path(s.h[node].folder, f"run/qemu/{name}.pid").read_text())


@case("migration reports: hot-plugged disks, an ejected CD and a reset during the transfer", lasts=60)
def changed_guest(clusters: list[Any]) -> None:
    """kubevirt/kubevirt#5728 and #17882, harvester/harvester#10221."""
    s = Site(clusters)
    h, data, more = s.h, os.urandom(24 * MIB), f"{FOLDER}/more.raw"
    drives = "".join(IDE_CD.format(source=f"<source file='{path}'/>", dev=dev)
                     for dev, path in (("hdc", f"{FOLDER}/install.iso"), ("hdd", h.disk("drivers"))))
    s.create(FOLDER, more=drives, files={f"{FOLDER}/install.iso": bytes(MIB), more: data})
    h[1].virsh("attach-disk", "web", more, "vdb", "--live", "--config")
    h[1].virsh("change-media", "web", "hdc", "--eject", "--force", "--live", "--config")
    wait_for(lambda: "more.raw" in s.c.essaim(3, *to("web", 2), "--dry-run", check=False).stdout, "it is planned")
    number = s.begin(2)
    s.c.essaim(3, "op", "cancel", number)
    expect(s.outcome(number)[0] == 1 and s.files(2) == [], f"a cancel leaves nothing: {s.files(2)}")
    number = s.begin(2)
    h[1].virsh("qemu-monitor-command", "web", "--hmp", "system_reset")
    code, said = s.outcome(number)
    expect(code == 0, f"it moves: {said}")
    s.runs_on(2, boots=2)
    expect(s.file(2, more).read_bytes() == data, "the hot-plugged disk came along")


@case("migration reports: a hung target, and a guest that ends during the copy", lasts=120)
def hung_and_ended(clusters: list[Any]) -> None:
    """lxc/incus#2517 and #3933, OpenNebula/one#3582, deckhouse/virtualization#2506."""
    s = Site(clusters)
    s.create(FOLDER, ballast_mib=48)
    s.lead(3)
    number = s.begin(2)
    os.kill(qemu_pid(s, 2), signal.SIGSTOP)
    s.c.essaim(1, "op", "cancel", number)
    s.c[3].kill()
    code, said = s.outcome(number, viewer=1)
    s.c[3].start()
    expect(code == 1, f"the next master completes the cancel: {said}")
    rolled_back(s, number, "cancelled")

    number = s.begin(2)
    os.kill(qemu_pid(s, 1), signal.SIGKILL)
    kill_libvirt(s, 2)
    s.h[2].start_libvirt()
    code, said = s.outcome(number)
    expect(code == 1 and "essaim vm start web" in said, f"it fails, and names the way on: {said}")
    expect((s.defined(2), s.files(2)) == ([], []), "the target has nothing of it")
    s.h.become(3, "web", {"n1": "off"})
    essaim(s.h, 3, "start", "web")
    s.runs_on(1, boots=2)
    moves(s, "web")
    s.runs_on(2, boots=2)


@case("migration reports: deleted files of a running guest, and UEFI state that moves three times", lasts=60)
def template_and_state(clusters: list[Any]) -> None:
    """apache/cloudstack#10246, OpenNebula/one#7770."""
    s = Site(clusters)
    h, data, top = s.h, os.urandom(MIB), f"{FOLDER}/top.qcow2"
    s.file(1, f"{FOLDER}/template.raw").write_bytes(data)
    s.run(1, "qemu-img", "create", "-f", "qcow2", "-b", "template.raw", "-F", "raw", top)
    s.file(1, f"{FOLDER}/plain.raw").write_bytes(data)
    counting(s, "clone", disk(top, "vdb", "qcow2") + disk(f"{FOLDER}/plain.raw", "vdc"))
    for name in ("template.raw", "plain.raw"):
        s.file(1, f"{FOLDER}/{name}").unlink()
    s.c.refused(3, *to("clone", 2), "--offline", says=["template.raw"])
    expect(counter.read(f"{h.shared}/clone.raw").boots == 1 and state(s, 1, "clone") == "running",
           "the guest, which has the last open copy of the template, was not shut down")
    obey(s, "clone", "template.raw was deleted")
    obey(s, "clone", "plain.raw was deleted")
    moves(s, "clone", "--format", "raw")
    essaim(h, 3, "stop", "clone")
    for name in ("top.raw", "plain.raw"):
        expect(s.file(2, f"{FOLDER}/{name}").read_bytes() == data, f"{name} has the data of the deleted file")

    s.file(1, f"{FOLDER}/uefi.raw").write_bytes(data)
    define(h, "uefi", disk(f"{FOLDER}/uefi.raw") + TPM, firmware=" firmware='efi'")
    essaim(h, 3, "start", "uefi")
    for node in (2, 1, 2):
        essaim(h, 3, "migrate", "uefi", "--to", f"n{node}")
        arrived(s, "uefi", node)
    essaim(h, 3, "stop", "uefi")


@case("migration reports: a CD that is inserted after the check stops the migration", lasts=30)
def late_seed(clusters: list[Any]) -> None:
    """kubevirt/kubevirt#665 and #1865, apache/cloudstack#11425."""
    s = Site(clusters)
    seed = f"{FOLDER}/seed.img"
    for node in (1, 2):
        s.file(node, seed).write_bytes(bytes([node]) * 4096)
    s.create(s.h.shared, more=IDE_CD.format(source="", dev="hdc"))
    os.kill(libvirt_pid(s, 2), signal.SIGSTOP)
    number = s.migrate(2, "--detach")["operation"]
    wait_for(lambda: "receives" in s.run(2, "ps", "-e", "-o", "args"), "the source has passed its check")
    s.h[1].virsh("change-media", "web", "hdc", seed, "--live")
    os.kill(libvirt_pid(s, 2), signal.SIGCONT)
    code, said = s.outcome(number)
    expect(code == 1 and "was changed during the migration" in said, f"it fails: {said}")
    s.runs_on(1)
    follow(s, advice(s, *to("web", 2), says="a different file"))
    moves(s, "web")
    s.runs_on(2)


@case("migration reports: the dead target returns after a revert, and its newer disk stays", lasts=60)
def target_returns(clusters: list[Any]) -> None:
    """OpenNebula/one#7662."""
    s = Site(clusters)
    s.create(FOLDER)
    s.migrate(2)
    s.runs_on(2)
    s.lead(3)
    die(s.h, 2, "web")
    s.c.essaim(3, "cluster", "set", "keep-sources", "1s", as_json=False)
    newer, revert = s.file(2, s.path).read_bytes(), ("vm", "revert", "web", "--confirm", "web")
    wait_for(lambda: "declare-dead n2" in s.c.refused(3, *revert), "n2 is unreachable", 60, 0.5)
    follow(s, advice(s, *revert, says="declare-dead") + " --confirm n2")
    s.c.essaim(3, *revert, as_json=False)
    essaim(s.h, 3, "start", "web")
    s.c[2].start()
    wait_for(lambda: s.h.libvirt(3) == {"n1": "seen", "n2": "seen"}, "n2 is back", 60)
    expect(s.h[2].virsh("start", "web", check=False).returncode != 0, "its old definition cannot be started")
    s.counts_on(1, boots=2)
    wait_for(lambda: "exists on the target" in s.c.refused(3, *to("web", 2)), "the newer disk is in the way", 60, 1)
    expect(s.file(2, s.path).read_bytes() == newer and row_of(s.h, 3, "web")["placed"] == "n1", "and is unchanged")
    s.file(2, s.path).rename(s.file(2, f"{FOLDER}/newer.raw"))
    moves(s, "web")
    s.runs_on(2, boots=2)


@case("migration reports: the target dies during an expiry, and the guest returns to its old state", lasts=30)
def dies_during_expiry(clusters: list[Any]) -> None:
    """frankframework/frankframework#2704, PegaProx/project-pegaprox#436."""
    s = Site(clusters)
    s.create(FOLDER)
    number = s.migrate(2)["operation"]
    s.runs_on(2)
    s.lead(3)
    os.kill(libvirt_pid(s, 2), signal.SIGSTOP)
    s.c.essaim(3, "cluster", "set", "keep-sources", "1s", as_json=False)
    wait_for(lambda: "volume confirm" in s.c.essaim(3, "op", "list", as_json=False), "the expiry runs", 60)
    os.kill(child_of(s.c[2].process.pid), signal.SIGSTOP)  # It must not report the end of its hand.
    die(s.h, 2)
    os.kill(libvirt_pid(s, 2), signal.SIGCONT)
    s.h[2].virsh("destroy", "web")
    revert = ("vm", "revert", "web", "--to", number, "--confirm", "web")
    wait_for(lambda: "declare-dead n2" in s.c.refused(3, *revert), "n2 is unreachable", 60, 0.5)
    s.c.essaim(3, "node", "declare-dead", "n2", "--confirm", "n2", as_json=False)
    s.c.essaim(3, *revert, as_json=False)
    essaim(s.h, 3, "start", "web")
    s.counts_on(1, boots=2)
