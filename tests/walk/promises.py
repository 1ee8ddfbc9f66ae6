"""The commands that must succeed, because the manual has no reason to refuse them.

Without these, a cluster that refuses everything would pass.
"""
from model import PLAIN, SECOND, Fault, Guest, Model
from rules import Event, may_be_needed, own_disks
from rules_backups import selected
from rules_networks import network_is_promised
from rules_snapshots import find_state
from rules_states import chosen_state

VOLUME_NAMES = ("data", "logs")  # The user chooses these, so they may clash. All other names are generated.


def is_ordinary(model: Model, guest: Guest) -> bool:
    """It is off, and has only volumes that it names by their own paths and that nothing else needs."""
    if guest.power != "off" or len(own_disks(model, guest)) != len(guest.drives):
        return False
    return all((disk := model.disks[drive.disk]).volume and disk.path == drive.path and disk.fates == {PLAIN}
               and not may_be_needed(model, guest, drive.disk) for drive in guest.drives.values())


def can_return(model: Model, key: str) -> bool:
    """Whether a kept state is whole, and no guest is in its way."""
    old = model.states[key].guest
    if not old or model.evacuated or not old.disks() <= model.disks.keys():
        return False
    if any(drive.private and model.users(drive.disk) - {old.key} for drive in old.drives.values()):
        return False
    if any(other is not base and (other.node, other.path) == (base.node, base.own_path)
           for base in map(model.disks.__getitem__, model.needs(old) - old.disks()) for other in model.disks.values()):
        return False  # A backing file can return only to its own path.
    present = model.guests.get(old.key)
    if any(model.disks[disk].pinned for guest in (old, present) if guest for disk in model.needs(guest)):
        return False
    if present and any((other.name, other.node) == (present.name, old.node) and other is not present
                       for other in model.guests.values()):
        return False
    return present.managed and present.power == "off" if present else model.name_is_free(old.name)


def revert_is_promised(model: Model, event: Event) -> bool:
    key = chosen_state(model, event)
    if not key or not can_return(model, key):
        return False
    state = model.states[key]
    present = model.guests.get(state.owner)
    if event.has("to"):
        return any(guest and event.arguments[0] in (guest.name, guest.uuid) for guest in [present or state.guest])
    if not present or not state.guest or state.cause == "vm delete" or not state.successors <= present.disks():
        return False
    if not is_ordinary(model, present):
        return False  # A disk that something else needs is not renamed.
    if present.devices and present.node != state.guest.node:
        return False
    later = present.disks() - state.successors
    return present.node == state.guest.node or all(key and model.storages.get(str(model.disks[key].storage))
                                                   for key in later)


def restore_is_promised(model: Model, event: Event) -> bool:
    try:
        backup = selected(model, event)
    except Fault:
        return False
    present = model.guests.get(backup.guest.key)
    if model.find_guest(event.arguments[0]) is not present and not event.has("id"):
        return False
    if not event.has("storage") and not all(disk.volume and disk.path == backup.guest.drives[target].path
                                            for target, disk in backup.disks.items()):
        return False
    if event.has("as") or not present:
        return model.name_is_free(event.value("as", backup.guest.name))
    return is_ordinary(model, present) and event.value("confirm") == present.name and \
        event.value("node", present.node) == present.node


def migration_is_promised(model: Model, event: Event, guest: Guest) -> bool:
    if guest.devices or any(other.name == guest.name and other is not guest for other in model.guests.values()):
        return False
    names = {str(model.disks[key].volume).split("/")[1] for key in guest.disks()}
    words = ("--to", event.value("to"), *["--leave-snapshots"] * model.has_snapshots(guest))
    return event.words[3:] == words and event.value("to") != guest.node and names.isdisjoint(VOLUME_NAMES)


def drill_is_promised(model: Model, event: Event) -> bool:
    if event.name != "drill restore":
        return event.name == "drill adopt" or bool(model.drill)
    try:
        selected(model, event, SECOND)
    except Fault:
        return False
    return not model.drill


def is_promised(model: Model, event: Event) -> bool:
    if event.words[0] == "drill":
        return drill_is_promised(model, event)
    if event.words[0] == "network":
        return network_is_promised(model, event)
    if event.name == "backup adopt":
        return event.has("owner")
    if model.evacuated or not event.arguments:
        return False
    guest = model.find_guest(event.arguments[0])
    match event.name:
        case "vm create":
            return not event.has("volume") and model.name_is_free(event.arguments[0]) and \
                set(event.values("network")) <= model.networks.keys()
        case "vm import":
            return model.name_is_free(event.value("name"))
        case "vm revert":
            return revert_is_promised(model, event)
        case "backup restore":
            return restore_is_promised(model, event)
        case "backup check":
            return True
    if not guest or not is_ordinary(model, guest):
        return False
    match event.name:
        case "vm clone" if event.has("snapshot"):
            state = model.states[event.inputs[0]]
            return state.owner == guest.key and can_return(model, event.inputs[0]) and \
                model.name_is_free(event.arguments[1])
        case "vm remove-snapshot":
            key = find_state(model, event.arguments[1])
            return key in model.history(guest.key) and \
                all(not model.users(disk) and model.states_needing(disk) == {key} for disk in model.states[key].disks)
        case "vm clone" | "vm rename":
            return model.name_is_free(event.arguments[1])
        case "vm attach":
            return event.has("disk") or bool({*event.values("pci"), *event.values("usb")} - guest.devices)
        case "vm migrate":
            return migration_is_promised(model, event, guest)
        case "backup run":
            return not event.has("exclude")
    return event.name in ("vm delete", "vm undefine", "vm set", "vm snapshot")
