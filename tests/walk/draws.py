"""The commands that the walk draws. Each function returns the words after the command's name."""
from typing import Callable, NamedTuple

from model import EXPIRING, FIRST, NOBODY, SECOND, Guest, Model
from picker import GUEST_NAMES, Picker, Unsuitable, require
from promises import VOLUME_NAMES
from rules_guests import free_target

DRIVES_MAX = 3
NETWORK_NAMES = ("dmz", "lan")


class Draw(NamedTuple):
    weight: float
    words: Callable[[Picker], str]


def is_on(guest: Guest) -> bool:
    return guest.power != "off"


def can_boot(guest: Guest) -> bool:
    """The stamps in UEFI variables and TPM state are no valid contents, and the devices are mocks."""
    return not guest.firmware and not guest.devices


def create(p: Picker) -> str:
    p.focus, node = p.new_name(), p.host()
    disks = f"--disk 1M@{p.storage()} " + p.maybe(0.5, f"--disk 1M@{p.storage()}")
    source = f"--volume {{volume:{p.volume_key(node)}}}" if p.chance(0.1) else p.maybe(0.1, "--image {file}")
    # Only guests that never boot get cards, so the kernel need not support VLANs.
    extras = "--firmware uefi --tpm" + "".join(f" --network {name}" for name in p.model.networks)
    return f"{p.focus} --memory 16M --node {node} {disks} {source} {p.maybe(0.25, extras)}"


def define(p: Picker) -> str:
    node = p.host()
    return f"{{xml:{p.disk(node)}:{p.new_name()}}} --node {node}"


def adopt(p: Picker) -> str:
    guest = p.guest(managed=False)
    return f"{guest.name} --node {guest.node}"


def host_devices(p: Picker, guest: Guest) -> str:
    return p.maybe(0.5, "--host-devices") if guest.devices else ""


def clone(p: Picker) -> str:
    guest = p.guest()
    return f"{guest.name} {p.new_name()} {p.maybe(0.3, f'--storage {p.storage()}')} {host_devices(p, guest)}"


def snapshot_of(p: Picker) -> tuple[Guest, str]:
    key = p.one(key for key, state in p.model.states.items() if state.snapshot and state.guest)
    guest = p.model.guests.get(p.model.states[key].owner, p.model.states[key].guest)
    assert guest
    return guest, f"{{state:{key}}}"


def clone_or_its_snapshot(p: Picker) -> str:
    if p.chance(0.6) or not any(state.snapshot for state in p.model.states.values()):
        return clone(p)
    guest, snapshot = snapshot_of(p)
    return f"{guest.name} {p.new_name()} --snapshot {snapshot} {p.maybe(0.3, f'--storage {p.storage()}')}"


def change(p: Picker) -> str:
    guest = p.guest()
    template = f"--template {'no' if guest.template else 'yes'}"
    return f"{guest.name} {p.one([f'--description note{p.label} --os linux', '--tags prod', template])}"


def attach(p: Picker) -> str:
    if p.site.devices and p.chance(0.3):
        return f"{p.guest(lambda guest: not is_on(guest)).name} {p.one(p.site.devices)}"
    guest = p.guest(lambda guest: len(guest.drives) < DRIVES_MAX)
    disk = f"--disk 1M@{p.storage()}" if p.chance(0.6) else f"--volume {{volume:{p.volume_key(guest.node)}}}"
    return f"{guest.name} {disk}"


def detach(p: Picker) -> str:
    """A running guest of the walk never releases a device."""
    guest = p.guest(lambda guest: (guest.devices or len(guest.drives) > 1) and not is_on(guest))
    return f"{guest.name} {p.one(sorted(guest.devices) + list(guest.drives) * (len(guest.drives) > 1))}"


def start(p: Picker) -> str:
    require(not any(map(is_on, p.model.guests.values())))
    guest = p.guest(can_boot)
    return f"{guest.name} {p.maybe(0.25, f'--on {p.other_host(guest.node)}')}"


def migrate(p: Picker) -> str:
    guest = p.guest()
    to, storage = f"--to {p.other_host(guest.node)}", p.maybe(0.5, f"{p.one(guest.drives)}=") + p.storage()
    if p.chance(0.1):
        return f"{guest.name} {p.guest(lambda other: other is not guest and other.node == guest.node).name} {to}"
    where = p.one([to, to, to, f"--storage {storage}", f"{to} --storage {storage}"])
    if p.model.has_snapshots(guest):
        where += p.maybe(0.8, " --leave-snapshots")
    return f"{guest.name} {where} {p.maybe(0.1, '--format qcow2')} {p.maybe(0.3 * is_on(guest), '--offline')}"


def revert_to(model: Model, key: str) -> str:
    state = model.states[key]
    guest = model.guests.get(state.owner, state.guest)
    assert guest
    return f"{guest.name} --confirm {guest.name}" + f" --to {{state:{key}}}" * bool(state.id)


