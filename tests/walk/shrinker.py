"""Shortens a script that shows a fault. Each attempt needs a new cluster, so the likely cuts are tried first."""
from dataclasses import replace
from typing import Callable, Iterator

from script import Step

Test = Callable[[list[Step]], bool]


def related(steps: list[Step], changed: list[set[str]], subjects: set[str]) -> list[Step]:
    """The last step, and those that changed one of the subjects or something that these depend on."""
    chosen: list[Step] = []
    subjects, labels = set(subjects), set[str]()
    for step, changes in reversed(list(zip(steps, changed))):
        if not chosen or changes & subjects or any(command.label in labels for command in step):
            chosen.insert(0, step)
            subjects |= changes
            labels = labels.union(*(command.refers_to() for command in step))
    return chosen


def without_orphans(steps: list[Step]) -> list[Step]:
    """Drops the commands that refer to one that is not in the script."""
    labels: set[str] = set()
    result = []
    for step in steps:
        if rest := tuple(command for command in step if command.refers_to() <= labels):
            result.append(rest)
            labels |= {command.label for command in rest}
    return result


def simpler_forms(step: Step) -> Iterator[list[Step]]:
    if len(step) > 1:
        yield from ([(command,)] for command in step)
        yield [(command,) for command in step]
    elif step[0].way != "cli":
        yield [(replace(step[0], way="cli"),)]


def remove_steps(steps: list[Step], fails: Test) -> list[Step]:
    size = max(len(steps) // 3, 1)
    while size:
        end = len(steps) - 1  # The last step shows the fault.
        while end > 0:
            start = max(end - size, 0)
            shorter = without_orphans(steps[:start] + steps[end:])
            if shorter[-1:] == steps[-1:] and fails(shorter):
                steps = shorter
            end = start
        size //= 2
    return steps


def shrink(steps: list[Step], fails: Test) -> list[Step]:
    """`fails` must hold for the steps, and holds for the result."""
    steps = remove_steps(steps, fails)
    for index in reversed(range(len(steps))):
        candidates = (steps[:index] + form + steps[index + 1:] for form in simpler_forms(steps[index]))
        steps = next(filter(fails, candidates), steps)
    return steps
