"""A disk of a split DRBD pair returns while the hosts are connected."""
from typing import Any

from case import case
from degraded_site import DegradedPair, found
from drbd_healing import break_disk, repair_disk, start_guest, stop_guest
from site_of import LOG, expect, wait_for


def connect_without_the_diverged_disk(pair: DegradedPair, volume: str) -> None:
    """a writes alone and loses its disk, so b's older copy is chosen and written."""
    pair.create(volume, "4M")
    start_guest(pair, "a")
    pair.cut()
    pair.put("a", 5, "given-up")
    stop_guest(pair, "a")
    pair.await_state("b", connection="Connecting")
    break_disk(pair, "a")
    pair.sh("a", f"drbdadm detach --force {pair.name}")
    wait_for(lambda: "error" not in pair.essaim(f"drbd use-copy {volume} --node b --confirm {volume}", check=False),
             "b's copy is chosen", step=2)
    start_guest(pair, "b")
    pair.put("b", 6, "chosen")
    stop_guest(pair, "b")
    pair.site["b"].link(1, True)
    pair.await_state("a", connection="Connected", disk="Diskless")


def return_the_disk(pair: DegradedPair) -> None:
    pair.sh("b", "dmesg -c")
    repair_disk(pair, "a")
    wait_for(lambda: "attach process on the peer node was aborted" in pair.sh("b", "dmesg"), "b refuses the disk")


def recover(pair: DegradedPair) -> None:
    for host in "ab":
        pair.await_state(host, connection="StandAlone")
    # The daemon compares the ends after each connection. A slow verification widens that moment.
    minor = pair.name.removeprefix("essaim-")
    for host in "ab":
        pair.sh(host, f"drbdsetup disk-options {minor} --c-plan-ahead=0 --resync-rate=400")
    pair.sh("b", f"setsid sh -c 'until drbdsetup verify {minor} --start=1M; do sleep 0.05; done' "
                 "</dev/null >/dev/null 2>&1 &")
    pair.essaim(f"drbd recover {pair.volume} --keep b")
    expect(f"drbd{minor}: Starting Online Verify from sector 0" in pair.sh("b", "dmesg"), "all blocks were compared")
    for host in "ab":
        pair.sh(host, f"drbdadm disk-options {pair.name}")
    pair.healthy()
    pair.expect_equal()
    pair.expect_block(6, "chosen")
    wait_for(lambda: "DRBD_OPTIONS" not in str(pair.essaim("doctor", on="c", check=False)),
             "the doctor sees equal options", 20, 2)


def guest_on_the_other_host(pair: DegradedPair) -> None:
    connect_without_the_diverged_disk(pair, "mirror/far")
    start_guest(pair, "b")
    with pair.writer("b"):
        return_the_disk(pair)
        found(pair, "DRBD_SPLIT_BRAIN", pair.volume)
        pair.await_writes("b")
    pair.expect_block(5, "given-up", "a")
    stop_guest(pair, "b")
    recover(pair)


def guest_on_the_same_host(pair: DegradedPair) -> None:
    """essaim promotes no host without a disk, but it keeps a promotion by hand."""
    connect_without_the_diverged_disk(pair, "mirror/near")
    pair.sh("a", f"drbdadm primary {pair.name}")
    with pair.writer("a"):
        return_the_disk(pair)
        pair.await_writes("a", 10)
        wait_for(lambda: "the other host has refused it" in pair.sh("a", f"cat {LOG}"), "a keeps its disk detached")
        pair.await_writes("a", 10)
    expect(pair.sh("b", "dmesg").count("was aborted") == 1, "the guest has paused only once")
    expect(pair.has("a", 6, "chosen", pair.device), "the guest reads the chosen copy")
    pair.run("a", "demote")
    found(pair, "DRBD_SPLIT_BRAIN", pair.volume)
    pair.expect_block(5, "given-up", "a")
    recover(pair)


@case("drbd reports a split brain that it finds when a disk returns, and the guest continues", lasts=300)
def refused_disk(new_site: Any) -> None:
    pair = DegradedPair(new_site)
    for part in (guest_on_the_other_host, guest_on_the_same_host):
        part(pair)
