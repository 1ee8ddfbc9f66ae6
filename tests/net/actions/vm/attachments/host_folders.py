"""Containers with folders and device nodes of their host."""
import os
import shlex
from typing import Any

from backup_containers import repository
from case import case
from cluster import expect, wait_for
from container_site import LOCAL, Site, site
from container_template import busybox

GUEST_ROOT = 100000
PHOTOS = f"{LOCAL}/Ann's <photos> & \\040"


def hardware(s: Site, name: str) -> Any:
    return wait_for(lambda: s.c.essaim(3, "vm", "show", name)["vms"][0].get("hardware"), "the host answers", step=0.3)


def attached(s: Site, name: str) -> list[str]:
    return sorted(item["value"] for item in hardware(s, name)["host_devices"])


def make_folder(s: Site, path: str, node: int = 1) -> str:
    s.hosts[node].file(path).mkdir()
    os.chown(s.hosts[node].file(path), GUEST_ROOT, GUEST_ROOT)
    return path


def refused(s: Site, *words: object, says: str) -> None:
    for more in (["--dry-run"], []):
        s.refused(*words, *more, says=says)


def refuses_data_of_others(s: Site, vault: str) -> None:
    host = s.hosts[1]
    host.run("mount", "--bind", str(s.shared), make_folder(s, f"{LOCAL}/second"))
    host.run("mount", "--bind", make_folder(s, make_folder(s, f"{LOCAL}/outer") + "/real"),
             make_folder(s, f"{LOCAL}/bound"))
    s.run("storage", "add", "bound", "--type", "dir", "--path", f"{LOCAL}/bound", "--nodes", "n1")
    host.file(f"{LOCAL}/link").symlink_to("/var/lib")
    for source, says in ((s.shared, "storage 'vms'"), (f"{LOCAL}/second", "storage 'vms'"), ("/", "belongs to"),
                         (f"{LOCAL}/outer", "storage 'bound'"), (f"{LOCAL}/link", "/var/lib/essaim"),
                         (host.node.data, "belongs to"), (f"{vault}/data", "repository 'vault'"),
                         (f"{LOCAL}/none", "No such file"), ("/bin/busybox", "Not a directory")):
        refused(s, "vm", "attach", "shop", "--mount", f"{source}:/mnt", says=says)
    for options, says in ((["--device", "/dev/loop0"], "its volumes"), (["--device", "/dev/none"], "no such device"),
                          (["--pci", "aa:1f.7"], "a container takes"), (["--mount", "/srv"], "HOST:GUEST"),
                          (["--mount", "/srv:/srv", "--bridge", "br0"], "alone")):
        s.refused("vm", "attach", "shop", *options, says=says)
    expect(attached(s, "shop") == [], "nothing was attached")


@case("host folders: a container writes as an unprivileged user, and reaches no data of others", lasts=30)
def folders(clusters: list[Any]) -> None:
    with site(clusters) as s:
        host = s.hosts[1]
        s.create("shop", s.template("tiny.tar.gz", busybox()))
        refuses_data_of_others(s, str(repository(s).add().folder))
        s.start("shop")
        expect(s.sh("shop", "stat -c '%t %T %a' /dev/net/tun /dev/fuse; : <>/dev/net/tun <>/dev/fuse")
               == "a c8 666\na e5 666", "every container can open TUN and FUSE")

        disk = make_folder(s, f"{LOCAL}/disk")
        host.run("mount", "-t", "tmpfs", "tmpfs", disk)
        said = s.run("vm", "attach", "shop", "--mount", f"{disk}/:/my files/old:ro")
        expect("started again" in said and "binds the guest" in said, said)
        s.run("vm", "attach", "shop", "--mount", f"{make_folder(s, PHOTOS)}:/my files")
        host.run("sh", "-ec", "mount -t tmpfs tmpfs /dev/shm; mkdir /dev/shm/x; mknod -m 600 /dev/shm/x/0 c 1 5")
        s.run("vm", "attach", "shop", "--device", "/dev/shm/x")
        expect(len(hardware(s, "shop")["pending"]) == 3, "all wait for the next start")
        s.refused("vm", "attach", "shop", "--mount", f"{disk}:/my files", says="already")
        s.refused("storage", "add", "inner", "--type", "dir", "--path", f"{disk}/x", says="would reach")
        s.run("vm", "stop", "shop")
        s.start("shop", boots=2)
        expect(hardware(s, "shop")["pending"] == [], "it has them")
        expect(s.sh("shop", "head -c 3 /dev/shm/x/0 | wc -c") == "3", "the guest reads the device")
        s.sh("shop", "cd '/my files'; echo kept >note; mount -o remount,bind,rw '/my files/old' || true; ! touch old/x")
        expect(host.file(f"{PHOTOS}/note").stat().st_uid == GUEST_ROOT, "the guest's root is not the host's")
        refused(s, "vm", "migrate", "shop", "--to", "n2", says="attached from its host")
        s.refused("vm", "set", "shop", "--ha", "restart", says="passed through")

        s.run("vm", "stop", "shop")
        host.run("umount", disk)
        refused(s, "vm", "start", "shop", says="not mounted as it was")
        host.run("sh", "-ec", f"rmdir {disk}; ln -s outer {disk}")
        refused(s, "vm", "start", "shop", says="a link now leads")
        s.run("vm", "detach", "shop", disk)
        expect("(attached from the host)" in s.run("vm", "delete", "shop", "--dry-run"), "the plan leaves the folder")
        s.run("vm", "delete", "shop", "--confirm", "shop")
        s.run("volume", "confirm", s.c.essaim(3, "vm", "history", "shop")["states"][0]["id"])
        expect(host.file(f"{PHOTOS}/note").read_text() == "kept\n", "the folder outlives its guest")


