"""image.py: kernel and root of the lab's machines, made of Debian packages and kept in a cache.

    packages --debootstrap--> tree --what is needed--> base.cpio   (cached: made once for these versions)
    our build, agent, init --> ours.cpio                           (made for each run)

Both archives go to the kernel as one initrd, so a machine has no disk but those a test gives it. Kernel and cache:
kernel.py of tests/net.
"""
import glob
import os
import platform
import re
import shutil
import subprocess
import tempfile

from kernel import KERNEL, CannotBuild, cache_folder, copy_modules, fingerprint, must_have, pack, run, unpack

HERE = os.path.dirname(os.path.abspath(__file__))
PACKAGES = ("lvm2", "thin-provisioning-tools", "drbd-utils", "kpartx", "iproute2", "nftables", "kmod", "udev",
            "fdisk", "xfsprogs", "e2fsprogs", "nfs-kernel-server", "qemu-utils", "libnbd0")
PROGRAMS = ("/sbin/lvm", "/sbin/dmsetup", "/sbin/kpartx", "/sbin/thin_check", "/usr/sbin/thin_check",
            "/usr/sbin/drbdadm", "/usr/sbin/drbdsetup", "/usr/sbin/drbdmeta", "/lib/drbd/drbdadm-84",
            "/lib/drbd/drbdsetup-84", "/sbin/blkid", "/sbin/wipefs", "/sbin/sfdisk", "/usr/sbin/nft", "/bin/ip",
            "/sbin/mkfs.ext4", "/sbin/resize2fs", "/sbin/e2fsck", "/sbin/mkfs.xfs", "/bin/findmnt", "/sbin/losetup",
            "/sbin/mount.nfs", "/usr/sbin/exportfs", "/usr/sbin/rpc.nfsd", "/usr/sbin/rpc.mountd",
            "/usr/bin/qemu-img", "/usr/bin/qemu-nbd", "/sbin/blkdiscard", "/sbin/blockdev", "/sbin/dumpe2fs", "/sbin/fdisk",
            "/sbin/fsfreeze", "/sbin/tc", "/sbin/bridge")
MODULES = ("virtio_pci", "virtio_blk", "virtio_net", "virtio_console", "dm-mod", "dm-snapshot", "dm-thin-pool",
           "dm-mirror", "loop", "drbd", "nf_tables", "ext4", "xfs", "nfsd", "nfsv4", "softdog",
           "crc32c_generic", "sch_tbf", "bridge", "veth", "fuse", "tun", "8021q", "bonding", "vfio",
           "vfio_iommu_type1", "vfio-pci", "rbd", "dm-delay")
# A whole Debian, for what only systemd and dpkg can show: what it has beside the packages above.
WHOLE = ("systemd", "systemd-sysv", "dbus", "libevent-core-2.1-7", "libevent-extra-2.1-7", "libsodium23",
         "libprotobuf-c1", "libsqlite3-0", "libjansson4", "libsmartcols1", "libinih1", "libssh-4",
         "libexpat1", "libmicrohttpd12", "libvirt0", "libxml2", "libpam-systemd", "libvirt-daemon-system", "qemu-system-x86",
         "apparmor", "ovmf", "swtpm", "swtpm-tools", "libarchive13", "curl", "libwslay1", "lxc", "lxcfs",
         "openssh-client", "libfuse3-3", "libntfs-3g89", "liboath0", "libevent-openssl-2.1-7", "ceph-common",
         "qemu-block-extra")
RELEASE = platform.freedesktop_os_release().get("VERSION_CODENAME")  # The images match the kernel and our build.
RENAMED = {"trixie": {"libfuse3-3": "libfuse3-4", **{name: name + "t64" for name in (
    "libevent-core-2.1-7", "libevent-extra-2.1-7", "libevent-openssl-2.1-7", "libmicrohttpd12", "libarchive13",
    "libntfs-3g89", "liboath0")}}}
WHOLE_MIB = 2600
AGENT_UNIT = """[Unit]
DefaultDependencies=no
After=systemd-udevd.service
[Service]
ExecStartPre=/bin/sh -c 'until [ -e /dev/virtio-ports/agent ]; do sleep 0.1; done'
ExecStart=/usr/local/bin/lab-agent /dev/virtio-ports/agent
[Install]
WantedBy=sysinit.target
"""
UNWANTED = ("apt-daily.timer", "apt-daily-upgrade.timer", "dpkg-db-backup.timer", "e2scrub_all.timer", "fstrim.timer",
            "e2scrub_reap.service", "systemd-networkd-wait-online.service", "getty@tty1.service", "systemd-timesyncd.service")
