"""A real Ceph that rejects the key, hangs or is full, and a fail-over of machines on it."""
import os
import subprocess
import sys
import time
from pathlib import Path
from typing import Any

import lab
from case import case
from ceph import POOL, USER
from ceph_site import CephSite
from ceph_volumes import IMAGE, create
from cluster import expect, wait_for
from everyday_site import local_file, values
from ha_wanted import lead, protect, shows
from migration_site import FOLDER
from restart import halted
from vm_needs import LOCAL, TPM, xml_file

sys.path.append(str(Path(__file__).resolve().parents[3] / "lab"))
import soak_guest  # noqa: E402

MACHINE = """<domain type='qemu'><name>{name}</name><memory unit='MiB'>{memory}</memory>
<os{firmware}><type arch='x86_64' machine='{board}'>hvm</type></os><features><acpi/></features>
<devices><disk type='network'><driver type='raw' cache='writeback'/><target {target}/>
<source protocol='rbd' name='{pool}/{name}'><host name='{monitor}'/>
<auth username='{user}'><secret type='ceph' usage='essaim-{pool}'/></auth></source></disk>{more}
<controller type='usb' model='none'/><memballoon model='none'/></devices></domain>"""
SERIAL = f"<serial type='file'><source path='{LOCAL}/acknowledged' append='on'/></serial>"


def client(s: CephSite, name: str, monitor_rights: str, osd_rights: str) -> str:
    s.ceph.run("ceph", "auth", "add", f"client.{name}", "mon", monitor_rights, "osd", osd_rights)
    return s.ceph.run("ceph", "auth", "get-key", f"client.{name}").decode()


def secrets(s: CephSite, node: int) -> str:
    return str(s.h[node].virsh("secret-list").stdout)


def expect_hidden(s: CephSite, key: str) -> None:
    listings = [s.do(*words.split(), "--json") for words in ("storage list", "storage show pool", "op list", "audit")]
    logs = [path.read_text(errors="replace") for path in Path(s.c.folder).rglob("*log") if path.is_file()
            and "ceph" not in path.parts]
    expect(logs and not any(key in text for text in listings + logs), "no listing or log has the key")


@case("ceph: a key is checked, reaches later hosts, can be replaced, and is never shown", lasts=60)
def keys(clusters: list[Any]) -> None:
    s = CephSite(clusters, declared=False)
    reader = client(s, "reader", "profile rbd", "profile rbd-read-only")
    weak = client(s, "weak", "allow r", "profile rbd")
    s.fails(*s.addition(key="not a key"), says="not a key of Ceph")
    s.fails(*s.addition(key=reader), says="rejects the key")
    s.fails(*s.addition(key=reader, user="reader"), says="lacks a right")
    s.fails(*s.addition(key=weak, user="client.weak"), says="could not start again after a crash")
    s.fails(*s.addition(pool="none"), says="no pool 'none'")
    s.do(*s.addition(key=s.ceph.run("ceph", "auth", "get", f"client.{USER}").decode()), "--nodes", "n1")
    wait_for(lambda: f"essaim-{POOL}" in secrets(s, 1), "n1 has the secret", 30, 0.5)
    expect("essaim" not in secrets(s, 2), "a host without the storage has none")
    s.do("storage", "set", "pool", "--nodes", "n1,n2")
    wait_for(lambda: f"essaim-{POOL}" in secrets(s, 2), "a later host gets it", 30, 0.5)
    s.becomes("fine")
    create(s, "web")

    s.fails("storage", "set", "pool", "--nodes", "n2", says="would lose its key")
    s.ceph.run("ceph", "auth", "caps", f"client.{USER}", "mon", "profile rbd", "osd", "profile rbd-read-only")
    s.becomes("missing", "its writes")
    s.ceph.run("ceph", "auth", "rm", f"client.{USER}")
    key = client(s, USER, "profile rbd", f"profile rbd pool={POOL}")
    s.becomes("missing", "rejects the key")
    s.c.found(3, "STORAGE_MISSING", "n1", says=("pool",))
    s.fails("vm", "start", "web", says="rejects the key")
    s.do("storage", "set", "pool", "--key-file", s.key_file(key), "--monitors", f"{lab.ROUTER}:3300")
    s.becomes("fine")
    s.do("vm", "start", "web")
    s.counts_in("web")
    expect(values(s.live_xml("web"), "devices/disk/source/host", "port") == ["3300"], "it uses the new monitors")
    commands = subprocess.run("cat /proc/[0-9]*/cmdline", shell=True, capture_output=True).stdout
    expect(b"qemu-system" in commands and key.encode() not in commands, "no process has the key as an argument")
    for one in (key, s.ceph.key):
        expect_hidden(s, one)

    s.do("vm", "stop", "web")
    s.do("vm", "delete", "web", "--confirm", "web")
    s.do("volume", "confirm", "web")
    s.do("storage", "remove", "pool")
    for node in (1, 2):
        wait_for(lambda n=node: "essaim" not in secrets(s, n) and not os.listdir(s.file(n, "/var/lib/essaim-ceph")),
                 f"n{node} has forgotten the key", 30, 0.5)


