"""The second cluster, as `drill VERB` in scripts. Its first command starts it."""
from dataclasses import replace

import stamps
from access import Site
from client import Outcome
from cluster import Failure
from rules import Event, input_number
from survey import Surveyor


def command_of(event: Event) -> Event:
    verb, *rest = event.words[1:]
    words = {"restore": ("backup", "restore", *rest, "--node", "n1", "--storage", "ssd"),
             "backup": ("backup", "run", *rest),
             "adopt": ("backup", "adopt", *rest),
             "delete": ("vm", "delete", *rest, "--confirm", *event.arguments)}
    return replace(event, node="n1", words=words[verb])


class Drill:
    def __init__(self, first: Site) -> None:
        self.start = first.second_cluster
        self.started: Surveyor | None = None

    @property
    def surveyor(self) -> Surveyor:
        if not self.start:
            raise Failure("this site has no second cluster")
        self.started = self.started or Surveyor(self.start())
        return self.started

    def dry_run(self, event: Event) -> Outcome:
        return self.surveyor.client.dry_run(command_of(event))

    def give(self, event: Event) -> Outcome:
        if event.name == "drill backup":
            self.write(input_number(event.label))
        outcome = self.surveyor.client.give(command_of(event))
        self.surveyor.settle()
        return outcome

    def write(self, number: int) -> None:
        site = self.surveyor.site
        for domain in self.surveyor.domains():
            for path in domain.firmware_paths.values():
                site.write(domain.node, path, stamps.mark(stamps.STAMP, number))
            for path in (drive.path for drive in domain.drives.values() if drive.private):
                for offset, data in stamps.patches(site.read(domain.node, path), number).items():
                    site.write(domain.node, path, data, offset)

    def guests(self) -> dict[tuple[str, str], dict[str, object]]:
        if not self.started:
            return {}
        return {(domain.uuid, domain.name):
                {**{target: stamps.contents(self.started.site.read(domain.node, drive.path))
                    for target, drive in domain.drives.items() if drive.private},
                 **{kind: stamp for kind, stamp in domain.firmware.items() if stamp}}
                for domain in self.started.domains()}
