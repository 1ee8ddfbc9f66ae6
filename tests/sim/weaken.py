#!/usr/bin/env python3
"""Every rule that can be switched off is noticed, and WEAKEN.md says by what.

weaken.py SIM_BINARY [--rewrite] [--find RULE[,RULE] [--seconds N]]

For each line of weaken.txt: with its rules switched off the run fails, and with any one of them
switched on again it passes, so that it is this rule the run is about. A rule of which another does
the work too is `covered`: its line says by what, and names a model's run or stands beside a line
that switches both off. --rewrite writes WEAKEN.md; --find looks for a seed and shrinks it.
The sweeps of covered rules and the accidents of more than 200 nodes run only under tools/test --long.
"""
import argparse
import functools
import os
import pathlib
import re
import subprocess
import sys
import tempfile
import textwrap

HERE = pathlib.Path(__file__).resolve().parent
STORED = HERE / "weaken.txt"
TABLE = HERE / "WEAKEN.md"
MODELS = HERE.parent / "model"
SHAPES = [(3, "200s"), (5, "600s"), (4, "300s")]
LATER = "fast,operate,locks,torn,relay,large,tiny-limits"  # drawn by themselves: without them a seed means what it meant before there were such things
LARGEST = 200  # nodes of an accident, unless the run is long; some rules have no effect at 100
COVERED = "1..40"  # seeds that must not tell whether a covered rule is there


def call(arguments):
    return run_once(tuple(map(str, arguments)))


@functools.cache
def run_once(command):
    return subprocess.run(command, capture_output=True, text=True)


def rules_of(binary):
    """{name: (rule of lease.md, what the weakened build does)} in the order of weaken.h."""
    listed = call([binary, "sweep", "--weaken", "list"]).stdout.splitlines()
    return {name: (rule, sentence) for name, rule, sentence in (line.split(maxsplit=2) for line in listed)}


class Line:
    def __init__(self, text):
        words, _, self.why = text.partition("#")
        self.why = self.why.strip()
        names, self.how, *self.what = words.split()
        self.rules = names.split(",")

    def run(self, binary, rules):
        """(noticed, the first sentence of what was noticed)"""
        weaken = ["--weaken", ",".join(rules)] if rules else []
        if self.how == "play":
            done = call([binary, "play", "--exact", *weaken, HERE / self.what[0]])
            talk = done.stderr.strip().splitlines()
        elif self.how == "faults":
            done = call([binary, "run", "--faults", HERE / self.what[0], *weaken])
            talk = re.findall(r'"text": "(.*)"', done.stdout) or done.stderr.splitlines()
        elif self.how == "accident":
            name, nodes, duration, seed = self.what
            done = call([binary, "run", "--accident", name, "--nodes", nodes, "--duration", duration, "--seed", seed,
                         *weaken])
            talk = [f"a swarm of {nodes} does not live through '{name}'"]
        else:
            nodes, duration, seed = self.what
            done = call([binary, "run", "--nodes", nodes, "--duration", duration, "--seed", seed, "--without", LATER, *weaken])
            talk = re.findall(r'"text": "(.*)"', done.stdout) or done.stderr.splitlines()
        if done.returncode == 2:
            raise SystemExit(f"weaken.py: {done.stderr}")
        return done.returncode != 0, talk[0] if talk else ""

    def postponed(self):
        expensive = self.how == "covered" or (self.how == "accident" and int(self.what[1]) > LARGEST)
        return expensive and "ESSAIM_SWEEP_SECONDS" not in os.environ

    def named(self):
        if self.how == "covered":
            return self.how
        return " ".join([self.how, *(pathlib.Path(w).name for w in self.what)])


def read_stored():
    lines = [l for l in STORED.read_text().splitlines() if l.strip() and not l.startswith("#")]
    return [Line(l) for l in lines]


def model_runs():
    """{name: must it be violated} of all runs that tests/model/run.py makes."""
    text = (MODELS / "run.py").read_text()
    return {f"{model}/{name}": states == "VIOLATED"
            for model, name, states in re.findall(r'^    \("(\w+)", "([^"]+)", "[^"]*", (\w+),', text, re.M)}


def runs_named(why):
    """{name: must it be violated, or None if there is no such run} of the models' runs in a comment."""
    runs = model_runs()
    return {name: runs.get(name) for name in re.findall(r"[a-z]+/[\w=-]+", why)}


def check_line(binary, line):
    """What is wrong with this line, or None."""
    noticed, _ = line.run(binary, line.rules)
    if not noticed:
        return "is not noticed"
    for spared in line.rules:
        rest = [r for r in line.rules if r != spared]
        if line.run(binary, rest)[0]:
            return f"fails also with {spared} on: it says nothing about that rule"
    return None


def still_covered(binary, line):
    """What a seed notices if this covered rule is off, or None: it has a run of its own then."""
    swept = call([binary, "sweep", "--weaken", ",".join(line.rules), "--stored", "/dev/null", "--seeds", COVERED,
                  "--nodes", "5", "--duration", "600s"])
    return f"is noticed after all: {swept.stderr.strip()}" if swept.returncode else None


