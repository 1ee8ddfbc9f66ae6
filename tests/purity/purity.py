#!/usr/bin/env python3
"""The rooms keep to themselves.  usage: purity.py SOURCE_ROOT [BUILD_ROOT]

1. What gossip and actions need from outside, less what proto and they themselves define, lies
   within mem*, the assertion handler and the hooks of sanitizers and stack protection; actions,
   which words things for people and reads what tools print, may also compare, format, sort and read
   JSON and XML in memory. actions/coupling, which joins the two for both bodies, may allocate.
   Neither defines a name that shadows one of libc's which it may not use: a linker takes the first.
2. What proto needs from outside is no clock, no I/O and no dice.
3. Who may include whom (ARCHITECTURE.md), checked on every #include.
4. Nothing of which the daemon or its command line is built has the simulator's switches (gossip/weaken.h).
5. This very test notices each of these when it is broken (planted examples).
"""
import os
import re
import subprocess
import sys
from pathlib import Path

import layers
import storage_types

PURE = re.compile(r"^(_*mem(cpy|set|cmp|move|chr|mem)(_chk)?|__assert_fail|__stack_chk_(fail|guard)"
                  r"|__(asan|ubsan|sanitizer|lsan)_\w+|_GLOBAL_OFFSET_TABLE_)$")
WORDING = re.compile(r"^(str(len|n?cmp|r?chr|str|c?spn)|(__)?v?snprintf(_chk)?|qsort|__isoc\w*"
                     r"|strnlen|json_(array|array_append_new|dumpb|integer_value|pack)"
                     r"|json_(array_insert_new|copy|object_size|object_update|sprintf|string|unpack)"
                     r"|json_(array_extend|array_remove|equal|false|object_del|object_update_missing|stringn)"
                     r"|json_(object_getn|object_setn_new_nocheck|string_length|stringn_nocheck)"
                     r"|json_(integer|true|loads|object|object_set_new|object_(iter\w*|key_to_iter))"
                     r"|json_(loadb|load_callback|delete|object_get|array_(get|size)|string_value)|XML_\w+)$")  # in actions: no state, no I/O
ALLOCATING = re.compile(r"^(malloc|calloc|free|abort|qsort)$")  # in actions/coupling: what waits is of any number
IMPURE = re.compile(r"^(time|clock|clock_gettime|gettimeofday|localtime\w*|gmtime\w*|sleep|usleep|nanosleep"
                    r"|rand\w*|random\w*|srand\w*|getrandom|getentropy|arc4random\w*|crypto_\w+_keygen"
                    r"|crypto_\w+(?<!_seed)_keypair|crypto_secretstream_\w+_init_push|f?open\w*|read|write|pread\w*|pwrite\w*"
                    r"|f(read|write|close|gets|puts|printf|flush)|v?printf|puts|putchar|perror|socket|send\w*"
                    r"|recv\w*|connect|accept\w*|bind|listen|getenv|pthread_\w+|syslog)$")

LIBC = {"send", "sendto", "recv", "read", "write", "open", "close", "time", "clock", "connect", "accept", "bind",
        "listen", "socket", "random", "rand", "puts", "syslog", "sleep"}
ROOMS = {  # a room: the rooms it may include from
    "proto": (), "gossip": ("proto",), "actions": ("proto",),
    "actions/coupling": ("proto", "gossip", "actions"),
    "node": ("proto", "gossip", "actions", "actions/coupling"),
    "simulator": ("proto", "gossip", "actions", "actions/coupling"),
}
MORE = {"actions": WORDING, "actions/coupling": ALLOCATING}  # what a pure room may need beyond PURE
# For -EINVAL, snprintf, qsort and the reading of JSON and XML in memory: what they may use is checked above.
SYSTEM_OF_ACTIONS = {"errno.h", "expat.h", "jansson.h", "stdarg.h", "stdio.h", "stdlib.h"}
SYSTEM_OF_PURE = {"assert.h", "limits.h", "stdbool.h", "stddef.h", "stdint.h", "string.h"}
SYSTEM = {  # what a pure room may include of the system's
    "gossip": SYSTEM_OF_PURE, "actions": SYSTEM_OF_PURE | SYSTEM_OF_ACTIONS,
    "actions/coupling": SYSTEM_OF_PURE | {"stdlib.h", "sys/queue.h"},
}


def symbols(library, undefined):
    """Names that a static library defines, or needs from outside itself."""
    lines = subprocess.run(["nm", "-P", library], check=True, text=True, capture_output=True).stdout
    rows = [line.split() for line in lines.splitlines() if len(line.split()) >= 2 and line[0] != "["]
    defined = {row[0] for row in rows if row[1] not in "Uw"}
    return {row[0] for row in rows if row[1] in "Uw"} - defined if undefined else defined


