"""Replaces the references of a script by the names, paths and IDs of this run."""
import hashlib
import re

import outside
import stamps
from access import Site
from client import Outcome
from model import Model
from rules import RULES, Event, input_number
from script import REFERENCE, Command

ASKS_FOR_NAME = ("vm delete", "vm revert", "backup remove", "backup restore")


class Unresolved(Exception):
    """The thing does not exist in this run."""


def usable_advice(outcome: Outcome) -> list[tuple[str, ...]]:
    """The suggestions that change something and have no placeholder."""
    return [words for words in outcome.advice() if " ".join(words[:2]) in RULES and len(words) > 2
            and not any(re.search(r"[A-Z]{2}|\.\.\.", word) for word in words)]


class Resolver:
    def __init__(self, site: Site) -> None:
        self.site = site
        self.advice: dict[str, tuple[tuple[str, ...], frozenset[str]]] = {}

    def note_advice(self, model: Model, event: Event, outcome: Outcome) -> None:
        owners = frozenset(state.owner for key, state in model.states.items() if key.startswith(event.key("")))
        for number, words in enumerate(usable_advice(outcome), 1):
            if " ".join(words[:2]) in ASKS_FOR_NAME and {"--confirm", "--as"}.isdisjoint(words):
                words += ("--confirm", words[2])
            self.advice[event.key(str(number))] = words, owners

    def look_up(self, model: Model, command: Command, kind: str, key: str) -> str | None:
        match kind:
            case "advice":
                return " ".join(self.advice[key][0])
            case "volume":
                return model.disks[key].volume
            case "path":
                return model.disks[key].path
            case "mount" | "link":
                return self.site.second_path(str(model.disks[key].path), kind)
            case "xml":
                disk, name = key.split(":")
                xml = outside.definition(self.site, command.value("node"), name, str(model.disks[disk].path))
                return outside.input_file(self.site, f"{command.label}.xml", xml)
            case "backup":
                return model.backups[key].id
            case "owner":
                return model.owner_ids[model.backups[key].owner]
            case "operation":
                return str(model.states[key].operation)
            case "state":
                return model.states[key].id
        raise ValueError(f"unknown reference {kind} in: {command}")

    def word(self, model: Model, command: Command, word: str) -> str:
        if word in ("{file}", "{url}", "{sha256}"):
            data = stamps.image(input_number(command.label))
            if word == "{file}":
                return outside.input_file(self.site, f"{command.label}.raw", data)
            return self.site.url(command.node, data) if word == "{url}" else hashlib.sha256(data).hexdigest()
        found = REFERENCE.fullmatch(word)
        try:
            value = self.look_up(model, command, found[1], found[2]) if found else word
        except KeyError:
            value = None
        if not value:
            raise Unresolved(word)
        return value

    def resolve(self, model: Model, command: Command) -> Event:
        words = " ".join(self.word(model, command, word) for word in command.words).split()
        keys = tuple(key for _, key in REFERENCE.findall(" ".join(command.words)))
        owners = self.advice[keys[0]][1] if command.name.startswith("{advice:") else frozenset()
        return Event(command.label, command.node, command.way, tuple(words), keys, owners)
