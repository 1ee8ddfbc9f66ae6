"""A host dies while a revert, a restore or a deletion replaces a guest's disks, definition and firmware."""
import contextlib
from pathlib import Path
from typing import Any, Iterator

from backup_site import Vault
from case import case
from cluster import expect, wait_for
from everyday_site import disks, refused, result_of, run, site, xml
from guest_snapshots import revert
from migration_site import FOLDER, Site
from restore_identity import stamp, stamps
from vm_needs import shown, state_files
from vms import die

GATE = """#!/bin/bash
rm "{gates}/fail-$1" 2>/dev/null && exit 1
mv "{gates}/before-$1" "{gates}/waiting" 2>/dev/null && while [ -e "{gates}/waiting" ]; do sleep 0.2; done
mv "{gates}/$1" "{gates}/running" 2>/dev/null || exec "$0.real" "$@"
"$0.real" "$@"
mv "{gates}/running" "{gates}/held"
while [ -d "{gates}" ]; do rm "{gates}/ending" 2>/dev/null && break; sleep 0.2; done
exit 1
"""


def install_gates(s: Site) -> Path:
    gates = Path(s.c.folder, "gates")
    gates.mkdir()
    for name in ("essaim-virt", "essaim-copy", "essaim-virt-backup"):
        helper = Path(s.h[1].hand).with_name(name)
        helper.with_suffix(".real").hardlink_to(helper)
        script = helper.with_suffix(".new")
        script.write_text(GATE.format(gates=gates))
        script.chmod(0o755)
        script.rename(helper)
    s.lead(3)
    return gates


@contextlib.contextmanager
def until_host_dies(s: Site) -> Iterator[None]:
    gates = install_gates(s)
    yield
    die(s.h, 1)
    gates.rmdir()
    wait_for(lambda: s.c.essaim(3, "node", "declare-dead", "n1", "--confirm", "n1", check=False).returncode == 0,
             "n1 is declared dead", 60, 0.5)


def revert_until(s: Site, name: str, word: str, command: str = "vm revert --to good") -> str:
    """Returns the operation's number once the helper has done that word."""
    gates = Path(s.c.folder, "gates")
    (gates / word).touch()
    number = s.c.essaim(2, *command.split(), name, "--confirm", name, "--detach")["operation"]
    wait_for((gates / "held").exists, f"the helper has done '{word}'")
    (gates / "held").unlink()
    return str(number)


def abandon_after(s: Site, name: str, word: str, command: str = "vm revert --to good") -> str:
    gates = Path(s.c.folder, "gates")
    gates.mkdir(exist_ok=True)
    number = revert_until(s, name, word, command)
    s.c.essaim(3, "op", "cancel", number, "--abandon", check=False)
    has_failed(s, name, number)
    (gates / "ending").touch()
    wait_for(lambda: not (gates / "ending").exists(), "the helper ends")
    return number


def create(s: Site, name: str, storage: str, *options: str) -> None:
    run(s, "vm", "create", name, "--memory", "64M", "--disk", f"1M@{storage}", "--node", "n1", *options)
    for verb in ("start", "stop") if options else ():
        run(s, "vm", verb, name)
    stamp(s, name, "older")
    run(s, "vm", "snapshot", name, "good")
    stamp(s, name, "newer")


def create_with_firmware(s: Site, name: str, storage: str = "local") -> list[Path]:
    create(s, name, storage, "--firmware", "uefi", "--tpm")
    return list(state_files(s.h, 1, name, shown(s.h, name)["uuid"]))


def write_all(files: list[Path], text: str) -> None:
    for file in files:
        file.write_text(text)


def all_have(files: list[Path], text: str) -> bool:
    return {file.read_bytes() for file in files} == {text.encode()}


def host_returns(s: Site) -> None:
    s.c[1].start()
    wait_for(lambda: s.c.essaim(3, "volume", "create", "local/back", "1M", "--node", "n1", check=False).returncode == 0,
             "n1 runs operations again", 60, 0.5)


def repair(s: Site, name: str = "web") -> None:
    run(s, "vm", "revert", name, "--repair", "--confirm", name)


def latest_state(s: Site, name: str) -> str:
    return str(s.c.essaim(3, "vm", "history", name)["states"][-1]["id"])


def is_whole(s: Site, name: str, state: str) -> bool:
    return any(row["id"] == state and row["whole"] for row in s.c.essaim(3, "vm", "history", name)["states"])