@case("ceph: a live move within one host stops before the pool is full", lasts=60)
def last_space(clusters: list[Any]) -> None:
    def stored() -> int:
        return next(pool["stats"]["stored"] for pool in s.ceph.ask("ceph", "df")["pools"] if pool["name"] == POOL)

    s = CephSite(clusters)
    ballast = 128 << 20  # The pool's headroom is then 6 MiB.
    s.ceph.write("ballast", b"x" * ballast)
    s.create(FOLDER, ballast_mib=5)
    wait_for(lambda: stored() >= ballast, "Ceph counts the ballast", 60, 1)
    move = s.c.essaim(1, "vm", "migrate", "web", "--storage", "pool", "--limit-rate", "64K", "--detach")
    wait_for(lambda: s.live_xml("web").find("devices/disk/mirror") is not None, "the copy runs", 90, 0.5)
    with s.ceph.frozen("mon"):
        time.sleep(15)  # A measurement fails, which must not end the copy.
    with s.ceph.frozen("osd"):  # QEMU cannot end the copy while its writes wait, as in a full pool.
        s.ceph.run("ceph", "osd", "pool", "set-quota", POOL, "max_bytes", ballast + (6 << 20))
        wait_for(lambda: s.c.essaim(1, "op", "show", move["operation"])["undoing"], "the rollback is shown", 90, 0.5)
        expect("on the target has only" in str(s.c.essaim(1, "op", "steps", move["operation"])), "and its reason")
        s.counts_on(1, boots=1)
    s.fails("op", "wait", move["operation"], says="on the target has only")
    expect(s.ceph.images() == ["ballast"], "the copy is removed")
    s.runs_on(1)


@case("ceph: a pool that hangs or is full is a finding and a clear error, and delays nothing else", lasts=110,
      alone=True)
