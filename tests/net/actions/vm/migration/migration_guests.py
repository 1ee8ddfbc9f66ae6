"""Migration of guests that are paused, edited, thin or short of space, and the way back to their old disks.

Where a refusal prints a command, the case runs that command and then expects success.
"""
import contextlib
import os
import re
import shlex
from pathlib import Path
from typing import Any

import counter
from advice import refusal
from case import Skip, case
from cluster import expect, wait_for
from migration_site import FOLDER, Site
from vm_needs import LOCAL, define, disk, qcow2, xml_file
from vms import die, essaim, row_of

MIB = 1 << 20


def to(name: str, node: int) -> tuple[str, ...]:
    return "vm", "migrate", name, "--to", f"n{node}"


def advice(s: Site, *words: str, says: str) -> str:
    """The command that the refusal prints. The dry run must agree with the real command."""
    s.c.refused(3, *words, "--timeout", "50s", says=[says])
    error = refusal(s.c, 3, *words, "--timeout", "50s", "--dry-run")["error"]
    for reason in error.get("reasons") or [{"why": error["why"], "command": ""}]:
        if says in reason["why"]:  # A single sentence ends with its command.
            return str(reason["command"] or re.findall(r"essaim [a-z].*?(?= lists |$)", reason["why"])[-1])
    raise AssertionError(f"the dry run is not refused with '{says}': {error}")


def follow(s: Site, command: str, host: int = 1, editor: str = "true") -> None:
    """A command of another program may begin with its place, as in "on its host: "."""
    if command.startswith("essaim "):
        s.c.essaim(3, *shlex.split(command)[1:], as_json=False)
    else:
        s.run(host, "env", f"VISUAL={editor}", "sh", "-c", re.sub(r"^(on [a-z0-9 ]+|there): ", "", command))


def state(s: Site, node: int, name: str = "web") -> str:
    return str(s.h[node].virsh("domstate", name).stdout.strip())


def allocated(s: Site, node: int, path: str) -> int:
    return int(s.file(node, path).stat().st_blocks * 512)


def small_storage(s: Site, sizes_mib: tuple[int, int]) -> str:
    folder = f"{LOCAL}/small"
    for node, size in enumerate(sizes_mib, 1):
        s.run(node, "sh", "-c", f"mkdir {folder} && mount -t tmpfs -o size={size}M none {folder}")
    s.declare("small")
    return folder


def running(s: Site, name: str, devices: str) -> None:
    define(s.h, name, devices)
    essaim(s.h, 3, "start", name)


@case("migration: a pause or an edit during the transfer is not lost, and a paused arrival is not killed", lasts=60)
def paused_and_edited(clusters: list[Any]) -> None:
    s = Site(clusters)
    s.c.essaim(3, "volume", "create", "vms/web", "1M", as_json=False)
    s.create(s.h.shared, more=disk(f"{FOLDER}/data.raw", "vdb"), files={f"{FOLDER}/data.raw": os.urandom(36 * MIB)})
    number = s.begin(2)
    s.c.refused(3, "volume", "extend", "vms/web", "+1M", says=[f"locked by operation {number}"])
    definition = s.h[1].virsh("dumpxml", "web", "--inactive").stdout
    s.h[1].virsh("define", xml_file(s.h, definition.replace("</name>", "</name><description>edited</description>")))
    code, said = s.outcome(number)
    expect(code == 1 and "edited during the migration" in said, f"the migration fails: {said}")
    s.runs_on(1)

    number = s.begin(2)
    s.h[1].virsh("suspend", "web")
    code, said = s.outcome(number)
    expect(code == 0 and state(s, 2) == "paused", f"it arrives paused, not {state(s, 2)}: exit {code}, {said}")
    expect("edited" in s.h[2].virsh("desc", "web", "--config").stdout, "the target has the edit")

    s.c.refused(3, "volume", "extend", "vms/web", "4M", says=["essaim vm resume web"])
    s.c.refused(3, "node", "evacuate", "n2", says=["has not run since it arrived"])
    advice(s, *to("web", 1), "--offline", says="cannot shut down")
    follow(s, advice(s, *to("web", 1), says="has not run since it arrived"))
    s.c.essaim(3, "volume", "extend", "vms/web", "4M", as_json=False)
    s.h[2].virsh("suspend", "web")
    s.migrate(1)
    essaim(s.h, 3, "resume", "web")
    s.runs_on(1)


