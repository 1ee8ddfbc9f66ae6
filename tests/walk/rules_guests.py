"""The rules of docs/vms.md, docs/migration.md and docs/import.md."""
from dataclasses import replace
from string import ascii_lowercase

from model import Drive, Fault, Guest, Model
from rules import Event, add_disk, input_contents, keep, may_be_needed, own_disks, rule, size_of
from rules_snapshots import chosen_snapshot, snapshot_guest
from stamps import Contents

POWER = {"vm shutdown": "off", "vm stop": "off", "vm pause": "paused", "vm resume": "running"}


def add_guest(model: Model, event: Event, name: str, node: str) -> Guest:
    if other := model.find_guest(name):
        raise Fault(1, "a new guest took the name of another", name, other.key)
    return model.guests.setdefault(event.key("guest"), Guest(event.key("guest"), name, node, {}))


def free_target(guest: Guest) -> str:
    prefix = next((target[:2] for target in guest.drives if not target.startswith("hd")), "vd")
    return next(prefix + letter for letter in ascii_lowercase if prefix + letter not in guest.drives)


def add_drives(model: Model, event: Event, guest: Guest) -> None:
    for volume in event.values("volume"):
        guest.drives[free_target(guest)] = Drive(model.volume(volume, guest.node))
    for number, wish in enumerate(event.values("disk"), 1):
        size, storage = wish.split("@")
        contents = input_contents(event) if event.has("image") and number == 1 else Contents(size_of(size))
        key = add_disk(model, event.key(f"disk{number}"), contents, guest.node, storage)
        guest.drives[free_target(guest)] = Drive(key)


@rule("vm create")
def create(model: Model, event: Event) -> None:
    guest = add_guest(model, event, event.arguments[0], event.host)
    guest.firmware = {kind: 0 for kind, option in (("nvram", "firmware"), ("tpm", "tpm")) if event.has(option)}
    guest.bridges = tuple(model.networks.get(name, name) for name in event.values("network"))
    add_drives(model, event, guest)


@rule("vm define")
def define(model: Model, event: Event) -> None:
    disk, name = event.inputs[0].split(":")
    add_guest(model, event, name, event.host).drives["vda"] = Drive(disk)


@rule("vm import")
def import_image(model: Model, event: Event) -> None:
    guest = add_guest(model, event, event.value("name"), event.host)
    guest.description = None
    key = add_disk(model, event.key("sda"), input_contents(event), guest.node, event.value("storage"))
    guest.drives["sda"] = Drive(key)


@rule("vm adopt")
def adopt(model: Model, event: Event) -> None:
    for guest in model.guests.values():
        if guest.name in event.arguments and guest.node == event.value("node", guest.node):
            guest.managed = True


@rule("vm clone")
def clone(model: Model, event: Event) -> None:
    source = model.guest(event.arguments[0])
    if event.has("snapshot"):
        source = snapshot_guest(model, chosen_snapshot(model, event.value("snapshot")))
    guest = add_guest(model, event, event.arguments[1], source.node)
    guest.description, guest.bridges = None, source.bridges
    guest.devices = source.devices if event.has("host-devices") else frozenset()
    guest.firmware = {kind: 0 if kind == "tpm" else stamp for kind, stamp in source.firmware.items()}
    for target, drive in source.drives.items():
        if drive.private:
            contents, old = model.visible(drive.disk), model.disks[drive.disk]
            storage = event.value("storage") or old.storage
            drive = Drive(add_disk(model, event.key(target), contents, guest.node, storage, None))
        guest.drives[target] = drive


@rule("vm attach")
def attach(model: Model, event: Event) -> None:
    guest = model.guest(event.arguments[0])
    guest.devices |= {*event.values("pci"), *event.values("usb")}
    add_drives(model, event, guest)


@rule("vm detach")
def detach(model: Model, event: Event) -> None:
    guest, device = model.guest(event.arguments[0]), event.arguments[1]
    guest.devices -= {device}
    for target, drive in list(guest.drives.items()):
        disk = model.disks.get(drive.disk)
        if device in (target, disk and disk.volume):
            del guest.drives[target]
            if disk:
                disk.may_count_as_new = True


