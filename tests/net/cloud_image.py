"""A Debian 12 disk with the cloud kernel, cloud-init and netplan, as in Debian's genericcloud images.

It has no boot loader: QEMU loads the kernel and the initrd that lie next to it.
"""
import runpy
import shutil
import tempfile
from pathlib import Path

import kernel
from cached_image import CachedImage

PACKAGES = ("linux-image-cloud-amd64", "initramfs-tools", "systemd-sysv", "udev", "dbus", "cloud-init", "netplan.io",
            "openssh-server", "iproute2", "sudo", "python3-cffi-backend")  # debootstrap misses the last.


def build(target: str) -> None:
    debootstrap = runpy.run_path(str(Path(__file__).parent.parent / "lab" / "image.py"))["debootstrap"]
    with tempfile.TemporaryDirectory(dir=kernel.cache_folder()) as work:
        root, made = Path(work, "root"), Path(work, "made")
        made.mkdir()
        debootstrap(str(root), PACKAGES)
        (root / "etc/fstab").write_text("/dev/vda / ext4 defaults 0 0\n")
        (root / "etc/machine-id").write_text("")
        kernel.run("chroot", str(root), "systemctl", "enable", "systemd-networkd.service")
        shutil.rmtree(root / "var/cache/apt/archives")
        for name in ("vmlinuz", "initrd.img"):
            shutil.move(next((root / "boot").glob(f"{name}-*")), made / name)
        kernel.run("mkfs.ext4", "-q", "-d", str(root), str(made / "root.raw"), "1G")
        made.rename(target)


IMAGE = CachedImage("cloud", build, ("debootstrap", "mkfs.ext4", "ssh"), (__file__,), PACKAGES)
fetch, folder = IMAGE.fetch, IMAGE.folder