def hangs_or_is_full(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    create(s, "web")
    s.do("vm", "snapshot", "web", "good")
    s.do("volume", "upload", local_file(s, "image", IMAGE), "pool/spare")
    generation = s.c[1].status()["generation"]
    with s.ceph.frozen("osd"):
        s.fails("vm", "start", "web", says="does not answer")
        s.becomes("hangs", "does not answer")
        s.c.found(3, "STORAGE_STALE", "n2", says=("pool",))
        s.do("volume", "create", "local/other", "1M", "--node", "n1")
        there = {row["name"]: row["there"] for row in s.c.essaim(3, "volume", "list")["recorded"]}
        expect(there["web"] == there["spare"] == "unseen", f"no volume counts as absent: {there}")
        expect("lost" not in s.do("vm", "history", "web"), "nor does a snapshot")
    expect(s.c[1].status()["generation"] == generation, "the master has kept its lease")
    s.becomes("fine")

    s.ceph.run("ceph", "osd", "pool", "set-quota", POOL, "max_bytes", 1 << 20)
    s.becomes("fine", "the pool is full")
    s.c.found(3, "STORAGE_FULL", says=("pool",))
    s.fails("volume", "create", "pool/more", "4M", says="free")
    s.fails("vm", "snapshot", "web", says="is full")
    s.fails("vm", "start", "web", says="is full")
    s.ceph.run("ceph", "osd", "pool", "set-quota", POOL, "max_objects", 1)
    s.ceph.run("ceph", "osd", "pool", "set-quota", POOL, "max_bytes", 0)
    s.fails("vm", "snapshot", "web", says="is full")
    s.fails("volume", "create", "pool/more", "4M", says="free")
    s.ceph.run("ceph", "osd", "pool", "set-quota", POOL, "max_objects", 0)
    wait_for(lambda: s.seen() == [("fine", "")] * 2, "the pool has room again", 60, 0.5)
    s.do("vm", "remove-snapshot", "web", "good")
    s.do("volume", "remove", "pool/spare")
    expect(s.ceph.images() == ["web"], f"the refusals have left nothing: {s.ceph.images()}")


def acknowledged(s: CephSite, node: int) -> list[soak_guest.Write]:
    path = s.file(node, f"{LOCAL}/acknowledged")
    data = path.read_bytes() if path.exists() else b""
    return [soak_guest.Write(data[at + 2] << 7 | data[at + 3], (data[at] & 0x7f) << 7 | data[at + 1], f"n{node}", 0)
            for at in range(len(data) - 3) if data[at] & 0x80]


def define(s: CephSite, name: str, data: bytes, **fields: Any) -> None:
    s.do("volume", "upload", local_file(s, name, data), f"pool/{name}")
    text = MACHINE.format(name=name, pool=POOL, user=USER, monitor=lab.ROUTER, **fields)
    protect(s.h, 3, name, "n1", xml_file(s.h, text))
    shows(s.h, 3, name, protected=True, failover_to="n2")


def copies(s: CephSite) -> list[str]:
    return [name for name in s.ceph.run("rados", "-p", POOL, "ls").decode().split() if name.startswith("essaim.")]


def newest_state(s: CephSite) -> bytes:
    name, = copies(s)
    keys = s.ceph.run("rados", "-p", POOL, "listomapkeys", name).decode().split()
    return s.ceph.run("rados", "-p", POOL, "getomapval", name, keys[-1], "-")


def grant(s: CephSite, profile: str) -> None:
    """The running guests keep the rights with which they have connected."""
    s.ceph.run("ceph", "auth", "caps", f"client.{USER}", "mon", "profile rbd", "osd", f"profile {profile}")


def change_without_a_copy(s: CephSite, node: int, state_file: str) -> None:
    shows(s.h, 3, "uefi", protected=True)
    grant(s, "rbd-read-only")
    s.file(node, state_file).write_text("mark")
    shows(s.h, 3, "uefi", protected=False, ha_status="no_copy")


def warns_of_an_outdated_copy(s: CephSite, state_file: str) -> None:
    def warned() -> bool:
        return "may be outdated" in str(s.c[3].ask("audit"))
    expect(not warned(), "the fail-over with a current copy has no warning")
    change_without_a_copy(s, 2, state_file)
    for node in (1, 3):
        s.c.network.cut(2, node)
    expect(halted(s.h[2]) == set(), "the host has stopped its guest")
    s.c[2].terminate()
    grant(s, "rbd")
    s.c.network.heal()
    wait_for(warned, "the fail-over warns", 180, 1)
    s.c[2].start()
    s.c.wait_whole()
    shows(s.h, 2, "uefi", node="n1", state="running")
    expect(s.file(2, state_file).exists() and not s.file(1, state_file).exists(), "only n2 has the change")


def unprotected_without_a_copy(s: CephSite, state_file: str) -> None:
    change_without_a_copy(s, 1, state_file)
    grant(s, "rbd")
    shows(s.h, 3, "uefi", protected=True)
    expect(b"/tpm2/later" in newest_state(s), "it is protected only after the copy")


@case("ceph: after a host is cut off, no acknowledged sector is lost, and UEFI and TPM state follow", lasts=220,
      alone=True)
def fail_over(clusters: list[Any]) -> None:
    s = CephSite(clusters)
    s.c.wait_out_quarantine()
    lead(s.h, 3)
    define(s, "web", soak_guest.image().ljust(soak_guest.VOLUME_MIB << 20, b"\0"), memory=16, firmware="", board="pc",
           target="dev='hda' bus='ide'", more=SERIAL)
    define(s, "uefi", IMAGE, memory=128, firmware=" firmware='efi'", board="q35", target="dev='vda'", more=TPM)
    s.do("vm", "pause", "uefi")
    variables = s.live_xml("uefi").findtext("os/nvram", "")
    tpm = f"/var/lib/libvirt/swtpm/{s.live_xml('uefi').findtext('uuid')}/tpm2"
    wait_for(lambda: len(copies(s)) == 1, "the pool has a copy of the state", 60, 0.5)
    with open(s.file(1, variables), "r+b") as file:
        file.seek(-4, os.SEEK_END)
        file.write(b"mark")
    s.file(1, f"{tpm}/mark").write_text("mark")
    wait_for(lambda: b"/tpm2/mark" in newest_state(s), "and of a change", 60, 1)
    s.do("vm", "resume", "uefi")
    unprotected_without_a_copy(s, f"{tpm}/later")
    wait_for(lambda: len(acknowledged(s, 1)) > 5, "the guest writes", 60, 0.5)

    # The host still reaches Ceph, so only its permit stops the guest.
    for node in (2, 3):
        s.c.network.cut(1, node)
    at_cut = len(acknowledged(s, 1))
    expect(halted(s.h[1]) == set(), "the host has stopped its guests")
    expect("web" not in s.h[2].running() or not acknowledged(s, 2), "before the other one wrote")
    wait_for(lambda: len(acknowledged(s, 2)) > 5 and "uefi" in s.h[2].running(), "both run on n2", 180, 1)
    s.do_on(3, "vm", "stop", "web")
    old, new = acknowledged(s, 1), acknowledged(s, 2)
    expect(len(old) > at_cut and new[0].number > old[-1].number, f"it went on after {old[-1]} with {new[0]}")
    expect(not soak_guest.missing_in_copy(old + new, s.ceph.read("web")), "every acknowledged sector is there")
    expect(s.file(2, variables).read_bytes().endswith(b"mark") and s.file(2, f"{tpm}/mark").exists(),
           "the new host has the UEFI variables and the TPM state")
    blocked = s.ceph.run("ceph", "osd", "blocklist", "ls").decode()
    expect(":0/0" not in blocked, f"no host was blocklisted: {blocked}")

    s.c.network.heal()
    s.c.wait_whole()
    shows(s.h, 1, "uefi", node="n2", state="running")
    time.sleep(2)
    expect(len(copies(s)) == 1, "the former host leaves the copy alone")
    warns_of_an_outdated_copy(s, f"{tpm}/unsaved")
    s.do_on(3, "vm", "stop", "uefi")
    wait_for(lambda: s.c.essaim(3, *"vm delete uefi --confirm uefi --detach".split(), check=False).returncode == 0,
             "it is deleted once all hosts answer", 60, 2)
    s.c[1].terminate()
    s.c[1].start()
    wait_for(lambda: not copies(s), "the copy goes with the machine, also after a restart", 120, 1)