def has_failed(s: Site, name: str, number: str) -> None:
    code, said = s.outcome(number)
    expect(code != 0 and f"essaim vm revert {name} --repair" in said, f"the outcome has the way back: {said}")


@case("interrupted revert: another host gives a guest its shared disks back, and it does not start before", lasts=30)
def shared_disks(clusters: list[Any]) -> None:
    s = site(clusters)
    words = ("create", "keep", "recover")
    for name in words:
        create(s, name, "vms")
    with until_host_dies(s):
        numbers = {word: revert_until(s, word, word) for word in words}
    expect(s.outcome(numbers.pop("create"))[0] != 0, "this one has failed before it touched its guest")
    for name, number in numbers.items():
        has_failed(s, name, number)
        refused(s, "vm", "start", name, "--on", "n2", says="--repair")
        refused(s, "volume", "confirm", number, says="no old disks", dry_run=False)
        repair(s, name)
    for name in words:
        run(s, "vm", "start", name, "--on", "n2")
    for number in numbers.values():
        wait_for(lambda: s.c.essaim(3, "volume", "confirm", number, "--forget", "--dry-run", check=False).returncode,
                 "the record is dropped once the guest has left")
    host_returns(s)
    for name in words:
        expect(s.file(2, disks(s, name, 2)[0]).read_bytes().startswith(b"newer"), f"'{name}' has its newest data")


@case("interrupted revert: local disks, the definition and the firmware return with their host", lasts=30)
def local_disks(clusters: list[Any]) -> None:
    s = site(clusters)
    files = create_with_firmware(s, "web")
    create(s, "lost", "local")
    run(s, "vm", "set", "web", "--description", "newer")
    write_all(files, "newer")
    with until_host_dies(s):
        number, other = revert_until(s, "web", "define"), revert_until(s, "lost", "keep")
    expect(all_have(files, "newer"), "the firmware, which a replica would follow, is unchanged before the commit")
    has_failed(s, "web", number)
    has_failed(s, "lost", other)
    refused(s, "vm", "revert", "lost", "--repair", "--confirm", "lost", says=f"volume confirm {other} --forget")
    expect(f".kept-{other}-" in run(s, "volume", "confirm", other, "--forget"), "it says where the data may be")
    host_returns(s)
    repair(s, "lost")
    run(s, "vm", "set", "lost", "--tags", "free")
    wait_for(lambda: shown(s.h, "web").get("edited"), "n1 reports the snapshot's definition", 60, 0.5)
    for words in ("vm start web", "vm snapshot web", "vm clone web twin", "vm delete web --confirm web",
                  "vm revert web --to good --confirm web"):
        refused(s, *words.split(), says="--repair", dry_run=False)
    repair(s)
    refused(s, "vm", "revert", "web", "--repair", "--confirm", "web", says="nothing to repair")
    left = [file.name for pattern in ("web*", f".essaim-{number}-*") for file in s.file(1, FOLDER).glob(pattern)]
    expect(len(left) == 2, f"only its disk and the snapshot are left: {left}")
    expect(stamps(s, "web") == ["newer"] and xml(s, "web").findtext("description") == "newer" and
           all_have(files, "newer"), "the guest is as before the revert")
    revert(s, "good")
    expect(stamps(s, "web") == ["older"], "the snapshot is intact")


@case("interrupted revert: a host's older definition is not adopted, and a failure after the commit is told", lasts=30)
def host_keeps_guest(clusters: list[Any]) -> None:
    s = site(clusters)
    create(s, "web", "vms")
    run(s, "vm", "set", "web", "--description", "newer")
    files = create_with_firmware(s, "late")
    write_all(files, "newer")
    with until_host_dies(s):
        number, late = revert_until(s, "web", "define"), revert_until(s, "late", "firmware")
    has_failed(s, "web", number)
    has_failed(s, "late", late)
    repair(s)
    host_returns(s)
    refused(s, "vm", "start", "web", says="--repair")
    repair(s)
    expect(stamps(s, "web") == ["newer"] and xml(s, "web").findtext("description") == "newer", "all is as before")
    repair(s, "late")
    expect(stamps(s, "late") == ["older"], "the committed revert stands")
    revert(s, late, "late")
    expect(stamps(s, "late") == ["newer"] and all_have(files, "newer"), "and has kept the newer state")