@case("migration: a machine does not start while its volume is copied", lasts=15)
def one_lock(clusters: list[Any]) -> None:
    s = Site(clusters)
    for storage, where in (("local", ("--node", "n1")), ("vms", ())):
        path = f"{FOLDER if where else s.h.shared}/{storage}.raw"
        s.c.essaim(3, "volume", "create", f"{storage}/{storage}", "32M", *where, as_json=False)
        s.file(1, path).write_bytes(os.urandom(32 * MIB))
        define(s.h, storage, disk(path))
        number = s.c.essaim(3, "volume", "copy", f"{storage}/{storage}", "twin", "--limit-rate", "64K",
                            "--detach")["operation"]
        s.c.refused(3, "vm", "start", storage, says=[f"locked by operation {number}"])
        s.c.essaim(3, "op", "cancel", number)
        s.outcome(number)
        essaim(s.h, 3, "start", storage)


@case("migration: thin disks stay thin and reserved ones reserved, live and offline", lasts=30)
def allocation(clusters: list[Any]) -> None:
    s = Site(clusters)
    folder = small_storage(s, (96, 96))
    s.c.essaim(3, "volume", "create", "small/volume", "8M", "--node", "n1", as_json=False)
    s.run(1, "sh", "-ec", f"""cd {folder}; truncate -s 1G sparse.raw; fallocate -l 8M full.raw
          qemu-img create -f qcow2 -o preallocation=metadata thin.qcow2 128M; qemu-io -c 'write -P 7 0 1M' thin.qcow2
          qemu-img create -f qcow2 -o preallocation=falloc full.qcow2 8M""")
    names = ("sparse.raw", "thin.qcow2", "volume.raw", "full.raw", "full.qcow2")
    running(s, "web", "".join(disk(f"{folder}/{name}", f"vd{letter}", name.partition(".")[2])
                              for letter, name in zip("abcde", names)))
    for node in (2, 1):
        s.migrate(node)
        sizes = [allocated(s, node, f"{folder}/{name}") for name in names]
        expect(max(sizes[:2]) < 4 * MIB and min(sizes[2:]) >= 8 * MIB, f"on n{node}, {names} take {sizes}")
        essaim(s.h, 3, "stop", "web")


@case("migration: a long transfer keeps the connection that resumes the guest at once", lasts=20)
def long_transfer(clusters: list[Any]) -> None:
    s = Site(clusters)
    s.h[2].stop_libvirt()
    with open(Path(s.h[2].folder, "etc/libvirtd.conf"), "a") as settings:
        settings.write("keepalive_interval = 1\nkeepalive_count = 5\n")
    s.h[2].start_libvirt()
    s.create(FOLDER, ballast_mib=9)
    wait_for(lambda: s.c.essaim(3, *to("web", 2), "--dry-run", check=False).returncode == 0, "n2 is ready", 60, 1)
    s.migrate(2, "--limit-rate", "1M")
    s.runs_on(2)
    logs = "".join(path.read_text() for path in Path(s.h[2].folder, "log").iterdir() if path.is_file())
    expect("libvirt version" in logs and "keepalive timeout" not in logs, f"libvirtd closes no connection: {logs}")


