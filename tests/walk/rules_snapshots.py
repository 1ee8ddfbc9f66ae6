"""The rules of docs/snapshots.md. A snapshot is a state whose guest has copies of the disks."""
from copy import deepcopy
from dataclasses import replace

from model import GONE, LASTING, Drive, Fault, Guest, Model, State
from rules import Event, add_disk, rule, set_fates


def with_copies(model: Model, event: Event, guest: Guest) -> Guest:
    guest = replace(deepcopy(guest), power="off")
    for target, drive in guest.drives.items():
        if drive.private:
            contents, old = model.visible(drive.disk), model.disks[drive.disk]
            key = add_disk(model, event.key(target), contents, guest.node, old.storage, None, old.lineage)
            model.disks[key].format = old.format
            model.disks[key].may_count_as_new = old.may_count_as_new or not (old.volume or old.fates == {LASTING})
            guest.drives[target] = Drive(key)
    return guest


def find_state(model: Model, title: str) -> str:
    """By its ID, or by the name of a snapshot, which is unique in a walk. Empty if there is none."""
    return next((key for key, state in model.states.items()
                 if title == state.id or title.partition("@")[0] == state.snapshot), "")


def chosen_snapshot(model: Model, title: str) -> State:
    state = model.states.get(find_state(model, title))
    if not state or not state.snapshot:
        raise Fault(1, "a command succeeded for a snapshot that does not exist", title)
    return state


def is_portable(model: Model, guest: Guest) -> bool:
    shared = all(key in model.disks and model.storages.get(str(model.disks[key].storage)) for key in model.needs(guest))
    return shared and not guest.devices and not any(guest.firmware.values())


def snapshot_guest(model: Model, state: State) -> Guest:
    """It is used on the guest's present host, unless it needs its own."""
    assert state.guest
    old, present = state.guest, model.guests.get(state.owner)
    return replace(old, node=present.node) if present and is_portable(model, old) else old


@rule("vm snapshot")
def take(model: Model, event: Event) -> None:
    guest = with_copies(model, event, model.guest(event.arguments[0]))
    copies = {drive.disk for drive in guest.drives.values() if drive.private}
    for key in copies:
        set_fates(model.disks[key], LASTING)
    model.states[event.key("state")] = State(event.name, guest.key, {guest.uuid}, copies, guest,
                                             snapshot=event.arguments[1])


@rule("vm remove-snapshot")
def remove(model: Model, event: Event) -> None:
    state = chosen_snapshot(model, event.arguments[1])
    state.may_go = True
    for key in state.disks:
        set_fates(model.disks[key], GONE)
