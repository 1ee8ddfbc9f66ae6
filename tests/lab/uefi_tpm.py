"""A UEFI machine with a TPM is created from an image and moved between two hosts that share a disk.

The hosts are whole Debian systems with the packages installed, so the helpers run in their systemd sandbox.
The guest runs only its firmware.
"""
import base64
import socket
import subprocess
import tempfile
from pathlib import Path

from case import case
from machines_real import prepare
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True
VARIABLES = "$(ls /var/lib/libvirt/qemu/nvram/win_VARS.*.fd || echo missing)"
UNUSED_BLOCK = 64  # In OVMF's variable file the firmware leaves this block of 4 KiB, the event log, alone.
TPM_STARTUP = bytes.fromhex("8001 0000000c 00000144 0000")
TPM_READ_ENDORSEMENT_KEY = bytes.fromhex("8001 0000000e 00000173 81010001")


def prepare_host(host):
    host.sh("""printf 'swtpm_user = "root"\\nswtpm_group = "root"\\n' >>/etc/libvirt/qemu.conf""")
    prepare(host)
    host.sh("virsh -c qemu:///system capabilities >/dev/null", limit=300)  # libvirt probes QEMU once, slowly.


def endorsement_key(host):
    """Loads the host's TPM state into an emulator here, and reads the key that is unique to that TPM."""
    state = base64.b64decode(host.sh("base64 /var/lib/libvirt/swtpm/*/tpm2/tpm2-00.permall"))
    near, far = socket.socketpair()
    with tempfile.TemporaryDirectory() as folder, near, far:
        Path(folder, "tpm2-00.permall").write_bytes(state)
        with subprocess.Popen(["swtpm", "chardev", "--tpm2", "--fd", str(far.fileno()), "--tpmstate", f"dir={folder}",
                               "--flags", "not-need-init"], pass_fds=[far.fileno()]) as tpm:
            try:
                near.settimeout(60)
                for command in (TPM_STARTUP, TPM_READ_ENDORSEMENT_KEY):
                    near.sendall(command)
                    answer = near.recv(4096)
                    expect(answer[6:10] == bytes(4), f"the TPM answers {answer.hex()}")
                return answer
            finally:
                tpm.kill()


def essaim(site, words):
    return site.essaim("a", words + " --timeout 120s", limit=400)


def run_once(site, name):
    """Starts and stops the machine on that host. Returns the checksum of its disk there."""
    essaim(site, f"vm start win --on {name}")
    live = site[name].sh("virsh -c qemu:///system 'suspend win; dumpxml win'", limit=120)
    expect(all(word in live for word in (" id='", "q35", "OVMF_CODE", "tpm-crb")), f"it runs on {name}: {live}")
    checksum = site[name].sh("md5sum </dev/san/win")
    essaim(site, "vm stop win")
    return checksum


def create(site):
    """The volume group has old data, which must not show through the holes of the image."""
    a = site["a"]
    a.sh("yes old | head -c 16M >/dev/vdb; pvcreate -q /dev/vdb && vgcreate -q san /dev/vdb", limit=120)
    a.sh("cd /root && echo cloud >cloud.raw && truncate -s 8M cloud.raw && "
         "qemu-img convert -c -O qcow2 cloud.raw cloud.qcow2")
    essaim(site, "storage add san --type lvm --vg san --shared")
    wait_for(lambda: [seen["state"] for seen in essaim(site, "storage list")["declared"][0]["seen"]] == ["fine"] * 2,
             "both hosts see the volume group", step=2)
    essaim(site, "vm create win --firmware uefi --tpm --memory 128M --disk 8M@san --disk 4M@san "
                 "--image /root/cloud.qcow2")
    return a.sh("md5sum </root/cloud.raw")


@case("a UEFI machine with a TPM, made from an image, keeps its variables, TPM and disk on another host", lasts=700)
def moved(new_site):
    site = new_site(count=2, whole="ab", shared_disk=True).boot()
    site.at_once(prepare_host)
    site.form()
    wait_for(lambda: site.status("a").get("level", 0) >= 5, "the level is 5")
    wait_for(lambda: [node["libvirt"] for node in essaim(site, "vm list")["nodes"]] == ["seen"] * 2,
             "both hosts report their libvirt", step=2)
    image = create(site)
    # The first start generates the TPM's keys, which under emulation can outlast the time limit of `vm start`.
    site["a"].sh("virsh -c qemu:///system 'start win --paused; destroy win'", limit=600)
    key = endorsement_key(site["a"])
    for source, target in ("ab", "ba"):  # On the way back, a's older copy must not win.
        mark = f"written on {source}"
        site[source].sh(f"printf '{mark}' | dd of={VARIABLES} bs=4096 seek={UNUSED_BLOCK} conv=notrunc,nocreat")
        expect(run_once(site, target) == image, f"{target} has the image on its disk")
        expect(site[target].try_(f"grep -qaF '{mark}' {VARIABLES}")[0] == 0, f"{target} has the variables")
        expect(endorsement_key(site[target]) == key, f"{target} has the same TPM")
    essaim(site, "vm undefine win")
    expect(endorsement_key(site["a"]) == key, "the TPM state outlives the definition")
