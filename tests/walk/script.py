"""The text form of a walk. README.md describes it."""
import re
from dataclasses import dataclass

REFERENCE = re.compile(r"\{(\w+):([^}]+)\}")


@dataclass(frozen=True)
class Command:
    label: str
    node: str
    way: str
    words: tuple[str, ...]

    def __str__(self) -> str:
        return " ".join((self.label, self.node, self.way, *self.words))

    @property
    def name(self) -> str:
        return " ".join(self.words[:2])

    @property
    def arguments(self) -> list[str]:
        """The words between the name and the first option."""
        end = next((i for i, word in enumerate(self.words) if word.startswith("--")), len(self.words))
        return list(self.words[2:end])

    def values(self, option: str) -> list[str]:
        return [value for word, value in zip(self.words, self.words[1:]) if word == f"--{option}"]

    def value(self, option: str, default: str = "") -> str:
        return (self.values(option) or [default])[0]

    def has(self, option: str) -> bool:
        return f"--{option}" in self.words

    def refers_to(self) -> set[str]:
        """The labels of the commands whose results it uses."""
        return {re.split("[.:]", target)[0] for _, target in REFERENCE.findall(" ".join(self.words))}


Step = tuple[Command, ...]  # These commands run at the same time.


def parse_step(line: str) -> Step:
    parts = [part.split() for part in line.split(" & ")]
    if any(len(words) < 4 for words in parts):
        raise ValueError(f"expected LABEL NODE WAY COMMAND: {line}")
    return tuple(Command(label, node, way, tuple(words)) for label, node, way, *words in parts)


def parse(text: str) -> list[Step]:
    lines = (line.partition("#")[0].strip() for line in text.splitlines())
    return [parse_step(line) for line in lines if line]


def step_text(step: Step) -> str:
    return " & ".join(map(str, step))


def text(steps: list[Step]) -> str:
    return "".join(f"{step_text(step)}\n" for step in steps)
