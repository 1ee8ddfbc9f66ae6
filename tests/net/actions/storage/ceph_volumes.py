"""Volumes and machines on a real Ceph pool. Every result is read with Ceph's own tools."""
import concurrent.futures
import subprocess
from pathlib import Path
from typing import Any

import counter
import import_files
import lab
from backup_site import Repository
from case import case
from ceph import POOL, USER
from ceph_site import CephSite
from cluster import expect, wait_for
from everyday_site import local_file
from import_files import MIB, contents
from migration_site import FOLDER

BOOT_BYTES = 1024  # The guest writes only here.
IMAGE = bytes(5 * MIB) + contents(MIB) + bytes(2 * MIB)


def bootable() -> bytes:
    return counter.image(20)[:BOOT_BYTES] + IMAGE[BOOT_BYTES:]


def expect_image(s: CephSite, image: str) -> None:
    expect(s.ceph.read(image)[BOOT_BYTES:len(IMAGE)] == IMAGE[BOOT_BYTES:], f"{image} has the original data")


def create(s: CephSite, name: str, storage: str = "pool") -> None:
    s.do("vm", "create", name, "--node", "n1", "--memory", "16M", "--image", local_file(s, "image", bootable()),
         "--disk", f"8M@{storage}")


def delete(s: CephSite, name: str) -> None:
    s.do("vm", "delete", name, "--confirm", name)
    s.do("volume", "confirm", name)


