"""The rules of docs/host-devices.md for containers. A rule changes the model, and says what the command may do."""
from copy import deepcopy
from dataclasses import dataclass, field
from typing import Callable

from script import Command

SHARED, PHOTOS, MUSIC = "{shared}/files", "/var/cache/lxc/photos", "/var/cache/lxc/music"
FOLDERS = {"n1": (SHARED, PHOTOS, MUSIC), "n2": (SHARED, PHOTOS)}
COVER = "cover"  # the mark of a file system that was mounted over a folder
Verdict = bool | None  # It must succeed, it must be refused, or the manual allows both.


def source_of(value: str) -> str:
    return value.split(":")[0]


def target_of(value: str) -> str:
    return value.removesuffix(":ro").split(":")[-1]


@dataclass
class Container:
    node: str
    attached: dict[str, str] = field(default_factory=dict)  # for each value, the mark that its folder had
    live: dict[str, str] | None = None  # what it was started with; None if it is off
    storage: str = "vms"


@dataclass
class Containers:
    guests: dict[str, Container] = field(default_factory=dict)
    backups: dict[str, Container] = field(default_factory=dict)  # the newest of each name
    states: dict[str, tuple[str, Container]] = field(default_factory=dict)  # by the label of the command
    covered: set[tuple[str, str]] = field(default_factory=set)

    def mark(self, node: str, value: str) -> str:
        """The contents of the file `mark` in the folder. Empty if the host lacks the folder."""
        source = source_of(value)
        if (node, source) in self.covered:
            return COVER
        return source if source in (SHARED, value) else f"{node}:{source}" * (source in FOLDERS[node])

    def admit(self, guest: Container, value: str) -> bool:
        guest.attached[value] = mark = self.mark(guest.node, value)
        return bool(mark) and (source_of(value), mark) != (SHARED, COVER)

    def boot(self, guest: Container) -> bool:
        guest.live = dict(guest.attached)
        return all(self.mark(guest.node, value) == mark for value, mark in guest.attached.items())

    def carry(self, command: Command, source: Container, copy: Container, granted: dict[str, str]) -> bool:
        copy.attached = {value: granted[value] for value in source.attached if value in granted}
        return not command.has("host-devices") or \
            all(self.admit(copy, value) for value in source.attached if value not in granted)


def create(model: Containers, command: Command, name: str) -> Verdict:
    model.guests[name] = Container(command.value("node"))
    return True


def attach(model: Containers, command: Command, name: str) -> Verdict:
    guest, value = model.guests[name], command.value("mount") or command.value("device")
    return target_of(value) not in map(target_of, guest.attached) and model.admit(guest, value)


def detach(model: Containers, command: Command, name: str) -> Verdict:
    attached = model.guests[name].attached
    return any(attached.pop(value) for value in list(attached) if target_of(value) == command.arguments[1])


def stop(model: Containers, command: Command, name: str) -> Verdict:
    model.guests[name].live = None
    return True


def migrate(model: Containers, command: Command, name: str) -> Verdict:
    guest = model.guests[name]
    origin, _, destination = command.value("storage", f"{guest.storage}={guest.storage}").partition("=")
    if set(map(source_of, guest.attached)) - {SHARED} or origin != guest.storage:
        return False
    plain = guest.live in (None, guest.attached) and model.boot(deepcopy(guest))
    guest.node, guest.storage = command.value("to"), destination
    if guest.live is not None and not model.boot(guest):
        return False
    return (plain and model.boot(deepcopy(guest))) or None


def clone(model: Containers, command: Command, name: str) -> Verdict:
    source = model.guests[name]
    model.guests[command.arguments[1]] = copy = Container(source.node, storage=source.storage)
    return source.live is None and model.carry(command, source, copy, {})


def back_up(model: Containers, command: Command, name: str) -> Verdict:
    guest = model.guests[name]
    model.backups[name] = deepcopy(guest)
    return guest.live is None or model.boot(guest)


def restore(model: Containers, command: Command, name: str) -> Verdict:
    saved, new_name = model.backups[name], command.value("as", name)
    present = model.guests.get(new_name, Container(command.value("node"), storage=saved.storage))
    granted = saved.attached if (new_name, present.node) == (name, saved.node) else {}
    model.guests[new_name] = copy = Container(present.node, storage=present.storage)
    return present.live is None and model.carry(command, saved, copy, granted | present.attached)


def revert(model: Containers, command: Command, name: str) -> Verdict:
    present = model.guests.get(name)
    _, old = model.states[command.refers_to().pop()]
    model.guests[name] = Container(old.node, dict(old.attached), storage=old.storage)
    return not present or present.live is None


RULES: dict[str, Callable[[Containers, Command, str], Verdict]] = {
    "ct create": create, "vm attach": attach, "vm detach": detach, "vm stop": stop, "vm migrate": migrate,
    "vm clone": clone, "backup run": back_up, "backup restore": restore, "vm revert": revert,
    "vm start": lambda model, _, name: model.boot(model.guests[name]),
    "vm delete": lambda model, _, name: model.guests.pop(name).live is None,
    "volume confirm": lambda *_: None,
}
