"""How essaim-backup runs restic: whose locks it breaks, and how long it waits for a repository."""
import json
import os
import shutil
import socket
import subprocess
from pathlib import Path
from typing import Any

import lab
import restic_service
from case import Skip, case
from cluster import expect, wait_for
from guard_site import HELPERS, private_folder, put
from restic_key import cheap_repository

ROOT, RESTIC = Path("/run/launcher"), "/usr/bin/restic"
NODE, OTHER_NODE = "1" * 16, "2" * 16
SPIN = "import os, time; os.nice(19); end = time.time() + 18\nwhile time.time() < end: pass\nprint([])"
WRAPPER = f"""#!/bin/sh
case "$RESTIC_REPOSITORY $*" in
*/retrying*) echo first >&2; echo 'retrying: connection refused' >&2; exec sleep 900 ;;
*/slow*snapshots*) sleep 18 ;;
*/busy*) exec python3 -c '{SPIN}' ;;
*/ssh*) (for _ in $(seq 18); do sleep 1; read -r line </etc/passwd; done); exec echo [] ;;
esac
(uname -n; readlink /proc/self/ns/net; grep CapPrm /proc/self/status) >{ROOT}/seen
exec {ROOT}/restic "$@"
"""


def prepare() -> None:
    """ESSAIM_RESTIC may name another version of restic."""
    if not os.path.exists(RESTIC):
        raise Skip("restic is not installed: tools/install-deps")
    private_folder(str(ROOT))
    shutil.copy(os.environ.get("ESSAIM_RESTIC", RESTIC), ROOT / "restic")
    lab.run("mount", "--bind", str(put(ROOT / "wrapper", WRAPPER, 0o755)), RESTIC)
    lab.run("ip", "link", "set", "lo", "up")
    restic_service.start()


def folder(name: str) -> dict[str, str]:
    return {"name": name, "location": str(ROOT / name), "password": cheap_repository(ROOT / name)}


def start(word: str, **request: Any) -> Any:
    script = 'echo "$2" | "$0" "$1" 3>&1 2>&1'
    return subprocess.Popen(["sh", "-c", script, HELPERS / "essaim-backup", word, json.dumps(request)],
                            stdout=subprocess.PIPE, text=True)


@case("backup: restic is confined, and breaks only the locks of this node's ended runs")
def locks(clusters: list[Any]) -> None:
    prepare()
    vault = folder("vault")

    def count() -> int:
        return len(list((ROOT / "vault/locks").glob("?" * 64)))

    def left_by(node: str) -> int:
        said = start("verify", repository=vault, node=node).communicate()[0]
        expect("has it locked" in said if count() else not said, f"only a lock prevents a check: {said}")
        return count()

    def lock_as(host: str, user: int) -> Any:
        before, script = count(), f"hostname $0; exec setpriv --reuid {user} {ROOT}/restic --no-cache backup --stdin"
        variables = {"RESTIC_REPOSITORY": vault["location"], "RESTIC_PASSWORD": vault["password"]}
        holder = subprocess.Popen(["unshare", "-u", "sh", "-c", script, host], env=os.environ | variables,
                                  stdin=subprocess.PIPE, stdout=subprocess.DEVNULL)
        wait_for(lambda: count() > before, "restic has a lock")
        return holder

    left_by(NODE)
    name, network, _, capabilities = (ROOT / "seen").read_text().split()
    expect(network != os.readlink("/proc/self/ns/net") and int(capabilities, 16) == 2,
           f"for a folder, restic has no network and only CAP_DAC_OVERRIDE: {capabilities}")
    lab.run("chmod", "-R", "a+rwX", str(ROOT))
    foreign, own = lock_as(socket.gethostname(), 65534), lock_as(name, 0)
    expect(left_by(NODE) == 2, "living locks stay, also that of a user whom restic cannot signal")
    for holder in (foreign, own):
        holder.kill()
        holder.wait()
    expect(left_by(OTHER_NODE) == 2 and left_by("") == 2, "another node with this host name breaks none")
    expect(left_by(NODE) == 1, "the node breaks its own")


@case("backup: a dead repository is given up with restic's last complaint, and a slow one is not", lasts=25)
def dead_repositories(clusters: list[Any]) -> None:
    prepare()
    with socket.create_server(("127.0.0.1", 0)) as silent, socket.socket() as refusing:
        refusing.bind(("127.0.0.1", 0))
        mute, closed = ({"name": "far", "location": f"s3:http://127.0.0.1:{end.getsockname()[1]}/vault",
                         "password": "x", "s3_key": "key", "s3_password": "hush"} for end in (silent, refusing))
        vault, retrying = folder("vault"), folder("retrying")
        complaint = "it does not answer: retrying: connection refused"
        for helper, code, text in (
                (start("list", repositories=[mute, vault]), 0, '"why":"it does not answer"}]'),
                (start("list", repositories=[closed, vault]), 0, "connection refused"),
                (start("list", repositories=[retrying, vault]), 0, complaint),
                (start("describe", repository=retrying, backup="0000000a"), 1, complaint),
                (start("open", repository=mute, password_given=True), 1, "cannot open 'far': it does not answer"),
                (start("list", repositories=[folder("slow")]), 0, '"unreadable":[]'),
                (start("list", repositories=[folder("ssh")]), 0, '"unreadable":[]'),
                (start("list", repositories=[folder("busy")]), 0, '"unreadable":[]')):
            said = helper.communicate(timeout=280)[0]
            expect(helper.returncode == code and text in said, f"expected {code} and {text}: {said}")
