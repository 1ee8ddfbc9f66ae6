"""Repositories on SFTP and S3 servers, which listen on n1's loopback."""
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any

import lab
import object_store
from backup_site import MIB, Vault
from case import Skip, case
from cluster import expect, wait_for
from everyday_site import local_file
from migration_site import FOLDER


def serve(v: Vault, port: int, *command: object) -> Any:
    with open(Path(v.s.c.folder, "server.log"), "a") as log:
        server = subprocess.Popen([*v.s.h[1].within(), *map(str, command)], stdin=subprocess.DEVNULL, stdout=log,
                                  stderr=log, preexec_fn=lambda: lab.enter_namespace(v.s.c.network.namespace(1)))
    wait_for(lambda: f":{port:04X} 00000000:0000 0A" in Path(f"/proc/{server.pid}/net/tcp").read_text(),
             "the server listens", 300, 0.2)
    return server


def round_trip(v: Vault) -> None:
    v.s.create(FOLDER, ballast_mib=8)
    with v.held("--keep", "1") as number:
        expect(v.parent_of(v.stopped) in v.processes("essaim-restic"), "restic is a child of its launcher")
    expect(v.s.outcome(number)[0] == 0, "the backup succeeds")
    expect("1 older backup expired" in v.run("backup", "run", "web", "--keep", "1"), "the next one replaces it")
    v.run("backup", "check")
    v.run("backup", "restore", "web", "--as", "copy")
    expect(v.s.file(1, f"{FOLDER}/copy.raw").read_bytes()[MIB:] == v.s.file(1, v.s.path).read_bytes()[MIB:],
           "the copy has the data")


@case("backup: SFTP works, and a server that is gone is an error", lasts=60)
def sftp(clusters: list[Any]) -> None:
    if not os.path.exists("/usr/sbin/sshd"):
        raise Skip("openssh-server is not installed: tools/install-deps")
    v = Vault(clusters)
    home = Path(v.s.c.folder, "home")
    (home / ".ssh").mkdir(parents=True, mode=0o700)
    for key in (home / "host", home / ".ssh/id_ed25519"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
    (home / ".ssh/known_hosts").write_text("127.0.0.1 " + (home / "host.pub").read_text())
    (home / "sshd.conf").write_text(
        f"ListenAddress 127.0.0.1\nHostKey {home}/host\nAuthorizedKeysFile {home}/.ssh/id_ed25519.pub\nStrictModes no\n"
        "UsePAM no\nPidFile none\nSubsystem sftp internal-sftp\n")
    accounts = Path(v.s.h[1].folder, "passwd")
    accounts.write_text(f"root:*:0:0::{home}:/bin/sh\n" + accounts.read_text())
    os.makedirs("/run/sshd", exist_ok=True)
    server = serve(v, 22, "/usr/sbin/sshd", "-D", "-e", "-f", home / "sshd.conf")
    v.run("repository", "add", "vault", f"sftp:root@127.0.0.1:{v.folder}")
    v.sync()
    round_trip(v)
    server.terminate()
    server.wait()
    v.fails("backup", "run", "web", says="cannot open 'vault'")
    v.is_released()


@case("backup: S3, with the SeaweedFS program that ESSAIM_WEED names", lasts=90, long=True)
def s3(clusters: list[Any]) -> None:
    weed = shutil.which(os.environ.get("ESSAIM_WEED", "weed"))
    if not weed:
        raise Skip("SeaweedFS is not installed, and Debian has no S3 server")
    v = Vault(clusters)
    identity = {"name": "test", "credentials": [{"accessKey": "key", "secretKey": "hush"}],
                "actions": ["Admin", "Read", "Write", "List"]}
    serve(v, 8333, weed, "server", "-s3", "-ip=127.0.0.1", "-ip.bind=127.0.0.1", f"-dir={v.folder}",
          "-master.volumeSizeLimitMB=64", "-master.telemetry=false",
          "-s3.config=" + local_file(v.s, "s3.json", json.dumps({"identities": [identity]}).encode()))
    s3_round_trip(v)


@case("backup: S3, with a stand-in that checks no signatures", lasts=40)
def s3_stand_in(clusters: list[Any]) -> None:
    v = Vault(clusters)
    serve(v, 8333, sys.executable, object_store.__file__, 8333)
    s3_round_trip(v)


def s3_round_trip(v: Vault) -> None:
    words = ("repository", "add", "vault", "s3:http://127.0.0.1:8333/vault", "--s3-key", "key", "--s3-password-file")
    v.run(*words, local_file(v.s, "secret", b"hush\n"))
    v.sync()
    round_trip(v)
    expect("hush" not in v.run("repository", "list", "--json") + v.run("audit", "--json"), "the secret is not shown")
