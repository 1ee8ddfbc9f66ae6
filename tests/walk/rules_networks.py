"""The rules of docs/networks.md."""
from model import Fault, Model
from rules import Event, rule


@rule("network add")
def add(model: Model, event: Event) -> None:
    name, bridge = event.arguments[0], bridge_of(event)
    if name in model.networks or bridge in model.networks.values():
        raise Fault(1, "a network was declared twice", name)
    model.networks[name] = bridge


@rule("network remove")
def remove(model: Model, event: Event) -> None:
    if not can_remove(model, event.arguments[0]):
        raise Fault(2, "a network was removed that is missing or needed", event.arguments[0])
    del model.networks[event.arguments[0]]


def bridge_of(event: Event) -> str:
    return f"v{event.value('vlan')}--{event.value('on')}"


def can_remove(model: Model, name: str) -> bool:
    guests = [*(guest for guest in model.guests.values() if guest.managed),
              *(state.guest for state in model.states.values() if state.guest and state.id)]
    return name in model.networks and all(model.networks[name] not in guest.bridges for guest in guests)


def network_is_promised(model: Model, event: Event) -> bool:
    name = event.arguments[0]
    if event.name == "network add":
        return name not in model.networks and bridge_of(event) not in model.networks.values()
    return can_remove(model, name) and all(state.guest or not state.id for state in model.states.values())
