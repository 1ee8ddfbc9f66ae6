"""Snapshots, templates and clones in folders. tests/lab/snapshots_real.py has thin LVM and DRBD."""
import contextlib
import fcntl
import os
import shutil
import signal
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Iterator

import container_site
import container_template
import counter
import daemon
from case import case
from cluster import expect, wait_for
from everyday_site import MIB, disks, refused, result_of, run, site, volumes, xml
from migration import kill_libvirt
from migration_site import Site
from reflinks import mount_xfs
from restore_identity import stamp, stamps
from vm_needs import LOCAL, define, disk, qcow2, shown, state_files
from vms import die

XFS = f"{LOCAL}/xfs"
TPM = "<tpm model='tpm-tis'><backend type='emulator' version='2.0'/></tpm>"


def add_xfs(s: Site, mib: int = 512) -> Site:
    mount_xfs(XFS, s.h[1].within(), mib)
    s.file(2, XFS).mkdir()
    s.declare("xfs")
    return s


def snapshots(s: Site, name: str = "web") -> dict[str, Any]:
    s.c.essaim(3, "node", "sync", as_json=False)
    return {state["snapshot"]: state for state in s.c.essaim(3, "vm", "history", name)["states"] if "snapshot" in state}


def revert(s: Any, snapshot: str, name: str = "web") -> None:
    run(s, "vm", "revert", name, "--to", snapshot, "--confirm", name)


def free_bytes(s: Site) -> int:
    return shutil.disk_usage(s.file(1, XFS)).free


def copies(s: Site) -> list[Path]:
    return [*s.file(1, LOCAL).glob("*/*.kept-s*"), *s.file(1, LOCAL).glob("*/.*.copy")]


@case("snapshot: disks, definition and firmware return again and again, and only a removal ends it", lasts=30)
def whole_state(clusters: list[Any]) -> None:
    s = add_xfs(site(clusters))
    run(s, "vm", "create", "web", "--memory", "64M", "--disk", "1M@xfs", "--disk", "1M@local", "--node", "n1",
        "--firmware", "uefi", "--tpm")
    run(s, "vm", "start", "web")
    refused(s, "vm", "snapshot", "web", "good", says="essaim backup run web --label good")
    run(s, "vm", "stop", "web")
    stamp(s, "web", "a", "b")
    files = {file: file.read_bytes() for file in state_files(s.h, 1, "web", shown(s.h, "web")["uuid"])}
    run(s, "vm", "snapshot", "web", "good")
    for name, says in (("good", "already"), ("12", "ID of a kept state"), ("a b", "cannot be the name")):
        refused(s, "vm", "snapshot", "web", name, says=says, dry_run=False)
    refused(s, "vm", "revert", "web", "--confirm", "web", says="no old disks", dry_run=False)
    refused(s, "vm", "confirm", "web", says="no old disks", dry_run=False)
    refused(s, "volume", "confirm", snapshots(s)["good"]["id"], says="vm remove-snapshot", dry_run=False)
    refused(s, "vm", "migrate", "web", "--to", "n2", says="--leave-snapshots")
    for changes in ([("vm", "set", "web", "--memory", "80M"), ("volume", "extend", "xfs/web", "+1M")],
                    [("vm", "migrate", "web", "--to", "n2", "--leave-snapshots"), ("vm", "confirm", "web")],
                    [("vm", "delete", "web", "--confirm", "web"), ("volume", "confirm", "web")]):
        stamp(s, "web", "later", "later")
        for file in files:
            file.write_text("later")
        for words in changes:
            run(s, *words)
        revert(s, "good")
        expect(stamps(s, "web") == ["a", "b"] and xml(s, "web").findtext("memory") == str(64 * 1024), str(changes))
        expect(all(file.read_bytes() == data for file, data in files.items()), f"its firmware is back: {changes}")
    expect(volumes(s) == {"xfs/web", "local/web-disk2"}, f"its volumes have their names: {volumes(s)}")
    state = snapshots(s)["good"]
    with s.file(1, state["disks"][1]["path"]).open("rb"):
        refused(s, "vm", "remove-snapshot", "web", "good", says="in use", dry_run=False)
    expect(snapshots(s)["good"]["whole"] and len(copies(s)) == 2, "a refused removal leaves it whole")
    run(s, "vm", "remove-snapshot", "web", "good")
    left = copies(s) + list(Path(s.h[1].folder).rglob(f"*.kept-{state['id']}-*"))
    expect(not left and not snapshots(s) and stamps(s, "web") == ["a", "b"], f"only the snapshot is gone: {left}")


