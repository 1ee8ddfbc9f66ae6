"""Invariant 3 for kept states: a command leads back to each, and its dry run succeeds."""
from typing import Iterable, Iterator

from client import Client
from model import Fault, Model
from promises import can_return


def state_faults(client: Client, model: Model, keys: Iterable[str]) -> Iterator[Fault]:
    for key in keys:
        state = model.states[key]
        guest = model.guests.get(state.owner, state.guest)
        if not guest or not can_return(model, key):
            continue
        if state.id:
            plan = client.essaim(guest.node, "vm", "revert", guest.name, "--to", state.id, "--confirm", guest.name,
                                 "--dry-run")
            if not plan.done:
                yield Fault(3, f"a kept state cannot be brought back ({plan.gist()})", f"{key}: {plan.text}",
                            key, state.owner)
        else:
            yield Fault(3, "no revert leads to a kept state", f"{key}, of {state.cause}", key, state.owner)
