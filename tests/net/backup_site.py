"""What the cases of backups share: the site of migration_site.py with a repository that both hosts see."""
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path
from typing import Any, Callable, Iterator, Self

import everyday_site
from case import Skip
from cluster import expect, wait_for
from migration_site import Site

MIB = 1 << 20
# It stands in for restic on n1, and stops before it takes a machine's data if the case has asked for that.
WRAPPER = """#!/bin/sh
case "$*" in *--stdin*machine.tar*) if rm {folder}/hold 2>/dev/null; then kill -STOP $$; fi; esac
exec {folder}/restic "$@"
"""


class Repository:
    """Commands go to n1, since only a host reads repositories. `on_n1` runs a program there."""

    def __init__(self, c: Any, on_n1: Callable[..., object]) -> None:
        if not shutil.which("restic"):
            raise Skip("restic is not installed: tools/install-deps")
        self.c, self.folder, self.password = c, Path(c.folder, "vault"), ""
        self.folder.mkdir()
        self.stopped, self.tools = 0, Path(c.folder, "tools")
        self.tools.mkdir()
        (self.tools / "restic").touch()
        (self.tools / "wrapper").write_text(WRAPPER.format(folder=self.tools))
        (self.tools / "wrapper").chmod(0o755)
        on_n1("mount", "--bind", "/usr/bin/restic", str(self.tools / "restic"))
        on_n1("mount", "--bind", str(self.tools / "wrapper"), "/usr/bin/restic")

    def add(self) -> Self:
        self.password = self.c.essaim(1, "repository", "add", "vault", self.folder, timeout=300)["password"]
        self.sync()
        return self

    def lose_cluster(self, clusters: list[Any]) -> None:
        """The next cluster of the case gets its network."""
        clusters.remove(self.c)
        wrong = self.c.close()
        expect(not wrong, wrong)

    def inherit(self, lost: "Repository") -> None:
        """Takes the repository and its password, and deletes all else of the lost cluster."""
        saved = self.tools / "password"
        saved.write_text(lost.password)
        shutil.copytree(lost.folder, self.folder, dirs_exist_ok=True)
        lost.c.forget()
        self.run("repository", "add", "found", self.folder, "--password-file", saved)
        self.sync()

    def sync(self) -> None:
        for node in (1, 2):
            self.c.essaim(node, "node", "sync", as_json=False)

    def attempt(self, *words: object, node: int = 1) -> tuple[int, str]:
        done = self.c.essaim(node, "--timeout", "50s", *words, as_json=False, check=False, timeout=600)
        return done.returncode, " ".join((done.stdout + done.stderr).split())

    def run(self, *words: object, node: int = 1) -> str:
        code, said = self.attempt(*words, node=node)
        expect(code == 0, f"{words}: exit {code}: {said}")
        return said

    def fails(self, *words: object, says: str, code: int = 1) -> None:
        got, said = self.attempt(*words)
        expect(got == code and says in said, f"{words} should end with {code} and '{says}': {got} {said}")

    def listed(self, *words: object) -> list[dict[str, Any]]:
        return list(self.c.essaim(1, "backup", "list", *words, timeout=300)["backups"])

    def restic(self, *words: object, **options: Any) -> Any:
        environment = {"RESTIC_REPOSITORY": str(self.folder), "RESTIC_PASSWORD": self.password}
        return subprocess.Popen(["/usr/bin/restic", "--no-cache", *map(str, words)], env=environment, **options)

    def snapshots(self) -> list[Any]:
        return list(json.loads(self.restic("snapshots", "--json", stdout=subprocess.PIPE).communicate()[0]))

    def unpack(self, backup: dict[str, Any]) -> Path:
        """The restore with plain restic and tar that docs/backup.md shows."""
        folder = Path(self.c.folder, f"unpacked-{backup['id']}")
        folder.mkdir()
        dump = self.restic("dump", backup["data"], "/machine.tar", stdout=subprocess.PIPE)
        subprocess.run(["tar", "-x"], stdin=dump.stdout, cwd=folder, check=True)
        expect(dump.wait() == 0, "restic dump succeeds")
        return folder

    def processes(self, name: str, states: str = "RSDT") -> list[int]:
        """Of this case, which has a process namespace of its own."""
        found = []
        for path in Path("/proc").glob("[0-9]*/stat"):
            with contextlib.suppress(OSError):
                if re.search(rf"\({name}\) [{states}]", path.read_text()):
                    found.append(int(path.parent.name))
        return found

    def parent_of(self, pid: int) -> int:
        return int(Path(f"/proc/{pid}/status").read_text().split("PPid:")[1].split()[0])

    def helpers(self) -> list[int]:
        return self.processes("(essaim-virt-bac|essaim-backup)")  # The kernel shortens the name.

    def begin(self, name: str, *words: object) -> int:
        return int(self.c.essaim(1, "backup", "run", name, "--detach", *words)["operation"])

    @contextlib.contextmanager
    def holding(self, name: str, *words: object) -> Iterator[int]:
        """Starts a backup on n1, whose restic stays stopped within the block. Yields its number."""
        (self.tools / "hold").touch()
        number = self.begin(name, *words)
        self.stopped = wait_for(lambda: self.processes("restic", "T"), "restic is started", 300, 0.1)[0]
        try:
            yield number
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.kill(self.stopped, signal.SIGCONT)


class Vault(Repository):
    def __init__(self, clusters: list[Any]) -> None:
        self.s: Site = everyday_site.site(clusters)
        super().__init__(self.s.c, lambda *words: self.s.run(1, *words))

    def guest_files(self) -> list[str]:
        return [path.name for path in self.s.file(1, "/var/lib/libvirt/qemu").glob("domain-*/essaim-*")]

    @contextlib.contextmanager
    def held(self, *words: object) -> Iterator[int]:
        with self.holding("web", *words) as number:
            expect("essaim-scratch-vda" in self.guest_files(), f"libvirt's job has begun: {self.guest_files()}")
            yield number

    def is_released(self, boots: int = 1) -> None:
        expect(self.s.h[1].virsh("backup-dumpxml", "web", check=False).returncode != 0, "libvirt has no backup job")
        expect(not self.guest_files(), f"no scratch file is left: {self.guest_files()}")
        self.s.counts_on(1, boots)
