"""How essaim-virt and essaim-lxc find the users of a disk, and their last checks before they remove a guest."""
import base64
import fcntl
import itertools
import json
import os
import shutil
import stat
import subprocess
from pathlib import Path
from typing import Any

import daemon
import hosts
from case import Skip, case
from cluster import expect, new
from guard_site import (HELPERS, IN_USE, INJECTED, call, contents, finish, loop_device, private_folder, put, start,
                        with_fault)

ROOT = Path("/run/guards")
DISK, FREE = ROOT / "disk", ROOT / "free"
WEB, OTHER = (f"0000000{digit}-0000-8000-8000-00006c786331" for digit in "12")  # with the mark of a container
MAYBE, HANGS = "may be in use", "does not answer"
WRONG_DIGEST = "0123456789abcdef"


class Guests:
    def __init__(self, *helper: Any, kind: str, system: str = ""):
        self.helper, self.kind, self.system = helper, kind, system

    def __call__(self, *words: Any, **options: Any) -> str:
        return call(*self.helper, *words, **options)

    def xml(self, disk: Path, uuid: str = WEB) -> str:
        return (f"<domain type='{self.kind}'><name>guest{uuid[7]}</name><uuid>{uuid}</uuid><vcpu>1</vcpu>{self.system}"
                f"<memory unit='MiB'>16</memory><devices><disk type='file' device='disk'><driver type='raw'/>"
                f"<source file='{disk}'/><target dev='{'root' if self.kind == 'lxc' else 'vda'}'/></disk></devices>"
                "</domain>")

    def define(self, disk: Path, uuid: str = WEB) -> None:
        self("define", uuid, given=self.xml(disk, uuid))

    def digest(self) -> str:
        return json.loads(self("describe", WEB))["digest"]

    def expect_use(self, path: Any, wanted: str) -> None:
        for words in (("users", path, "n1"), ("other-users", "n1", OTHER, FREE, path)):
            output = self(*words)
            expect(wanted in output if wanted else not output, f"{words} prints '{wanted}': {output}")

    def expect_refusal(self, refusal: str, word: str, *more: Any) -> None:
        before = self("describe", WEB)
        self(word, WEB, *more, refusal=refusal)
        expect(self("describe", WEB) == before, f"'{word}' leaves the guest unchanged")


def make_disks() -> None:
    private_folder(str(ROOT))
    for path in (DISK, FREE):
        put(path, "x" * 512)


def machines(clusters: list[Any]) -> tuple[Guests, hosts.Host]:
    hosts.possible()
    cluster = new(clusters, 1)
    host = hosts.Host(cluster[1], cluster.folder, emulated=False)
    return Guests(*host.within(), hosts.VIRT_FOR_TESTS, kind="test", system="<os><type>hvm</type></os>"), host


def containers() -> Guests:
    private_folder("/var/lib/essaim-lxc")
    return Guests(shutil.copy(HELPERS / "essaim-lxc", ROOT), kind="lxc")


def check_users(guests: Guests) -> None:
    device = loop_device(DISK)
    os.link(DISK, ROOT / "link")
    os.mknod(ROOT / "node", stat.S_IFBLK | 0o600, os.stat(device).st_rdev)
    (ROOT / "dangling").symlink_to("inactive")
    guests.define(ROOT / "missing", OTHER)
    guests("observe", OTHER, refusal="is missing")
    for disk, alias in ((ROOT / "node", device), (ROOT / "dangling", ROOT / "inactive"), (DISK, ROOT / "link")):
        guests.define(disk)
        guests.expect_use(alias, IN_USE)
    guests.expect_use(FREE, "")
    expect(IN_USE in guests("users", ROOT / "missing", "n1"), "the order of the guests does not matter")
    expect(not guests("other-users", "n1", WEB, DISK), "the owner does not count")
    expect(guests("identify", ROOT / "link") == guests("identify", DISK) != guests("identify", FREE),
           "only the names of one file have the same identity")
    guests("identify", DISK / "below", refusal=HANGS)
    guests("identify", device, refusal="has no UUID")


