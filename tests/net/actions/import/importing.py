"""`vm import`: machines from the files of Proxmox and VMware."""
import hashlib
import json
import os
import signal
import subprocess
import time
from pathlib import Path
from typing import Any

import daemon
from api_routes import Calls
from case import case
from cluster import expect, wait_for
from everyday_site import disks, refused, run, site, values, volumes, xml
from import_files import CORPUS, MIB, compressed, contents, image, snapshot, tar, tpm_volume, vma_parts, write
from migration_site import FOLDER, Site
from vm_needs import state_files
from vms import die

UUID = "31000000-0000-4000-8000-000000000310"
TODAY = f"""name: books
args: -no-such-option
bios: ovmf
boot: order=scsi1;ide2
cpu: x86-64-v2-AES
efidisk0: shelf:310/vm-310-disk-0.qcow2,efitype=4m
ide2: shelf:iso/tools.iso,media=cdrom
machine: q35
memory: 64
net1: virtio=02:00:00:00:03:10,bridge=vmbr0
ostype: win11
scsi1: shelf:310/vm-310-disk-1.qcow2,ssd=1
scsihw: virtio-scsi-single
smbios1: uuid={UUID}
tpmstate0: shelf:310/vm-310-disk-2.raw,version=v2.0
virtio0: shelf:310/vm-310-disk-3.raw
"""
SMALL = "memory: 32\nide0: local:7/vm-7-disk-0.raw\n"
HERE = ("--node", "n1", "--storage", "local")


def import_site(clusters: list[Any]) -> tuple[Site, Path]:
    s = site(clusters)
    s.add_bridge(1, "br0")
    return s, Path(s.c.folder, "old")


def data_of(s: Site, name: str) -> list[bytes]:
    return [s.file(1, path).read_bytes() for path in disks(s, name) if not path.endswith(".iso")]


