#!/usr/bin/env python3
"""Usage: sentences.py ROOT

Fails if the code compares a text with a part of one of essaim's own sentences; it must test a cause instead
(proto/cause.h). A part is a literal or named constant of at least two words, and it is ours if a string that is not
compared contains it.
"""
import re
import sys
from pathlib import Path

FOLDERS = ("proto", "gossip", "actions", "node")
COMPATIBILITY_TABLE = "node/commands/old_sentences.c"
# Output of other programs, and fixed values such as states and the names of callers.
NOT_SENTENCES = {(name, part) for name, parts in {
    "actions/drbd/drbd_kernel.c": ("Buffer I/O error on dev drbd", "block drbd", "exit code", "helper command: "),
    "actions/storage/lvm_report.c": ("Not using device ",),
    "actions/storage/volume_lvm.c": (r'\" not found', "insufficient free space ("),
    "actions/storage/volume_room.c": ("minimum size of the filesystem: ",),
    "actions/vm/ha/vm_since_boot.c": ("autostart after boot ",),
    "actions/vm/verb_vm_start.c": ("its own host",),
    "node/cli/vm.c": ("not armed",),
    "node/hand/backup/catalog.c": ("not load",),
    "node/hand/backup/repository_access.c": ("wrong password",),
    "node/hand/backup/restic.c": ("already locked", "invalid data", "verification failed"),
    "node/hand/drbd/backing_lvm.c": ("nsufficient free",),
    "node/hand/drbd/build.c": ("held open",),
    "node/hand/drbd/resource.c": ("held open",),
    "node/hand/drbd/roles.c": ("held open",),
    "node/hand/kernel_log.c": ("Buffer I/O error on dev drbd", "block drbd"),
    "node/hand/lvm/shrink.c": (r"\nFilesystem magic number:",),
    "node/observe/observe_vms.c": ("drivers lxc", "drivers lxc virt", "libvirt away"),
    "node/procedures/procedure.c": ("essaim help ",),
    "node/web/ui/console/Console.tsx": ("in use",),
    "node/web/ui/console/connection.ts": ("in use",),
}.items() for part in parts}

STRING = r'"(?:[^"\\\n]|\\.)*"'
COMMENT = re.compile(rf"""({STRING}|'(?:[^'\\\n]|\\.)')|/\*.*?\*/|//[^\n]*""", re.S)
CONSTANT = re.compile(rf"(?:#define (\w+)|const char \*?(\w+)(?:\[\])? =)\s+({STRING})")
MATCHER = r"strn?(?:case)?cmp|str(?:case)?str|memcmp|memmem|(?:begins|starts|ends)(?:_with|With)|includes|indexOf"
COMPARISON = re.compile(rf'\b(?:{MATCHER})\((?:{STRING}|[^()"]|\((?:{STRING}|[^()"])*\))*\)|[!=]== {STRING}')


def constants(text):
    return {macro or variable: value for macro, variable, value in CONSTANT.findall(text)}


def matches(sources):
    """Yields the file and the text of each comparison with our own words."""
    sources = {name: re.sub(r'"\s+"(?=[\w %])', "", COMMENT.sub(lambda m: m[1] or "", text))
               for name, text in sources.items()}
    shared = constants("\n".join(text for name, text in sources.items() if name.endswith(".h")))
    said = "\n".join(string for text in sources.values() for string in re.findall(STRING, COMPARISON.sub("", text)))
    for name, text in sources.items():
        known = {**shared, **constants(text)}
        for token in re.findall(rf"{STRING}|\w+", " ".join(COMPARISON.findall(text))):
            part = known.get(token, token)[1:-1]
            if re.search("[a-z]'? [a-z]", part) and part in said:
                yield name, part


def check_itself():
    speaker = {"a.c": 'fail("%s is missing", path);', "a.h": '#define BUSY "it is busy"'}
    for planted in ('strstr(why->text, " is missing")', 'strcmp(text(e, "why"), BUSY)', 'why.includes("is missing")',
                    'const char lost[] = "is missing"; strncmp(why, lost, strlen(lost))'):
        assert list(matches({**speaker, "b.c": planted})), planted
    assert not list(matches({**speaker, "b.c": 'strstr(said, "held open")'}))


def main(root):
    check_itself()
    sources = {str(path.relative_to(root)): path.read_text()
               for folder in FOLDERS for path in (root / folder).rglob("*")
               if path.suffix in (".c", ".h", ".inc", ".ts", ".tsx") and "node_modules" not in path.parts}
    del sources[COMPATIBILITY_TABLE]
    commands = {" ".join(words)
                for words in re.findall(r'\.noun = "(.*?)", \.verb = "(.*?)"', "".join(sources.values()))}
    found = {(name, part) for name, part in matches(sources) if part not in commands}
    for name, part in sorted(found - NOT_SENTENCES):
        print(f"{name} matches our own words '{part}': test a cause instead")
    for name, part in sorted(NOT_SENTENCES - found):
        print(f"{name} does not match '{part}': remove it from NOT_SENTENCES")
    return int(found != NOT_SENTENCES)


sys.exit(main(Path(sys.argv[1]).resolve()) if len(sys.argv) == 2 else __doc__)