@case("interrupted revert: a restore in place is rolled back in the same way", lasts=50)
def restore(clusters: list[Any]) -> None:
    s = Vault(clusters).add().s
    files = create_with_firmware(s, "web")
    create(s, "early", "vms")
    create(s, "lost", "local")
    write_all(files, "saved")
    for name in ("web", "early", "lost"):
        run(s, "backup", "run", name)
        stamp(s, name, "in no backup")
    write_all(files, "in no backup")
    s.file(1, disks(s, "lost")[0]).unlink()
    with until_host_dies(s):
        revert_until(s, "lost", "keep", "backup restore")
        number = revert_until(s, "web", "state", "backup restore")
        early = revert_until(s, "early", "fill", "backup restore")
    expect(all_have(files, "in no backup"), "the firmware is unchanged before the commit")
    has_failed(s, "web", number)
    expect(s.outcome(early)[0] != 0, "this one has failed before it touched its guest")
    run(s, "vm", "start", "early", "--on", "n2")
    host_returns(s)
    refused(s, "vm", "start", "web", says=f"the restore {number} was interrupted")
    expect(s.c.found(3, "VM_INTERRUPTED", limit=120)["command"].endswith(" --repair"), "the doctor has the command")
    repair(s)
    repair(s, "lost")
    s.c.over(3, "VM_INTERRUPTED")
    expect(stamps(s, "web") == ["in no backup"] and all_have(files, "in no backup"), "the guest is as before")
    expect(not list(Path(s.h[1].folder).rglob(f"*.kept-{number}-*")), "no copy of the firmware is left")
    for name in ("web", "lost"):
        run(s, "backup", "restore", name, "--confirm", name, node=2)
        expect(stamps(s, name) == ["newer"] and all_have(files, "saved"), "the restore can be repeated")


@case("interrupted revert: a repair completes a failed last leg, and waits for an abandoned command", lasts=30)
def living_host(clusters: list[Any]) -> None:
    s = site(clusters)
    files = create_with_firmware(s, "web")
    write_all(files, "newer")
    newer = result_of(s, "vm", "revert", "web", "--to", "good", "--confirm", "web")["operation"]
    gates = install_gates(s)
    (gates / "fail-firmware").touch()
    refused(s, "vm", "revert", "web", "--to", str(newer), "--confirm", "web", says="--repair", dry_run=False)
    for words in ("vm start web", f"volume confirm {s.c.essaim(3, 'vm', 'history', 'web')['states'][-1]['id']}"):
        refused(s, *words.split(), says="--repair")
    repair(s)
    expect(stamps(s, "web") == ["newer"] and all_have(files, "newer"), "disks and firmware belong together")

    (gates / "before-keep").touch()
    number = s.c.essaim(2, "vm", "revert", "web", "--to", "good", "--confirm", "web", "--detach")["operation"]
    wait_for((gates / "waiting").exists, "the helper hangs")
    s.c.essaim(3, "op", "cancel", number, "--abandon", check=False)
    has_failed(s, "web", number)
    number = s.c.essaim(2, "vm", "revert", "web", "--repair", "--confirm", "web", "--detach")["operation"]
    wait_for(lambda: "abandoned operation" in str(s.c.essaim(3, "op", "show", number)), "the repair waits", 60, 0.2)
    (gates / "waiting").unlink()
    run(s, "op", "wait", number)
    expect(stamps(s, "web") == ["newer"] and all_have(files, "newer"), "it has undone the late command too")


@case("interrupted revert: the older state stays usable, also on another host and for a deleted guest", lasts=40)
def older_state(clusters: list[Any]) -> None:
    s = site(clusters)
    for name in ("moved", "away"):
        create(s, name, "local")
    files = create_with_firmware(s, "gone")
    write_all(files, "its own")
    states = {}
    for words in ("migrate moved --storage vms", "migrate away --to n2 --leave-snapshots",
                  "delete gone --confirm gone"):
        name = words.split()[1]
        run(s, "vm", *words.split())
        states[name] = latest_state(s, name)
    with until_host_dies(s):
        numbers = {name: revert_until(s, name, "define", f"vm revert --to {state}") for name, state in states.items()}
    for name, number in numbers.items():
        has_failed(s, name, number)
        expect(not is_whole(s, name, states[name]) or name == "gone", f"the kept disk of '{name}' may be renamed")
    for name in ("away", "moved"):
        repair(s, name)
        run(s, "vm", "start", name, "--on", "n2")
    host_returns(s)
    refused(s, "vm", "adopt", "gone", "--node", "n1", says="--repair", dry_run=False)
    for name, state in states.items():
        refused(s, "volume", "confirm", state, says="--repair")
        refused(s, "vm", "revert", name, "--to", state, "--confirm", name, says="--repair")
        expect("--repair" in s.c.essaim(3, "vm", "history", name)["interrupted"], "the history has the command")
        repair(s, name)
        expect(is_whole(s, name, state), f"the state of '{name}' is whole again")
        if name != "gone":
            run(s, "vm", "stop", name)
        revert(s, state, name)
        expect(stamps(s, name) == ["newer"], f"'{name}' is back")
    expect(all_have(files, "its own"), "so is the deleted guest's firmware")