def start_piped(s: Site, *words: str) -> "subprocess.Popen[bytes]":
    return subprocess.Popen([daemon.ESSAIM, "--socket", s.c[1].socket, "vm", "import", "-", "--storage", "local",
                             "--timeout", "50s", *words],
                            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


def piped(s: Site, data: bytes, *words: str) -> tuple[int, str]:
    client = start_piped(s, *words)
    said = client.communicate(data, 200)[0].decode()
    return client.returncode, " ".join(said.split())


def leaves_nothing(s: Site) -> None:
    state = [*Path(s.h[1].folder, "lib").glob("qemu/nvram/*"), *Path(s.h[1].folder, "lib").glob("swtpm/*")]
    left = (s.files(1), s.defined(1), volumes(s), state)
    expect(not any(left), f"nothing is left: {left}")


@case("api routes: import of a Proxmox machine keeps its disks, addresses, UEFI variables and TPM", lasts=20)
def configuration(clusters: list[Any]) -> None:
    s, old = import_site(clusters)
    call, images = Calls(s.c), old / "shelf/images/310"
    variables = Path("/usr/share/OVMF/OVMF_VARS_4M.fd").read_bytes()[:-4] + b"mark"
    first, second = contents(2 * MIB), b"QFI\xfb" + contents(MIB - 4)  # A raw disk can begin with anything.
    write(old / "storage.cfg", f"dir: shelf\n\tpath {old}/shelf\n")
    write(old / "shelf/template/iso/tools.iso", bytes(2048))
    image(images / "vm-310-disk-0.qcow2", variables.ljust(MIB, b"\0"), "qcow2")
    image(images / "vm-310-disk-1.qcow2", first, "qcow2")
    tpm = tpm_volume(images / "vm-310-disk-2.raw")
    write(images / "vm-310-disk-3.raw", second)
    labels = "#The ledgers\ntags: prod;erp\nstartup: order=3\n"
    file, before = str(write(old / "qemu-server/310.conf", labels + TODAY)), snapshot(old)

    refused(s, "vm", "import", file, *HERE, says="--bridge vmbr0=BRIDGE", dry_run=False)
    request = {"file": file, "node": "n1", "storage": ["shelf=local"], "bridge": ["vmbr0=br0"]}
    expect(call(3, "POST /v1/vms/import", request | {"inspect": True})["guest"]["unused"] == ["args"], "args is listed")
    call.run(3, "POST /v1/vms/import", request)
    call.check("import")

    root, files = xml(s, "books"), state_files(s.h, 1, "books", UUID)
    expect(sorted(data_of(s, "books")) == sorted([first, second]), "the disks have their data")
    expect(volumes(s) == {"local/books", "local/books-disk2"}, "and are volumes")
    row = next(vm for vm in s.c[3].ask("vm list")["vms"] if vm["name"] == "books")
    expect((row["tags"], row["order"]) == ("prod,erp", 3) and "The ledgers" in root.findtext("description"), f"{row}")
    expect(values(root, "devices/interface/address", "slot") == ["0x13"], "net1 is in slot 19")
    expect(values(root, "devices/interface/mac", "address") == ["02:00:00:00:03:10"], "with its address")
    expect(files[0].read_bytes() == variables and files[1].read_bytes() in tpm, "the firmware has its state")
    expect(not s.h[1].running() and snapshot(old) == before, "it is off, and the sources are unchanged")
    pieces = [files[1].read_bytes()[at:at + 32] for at in range(0, files[1].stat().st_size, 32)]
    seeds = [piece for piece in pieces if len(set(piece)) > 26]
    run(s, "vm", "start", "books")
    run(s, "vm", "stop", "books")
    kept = [seed for seed in seeds if seed in files[1].read_bytes()]  # The state of its random numbers changes.
    expect(2 * len(kept) > len(seeds), f"the TPM has run with its old secrets: {len(kept)} of {len(seeds)}")


@case("import: archives arrive from a file and from a pipe, and a damaged one leaves nothing", lasts=25)
def archives(clusters: list[Any]) -> None:
    s, old = import_site(clusters)
    data = contents(9 * MIB + 512)
    parts = list(vma_parts(SMALL + "sata1: local:7/vm-7-disk-1.raw,backup=0\n", {"drive-ide0": data}))
    whole = b"".join(parts)
    code, said = piped(s, b"".join(parts[:-1]), "--name", "cut")
    expect(code == 1 and "truncated: data of ide0 is missing" in said, said)
    leaves_nothing(s)
    code, said = piped(s, compressed("zstd", whole), "--name", "piped")
    expect(code == 0 and "sata1 is left out" in said and "--autostart yes" in said and "--ha restart" in said, said)
    expect(data_of(s, "piped") == [data], "the disk has its data")

    raw, inner = contents(MIB), contents(2 * MIB)
    qcow2 = image(old / "inner.qcow2", inner, "qcow2").read_bytes()
    text = (f"{SMALL}ide1: local:7/a.qcow2\n#vzdump#map:ide0:vm-disk-ide0.raw:{MIB}:local:\n"
            f"#vzdump#map:ide1:vm-disk-ide1.qcow2:{len(qcow2)}:local:\n")
    members = {"qemu-server.conf": text.encode(), "vm-disk-ide0.raw": raw, "vm-disk-ide1.qcow2": qcow2}
    file = write(old / "vzdump-qemu-7-2011.tgz", compressed("gzip", tar(members)))
    result = json.loads(run(s, "vm", "import", file, *HERE, "--json").splitlines()[-1])
    expect((result["result"], result["guest"]["name"]) == ("done", "vm7"), f"the result names the guest: {result}")
    expect(data_of(s, "vm7") == [raw, inner], "a backup of 1.x has raw and qcow2 disks")


@case("import: VMX, OVF, OVA and bare images in each of their forms", lasts=60)
def vmware(clusters: list[Any]) -> None:
    s, old = import_site(clusters)
    first, second, options = contents(4 * MIB), contents(2 * MIB), (*HERE, "--bridge", "br0")
    image(old / "till.vmdk", first, "vmdk", "-o", "subformat=monolithicFlat")
    image(old / "till_1.vmdk", second, "vmdk", "-o", "subformat=twoGbMaxExtentSparse")
    vmx = (CORPUS / "till.vmx").read_text().replace("1536", "32").replace("\n", "\r\n")
    run(s, "vm", "import", write(old / "till.vmx", vmx.encode("utf-16")), *options)
    expect(data_of(s, "Caf-till") == [first, second], "flat and sparse extents")

    members = {f"{name}.vmdk": image(old / f"{name}.vmdk", data, "vmdk", "-o", "subformat=streamOptimized").read_bytes()
               for name, data in (("second", second), ("first", first))}
    ovf = {"crm.ovf": (CORPUS / "crm.ovf").read_bytes()}
    run(s, "vm", "import", write(old / "crm.ovf", ovf["crm.ovf"]), *options)
    run(s, "vm", "import", write(old / "crm.ova", tar(members | ovf)), *options, "--name", "last", "--copy")
    code, said = piped(s, compressed("gzip", tar(ovf | members)), "--bridge", "Office=br0", "--name", "piped", "--copy")
    expect(code == 0, said)
    for name in ("crm", "last", "piped"):
        expect(data_of(s, name) == [first, second, bytes(MIB)], f"{name} has its disks in their order")
    refused(s, "vm", "import", write(old / "cut.ova", tar(ovf | members)[:3 * MIB]), *options, says="truncated")

    sums = {name: hashlib.new(kind, members[name]).hexdigest() for name, kind in zip(members, ("sha1", "sha256"))}
    manifest = f"SHA1(second.vmdk)= {sums['second.vmdk']}\r\nSHA2-256 (first.vmdk) = {sums['first.vmdk'].upper()}\r\n"
    for number, text in enumerate((manifest, manifest.replace(sums["second.vmdk"], "0" * 40))):
        listed = {"crm.mf": text.encode()}
        write(old / "crm.mf", text)
        for file in (old / "crm.ovf", write(old / "plain.ova", tar(ovf | listed | members)),
                     write(old / "first.ova", compressed("gzip", tar(ovf | listed | members))),
                     write(old / "last.ova", compressed("gzip", tar(ovf | members | listed)))):
            words = ("vm", "import", file, *options, "--copy", "--name", f"sum-{file.stem}")
            if number == 0:
                run(s, *words)
            else:
                refused(s, *words[:-1], "wrong", says="'second.vmdk' is damaged", dry_run=False)

    for kind in ("raw", "qcow2", "vmdk", "vdi", "vhdx", "vpc"):
        run(s, "vm", "import", image(old / f"bare-{kind}.img", second, kind), *HERE)
        expect(data_of(s, f"bare-{kind}")[0].rstrip(b"\0") == second.rstrip(b"\0"), f"an image in {kind}")
    fixed = image(old / "fixed.vhd", second, "vpc", "-o", "subformat=fixed,force_size=on")
    run(s, "vm", "import", fixed, *HERE)
    expect(data_of(s, "fixed") == [second], "a fixed VHD loses its footer")
    bare = (old / f"bare-{kind}.img" for kind in ("qcow2", "vmdk", "vdi", "vpc"))
    for file in (fixed, *bare, old / "till_1-s001.vmdk"):
        write(file, file.read_bytes()[:-30208])  # It is cut within its last cluster.
        named = old / "till.vmx" if "till" in file.name else file
        refused(s, "vm", "import", named, *options, "--name", "cut", "--copy", says="truncated", dry_run=False)
    run(s, "vm", "start", "Caf-till", "crm")


@case("import: no path, link or backing file reaches another file, and damage is named", lasts=60)
def refusals(clusters: list[Any]) -> None:
    s, old = import_site(clusters)
    folder, secret = old / "guest", write(old / "secret.raw", contents(MIB))
    write(folder / "storage.cfg", f"dir: local\n\tpath {folder}\n")
    (folder / "link.raw").symlink_to(secret)
    subprocess.run(["qemu-img", "create", "-qf", "qcow2", "-b", secret, "-F", "raw", folder / "top.qcow2"], check=True)
    for name, extent in (("out", "../secret.raw"), ("linked", "link.raw")):
        write(folder / f"{name}.vmdk", f'createType="vmfs"\nRW 2048 VMFS "{extent}"\n')
    for volume, says in ((secret, "outside of the storages"), ("local:7/../../../secret.raw", "leaves its storage"),
                         ("local:7/link.raw", "is a link"), ("local:7/top.qcow2", "backing file"),
                         ("local:7/out.vmdk", "outside of its folder"), ("local:7/linked.vmdk", "is a link"),
                         ("tank:vm-7-disk-0", "does not give a path"), ("local:7/gone.raw", "does not exist")):
        refused(s, "vm", "import", write(folder / "7.conf", f"ide0: {volume}\n"), *HERE, says=says)

    file = write(folder / "7.conf", "ide0: local:7/vm-7-disk-0.raw\nnet0: virtio=02:00:00:00:00:07,bridge=br0\n")
    write(folder / "vm-7-disk-0.raw", bytes(MIB))
    for option, value, says in (("--bridge", "bro=br0", "has net0 on br0"), ("--bridge", "lo", "needs the bridge 'lo'"),
                                ("--bridge", "a:br0", "write FROM=TO"), ("--storage", "ide1=none", "has ide0 on local"),
                                ("--storage", "vms", "at most one"), ("--disk", "1G", "for containers")):
        refused(s, "vm", "import", file, *HERE, option, value, says=says)

    data = contents(9 * MIB)
    variables = Path("/usr/share/OVMF/OVMF_VARS_4M.fd").read_bytes()
    parts = list(vma_parts(f"name: a\n{SMALL}bios: ovmf\nefidisk0: local:7/e.raw,efitype=4m\ntpmstate0: local:7/t\n", {
        "drive-ide0": data, "drive-efidisk0": variables, "drive-tpmstate0-backup": b"not a TPM".ljust(MIB)}))
    whole = b"".join(parts)

    def flipped(archive: bytes, at: int) -> bytes:
        return archive[:at] + bytes([archive[at] ^ 1]) + archive[at + 1:]
    qcow2 = image(old / "whole.qcow2", data, "qcow2").read_bytes()
    for name, archive, says in (
            ("a.vma", whole, "TPM state is damaged"), ("a.vma", whole[:-100], "truncated"),
            ("a.vma", flipped(whole, 5000), "checksum"), ("a.vma", flipped(whole, 0), "start of the archive"),
            ("a.vma", flipped(whole, len(parts[0]) + 50), "damaged at byte"),
            ("a.vma", b"".join([*parts, parts[1]]), "data of"), ("a.qcow2", qcow2[:4 * MIB], "truncated or damaged"),
            *((f"a.{program}", flipped(compressed(program, whole), 5 * MIB), f"says {program}")
              for program in ("gzip", "zstd", "lzop"))):
        refused(s, "vm", "import", write(old / name, archive), *HERE, says=says, dry_run=False)
    write(folder / "7.conf", f"ide0: {secret}\nide1: local:7/gone.raw,ro=1\n")
    write(folder / "gone.raw", bytes(MIB))
    refused(s, "vm", "import", folder / "7.conf", *HERE, "--storage", f"{secret}=local", says="readonly", dry_run=False)
    leaves_nothing(s)


@case("import: a folder goes on after a failure, and --in-place wants idle disks and a confirmation", lasts=40)
def in_place(clusters: list[Any]) -> None:
    s, old = import_site(clusters)
    write(old / "storage.cfg", f"dir: local\n\tpath {old}/vz\n")
    devices = ("ide1", "sata5", "scsi9", "virtio0", "virtio7")
    drives = "".join(f"{device}: local:12/{device}.raw\n" for device in devices)
    for device in devices:
        write(old / f"vz/images/12/{device}.raw", bytes(MIB))
    cards = "net0: e1000=02:00:00:00:00:01,bridge=br0\nnet9: rtl8139=02:00:00:00:00:02,bridge=br0,tag=5\nnet2: virtio\n"
    write(old / "qemu-server/9.conf", SMALL)
    for number, more in ((12, "vga: cirrus\nrng0: source=/dev/urandom\n"), (13, "machine: q35\nscsihw: megasas\n")):
        own = cards.replace("02:00:00", f"02:00:{number}")
        write(old / f"qemu-server/{number}.conf", f"memory: 32\ncpu: host\n{drives}{own}{more}")
    backups = {month: contents(MIB) for month in ("01", "12", "06")}
    for month, data in backups.items():
        write(old / f"vzdump-qemu-50-2024_{month}_01.vma", b"".join(vma_parts(SMALL, {"drive-ide0": data})))
    write(old / "vzdump-qemu-50-2025_01_01.log", "The backup has failed.")
    refused(s, "vm", "import", old, *HERE, "--bridge", "br0.5=br0", says="1 of 4 guests have failed")
    expect(data_of(s, "vm50") == [backups["12"]], "the newest backup is taken")
    again = ("vm", "import", old / "qemu-server/12.conf", *HERE, "--bridge", "br0.5=br0", "--name", "twin")
    refused(s, *again, says="'vm12' has the MAC address")
    run(s, *again, "--copy")
    run(s, "vm", "start", "vm12", "vm13")
    wait_for(lambda: "Bus  6, device  18" in s.h[1].virsh("qemu-monitor-command", "vm13", "--hmp", "info pci").stdout,
             "the firmware gives net0 of a q35 machine Proxmox's address, which Linux calls enp6s18", 120, 1)
    run(s, "vm", "stop", "vm12", "vm13")

    disk = image(old / "vz/images/7/vm-7-disk-0.qcow2", contents(MIB), "qcow2")
    file = write(old / "7.conf", "memory: 32\nide0: vm-7-disk-0.qcow2\n")
    words = ("vm", "import", file, "--node", "n1", "--in-place")
    refused(s, *words, says="--confirm vm7", dry_run=False)
    with open(disk, "rb"):
        refused(s, *words, "--confirm", "vm7", says="is in use")
    before = snapshot(old)
    run(s, *words, "--confirm", "vm7")
    expect(disks(s, "vm7") == [str(disk)] and snapshot(old) == before, "it uses the disk where it is")
    refused(s, *words, "--name", "second", "--copy", "--confirm", "second", says="'vm7' uses it")
    run(s, "vm", "start", "vm7")
    refused(s, *words[:-1], "--storage", "local", "--name", "copy", says="is in use")


@case("import: a cancel, a dead client and a dead daemon in the middle of a pipe leave nothing", lasts=60)
def interrupted(clusters: list[Any]) -> None:
    s, old = import_site(clusters)
    data = contents(24 * MIB)
    whole = b"".join(vma_parts(SMALL, {"drive-ide0": data}))
    for fault in ("cancel", "interrupt", "client", "daemon", "both"):
        client = start_piped(s, "--name", "half")
        assert client.stdin is not None
        client.stdin.write(whole[:12 * MIB])  # It returns once the helper reads.
        client.stdin.flush()
        number = wait_for(lambda: next((op["operation"] for op in s.c.essaim(3, "op", "list")
                                        if op["verb"] == "import" and op["state"] == "running"), 0), "it is listed")
        if fault == "cancel":
            beside = ("vm", "import", write(old / "bare.raw", bytes(MIB)), "--storage", "local", "--node", "n2")
            run(s, *beside)  # Neither has a UUID, and they do not lock each other.
            run(s, "vm", "delete", "bare", "--confirm", "bare")
            run(s, "volume", "confirm", "bare")
            run(s, "op", "cancel", number)
        if fault == "interrupt":
            client.send_signal(signal.SIGINT)
            expect(b"an unfinished import is rolled back" in client.communicate(timeout=60)[0], "Ctrl-C says so")
        if fault in ("daemon", "both"):
            die(s.h, 1)
        if fault in ("client", "both"):
            client.kill()
        if fault in ("daemon", "both"):
            s.c[1].start()
        if fault == "daemon":
            client.communicate(whole[12 * MIB:], 200)
        code, said = s.outcome(number)
        expect(code == 1 and "rolled back" in said, f"{fault}: {said}")
        client.wait(60)
        leaves_nothing(s)
        wait_for(lambda: all(s.observed(node, "local") for node in (1, 2, 3)), "the storages are checked")
    before = signal.signal(signal.SIGHUP, signal.SIG_IGN)
    client = start_piped(s, "--name", "half")
    signal.signal(signal.SIGHUP, before)
    assert client.stdin is not None
    client.stdin.write(whole[:12 * MIB])
    client.stdin.flush()
    feeder = int(Path(f"/proc/{client.pid}/task/{client.pid}/children").read_text())
    for pid in (client.pid, feeder):
        os.kill(pid, signal.SIGHUP)
    said = client.communicate(whole[12 * MIB:], 200)[0].decode()
    expect(client.returncode == 0 and data_of(s, "half") == [data], f"under nohup it survives a hang-up: {said}")


@case("import: that of a file is completed after its host has died twice during the copy", lasts=40)
def resumed(clusters: list[Any]) -> None:
    s, old = import_site(clusters)
    data = contents(6 * MIB).hex().encode()  # It is slow to decompress.
    file = write(old / "a.vma.xz", compressed("xz", b"".join(vma_parts(SMALL, {"drive-ide0": data}))))
    number = run(s, "vm", "import", file, *HERE, "--name", "twice", "--detach").strip()
    since = 0.0

    def is_written() -> bool:
        found = [path.stat() for path in s.file(1, FOLDER).glob(".*.copy")]
        return "twice.raw" in s.files(1) or any(disk.st_blocks > 0 and disk.st_mtime > since for disk in found)
    for _ in range(2):
        wait_for(is_written, "data arrives", 120, 0.02)
        die(s.h, 1)
        since = time.time()
        s.c[1].start()
    code, said = s.outcome(number)
    expect(code == 0 and data_of(s, "twice") == [data] and s.files(1) == ["twice.raw"], said)