@case("migration: a copy leaves the last space, and a guest on a full storage is reported and can move", lasts=45)
def full_storages(clusters: list[Any]) -> None:
    s = Site(clusters)
    folder = small_storage(s, (96, 200))
    s.c.essaim(3, "volume", "create", "small/web", "25M", "--node", "n1", "--sparse", as_json=False)
    s.create(folder, ballast_mib=24)
    for options in ((), ("--offline",)):
        number = s.migrate(2, "--detach", "--limit-rate", "2M", *options)["operation"]
        wait_for(lambda: list(s.file(2, folder).glob(".essaim-*.copy")), "the target has created the disk", 60)
        s.run(2, "sh", "-c", f"fallocate -l $(($(df --output=avail -k {folder} | tail -1) - 14000))K {folder}/filler")
        code, said = s.outcome(number)
        expect(code == 1 and "the copy was stopped" in said and "No space" not in said, f"it stops in time: {said}")
        s.runs_on(1, boots=1 + len(options))
        s.file(2, f"{folder}/filler").unlink()
        wait_for(lambda: s.c.essaim(3, *to("web", 2), "--dry-run", check=False).returncode == 0, "it fits", 60, 1)

    essaim(s.h, 3, "stop", "web")
    s.run(1, "sh", "-c", f"cd {folder}; qemu-img convert -O qcow2 web.raw base; "
                         "qemu-img create -f qcow2 -b base -F qcow2 top; cat /dev/zero >filler; true")
    essaim(s.h, 3, "define", xml_file(s.h, counter.DOMAIN.format(name="db", path=f"{folder}/top", more="").replace(
        "'raw'", "'qcow2'")), "--node", "n1")
    essaim(s.h, 3, "start", "db")
    s.c.found(3, "VM_IO_ERROR", says=["db"])
    expect("I/O error" in essaim(s.h, 3, "why", "db"), "vm why gives the reason")
    essaim(s.h, 3, "migrate", "db", "--to", "n2")
    essaim(s.h, 3, "resume", "db")
    written = s.file(2, f"{folder}/top").stat().st_mtime_ns
    wait_for(lambda: s.file(2, f"{folder}/top").stat().st_mtime_ns != written, "the guest writes again", 60)


@case("migration: old disks are deleted only if the new ones are seen, and a machine can return to them", lasts=30)
def way_back(clusters: list[Any]) -> None:
    s = Site(clusters)
    s.c.essaim(3, "volume", "create", "local/web", "1M", "--node", "n1", as_json=False)
    s.create(FOLDER)
    revert = ("vm", "revert", "web", "--confirm", "web")
    s.c.refused(3, *revert, says=["no old disks"])
    s.migrate(2)
    s.runs_on(2)
    s.c.refused(3, *revert, says=["essaim vm shutdown web"])
    essaim(s.h, 3, "stop", "web")
    s.file(2, s.path).rename(s.file(2, f"{s.path}.away"))
    s.c.refused(3, "vm", "confirm", "web", says=["web.raw is missing", "essaim vm revert web"])
    s.file(2, f"{s.path}.away").rename(s.file(2, s.path))
    newer = s.file(2, s.path).read_bytes()
    s.c.refused(3, "vm", "revert", "web", says=["min old", "--confirm web"])
    s.c.refused(3, "vm", "revert", "web", "--confirm", "db", says=["must repeat"])
    s.c.essaim(3, *revert, as_json=False)
    kept = s.c.essaim(3, "volume", "kept")["kept"]
    expect([(row["node"], row["expires"]) for row in kept] == [("n2", False)], f"the newer disk is kept: {kept}")
    expect(s.file(2, kept[0]["path"]).read_bytes() == newer != s.file(1, s.path).read_bytes(), "and is unchanged")
    s.c.essaim(3, *revert, as_json=False)
    expect(s.file(2, s.path).read_bytes() == newer and s.defined(1) == [], "a second revert undoes the first")
    essaim(s.h, 3, "start", "web")
    s.runs_on(2, boots=2)

    s.lead(3)
    die(s.h, 2, "web")
    wait_for(lambda: "declare-dead n2" in s.c.refused(3, *revert), "an unreachable host is no proof", 60, 0.5)
    s.c.essaim(3, "node", "declare-dead", "n2", "--confirm", "n2", as_json=False)
    expect("vm revert web" in s.c.refused(3, "vm", "start", "web", "--on", "n1"), "a start names the way back")
    by_number = advice(s, "vm", "confirm", "web", says="it was reverted").split()[1:]
    follow(s, advice(s, *by_number, says="only copy") + " --confirm web")
    essaim(s.h, 3, "start", "web")
    s.counts_on(1, boots=2)
    expect(row_of(s.h, 3, "web")["placed"] == "n1" and s.files(2) == ["web.raw"], "the dead host keeps its disk")
    s.c.essaim(3, "volume", "extend", "local/web", "2M", "--node", "n1", as_json=False)