ASLEEP = ("libvirtd.service", "libvirtd.socket", "libvirtd-ro.socket", "libvirtd-admin.socket", "libvirt-guests.service",
          "virtlogd.socket", "virtlockd.socket", "lxc.service", "lxc-net.service", "lxc-monitord.service",
          "lxcfs.service")  # until a scenario enables them
LVM_TOOLS = ("pvs", "vgs", "lvs", "pvcreate", "vgcreate", "lvcreate", "vgchange", "lvchange", "lvremove",
             "lvextend", "lvrename", "vgremove", "pvremove", "vgs", "pvscan", "vgscan")
LVM_CONF = """devices { obtain_device_list_from_udev=0 external_device_info_source="none" use_devicesfile=0
	global_filter=[ "a|^/dev/vd|", "a|^/dev/drbd|", "r|.*|" ] }
activation { udev_sync=0 udev_rules=0 monitoring=0 }
global { use_lvmpolld=0 }
"""


def recipe():
    return fingerprint([os.path.abspath(__file__)], (KERNEL, *PACKAGES))


def copy_into(tree, root, path):
    """A file of `root` with the libraries it needs, at the same places in `tree`."""
    if not os.path.exists(root + path):
        return
    needed = re.findall(r"(/\S+)", run("chroot", root, "ldd", path)) if root else ldd(path)
    for one in [path] + needed:
        target = tree + one
        if not os.path.exists(target):
            os.makedirs(os.path.dirname(target), exist_ok=True)
            shutil.copy2(root + one, target)


def ldd(path):
    """Prefers Debian's folder to that of an added compiler, which the machines do not search."""
    done = subprocess.run(["ldd", path], capture_output=True, text=True,
                          env=os.environ | {"LD_LIBRARY_PATH": "/lib/x86_64-linux-gnu"})
    return re.findall(r"(/\S+)", done.stdout) if done.returncode == 0 else []  # static: none


def debootstrap(root, packages, release="bookworm"):
    """Each package is fetched once, for both images and for the next recipe."""
    fetched = os.path.join(cache_folder(), "packages")
    try:
        run("debootstrap", "--variant=minbase", f"--cache-dir={fetched}", "--include=" + ",".join(packages), release, root)
    except CannotBuild as reason:
        with open(os.path.join(root, "debootstrap", "debootstrap.log"), errors="replace") as log:
            raise CannotBuild(f"{reason}\n{log.read()[-3000:]}")
    # debootstrap copies this host's file, and the daemons in the machines would probe its name server.
    with open(os.path.join(root, "etc/resolv.conf"), "w") as out:
        out.write("# The lab has no name server.\n")


def fill_base(tree, root):
    for program in PROGRAMS:
        copy_into(tree, root, program)
    for folder in ("/bin", "/sbin", "/etc/lvm", "/var/lib/drbd", "/etc/drbd.d", "/var/lib/nfs"):
        os.makedirs(tree + folder, exist_ok=True)
    shutil.copy2("/bin/busybox", tree + "/bin/busybox")
    os.symlink("busybox", tree + "/bin/sh")
    for tool in LVM_TOOLS:
        if not os.path.lexists(f"{tree}/sbin/{tool}"):
            os.symlink("lvm", f"{tree}/sbin/{tool}")
    for tool in ("drbdadm", "drbdsetup", "drbdmeta"):  # the kernel calls /sbin/drbdadm
        os.symlink(f"../usr/sbin/{tool}", f"{tree}/sbin/{tool}")
    shutil.copytree(root + "/usr/lib/drbd", tree + "/usr/lib/drbd", dirs_exist_ok=True, symlinks=True)
    for path in ("/etc/drbd.conf", "/etc/netconfig", "/etc/protocols", "/etc/services"):
        shutil.copy2(root + path, tree + path)
    written = {"/etc/lvm/lvm.conf": LVM_CONF, "/etc/passwd": "root:x:0:0:root:/root:/bin/sh\nessaim:x:990:990::/:/bin/sh\n",
               "/etc/group": "root:x:0:\nessaim:x:990:\n",
               "/etc/drbd.d/global_common.conf": "global { usage-count no; }\ncommon { }\n"}
    for path, text in written.items():
        with open(tree + path, "w") as out:
            out.write(text)


