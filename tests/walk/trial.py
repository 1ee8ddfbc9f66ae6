"""One walk or replay on a new cluster. run.py starts it in namespaces of its own, and reads its journal."""
import itertools
import json
import os
import sys
import time
import traceback
from pathlib import Path
from subprocess import TimeoutExpired
from typing import Any, Iterable, Iterator

import fixtures_path  # noqa: F401
import container_site
import lab
import script
from access import Site
from cluster import Failure
from container_draws import container_steps
from container_walker import ContainerWalker
from folder_site import FolderSite
from generator import Generator
from model import Fault
from pool_site import CephWalkSite
from script import Step
from walker import Report, Walker


def entry(step: Step, report: Report) -> dict[str, Any]:
    names = " & ".join(event.name for event, _ in report.given)
    return {"step": script.step_text(step), "names": names, "changed": sorted(report.changed),
            "given": [(" ".join(event.words), outcome.result) for event, outcome in report.given],
            "kinds": [f"{fault.invariant} {fault.kind}" for fault in report.faults],
            "faults": [" ".join(str(fault).split()) for fault in report.faults],
            "subjects": sorted(report.subjects)}


def narrate(step: Step, report: Report, seconds: float) -> None:
    print(f"{script.step_text(step)}  # {seconds:.1f} s" + ", skipped" * (not report.given))
    for event, outcome in report.given:
        resolved = f"{' '.join(event.words)}: " * bool(event.inputs)
        print(f"    # {resolved}{outcome.result}: {' '.join(outcome.text.split())}")
    for fault in report.faults:
        print(f"    # FAULT {' '.join(str(fault).split())}")


def walk(site: Site, order: dict[str, Any]) -> Iterator[dict[str, Any]]:
    walker = Walker(site)
    steps: Iterable[Step] = script.parse(order.get("script", ""))
    if "seed" in order:
        steps = itertools.chain(steps, Generator(walker, order["seed"]).steps(order["commands"]))
    return follow(walker, steps, order["go_on"])


def walk_containers(clusters: list[Any], order: dict[str, Any]) -> Iterator[dict[str, Any]]:
    with container_site.site(clusters) as site:
        walker = ContainerWalker(site)
        steps = container_steps(lambda: walker.model, order["seed"], order["containers"]) if "seed" in order else \
            script.parse(order["script"])
        yield from follow(walker, steps, order["go_on"])


def follow(walker: Walker | ContainerWalker, steps: Iterable[Step], go_on: bool) -> Iterator[dict[str, Any]]:
    for step in steps:
        started, stuck = time.monotonic(), False
        try:
            report = walker.take(step)
        except (Failure, OSError, TimeoutExpired) as error:
            traceback.print_exc()
            report, stuck = Report(faults=[Fault(5, "the cluster is stuck", str(error))]), True
        narrate(step, report, time.monotonic() - started)
        yield entry(step, report)
        if stuck or (report.faults and not go_on):
            return


def main(folder: Path) -> int:
    lab.enter(0)
    os.environ["TMPDIR"] = str(folder)
    os.environ["PATH"] += ":/usr/sbin:/sbin"
    clusters: list[Any] = []
    order = json.loads((folder / "order").read_text())
    containers = "containers" in order or " ct create " in order.get("script", "")
    site = CephWalkSite if order.get("ceph") else FolderSite
    with (folder / "journal").open("w") as journal:
        for line in walk_containers(clusters, order) if containers else walk(site(clusters), order):
            print(json.dumps(line), file=journal, flush=True)
    problems = [problem for cluster in clusters for problem in cluster.close()]
    print(*problems, sep="\n")
    return int(bool(problems))


if __name__ == "__main__":
    sys.exit(main(Path(sys.argv[1])))
