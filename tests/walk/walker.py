"""Takes one step after another on a site, and checks the invariants after each."""
import contextlib
import itertools
from concurrent.futures import ThreadPoolExecutor
from copy import deepcopy
from dataclasses import dataclass, field, replace
from typing import Iterator

import outside
import stamps
from access import Site
from binding import absorb, domain_of
from client import Client, Outcome
from cluster import Failure, expect, wait_for
from drill import Drill
from explanation import explain
from model import PLAIN, SECOND, Fault, Model
from promises import is_promised
from recovery import state_faults
from references import Resolver, Unresolved
from rules import Event
from script import Step
from survey import Survey, Surveyor

EXPIRY_PAUSE_S = 5  # The master looks for one expired state every 3 s.


@dataclass
class Report:
    given: list[tuple[Event, Outcome]] = field(default_factory=list)
    faults: list[Fault] = field(default_factory=list)
    changed: set[str] = field(default_factory=set)
    subjects: set[str] = field(default_factory=set)


class Walker:
    def __init__(self, site: Site) -> None:
        self.site, self.client, self.resolver = site, Client(site), Resolver(site)
        self.surveyor, self.drill = Surveyor(site), Drill(site)
        self.model = Model(site.hosts, site.storages)
        self.stamps = itertools.count(1)
        self.surveyor.settle()
        self.seen = self.survey()

    def survey(self) -> Survey:
        return replace(self.surveyor.survey(), drill=self.drill.guests())

    def expire(self, node: str) -> Outcome:
        """Waits while the master makes attempts. It may refuse to delete some states."""
        def position() -> int:
            return self.client.get("status")["applied"]
        expect(self.client.essaim(node, "cluster", "set", "keep-sources", "1s").done, "keep-sources is shortened")
        with contextlib.suppress(Failure):
            for _ in self.model.states:
                self.surveyor.settle()
                last = position()
                if any(row["expires"] for row in self.client.get("kept-disks")["kept"]):
                    wait_for(lambda: position() > last, "an expiry begins", EXPIRY_PAUSE_S, 0.1)
        self.surveyor.settle()
        return self.client.essaim(node, "cluster", "set", "keep-sources", "7d")

    def give(self, event: Event) -> Outcome:
        if event.words[0] == "outside":
            return Outcome("done" if outside.perform(self.site, event) else "refused")
        if event.words[0] == "drill":
            return self.drill.give(event)
        if event.name in outside.REPOSITORY_CHANGES:
            uuids = [guest.uuid for name in event.arguments if (guest := self.model.find_guest(name))]
            return Outcome("done" if outside.change_repository(self.site, event, uuids) else "refused")
        if event.name == "walk states":
            return Outcome("done")
        return self.expire(event.node) if event.name == "walk expire" else self.client.give(event)

    def verdict_faults(self, event: Event, plan: Outcome, outcome: Outcome) -> Iterator[Fault]:
        if outcome.done and not plan.done:
            yield Fault(4, f"only the dry run was refused ({plan.gist()})", plan.text)
        if outcome.done or (plan.done and event.way.startswith(("kill", "cancel"))):
            return
        if is_promised(self.model, event):
            invariant = 3 if event.name in ("vm revert", "backup restore", "drill restore", "backup check") else 1
            yield Fault(invariant, f"a valid command was refused ({outcome.gist()})", outcome.text)
        announced = "would be refused" in plan.text or "cannot move" in plan.text  # of one of several guests
        if plan.done and not announced:
            yield Fault(4, f"only the dry run succeeded ({outcome.gist()})", outcome.text)

    def perform(self, events: list[Event], report: Report) -> None:
        event = events[0]
        if len(events) > 1 or event.words[0] in ("outside", "walk"):
            with ThreadPoolExecutor() as pool:
                report.given = list(zip(events, pool.map(self.give, events)))
            return
        plan = (self.drill if event.words[0] == "drill" else self.client).dry_run(event)
        if (seen := self.survey()) != self.seen:
            report.faults.append(Fault(4, "a dry run changed something", "; ".join(seen.changes_since(self.seen))))
        outcome = self.give(event)
        if "may still do so" in outcome.text:  # A cancel cannot take back the request to shut down.
            outcome = self.client.essaim(event.node, "vm", "shutdown", event.arguments[0])
            event = replace(event, words=("vm", "shutdown", event.arguments[0]))
        report.given = [(event, outcome)]
        report.faults += self.verdict_faults(event, plan, outcome)

    def last_operation(self, given: tuple[Event, Outcome]) -> int:
        """A workflow changes its guest in its last child, and another command may come before that."""
        event, outcome = given
        _, shown = self.site.request(event.node, "GET", f"/v1/operations/{outcome.operation}")
        return max([outcome.operation, *(child["operation"] for child in shown.get("children", []))])

    def check(self, report: Report) -> None:
        before, self.seen = self.seen, self.survey()
        first = report.given[0][0]
        if first.words[0] == "outside":
            self.model = deepcopy(self.model)
        else:
            given = sorted(report.given, key=self.last_operation) if len(report.given) > 1 else report.given
            self.model, found = explain(self.model, given, self.seen, before)
            if found and all(outcome.result in ("refused", "undone") for _, outcome in report.given):
                found.insert(0, Fault(4, f"a refused or undone command had an effect ({found[0].kind})", first.name))
            report.faults[:0] = found
        absorb(self.model, self.seen, first.label)

    def write(self, old: Model) -> None:
        """Stands in for the guests' own writes, so that a copy, a backup and their source all differ."""
        model, changed = self.model, self.model.differences(old)
        changed |= {backup.guest.key for key, backup in model.backups.items() if key in changed}
        guests = [guest for key, guest in model.guests.items() if key in changed]
        for guest in guests:
            changed |= {drive.disk for drive in guest.drives.values() if drive.private}
            domain = domain_of(guest, self.seen)
            for path in domain.firmware_paths.values() if domain else ():
                self.site.write(guest.node, path, stamps.mark(stamps.STAMP, next(self.stamps)))
        for key, disk in model.disks.items():
            if key in changed and disk.fates == {PLAIN} and disk.path:
                for offset, data in stamps.patches(self.site.read(disk.node, disk.path), next(self.stamps)).items():
                    self.site.write(disk.node, disk.path, data, offset)

    def states_to_check(self, event: Event, changed: set[str]) -> list[str]:
        return [key for key, state in self.model.states.items() if event.name == "walk states"
                or (state.id and state.guest and changed & {state.owner, *self.model.needs(state.guest)})]

    def take(self, step: Step) -> Report:
        report, old, events = Report(), self.model, []
        for command in step:
            with contextlib.suppress(Unresolved):
                events.append(self.resolver.resolve(old, command))
        if not events:
            return report
        words = {word for event in events for word in event.words}
        report.subjects = {key for key, guest in old.guests.items() if guest.name in words}
        report.subjects |= {key for event in events for key in event.inputs}
        report.subjects |= {SECOND for event in events if event.words[0] == "drill"}
        self.perform(events, report)
        self.surveyor.settle()
        self.check(report)
        for event, outcome in report.given:
            self.resolver.note_advice(self.model, event, outcome)
        report.changed = self.model.differences(old)
        report.faults += state_faults(self.client, self.model, self.states_to_check(events[0], report.changed))
        report.subjects.update(*(fault.subjects for fault in report.faults))
        report.subjects |= {state.owner for key, state in old.states.items() if key in report.subjects}
        if report.changed:
            self.write(old)
            self.seen = self.survey()
            absorb(self.model, self.seen, step[0].label)
        return report