def revert(p: Picker) -> str:
    keys = [key for key, state in p.model.states.items() if state.id and state.guest]
    if keys and p.chance(0.7):
        return revert_to(p.model, p.one(keys))
    return "{0} --confirm {0}".format(p.guest(lambda guest: p.model.history(guest.key)).name)


def confirm(p: Picker) -> str:
    key = p.one(p.model.states)
    names = sorted(title for title in p.model.states[key].titles if title.split("/")[-1] in GUEST_NAMES + VOLUME_NAMES)
    return f"{p.one([f'{{operation:{key}}}', *names])} {p.maybe(0.1, '--forget')}"


def forget(p: Picker) -> str:
    lost = [f"{name} {node and f'--node {node}'}" for node, name in sorted(p.model.lost_volumes)]
    return f"{p.one(lost) if lost else p.volume()} --missing"


def backup_format(p: Picker) -> str:
    """The command's number decides, so that the format does not change the other draws of a seed."""
    return "--incremental" if int(p.label) % 3 == 0 else ""


def back_up(p: Picker) -> str:
    guest, keep = p.guest(), p.maybe(0.5, f"--keep {p.one('112')}")
    if guest.tags and p.chance(0.5):
        return f"--tag {guest.tags} {keep} {backup_format(p)}"
    exclude = p.maybe(0.25 * (len(guest.drives) > 1), f"--exclude {p.one(guest.drives)}")
    return f"{guest.name} {exclude} {keep} {p.maybe(0.2, '--label good')} {backup_format(p)}"


def restore(p: Picker) -> str:
    focus = p.model.find_guest(p.focus)
    key = p.prefer(p.model.backups, lambda key: focus and p.model.backups[key].guest.key == focus.key)
    backup = p.model.backups[key]
    p.focus = name = p.model.guests.get(backup.guest.key, backup.guest).name
    which = f"--id {{backup:{key}}}" if p.chance(0.6) else backup.label and f"--label {backup.label}"
    if p.chance(0.1):
        which, where = f"--id {{backup:{key}}}", f"--disk {p.one(backup.disks)} --node {p.host()}"
    elif p.chance(0.2):
        where = f"--as {p.new_name()} --node {p.host()}"
    else:
        where = f"--confirm {name}" if p.model.find_guest(name) else f"--node {p.host()}"
    if "--disk" not in where:
        where += f" {host_devices(p, backup.guest)}"
    return f"{name} {which} {where} {p.maybe(0.25, f'--storage {p.storage()}')}"


def remove_backup(p: Picker) -> str:
    """The newest stay, so that there is something to restore."""
    return "{{backup:{0}}} --confirm {{backup:{0}}}".format(p.one(list(p.model.backups)[:-3]))


def adopt_backups(p: Picker, owner: str) -> str:
    key = p.one(key for key, backup in p.model.backups.items() if backup.owner == owner)
    if owner == NOBODY:
        return f"--id {{backup:{key}}}"
    return f"--owner {{owner:{key}}} {p.maybe(0.5, f'--id {{backup:{key}}}')}"


def drill_restore(p: Picker) -> str:
    """Mostly of a guest that the first cluster still has, so that both go on to back it up."""
    require(p.site.second_cluster and not p.model.drill)
    key = p.prefer(p.model.backups, lambda key: p.model.backups[key].guest.key in p.model.guests)
    return f"{p.model.backups[key].guest.name} {p.maybe(0.3, f'--id {{backup:{key}}}')}"


def drill_guest(p: Picker) -> Guest:
    if not p.model.drill:
        raise Unsuitable
    p.focus = p.model.guests.get(p.model.drill.guest.key, p.model.drill.guest).name
    return p.model.drill.guest


def drill_backup(p: Picker) -> str:
    keep = p.maybe(0.8, f"--keep {p.one('112')}")
    return f"{drill_guest(p).name} {keep} {p.maybe(0.1, '--label good')} {backup_format(p)}"


def drill_adopt(p: Picker) -> str:
    require(p.model.drill)
    return adopt_backups(p, FIRST)


def expire(p: Picker) -> str:
    require(any(disk.fates == {EXPIRING} for disk in p.model.disks.values()))
    return ""


def outside_image(p: Picker) -> str:
    """A new image, an overlay, or an existing image by any of its paths."""
    new = f"{p.prefer(p.site.folders, p.site.folders[-1].__eq__, 0.4)}/image{p.label}.img --new"
    if p.chance(0.3):
        return new
    key = p.disk(p.node)
    existing = f"{{{p.one(['path', 'mount', 'link'])}:{key}}}"
    if str(p.model.disks[key].path).startswith("rbd:"):  # A file's header cannot name the key of its base.
        return existing
    if p.model.disks[key].node:  # An overlay that all hosts see would have another base on each.
        new = f"{p.site.folders[0]}/image{p.label}.img --new"
    return p.one([existing, f"{new} --base {existing}"])


def outside_define(p: Picker) -> str:
    return f"{p.one(filter(p.model.name_is_free, (*GUEST_NAMES, 'kid')))} {outside_image(p)}"