@case("host folders: a shared one moves along, and a copy of a guest gets any only on request", lasts=40)
def copies(clusters: list[Any]) -> None:
    with site(clusters) as s:
        v = repository(s).add()
        s.create("shop", s.template("tiny.tar.gz", busybox()))
        shared, local = make_folder(s, f"{s.shared}/files") + ":/files", make_folder(s, PHOTOS) + ":/photos:ro"
        for value in (shared, local):
            s.run("vm", "attach", "shop", "--mount", value)
        both = attached(s, "shop")
        expect("is left out, since it is a folder" in v.run("backup", "run", "shop"), "the backup says so")

        said = s.run("vm", "clone", "shop", "bare")
        expect(attached(s, "bare") == [], "a clone gets none")
        for command in said.split("afterwards: ")[1].splitlines()[0].split("; "):
            s.run(*shlex.split(command)[1:])
        s.run("vm", "clone", "shop", "twin", "--host-devices")
        expect(attached(s, "bare") == attached(s, "twin") == both, "but by the printed commands, or by the option")

        expect("vm attach other --mount" in v.run("backup", "restore", "shop", "--as", "other", "--node", "n1")
               and attached(s, "other") == [], "neither does a new guest from a backup")
        far = ("backup", "restore", "shop", "--as", "far", "--node", "n2", "--host-devices")
        v.fails(*far, says="No such file")
        make_folder(s, PHOTOS, 2)
        v.run(*far)
        s.start("far", 2)
        s.run("vm", "detach", "shop", "/photos/")
        v.run("backup", "restore", "shop", "--confirm", "shop")
        expect(attached(s, "shop") == both, "the same guest on the same host gets them back")

        s.run("vm", "detach", "shop", local)
        s.start("shop")
        s.sh("shop", "echo one >/files/note")
        s.run("vm", "migrate", "shop", "--to", "n2", "--storage", "vms=local")
        s.has_booted("shop", 2, 2)
        expect(s.sh("shop", "echo two >>/files/note; stat -c %u /files/note") == "0", "its files stay its own")
        s.run("vm", "stop", "shop")
        s.run("vm", "attach", "shop", "--mount", f"{PHOTOS}:/more")
        s.refused("vm", "revert", "shop", "--confirm", "shop", says="attached from its host")
        said = v.run("backup", "restore", "shop", "--confirm", "shop")
        expect("/more is not in the backup, and is detached" in said, said)
        expect(attached(s, "shop") == [shared], "on another host, a folder of that name is not its own")
        state = s.c.essaim(3, "vm", "history", "shop")["states"][-1]
        s.run("vm", "revert", "shop", "--to", state["id"], "--confirm", "shop")
        expect(len(attached(s, "shop")) == 2 and len(state["disks"]) == 1, f"a state has them, not as disks: {state}")

        s.run("vm", "set", "other", "--ha", "restart")
        refused(s, "vm", "attach", "other", "--mount", local, says="could not fail over")
        s.run("vm", "attach", "other", "--mount", shared)


@case("host folders: no command stops a container that could not start again, or gives it other files", lasts=30)
def restarts(clusters: list[Any]) -> None:
    with site(clusters) as s:
        host, v = s.hosts[1], repository(s)
        s.create("shop", s.template("tiny.tar.gz", busybox()))
        outer = make_folder(s, f"{s.shared}/outer")
        s.run("vm", "attach", "shop", "--mount", f"{outer}:/vault")
        v.fails("repository", "add", "inner", f"{outer}/x", says="would reach the backups")
        host.run("mount", "-t", "tmpfs", "tmpfs", outer)
        refused(s, "vm", "start", "shop", says="covers the shared storage")
        host.run("umount", outer)
        s.run("vm", "attach", "shop", "--mount", f"{outer}:/again")
        s.refused("vm", "detach", "shop", outer, says="more than once")
        for target in ("/vault", outer):
            s.run("vm", "detach", "shop", target)
        v.add()

        disk, inner = make_folder(s, f"{LOCAL}/disk"), make_folder(s, f"{s.shared}/inner")
        for folder in (disk, inner):
            host.run("mount", "-t", "tmpfs", "tmpfs", folder)
        refused(s, "vm", "attach", "shop", "--mount", f"{inner}:/inner", says="separate file system")
        s.run("vm", "attach", "shop", "--mount", f"{disk}:/disk:ro")
        s.start("shop")
        v.run("backup", "run", "shop", "--stop")
        s.has_booted("shop", 1, 2)
        s.sh("shop", "ln -s etc /link")
        for target, says in (("/link/x", "a link or a file"), ("/bin/busybox", "a link or a file"),
                             ("/disk/sub", "cannot create the mount point")):
            for more in (["--dry-run"], []):
                v.fails("vm", "attach", "shop", "--mount", f"{disk}:{target}", *more, says=says)

        host.run("umount", "-l", disk)
        for more in (["--dry-run"], []):
            v.fails("backup", "run", "shop", "--stop", *more, says="not mounted as it was")
            v.fails("vm", "migrate", "shop", "--storage", "local", *more, says="not mounted as it was")
        expect(s.sh("shop", "echo running") == "running", "neither has stopped it")
        s.run("vm", "detach", "shop", "/disk")
        s.refused("storage", "add", "inner", "--type", "dir", "--path", f"{disk}/x", says="would reach")
        s.run("vm", "stop", "shop")
        v.run("backup", "restore", "shop", "--confirm", "shop", "--host-devices")
        refused(s, "vm", "start", "shop", says="not mounted as it was")
