"""Looks for an order of a step's commands, and a rule for each, that explain what the survey shows."""
from copy import deepcopy
from dataclasses import replace
from itertools import permutations, product
from typing import Iterator

import rules_backups  # noqa: F401 (These modules fill RULES.)
import rules_drill  # noqa: F401
import rules_guests  # noqa: F401
import rules_networks  # noqa: F401
import rules_states  # noqa: F401
import rules_volumes  # noqa: F401
from binding import bind
from client import Outcome
from comparison import faults
from model import Fault, Model
from rules import RULES, Event, Rule, rule
from survey import Survey

FOR_SEVERAL = ("vm migrate", "vm stop", "vm shutdown", "backup run")


@rule("backup check", "walk states")
def nothing(model: Model, event: Event) -> None:
    pass


def children(model: Model, event: Event) -> list[Event]:
    """A workflow for several guests counts as one command for each."""
    if event.name not in FOR_SEVERAL or len(event.arguments) == 1:
        return [event]
    names = event.arguments or [guest.name for guest in model.guests.values() if guest.tags == event.value("tag")]
    options = event.words[2 + len(event.arguments):]
    return [replace(event, label=event.key(name), words=(*event.words[:2], name, *options)) for name in names]


def choices(model: Model, event: Event, outcome: Outcome) -> Iterator[list[tuple[Rule, Event]]]:
    parts = children(model, event)
    uncertain = len(parts) > 1 or outcome.result in ("failed", "unknown")
    possible = RULES[event.name] if outcome.done else [*RULES[event.name] * uncertain, nothing]
    for part in parts:
        yield [(function, part) for function in possible]


def explain(model: Model, given: list[tuple[Event, Outcome]], seen: Survey,
            before: Survey) -> tuple[Model, list[Fault]]:
    """Returns the model that fits best, and how the survey differs from it. `given` has the likely order."""
    attempts: list[tuple[Model, list[Fault]]] = []
    impossible = []
    for order in permutations(given):
        for sequence in product(*(choice for pair in order for choice in choices(model, *pair))):
            expected = deepcopy(model)
            try:
                for function, event in sequence:
                    function(expected, event)
            except Fault as fault:
                impossible.append(fault)
                continue
            bind(expected, seen, before)
            attempts.append((expected, list(faults(expected, seen, before))))
            if not attempts[-1][1]:
                return attempts[-1]
    return min(attempts, key=lambda attempt: len(attempt[1]), default=(deepcopy(model), impossible[:1]))
