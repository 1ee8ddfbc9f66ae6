"""`vm create` and `vm set --iso` with real libvirt, QEMU and qemu-img. No guest system is needed."""
import lzma
import os
import shutil
import subprocess
from pathlib import Path
from xml.etree import ElementTree

from case import Skip, case
from cluster import expect
from hosts import Hosts
from vms import essaim

CONTENT = b"first sector".ljust(1 << 20, b"\0") + b"second megabyte".ljust(1 << 20, b"\0")


def host_with_storage(clusters, emulated):
    if not shutil.which("qemu-img"):
        raise Skip("qemu-img is not installed: tools/install-deps")
    h = Hosts(clusters, 1, 1, emulated=emulated)
    h.c.essaim(1, "storage", "add", "vms", "--type", "dir", "--path", h.shared, as_json=False)
    return h, Path(h.shared)


def qemu_img(folder, words):
    subprocess.run(["qemu-img", *words.split()], cwd=folder, check=True, capture_output=True)


def definition(h, name, *flags):
    return ElementTree.fromstring(h[1].virsh("dumpxml", name, *flags).stdout)


def cds(h, name, *flags):
    sources = [drive.find("source") for drive in definition(h, name, *flags).findall(".//disk[@device='cdrom']")]
    return ["" if source is None else os.path.basename(source.get("file", "")) for source in sources]


def volumes(h):
    return sorted(volume["name"] for volume in h.c[1].ask("volume list")["recorded"])


@case("vm create: images are copied or refused with a reason, and a failure leaves none of the disks", lasts=10)
def images(clusters):
    h, folder = host_with_storage(clusters, emulated=False)
    (folder / "cloud.img").write_bytes(CONTENT)
    (folder / "packed.img").write_bytes(lzma.compress(CONTENT, preset=0))
    qemu_img(folder, "convert -c -O qcow2 cloud.img cloud.qcow2")
    qemu_img(folder, "convert -O vmdk cloud.img cloud.vmdk")
    qemu_img(folder, "create -f qcow2 -F raw -b cloud.img overlay.qcow2")
    qemu_img(folder, "create -f qcow2 -o data_file=data.img split.qcow2 1M")
    qemu_img(folder, "create -f qcow2 large.qcow2 9M")
    broken = bytearray((folder / "cloud.qcow2").read_bytes())
    broken[23] = 60  # An impossible cluster size, which only qemu-img notices.
    (folder / "broken.qcow2").write_bytes(broken)
    (folder / "web-disk3.raw").write_text("not made by essaim")
    before = sorted(os.listdir(folder))

    create = ("vm", "create", "web", "--disk", "8M@vms", "--disk", "1M@vms")
    for image, reason in {"packed.img": "unpack it", "cloud.vmdk": "VMDK", "overlay.qcow2": "backing file",
                          "split.qcow2": "data file", "large.qcow2": "at least 9M", "absent": "No such file",
                          "broken.qcow2": "write the image"}.items():
        h.c.refused(1, *create, "--image", "vms/" + image, says=[reason])
    h.c.refused(1, *create, "--disk", "1M@vms", says=["web-disk3"])
    h.c.refused(1, *create, "--network", "lan", says=["no network 'lan'"])
    h.c.refused(1, *create, *["--disk", "1M@vms"] * 23, code=2, says=["1 to 24 times"])
    plan = h.c.essaim(1, *create, "--image", "vms/cloud.qcow2", "--dry-run")["text"]
    expect("cloud.qcow2" in plan and "vms/web-disk2" in plan, plan)
    expect(sorted(os.listdir(folder)) == before and volumes(h) == [], f"{os.listdir(folder)} {volumes(h)}")

    h.c.essaim(1, *create, "--image", "vms/cloud.qcow2", "--network", "default", "--memory", "1.5G", as_json=False)
    h.c.essaim(1, "vm", "create", "raw", "--disk", "8M@vms", "--image", "cloud.img", as_json=False, cwd=folder)
    essaim(h, 1, "create", "clone", "--disk", "8M@vms", "--image", "vms/web")
    for name in ("web", "raw", "clone"):
        expect((folder / f"{name}.raw").read_bytes() == CONTENT.ljust(8 << 20, b"\0"), f"{name} has the image")
    expect(volumes(h) == ["clone", "raw", "web", "web-disk2"], volumes(h))
    web = definition(h, "web")
    expect([s.get("file") for s in web.findall(".//disk/source")] == [f"{folder}/web.raw", f"{folder}/web-disk2.raw"],
           "both disks are attached")
    expect(web.find(".//interface/source").get("network") == "default", "it is on the network")
    expect(web.findtext("memory") == str(1536 << 10), web.findtext("memory"))

    essaim(h, 1, "start", "web")
    h.c.refused(1, "vm", "set", "web", "--iso", "vms/cloud.img", says=["too few CD drives"])
    essaim(h, 1, "set", "raw", "--iso", "vms/cloud.img", "--iso", "vms/packed.img", "--cpus", "2")
    expect(cds(h, "raw") == ["cloud.img", "packed.img"], "a machine that is off gets drives")
    expect(definition(h, "raw").findtext("vcpu") == "2", "and the processors of the same command")


@case("vm create: a UEFI machine starts with its CDs, which are changed and ejected while it runs", lasts=20, long=True)
def uefi_and_cds(clusters):
    if not shutil.which("swtpm_setup") or not os.path.isdir("/usr/share/OVMF"):
        raise Skip("ovmf or swtpm-tools is not installed: tools/install-deps")
    h, folder = host_with_storage(clusters, emulated=True)
    (folder / "iso").mkdir()
    files = ["SERVER.ISO", "iso/drivers & 'tools' é.iso", "seed.img"]
    for name in files:
        (folder / name).write_bytes(bytes(2048))
    essaim(h, 1, "create", "sealed", "--disk", "1M@vms", "--firmware", "uefi", "--tpm")
    expect(definition(h, "sealed").find(".//tpm/backend").get("version") == "2.0", "it has a TPM 2.0")
    essaim(h, 1, "create", "win", "--disk", "1M@vms", "--memory", "128M", "--firmware", "uefi",
           "--iso", "vms/" + files[0], "--iso", "vms/" + files[1], "--iso", folder / files[2])
    essaim(h, 1, "start", "win")
    essaim(h, 1, "pause", "win")  # The firmware would only use up processor time.
    live = definition(h, "win")
    expect("q35" in live.find("os/type").get("machine") and "OVMF" in live.findtext("os/loader"), "UEFI on q35")
    expect(live.find(".//channel/target").get("name") == "org.qemu.guest_agent.0", "the guest agent has a channel")
    expect(cds(h, "win") == [os.path.basename(name) for name in files], cds(h, "win"))

    h.c.refused(1, "vm", "set", "win", "--iso", "vms/absent.iso", says=["absent.iso, cannot be used"])
    essaim(h, 1, "set", "win", "--iso", "none", "--iso", "vms/seed.img")
    expect(cds(h, "win") == cds(h, "win", "--inactive") == ["", "seed.img", ""], cds(h, "win"))
    for given, expected in (("vms/seed.img", ["seed.img", "", ""]), ("none", ["", "", ""])):
        essaim(h, 1, "set", "win", "--iso", given)
        expect(cds(h, "win") == cds(h, "win", "--inactive") == expected, cds(h, "win"))
    essaim(h, 1, "stop", "win")
    for name in files:
        (folder / name).unlink()
    essaim(h, 1, "start", "win")
    essaim(h, 1, "stop", "win")
