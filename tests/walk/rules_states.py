"""The rules for kept states: confirmation and expiry (docs/copying.md), and `vm revert`."""
from copy import deepcopy
from dataclasses import replace

from model import GONE, LASTING, PLAIN, Drive, Fault, Guest, Model, State
from rules import Event, keep, may_be_needed, own_disks, rule, set_fates
from rules_snapshots import find_state, is_portable, snapshot_guest, with_copies


def release(model: Model, state: State, fate: str) -> None:
    """A disk that something else needs may stay, with or without its record."""
    state.may_go = True
    for key in state.disks:
        needed = model.users(key) or any(model.states[other] is not state for other in model.states_needing(key))
        disk = model.disks[key]
        set_fates(disk, *disk.fates, fate, *[PLAIN] * bool(needed))


def has_title(model: Model, state: State, title: str) -> bool:
    """A guest that is back has only its present name."""
    owner = model.guests.get(state.owner)
    return title in state.titles and (not owner or "/" in title or title in (owner.name, owner.uuid))


def meant(model: Model, event: Event) -> dict[str, State]:
    """What a revert has kept goes only by its number. Advice is about the guest for which it was printed."""
    title = event.arguments[0]
    states = {key: state for key, state in model.states.items() if not state.snapshot}
    if exact := {key: state for key, state in states.items() if title in (str(state.operation), state.id)}:
        return exact
    guest = model.find_guest(title) if event.name == "vm confirm" else None
    return {key: state for key, state in states.items()
            if (state.owner == guest.key if guest else has_title(model, state, title))
            and state.cause != "vm revert" and (not event.advised_for or state.owner in event.advised_for)}


@rule("vm confirm", "volume confirm")
def confirm(model: Model, event: Event) -> None:
    states = meant(model, event)
    if len({state.owner for state in states.values()}) > 1:
        raise Fault(2, "an ambiguous name was accepted", f"{event.arguments[0]} means {sorted(states)}", *states)
    for state in states.values():
        release(model, state, PLAIN if event.has("forget") else GONE)


@rule("walk expire")
def expire(model: Model, event: Event) -> None:
    for state in model.states.values():
        if state.cause != "vm revert" and not state.snapshot:
            release(model, state, GONE)


def chosen_state(model: Model, event: Event) -> str:
    """The key of the state to which a revert returns. Empty if there is none."""
    if event.has("to"):
        return find_state(model, event.value("to"))
    guest = model.find_guest(event.arguments[0])
    return next((key for key in reversed(model.history(guest.key if guest else ""))
                 if (model.states[key].disks or model.states[key].undoable) and model.states[key].guest
                 and not model.states[key].snapshot), "")


def take_state(model: Model, event: Event) -> tuple[State, Guest]:
    state = model.states.get(key := chosen_state(model, event))
    if not state or not state.guest:
        raise Fault(1, "a revert succeeded without a whole state", event.arguments[0])
    if state.snapshot:
        return state, with_copies(model, event, snapshot_guest(model, state))
    del model.states[key]
    return state, replace(deepcopy(state.guest), power="off")


def install(model: Model, event: Event, guest: Guest, successors: frozenset[str] = frozenset()) -> None:
    returning = guest.disks() & model.disks.keys()
    if present := model.guests.get(guest.key):
        guest.name, guest.template = present.name, present.template
        lineages = {model.disks[key].lineage for key in returning - present.disks()
                    if not model.disks[key].may_count_as_new}
        leaving = (own_disks(model, present) | (successors & present.disks() & model.disks.keys())) - returning
        indirect = {drive.disk for owner in [present, *(state.guest for state in model.states.values())] if owner
                    for drive in owner.drives.values() if "-mount/" in str(drive.path)}
        keep(model, event, present, leaving,
             {key for key in leaving if model.disks[key].lineage not in lineages or model.disks[key].may_count_as_new
              or key in indirect or may_be_needed(model, guest, key)})
    for disk in map(model.disks.__getitem__, model.needs(guest)):
        if disk.fates != {PLAIN}:
            set_fates(disk, PLAIN, *(disk.fates if disk.pinned else []))
    for state in model.states.values():
        state.may_go |= not state.guest and state.disks <= model.needs(guest)
    model.guests[guest.key] = guest


@rule("vm revert")
def revert_disks(model: Model, event: Event) -> None:
    """Without --to, the kept disks may take the places of their successors in the present definition."""
    if event.has("to") or any(state.undoable for key, state in model.states.items()
                              if key == chosen_state(model, event)):
        return revert_whole(model, event)
    state, old = take_state(model, event)
    guest = replace(deepcopy(model.guests[old.key]), power="off")
    if old.node != guest.node:
        guest.node, guest.firmware = old.node, old.firmware
    kept = {model.disks[key].lineage: key for key in state.disks}
    for target, drive in guest.drives.items():
        if drive.disk in model.disks and (key := kept.pop(model.disks[drive.disk].lineage, "")):
            guest.drives[target] = Drive(key, None, drive.private)
    install(model, event, guest, frozenset(state.successors))


def present_copy(model: Model, state: State, guest: Guest, key: str, recognizes: bool) -> str:
    """A disk that the state did not copy stays as the guest has it, if the state's host reaches that."""
    old, present = model.disks.get(key), model.guests.get(guest.key)
    if not old or not present or key in state.disks or old.fates == {PLAIN}:
        return key
    if any(model.disks[own].lineage == old.lineage for own in state.disks if own in model.disks):
        return key  # It is an older version, attached by hand. The present one succeeds the state's own disk.
    return next((other for other in sorted(present.disks() - guest.disks())
                 if (disk := model.disks.get(other)) and disk.lineage == old.lineage
                 and (present.node == guest.node or model.storages.get(disk.storage or ""))
                 and (recognizes or not disk.may_count_as_new)), key)


def revert_whole(model: Model, event: Event, recognizes: bool = True) -> None:
    state, guest = take_state(model, event)
    if guest.node in model.evacuated and is_portable(model, guest):
        guest.node = next((host for host in model.hosts if host not in model.evacuated), guest.node)
    guest.drives = {target: Drive(present_copy(model, state, guest, drive.disk, recognizes), None, drive.private)
                    for target, drive in guest.drives.items()}
    for later in map(model.states.__getitem__, model.history(guest.key)):
        if guest.key not in model.guests and later.cause == "vm delete" and later.guest and \
                later.operation > state.operation:
            later.cause, later.undoable = "vm revert", True
            for key in later.disks:
                set_fates(model.disks[key], LASTING)
    install(model, event, guest)
    if replaced := model.states.get(event.key("state")):
        replaced.undoable = True


@rule("vm revert")
def revert_after_move(model: Model, event: Event) -> None:
    """A disk that is no volume is known by its path."""
    revert_whole(model, event, recognizes=False)
