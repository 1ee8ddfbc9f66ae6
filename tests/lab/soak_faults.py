"""The faults and operations of the soak test, and schedules of them.

A schedule has a line `round` before each round, and one line for each step:

    START DURATION KIND TARGETS [DETAIL]        for example: 12 30 carrier home,other replication

Times are seconds since the start of the round. The duration `-` means until the repair. The targets are `home`, where
the guest runs when the round starts, `other` and `witness`.
"""
import contextlib
import random
import time
from typing import Callable, Iterator, NamedTuple

from machine import Broken
from site_of import wait_for
from soak_guest import PLACES, RECORD_SPACING
from soak_site import WITNESS, SoakSite

FAULTS_PER_ROUND = (7, 7, 6)
HOST_ROLES = ("home", "other")
ROLES = (*HOST_ROLES, "witness")
LINKS = {"cluster": (0,), "replication": (1,), "both": (0, 1)}


class Step(NamedTuple):
    start: int
    duration: int | None
    kind: str
    targets: tuple[str, ...]
    detail: str = ""

    def __str__(self) -> str:
        duration = "-" if self.duration is None else self.duration
        return f"{self.start} {duration} {self.kind} {','.join(self.targets)} {self.detail}".strip()


# ---- faults: each lasts while its context is open ----

@contextlib.contextmanager
def switched(site: SoakSite, names: list[str], switches: list, entries: list) -> Iterator[None]:
    def apply() -> None:
        for name in names:
            site.apply_switches(name)
    with site.lock:
        switches += entries
        apply()
    yield
    with site.lock:
        for entry in entries:
            switches.remove(entry)
        apply()


@contextlib.contextmanager
def scripted(site: SoakSite, names: list[str], begin: str, end: str = "") -> Iterator[None]:
    def attempt(name: str, script: str) -> bool:
        try:
            return bool(site[name].try_(script, limit=40)[0] == 0)
        except (Broken, OSError):  # Another fault has switched it off.
            return False
    site.at_once(lambda machine: attempt(machine.name, begin), names)
    yield
    if end:
        site.at_once(lambda machine: wait_for(lambda: attempt(machine.name, end), f"{machine.name}: {end}",
                                              limit=400, step=3), names)


Fault = contextlib.AbstractContextManager[None]


def carrier(site: SoakSite, names: list[str], network: str) -> Fault:
    return switched(site, names, site.cut_links, [(name, link) for name in names for link in LINKS[network]])


def drop(site: SoakSite, names: list[str], detail: str) -> Fault:
    """The detail is NETWORK:PERCENT, or NETWORK:large as with a wrong MTU. Only incoming packets are dropped."""
    network, percent = detail.split(":")
    match = "meta length > 1200" if percent == "large" else f"numgen random mod 101 <= {percent}"
    rules = "".join(f"add rule inet soak in iifname eth{link} {match} drop; " for link in LINKS[network])
    return scripted(site, names,
                    f"nft 'add table inet soak; add chain inet soak in {{ type filter hook input priority 0; }}; "
                    f"{rules}'", "nft 'add table inet soak; delete table inet soak'")


@contextlib.contextmanager
def disk_fails(site: SoakSite, names: list[str], _: str) -> Iterator[None]:
    for name in names:
        site.data_disk(name).fail(True)
    yield
    for name in names:
        site.data_disk(name).fail(False)