def outside_attach(p: Picker) -> str:
    guest = p.guest(lambda guest: len(guest.drives) < DRIVES_MAX and not is_on(guest) and "vda" in guest.drives)
    p.node = guest.node
    image = outside_image(p)
    require(not any(f":{key}}}" in image for key in p.model.needs(guest)))
    mode = "" if "--base" in image else p.one(["", "", "--mode readonly", "--mode shareable"])
    return f"{guest.name} {free_target(guest)} {image} {mode}"


def outside_undefine(p: Picker) -> str:
    guest = p.guest(managed=False)
    p.node = guest.node
    return guest.name


def outside_remove(p: Picker) -> str:
    bases = {disk.base for disk in p.model.disks.values()}
    key = p.one(key for key in p.model.disks
                if p.is_loose(key) and not p.model.states_needing(key) and key not in bases)
    p.node = p.model.disks[key].node or p.node
    return f"{{path:{key}}}"


DRAWS = {
    "vm create": Draw(12, create),
    "vm define": Draw(1, define),
    "vm import": Draw(1, lambda p: f"{{file}} --name {p.new_name()} --node {p.host()} --storage {p.storage()}"),
    "vm adopt": Draw(4, adopt),
    "vm clone": Draw(4, clone_or_its_snapshot),
    "vm snapshot": Draw(6, lambda p: f"{p.guest().name} snap{p.label}"),
    "vm remove-snapshot": Draw(3, lambda p: "{0.name} {1}".format(*snapshot_of(p))),
    "vm attach": Draw(7, attach),
    "vm detach": Draw(7, detach),
    "vm set": Draw(3, change),
    "vm rename": Draw(3, lambda p: f"{p.guest().name} {p.new_name()}"),
    "vm undefine": Draw(1, lambda p: p.guest().name),
    "vm delete": Draw(6, lambda p: "{0} --confirm {0}".format(p.guest().name)),
    "vm start": Draw(2, start),
    "vm stop": Draw(8, lambda p: p.guest(is_on).name),
    "vm shutdown": Draw(2, lambda p: p.guest(is_on).name),
    "vm reset": Draw(1, lambda p: p.guest(is_on).name),
    "vm pause": Draw(2, lambda p: p.guest(is_on).name),
    "vm resume": Draw(10, lambda p: p.guest(lambda guest: guest.power == "paused").name),
    "vm migrate": Draw(7, migrate),
    "vm revert": Draw(7, revert),
    "vm confirm": Draw(2, lambda p: p.guest(lambda guest: p.model.history(guest.key)).name),
    "node evacuate": Draw(4, lambda p: p.guest(is_on).node),
    "node restore": Draw(40, lambda p: p.one(sorted(p.model.evacuated))),
    "network add": Draw(1.5, lambda p: f"{p.one(NETWORK_NAMES)} --on br0 --vlan {p.one([20, 30])}"),
    "network remove": Draw(1, lambda p: p.one(NETWORK_NAMES)),
    "volume create": Draw(3, lambda p: f"{p.new_volume()} 1M --node {p.host()} {p.maybe(0.5, '--sparse')}"),
    "volume upload": Draw(0.5, lambda p: f"{{file}} {p.new_volume()} --node {p.host()}"),
    "volume download": Draw(0.5, lambda p: f"{{url}} {p.new_volume()} --sha256 {{sha256}} --node {p.host()}"),
    "volume extend": Draw(1, lambda p: p.volume("+1M")),
    "volume rename": Draw(2, lambda p: p.volume(p.one(VOLUME_NAMES))),
    "volume snapshot": Draw(1, lambda p: p.volume(p.one(VOLUME_NAMES))),
    "volume copy": Draw(1, lambda p: f"{p.volume(p.new_volume())} --to {p.host()}"),
    "volume migrate": Draw(2, lambda p: f"{p.volume(p.new_volume())} --to {p.host()}"),
    "volume remove": Draw(7, lambda p: p.volume()),
    "volume forget": Draw(1, forget),
    "volume confirm": Draw(4, confirm),
    "backup run": Draw(9, back_up),
    "backup adopt": Draw(2, lambda p: adopt_backups(p, p.one([NOBODY, NOBODY, SECOND]))),
    "walk copy": Draw(0.3, lambda p: ""),
    "walk untag": Draw(0.5, lambda p: p.guest().name),
    "backup restore": Draw(7, restore),
    "backup remove": Draw(4, remove_backup),
    "backup check": Draw(0.5, lambda p: "vault"),
    "walk expire": Draw(1, expire),
    "drill restore": Draw(8, drill_restore),
    "drill backup": Draw(5, drill_backup),
    "drill adopt": Draw(1, drill_adopt),
    "drill delete": Draw(3, lambda p: drill_guest(p).name),
    "outside define": Draw(3, outside_define),
    "outside attach": Draw(2, outside_attach),
    "outside undefine": Draw(1, outside_undefine),
    "outside remove": Draw(0.5, outside_remove),
}