@case("interrupted revert: a deleted guest keeps its firmware and its paths, before and after the commit", lasts=40)
def deleted_guest(clusters: list[Any]) -> None:
    s = site(clusters)
    files = [*create_with_firmware(s, "early"), *create_with_firmware(s, "late")]
    write_all(files, "its own")
    for name in ("early", "late"):
        run(s, "vm", "delete", name, "--confirm", name)
    before = sorted(s.file(1, FOLDER).glob("early*"))
    with until_host_dies(s):
        numbers = {"early": revert_until(s, "early", "define"),
                   "late": revert_until(s, "late", "delete", f"vm revert --to {latest_state(s, 'late')}")}
    for name, number in numbers.items():
        has_failed(s, name, number)
    host_returns(s)
    expect("--repair" in shown(s.h, "late")["interrupted"], "the committed revert has brought a blocked guest back")
    repair(s, "late")
    wait_for(lambda: "early" in s.c.found(3, "VM_INTERRUPTED", limit=120)["command"], "the doctor names it", 120, 1)
    repair(s, "early")
    expect(sorted(s.file(1, FOLDER).glob("early*")) == before, "the copy of the snapshot is deleted")
    revert(s, latest_state(s, "early"), "early")
    expect(all_have(files, "its own"), "both have their firmware")


@case("interrupted revert: one that leaves a dead host blocks only the history, and a lost disk is shown", lasts=40)
def away_from_dead_host(clusters: list[Any]) -> None:
    s = site(clusters)
    names = ("web", "forgotten")
    for name in names:
        run(s, "vm", "create", name, "--memory", "64M", "--disk", "1M@local", "--node", "n2")
        run(s, "vm", "migrate", name, "--to", "n1")
        stamp(s, name, "newer")
    with until_host_dies(s):
        states = {name: latest_state(s, name) for name in names}
    for name, state in states.items():
        number = abandon_after(s, name, "define", f"vm revert --to {state}")
    expect("forgotten.raw.kept-" in run(s, "volume", "confirm", number, "--forget"), "it says where the disk may be")
    expect(not is_whole(s, "forgotten", states["forgotten"]), "the host does not find the kept disk")
    host_returns(s)
    refused(s, "vm", "delete", "web", "--confirm", "web", says="--repair")
    run(s, "vm", "start", "web")
    repair(s)
    expect(is_whole(s, "web", states["web"]) and stamps(s, "web") == ["newer"], "both states are as before")


@case("interrupted revert: a guest whose deletion was interrupted does not start without its firmware", lasts=25)
def deletion(clusters: list[Any]) -> None:
    s = site(clusters)
    files = create_with_firmware(s, "web")
    write_all(files, "its own")
    create(s, "free", "vms")
    with until_host_dies(s):
        numbers = [revert_until(s, name, "keep", "vm delete") for name in ("web", "free")]
    expect(all(s.outcome(number)[0] != 0 for number in numbers), "the deletions have failed")
    run(s, "vm", "start", "free", "--on", "n2")
    host_returns(s)
    refused(s, "vm", "start", "web", says="the deletion")
    repair(s)
    expect(stamps(s, "web") == ["newer"] and all_have(files, "its own"), "the guest is as before")
    run(s, "vm", "delete", "web", "--confirm", "web")


@case("interrupted revert: a restore away from a dead host replaces no firmware before its commit", lasts=40)
def restore_elsewhere(clusters: list[Any]) -> None:
    s = Vault(clusters).add().s
    write_all(create_with_firmware(s, "web"), "saved")
    files = list(state_files(s.h, 2, "web", shown(s.h, "web")["uuid"]))
    with until_host_dies(s):
        run(s, "backup", "run", "web")
    abandon_after(s, "web", "state", "backup restore --node n2")
    expect(not any(file.exists() for file in files), "the firmware is only staged")
    repair(s)
    expect(not list(s.file(2, FOLDER).glob("web*")), "the new disk is deleted")
    run(s, "backup", "restore", "web", "--node", "n2", "--confirm", "web", node=2)
    expect(all_have(files, "saved"), "the restore can be repeated")
