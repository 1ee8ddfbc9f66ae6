"""Copies onto DRBD leave space in the thin pools of both hosts."""
from typing import Any, Callable

from case import case
from mirror_site import NETWORK, MirrorSite
from site_of import expect, wait_for

COPY = "volume copy files/web quick/web"
CHUNK_MIB = 4


def other_guest_has(lab: MirrorSite, host: str, mib: int) -> None:
    """One sector allocates a whole chunk."""
    lab.sh(host, f"set -e; blkdiscard -o {mib << 20} /dev/vg0/other; for mib in $(seq 0 {CHUNK_MIB} {mib - 1}); do "
                 "dd if=/dev/zero of=/dev/vg0/other seek=$((mib * 2048)) count=1 conv=fsync; done")


def wait_for_dry_run(lab: MirrorSite, refusal: str) -> None:
    """The plan knows the size of a logical volume, but not how much data a file has."""
    def agrees() -> bool:
        answer = lab.essaim("volume copy fast/thick quick/web --dry-run", check=False)
        return refusal in str(answer) if refusal else "error" not in answer
    wait_for(agrees, f"the dry run says: {refusal or 'it fits'}", step=2)


def expect_no_traces(lab: MirrorSite) -> None:
    for host in "ab":
        expect("essaim-" not in lab.sh(host, "lvs -o name"), f"{host} has no copy left")
        expect("out-of-data-space" not in lab.sh(host, "dmesg"), f"the pool of {host} was never full")


@case("drbd space: a copy is refused or stopped before it fills the thin pool of either host", lasts=200)
def pools_keep_space(new_site: Callable[..., Any]) -> None:
    lab = MirrorSite(new_site, disk_mib=512)
    lab.site.both(f"set -e; modprobe dm_thin_pool; lvcreate -q -y --type thin-pool -L 400M -c {CHUNK_MIB}M -Zn "
                  "--poolmetadataspare n -n pool vg0; lvcreate -q -y -V 400M -n other vg0/pool", limit=240)
    lab.sh("a", "mkdir -p /srv/files; mount -t tmpfs -o size=32m tmpfs /srv/files")
    for words in ("storage add files --type dir --path /srv/files --nodes a",
                  "storage add thin --type lvm-thin --vg vg0 --pool pool",
                  f"storage add quick --type drbd --nodes a,b --on thin --network {NETWORK}",
                  "volume create files/web 12M --node a --sparse", "volume create fast/thick 12M --node a"):
        lab.essaim(words)
    lab.sh("a", "dd if=/dev/urandom of=/srv/files/web.raw bs=1M count=12 conv=notrunc")

    for host in "ab":  # 20 MiB must stay free.
        other_guest_has(lab, host, 376)
        wait_for_dry_run(lab, f"'quick' on '{host}' has")
        lab.site.refused("a", f"--timeout 2m {COPY}", "12.0 MiB are needed")
        other_guest_has(lab, host, {"a": 4, "b": 352}[host])
    expect_no_traces(lab)

    wait_for_dry_run(lab, "")
    lab.essaim("volume create files/sparse 40M --node a --sparse")
    answer = lab.essaim("volume copy files/sparse quick/sparse", check=False)
    expect("40.0 MiB are needed" in str(answer) and "no_space" in str(answer), f"a full sync counts: {answer}")
    show = f"op show {lab.essaim(f'{COPY} --limit-rate 64K --detach')['operation']}"
    wait_for(lambda: lab.site["a"].try_("ps | grep -q '[c]opy send'")[0] == 0, "the copy runs", 300, 2)
    lab.essaim("master transfer c")  # The new master must continue to watch the pools.
    other_guest_has(lab, "b", 380)
    wait_for(lambda: lab.essaim(show, check=False).get("state") == "undone", "the copy is undone", 300, 2)
    said = lab.essaim(show)["text"]
    expect("the copy was stopped because 'thin' on 'b'" in said, f"it names the pool: {said}")
    expect_no_traces(lab)

    other_guest_has(lab, "b", 328)
    wait_for_dry_run(lab, "")
    lab.essaim(COPY)
    copied = lab.as_primary("b", lab.resource("quick/web"), "md5sum </dev/essaim/quick/web")
    expect(copied == lab.sh("a", "md5sum </srv/files/web.raw"), "with enough space, the other host gets the data")

    lab.site.both("lvchange -q -Zy vg0/pool")
    lab.essaim("volume create quick/sparse 96M")
    lab.essaim("volume copy quick/sparse quick/second")  # Its data fits, but its size does not.
