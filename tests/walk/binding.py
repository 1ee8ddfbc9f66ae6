"""Finds the model's new things in a survey, and afterwards makes the model exact."""
from model import EXPIRING, LASTING, PLAIN, Disk, Drive, Guest, Model, State
from survey import Domain, Survey, owner_of


def domain_of(guest: Guest, seen: Survey) -> Domain | None:
    return max((domain for domain in seen.domains if domain.uuid == guest.uuid),
               key=lambda domain: domain.node == guest.node, default=None)


def fate_of(disk: Disk, seen: Survey) -> str:
    expires = [row.expires for row in seen.kept if row.identity == disk.identity]
    return PLAIN if not expires else EXPIRING if all(expires) else LASTING


def listed_states(model: Model, seen: Survey) -> set[str]:
    operations = {row.operation for row in seen.kept} | seen.history.keys()
    return {key for key, state in model.states.items() if state.operation in operations}


def whole_states(model: Model, seen: Survey) -> set[str]:
    return {key for key in listed_states(model, seen) if model.states[key].operation not in seen.partial}


def bind_disks(model: Model, seen: Survey) -> None:
    """A new disk is found by its drive, or else by its name, or else by its contents."""
    known = {disk.identity for disk in model.disks.values()}
    candidates = [(model.disks[drive.disk], domain.drives[target].identity)
                  for guest in model.guests.values() if (domain := domain_of(guest, seen))
                  for target, drive in guest.drives.items() if target in domain.drives and drive.disk in model.disks]
    new = [disk for disk in model.disks.values() if not disk.identity]
    candidates += [(disk, seen.volumes.get((disk.node, disk.volume or ""), "")) for disk in new]
    candidates += [(disk, identity) for disk in new for identity, image in seen.images.items()
                   if image.contents == disk.contents and image.node in ("", disk.node)
                   and disk.storage in (None, image.storage)]
    for disk, identity in candidates:
        if not disk.identity and identity in seen.images and identity not in known:
            disk.identity = identity
            known.add(identity)


def bind_states(model: Model, seen: Survey) -> None:
    for state in model.states.values():
        if not state.operation:
            known = {other.operation for other in model.states.values()}
            identities = {model.disks[key].identity for key in state.disks} - {""}
            rows = [row for row in seen.kept if row.operation not in known]
            rows = [row for row in rows if row.identity in identities] or \
                [row for row in rows if state.guest and row.owner == state.guest.name]
            numbers = [number for number, (_, uuid) in seen.history.items()
                       if uuid in state.titles and number not in known]
            state.operation = min(numbers or [row.operation for row in rows], default=0)
            state.id, _ = seen.history.get(state.operation, ("", ""))
            if state.guest and state.owner in model.guests:
                state.successors = model.guests[state.owner].disks() - state.guest.disks()


def bind(model: Model, seen: Survey, before: Survey) -> None:
    old = {domain.uuid for domain in before.domains} | {backup.guest.uuid for backup in model.backups.values()}
    for guest in model.guests.values():
        guest.uuid = guest.uuid or next((domain.uuid for domain in seen.domains
                                         if domain.name == guest.name and domain.uuid not in old), "")
    bind_disks(model, seen)
    bind_states(model, seen)
    new = [row for name, row in seen.backups.items() if name not in before.backups]
    for backup in model.backups.values():
        rows = [row for row in new if backup.guest.uuid in ("", row["uuid"]) and row["label"] == backup.label]
        if not backup.id and rows:
            backup.id, backup.guest.uuid = rows[0]["id"], rows[0]["uuid"]
            new.remove(rows[0])


def absorb_disks(model: Model, seen: Survey, label: str) -> dict[str, str]:
    """Returns the key for each identity."""
    model.disks = {key: disk for key, disk in model.disks.items() if disk.identity in seen.images}
    keys = {disk.identity: key for key, disk in model.disks.items()}
    unknown = [identity for identity in seen.images if identity not in keys]
    keys |= {identity: f"{label}.image{number}" for number, identity in enumerate(unknown, 1)}
    for identity, key in keys.items():
        image = seen.images[identity]
        disk = model.disks.setdefault(key, Disk(image.contents, "", "", "", key, identity=identity))
        disk.contents, disk.node, disk.storage, disk.path = image.contents, image.node, image.storage, image.path
        disk.format = image.format
        if disk.base not in model.disks or model.users(key) or not model.states_needing(key):
            disk.base = keys.get(seen.bases.get(identity, ""), "")  # That of a kept state may be renamed meanwhile.
        disk.volume, disk.fates = seen.volume_of(identity), frozenset([fate_of(disk, seen)])
    model.lost_volumes = {name for name, identity in seen.volumes.items() if not identity}
    return keys


def absorb_guests(model: Model, seen: Survey, label: str, keys: dict[str, str]) -> None:
    for domain in seen.domains:
        if all(guest.uuid != domain.uuid for guest in model.guests.values()):
            key = f"{label}.{domain.name}"
            model.guests[key] = Guest(key, domain.name, domain.node, {}, domain.uuid)
    for key, guest in list(model.guests.items()):
        record = seen.placed.get(guest.uuid, {})
        guest.node = record.get("placed", guest.node)
        if found := domain_of(guest, seen):
            drives = {target: Drive(keys.get(source.identity, ""), source.path, source.private)
                      for target, source in found.drives.items()}
            model.guests[key] = Guest(key, found.name, found.node, drives, found.uuid, bool(record), found.power,
                                      found.description, dict(found.firmware), record.get("tags", ""),
                                      record.get("home", ""), found.bridges, found.devices,
                                      record.get("template", False))
        else:
            del model.guests[key]


def absorb_states(model: Model, seen: Survey, label: str, keys: dict[str, str]) -> None:
    owners = {number: uuid for number, (_, uuid) in seen.history.items()}
    for number, owner in (owners | {row.operation: row.owner for row in seen.kept}).items():
        if all(state.operation != number for state in model.states.values()):
            model.states[f"{label}.kept{number}"] = State("", owner, {owner}, set(), None, number)
    listed = listed_states(model, seen)
    model.states = {key: state for key, state in model.states.items() if key in listed}
    for state in model.states.values():
        state.may_go = False
        state.guest = None if state.operation in seen.partial else state.guest
        state.disks = {keys[row.identity] for row in seen.kept
                       if row.operation == state.operation and row.identity in keys}


def absorb(model: Model, seen: Survey, label: str) -> None:
    """Takes the survey for the truth: for what the rules left open, for changes without essaim, and after a fault."""
    keys = absorb_disks(model, seen, label)
    absorb_guests(model, seen, label, keys)
    absorb_states(model, seen, label, keys)
    for key, disk in model.disks.items():
        disk.pinned = disk.fates != {PLAIN} and (disk.pinned or bool(model.users(key)))
        disk.own_path = str(disk.path) if disk.fates == {PLAIN} else disk.own_path
        disk.may_count_as_new |= disk.pinned
    model.backups = {key: backup for key, backup in model.backups.items() if backup.id in seen.backups}
    for backup in model.backups.values():
        backup.may_go, backup.owner = False, owner_of(seen.backups[backup.id])
        model.owner_ids[backup.owner] = seen.backups[backup.id]["owner"]
    model.drill = model.drill if seen.drill else None
    model.unknown_backups = seen.backups.keys() - {backup.id for backup in model.backups.values()}
    model.evacuated, model.networks = seen.evacuated, dict(seen.networks)
