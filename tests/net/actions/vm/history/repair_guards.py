"""What happens between an interruption and its repair must not cost data."""
import re
from typing import Any

from backup_site import Vault
from case import case
from cluster import expect
from everyday_site import refused, run, site
from guest_snapshots import revert
from interrupted_revert import (abandon_after, all_have, create, create_with_firmware, has_failed, host_returns,
                                install_gates, is_whole, latest_state, repair, revert_until, until_host_dies, write_all)
from migration_site import FOLDER, Site
from restore_identity import stamp, stamps
from vm_needs import define, disk


def repair_is_refused(s: Site, name: str, says: str) -> None:
    refused(s, "vm", "revert", name, "--repair", "--confirm", name, says=says, dry_run=False)


@case("interrupted revert: the record of a dead host outlasts later operations on its guest", lasts=40)
def later_operations(clusters: list[Any]) -> None:
    s = site(clusters)
    files = [*create_with_firmware(s, "twice", "vms"), *create_with_firmware(s, "back", "vms")]
    write_all(files, "its own")
    with until_host_dies(s):
        numbers = {name: revert_until(s, name, "keep", "vm delete") for name in ("twice", "back")}
    for name, number in numbers.items():
        has_failed(s, name, number)
    revert(s, "good", "back")
    s.c.found(3, "VM_INTERRUPTED", limit=120)
    abandon_after(s, "twice", "recover")
    host_returns(s)
    repair(s, "twice")
    refused(s, "vm", "delete", "twice", "--confirm", "twice", says="--repair")
    repair(s, "twice")
    refused(s, "vm", "start", "back", "--on", "n1", says="--repair")
    repair(s, "back")
    expect(all_have(files, "its own"), "both have their firmware on n1")


@case("interrupted revert: a repair spares disks in use, and fails without the newer disk", lasts=45)
def changes_meanwhile(clusters: list[Any]) -> None:
    s = Vault(clusters).add().s
    for name in ("web", "missing", "away", "manual"):
        create(s, name, "local")
    run(s, "backup", "run", "web")
    run(s, "vm", "migrate", "away", "--to", "n2", "--leave-snapshots")
    gates, folder = install_gates(s), s.file(1, FOLDER)

    number = abandon_after(s, "web", "keep", "backup restore")
    refused(s, "vm", "revert", "web", "--repair", "--confirm", "wbe", says="--repair --confirm web", dry_run=False)
    define(s.h, "rescue", disk(f"{FOLDER}/web-restored.raw"))
    define(s.h, "other", disk(f"{FOLDER}/{next(folder.glob(f'web*.kept-{number}-*')).name}"))
    repair_is_refused(s, "web", "'other' uses it")
    run(s, "vm", "undefine", "other")
    repair(s)
    expect((folder / "web-restored.raw").exists(), "the copy that another guest uses stays")

    newer = next(folder.glob(f"missing*.kept-{abandon_after(s, 'missing', 'define')}-*"))
    aside = newer.rename(folder / "aside")
    repair_is_refused(s, "missing", "may have older data")
    aside.rename(newer)
    repair(s, "missing")
    expect(stamps(s, "missing") == ["newer"], "the guest has its newer disk")

    abandon_after(s, "away", "keep", f"vm revert --to {latest_state(s, 'away')}")
    (gates / "fail-unrecover").touch()
    repair_is_refused(s, "away", "--forget")
    run(s, "vm", "migrate", "away", "--to", "n1")
    repair(s, "away")
    expect(stamps(s, "away") == ["newer"], "the guest keeps the path that the older disk never took")

    revert(s, "good", "manual")
    stamp(s, "manual", "newest")
    state = latest_state(s, "manual")
    advice = run(s, "volume", "confirm", abandon_after(s, "manual", "define", f"vm revert --to {state}"), "--forget")
    for old, new in re.findall(r"(/\S+)\s+to\s+(/[^\s;]+)", advice):
        s.file(1, old).rename(s.file(1, new))
    refused(s, "vm", "start", "manual", says="--repair")
    repair(s, "manual")
    expect(stamps(s, "manual") == ["newest"] and is_whole(s, "manual", state), f"the advice loses nothing: {advice}")


@case("history: a storage that cannot be checked hides no loss on another", lasts=15)
def partly_checked(clusters: list[Any]) -> None:
    s = site(clusters)
    run(s, "vm", "create", "web", "--memory", "64M", "--disk", "1M@local", "--node", "n1")
    run(s, "vm", "migrate", "web", "--storage", "vms")
    run(s, "vm", "snapshot", "web", "good")
    s.file(1, s.c.essaim(3, "vm", "history", "web")["states"][1]["disks"][0]["path"]).unlink()
    s.run(1, "mount", "-t", "tmpfs", "tmpfs", FOLDER)
    states = s.c.essaim(3, "vm", "history", "web")["states"]
    expect([(state["whole"], "unchecked" in state) for state in states] == [(True, True), (False, False)], str(states))