def impure_needs(needed, offered, room="gossip"):
    return sorted(name for name in needed - offered
                  if not PURE.match(name) and not (room in MORE and MORE[room].match(name)))


def impure_uses(needed):
    return sorted(name for name in needed if IMPURE.match(name))


def shadows(defined):
    return impure_uses(name for name in defined if name in LIBC)


def check_symbols(build):
    library = lambda room: os.path.join(build, room, f"libessaim-{os.path.basename(room)}.a")
    wrong = [f"proto uses {name}: no clock, no I/O, no dice there" for name in impure_uses(symbols(library("proto"), True))]
    checked = 1
    for room in SYSTEM:
        path = library(room)
        offered = set().union(*(symbols(library(other), False) for other in ROOMS[room]))
        needs = impure_needs(symbols(path, True), offered, room)
        wrong += [f"{room} needs {name} from outside: only {', '.join(ROOMS[room])} and mem* are allowed" for name in needs]
        wrong += [f"{room} defines {name}, which libc does too" for name in shadows(symbols(path, False))]
        checked += 1
    return checked, wrong


def sources(root, room):
    """Its files, without those of a room inside it."""
    for folder, _, names in os.walk(os.path.join(root, room)):
        if os.path.relpath(folder, root) in ROOMS and os.path.relpath(folder, root) != room:
            continue
        for name in sorted(names):
            if name.endswith((".c", ".h", ".inc")):
                yield os.path.join(folder, name)


def headers_of(root):
    """A header's name: the rooms that have one."""
    rooms = {}
    for room in ROOMS:
        for path in sources(root, room):
            if path.endswith((".h", ".inc")):
                rooms.setdefault(os.path.relpath(path, root), set()).add(room)
    return rooms


def wrong_include(room, file, bracket, name, headers):
    """One sentence if that include is not allowed, else None."""
    base = os.path.basename(name)
    if base.endswith("pb-c.h"):
        return None if room == "proto" and os.path.basename(file).startswith("codec") else \
            f"{file} includes {name}: only proto/codec* may"
    if name == "sodium.h":
        return None if room == "proto" else f"{file} includes sodium.h: only proto/ may"
    if bracket == "<":
        allowed = name in SYSTEM.get(room, {name})
        return None if allowed else f"{file} includes <{name}>: not in a pure room"
    owners = headers.get(name, set())
    if not owners:
        return f"{file} includes \"{name}\", which is not the path of a header from the root"
    if not owners & {room, *ROOMS[room]}:
        return f"{file} includes \"{name}\" of {', '.join(sorted(owners))}/"
    return None


def check_includes(root):
    headers, wrong, count, edges = headers_of(root), [], 0, set()
    for room in ROOMS:
        for path in sources(root, room):
            with open(path) as text:
                for line in text:
                    match = re.match(r'\s*#\s*include\s*([<"])([^>"]+)', line)
                    if match:
                        count += 1
                        edges.add((os.path.relpath(path, root), match.group(2)))
                        found = wrong_include(room, os.path.relpath(path, root), *match.groups(), headers)
                        wrong += [found] if found else []
    return count, wrong + layers.check(edges)


# ---- no rule can be switched off in a daemon ----

def switched(build, program):
    """How many of the commands that build this program define the switches."""
    said = subprocess.run(["ninja", "-C", build, "-t", "commands", program], check=True, text=True, capture_output=True)
    return sum("-DESSAIM_WEAKEN" in line for line in said.stdout.splitlines())


def check_switches(build):
    assert switched(build, "simulator/essaim-sim"), "the simulator has no switches: this looks for the wrong word"
    return [f"{program} is built with ESSAIM_WEAKEN: its rules could be switched off"
            for program in ("node/essaimd", "node/essaim") if switched(build, program)]


def has_verbs(program):
    return re.search(r" verbs$", subprocess.check_output(["nm", program], text=True), re.M)


def check_helpers(build):
    """Without link-time optimization, one call can bring in all verbs. The leak check then scans their buffers at
    each exit of that helper, which slows the whole net suite."""
    if not has_verbs(Path(build, "node/essaimd")):
        return [] if "-flto" in Path(build, "build.ninja").read_text() else ["essaimd has no symbol `verbs`"]
    programs = (Path(build, "node/hand", f"essaim-{name}") for name in ("virt", "copy", "backup", "virt-backup", "lxc"))
    return [f"{program.name} links the table of verbs: move the function that it needs to a file without plans"
            for program in programs if program.exists() and has_verbs(program)]


# ---- every code of the doctor is made to happen ----

def codes_of(table):
    return re.findall(r"^\s*CODE\(\d+, ([A-Z_]+),", table, re.M)


