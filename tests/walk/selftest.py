#!/usr/bin/env python3
"""The tests of the walk that need no daemon: its coverage of the command table, its scripts and its shrinker."""
import fnmatch
import re
import sys
import unittest
from dataclasses import replace
from pathlib import Path

import fixtures_path  # noqa: F401
import script
import shrinker
from draws import DRAWS
from explanation import RULES
from script import Step
from survey import Survey

HERE = Path(__file__).resolve().parent


def writing_commands() -> set[str]:
    table = "".join(path.read_text() for path in (HERE.parents[1] / "node/commands/rows").glob("*.inc"))
    rows = [row for row in re.split(r"^\t\{", table, flags=re.M) if ".writes = true" in row]
    assert len(rows) == table.count(".writes"), "the layout of the command table has changed"
    return {" ".join(re.findall(r'\.(?:noun|verb) = "(.*?)"', row)) for row in rows}


def exemptions() -> list[str]:
    lists = re.findall(r"^\w.*:\n((?: +.*\n)+)", (HERE / "not_drawn.txt").read_text(), re.M)
    return [name.strip() for name in re.findall(r"[^,\n]+", "".join(lists))]


class Coverage(unittest.TestCase):
    drawn = {name for name in DRAWS if not name.startswith(("outside ", "walk ", "drill "))}

    def test_each_writing_command_is_drawn_or_has_a_reason(self) -> None:
        commands = writing_commands()
        listed = {name for pattern in exemptions() for name in fnmatch.filter(commands, pattern)}
        self.assertEqual(commands - listed, self.drawn, "each belongs in either draws.py or not_drawn.txt")

    def test_each_reason_is_for_a_command(self) -> None:
        commands = writing_commands()
        self.assertEqual([pattern for pattern in exemptions() if not fnmatch.filter(commands, pattern)], [])

    def test_each_drawn_command_has_a_rule(self) -> None:
        self.assertEqual(self.drawn - set(RULES), set())


class Scripts(unittest.TestCase):
    def test_text_survives_parsing(self) -> None:
        text = "1 n1 kill:30:n2 vm delete web --confirm web\n2 n2 job {advice:1.1} & 3 n1 http vm stop db\n"
        self.assertEqual(script.text(script.parse(f"# a remark\n\n{text}")), text)

    def test_an_incomplete_line_is_refused(self) -> None:
        self.assertRaises(ValueError, script.parse, "vm stop web")


class Surveys(unittest.TestCase):
    def test_only_the_changes_are_named(self) -> None:
        old = Survey({}, {}, [], {}, {}, [], {}, set(), {}, set(), networks={"lan": "br0", "dmz": "br1"})
        new = replace(old, evacuated={"n1"}, networks={"lan": "br0"})
        self.assertEqual(list(new.changes_since(old)),
                         ["evacuated was set(), and is {'n1'}", "networks[dmz] was br1, and is None"])


class Shrinker(unittest.TestCase):
    def test_only_the_causes_remain(self) -> None:
        def fails(steps: list[Step]) -> bool:
            return {"3", "17", "40"} <= {step[0].label for step in steps}
        steps = script.parse("".join(f"{label} n1 cli vm stop web\n" for label in range(1, 41)))
        self.assertEqual(shrinker.shrink(steps, fails), [steps[2], steps[16], steps[39]])

    def test_pairs_and_ways_remain_only_if_they_matter(self) -> None:
        def fails(steps: list[Step]) -> bool:
            return all(part in script.text(steps) for part in ("stop b", "stop c", "job vm stop d"))
        steps = script.parse("1 n1 cli vm stop a & 2 n1 cli vm stop b\n3 n1 http vm stop c\n4 n1 job vm stop d")
        self.assertEqual(script.text(shrinker.shrink(steps, fails)),
                         "2 n1 cli vm stop b\n3 n1 cli vm stop c\n4 n1 job vm stop d\n")

    def test_a_command_stays_while_the_last_refers_to_it(self) -> None:
        steps = script.parse("1 n1 cli vm delete a\n2 n1 cli vm stop b\n3 n1 cli {advice:1.1}")
        self.assertEqual(shrinker.shrink(steps, lambda steps: True), [steps[0], steps[2]])

    def test_guesses_follow_changes(self) -> None:
        steps = script.parse("".join(f"{label} n1 cli vm stop web\n" for label in range(4)))
        changed, used = [{"a"}, {"other"}, {"a", "b"}, set()], [set(), set(), set(), {"b"}]
        first, second, *_, last = shrinker.guesses(steps, changed, used)
        self.assertEqual([first, second, last], [steps[2:], [steps[0], *steps[2:]], steps])


if __name__ == "__main__":
    result = unittest.main(exit=False).result
    failed = len(result.failures) + len(result.errors)
    print(f"{result.testsRun - failed} passed, {failed} failed, 0 skipped")
    sys.exit(bool(failed))