def check_import(guests: Guests) -> None:
    variables = put(ROOT / "nvram/vars", "old")
    xml = guests.xml(DISK).replace("</os>", f"<loader type='pflash'>{FREE}</loader><nvram>{variables}</nvram></os>")
    given = {"definition": xml, "nvram": {"": base64.b64encode(b"new").decode()}}
    guests.define(variables, OTHER)
    guests("import", WEB, "n1", given=given, refusal="would replace")
    guests("undefine", OTHER)
    guests("import", WEB, "n1", given=given)
    expect(sorted(contents(variables.parent).values()) == ["new", "old"], "replaced UEFI variables are set aside")


@case("guards: essaim-virt finds a disk's users under any name, and keeps a running or edited machine")
def virtual_machines(clusters: list[Any]) -> None:
    make_disks()
    guests, host = machines(clusters)
    check_users(guests)
    check_import(guests)
    arrival = {"definition": guests.xml(DISK)}
    for word in ("release", "vacate"):
        guests.expect_refusal("edited", word, WRONG_DIGEST)
    guests("start", WEB)
    guests.expect_refusal("is running", "release", guests.digest())
    guests.expect_refusal("outside of essaim", "yield")
    guests.expect_refusal("outside of essaim", "discard", "paused")
    guests("import", WEB, "n1", given=arrival, refusal="earlier copy")
    host.save(WEB)
    guests.expect_refusal("managedsave-remove", "undefine")
    guests("import", WEB, "n1", given=arrival, refusal="earlier copy")
    host.virsh("managedsave-remove", WEB)
    # The test driver lacks the flag that keeps the TPM state.
    tpm = "<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>"
    guests("define", WEB, given=guests.xml(DISK).replace("<devices>", f"<devices>{tpm}"))
    guests.expect_refusal("unsupported flags", "undefine")


@case("guards: essaim-lxc finds a disk's users under any name, and keeps a running or edited container")
def container_guards(clusters: list[Any]) -> None:
    make_disks()
    guests = containers()
    check_users(guests)
    guests.expect_refusal("edited", "release", WRONG_DIGEST)
    with open(put(Path(f"/run/essaim-lxc/{WEB}.lock"), ""), "w") as supervisor:
        fcntl.lockf(supervisor, fcntl.LOCK_EX)
        for words in (["undefine"], ["release", guests.digest()], ["discard", "paused"],
                      ["repoint", "root", "file", "raw", FREE]):
            guests.expect_refusal("it is running", *words)
        put(private_folder("/sys/fs/cgroup") / "cgroup.controllers", "")
        put(Path("/run/essaim-lxc/service.sock"), "")
        guests("accept", WEB, given=guests.xml(DISK), refusal="earlier copy")
        put(Path(f"/run/essaim-lxc/{WEB}.run"), json.dumps({"cgroup": "/sys/fs/cgroup/web", "volume": f"{ROOT}/live"}))
        guests.expect_use(ROOT / "live", IN_USE)
    guests.define(DISK / "below")
    guests.expect_use(FREE, MAYBE)
    put(Path(f"/var/lib/essaim-lxc/{WEB}.xml"), "damaged")
    guests.expect_use(FREE, MAYBE)


@case("guards: without libvirt, a disk counts as unused only on a host that has no machines")
def without_libvirt(clusters: list[Any]) -> None:
    hosts.possible()
    for folder in ("/etc/libvirt", "/var/lib/essaim-lxc"):
        private_folder(folder)
    for helper in ("essaim-virt", "essaim-lxc"):
        for words in (("users", DISK, "n1"), ("other-users", "n1", "none", DISK)):
            expect(not call(HELPERS / helper, *words), "there is no user")
            for folder in ("/etc/libvirt/qemu", "/run/libvirt/qemu"):
                definition = put(Path(folder, "web.xml"), "")
                call(HELPERS / helper, *words, refusal="libvirt does not answer")
                definition.unlink()