def bad_sector(site: SoakSite, names: list[str], _: str) -> Fault:
    """One block of the thin pool's data gives errors. The guest has it cached, so its host reads it."""
    # A record in the first chunk that is not rewritten: QEMU would fail every write after a failed one.
    number = min(set(range(16)) - {place // 8 for place in PLACES})
    chunk = (f"id=$(dmsetup table $(drbdadm sh-ll-dev {site.resource}) | cut -d' ' -f5); "
             "dmsetup message vg0-pool-tpool 0 reserve_metadata_snap; "
             "chunk=$(thin_dump -m --dev-id $id /dev/mapper/vg0-pool_tmeta | grep -m 1 _mapping | cut -d'\"' -f4); "
             "dmsetup message vg0-pool-tpool 0 release_metadata_snap")
    table = "exec 9>/run/sector; flock 9; set -- $(dmsetup table vg0-pool_tdata | head -n 1); " \
            "size=$(blockdev --getsz /dev/mapper/vg0-pool_tdata)"
    load = "dmsetup load vg0-pool_tdata && dmsetup resume --noudevsync vg0-pool_tdata"
    read = f"dd if=/dev/essaim/mirror/web of=/dev/null bs={RECORD_SPACING} skip={number} count=1 iflag=direct"
    return scripted(site, names[:1],
                    f"{table}; {chunk}; at=$((${{chunk:?}} * 128 + {number * 8})); "
                    "printf '%s\\n' \"0 $at linear $4 $5\" \"$at 8 error\" "
                    f'"$((at + 8)) $((size - at - 8)) linear $4 $(($5 + at + 8))" | {load}; '
                    f"setsid {read} 9>&- </dev/null >/dev/null 2>&1 &",
                    f'{table}; echo "0 $size linear $4 $5" | {load}')


def disk_hangs(site: SoakSite, names: list[str], _: str) -> Fault:
    return switched(site, names, site.hanging, names)


def disk_fills(site: SoakSite, names: list[str], _: str) -> Fault:
    """A full pool accepts writes again only after its next commit, which `dmsetup status` causes."""
    return scripted(site, names, "flock /run/filler dd if=/dev/zero of=/dev/vg0/filler bs=1M oflag=direct",
                    "[ -e /dev/vg0/filler ] || lvchange -ay vg0/filler; "
                    "flock /run/filler blkdiscard /dev/vg0/filler && dmsetup status vg0-pool-tpool")


def kill(site: SoakSite, names: list[str], daemon: str) -> Fault:
    """essaimd stays away for the duration. systemd restarts the others at once."""
    script = f"systemctl kill --kill-whom=main -s KILL {daemon}"
    if daemon != "essaimd":
        return scripted(site, names, script)
    return scripted(site, names, f"{script}; systemctl stop essaimd", "systemctl start --no-block essaimd")


def reboot(site: SoakSite, names: list[str], _: str) -> Fault:
    return scripted(site, names, "systemctl reboot --no-block")


@contextlib.contextmanager
def power_cut(site: SoakSite, names: list[str], _: str) -> Iterator[None]:
    with switched(site, [], site.unplugged, names):
        with site.lock:
            for name in names:
                site[name].process.kill()  # All go off together, before any is waited for.
            for name in names:
                site[name].power_off()
        yield


@contextlib.contextmanager
def dead(site: SoakSite, names: list[str], _: str) -> Iterator[None]:
    """The host is off and declared dead, and the administrator works with one copy."""
    with power_cut(site, names, ""):
        declare = f"node declare-dead {names[0]} --confirm {names[0]} --detach"
        for _attempt in range(10):
            time.sleep(2)
            if "operation" in site.ask(WITNESS, declare):
                break
        time.sleep(2)
        for words in ("volume extend mirror/web +1M", "volume create mirror/spare 4M"):
            site.ask(WITNESS, f"{words} --detach")
        yield


# ---- operations: they may be refused or fail ----

def operation(words: str) -> Callable[[SoakSite, list[str], str], Fault]:
    @contextlib.contextmanager
    def begin(site: SoakSite, names: list[str], _: str) -> Iterator[None]:
        site.ask(WITNESS, words.format(host=names[0]) + " --detach")
        yield
    return begin


OPERATIONS = {"migrate": operation("vm migrate web --to {host}"), "extend": operation("volume extend mirror/web +1M"),
              "verify": operation("drbd verify mirror/web"),
              "replace": operation("drbd replace mirror/web --node {host} --with {host}"),
              "backup": operation("backup run web --to on-{host}")}
FAULTS: dict[str, Callable[[SoakSite, list[str], str], Fault]] = {
    "carrier": carrier, "drop": drop, "disk-fails": disk_fails, "disk-hangs": disk_hangs, "disk-fills": disk_fills,
    "bad-sector": bad_sector, "kill": kill, "reboot": reboot, "power-cut": power_cut}
KINDS = FAULTS | OPERATIONS | {"dead": dead, "snapshot": operation("vm snapshot web")}
SCRIPTED = ("drop", "bad-sector", "disk-fills", "kill", "reboot")  # These need a running host.
BOOTING = ("reboot", "power-cut", "dead")


# ---- schedules ----

def draw_fault(rng: random.Random, kinds: list[str], start: int) -> Step:
    kind = rng.choice(kinds)
    roles = ROLES if kind in ("carrier", "power-cut") else HOST_ROLES
    count = rng.choice((1, 1, 2, 3) if kind == "power-cut" else (1, 1, 1, 2))
    network = rng.choice(("replication", "replication", "cluster", "both"))
    details = {"carrier": network, "drop": f"{network}:{rng.choice((30, 100, 'large'))}",
               "kill": rng.choice(("essaimd", "essaimd", "essaim-hand", "libvirtd"))}
    targets = tuple(sorted(rng.sample(roles, 1 if kind == "bad-sector" else count)))
    if kind == "carrier" and "witness" in targets:
        details[kind] = "both"
    return Step(start, rng.choice((3, 12, 30, None, None)), kind, targets, details.get(kind, ""))


def takes_effect(fault: Step, earlier: list[Step]) -> bool:
    for step in earlier:
        repeats = step.kind == fault.kind and (step.duration is None or step.start + step.duration >= fault.start)
        if set(step.targets) & set(fault.targets) and (repeats or (step.kind in BOOTING and fault.kind in SCRIPTED)):
            return False
    return True


def draw_round(rng: random.Random, count: int, with_boots: bool) -> list[Step]:
    faults: list[Step] = []
    start = 5
    if with_boots and rng.random() < 0.5:
        faults.append(Step(start, None, "dead", (rng.choice(HOST_ROLES),)))
        start += 15
    while len(faults) < count:
        kinds = [kind for kind in FAULTS if with_boots or kind not in BOOTING] + ["carrier"]
        if with_boots and len(faults) == count - 1 and not any(fault.kind == "power-cut" for fault in faults):
            kinds = ["power-cut"]
        fault = draw_fault(rng, kinds, start)
        if takes_effect(fault, faults):
            faults.append(fault)
            start += rng.choice((0, 2, 6, 12, 20))
        elif rng.random() < 0.01:  # The round may have no room left for another fault.
            return draw_round(rng, count, with_boots)
    # Most operations are refused once a copy is missing, so one begins just before the first fault.
    moments = (rng.randrange(5), rng.randrange(5, start + 1))
    operations = [Step(moment, 0, kind, ("home" if kind == "backup" else "other",))
                  for moment, kind in zip(moments, rng.choices([*OPERATIONS, "migrate"], k=2))]
    return sorted(faults + operations, key=lambda step: step.start)


def with_snapshot(rng: random.Random, steps: list[Step]) -> list[Step]:
    """It needs both copies, so it comes first. The faults begin while it is taken, or after it."""
    lead = rng.choice((0, 3, 20))
    return [Step(0, 0, "snapshot", ("home",)), *(step._replace(start=step.start + lead) for step in steps)]


def draw_schedule(seed: int) -> list[list[Step]]:
    """An emulated boot takes longer than a round, so only the last round has reboots and power cuts."""
    rng = random.Random(seed)
    rounds = [draw_round(rng, count, number == len(FAULTS_PER_ROUND))
              for number, count in enumerate(FAULTS_PER_ROUND, 1)]
    return [with_snapshot(rng, steps) for steps in rounds]


def format_schedule(rounds: list[list[Step]]) -> str:
    return "".join("round\n" + "".join(f"{step}\n" for step in steps) for steps in rounds)


def parse_schedule(text: str) -> list[list[Step]]:
    rounds: list[list[Step]] = []
    for words in filter(None, map(str.split, text.splitlines())):
        if words == ["round"]:
            rounds.append([])
        elif rounds and len(words) in (4, 5) and words[2] in KINDS and set(words[3].split(",")) <= set(ROLES):
            duration = None if words[1] == "-" else int(words[1])
            rounds[-1].append(Step(int(words[0]), duration, words[2], tuple(words[3].split(",")), *words[4:]))
        else:
            raise ValueError(f"not a step of a round: {' '.join(words)}")
    return rounds
