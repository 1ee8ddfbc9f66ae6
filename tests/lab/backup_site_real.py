"""What the scenarios and the benchmark of backups share: the site of everyday_real.py, with a repository on b."""
import contextlib
import json
import shutil
from pathlib import Path
from typing import Any, Iterator

from everyday_real import EverydaySite
from site_of import Failure, expect, wait_for

HOLD = 'case "$*" in *--stdin*machine.tar*) while [ -e /run/hold ]; do sleep 0.5; done; esac'


class BackupSite(EverydaySite):
    """The storage `wide` is a second thin pool, with LVM's defaults."""

    def __init__(self, new_site: Any) -> None:
        super().__init__(new_site)
        self.b.put("/usr/bin/restic", Path(shutil.which("restic") or "/usr/bin/restic").read_bytes())
        self.sh("b", "chmod +x /usr/bin/restic; mkdir /srv/vault /usr/real; lvcreate -q -y -L 64M -T vg0/wide")
        self.wrap("/usr/bin/restic", HOLD)
        self.run("storage add wide --type lvm-thin --vg vg0 --pool wide --nodes b")
        self.run("repository add vault /srv/vault")

    def wrap(self, program: str, script: str) -> None:
        """Runs a script before a program, in which $real is the program itself."""
        real = f"/usr/real/{Path(program).name}"
        self.b.put("/root/wrapper", f'#!/bin/sh\nreal={real}\n{script}\nexec $real "$@"\n')
        self.sh("b", f"[ -e {real} ] || cp -L {program} {real}; chmod 755 /root/wrapper; mv /root/wrapper {program}")

    def attempt(self, words: str) -> tuple[int, str]:
        """A starved libvirt misses a report now and then. That refusal changes nothing, so it is repeated."""
        def answered() -> tuple[int, str] | None:
            status, said = self.b.try_(f"essaim --timeout 2m {words} 2>&1", 900)
            return None if "was refused: libvirt does not answer" in said else (status, " ".join(said.split()))
        return wait_for(answered, f"libvirt answers for: {words}", 300, 5)

    def run(self, words: str, says: str = "", status: int = 0) -> str:
        got, said = self.attempt(words)
        expect(got == status and says in said, f"essaim {words} should end with {status} and '{says}': {got} {said}")
        return said

    @contextlib.contextmanager
    def held(self, words: str) -> Iterator[int]:
        """Starts a backup whose restic waits within the block. Yields the operation's number."""
        self.sh("b", "touch /run/hold")
        try:
            number = json.loads(self.sh("b", f"essaim --json backup run {words} --detach"))["operation"]
            wait_for(lambda: self.is_held(number), "restic is started", 400, 3)
            yield number
        finally:
            self.sh("b", "rm /run/hold")

    def is_held(self, number: int) -> bool:
        if self.processes("--stdin-filename /machine.tar"):
            return True
        if number not in [one["operation"] for one in self.essaim("op list", "b")]:
            raise Failure(self.attempt(f"op wait {number}"))
        return False

    def processes(self, arguments: str) -> list[str]:
        lines = self.sh("b", r"grep -aH . /proc/[0-9]*/cmdline 2>/dev/null | tr '\0' ' '; true").splitlines()
        return [line.split("/")[2] for line in lines if arguments in line and line.startswith("/proc/")]

    def mib_read(self, volume: str) -> float:
        return int(self.sh("b", f"cat /sys/block/$(basename $(realpath /dev/vg0/{volume}))/stat").split()[2]) / 2048

    def pool_is_held(self) -> bool:
        return str(self.sh("b", "dmsetup status vg0-wide-tpool")).split()[6] != "-"

    def is_clean(self) -> None:
        expect(not self.pool_is_held(), "the pool has no metadata snapshot")
        expect("essaim-backup" not in str(self.logical_volumes()), f"no snapshot is left: {self.logical_volumes()}")
        expect(not self.sh("b", "ls /var/lib/essaim-backup"), "no mark is left")