@case("snapshot: another guest can read its copy, but does not start if it would write to it", lasts=15)
def copy_is_not_written(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "vm", "create", "web", "--memory", "64M", "--disk", "1M@local", "--node", "n1")
    run(s, "vm", "snapshot", "web", "good")
    copy = snapshots(s)["good"]["disks"][0]["path"]
    define(s.h, "writer", disk(copy))
    refused(s, "vm", "start", "writer", says="a part of a snapshot")
    define(s.h, "reader", disk(copy, more="<readonly/>"))
    run(s, "vm", "start", "reader")


def fail_next_definition(s: Site) -> None:
    helper, flag = Path(s.h[1].hand).with_name("essaim-virt"), Path(s.c.folder, "fail")
    helper.with_suffix(".real").hardlink_to(helper)
    script = helper.with_suffix(".new")
    script.write_text(f'#!/bin/bash\n[ "$1" = define ] && rm {flag} 2>/dev/null && echo broken >&2 && exit 1\n'
                      'exec "$0.real" "$@"\n')
    script.chmod(0o755)
    script.rename(helper)
    flag.touch()


@case("snapshot: a reset of the firmware holds on a host that has the guest's former state", lasts=25)
def reset_travels(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "vm", "create", "web", "--memory", "64M", "--disk", "1M@vms", "--node", "n1", "--firmware", "uefi", "--tpm")
    for words in ("vm snapshot web new", "vm start web", "vm stop web"):
        run(s, *words.split())
    former = state_files(s.h, 1, "web", shown(s.h, "web")["uuid"])
    run(s, "vm", "migrate", "web", "--to", "n2")
    revert(s, "new")
    expect(all(file.exists() for file in former), "the former host still has its files")
    run(s, "vm", "migrate", "web", "--to", "n1")
    expect(not any(file.exists() for file in former), "they are set aside when the guest returns")
    run(s, "vm", "start", "web")
    expect(not list(Path(s.h[1].folder).rglob("*.essaim-reset")), "the start ends the reset")


