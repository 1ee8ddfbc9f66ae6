"""The table of rules, and what they share. A rule changes the model as the manual says that a command does."""
from copy import deepcopy
from dataclasses import dataclass
from typing import Callable

from model import EXPIRING, GENERATED, LASTING, PLAIN, Disk, Guest, Model, State
from script import Command
from stamps import MIB, Contents


@dataclass(frozen=True)
class Event(Command):
    """A command whose references are resolved."""
    inputs: tuple[str, ...] = ()  # the keys that these named
    advised_for: frozenset[str] = frozenset()  # the owners of what the command that printed it has kept

    def key(self, part: str) -> str:
        return f"{self.label}.{part}"

    @property
    def host(self) -> str:
        return self.value("node", self.node)


Rule = Callable[[Model, Event], None]
RULES: dict[str, list[Rule]] = {}  # Where the manual allows several results, a command has several rules.


def rule(*names: str) -> Callable[[Rule], Rule]:
    def register(function: Rule) -> Rule:
        for name in names:
            RULES.setdefault(name, []).append(function)
        return function
    return register


def size_of(text: str) -> int:
    return int(text.removesuffix("M")) * MIB


def input_number(label: str) -> int:
    """The stamp of the file that the command with this label uploads or imports."""
    return 90_000_000 + int(label)


def input_contents(event: Event) -> Contents:
    return Contents(MIB, input_number(event.label), input_number(event.label))


def add_disk(model: Model, key: str, contents: Contents, node: str, storage: str | None,
             volume: str | None = GENERATED, lineage: str = "") -> str:
    model.disks[key] = Disk(contents, model.holder(storage, node), storage, volume if storage else None, lineage or key)
    return key


def set_fates(disk: Disk, *fates: str) -> None:
    """A disk may get another name when it is kept or brought back."""
    disk.fates, disk.path, disk.volume = frozenset(fates), None, None


def keep(model: Model, event: Event, guest: Guest, disks: set[str], perhaps: set[str]) -> None:
    """Keeps the present state of the guest, with `disks`. Those of `perhaps` may also stay as they are."""
    fate = LASTING if event.name == "vm revert" else EXPIRING
    for key in disks | perhaps:
        disk = model.disks[key]
        set_fates(disk, fate, *(disk.fates if key in perhaps or disk.fates != {PLAIN} else []))
    model.states[event.key("state")] = State(event.name, guest.key, {guest.uuid}, disks | perhaps, deepcopy(guest))


def may_be_needed(model: Model, guest: Guest, key: str) -> bool:
    """Another guest's state needs it, or misses a file of that name, whose folder may just not be mounted."""
    name = str(model.disks[key].path).rpartition("/")[2]
    return bool(model.states_needing(key) - {*model.history(guest.key)}) or \
        any(drive.disk not in model.disks and str(drive.path).endswith(f"/{name}")
            for state in model.states.values() if state.guest for drive in state.guest.drives.values())


def own_disks(model: Model, guest: Guest) -> set[str]:
    """The disks that the guest writes to and that no other guest uses."""
    return {drive.disk for drive in guest.drives.values() if drive.private and model.users(drive.disk) == {guest.key}}