def codes_found(case):
    """Codes that a case waits for by `found` or, of DRBD in tests/lab, by `judged`: it fails unless real daemons
    find them. One that is only named counts for nothing."""
    said = re.sub(r"#.*", "", case)
    return set(re.findall(r'\b(?:found|judged)\(\s*[^,()]+,\s*"([A-Z_]+)"', said))


def check_codes(root):
    codes = codes_of("".join(path.read_text() for path in sorted(Path(root, "actions/doctor").glob("doctor_codes*.h"))))
    made = set()
    for suite in ("net", "lab"):
        for path in Path(root, "tests", suite).rglob("*.py"):
            made |= codes_found(path.read_text())
    return len(codes), [f"no case of tests/net or tests/lab finds {code}" for code in codes if code not in made] + (
        [] if codes else ["no code found in doctor_codes.h"])


def check_itself():
    """Planted breaches must be seen, and what is allowed must pass."""
    assert codes_of("\tCODE(1, A_B, CLOCK, X,\n\tCODE(2, C, DNS, X,") == ["A_B", "C"]
    assert codes_found('c.found(1, "A_B", "n2"); f = c.found(2, "C"); c.over(1, "D"); "E"  # c.found(1, "F")') == {"A_B", "C"}
    assert codes_found('pair.judged("down", "G", "b"); pair.judged("fine"); found(site, "H")') == {"G", "H"}
    headers = {"gossip.h": {"gossip"}, "loop.h": {"node"}, "world.h": {"simulator"}, "codec.h": {"proto"},
               "coupling.h": {"actions/coupling"}}
    assert impure_needs({"calloc", "time", "gossip_step"}, {"gossip_step"}, "actions/coupling") == ["time"]
    assert impure_needs({"malloc", "memcpy", "codec_encode"}, {"codec_encode"}) == ["malloc"]
    assert impure_needs({"time", "__assert_fail", "__asan_init"}, set()) == ["time"]
    assert impure_needs({"printf", "malloc", "strcmp", "snprintf", "vsnprintf", "vprintf", "strdup", "__errno_location",
                         "json_loadb", "json_load_file"},
                        set(), "actions") == ["__errno_location", "json_load_file", "malloc", "printf", "strdup", "vprintf"]
    assert shadows({"send", "output_send", "sender"}) == ["send"]
    assert impure_uses({"clock_gettime", "randombytes_buf", "snprintf"}) == ["clock_gettime", "randombytes_buf"]
    for room, file, bracket, name in (
            ("gossip", "gossip/a.c", '"', "loop.h"), ("gossip", "gossip/a.c", "<", "stdio.h"),
            ("proto", "proto/a.c", '"', "gossip.h"), ("node", "node/a.c", '"', "world.h"),
            ("simulator", "simulator/a.c", '"', "loop.h"), ("gossip", "gossip/a.c", '"', "wire.pb-c.h"),
            ("proto", "proto/crypto/seal.c", '"', "wire.pb-c.h"), ("node", "node/a.c", "<", "sodium.h"),
            ("actions", "actions/a.c", "<", "unistd.h"), ("gossip", "gossip/a.c", "<", "stdarg.h"), ("actions", "actions/a.c", '"', "gossip.h"),
            ("actions/coupling", "actions/coupling/a.c", '"', "loop.h"), ("actions/coupling", "actions/coupling/a.c", "<", "time.h"),
            ("gossip", "gossip/a.c", '"', "coupling.h")):
        assert wrong_include(room, file, bracket, name, headers), f"missed {name} in {file}"
    for room, file, bracket, name in (
            ("gossip", "gossip/a.c", '"', "codec.h"), ("node", "node/a.c", '"', "gossip.h"),
            ("simulator", "simulator/a.c", '"', "coupling.h"), ("proto", "proto/codec/codec.c", '"', "wire.pb-c.h"), ("proto", "proto/crypto/seal.c", "<", "sodium.h")):
        assert not wrong_include(room, file, bracket, name, headers), f"refused {name} in {file}"


def main(root, build=None):
    check_itself()
    libraries, wrong = check_symbols(build) if build else (0, [])
    includes, more = check_includes(root)
    codes, missing = check_codes(root)
    more += missing + storage_types.check(Path(root)) + (check_switches(build) + check_helpers(build) if build else [])
    for text in wrong + more:
        print(text)
    if not includes:
        print("no source found: nothing was checked")
    print(f"{libraries} libraries and {includes} includes and {codes} codes of the doctor checked, {len(wrong + more)} breaches")
    return 1 if wrong or more or not includes else 0


if len(sys.argv) not in (2, 3):
    sys.exit(__doc__)
sys.exit(main(*sys.argv[1:]))