def table(rules, lines):
    out = ["# Which run notices a rule that is switched off", "",
           "`essaim-sim sweep --weaken RULE` tries these first. Written by `tests/sim/weaken.py --rewrite`; the",
           "test of the same name keeps it true. *Covered*: another rule does its work too in the space searched;",
           "a model, or a run with that one off too, shows it. Where a model is named beside a run, the run replays",
           "what that weakening of the model (`tests/model/run.py --trace`) found.",
           "", "| rule | of | the weakened build | noticed by |", "|---|---|---|---|"]
    for name, (rule, sentence) in rules.items():
        by = []
        for line in lines:
            if name not in line.rules:
                continue
            others = [r for r in line.rules if r != name]
            covered = line.how == "covered"
            text = f"*{line.how}*: {line.why}" if covered else line.named()
            text += f" with {', '.join(others)} off too" if others else ""
            by.append(text + (f" ({line.why})" if line.why and not covered else ""))
        by = by or ["`essaim-sim ops`, as all of the engine's (`tests/sim/ops.py`)"]
        out.append(f"| {name} | {rule} | {sentence} | {'; '.join(by)} |")
    named = {name for line in lines for name in runs_named(line.why)}
    rest = [name for name, violated in model_runs().items() if violated and name not in named]
    if rest:
        out += ["", "Weakenings of the models that no switch of the simulator makes, so that only the model shows that those",
                "rules are needed:", "", *textwrap.wrap(", ".join(rest), 110, break_on_hyphens=False)]
    else:
        out += ["", "Each weakening of the models has its switch here."]
    return "\n".join(out) + "\n"


def find(binary, names, seconds):
    """The first seed that fails only with the rules off, shrunk into a file."""
    for nodes, duration in SHAPES:
        swept = call([binary, "sweep", "--weaken", names, "--stored", "/dev/null", "--seeds", "1..100000", "--nodes",
                      nodes, "--duration", duration, "--budget", f"{seconds}s", "--keep-going"])
        for seed in re.findall(r"^seed (\d+) at", swept.stderr, re.M):
            shape = ["--nodes", nodes, "--duration", duration, "--seed", seed]
            if call([binary, "run", *shape]).returncode:
                continue
            path = pathlib.Path(tempfile.gettempdir()) / f"{names}.faults"
            print(call([binary, "shrink", *shape, "--weaken", names, "--write-faults", path]).stdout)
            if call([binary, "run", "--faults", path]).returncode == 0:
                print(f"{path}: fails with {names} off, passes with all rules on")
                return 0
    print(f"no seed fails with {names} off alone")
    return 1


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary")
    parser.add_argument("--rewrite", action="store_true")
    parser.add_argument("--find")
    parser.add_argument("--seconds", type=int, default=5)
    options = parser.parse_args()
    if options.find:
        return find(options.binary, options.find, options.seconds)
    rules, lines = rules_of(options.binary), read_stored()
    wrongs = []
    for line in lines:
        unknown = [r for r in line.rules if r not in rules]
        wrong = f"names no rule: {unknown}" if unknown else None
        if not wrong and not line.postponed():
            wrong = (still_covered if line.how == "covered" else check_line)(options.binary, line)
        models = runs_named(line.why)
        if not wrong and not all(violated or (violated is False and line.how == "covered") for violated in models.values()):
            wrong = f"names a model's run that is not made, or not violated: {models}"
        print(f"{'not ok' if wrong else 'only with --long:' if line.postponed() else 'ok'} {','.join(line.rules)}: {line.named()} {wrong or ''}".rstrip())
        wrongs += [wrong] if wrong else []
    core = "".join(p.read_text() for room in ("gossip", "actions", "simulator") for p in sorted((HERE.parent.parent / room).rglob("*.c")))
    for name, (rule, _) in rules.items():
        switch = re.sub("^WEAK_ENGINE_", "ENGINE_WEAK_", f"WEAK_{name.upper().replace('-', '_')}")
        if f"{switch})" not in core and f"{switch} " not in core:
            wrongs.append(name)
            print(f"not ok {name}: there is no such switch")
        alone = [l for l in lines if l.rules == [name]]
        along = [l for l in lines if name in l.rules and len(l.rules) > 1]
        if rule == "engine" and not alone:
            continue  # ops.py switches each of these off
        if not any(l.how != "covered" or along or runs_named(l.why) for l in alone):
            wrongs.append(name)
            print(f"not ok {name}: no run of its own, no model's run, no run beside another rule")
    text = table(rules, lines)
    if options.rewrite:
        TABLE.write_text(text)
    elif not TABLE.exists() or TABLE.read_text() != text:
        wrongs.append("table")
        print("not ok WEAKEN.md is not what weaken.txt says: run tests/sim/weaken.py SIM_BINARY --rewrite")
    print(f"{sum(not line.postponed() for line in lines) + len(rules) + 1 - len(wrongs)} passed, {len(wrongs)} failed, 0 skipped")
    return 1 if wrongs else 0


if __name__ == "__main__":
    sys.exit(main())
