"""Compares the model with a survey. `bind` must have run first."""
from typing import Iterator

from binding import domain_of, fate_of, listed_states, whole_states
from model import EXPIRING, GENERATED, GONE, SECOND, Disk, Fault, Guest, Model
from survey import Domain, Survey, owner_of


def loss_faults(model: Model, seen: Survey) -> Iterator[Fault]:
    listed = whole_states(model, seen)
    for key, disk in model.disks.items():
        if not disk.identity or disk.identity in seen.images:
            continue
        if users := model.users(key):
            yield Fault(2, "a disk is gone that a guest needs", f"{key}, of {sorted(users)}", key, *users)
        elif GONE not in disk.fates:
            yield Fault(2, "a disk is gone that no command named", key, key)
        elif states := model.states_needing(key) & listed:
            yield Fault(2, "a disk is gone that a kept state needs", f"{key}, of {sorted(states)}", key, *states)


def drive_faults(model: Model, seen: Survey, guest: Guest, domain: Domain) -> Iterator[Fault]:
    if set(guest.drives) != set(domain.drives):
        yield Fault(1, "a guest has other drives", f"{guest.name}: {list(domain.drives)}, not {list(guest.drives)}")
        return
    for target, drive in guest.drives.items():
        source, disk = domain.drives[target], model.disks.get(drive.disk)
        where = f"{target} of {guest.name} on {domain.node} is {source.path}"
        if disk and source.identity not in seen.images:
            yield Fault(1, "a guest's disk is missing", where, drive.disk)
        elif disk and source.identity != disk.identity:
            others = [key for key, other in model.disks.items() if other.identity == source.identity]
            yield Fault(1, "a guest has another disk", f"{where}: {others}, not {drive.disk}", drive.disk, *others)
        elif drive.path not in (None, source.path) or drive.private != source.private:
            yield Fault(1, "a drive's definition has changed", f"{where}, and was {drive}")
        elif disk and source.format != seen.images[source.identity].format:
            yield Fault(1, "a drive has the wrong format", f"{where}, as {source.format}")
        elif disk and disk.base and seen.bases.get(disk.identity) != model.disks[disk.base].identity:
            yield Fault(1, "a guest's backing chain is broken", where, disk.base)


def guest_faults(model: Model, seen: Survey, guest: Guest) -> Iterator[Fault]:
    domain = domain_of(guest, seen)
    if not domain:
        yield Fault(1, "a guest is missing", f"{guest.name} on {guest.node}")
        return
    yield from drive_faults(model, seen, guest, domain)
    for name in ("name", "node", "power", "description", "firmware", "bridges", "devices"):
        if getattr(guest, name) not in (None, getattr(domain, name)):
            yield Fault(1, f"a guest has the wrong {name}",
                        f"{guest.name}: {getattr(domain, name)!r}, not {getattr(guest, name)!r}")
    record = seen.placed.get(guest.uuid)
    if (record and (record["name"], record["placed"])) != ((guest.name, guest.node) if guest.managed else None):
        yield Fault(1, "a guest has the wrong record", f"{guest.name} on {guest.node}: {record}")
    if record and (record["template"] != guest.template or (guest.template and domain.power != "off")):
        yield Fault(1, "a template runs, or has the wrong setting", f"{guest.name}: {record}")


def disk_faults(seen: Survey, key: str, disk: Disk) -> Iterator[Fault]:
    image = seen.images.get(disk.identity)
    if not image:
        if not disk.identity and GONE not in disk.fates:
            yield Fault(1, "a new disk is missing", f"{key}: {disk}", key)
        return
    where, fate, volume = f"{key} at {image.path}", fate_of(disk, seen), seen.volume_of(disk.identity)
    if fate not in disk.fates:
        yield Fault(2 if fate == EXPIRING else 3, f"a disk is {fate} but should be {' or '.join(sorted(disk.fates))}",
                    where, key)
    for name in ("contents", "storage", "path", "format"):
        if getattr(disk, name) not in (None, getattr(image, name)):
            yield Fault(1, f"a disk has the wrong {name}",
                        f"{where}: {getattr(image, name)!r}, not {getattr(disk, name)!r}", key)
    if disk.volume not in (None, volume, volume and GENERATED):
        yield Fault(1, "a disk has the wrong record", f"{where}: {volume!r}, not {disk.volume!r}", key)


def record_faults(model: Model, seen: Survey, before: Survey) -> Iterator[Fault]:
    listed = listed_states(model, seen)
    for key, state in model.states.items():
        if state.operation and key not in listed and not state.may_go:
            yield Fault(2, "a kept state is gone that no command named", key, key)
        elif state.snapshot and (key in listed) == state.may_go:
            yield Fault(3, "a new snapshot is missing, or a removed one is listed", key, key)
        elif state.operation in seen.partial - before.partial and not state.may_go:
            yield Fault(3, "a kept state is not whole", key, key)
    for key, backup in model.backups.items():
        if backup.id not in seen.backups:
            if not backup.may_go:
                yield Fault(2, "a backup is not listed", key, key)
        elif (owner := owner_of(seen.backups[backup.id])) != backup.owner:
            yield Fault(2, "a backup has the wrong owner", f"{key}: {owner}, not {backup.owner}", key)
        elif (row := seen.backups[backup.id]) != before.backups.get(backup.id):
            if row["contents"] != (expected := backup.contents()):
                yield Fault(3, "a backup has the wrong data", f"{key}: {row['contents']}, not {expected}", key)


def drill_faults(model: Model, seen: Survey) -> Iterator[Fault]:
    expected = {(model.drill.guest.uuid, model.drill.guest.name): model.drill.contents()} if model.drill else {}
    if seen.drill != expected:
        yield Fault(1, "the second cluster has the wrong guest or data", f"{seen.drill}, not {expected}", SECOND)


def stray_faults(model: Model, seen: Survey, before: Survey) -> Iterator[Fault]:
    for identity in sorted(seen.images.keys() - {disk.identity for disk in model.disks.values()}):
        yield Fault(5, "an image is stray", str(seen.images[identity]))
    for name, identity in seen.volumes.items():
        if not identity and name not in model.lost_volumes:
            yield Fault(5, "a volume has no data", str(name))
    expected = [domain_of(guest, seen) for guest in model.guests.values()]
    for domain in seen.domains:
        if domain not in expected and sum(domain.uuid == other.uuid for other in before.domains) < 2:
            yield Fault(5, "a definition is stray", f"{domain.name} on {domain.node}")
    for uuid in orphaned_records(seen) - orphaned_records(before):
        yield Fault(5, "a guest's record has no definition", str(seen.placed[uuid]))
    for name in seen.backups.keys() - {backup.id for backup in model.backups.values()} - model.unknown_backups:
        yield Fault(5, "a backup is stray", name)


def orphaned_records(seen: Survey) -> set[str]:
    return seen.placed.keys() - {domain.uuid for domain in seen.domains}


def faults(model: Model, seen: Survey, before: Survey) -> Iterator[Fault]:
    """The gravest come first."""
    yield from loss_faults(model, seen)
    for guest in model.guests.values():
        for fault in guest_faults(model, seen, guest):
            fault.subjects.add(guest.key)
            yield fault
    for key, disk in model.disks.items():
        yield from disk_faults(seen, key, disk)
    yield from record_faults(model, seen, before)
    if model.networks != seen.networks:
        yield Fault(1, "the networks differ", f"{seen.networks} instead of {model.networks}")
    yield from drill_faults(model, seen)
    yield from stray_faults(model, seen, before)
