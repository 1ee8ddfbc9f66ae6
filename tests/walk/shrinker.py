"""Shortens a script that shows a fault. Each attempt needs a new cluster, so the likely cuts are tried first."""
from dataclasses import replace
from typing import Callable, Iterator

from script import Step

Test = Callable[[list[Step]], bool]


def guesses(steps: list[Step], changed: list[set[str]], used: list[set[str]]) -> Iterator[list[Step]]:
    """Ever longer scripts: the steps that changed what the last one used, then what these touched, and so on.

    The sets have keys of the model, which begin with the label of the command that made the thing.
    """
    def concerning(things: set[str]) -> list[Step]:
        chosen: list[Step] = []
        labels: set[str] = set()
        for step, changes, uses in reversed(list(zip(steps, changed, used))):
            if not chosen or changes & things or any(command.label in labels for command in step):
                chosen.insert(0, step)
                labels |= {key.partition(".")[0] for key in uses}
        return chosen

    subjects = used[-1]
    for _ in range(3):
        yield (chosen := concerning(subjects))
        subjects = subjects.union(*(changed[index] | used[index] for index, step in enumerate(steps) if step in chosen))
    yield concerning(subjects.union(*changed))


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
    size = max(len(steps) // 4, 1)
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
    plain: list[Step] = [(replace(command, way="cli"),) for step in steps for command in step]
    steps = remove_steps(plain if plain != steps and fails(plain) else steps, fails)
    for index in reversed(range(len(steps))):
        candidates = (steps[:index] + form + steps[index + 1:] for form in simpler_forms(steps[index]))
        steps = next(filter(fails, candidates), steps)
    return steps
