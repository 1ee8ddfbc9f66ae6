"""essaim-restic@.service under a real systemd, on one host with the packages."""
import json
import shutil
import tempfile
from pathlib import Path
from typing import Any

import counter
import image
from backup_real import SSHD
from backup_site_real import HOLD
from case import case
from machines_real import prepare
from restic_key import cheap_repository
from site_of import expect, wait_for

NEEDS_WHOLE_IMAGE = True
FOLDERS = {"near": "/srv/vault", "far": "/home/keeper/vault"}
HELD = "grep -las 'stdin-filenam[e]' /proc/[0-9]*/cmdline | head -1 | cut -d/ -f3"


def run(host: Any, words: str, says: str = "", status: int = 0) -> str:
    """A starved libvirt misses a report now and then. That refusal changes nothing, so it is repeated."""
    def answered() -> tuple[int, str] | None:
        code, text = host.try_(f"essaim --timeout 2m {words} 2>&1", 900)
        return None if "was refused: libvirt does not answer" in text else (code, " ".join(text.split()))
    print(f"     {words}", flush=True)
    got, said = wait_for(answered, f"libvirt answers for: {words}", 300, 5)
    expect(got == status and says in said, f"essaim {words} should end with {status} and '{says}': {got} {said}")
    return str(said)


def add_repositories(host: Any) -> None:
    host.put("/usr/bin/restic.real", Path(shutil.which("restic") or "/usr/bin/restic").read_bytes())
    host.put("/usr/bin/restic", f'#!/bin/sh\n{HOLD}\nexec restic.real "$@"\n')
    for path in ("/usr/sbin/sshd", *image.ldd("/usr/sbin/sshd")):
        if host.try_(f"test -e {path}")[0] != 0:
            host.put(path, Path(path).read_bytes())
    host.sh(f"chmod 755 /usr/bin/restic*; {SSHD}", limit=120)
    with tempfile.TemporaryDirectory() as work:
        host.put("/root/password", cheap_repository(Path(work, "vault")))
        host.put("/root/vault.tar", Path(shutil.make_archive(f"{work}/vault", "tar", f"{work}/vault")).read_bytes())
    for folder in FOLDERS.values():
        host.sh(f"mkdir {folder}; tar -xf /root/vault.tar -C {folder}; chown -R keeper {folder}")
    run(host, f"repository add near {FOLDERS['near']} --password-file /root/password")
    run(host, f"repository add far sftp:keeper@127.0.0.1:{FOLDERS['far']} --password-file /root/password")


def out_of_memory(host: Any, repository: str, wanted: list[str]) -> None:
    """`wanted` is restic's user, its capabilities, and whether it has the host's network."""
    daemon = host.sh("touch /run/hold; systemctl show -P MainPID essaimd")
    number = json.loads(run(host, f"--json backup run web --to {repository} --detach"))["operation"]
    pid = wait_for(lambda: host.sh(HELD).strip(), "restic is started", 400, 2)
    *seen, group = host.sh(f"cd /proc/{pid}; stat -c %U .; sed -n 's/CapPrm:.0*\\(.\\)/\\1/p' status;"
                           "[ ns/net -ef /proc/1/ns/net ] && echo yes || echo no; cut -d: -f3- cgroup").split()
    expect(seen == wanted and "essaim-restic@" in group, f"restic is confined: {seen} {group}")
    expect(host.sh(f"cat '/sys/fs/cgroup{group}/memory.max'").strip().isdigit(), "its memory is limited")
    host.sh(f"echo 1000 >/proc/{pid}/oom_score_adj; echo f >/proc/sysrq-trigger")
    wait_for(lambda: host.try_(f"test -e /proc/{pid}")[0] != 0, "the kernel kills it")
    host.sh("rm /run/hold")
    run(host, f"op wait {number}", says="signal 9", status=1)
    expect(host.sh("systemctl show -P MainPID essaimd") == daemon, "the daemon runs on")


def single_files(host: Any) -> None:
    """From a file system that was copied while it was mounted."""
    run(host, "vm create files --memory 16M --node a --disk 16M@vms")
    host.sh("mkfs.ext4 -q -E lazy_itable_init=0 /root/files 16M && mount -o loop /root/files /mnt &&"
            "dd if=/etc/passwd of=/mnt/note conv=fsync && cp /root/files /srv/vms/files.raw && umount /mnt &&"
            "dumpe2fs -h /srv/vms/files.raw | grep needs_recovery", limit=120)
    for name in FOLDERS:
        run(host, f"backup run files --to {name}")
        run(host, f"backup extract files /note --from {name} --output /root/{name}")
        host.sh(f"cmp /etc/passwd /root/{name}")


@case("backup: restic has a unit of its own, and a lack of memory fails only the backup", lasts=500)
def own_unit(new_site: Any) -> None:
    site = new_site(count=1, whole=("a",))
    host = site["a"]
    host.words += " apparmor=1"
    site.boot()
    prepare(host)
    host.sh("mkdir -p /srv/vms; essaim init a --profile default", limit=120)
    run(host, "storage add vms --type dir --path /srv/vms --nodes a")
    add_repositories(host)
    wait_for(lambda: '"seen"' in host.sh("essaim --json vm list"), "libvirt is seen", 300, 2)
    host.put("/root/guest", counter.image(4)[:1024])
    run(host, "vm create web --memory 16M --node a --image /root/guest --disk 16M@vms")
    out_of_memory(host, "far", ["essaim", "0", "yes"])
    out_of_memory(host, "near", ["root", "2", "no"])
    for name in FOLDERS:
        run(host, f"backup run web --to {name} --keep 1", says="is complete")
    host.sh("dd if=/dev/urandom of=/srv/vms/web.raw bs=1M seek=9 count=1 conv=notrunc")
    single_files(host)
    run(host, "vm start web")
    for name in FOLDERS:
        for says in ("everything was read", "only the changes"):
            run(host, f"backup run web --to {name} --incremental", says)
    run(host, "backup restore web --from far --as copy")
    host.sh("cmp -i 1M /srv/vms/web.raw /srv/vms/copy.raw")
    expect("restic" not in host.sh("systemctl --failed"), "no failed unit is left")
