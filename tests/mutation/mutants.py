"""Finds the mutants of a C file, and rewrites the file so that any of them can be selected at run time.

Every elementary condition gives three mutants: "false", "true" and "negate". An elementary condition is an operand of
&& or ||, or the whole condition of an `if` or of ?:. Every statement that writes to the store, the log, the rows or
the journal gives one, "skip". Every sum or difference of names that is assigned gives one, "operand", in which the
assigned variable takes the place of the first operand. Assertions, loop headers and the switches of weaken.h are left
alone.
"""
import collections
import re

TOKEN = re.compile(r"""/\*.*?\*/|^\#(?:\\\n|[^\n])*|("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|\w+|&&|\|\||->|<<=?|>>=?"""
                   r"""|[-+*/%&|^<>=!]=|\S)""", re.S | re.M)
WRITE = re.compile(r"persist_\w+|log_(cut_above|trim_below|reset)|rows_(put|delete|clear)|ledger_(put_\w+|checkpoint)"
                   r"|put_(row|token|origin|count)|change_(put|drop|audit|job|operation|others)|execution_journal"
                   r"|voter_rewrite_store|writes_note")
ENDS_OPERAND = {"&&", "||", "?", ":", ",", ";", "return", "=", "+=", "-=", "|=", "&="}
OPENING, CLOSING = set("([{"), set(")]}")

Mutant = collections.namedtuple("Mutant", "number path line function change code")


def name_of(mutant):
    """Unlike the number and the line, the name survives edits elsewhere in the file."""
    return f"{mutant.path.rsplit('/', 1)[-1]} {mutant.function} {mutant.change} {mutant.code}"


class Source:
    """The tokens of a file. A span is a pair of token positions, both included."""

    def __init__(self, text):
        self.text = text
        self.matches = [match for match in TOKEN.finditer(text) if match[1]]
        self.words = [match[1] for match in self.matches]
        self.partner, self.function = {}, []
        stack, function = [], None
        for at, word in enumerate(self.words):
            if word in OPENING:
                if not stack:
                    is_body = word == "{" and self.words[at - 1] == ")"
                    function = self.words[self.partner[at - 1] - 1] if is_body else None
                    if function in ("BUILD", "CHECK", "JUDGE"):
                        function = self.words[at - 2]
                stack.append(at)
            elif word in CLOSING:
                self.partner[at] = stack.pop()
                self.partner[self.partner[at]] = at
            self.function.append(function if stack else None)

    def edge(self, at, step, ends):
        """The last token, going from `at` in one direction, before one of `ends` or the enclosing bracket."""
        entering, leaving = (OPENING, CLOSING) if step > 0 else (CLOSING, OPENING)
        while self.words[at + step] not in ends and self.words[at + step] not in leaving:
            at += step
            if self.words[at] in entering:
                at = self.partner[at]
        return at

    def is_elementary(self, first, last):
        first += self.words[first] == "!"
        if self.partner.get(first) == last:
            return self.is_elementary(first + 1, last - 1)
        return not is_switch(self.words[first]) and self.edge(first - 1, 1, {"&&", "||", ";"}) >= last

    def ignored(self):
        """The tokens of assertions, loop headers, and code that runs only when a rule is weakened."""
        for at, word in enumerate(self.words):
            if word in ("assert", "static_assert", "for", "while") or is_switch(word):
                yield from range(at, self.partner.get(at + 1, at))
            if not is_switch(word) or self.words[at - 1] == "!" or not self.function[at]:
                continue
            first, last = (self.edge(at, step, ENDS_OPERAND - {"&&"}) for step in (-1, 1))
            if self.words[first - 2] == "if" and self.words[last + 1] == ")":
                last = self.partner[last + 2] if self.words[last + 2] == "{" else self.words.index(";", last)
            yield from range(first, last + 1)

    def conditions(self):
        for at, word in enumerate(self.words):
            if word in ("&&", "||", "?"):
                yield self.edge(at, -1, ENDS_OPERAND), at - 1
            if word in ("&&", "||"):
                yield at + 1, self.edge(at, 1, ENDS_OPERAND)
            if word == "if":
                yield at + 2, self.partner[at + 1] - 1

    def writes(self):
        for at, word in enumerate(self.words):
            if WRITE.fullmatch(word) and self.words[at + 1] == "(" and self.words[at - 1] in (*";{})", "else"):
                yield at, self.partner[at + 1]

    def operands(self):
        """(span of the first operand, the assigned variable) of `variable = operand + ...;`"""
        for at, word in enumerate(self.words):
            if word != "=" or not self.function[at]:
                continue
            first = self.edge(at, -1, {";", "else", ")", "}", ","}) if self.words[at - 1] not in CLOSING else at
            last = self.edge(at, 1, {"+", "-", ";", ",", "?"})
            target = "".join(self.words[first:at])
            plain = self.partner.get(at + 1) == last or all(
                re.fullmatch(r"\w+|->|\.", part) for part in self.words[at + 1:last + 1])
            declares = any(a.isidentifier() and (b.isidentifier() or b == "*")
                           for a, b in zip(self.words[first:at], self.words[first + 1:at]))
            if (plain and not declares and last > at and self.words[last + 1] in "+-" and
                    re.fullmatch(r"\*?\w[\w.>-]*", target) and target != "".join(self.words[at + 1:last + 1])):
                yield (at + 1, last), target

    def sites(self):
        """(span, changes) in the order of the file."""
        ignored = set(self.ignored())
        sites = {span: ("false", "true", "negate") for span in self.conditions() if self.is_elementary(*span)}
        sites.update({span: ("skip",) for span in self.writes()})
        sites.update({span: ("operand",) for span, _ in self.operands()})
        return sorted(site for site in sites.items() if self.function[site[0][0]] and site[0][0] not in ignored)


def is_switch(word):
    return "WEAKENED" in word


def instrument(path, text, mutants):
    """Appends the file's mutants to `mutants`, and returns the rewritten text."""
    source, insertions, seen = Source(text), [], collections.Counter()
    for (first, last), changes in source.sites():
        begin, end = source.matches[first].start(), source.matches[last].end()
        function, code = source.function[first], " ".join(text[begin:end].split())
        seen[function, code] += 1
        if seen[function, code] > 1:
            code += f" #{seen[function, code]}"
        macro = "MUTANT_WRITE" if changes == ("skip",) else "MUTANT_CONDITION"
        if changes == ("operand",):
            opening = f"MUTANT_OPERAND({len(mutants)}, ({dict(source.operands())[first, last]}), ("
        else:
            opening = f"{macro}({len(mutants)}, ("
        insertions += [(begin, -end, opening), (end, 0, "))")]
        for change in changes:
            mutants.append(Mutant(len(mutants), path, text.count("\n", 0, begin) + 1, function, change, code))
    for at, _, insertion in sorted(insertions, reverse=True):
        text = text[:at] + insertion + text[at:]
    return text