def cd(path: str) -> str:
    return f"<disk type='file' device='cdrom'><source file='{path}'/><target dev='sda' bus='sata'/></disk>"


@case("migration: a refusal comes before the copy, and its command leads to success", lasts=60)
def refusals_help(clusters: list[Any]) -> None:
    s = Site(clusters)
    seed = f"{FOLDER}/seed.img"
    for node in (1, 2):
        s.file(node, seed).write_bytes(bytes([node]) * 4096)
    running(s, "seeded", disk(s.h.disk("seeded")) + cd(seed))
    follow(s, advice(s, *to("seeded", 2), says="a different file"))
    s.c.essaim(3, *to("seeded", 2), as_json=False)
    s.file(1, seed).unlink()
    s.h[2].virsh("change-media", "seeded", "sda", seed, "--live")
    s.c.refused(3, *to("seeded", 1), says=["is missing"])
    s.file(1, seed).write_bytes(s.file(2, seed).read_bytes())
    s.c.essaim(3, *to("seeded", 1), as_json=False)

    s.run(1, "sh", "-ec", f"mkdir {LOCAL}/real; ln -s real {LOCAL}/images; truncate -s 1M {LOCAL}/real/grown.raw")
    running(s, "grown", disk(f"{LOCAL}/images/grown.raw"))
    s.run(1, "truncate", "-s", "2M", f"{LOCAL}/real/grown.raw")
    follow(s, advice(s, *to("grown", 2), says="has grown"))
    follow(s, advice(s, *to("grown", 2), says=f"lacks the folder {LOCAL}/images"), host=2)
    s.c.essaim(3, *to("grown", 2), as_json=False)

    s.file(1, f"{FOLDER}/base.raw").write_bytes(bytes(MIB))
    overlay = qcow2(f"{s.h.shared}/overlay.qcow2", "-u", "-b", f"{FOLDER}/base.raw", "-F", "raw")
    running(s, "overlay", disk(overlay, image="qcow2"))
    follow(s, advice(s, *to("overlay", 2), says="local backing file"))
    wait_for(lambda: s.c.essaim(3, *to("overlay", 2), check=False).returncode == 0, "the merged disk moves", 60, 1)

    s.run(1, "sh", "-ec", f"cd {FOLDER}; cp /usr/share/OVMF/OVMF_CODE_4M.fd {s.h.shared}/code.fd; "
                          "cp /usr/share/OVMF/OVMF_VARS_4M.fd vars.fd")
    firmware = f"<loader readonly='yes' type='pflash'>{s.h.shared}/code.fd</loader><nvram>{FOLDER}/vars.fd</nvram></os>"
    xml = counter.DOMAIN.format(name="uefi", path=s.h.disk("uefi"), more="").replace("</os>", firmware)
    essaim(s.h, 3, "define", xml_file(s.h, xml.replace(">16<", ">64<")), "--node", "n1")
    essaim(s.h, 3, "start", "uefi")
    command = advice(s, *to("uefi", 2), says="template")
    essaim(s.h, 3, "stop", "uefi")
    follow(s, command)
    expect(s.file(2, f"{FOLDER}/vars.fd").read_bytes() == s.file(1, f"{FOLDER}/vars.fd").read_bytes(),
           "its variables came along")