@case("snapshot: one from before the first boot resets the firmware, and lost copies are reported", lasts=25)
def blank_and_lost(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "vm", "create", "web", "--memory", "64M", "--disk", "1M@local", "--node", "n1", "--firmware", "uefi",
        "--tpm")
    for words in ("vm snapshot web new", "vm start web", "vm stop web", "vm snapshot web good"):
        run(s, *words.split())
    files = {file: file.read_bytes() for file in state_files(s.h, 1, "web", shown(s.h, "web")["uuid"])}
    expect("give it new UEFI" in run(s, "vm", "revert", "web", "--to", "new", "--dry-run"), "the plan has the reset")
    revert(s, "new")
    expect(not any(file.exists() for file in files), "before its first boot, it had no firmware state")
    fail_next_definition(s)
    refused(s, "vm", "revert", "web", "--to", "good", "--confirm", "web", says="broken", dry_run=False)
    expect(not any(file.exists() for file in files), "a revert that fails takes the firmware state away again")
    run(s, "vm", "revert", "web", "--confirm", "web")
    expect(all(file.read_bytes() == data for file, data in files.items()), "the reset has kept the newer state")

    state = snapshots(s)["good"]
    next(Path(s.h[1].folder).rglob(f"*VARS*.kept-{state['id']}-*")).unlink()
    expect(snapshots(s)["good"]["firmware_lost"] and "unchecked" not in state, "the history shows the loss")
    expect("gets new UEFI" in run(s, "vm", "clone", "web", "twin", "--snapshot", "good"), "so does a clone")
    expect("do not return" in run(s, "vm", "revert", "web", "--to", "good", "--confirm", "web"), "and a revert")
    s.run(1, "mount", "-t", "tmpfs", "tmpfs", f"{LOCAL}/local")
    expect("unchecked" in snapshots(s)["good"], "an empty folder may just not be mounted")
    s.run(1, "umount", f"{LOCAL}/local")
    os.truncate(s.file(1, state["disks"][0]["path"]), MIB // 2)
    expect(snapshots(s)["good"]["disks"][0]["contents"] == "lost", "a truncated copy is shown")
    refused(s, "vm", "revert", "web", "--to", "good", "--confirm", "web", says="was truncated")
    s.file(1, state["disks"][0]["path"]).unlink()
    state = snapshots(s)["good"]
    expect(not state["whole"] and state["disks"][0]["contents"] == "lost", f"a lost disk is shown: {state}")
    refused(s, "vm", "revert", "web", "--to", "good", "--confirm", "web", says="is missing")
    expect("was not found" in run(s, "vm", "remove-snapshot", "web", "good"), "the removal names it")
    expect(not list(Path(s.h[1].folder).rglob("*.kept-*-new")), "no staged file of a revert is left")


@case("snapshot: a clone follows a renamed shared disk, and --keep does not count a lost snapshot", lasts=15)
def changed_since(clusters: list[Any]) -> None:
    s = site(clusters)
    for words in ("volume create local/web 1M --node n1", "volume create local/data 1M --node n1"):
        run(s, *words.split())
    drives = disk(f"{LOCAL}/local/web.raw") + disk(f"{LOCAL}/local/data.raw", "vdb", more="<shareable/>")
    define(s.h, "web", drives)
    for words in ("vm snapshot web good", "vm detach web vdb", "volume rename local/data moved",
                  "volume create local/data 1M --node n1", "vm clone web twin --snapshot good"):
        run(s, *words.split())
    expect(disks(s, "twin")[1].endswith("/moved.raw"), f"the clone has the snapshot's disk: {disks(s, 'twin')}")
    run(s, "job", "add", "nightly", "--every", "1d", "--", "vm", "snapshot", "web", "--keep", "2")
    taken = []
    for damage in (None, os.unlink, lambda path: os.truncate(path, 4096), None, None):
        run(s, "op", "wait", result_of(s, "job", "run", "nightly")["operation"])
        name, state = list(snapshots(s).items())[-1]
        taken.append(name)
        if damage:
            damage(s.file(1, state["disks"][0]["path"]))
        expect(list(snapshots(s))[1:] == (taken if len(taken) < 5 else taken[3:]), f"of {taken}: {list(snapshots(s))}")
    with s.file(1, snapshots(s)[taken[3]]["disks"][0]["path"]).open("a"):
        code, said = s.outcome(result_of(s, "job", "run", "nightly")["operation"])
    expect(code != 0 and "the new snapshot was taken" in said and f"removing the older snapshot {taken[3]}" in said,
           f"a run says which part has failed: {said}")
    said = " ".join(run(s, "op", "wait", result_of(s, "job", "run", "nightly")["operation"]).split())
    expect("the new snapshot was taken" in said and f"{taken[3]} was removed" in said, f"and what it has done: {said}")


@case("snapshot: a revert reports a missing present disk, and refuses a truncated qcow2 copy", lasts=15)
def damaged_images(clusters: list[Any]) -> None:
    s = site(clusters)
    path = f"{LOCAL}/local/web.qcow2"
    qcow2(s.file(1, path), "-o", "preallocation=full")
    define(s.h, "web", disk(path, image="qcow2"))
    run(s, "vm", "snapshot", "web", "good")
    s.file(1, path).unlink()
    said = run(s, "vm", "revert", "web", "--to", "good", "--confirm", "web")
    expect("is missing" in said and "newer state is kept" not in said, f"it claims no kept data: {said}")
    os.truncate(s.file(1, snapshots(s)["good"]["disks"][0]["path"]), MIB // 2)
    expect(not snapshots(s)["good"]["whole"], "the history shows the loss")
    for words in ("vm revert web --to good --confirm web", "vm clone web twin --snapshot good"):
        refused(s, *words.split(), says="was truncated")

    s.file(1, f"{LOCAL}/local/base.raw").write_bytes(os.urandom(MIB))
    path = f"{LOCAL}/local/top.qcow2"
    qcow2(s.file(1, path), "-b", "base.raw", "-F", "raw")
    define(s.h, "top", disk(path, image="qcow2"))
    run(s, "vm", "snapshot", "top", "flat")
    revert(s, "flat", "top")
    state = snapshots(s, "top")["flat"]
    copy = s.file(1, state["disks"][0]["path"])
    os.truncate(copy, copy.stat().st_size - 512)
    expect(state["whole"] and not snapshots(s, "top")["flat"]["whole"], "so it does for a flattened overlay")
    refused(s, "vm", "revert", "top", "--to", "flat", "--confirm", "top", says="was truncated")


@case("snapshot: a running guest's takes no space, can be cloned, and a job removes only its own", lasts=25)
def running(clusters: list[Any]) -> None:
    s = add_xfs(site(clusters))
    s.create(XFS, ballast_mib=16)
    before, free = counter.read(s.file(1, s.path)).count, free_bytes(s)
    expect("it was paused for" in run(s, "vm", "snapshot", "web", "manual"), "the outcome has the pause")
    copy = s.file(1, snapshots(s)["manual"]["disks"][0]["path"])
    s.counts_on(1, boots=1)
    expect(before <= counter.read(copy).count < counter.read(s.file(1, s.path)).count, "it is of that instant")
    run(s, "vm", "set", "web", "--description", "later")
    run(s, "vm", "clone", "web", "twin", "--snapshot", "manual")
    expect(s.file(1, disks(s, "twin")[0]).read_bytes() == copy.read_bytes() and
           not xml(s, "twin").findtext("description"), "the clone has the snapshot's disk and definition")
    expect(free - free_bytes(s) < 4 * MIB, "both share the guest's blocks")
    refused(s, "vm", "snapshot", "web", "--keep", "2", says="is for jobs", dry_run=False)
    taken = []
    for runs in (1, 3):
        run(s, "job", "add", "nightly", "--every", "1d", "--", "vm", "snapshot", "web", "--keep", "2")
        for _ in range(runs):
            run(s, "op", "wait", result_of(s, "job", "run", "nightly")["operation"])
            taken.append(list(snapshots(s))[-1])
        run(s, "job", "remove", "nightly")
    expect(list(snapshots(s)) == ["manual", taken[0], *taken[2:]], f"of {taken} remain: {list(snapshots(s))}")
    expect("migrates live" in run(s, "node", "evacuate", "n1", "--dry-run"), "snapshots do not prevent an evacuation")
    s.run(1, "fallocate", "-l", str(free_bytes(s) - 8 * MIB), f"{XFS}/filler")
    refused(s, "vm", "snapshot", "web", says="must stay free", dry_run=False)
    s.counts_on(1, boots=1)
    run(s, "vm", "stop", "web")
    revert(s, "manual")
    expect(s.file(1, s.path).read_bytes() == copy.read_bytes(), "a revert works on the full storage")


@contextlib.contextmanager
def held_in_its_pause(s: Site) -> Iterator[int]:
    """The helper reads the TPM's files during the pause, and waits for our lease. Gives its process ID."""
    signal.signal(signal.SIGIO, signal.SIG_IGN)
    with next(Path(s.h[1].folder).glob("lib/swtpm/*/tpm2")).joinpath("held").open("w") as held:
        fcntl.fcntl(held, fcntl.F_SETLEASE, fcntl.F_WRLCK)
        number = result_of(s, "vm", "snapshot", "web", "--detach")["operation"]
        wait_for(lambda: fcntl.fcntl(held, fcntl.F_GETLEASE) != fcntl.F_WRLCK, "the helper reads the TPM's state")
        yield next(int(path.parent.name) for path in Path("/proc").glob("[0-9]*/cmdline") if is_helper(path))
    code, said = s.outcome(number)
    expect(code != 0 and not snapshots(s) and not copies(s), f"no snapshot is left: {said} {copies(s)}")


def is_helper(command_line: Path) -> bool:
    with contextlib.suppress(OSError):
        return command_line.read_bytes() == b"backup\0take\0"
    return False


@case("snapshot: the host resumes the guest if the helper hangs or dies, with or without its daemon", lasts=40)
def deadline(clusters: list[Any]) -> None:
    s = add_xfs(site(clusters))
    s.create(XFS, more=TPM)
    s.lead(3)
    with held_in_its_pause(s):
        expect(s.h[1].virsh("domstate", "web").stdout.strip() == "paused", "the guest is paused")
        s.counts_on(1, boots=1)
    hand = s.c[1].process.pid
    essaimd = int(Path(f"/proc/{hand}/task/{hand}/children").read_text().split()[0])
    with held_in_its_pause(s) as helper:
        os.kill(essaimd, signal.SIGSTOP)
        os.kill(helper, signal.SIGKILL)
        s.counts_on(1, boots=1)
        os.kill(essaimd, signal.SIGCONT)
    with held_in_its_pause(s) as helper:
        s.c[1].process.terminate()
        wait_for(lambda: not Path(f"/proc/{essaimd}").exists(), "the daemon has stopped")
        os.kill(helper, signal.SIGKILL)
        s.c[1].process.wait(30)
        s.counts_on(1, boots=1)
        s.c[1].start()
    expect("it was interrupted" in s.c.essaim(3, "audit")[-1]["text"], "it is not taken again at a later instant")
    s.h.become(3, "web", {"n1": "running"})
    wait_for(lambda: s.c.essaim(3, "vm", "snapshot", "web", "--dry-run", check=False).returncode == 0,
             "the restarted daemon has examined its storages")
    run(s, "vm", "pause", "web")
    run(s, "vm", "snapshot", "web")
    expect(s.h[1].virsh("domstate", "web").stdout.strip() == "paused", "a user's pause stays")


@case("snapshot: without libvirtd the outcome says that the guest is paused, and its host resumes it later", lasts=25)
def libvirt_dies(clusters: list[Any]) -> None:
    s = add_xfs(site(clusters))
    s.create(XFS, more=TPM)
    with held_in_its_pause(s):
        kill_libvirt(s, 1)
    expect("may still be paused" in str(s.c.essaim(3, "audit")), "the outcome says so")
    s.h[1].start_libvirt()
    s.counts_on(1, boots=1)


@case("snapshot: one on shared storage keeps that declared, and serves without its dead host's firmware", lasts=20)
def dead_host(clusters: list[Any]) -> None:
    s = site(clusters)
    s.lead(3)
    run(s, "vm", "create", "web", "--memory", "64M", "--disk", "1M@vms", "--node", "n1", "--firmware", "uefi")
    stamp(s, "web", "good")
    for words in ("vm start web", "vm stop web", "vm snapshot web good", "vm delete web --confirm web",
                  "volume confirm web"):
        run(s, *words.split())
    refused(s, "storage", "remove", "vms", says="vm remove-snapshot", dry_run=False)
    die(s.h, 1)
    wait_for(lambda: s.c.essaim(3, "node", "declare-dead", "n1", "--confirm", "n1", check=False).returncode == 0,
             "n1 is declared dead", 60, 0.5)
    expect(snapshots(s)["good"]["firmware_lost"] and snapshots(s)["good"]["unchecked"], "the history shows the loss")
    expect("do not return" in run(s, "vm", "revert", "web", "--to", "good", "--confirm", "web"), "so does the outcome")
    expect(s.file(2, disks(s, "web", 2)[0]).read_bytes().startswith(b"good"), "n2 has the snapshot's disk")


@case("template: it cannot start, and ten clones at once share its blocks and survive it", lasts=25)
def template(clusters: list[Any]) -> None:
    s = add_xfs(site(clusters))
    run(s, "vm", "create", "gold", "--memory", "16M", "--disk", "64M@xfs", "--node", "n1")
    with s.file(1, disks(s, "gold")[0]).open("r+") as image:
        image.write("gold".ljust(8 * MIB))
    run(s, "vm", "start", "gold")
    refused(s, "vm", "set", "gold", "--template", "yes", says="essaim vm shutdown gold")
    run(s, "vm", "stop", "gold")
    run(s, "vm", "set", "gold", "--template", "yes")
    refused(s, "vm", "start", "gold", says="it is a template")
    refused(s, "vm", "set", "gold", "--autostart", "yes", says="--template no", dry_run=False)
    expect("it is a template" in s.h[1].virsh("start", "gold", check=False).stderr, "virsh cannot start it either")
    names, free = [f"web{number}" for number in range(10)], free_bytes(s)
    with ThreadPoolExecutor(len(names)) as pool:
        list(pool.map(lambda name: s.c.essaim(3, "--timeout", "3m", "vm", "clone", "gold", name, as_json=False,
                                              timeout=200), names))
    expect(free - free_bytes(s) < 4 * MIB, "they take no space")
    run(s, "vm", "delete", "gold", "--confirm", "gold")
    run(s, "volume", "confirm", "gold")
    expect(all(s.file(1, f"{XFS}/{name}.raw").read_bytes().startswith(b"gold ") for name in names), "each has the data")
    run(s, "vm", "start", "web0")


@case("snapshot: a running container's has its unflushed files, for a revert and for a clone", lasts=25)
def container(clusters: list[Any]) -> None:
    with container_site.site(clusters) as s:
        shutil.copy(Path(daemon.HAND).with_name("essaim-backup"), Path(s.c.folder, "hand"))
        mount_xfs(container_site.LOCAL, s.hosts[1].within())
        s.create("web", s.template("box.tar.gz", container_template.busybox()), disk="32M@local")
        s.start("web")
        s.sh("web", "echo first >/note")
        s.run("vm", "snapshot", "web", "good")
        s.sh("web", "echo second >/note; sync")
        s.run("vm", "clone", "web", "twin", "--snapshot", "good")
        s.run("vm", "stop", "web")
        revert(s, "good")
        for name in ("web", "twin"):
            s.start(name, boots=2)
            expect(s.sh(name, "cat /note; hostname").split() == ["first", name], f"{name} has the snapshot's file")
