"""Draws the steps of a walk, each from the model that the previous one has left."""
import contextlib
from dataclasses import replace
from typing import Iterator

from draws import DRAWS, can_boot, is_on, revert_to
from picker import Picker, Unsuitable, require
from promises import can_return
from script import Command, Step
from walker import Walker

PHASE_STEPS = 25  # Each phase favors a few commands, which makes their sequences likely.
DELAYS_MS = (0, 10, 30, 60, 100, 200, 400, 800)
ALONE = ("outside", "walk", "drill", "node", "vm start", "vm pause", "volume download", "backup run --tag", "{advice",
         "network remove")  # A guest that is created meanwhile keeps its VLAN, without the name.


class Generator:
    def __init__(self, walker: Walker, seed: int) -> None:
        self.walker, self.picker = walker, Picker(walker.site, walker.model, seed)
        self.count = 0
        self.weights: list[float] = []
        self.followed: set[str] = set()

    def command(self, words: str, way: str = "cli") -> Command:
        self.count += 1
        return Command(str(self.count), self.picker.node, way, tuple(words.split()))

    def advice(self) -> str:
        """Mostly the newest advice, and sometimes one whose names may have changed their meaning."""
        p, advice = self.picker, self.walker.resolver.advice
        keys = [key for key in list(advice)[-8:] if key not in self.followed]
        key = p.prefer(keys, lambda key: key == keys[-1], 0.7)
        self.followed.add(key)
        _, verb, name, *options = advice[key][0]
        require("--ha" not in options)  # The model has no guests that start by themselves.
        if guest := p.model.find_guest(name):
            require(verb != "start" or (can_boot(guest) and not any(map(is_on, p.model.guests.values()))))
            require(not is_on(guest) or {"--pci", "--usb"}.isdisjoint(options))
            require(verb != "detach" or (len(guest.drives) > 1 and not is_on(guest)))
        return f"{{advice:{key}}}"

    def draw(self, in_pair: bool) -> Command:
        p = self.picker
        p.model, p.label = self.walker.model, str(self.count + 1)
        while True:
            p.node, (name,) = p.host(), p.random.choices(list(DRAWS), self.weights)
            with contextlib.suppress(Unsuitable):
                words = self.advice() if p.chance(0.05) else f"{name} {DRAWS[name].words(p)}"
                require(not (in_pair and (words.startswith(ALONE) or "--keep" in words)))  # A restore would pin.
                return self.command(words, p.one(["cli", "cli", "job", "http"]))

    def step(self) -> Step:
        p = self.picker
        if p.chance(0.06):
            return self.draw(True), self.draw(True)
        command, delay = self.draw(False), p.one(DELAYS_MS)
        if command.words[0] in ("outside", "walk"):
            return replace(command, way="cli"),
        if command.words[0] != "drill" and p.chance(0.08):
            way = p.one([f"cancel:{delay}", *(f"kill:{delay}:{node}" for node in p.site.nodes)])
            return replace(command, way=way),
        return command,

    def bring_back(self) -> Iterator[str]:
        """Really returns to each kept state, and restores each backup."""
        walker = self.walker
        yield from (f"vm stop {guest.name}" for guest in walker.model.guests.values() if is_on(guest))
        yield from (f"node restore {node}" for node in sorted(walker.model.evacuated))
        yield "walk states"
        for key, state in walker.model.states.items():
            if key in walker.model.states and can_return(walker.model, key):
                if state.id or state.owner in walker.model.guests:
                    yield f"vm revert {revert_to(walker.model, key)}"
        for key, backup in walker.model.backups.items():
            name = walker.model.guests.get(backup.guest.key, backup.guest).name
            yield (f"backup restore {name} --id {{backup:{key}}} --as copy{self.count + 1} "
                   f"--node {backup.guest.node} --storage {self.picker.storage()}")
        yield "backup check vault"

    def steps(self, commands: int) -> Iterator[Step]:
        while self.count < commands:
            self.weights = [draw.weight * self.picker.one([1, 1, 5]) for draw in DRAWS.values()]
            yield from (self.step() for _ in range(PHASE_STEPS) if self.count < commands)
        yield from ((self.command(words),) for words in self.bring_back())
