"""guest.py: a virtual machine's whole system: Debian's cloud kernel, and busybox with guest_init.sh, which counts.

What comes from outside is got before the cases, which have no network: `fetch`. Where it cannot be had they say why, and skip.
"""
import os
import shutil
import tempfile

import kernel
from cached_image import CachedImage

HERE = os.path.dirname(os.path.abspath(__file__))
INIT = os.path.join(HERE, "guest_init.sh")
MODULES = ("button", "evdev", "virtio_pci", "virtio_blk", "virtio_console")
# Emulation makes each boot cost seconds of CPU time. These options skip set-up that the guest never uses.
FAST_BOOT = ("cryptomgr.notests mitigations=off norandmaps nokaslr noreplace-smp rodata=off init_on_alloc=0 audit=0 "
             "ipv6.disable=1 initcall_blacklist=slab_sysfs_init,init_kprobe_trace,trace_eval_init,tracer_init_tracefs")


def build(folder):
    """vmlinuz and initrd in `folder`."""
    with tempfile.TemporaryDirectory(dir=kernel.cache_folder()) as work:
        tree, made = os.path.join(work, "tree"), os.path.join(work, "made")
        unpacked, version = kernel.unpack(work)
        os.makedirs(os.path.join(tree, "bin"))
        os.mkdir(made)
        kernel.copy_modules(tree, unpacked, version, MODULES)
        shutil.copy2(shutil.which("busybox"), os.path.join(tree, "bin", "busybox"))
        shutil.copy2(INIT, os.path.join(tree, "init"))
        os.chmod(os.path.join(tree, "init"), 0o755)
        kernel.pack(tree, os.path.join(made, "initrd"))
        shutil.copy2(os.path.join(unpacked, "boot", f"vmlinuz-{version}"), os.path.join(made, "vmlinuz"))
        os.rename(made, folder)


IMAGE = CachedImage("guest", build, ("busybox", "cpio", "modprobe", "apt-get"), (__file__, INIT), (kernel.KERNEL,))
fetch, folder = IMAGE.fetch, IMAGE.folder


def boots(obeys):
    """What libvirt's XML says of it, in <os>."""
    words = f"console=ttyS0 quiet {FAST_BOOT}" + ("" if obeys else " deaf")
    return f"<kernel>{folder()}/vmlinuz</kernel><initrd>{folder()}/initrd</initrd><cmdline>{words}</cmdline>"
