"""Random choices among the things that the model has."""
import random
from typing import Callable, Iterable, TypeVar

from access import Site
from model import PLAIN, Guest, Model
from promises import VOLUME_NAMES

GUEST_NAMES = ("web", "db", "app")
T = TypeVar("T")


class Unsuitable(Exception):
    """The model has nothing for this command."""


class Picker:
    """Prefers the guest name of the previous command, because most faults need several commands on one guest."""

    def __init__(self, site: Site, model: Model, seed: int) -> None:
        self.site, self.model, self.random = site, model, random.Random(seed)
        self.focus, self.node, self.label = GUEST_NAMES[0], site.hosts[0], ""

    def one(self, things: Iterable[T]) -> T:
        choices = list(things)
        require(choices)
        return self.random.choice(choices)

    def chance(self, probability: float) -> bool:
        return self.random.random() < probability

    def maybe(self, probability: float, words: str) -> str:
        return words if self.chance(probability) else ""

    def prefer(self, things: Iterable[T], test: Callable[[T], object], probability: float = 0.8) -> T:
        choices = list(things)
        better = list(filter(test, choices))
        return self.one(better if better and self.chance(probability) else choices)

    def guest(self, test: Callable[[Guest], object] = bool, managed: bool = True) -> Guest:
        guests = (guest for guest in self.model.guests.values() if guest.managed == managed and test(guest))
        guest = self.prefer(guests, lambda guest: guest.name == self.focus)
        self.focus = guest.name
        return guest

    def new_name(self) -> str:
        names = GUEST_NAMES if self.chance(0.05) else filter(self.model.name_is_free, GUEST_NAMES)
        return self.prefer(names, self.focus.__eq__)

    def host(self) -> str:
        return self.one(self.site.hosts)

    def other_host(self, node: str) -> str:
        return self.one(host for host in self.site.hosts if host != node)

    def storage(self) -> str:
        return self.prefer(self.site.storages, next(iter(self.site.storages)).__eq__, 0.3)

    def new_volume(self) -> str:
        return f"{self.storage()}/{self.one(VOLUME_NAMES)}"

    def disk(self, node: str) -> str:
        """A recent image on that host. An overlay that has lost its base shows no origin."""
        return self.one([key for key, disk in self.model.disks.items()
                         if disk.node in ("", node) and self.model.visible(key).origin][-8:])

    def volume_key(self, node: str = "") -> str:
        keys = (key for key, disk in self.model.disks.items() if disk.volume and (not node or disk.node in ("", node)))
        return self.prefer(keys, self.is_loose, 0.6)

    def volume(self, arguments: str = "") -> str:
        key = self.volume_key()
        node = self.model.disks[key].node
        return f"{{volume:{key}}} {arguments} {node and f'--node {node}'}"

    def is_loose(self, key: str) -> bool:
        return self.model.disks[key].fates == {PLAIN} and not self.model.users(key)


def require(condition: object) -> None:
    if not condition:
        raise Unsuitable
