"""Backups on LVM, a thin pool and DRBD, under AppArmor and the packages' sandboxes."""
import shutil
from pathlib import Path
from typing import Any

import counter
from case import case
from everyday_real import PATHS, EverydaySite
from site_of import expect

NEEDS_WHOLE_IMAGE = True


@case("backup: a guest on LVM, a thin pool and DRBD, running and stopped, restores over old data", lasts=700)
def block_storage(new_site: Any) -> None:
    lab = EverydaySite(new_site)
    lab.b.put("/usr/bin/restic", Path(shutil.which("restic") or "/usr/bin/restic").read_bytes())
    lab.b.put("/root/guest", counter.image()[:1024])
    lab.sh("b", "chmod +x /usr/bin/restic; mkdir /srv/vault")

    def on_host(words: str) -> None:
        lab.site.essaim("b", f"--timeout 2m {words}", limit=900)

    on_host("repository add vault /srv/vault")
    on_host("vm create web --memory 16M --node b --image /root/guest --disk 4M@mirror --disk 4M@thin --disk 4M@fast")
    for path in lab.disks("web")[1:]:
        lab.sh("b", f"blkdiscard -fz {path}; dd if=/dev/urandom of={path} bs=4k count=100 seek=300 conv=fsync")
    wanted = [lab.checksum(volume) for volume in ("thin/web-disk2", "fast/web-disk3")]
    on_host("vm start web")
    lab.counts(PATHS["mirror"].format("web"))
    on_host("backup run web --label running")
    lab.counts(PATHS["mirror"].format("web"))
    on_host("vm stop web")
    on_host("backup run web")
    stopped = lab.checksum("mirror/web")

    on_host("backup restore web --label running --as old --storage thin")
    expect([lab.checksum(f"thin/old-disk{number}") for number in (2, 3)] == wanted, "no old data shows in the holes")
    on_host("backup restore web --confirm web")
    restored = ("mirror/web-restored", "thin/web-disk2-restored", "fast/web-disk3-restored")
    expect([lab.checksum(volume) for volume in restored] == [stopped, *wanted], "each disk is back on its own storage")
