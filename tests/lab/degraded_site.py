"""What the scenarios of a degraded DRBD pair share. Machines a and b have the copies, and c is the master."""
import contextlib
import hashlib
import re
from typing import Any, Iterator

from drbd_fencing import Pair
from site_of import SOCKET, expect, wait_for

BLOCK = 4096
MIB = 1 << 20
GUEST_SCOPE = "/sys/fs/cgroup/machine.slice/writer.scope"


@contextlib.contextmanager
def bad_block(host: Any, volume: str, *blocks: int) -> Iterator[None]:
    """Every read and write of those blocks of the logical volume fails. They must ascend."""
    table = host.sh(f"dmsetup table {volume}").strip()
    _, length, _, disk, start = table.split()
    damaged, at = "", 0
    for end in [block * 8 for block in blocks] + [int(length)]:
        damaged += f"{at} {end - at} linear {disk} {int(start) + at}\n" if end > at else ""
        damaged += f"{end} 8 error\n" if end < int(length) else ""
        at = end + 8
    load = f"dmsetup load {volume} && dmsetup resume {volume}"
    host.sh(f"printf '{damaged}' | {load}")
    yield
    host.sh(f"echo '{table}' | {load}")


class DegradedPair(Pair):
    """Its methods work on the volume that was last created or selected."""
    volume = ""

    def __init__(self, new_site: Any) -> None:
        super().__init__(new_site)
        self.add_mirror().essaim("master transfer c")

    def create(self, volume: str, size: str = "8M") -> None:
        self.essaim(f"volume create {volume} {size}")
        self.select(volume)

    def select(self, volume: str) -> None:
        self.volume, self.name, self.device = volume, self.resource(volume), f"/dev/essaim/{volume}"

    def shown(self) -> dict[str, Any]:
        return dict(self.essaim(f"drbd show {self.name}", on="c")["resources"][0])

    def await_reported_role(self, host: str, role: str) -> None:
        """The master plans by the hosts' reports, which follow the kernel by about a second."""
        wait_for(lambda: any(side["node"] == host and side["role"] == role for side in self.shown()["sides"]),
                 f"the master sees {host} as {role}")

    def backing(self, host: str) -> str:
        return str(self.sh(host, f"drbdadm sh-ll-dev {self.name}"))

    def size(self, host: str) -> int:
        return int(self.sh(host, f"cat /sys/block/$(basename $(drbdadm sh-dev {self.name}))/size")) * 512

    def put(self, host: str, block: int, word: str, path: str = "") -> None:
        self.sh(host, f"echo {word} | dd of={path or self.device} bs={BLOCK} seek={block} conv=sync,fsync oflag=direct")

    def has(self, host: str, block: int, word: str, path: str = "") -> bool:
        """Reads beneath DRBD."""
        script = f"dd if={path or self.backing(host)} bs={BLOCK} skip={block} count=1 iflag=direct 2>/dev/null | md5sum"
        return hashlib.md5(f"{word}\n".encode().ljust(BLOCK, b"\0")).hexdigest() in self.sh(host, script)

    def expect_block(self, block: int, word: str, hosts: str = "ab") -> None:
        for host in hosts:
            expect(self.has(host, block, word), f"block {block} of {self.volume} on {host} is '{word}'")

    def expect_equal(self, hosts: str = "ab") -> None:
        sums = {self.sh(host, f"dd if={self.backing(host)} bs={self.size(host)} count=1 iflag=direct 2>/dev/null "
                              "| md5sum") for host in hosts}
        expect(len(sums) == 1, f"the copies of {self.volume} are equal")

    def resynchronized(self) -> int:
        """The bytes of the last resync."""
        return int(re.findall(r"will sync (\d+) KB", self.sh("b", "dmesg"))[-1]) * 1024

    def cut(self) -> None:
        self.site["b"].link(1, False)
        self.await_state("a", connection="Connecting")

    def reconnect(self) -> None:
        self.site["b"].link(1, True)
        self.healthy()

    def kill(self, host: str) -> None:
        self.site[host].power_off()
        wait_for(lambda: all(self.site.status(name)["members"]["reachable"] == 2 for name in "abc" if name != host),
                 f"{host} is missed", step=1)

    def declare_dead(self, host: str) -> None:
        command = f"essaim --socket {SOCKET} node declare-dead {host} --confirm {host}"
        wait_for(lambda: self.site["c"].try_(command)[0] == 0, f"{host} is declared dead", step=2)

    def mapping(self, host: str) -> str:
        return "vg0-" + self.backing(host).rpartition("/")[2].replace("-", "--")

    def bad_block(self, host: str, *blocks: int) -> contextlib.AbstractContextManager[None]:
        return bad_block(self.site[host], self.mapping(host), *blocks)

    @contextlib.contextmanager
    def writer(self, host: str) -> Iterator[None]:
        """Writes and flushes block 1 again and again. No write may fail."""
        write = f"dd if=/dev/urandom of={self.device} bs={BLOCK} seek=1 count=1 oflag=direct conv=fsync"
        self.sh(host, f"[ -d {GUEST_SCOPE} ] || mount -t cgroup2 none /sys/fs/cgroup; mkdir -p {GUEST_SCOPE}")
        self.sh(host, f"echo 0 >{GUEST_SCOPE}/cgroup.procs; "
                      f": >/run/writes; touch /run/writing; setsid sh -c 'while [ -e /run/writing ]; do {write}; "
                      "echo $? >>/run/writes; sleep 0.2; done; echo end >>/run/writes' </dev/null >/dev/null 2>&1 &")
        self.await_writes(host)
        yield
        self.sh(host, "rm /run/writing")
        wait_for(lambda: "end" in self.sh(host, "cat /run/writes"), "the writer ends")
        expect(set(self.sh(host, "cat /run/writes").split()) == {"0", "end"}, "no write has failed")

    def await_writes(self, host: str, count: int = 3) -> None:
        wanted = int(self.sh(host, "wc -l </run/writes")) + count
        wait_for(lambda: int(self.sh(host, "wc -l </run/writes")) >= wanted, f"{count} more writes complete", step=1)


def found(pair: DegradedPair, code: str, says: str = "") -> str:
    """Waits for a finding with that text. Returns the words of the command that it advises."""
    def look() -> list[dict[str, str]]:
        findings = pair.essaim("doctor", on="c", check=False).get("findings", [])
        return [finding for finding in findings if finding["code"] == code and says in str(finding)]
    return str(wait_for(look, f"{code} with '{says}'", step=2)[0]["command"].split("#")[0].removeprefix("essaim "))
