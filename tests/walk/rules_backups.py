"""The rules of docs/backup.md."""
from copy import deepcopy
from dataclasses import replace

from model import FIRST, NOBODY, Backup, Drive, Fault, Guest, Model
from rules import Event, add_disk, keep, own_disks, rule


@rule("backup run")
def run(model: Model, event: Event) -> None:
    guest, disks = model.guest(event.arguments[0]), {}
    for target, drive in guest.drives.items():
        if drive.private and target not in event.value("exclude").split(","):
            contents = model.visible(drive.disk)
            disks[target] = replace(model.disks[drive.disk], contents=contents)
    excluded = {target: model.disks[drive.disk].lineage for target, drive in guest.drives.items()
                if drive.private and target not in disks and drive.disk in model.disks}
    job = event.label * (event.way == "job")
    model.backups[event.key("backup")] = new = Backup(deepcopy(guest), disks, excluded, event.value("label"), job=job)
    if event.has("keep"):
        expire(model, new, int(event.value("keep")), event.way.startswith(("kill", "cancel")))


def expire(model: Model, new: Backup, count: int, interrupted: bool) -> None:
    """A disk that is known only by its path may count as another one, and then its backups stay."""
    lineages = {disk.lineage for disk in new.disks.values()}
    group = {key: old for key, old in model.backups.items()
             if not old.label and (old.owner, old.guest.key, old.job) == (new.owner, new.guest.key, new.job)
             and old.excluded.keys() == new.excluded.keys()
             and {disk.lineage for disk in old.disks.values()} <= lineages}
    certain = all(disk.volume and not disk.may_count_as_new and disk.path == backup.guest.drives[target].path
                  for backup in (new, *group.values()) for target, disk in backup.disks.items())
    for key in list(group)[:-count]:
        group[key].may_go = True
        if certain and not interrupted:
            del model.backups[key]


@rule("walk copy")
def copy(model: Model, event: Event) -> None:
    """Every snapshot has a new ID, and the list is the same."""


@rule("walk untag")
def untag(model: Model, event: Event) -> None:
    for backup in list(model.backups.values()):
        if backup.guest.key == model.guest(event.arguments[0]).key:
            backup.owner, backup.job = NOBODY, ""


@rule("backup adopt")
def adopt(model: Model, event: Event, cluster: str = FIRST) -> None:
    """Another cluster's backups are adopted only if --owner names it."""
    for backup in model.backups.values():
        if model.owner_ids.get(backup.owner, "") == event.value("owner") and event.value("id", backup.id) == backup.id:
            backup.owner = cluster


@rule("backup remove")
def remove(model: Model, event: Event) -> None:
    model.backups = {key: backup for key, backup in model.backups.items() if backup.id != event.arguments[0]}


def preferred(backups: dict[str, Backup], cluster: str) -> Backup:
    """A backup without an owner may be this cluster's, so it competes with these by its age."""
    owners = {backup.owner for backup in backups.values()}
    if cluster in owners:
        return [backup for backup in backups.values() if backup.owner in (cluster, NOBODY)][-1]
    if len(owners) > 1:
        raise Fault(1, "a restore chose among the backups of several other owners", str(sorted(owners)), *backups)
    return list(backups.values())[-1]


def selected(model: Model, event: Event, cluster: str = FIRST) -> Backup:
    """The name of an existing guest means that guest. That of several deleted ones is ambiguous."""
    name = event.arguments[0]
    present = model.find_guest(name) if cluster == FIRST else None
    found = {key: backup for key, backup in model.backups.items()
             if event.value("id", backup.id) == backup.id and event.value("label", backup.label) == backup.label}
    own = {key: backup for key, backup in found.items() if present and backup.guest.key == present.key}
    found = own or {key: backup for key, backup in found.items() if name in (backup.guest.name, backup.guest.uuid)}
    if len({backup.guest.key for backup in found.values()}) != 1:
        raise Fault(1, "a restore accepted a name that means no guest or several", name, *found)
    return preferred(found, cluster)


def leave_excluded(model: Model, backup: Backup, present: Guest, restored: Guest, recognizes: bool) -> None:
    for target, drive in present.drives.items():
        disk = model.disks.get(drive.disk)
        if disk and disk.lineage == backup.excluded.get(target) and (recognizes or not disk.may_count_as_new):
            restored.drives[target] = drive
        elif not drive.private and not restored.drives.get(target, Drive("")).private:
            restored.drives[target] = drive


def keep_replaced(model: Model, event: Event, backup: Backup, present: Guest, restored: Guest) -> None:
    """Only a disk that the backup has is replaced. Any other is detached and stays."""
    saved = {disk.lineage for disk in backup.disks.values()}
    leaving = own_disks(model, present) - restored.disks()
    replaced = {key for key in leaving if model.disks[key].lineage in saved}
    lineages = [model.disks[key].lineage for key in present.disks() if key in model.disks]
    twins = {lineage for lineage in lineages if lineages.count(lineage) > 1} | {*backup.excluded.values()}
    replaced -= {drive.disk for target, drive in present.drives.items()
                 if drive.disk in replaced and (lineage := model.disks[drive.disk].lineage) in twins
                 and (target not in backup.disks or backup.disks[target].lineage != lineage)
                 and not model.disks[drive.disk].may_count_as_new}
    certain = {disk.lineage for disk in backup.disks.values() if not disk.may_count_as_new}
    keep(model, event, present, replaced,
         {key for key in replaced if model.disks[key].may_count_as_new or model.disks[key].lineage not in certain})
    for key in leaving - replaced:
        model.disks[key].may_count_as_new = True


@rule("backup restore")
def restore(model: Model, event: Event, recognizes: bool = True) -> None:
    backup = selected(model, event)
    if event.has("disk"):
        add_disk(model, event.key("volume"), backup.disks[event.value("disk")].contents, event.host,
                 event.value("storage") or None)
        return
    guest = replace(deepcopy(backup.guest), node=event.host, power="off", drives={})
    if event.has("as"):
        guest.key, guest.name, guest.uuid, guest.template = event.key("guest"), event.value("as"), "", False
    if present := model.guests.get(guest.key):
        guest.name, guest.node, guest.template = present.name, present.node, present.template
    if not event.has("host-devices") and (event.has("as") or guest.node != backup.guest.node):
        guest.devices &= present.devices if present else set()
    for target, drive in backup.guest.drives.items():
        if saved := backup.disks.get(target):
            key = add_disk(model, event.key(target), saved.contents, guest.node, event.value("storage") or None,
                           lineage="" if event.has("as") else saved.lineage)
            model.disks[key].format = "raw"
            model.disks[key].may_count_as_new = saved.may_count_as_new or not saved.volume
            guest.drives[target] = Drive(key)
        elif not drive.private:
            guest.drives[target] = drive._replace(disk="")
    if present:
        leave_excluded(model, backup, present, guest, recognizes)
        keep_replaced(model, event, backup, present, guest)
    model.guests[guest.key] = guest


@rule("backup restore")
def restore_after_move(model: Model, event: Event) -> None:
    """An excluded disk that is no volume is known by its path."""
    restore(model, event, recognizes=False)