@case("migration: an evacuation adds up the space, names the obstacle and falls back to offline", lasts=40)
def evacuation(clusters: list[Any]) -> None:
    s = Site(clusters)
    folder = small_storage(s, (64, 16))
    s.create(folder, ballast_mib=8, more=disk(f"{FOLDER}/more.qcow2", "vdb", "qcow2"), files={
        f"{FOLDER}/more.qcow2": Path(qcow2(f"{s.c.folder}/more.qcow2")).read_bytes()}, prepare=(
        "qemu-img", "snapshot", "-c", "first", f"{FOLDER}/more.qcow2"))
    s.file(1, f"{folder}/db.raw").write_bytes(os.urandom(9 * MIB))
    running(s, "db", disk(f"{folder}/db.raw"))
    expect(advice(s, *to("web", 2), says="internal snapshots") == "essaim vm migrate web --to n2 --offline", "advice")
    s.c.essaim(3, *to("db", 2), "--dry-run")
    s.c.refused(3, "node", "evacuate", "n1", "--dry-run", says=["for the machines before it"])
    essaim(s.h, 3, "stop", "db")
    essaim(s.h, 3, "pause", "web")
    s.c.refused(3, "node", "evacuate", "n1", says=["internal snapshots"])
    essaim(s.h, 3, "resume", "web")
    done = s.c.essaim(3, "node", "evacuate", "n1", check=False, as_json=False)
    expect(done.returncode == 0 and "is shut down and started again" in done.stderr, f"it is announced: {done.stderr}")
    s.runs_on(2, boots=2)
    expect("first" in s.run(2, "qemu-img", "snapshot", "-U", "-l", f"{FOLDER}/more.qcow2"), "the snapshot came along")
    essaim(s.h, 3, "stop", "web")
    s.h.become(3, "web", {"n2": "off"})
    said = s.c.essaim(3, "node", "restore", "n1", check=False, as_json=False).stderr
    follow(s, said[said.index("essaim vm"):].splitlines()[0])
    expect(s.defined(2) == [], "the advice for a stopped machine works")


@case("migration: a disk on FUSE, which libvirt does not know to be shared, moves live", lasts=20, long=True)
def shared_by_fuse(clusters: list[Any]) -> None:
    if not os.path.exists("/dev/fuse"):
        raise Skip("the kernel has no FUSE")
    s = Site(clusters)
    image, path = Path(s.c.folder, "image"), s.h.disk("web")
    image.write_bytes(bytes(MIB))
    for node in (1, 2):
        s.run(node, "qemu-storage-daemon", "--daemonize",
              "--blockdev", f"file,node-name=d,filename={image},locking=off",
              "--export", f"fuse,id=e,node-name=d,mountpoint={path},writable=on")
    running(s, "web", disk(path))
    s.migrate(2)
    expect(state(s, 2) == "running", "it runs on n2")


@case("migration: the guest is resumed before the source's libvirt has cleaned up", lasts=20, long=True)
def early_hand_over(clusters: list[Any]) -> None:
    s = Site(clusters)
    s.create(s.h.shared)
    held, early = Path(s.c.folder, "held"), False
    for node in (2, 1, 2, 1):  # A starved helper may find libvirt's status file gone, and then waits for libvirt.
        s.hook(3 - node, "stopped", f"touch {held}; while [ -e {held} ]; do sleep 0.1; done")
        number = s.migrate(node, "--detach")["operation"]
        wait_for(held.exists, "the source's QEMU has ended", 60)
        with contextlib.suppress(AssertionError):
            early = wait_for(lambda: state(s, node) == "running", "the guest runs", 5, 0.2)
        held.unlink()
        expect(s.outcome(number)[0] == 0, "the migration succeeds")
        s.runs_on(node)
        if early:
            break
    expect(early, "the guest ran while the source's libvirt was held")


@case("migration: a transfer that must place the guest resumes it only if that is granted", lasts=20)
def placed_hand_over(clusters: list[Any]) -> None:
    s = Site(clusters)
    s.create(s.h.shared)
    held = Path(s.c.folder, "held")
    s.place_before_resuming(1, f'[ "$1" != sent ] || {{ touch {held}; while [ -e {held} ]; do sleep 0.1; done; }}')
    for node, wanted in ((2, "running"), (1, "paused")):  # The master refuses n1 when n2 is the source.
        number = s.migrate(node, "--detach")["operation"]
        wait_for(held.exists, "the transfer has ended", 60)
        expect(state(s, node) == wanted, f"the guest is {wanted} on n{node}")
        wait_for(lambda: row_of(s.h, 3, "web")["placed"] == "n2", "it is placed on n2")
        held.unlink()
        expect(s.outcome(number)[0] == 0, "the migration succeeds")
        s.runs_on(node)
