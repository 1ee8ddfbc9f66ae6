"""OpenZFS for the lab's hosts: the tools of Debian's contrib, and the modules of zfs-dkms built for the lab's kernel.

The build takes about ten minutes, so its result is cached. Nothing is installed on this machine, and apt's own sources
and lists are not changed.
"""
import fcntl
import glob
import os
import re
import shutil
import tempfile
from typing import Callable

from image import RELEASE
from kernel import KERNEL, cache_folder, fingerprint, run

HEADERS = KERNEL.replace("image", "headers")
INITRAMFS_TOOLS = ("initramfs-tools", "initramfs-tools-core", "klibc-utils", "libklibc", "cpio", "busybox",
                   "linux-base")
DOWNLOAD = ("apt-get", "-o", "APT::Sandbox::User=root", "download")


def dependencies(package: str, pattern: str, *options: str) -> list[str]:
    return re.findall(rf"Depends: ({pattern}\S*)", run("apt-cache", *options, "depends", package))


def extract(packages: list[str], tree: str, *options: str) -> None:
    with tempfile.TemporaryDirectory(dir=cache_folder()) as folder:
        run(*DOWNLOAD, *options, *packages, cwd=folder)
        for package in glob.glob(os.path.join(folder, "*.deb")):
            run("dpkg", "-x", package, tree)


def contrib_options(work: str) -> list[str]:
    """The options that make apt read contrib, from the mirror that it uses for main."""
    mirror = run("apt-get", "indextargets", "--format", "$(REPO_URI)", "Origin: Debian", f"Codename: {RELEASE}")
    with open(os.path.join(work, "contrib.list"), "w") as out:
        out.write(f"deb {mirror.split()[0]} {RELEASE} contrib\n")
    os.makedirs(os.path.join(work, "lists", "partial"))
    options = [f"-oDir::Etc::SourceList={work}/contrib.list", "-oDir::Etc::SourceParts=/dev/null",
               f"-oDir::State::Lists={work}/lists", f"-oDir::Cache={work}/cache"]
    run("apt-get", "-o", "APT::Sandbox::User=root", *options, "update")
    return options


def extract_headers(tree: str) -> tuple[str, str]:
    """Returns the folders of the common headers and of those for the lab's kernel."""
    flavor = dependencies(HEADERS, "linux-headers")
    extract(flavor + dependencies(flavor[0], "linux-(?:headers|kbuild)"), tree)
    specific, = glob.glob(f"{tree}/usr/src/linux-headers-*-cloud-amd64")
    common, = glob.glob(f"{tree}/usr/src/linux-headers-*-common")
    run("sed", "-i", f"s| /usr/src/| {tree}/usr/src/|", f"{specific}/Makefile")
    return common, specific


def build_zfs(work: str, tree: str) -> None:
    print("     OpenZFS is not in the cache: building its modules, about ten minutes", flush=True)
    sources, contrib = f"{work}/sources", contrib_options(work)
    tools = ["zfsutils-linux", *dependencies("zfsutils-linux", "lib(?:nvpair|uutil|zfs|zpool)", *contrib)]
    extract(tools, tree, *contrib)
    extract(["zfs-dkms"], sources, *contrib)
    common, specific = extract_headers(sources)
    source, = glob.glob(f"{sources}/usr/src/zfs-*")
    run("./configure", "--with-config=kernel", f"--with-linux={common}", f"--with-linux-obj={specific}", cwd=source)
    run("make", f"-j{os.cpu_count()}", cwd=source)
    modules = f"{tree}/usr/lib/modules/{specific.split('linux-headers-')[-1]}/extra"
    os.makedirs(modules)
    for module in glob.glob(f"{source}/module/**/*.ko", recursive=True):
        run("strip", "--strip-debug", shutil.copy(module, modules))


def fetch_initramfs_tools(work: str, tree: str) -> None:
    extract(["zfs-initramfs"], tree, *contrib_options(work))
    os.makedirs(f"{tree}/root/initramfs")
    run(*DOWNLOAD, *INITRAMFS_TOOLS, *dependencies("initramfs-tools-core", "(?:initramfs-tools|dracut)-"),
        cwd=f"{tree}/root/initramfs")


def cached_archive(name: str, fill: Callable[[str, str], None]) -> bytes:
    """A tar archive for the root of a whole host."""
    archive = os.path.join(cache_folder(), f"{name}-{fingerprint([], (KERNEL,))}.tar")
    with open(archive + ".lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not os.path.exists(archive):
            with tempfile.TemporaryDirectory(dir=cache_folder()) as work:
                fill(work, f"{work}/tree")
                run("tar", "-C", f"{work}/tree", "--exclude=./usr/share/doc", "--exclude=./usr/share/man",
                    "-cf", archive + ".part", ".")
            os.rename(archive + ".part", archive)
    with open(archive, "rb") as built:
        return built.read()


def zfs_archive() -> bytes:
    return cached_archive("zfs", build_zfs)


def initramfs_archive() -> bytes:
    """The files of zfs-initramfs, and the packages of initramfs-tools in /root/initramfs."""
    return cached_archive("zfs-initramfs", fetch_initramfs_tools)
