"""Containers on a folder storage that runs full."""
import subprocess
from pathlib import Path
from typing import Any

from case import case
from cluster import expect, wait_for
from container_site import Site, site
from container_template import busybox


def add_small_storage(s: Site) -> Path:
    image, folder = Path(s.c.folder, "small.img"), Path(s.c.folder, "small")
    folder.mkdir()
    subprocess.run(["mkfs.ext4", "-q", "-m0", "-b4096", image, "64M"], check=True, capture_output=True)
    s.hosts[1].run("mount", "-o", "loop", str(image), str(folder))
    s.run("storage", "add", "small", "--type", "dir", "--path", folder, "--nodes", "n1")
    return folder


def plans(s: Site, line: str, says: str) -> None:
    """The plan depends on the hosts' reports."""
    words = f"ct create new --memory 64M --dry-run {line}".split()
    wait_for(lambda: says in s.c.essaim(1, *words, as_json=False, check=False).stdout, f"{line}: {says}", step=0.5)


@case("containers: a full storage and a read-only root are reported, and a migration saves every file", lasts=60)
def full_storage(clusters: list[Any]) -> None:
    with site(clusters) as s:
        folder, template = add_small_storage(s), s.template("tiny.tar.gz", busybox())
        plans(s, f"--template {template} --disk 1G@small --node n1", "the storage has only")
        plans(s, f"--template {template} --disk 1G@small --node auto --sparse", "on n1")
        s.create("web", template, "--sparse", "--apart", "fronts", disk="128M@small")
        s.run("ct", "create", "large", "--template", template, "--disk", "32M@vms", "--memory", "1G", "--node", "n2")
        plans(s, f"--template {template} --disk 32M@vms --node auto", "on n1")
        plans(s, f"--template {template} --disk 32M@vms --node auto --apart Fronts", "on n2")

        s.start("web")
        s.sh("web", "for n in $(seq 100); do echo x >/kept$n; done; sync")
        s.hosts[1].run("sh", "-c", f"for n in 1 2; do dd if=/dev/zero of={folder}/fill$n bs=4k; sync -f {folder}; done")
        s.execute("web", "sh", "-c", "for n in $(seq 300); do mkdir /d$n || break; sync -f /; done")
        s.c.found(1, "CT_READ_ONLY", says=("web",), limit=120)
        s.c.found(1, "STORAGE_FULL", says=("small",), limit=120)
        expect("read-only after an error" in s.c.essaim(1, "ct", "show", "web", as_json=False), "it is shown")

        s.run("ct", "migrate", "web", "--storage", "vms")
        expect(s.sh("web", "cat /kept* | wc -l") == "100", "its files are there")
        expect("discard" in s.sh("web", "touch /new && grep ' / ' /proc/mounts"), "it writes, and returns space")
        s.c.over(1, "CT_READ_ONLY")