def build_base(folder, say):
    """base.cpio and vmlinuz in `folder`."""
    with tempfile.TemporaryDirectory(dir=cache_folder()) as work:
        say("the lab's image is not in the cache: debootstrap, about a minute")
        root, tree = os.path.join(work, "root"), os.path.join(work, "tree")
        debootstrap(root, PACKAGES, RELEASE)
        say("kernel")
        kernel, version = unpack(work)
        fill_base(tree, root)
        copy_modules(tree, kernel, version, MODULES)
        os.makedirs(folder, exist_ok=True)
        pack(tree, os.path.join(folder, "base.cpio"))
        shutil.copy2(os.path.join(kernel, "boot", f"vmlinuz-{version}"), os.path.join(folder, "vmlinuz"))


def base(say=print):
    """(kernel, base.cpio); built unless the cache has them. CannotBuild tells why not."""
    must_have("debootstrap", "cpio", "modprobe", "qemu-system-x86_64", "busybox")
    folder = os.path.join(cache_folder(), recipe())
    paths = os.path.join(folder, "vmlinuz"), os.path.join(folder, "base.cpio")
    if not all(os.path.exists(p) for p in paths):
        build_base(folder, say)
    return paths


def build_whole(path, say):
    """A disk with a Debian that boots into systemd and runs the agent."""
    with tempfile.TemporaryDirectory(dir=cache_folder()) as work:
        say("the whole Debian is not in the cache: debootstrap, about two minutes")
        root = os.path.join(work, "root")
        debootstrap(root, [RENAMED.get(RELEASE, {}).get(name, name) for name in PACKAGES + WHOLE], RELEASE)
        written = {"etc/systemd/system/lab-agent.service": AGENT_UNIT,
                   "etc/fstab": "/dev/vda / ext4 defaults,noatime 0 0\n"}
        for name, text in written.items():
            with open(os.path.join(root, name), "w") as out:
                out.write(text)
        run("chroot", root, "systemctl", "enable", "lab-agent.service", "systemd-networkd.service")
        run("chroot", root, "systemctl", "mask", *UNWANTED)
        run("chroot", root, "systemctl", "disable", *ASLEEP)
        shutil.rmtree(os.path.join(root, "var/cache/apt/archives"), ignore_errors=True)
        os.makedirs(os.path.join(root, "usr/lib/modules"), exist_ok=True)
        with open(path + ".part", "wb") as out:
            out.truncate(WHOLE_MIB << 20)
        run("mkfs.ext4", "-q", "-F", "-O", "^has_journal", "-d", root, path + ".part")
        os.rename(path + ".part", path)


def whole(say=print):
    """The disk of a whole Debian, from the cache; the caller copies it before it boots."""
    kernel, _ = base(say)
    path = os.path.join(os.path.dirname(kernel), "whole.img")
    if not os.path.exists(path):
        build_whole(path, say)
    return path


def ours(build, target):
    """What the run itself brings: daemons, command line, agent, init."""
    with tempfile.TemporaryDirectory() as tree:
        helpers = glob.glob(os.path.join(build, "node", "**", "essaim-*"), recursive=True)
        for path in [os.path.join(build, "node", name) for name in ("essaimd", "essaim")] + helpers:
            # The small image has neither libvirt nor LXC.
            if not os.path.isfile(path) or re.search("virt|lxc", os.path.basename(path)):
                continue
            for one in ldd(path):
                copy_into_host(tree, one)
                run("strip", "--strip-debug", tree + one)  # An added compiler's libstdc++ would fill the memory.
            copy_into_host(tree, path, "/usr/sbin/" + os.path.basename(path))
        copy_into_host(tree, os.path.join(build, "tests", "lab-agent"), "/bin/lab-agent")
        copy_into_host(tree, os.path.join(HERE, "init.sh"), "/init")
        os.chmod(tree + "/init", 0o755)
        pack(tree, target)


def copy_into_host(tree, path, to=None):
    target = tree + (to or path)
    os.makedirs(os.path.dirname(target), exist_ok=True)
    shutil.copy2(path, target)
