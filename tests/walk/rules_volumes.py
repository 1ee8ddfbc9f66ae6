"""The rules of docs/storage.md, and of the volume commands in docs/copying.md."""
from model import EXPIRING, GONE, PLAIN, Model, State
from rules import Event, add_disk, input_contents, rule, set_fates, size_of
from stamps import Contents


def named(model: Model, event: Event) -> str:
    return model.volume(event.arguments[0], event.value("node"))


def add_volume(model: Model, event: Event, name: str, node: str, contents: Contents) -> str:
    return add_disk(model, event.key("volume"), contents, node, name.split("/")[0], name)


@rule("volume create")
def create(model: Model, event: Event) -> None:
    add_volume(model, event, event.arguments[0], event.host, Contents(size_of(event.arguments[1])))


@rule("volume upload", "volume download")
def upload(model: Model, event: Event) -> None:
    add_volume(model, event, event.arguments[1], event.host, input_contents(event))


@rule("volume extend")
def extend(model: Model, event: Event) -> None:
    disk, size = model.disks[named(model, event)], event.arguments[1]
    disk.contents = disk.contents._replace(size=size_of(size) + disk.contents.size * size.startswith("+"))


@rule("volume rename")
def rename(model: Model, event: Event) -> None:
    """This also recovers a kept volume, which its state still needs but no longer owns."""
    key = named(model, event)
    disk = model.disks[key]
    set_fates(disk, PLAIN)
    disk.volume = f"{disk.storage}/{event.arguments[1]}"
    for state in model.states.values():
        state.disks.discard(key)


@rule("volume snapshot", "volume copy")
def copy(model: Model, event: Event) -> None:
    source = model.disks[named(model, event)]
    storage, _, name = event.arguments[-1].rpartition("/")
    storage = event.value("storage", storage or str(source.storage))
    add_volume(model, event, f"{storage}/{name}", event.value("to", source.node or event.host), source.contents)


@rule("volume migrate")
def migrate(model: Model, event: Event) -> None:
    key = named(model, event)
    copy(model, event)
    old, new = model.disks[key], model.disks[event.key("volume")]
    new.lineage, new.may_count_as_new = old.lineage, True
    model.states[event.key("state")] = State(event.name, old.lineage, {str(old.volume), str(new.volume)}, {key})
    set_fates(old, EXPIRING)


@rule("volume remove")
def remove(model: Model, event: Event) -> None:
    if not {(node, event.arguments[0]) for node in ("", event.host)} & model.lost_volumes:
        model.disks[named(model, event)].fates = frozenset([GONE])


@rule("volume forget")
def forget(model: Model, event: Event) -> None:
    """Only the record of a lost volume may go."""
    model.lost_volumes -= {(node, event.arguments[0]) for node in ("", event.host)}
