"""Takes the steps of a walk over containers, and looks at their folders from the inside and from the hosts."""
from copy import deepcopy
from dataclasses import replace
from typing import Iterator

import container_site
from backup_containers import repository
from client import Client, Outcome
from cluster import wait_for
from container_model import COVER, FOLDERS, RULES, Container, Containers, source_of, target_of
from container_template import busybox
from folder_site import Daemons
from model import Fault
from rules import Event
from script import REFERENCE, Command, Step
from walker import Report

WRITE_MARK = 'mkdir -p "$0"; chown 100000 "$0"; printf %s "$1" >"$0/mark"'


class ContainerWalker:
    def __init__(self, site: container_site.Site) -> None:
        self.site, self.client, self.model = site, Client(Daemons(site.c)), Containers()
        self.state_ids: dict[str, str] = {}
        self.names: set[str] = set()
        site.template("tiny.tar.gz", busybox())
        repository(site).add()
        for node, folder in self.folders():
            self.host(node).run("sh", "-ec", WRITE_MARK, self.resolve(folder), self.model.mark(node, f"{folder}:"))

    def folders(self) -> Iterator[tuple[str, str]]:
        return ((node, folder) for node, folders in FOLDERS.items() for folder in folders)

    def host(self, node: str) -> container_site.ContainerHost:
        return self.site.hosts[int(node[1:])]

    def resolve(self, word: str) -> str:
        return REFERENCE.sub(lambda found: self.state_ids[found[2]], word).replace("{shared}", str(self.site.shared))

    def change_mount(self, command: Command) -> None:
        node, folder = command.arguments
        if command.name == "outside cover":
            self.model.covered.add((node, folder))
            self.host(node).run("sh", "-ec", f'mount -t tmpfs tmpfs "$0"; {WRITE_MARK}', self.resolve(folder), COVER)
        elif (node, folder) in self.model.covered:
            self.model.covered.remove((node, folder))
            self.host(node).run("umount", "-l", self.resolve(folder))

    def guest_faults(self, name: str, guest: Container) -> Iterator[Fault]:
        shown = wait_for(lambda: [vm for vm in self.client.get(f"vms/{name}")["vms"] if vm.get("hardware")],
                         "its host answers")[0]
        hardware, storage = shown["hardware"], shown["disks"][0]["storage"].partition("/")[0]
        if storage != guest.storage:
            yield Fault(1, "a container is on another storage", f"{name}: {storage}, not {guest.storage}")
        found = {item["value"] for item in hardware["host_devices"]}
        if found != set(map(self.resolve, guest.attached)):
            yield Fault(1, "a container has other attachments", f"{name}: {found}, not {list(guest.attached)}")
        if guest.live is None:
            return
        if bool(hardware["pending"]) != (guest.live != guest.attached):
            yield Fault(1, "the pending changes are wrong", f"{name}: {hardware['pending']} for {guest}")
        seen = self.site.sh(name, "grep -H . /*/mark | sed 's,/mark,,' | while IFS=: read at mark; do "
                                  "echo $at $mark $(touch $at/new || echo ro); done").splitlines()
        wanted = [f"{target_of(value)} {mark}" + " ro" * value.endswith(":ro")
                  for value, mark in guest.live.items() if value != source_of(value)]
        if seen != sorted(wanted):
            yield Fault(1, "a container sees other folders", f"{name}: {seen}, not {wanted}")

    def faults(self) -> Iterator[Fault]:
        for node, folder in self.folders():
            file = self.host(node).file(f"{self.resolve(folder)}/mark")
            if not file.exists() or file.read_text() != self.model.mark(node, f"{folder}:"):
                yield Fault(2, "a folder of the host has lost its contents", f"{folder} on {node}")
        self.names |= self.model.guests.keys()
        for name in sorted(self.names):
            guest = self.model.guests.get(name)
            self.site.becomes(name, {guest.node: "off" if guest.live is None else "running"} if guest else {})
            yield from self.guest_faults(name, guest) if guest else ()

    def note_states(self, label: str, before: Containers) -> None:
        listed = {state["id"]: name for name in self.names for state in self.client.history(name) if state["whole"]}
        for new in listed.keys() - self.state_ids.values():
            self.state_ids[label], self.model.states[label] = new, (listed[new], before.guests[listed[new]])
        self.model.states = {key: state for key, state in self.model.states.items() if self.state_ids[key] in listed}

    def take(self, step: Step) -> Report:
        (command,), before, after = step, self.model, deepcopy(self.model)
        event = Event(command.label, command.node, command.way, command.words)
        if command.words[0] == "outside":
            self.change_mount(command)
            return Report([(event, Outcome("done"))])
        try:
            verdict = RULES[command.name](after, command, command.arguments[0])
            event = replace(event, words=tuple(map(self.resolve, command.words)))
        except KeyError:  # A shortened script refers to something that it has not made.
            return Report()
        plan, outcome = self.client.dry_run(event), self.client.give(event)
        report = Report([(event, outcome)])
        if verdict not in (None, outcome.done):
            report.faults.append(Fault(1, f"a command was wrongly {outcome.result} ({outcome.gist()})", outcome.text))
        if plan.done != outcome.done:
            report.faults.append(Fault(4, "the dry run disagrees", plan.text))
        self.model = after if outcome.done else before
        report.faults += self.faults()
        self.note_states(command.label, before)
        return report
