"""The rules for the second cluster: "Owners and copies" and "On a new cluster" in docs/backup.md."""
from copy import deepcopy
from dataclasses import replace

from model import GENERATED, SECOND, Backup, Drive, Fault, Model
from rules import Event, input_number, rule
from rules_backups import adopt, expire, selected


@rule("drill restore")
def restore(model: Model, event: Event) -> None:
    """The guest keeps its UUID, and lacks host devices and excluded disks.

    A disk that was no volume may get another ID.
    """
    backup = deepcopy(selected(model, event, SECOND))
    guest = replace(backup.guest, node="n1", power="off", devices=frozenset())
    guest.drives = {target: Drive("") if drive.private else drive for target, drive in guest.drives.items()
                    if target in backup.disks or not drive.private}
    disks = {target: replace(disk, volume=GENERATED, path=None,
                             may_count_as_new=disk.may_count_as_new or not disk.volume)
             for target, disk in backup.disks.items()}
    model.drill = Backup(guest, disks, {}, "", owner=SECOND)


@rule("drill backup")
def back_up(model: Model, event: Event) -> None:
    if not model.drill:
        raise Fault(1, "a command succeeded for a guest that does not exist", event.arguments[0], SECOND)
    number = input_number(event.label)
    model.drill.guest.firmware = dict.fromkeys(model.drill.guest.firmware, number)
    for disk in model.drill.disks.values():
        old = disk.contents
        disk.contents = old._replace(stamp=number, origin=old.origin if old.stamp else number)
    new = replace(deepcopy(model.drill), label=event.value("label"), job=event.label * (event.way == "job"))
    model.backups[event.key("backup")] = new
    if event.has("keep"):
        expire(model, new, int(event.value("keep")), interrupted=False)


@rule("drill adopt")
def adopt_there(model: Model, event: Event) -> None:
    adopt(model, event, SECOND)


@rule("drill delete")
def delete(model: Model, event: Event) -> None:
    model.drill = None
