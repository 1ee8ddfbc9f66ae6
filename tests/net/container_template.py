"""Templates for containers: Debian 12 with systemd, which is built once and cached, and a tiny one with BusyBox."""
import io
import runpy
import shutil
import tarfile
import tempfile
from pathlib import Path

import kernel
from cached_image import CachedImage

PACKAGES = ("systemd-sysv", "dbus", "ifupdown", "iproute2", "acl", "attr", "libcap2-bin", "openssh-server")
ARCHIVE = "debian-12.tar.zst"
# The guest's user and group have other numbers than any of that name on the host.
CUSTOMIZE = """set -e
groupadd -g 4242 games2; useradd -u 4241 -g games2 nobody2; groupmod -g 4243 games
mkdir /srv/marked; cp /bin/true /srv/marked/tool; chown nobody2:games2 /srv/marked/tool; chmod 4755 /srv/marked/tool
setcap cap_net_raw+ep /srv/marked/tool; setfattr -n user.note -v kept /srv/marked/tool
setfacl -m g:games:rw /srv/marked/tool; setfacl -d -m u:4241:rwx /srv/marked
systemctl mask apt-daily.timer apt-daily-upgrade.timer"""
# Owners, capabilities, ACLs and attributes: those of the template, and of a file that the guest makes.
MARK = "cd /srv/marked; : >own; chown 123:456 own; setcap cap_kill+p own; setfacl -m u:789:r own"
LOOK = "cd /srv/marked; stat -c '%n %u:%g %a' *; getcap *; getfacl -n . *; getfattr -d *"
EXPECTED = ("tool 4241:4242 4775", "tool cap_net_raw=ep", "group:4243:rw-", "default:user:4241:rwx", 'user.note="kept"',
            "own 123:456", "own cap_kill=p", "user:789:r--")
INITTAB = ("::sysinit:/bin/sh /etc/boot\n::respawn:/bin/sh /etc/work\nconsole::askfirst:/bin/sh\n"
           "::ctrlaltdel:/bin/reboot\n")


def build(target: str) -> None:
    debootstrap = runpy.run_path(str(Path(__file__).parent.parent / "lab" / "image.py"))["debootstrap"]
    with tempfile.TemporaryDirectory(dir=kernel.cache_folder()) as work:
        root, made = Path(work, "root"), Path(work, "made")
        made.mkdir()
        debootstrap(str(root), PACKAGES)
        kernel.run("chroot", str(root), "sh", "-c", CUSTOMIZE)
        for unused in ("var/cache/apt", "var/lib/apt/lists", "usr/share/doc", "usr/share/locale", "usr/share/man"):
            shutil.rmtree(root / unused, ignore_errors=True)
        kernel.run("tar", "-C", str(root), "--numeric-owner", "--xattrs", "--xattrs-include=user.*",
                   "--xattrs-include=security.capability", "--acls", "--zstd", "-cf", str(made / ARCHIVE), ".")
        made.rename(target)


IMAGE = CachedImage("container", build, ("debootstrap", "zstd"), (__file__,), PACKAGES)
fetch = IMAGE.fetch


def debian() -> str:
    return f"{IMAGE.folder()}/{ARCHIVE}"


def archive(*members: tuple[str, bytes | str]) -> bytes:
    """A tar.gz with these members: bytes are a file, "" is a folder, "=PATH" a hard link, other text a symlink."""
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz", compresslevel=1) as tar:
        for name, what in members:
            entry = tarfile.TarInfo(name)
            entry.mode = 0o755
            if isinstance(what, bytes):
                entry.size = len(what)
            else:
                entry.type = tarfile.LNKTYPE if what.startswith("=") else tarfile.SYMTYPE if what else tarfile.DIRTYPE
                entry.linkname = what.removeprefix("=")
            tar.addfile(entry, io.BytesIO(what) if isinstance(what, bytes) else None)
    return out.getvalue()


def busybox(*more: tuple[str, bytes | str], work: str = "exec sleep 100000") -> bytes:
    """A guest that adds a line to /boots at each boot, and then runs `work`."""
    boot = "/bin/busybox --install -s /bin; echo boot >>/boots; sync"
    return archive(*((name, "") for name in ("bin", "sbin", "etc", "proc", "sys", "dev", "tmp", "root")),
                   ("bin/busybox", Path("/bin/busybox").read_bytes()), ("bin/sh", "busybox"),
                   ("sbin/init", "/bin/busybox"), ("etc/inittab", INITTAB.encode()), ("etc/boot", boot.encode()),
                   ("etc/work", work.encode()), *more)