@rule("vm set")
def change(model: Model, event: Event) -> None:
    guest = model.guest(event.arguments[0])
    guest.description = event.value("description") or guest.description
    guest.tags = event.value("tags", guest.tags)
    guest.template = event.value("template") == "yes" if event.has("template") else guest.template


@rule("vm rename")
def rename(model: Model, event: Event) -> None:
    model.guest(event.arguments[0]).name = event.arguments[1]


@rule("vm undefine")
def undefine(model: Model, event: Event) -> None:
    del model.guests[model.guest(event.arguments[0]).key]


@rule("vm delete")
def delete(model: Model, event: Event) -> None:
    guest = model.guest(event.arguments[0])
    if guest.power != "off":
        raise Fault(1, "a running guest was deleted", guest.name, guest.key)
    disks = own_disks(model, guest)
    keep(model, event, guest, disks, {key for key in disks if may_be_needed(model, guest, key)})
    for state in map(model.states.__getitem__, model.history(guest.key)):
        state.titles.add(guest.name)
        state.of_deletion |= state.cause == "vm delete"
        if state.guest and not state.of_deletion:
            state.guest = replace(state.guest, name=guest.name)
    del model.guests[guest.key]


@rule("vm start")
def start(model: Model, event: Event) -> None:
    guest = model.guest(event.arguments[0])
    if guest.power == "off" or event.value("on", guest.node) != guest.node:
        guest.node, guest.power = event.value("on", guest.node), "running"


@rule(*POWER, "vm reset")
def switch(model: Model, event: Event) -> None:
    guest = model.guest(event.arguments[0])
    guest.power = POWER.get(event.name, guest.power)


def new_storage(model: Model, event: Event, guest: Guest, target: str) -> str | None:
    """The storage to which a migration copies that drive, or None if it stays in place."""
    key = guest.drives[target].disk
    if key not in model.disks:
        return None
    storage = model.disks[key].storage or ""
    local = any(not model.storages.get(model.disks[layer].storage or "") for layer in model.chain(key))
    wishes = dict(wish.rpartition("=")[::2] for wish in event.values("storage"))
    wish = wishes.get(target) or wishes.get(storage) or (wishes.get("") if local or not event.has("to") else None)
    if local and event.value("to", guest.node) != guest.node:
        return wish or storage
    converts = event.value("format") not in ("", model.disks[key].format)
    return wish if wish != storage or converts else None


@rule("vm migrate")
def migrate(model: Model, event: Event) -> None:
    guest = model.guest(event.arguments[0])
    node, drives = event.value("to", guest.node), dict(guest.drives)
    if guest.devices and node != guest.node:
        raise Fault(1, "a guest has left the host of its devices", guest.name, guest.key)
    for target, drive in guest.drives.items():
        if (storage := new_storage(model, event, guest, target)) is not None:
            key = add_disk(model, event.key(target), model.visible(drive.disk), node, storage, None,
                           model.disks[drive.disk].lineage)
            old, new = model.disks[drive.disk], model.disks[key]
            new.format = event.value("format") or None
            new.may_count_as_new = old.may_count_as_new or not old.volume or new.format == "qcow2"
            drives[target] = Drive(key, None, drive.private)
    copied = guest.disks() - {drive.disk for drive in drives.values()}
    kept = {key for key in copied if model.users(key) == {guest.key} and not model.disks[key].is_replicated()}
    keep(model, event, guest, kept, set())
    guest.node, guest.drives = node, drives


def move(model: Model, event: Event, guest: Guest, node: str) -> None:
    migrate(model, replace(event, label=event.key(guest.name), words=("vm", "migrate", guest.name, "--to", node)))


@rule("node evacuate")
def evacuate(model: Model, event: Event) -> None:
    node = event.arguments[0]
    for guest in model.guests.values():
        if guest.managed and guest.node == node and guest.power != "off":
            move(model, event, guest, next(host for host in model.hosts if host != node))


@rule("node restore")
def bring_home(model: Model, event: Event) -> None:
    node = event.arguments[0]
    for guest in model.guests.values():
        if guest.home == node != guest.node and guest.power != "off":
            move(model, event, guest, node)