@case("ceph: volumes are made, copied, grown, renamed and removed, and other images stay as they are", lasts=60)
def volumes(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    s.do("volume", "upload", local_file(s, "image", IMAGE), "pool/first")
    s.do("volume", "extend", "pool/first", "+4M")
    s.do("volume", "rename", "pool/first", "second")
    expect(s.ceph.read("second") == IMAGE + bytes(4 * MIB), "it has the data and its new size")
    s.do("volume", "snapshot", "pool/second", "frozen")
    s.scribble("second")
    s.ceph.run("rbd", "snap", "create", f"{POOL}/second@essaim-nightly")
    s.fails("volume", "remove", "pool/second", says="snapshots that essaim did not take")
    s.ceph.run("rbd", "snap", "rm", f"{POOL}/second@essaim-nightly")
    s.do("volume", "remove", "pool/second")
    s.do("volume", "copy", "pool/frozen", "local/back", "--node", "n1")
    expect(s.file(1, f"{FOLDER}/back.raw").read_bytes() == IMAGE + bytes(4 * MIB), "a snapshot outlives its origin")
    s.do("volume", "remove", "pool/frozen")
    s.expect_empty()

    s.ceph.write("theirs", IMAGE)
    s.fails("volume", "create", "pool/theirs", "4M", says="already exists")
    s.fails("volume", "copy", "local/back", "pool/theirs", says="exists")
    s.do("volume", "create", "pool/ours", "4M")
    s.ceph.run("rbd", "rm", f"{POOL}/ours")
    s.ceph.run("rbd", "rename", f"{POOL}/theirs", f"{POOL}/ours")
    for option, value in (("log_to_stderr", "true"), ("debug_rados", "1")):  # Its programs now always write to stderr.
        s.ceph.run("ceph", "config", "set", f"client.{USER}", option, value)
    for words in (("remove",), ("extend", "1G"), ("rename", "other"), ("snapshot", "other")):
        s.fails("volume", words[0], "pool/ours", *words[1:], says="is not the recorded volume")
    expect(s.ceph.images() == ["ours"] and s.ceph.read("ours") == IMAGE, "the stranger's image is unchanged")


@case("ceph: another user's image with the name of a volume is not started, attached or renamed", lasts=90)
def namesakes(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    create(s, "web")
    create(s, "other", "local")
    s.do("vm", "snapshot", "web", "good")
    Repository(s.c, lambda *words: s.run(1, *words)).add()
    s.do("backup", "run", "web")
    s.do("volume", "create", "pool/data", "4M")
    for image in ("web", "data"):
        s.ceph.run("rbd", "rename", f"{POOL}/{image}", f"{POOL}/{image}-aside")
        s.ceph.write(image, bootable())
    before = s.ceph.images()
    for words in ("vm start web", "vm start web --dry-run", "vm start web --on n2", "vm migrate web --to n2",
                  "vm attach other --volume pool/data"):
        s.fails(*words.split(), says="lacks essaim's tag")
    for image in ("web", "data"):  # Another cluster has made them.
        s.ceph.run("rbd", "image-meta", "set", f"{POOL}/{image}", "essaim.tag", "essaim-7-0123456789abcdef")
    for words in ("vm start web", "vm start web --on n2", "vm migrate web --to n2",
                  "vm migrate web --to n2 --storage pool=local", "vm attach other --volume pool/data",
                  "backup run web --keep 1"):
        for option in (["--dry-run"], []):
            s.fails(*words.split(), *option, says="is not the recorded volume")
    for words in ("vm revert web --to good", "backup restore web"):
        for option in (["--dry-run"], []):
            s.fails(*words.split(), "--confirm", "web", *option, says="is not the recorded volume")
    expect(s.ceph.images() == before and s.ceph.read("web") == s.ceph.read("data") == bootable(),
           f"both images are unchanged: {s.ceph.images()}")

    tag = next(row["tag"] for row in s.c.essaim(1, "volume", "list")["recorded"] if row["name"] == "web")
    s.ceph.run("rbd", "image-meta", "set", f"{POOL}/web", "essaim.tag", tag)
    s.do("vm", "start", "web")
    s.counts_in("web")

    s.ceph.run("rbd", "rename", f"{POOL}/web", f"{POOL}/web-running")
    s.ceph.run("rbd", "rename", f"{POOL}/data", f"{POOL}/web")
    s.do("vm", "start", "web")
    for words in ("vm migrate web --to n2", "vm migrate web --to n2 --offline", "vm start web --on n2 --shutdown"):
        for option in (["--dry-run"], []):
            s.fails(*words.split(), *option, says="is not the recorded volume")
    s.counts_in("web-running")
    s.do("vm", "stop", "web")
    s.c[2].terminate()
    s.c[3].kill()
    wait_for(lambda: not s.c[1].status().get("master"), "n1 has no master", 60, 1)
    s.fails("vm", "start", "web", "--without-master", "--confirm", "web", says="is not the recorded volume")
    expect(s.ceph.read("web") == bootable(), "the other cluster's image is unchanged")


@case("ceph: another client of an image blocks a start and a removal, and a dead one is waited for", lasts=100)
def other_clients(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    create(s, "web")
    s.h[1].stop_libvirt()
    with open(Path(s.h[1].folder, "etc/libvirtd.conf"), "a") as settings:
        settings.write("keepalive_interval = 2\nkeepalive_count = 5\n")  # The start waits for longer than that.
    s.h[1].start_libvirt()
    wait_for(lambda: s.c.essaim(1, "vm", "start", "web", "--dry-run", check=False).returncode == 0, "n1 is up", 90, 1)
    s.do("volume", "create", "pool/data", "4M")
    clients = [subprocess.Popen(s.qemu_io(image, "sleep 600000")) for image in ("web", "data")]
    try:
        wait_for(lambda: all(s.ceph.ask("rbd", "status", f"{POOL}/{image}")["watchers"] for image in ("web", "data")),
                 "both are open", 30, 0.3)
        with concurrent.futures.ThreadPoolExecutor() as threads:
            list(threads.map(lambda words: s.fails(*words.split(), says="is in use"),
                             ("vm start web", "volume remove pool/data")))
    finally:
        for client in clients:
            client.kill()
    s.do("vm", "start", "web")
    s.counts_in("web")
    s.do("volume", "remove", "pool/data")


@case("ceph: a running machine moves onto the pool, between hosts and off it, and its disks grow", lasts=70)
def moves(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    create(s, "web", "local")
    s.do("vm", "start", "web")
    s.do("vm", "migrate", "web", "--storage", "pool")
    s.counts_in("web")
    s.do("vm", "confirm", "web")
    expect("copy" not in s.do("vm", "migrate", "web", "--to", "n2", "--dry-run").split(), "both hosts have the disk")
    s.do("vm", "migrate", "web", "--to", "n2")
    s.counts_in("web")
    s.do("vm", "attach", "web", "--disk", "4M@pool")
    second = s.images_of("web", 2)[1]
    s.do("volume", "extend", f"pool/{second}", "12M")
    told = s.h[2].virsh("qemu-monitor-command", "web", "--hmp", "info block -v").stdout
    expect("virtual size: 12 MiB" in told, f"QEMU has the new size: {told}")
    s.fails("volume", "remove", f"pool/{second}", says="web")
    s.do("vm", "migrate", "web", "--storage", "local")
    s.path = f"{FOLDER}/web.raw"
    s.counts_on(2, 1)
    s.do("vm", "confirm", "web")
    s.expect_empty()
    s.do("vm", "migrate", "web", "--to", "n1", "--storage", "pool")
    s.counts_in("web")
    expect_image(s, "web")


@case("ceph: snapshots, reverts and ten clones at once share blocks, and survive their origin", lasts=90,
      alone=True)
def snapshots(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    create(s, "web")
    s.do("vm", "start", "web")
    s.counts_in("web")
    s.do("vm", "snapshot", "web", "good")
    s.counts_in("web")
    s.do("vm", "stop", "web")
    s.scribble("web")
    s.do("vm", "snapshot", "web", "later")
    scribbled = s.ceph.read("web")
    s.do("vm", "revert", "web", "--to", "good", "--confirm", "web")
    expect_image(s, s.images_of("web")[0])
    s.do("vm", "clone", "web", "new", "--snapshot", "later")
    expect(s.ceph.read("new") == scribbled, "the revert has kept the newer snapshot")
    s.do("vm", "set", "web", "--template", "yes")
    names = [f"clone{number}" for number in range(10)]
    with concurrent.futures.ThreadPoolExecutor(len(names)) as threads:
        # They queue for the template, so the last one waits for all the others.
        list(threads.map(lambda name: s.do_on(1, "vm", "clone", "web", name, limit=40 * len(names)), names))
    expect(all("parent" in s.ceph.ask("rbd", "info", f"{POOL}/{name}") for name in names), "no data was copied")
    for name in ("good", "later"):
        s.do("vm", "remove-snapshot", "web", name)
    delete(s, "web")
    expect_image(s, names[0])
    s.do("vm", "migrate", names[0], "--storage", "local")
    expect(s.file(1, f"{FOLDER}/{names[0]}.raw").read_bytes()[BOOT_BYTES:] == IMAGE[BOOT_BYTES:],
           "a copy of a clone has its ancestors' data")


@case("ceph: a chain of clones is flattened before the kernel would refuse it", lasts=50)
def depth(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    s.do("volume", "upload", local_file(s, "image", IMAGE), "pool/v0")
    for number in range(9):
        s.do("volume", "snapshot", f"pool/v{number}", f"v{number + 1}")
        s.do("volume", "remove", f"pool/v{number}")
    expect("parent" not in s.ceph.ask("rbd", "info", f"{POOL}/v9"), "the ninth has no ancestors")
    expect_image(s, "v9")
    s.do("volume", "remove", "pool/v9")
    s.expect_empty()


def requires_the_same_cluster(s: CephSite, folder: Path, configuration: object) -> None:
    words = ("vm", "import", configuration, "--name", "wrong", "--copy", "--storage", "local")
    storage = f"rbd: ceph\n\tcontent images\n\tpool {POOL}\n"
    (folder / "storage.cfg").write_text(storage)
    s.fails(*words, says="names its monitors")
    (folder / "ceph.conf").write_text(f"[global]\n\t mon_host = {lab.ROUTER}:16789 {lab.ROUTER}\n")
    s.do(*words, "--dry-run")
    (folder / "storage.cfg").write_text(f"{storage}\tmonhost {lab.ROUTER}:16789\n")
    s.fails(*words, says="no monitor in common")
    (folder / "ceph.conf").unlink()
    (folder / "storage.cfg").write_text(f"{storage}\tmonhost {lab.ROUTER}:16789;{lab.ROUTER}:6789\n")


def adopts_only_plain_images(s: CephSite, folder: Path) -> None:
    s.ceph.run("ceph", "osd", "pool", "create", "data", "8")
    for number, (options, says) in enumerate((("--size 4M --data-pool data", "separate data pool"),
                                              ("--size 4M --image-feature exclusive-lock", "lacks the feature"),
                                              ("--size 5000001B", "rbd resize --size 5M")), 101):
        s.ceph.run("rbd", "create", *options.split(), f"{POOL}/vm-{number}-disk-0")
        path = import_files.write(folder / f"{number}.conf", f"memory: 16\nvirtio0: ceph:vm-{number}-disk-0\n")
        s.fails("vm", "import", path, "--name", "odd", "--in-place", "--confirm", "odd", says=says)
        s.ceph.run("rbd", "resize", "--size", "5M", f"{POOL}/vm-{number}-disk-0")
        s.do("vm", "import", path, "--name", f"copy{number}", "--copy", "--storage", "local")


@case("ceph: machines are backed up from the pool, restored into it, and imported in place or by a copy", lasts=80)
def backups_and_imports(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    Repository(s.c, lambda *words: s.run(1, *words)).add()
    create(s, "web")
    for state in ("stopped", "running"):
        if state == "running":
            s.do("vm", "start", "web")
        s.do("backup", "run", "web")
        s.do("backup", "restore", "web", "--as", state, "--storage", "pool")
        expect_image(s, state)

    folder = Path(s.c.folder, "pve")
    folder.mkdir()
    configuration = import_files.write(folder / "100.conf", "memory: 16\nvga: none\nvirtio0: ceph:vm-100-disk-0\n")
    s.ceph.write("vm-100-disk-0", bootable())
    requires_the_same_cluster(s, folder, configuration)
    adopts_only_plain_images(s, folder)
    s.do("vm", "import", configuration, "--name", "copied", "--copy", "--storage", "local")
    expect(s.file(1, f"{FOLDER}/copied.raw").read_bytes() == bootable(), "an image is copied out of the pool")
    expect(not s.ceph.ask("rbd", "image-meta", "list", f"{POOL}/vm-100-disk-0"), "and is not changed by that")
    s.ceph.run("rbd", "image-meta", "set", f"{POOL}/vm-100-disk-0", "essaim.tag", "essaim-7-0123456789abcdef")
    s.fails("vm", "import", configuration, "--name", "adopted", "--in-place", "--confirm", "adopted",
            says="another cluster may need it")
    s.ceph.run("rbd", "image-meta", "remove", f"{POOL}/vm-100-disk-0", "essaim.tag")
    s.do("vm", "import", configuration, "--name", "adopted", "--in-place", "--confirm", "adopted")
    s.do("vm", "start", "adopted")
    s.counts_in("vm-100-disk-0")
    s.do("vm", "snapshot", "adopted")
    dump = b"".join(import_files.vma_parts("memory: 16\nvga: none\nvirtio0: local:disk\n", {"drive-virtio0": IMAGE}))
    sources = {"unpacked": import_files.write(folder / "dump.vma", dump),
               "converted": import_files.image(folder / "disk.qcow2", IMAGE, "qcow2")}
    for name, source in sources.items():
        s.do("vm", "import", source, "--name", name, "--copy", "--storage", "pool")
        expect_image(s, name)
