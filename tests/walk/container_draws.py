"""Draws the commands of a walk over containers."""
import random
from typing import Callable, Iterator

from container_model import FOLDERS, MUSIC, PHOTOS, SHARED, Containers, target_of
from script import Command, Step

GUESTS_MAX = 3
ATTACHMENTS = (f"--mount {SHARED}:/files", f"--mount {SHARED}:/more:ro", f"--mount {PHOTOS}:/photos:ro",
               f"--mount {MUSIC}:/files", "--device /dev/full")
Choices = Iterator[tuple[float, str]]


def for_guest(r: random.Random, model: Containers, name: str, new: str) -> Choices:
    guest = model.guests[name]
    yield 6 / (1 + len(guest.attached)), f"vm attach {name} {r.choice(ATTACHMENTS)}"
    yield from ((1, f"vm detach {name} {target_of(value)}") for value in guest.attached)
    yield 3, f"vm {'start' if guest.live is None else 'stop'} {name}"
    yield 2, f"vm migrate {name} --to {min(FOLDERS.keys() - {guest.node})} {r.choice(['', '--storage vms=local'])}"
    yield 1.5, f"backup run {name} --stop"
    yield len(model.guests) / 2, f"vm delete {name} --confirm {name}"
    if new:
        yield 2, f"vm clone {name} {new} {r.choice(['', '--host-devices'])}"


def choices(r: random.Random, model: Containers, label: str) -> Choices:
    host, new = r.choice(list(FOLDERS)), f"ct{label}" * (len(model.guests) < GUESTS_MAX)
    if model.guests:
        yield from for_guest(r, model, r.choice(list(model.guests)), new)
        yield 1.5 * (not model.covered), f"outside cover {host} {r.choice(FOLDERS[host])}"
    else:
        more = "--sparse --description note --tags lab" * (int(label) % 2)
        yield 5, f"ct create {new} --template vms/tiny.tar.gz --disk 32M@vms --memory 64M --node {host} {more}"
    yield from ((1.5, f"outside uncover {node} {folder}") for node, folder in sorted(model.covered))
    if model.backups:
        name = r.choice(list(model.backups))
        restore = f"backup restore {name} {r.choice(['', '--host-devices'])}"
        yield 2, f"{restore} --confirm {name}" if name in model.guests else f"{restore} --node {host}"
        yield bool(new), f"{restore} --as {new} --node {host}"
    if model.states:
        key, (name, _) = r.choice(list(model.states.items()))
        yield 2, f"vm revert {name} --to {{state:{key}}} --confirm {name}"
        yield 1, f"volume confirm {{state:{key}}}"


def container_steps(model: Callable[[], Containers], seed: int, commands: int) -> Iterator[Step]:
    r = random.Random(seed)
    for label in map(str, range(1, commands + 1)):
        weights, lines = zip(*choices(r, model(), label))
        words = r.choices(lines, weights)[0].split()
        yield Command(label, r.choice(list(FOLDERS)), r.choice(["cli", "job", "http"]), tuple(words)),