@case("guards: a disk does not count as unused while a file system hangs", lasts=10)
def hanging_file_system(clusters: list[Any]) -> None:
    if not os.path.exists("/dev/fuse"):
        raise Skip("the kernel has no FUSE")
    daemon.SANITIZED["ASAN_OPTIONS"] += ":detect_leaks=0"  # The leak check would wait for the thread that hangs.
    make_disks()
    disk = private_folder(f"{ROOT}/hangs") / "disk"
    with open("/dev/fuse", "r+b", buffering=0) as server:  # It never answers.
        subprocess.run(["mount", "-i", "-t", "fuse", "-o", "fd=0,rootmode=40000,user_id=0,group_id=0", "hangs",
                        disk.parent], stdin=server, check=True)
        drivers = (machines(clusters)[0], containers())
        for guests in drivers:
            guests.define(disk)
        unsure = [start(*guests.helper, "users", FREE, "n1") for guests in drivers]
        refused = [start(*guests.helper, *words) for guests in drivers
                   for words in (("users", disk, "n1"), ("identify", disk))]
        for helper in (*refused, start(*drivers[0].helper, "observe", WEB)):
            finish(helper, HANGS)
        for helper in unsure:
            expect(MAYBE in finish(helper), "the disk that cannot be examined may be the same one")


def expect_never_unused(guests: Guests, path: Path, function: str) -> None:
    """Each call of the function fails in turn."""
    *prefix, program = guests.helper
    for words in (("users", path, "n1"), ("other-users", "n1", "none", path)):
        for number in itertools.count(1):
            helper = start(*prefix, *with_fault(function, number), program, *words)
            output = helper.communicate(timeout=120)[0]
            if INJECTED not in output:
                break
            expect(helper.returncode > 0 or MAYBE in output or IN_USE in output,
                   f"{words} fails or names a user if call {number} of {function} fails: {output}")
        expect(number > 1, f"{words} calls {function}: {output}")


@case("guards: a disk does not count as unused if any one inspection hangs")
def hanging_inspection(clusters: list[Any]) -> None:
    make_disks()
    os.link(DISK, ROOT / "link")
    for guests in (machines(clusters)[0], containers()):
        guests.define(DISK)
        expect_never_unused(guests, ROOT / "link", "pthread_clockjoin_np")


@case("guards: a disk does not count as unused if a call to libvirt fails")
def failing_libvirt(clusters: list[Any]) -> None:
    make_disks()
    guests, host = machines(clusters)
    guests.define(DISK)
    host.virsh("snapshot-create-as", WEB, "earlier")
    in_pool = guests.xml(DISK).replace(f"file='{DISK}'", "pool='default-pool' volume='disk'")
    guests("define", WEB, given=in_pool.replace("'file'", "'volume'"))
    guests.expect_use(DISK, IN_USE)
    expect_never_unused(guests, DISK, "virConnectListAllDomains")

    subprocess.run(["qemu-img", "create", "-qf", "qcow2", ROOT / "image", "1M"], check=True)  # for the checkpoint
    guests("define", OTHER, given=guests.xml(ROOT / "image", OTHER).replace("'raw'", "'qcow2'"))
    for command in ("start", "checkpoint-create-as"):
        host.virsh(command, OTHER)
    host.save(OTHER)
    guests.expect_use(FREE, "")
    for function in ("virDomainGetXMLDesc", "virDomainListAllSnapshots", "virDomainSnapshotGetXMLDesc",
                     "virDomainListAllCheckpoints", "virDomainHasManagedSaveImage", "virDomainManagedSaveGetXMLDesc",
                     "virStoragePoolGetXMLDesc"):
        expect_never_unused(guests, FREE, function)


@case("guards: a host reports no list of machines if libvirt ends while it is read")
def lost_connection(clusters: list[Any]) -> None:
    make_disks()
    guests, host = machines(clusters)
    guests.define(DISK)
    host.virsh("snapshot-create-as", WEB, "earlier")
    *prefix, program = guests.helper
    for number in itertools.count(1):
        helper = (*prefix, *with_fault("disconnect", number), program)
        output = start(*helper, "users", FREE, "n1").communicate(timeout=120)[0]
        if INJECTED not in output:
            break
        expect("libvirt" in output and MAYBE not in output, f"call {number} blames libvirt, not a guest: {output}")
        report = call(*helper, "watch", refusal="libvirt")
        expect("end" not in report.splitlines(), f"call {number} leaves the last report in force: {report}")
    expect(number > 1, f"the connection was broken: {output}")
