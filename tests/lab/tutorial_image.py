"""The whole Debian as the installer leaves it: with sshd and ifupdown, and without the services of a host.

apt finds those in an archive on the disk. QEMU and the libraries stay installed, because emulation unpacks them slowly.
"""
import tempfile
from pathlib import Path

import image
import kernel
from cached_image import CachedImage

INSTALLED = "openssh-server ifupdown wget ca-certificates python3 bind9-dnsutils"
AVAILABLE = "libvirt-daemon-system libvirt-daemon-system-systemd thin-provisioning-tools drbd-utils " \
            "bridge-utils restic dnsmasq-base"
SCRIPT = f"""
mount -o loop made/root.img root
mount -t proc proc root/proc
mount --rbind /dev root/dev
cp /etc/resolv.conf /etc/hosts root/etc/
apt-config dump | grep -E '^Acquire::(https?::|Check-)' >root/etc/apt/apt.conf.d/99host || true
echo force-unsafe-io >root/etc/dpkg/dpkg.cfg.d/no-sync
printf '#!/bin/sh\\nexit 101\\n' >root/usr/sbin/policy-rc.d
chmod +x root/usr/sbin/policy-rc.d
apt="chroot root env DEBIAN_FRONTEND=noninteractive apt-get -q -y --no-install-recommends"
$apt update
$apt purge lxc lxcfs nfs-kernel-server nfs-common rpcbind {AVAILABLE}
$apt install {INSTALLED}
mkdir -p root/srv/archive/partial
$apt -o Dir::Cache::archives=/srv/archive --download-only install {AVAILABLE}
(cd root/srv/archive && dpkg-scanpackages . >Packages)
echo 'deb [trusted=yes] file:/srv/archive ./' >root/etc/apt/sources.list
$apt update
$apt clean
chroot root systemctl mask systemd-networkd.service systemd-networkd.socket
rm root/usr/sbin/policy-rc.d root/etc/apt/apt.conf.d/99host
: >root/etc/resolv.conf
: >root/etc/machine-id
rm -f root/var/lib/dbus/machine-id
"""


def build(target: str) -> None:
    with tempfile.TemporaryDirectory(dir=kernel.cache_folder()) as work:
        for name in ("root", "made"):
            Path(work, name).mkdir()
        kernel.run("cp", "--sparse=always", image.whole(), f"{work}/made/root.img")
        kernel.run("unshare", "--mount", "sh", "-ec", SCRIPT, cwd=work)
        Path(work, "made").rename(target)


IMAGE = CachedImage("tutorial", build, ("dpkg-scanpackages",), (__file__, image.__file__),
                    (kernel.KERNEL, *INSTALLED.split(), *AVAILABLE.split()))
fetch, folder = IMAGE.fetch, IMAGE.folder
