"""What should be there. Between two steps the model is exact; a rule leaves open what the manual leaves open.

Each key begins with the label of the command that made the thing, so it is the same in every replay. None stands for
any value.
"""
from dataclasses import dataclass, field
from typing import Iterator, NamedTuple

from stamps import Contents

PLAIN, EXPIRING, LASTING, GONE = "not kept", "kept until it expires", "kept without expiry", "gone"
GENERATED = "a volume with a generated name"
FIRST, SECOND, NOBODY = "the first cluster", "the second cluster", "nobody"  # the owners of backups


class Fault(Exception):
    """`kind` has no names in it, so that a shorter script shows the same kind. `subjects` are keys of the model."""

    def __init__(self, invariant: int, kind: str, detail: str, *subjects: str) -> None:
        super().__init__(f"invariant {invariant}: {kind}: {detail}")
        self.invariant, self.kind, self.subjects = invariant, kind, set(subjects)


@dataclass
class Disk:
    contents: Contents
    node: str  # Empty if all hosts see it.
    storage: str | None
    volume: str | None  # STORAGE/NAME, GENERATED, or empty if it is no volume
    lineage: str  # A disk passes it on to its successors in migrations and restores.
    fates: frozenset[str] = frozenset([PLAIN])
    identity: str = ""
    path: str | None = None
    format: str | None = None
    base: str = ""
    may_count_as_new: bool = False  # for a restore: it was detached once, or has moved while it was no volume
    own_path: str = ""  # from before it was kept
    pinned: bool = False  # A definition was given its kept name by hand.

    def is_replicated(self) -> bool:
        """A migration leaves such a source as it is."""
        return str(self.path).startswith("/dev/essaim/")


class Drive(NamedTuple):
    disk: str  # Empty if its file is missing.
    path: str | None = None
    private: bool = True


@dataclass
class Guest:
    key: str
    name: str
    node: str
    drives: dict[str, Drive]
    uuid: str = ""
    managed: bool = True
    power: str = "off"
    description: str | None = ""
    firmware: dict[str, int] = field(default_factory=dict)
    tags: str = ""
    home: str = ""
    bridges: tuple[str, ...] = ()
    devices: frozenset[str] = frozenset()  # the IDs of its PCI and USB devices
    template: bool = False

    def disks(self) -> set[str]:
        return {drive.disk for drive in self.drives.values()}


@dataclass
class State:
    """What a snapshot, migration, restore, revert or deletion has kept."""
    cause: str
    owner: str  # the key of a guest, or the lineage of a volume
    titles: set[str]  # the names by which `volume confirm` finds it
    disks: set[str]
    guest: Guest | None = None  # None if it is of a volume, or is not whole
    operation: int = 0
    id: str = ""
    may_go: bool = False
    undoable: bool = False  # A revert with --to has kept it.
    successors: set[str] = field(default_factory=set)  # the disks that the guest got instead
    snapshot: str = ""  # its name
    of_deletion: bool = False  # It keeps the name under which its guest was deleted then.


@dataclass
class Backup:
    guest: Guest
    disks: dict[str, Disk]  # by target
    excluded: dict[str, str]  # the lineage for each target
    label: str
    id: str = ""
    job: str = ""
    owner: str = FIRST
    may_go: bool = False

    def contents(self) -> dict[str, object]:
        return {**{target: disk.contents for target, disk in self.disks.items()},
                **{kind: stamp for kind, stamp in self.guest.firmware.items() if stamp}}


@dataclass
class Model:
    hosts: list[str]
    storages: dict[str, bool]
    disks: dict[str, Disk] = field(default_factory=dict)
    guests: dict[str, Guest] = field(default_factory=dict)
    states: dict[str, State] = field(default_factory=dict)  # the oldest first
    backups: dict[str, Backup] = field(default_factory=dict)  # the oldest first
    lost_volumes: set[tuple[str, str]] = field(default_factory=set)
    unknown_backups: set[str] = field(default_factory=set)  # left by a fault
    evacuated: set[str] = field(default_factory=set)
    networks: dict[str, str] = field(default_factory=dict)  # the bridge for each name
    drill: Backup | None = None  # the second cluster's only guest, as a backup of it would be now
    owner_ids: dict[str, str] = field(default_factory=dict)  # as `backup list` shows each owner

    def holder(self, storage: str | None, node: str) -> str:
        return "" if self.storages.get(storage or "") else node

    def find_guest(self, name: str) -> Guest | None:
        return next((guest for guest in self.guests.values()
                     if guest.managed and name in (guest.name, guest.uuid)), None)

    def guest(self, name: str) -> Guest:
        if guest := self.find_guest(name):
            return guest
        raise Fault(1, "a command succeeded for a guest that does not exist", name)

    def volume(self, name: str, node: str) -> str:
        found = [key for key, disk in self.disks.items()
                 if disk.volume == name and disk.fates != {GONE} and (not node or disk.node in ("", node))]
        if len(found) != 1:
            raise Fault(1, "a command succeeded for a missing or ambiguous volume", name, *found)
        return found[0]

    def chain(self, key: str) -> Iterator[str]:
        while key in self.disks:
            yield key
            key = self.disks[key].base

    def visible(self, key: str) -> Contents:
        """The contents as a guest sees them."""
        if key not in self.disks:
            raise Fault(1, "a command copied a disk that is missing", key)
        origins = (self.disks[layer].contents.origin for layer in self.chain(key))
        return self.disks[key].contents._replace(origin=next(filter(None, origins), 0))

    def needs(self, guest: Guest) -> set[str]:
        return {layer for key in guest.disks() for layer in self.chain(key)}

    def users(self, key: str) -> set[str]:
        return {guest.key for guest in self.guests.values() if key in self.needs(guest)}

    def states_needing(self, key: str) -> set[str]:
        return {name for name, state in self.states.items() if state.guest and key in self.needs(state.guest)}

    def history(self, owner: str) -> list[str]:
        return [key for key, state in self.states.items() if state.owner == owner]

    def has_snapshots(self, guest: Guest) -> bool:
        return any(self.states[key].snapshot for key in self.history(guest.key))

    def name_is_free(self, name: str) -> bool:
        return all(guest.name != name for guest in self.guests.values())

    def differences(self, other: "Model") -> set[str]:
        mine, theirs = ({**model.disks, **model.guests, **model.states, **model.backups} for model in (self, other))
        changed = {key for key in mine.keys() | theirs.keys() if mine.get(key) != theirs.get(key)}
        return changed | ({SECOND} if self.drill != other.drill else set())
