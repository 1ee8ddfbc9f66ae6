"""case.py: the list of cases. A case is a function named by a sentence of its rule.

A case runs in a process and namespaces of its own, beside others. What those do not divide is the
machine's: block devices and volume groups. A case that uses them is `alone`: such cases run one at a time.
 `lasts` is about how many seconds it takes: the long ones begin first.
A case marked `long` runs only with --long, or when it is named.
"""
import importlib
from pathlib import Path
from typing import Callable, NamedTuple

CASES = []


class Skip(Exception):
    """This machine cannot run the case, and says why."""


class Case(NamedTuple):
    sentence: str
    function: Callable
    lasts: int
    alone: bool
    long: bool


def case(sentence, lasts=5, alone=False, long=False):
    def keep(function):
        assert all(sentence != c.sentence for c in CASES), sentence
        CASES.append(Case(sentence, function, lasts, alone, long))
        return function
    return keep


def load(folder):
    """Imports every module of the folder that defines cases."""
    for path in sorted(Path(folder).glob("*.py")):
        if "\n@case(" in path.read_text():
            importlib.import_module(path.stem)
