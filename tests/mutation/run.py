#!/usr/bin/env python3
"""Mutation test of the lease, the ledger, the operation engine and the decisions about machines.

All mutants are compiled into one simulator and one set of unit tests, in BUILD/mutation. Each mutant then meets the
tests that reach it, cheapest first, until one fails or its CPU budget is spent. Results are kept there, so a run can be
interrupted and resumed. Exits with 1 if a survivor is not explained in survivors/, or if too few mutants are caught.
"""
import argparse
import collections
import concurrent.futures
import functools
import hashlib
import json
import os
import pathlib
import re
import resource
import shlex
import shutil
import subprocess
import sys
import tempfile

from mutants import Mutant, instrument, name_of

HERE = pathlib.Path(__file__).resolve().parent
ROOT = HERE.parents[1]
# `units` are prefixes of test_*.c, and `operations` are arguments of `essaim-sim ops`.
Group = collections.namedtuple("Group", "files units operations wanted")
# In these files, only the functions that refuse a request or spare a disk are changed.
GUARDS = {
    "confirm.c": "confirm_leave_out confirm_find_replacement confirm_releases_volumes",
    "confirm_plan.c": "successor_answers plan_observation may_delete choose check_unused plan_for spare_needed "
                      "confirm_plan_volume confirm_plan_vm kept_is_no_longer_due plan_stand_in must_be_chosen",
    "confirm_volumes.c": "volume_removals has_volumes plan_removals",
    "disk_kept.c": "kept_is_of_operation kept_is_meant kept_is_confirmed kept_volume_find is_silent "
                   "kept_has_expired",
    "guest_state.c": "need_is_not_own path_is_hypervisor_state",
    "preflight.c": "preflight_identify preflight_same_file",
    "restore_plan.c": "check_off place_present place_machine had_path is_saved_disk claim_present add_disk "
                      "is_excluded_disk check_state_volume plan_manifest",
    "revert_disks.c": "is_at borrow add_state_disk stays choose_leaving add_kept_disk check_other_disks "
                      "backs_kept_disk list_record is_taken can_be_kept check_drive check_other_guests "
                      "revert_choose_disks present_copy predecessor",
    "revert_plan.c": "find_latest choose_host place_present place_deleted choose_place plan_state_volume revert_plan "
                     "was_kept_with_state check_storages",
    "revert_rows.c": "keeps_state store_state is_recorded drop_volumes follow_disk keep_for_good "
                     "update_other_record revert_rows",
    "state_names.c": "is_of state_find names_several kept_title_is_ambiguous",
    "verb_confirm.c": "needs_kept_disk next_due find_successor observe observed any_due delete_next deleted "
                      "drop_record rows reduce_as_planned",
    "verb_drbd_volume.c": "drbd_volume_plan drbd_volume_resource plan_rename renamed rename_rows plan_remove "
                          "mark_removing skipped_copy keep_rest remove_rows",
    "verb_maintenance.c": "plan_on_host",
    "verb_restore.c": "is_still_placed has_room can_observe observed has_unchecked_folder",
    "verb_revert.c": "is_as_planned call_newer folders_ready if_deleted is_undefined may_commit delete_copies "
                     "overwrites_state_volume",
    "verb_revert_level6.c": "runs_there check_disks check_other_disks revert_place_at revert_check_guest plan "
                            "revert_judge_off revert_judge_newer revert_is_still_off rows",
    "verb_vm_delete.c": "consider check_machine choose is_as_planned folders_ready find_unmarked rows",
    "verb_volume.c": "inactive_elsewhere plan_rename plan_remove plan_forget still_lost rows_rename rows_remove "
                     "rows_forget",
    "verb_volume_copy.c": "find_source",
    "verb_volume_missing.c": "plan storage_is_fine is_missing rows",
    "verb_volume_shrink.c": "prefer_declared require_local plan_shrink helper_done",
    "vm_preflight.c": "vm_check_confirmed",
    "volume_disks.c": "was_deleted_since",
    "volume_files.c": "volume_storage files_only begin read_state files_looked files_is_missing files_is_renamed "
                      "files_taken files_is_taken files_is_gone",
    "volume_lvm.c": "lvm_exclusive read_words lvm_only tagged take_row read_seen lvm_looked below_drbd lvm_unused "
                    "lvm_mounted see_old lvm_is_renamed lvm_remove lvm_is_gone",
}
GROUPS = {
    "core": Group(
        ["gossip/lease/*.c", "gossip/ledger/*.c", "actions/engine/*.c"],
        ["lease", "permit", "level", "transaction", "writes", "rekey", "admit", "merge", "seize", "voters", "settings",
         "capacity", "relay", "coupling", "engine", "ledger", "verb.", "exit_notice", "rows", "locks"],
        [*(f"sweep --seeds {seed}..{seed + 49}" for seed in range(1, 1500, 50)),
         "enumerate", "thousand", "fencing", "model migration"],
        0.95),
    "machines": Group(
        ["actions/coupling/*.c", "gossip/membership/relay.c", "gossip/membership/exit_notice.c",
         "actions/drbd/drbd_fence.c", "actions/drbd/drbd_tasks.c",
         *(f"actions/vm/**/{name}.c" for name in (
             "guard", "host_rows", "migration_placement", "migration_recovery", "verb_drbd_fence", "verb_host",
             "verb_vm_permit", "vm_choose", "vm_failover", "vm_leave", "vm_ready", "vm_reconcile", "vm_replicas",
             "vm_since_boot", "vm_still_runs", "vm_unreported", "vm_wanted", "placement", "placement_rule"))],
        ["coupling", "decide", "drbd_", "exit_notice", "guard", "migration", "relay", "replicas", "verb_host", "vm"],
        ["fencing", "model migration"],
        0.9),
    "deletion": Group(
        [f"actions/**/{name}" for name in ("disk_release.c", "disk_release_hosts.c", "successor_checks.c",
                                           "kept_stand_in.c", "release_filter.c", *GUARDS)],
        [f"decide_{name}" for name in ("confirm", "deletion", "identity", "kept", "release", "restore", "revert",
                                       "volume")],
        ["model deletion"],
        0.9),
}
# These mutants read the output of a failed look-up. Its value depends on the build, so Valgrind runs the named test.
UNINITIALIZED = {
    "disk_kept.c kept_is_of_operation true decimal_parse(": "test_decide_confirm",
    "disk_release.c check_second_mounts false !storage_find(": "test_decide_release",
    "kept_stand_in.c reaches_all true storage_find(": "test_decide_kept",
    "revert_plan.c check_storages true storage_find(": "test_decide_kept",
    "revert_plan.c was_kept_with_state false !volume_find(": "test_decide_revert_steps",
    "state_names.c is_of true vm_uuid_parse(name,": "test_decide_revert_steps",
    "verb_confirm.c delete_next true memo_get(": "test_decide_confirm",
    "verb_confirm.c find_successor false !memo_get(": "test_decide_confirm",
    "verb_volume_shrink.c plan_shrink true volume_find(": "test_decide_volumes",
    "volume_files.c volume_storage false !memo_get(": "test_decide_volume_steps",
    "volume_lvm.c lvm_exclusive true volume_place_here(": "test_decide_volume_steps",
}
LIBRARIES = ["actions/coupling/libessaim-coupling.a", "gossip/libessaim-gossip-weakened.a",
             "actions/libessaim-actions-weakened.a", "proto/libessaim-proto.a", "proto/libessaim-wire.a"]
SIMULATOR_MAIN, SIMULATOR_LIBRARY = "simulator/essaim-sim.p/main.c.o", "simulator/libessaim-simulator.a"
PACKAGES = ["libsodium", "libprotobuf-c", "jansson", "expat", "inih", "smartcols", "cmocka"]
SEEDS = 80  # the first seeds of the sweep in tests/sim/situations.txt
MUTANTS_MAX = 32768  # as in select.h
# An index beyond its array ends the program. Variables share no stack slots, so Valgrind knows which are uninitialized.
MUTANT_OPTIONS = ["-O1", "-DESSAIM_WEAKEN", "-fsanitize=bounds-strict", "-fsanitize-undefined-trap-on-error",
                  "-fstack-reuse=none"]

Test = collections.namedtuple("Test", "name command seconds reached")


def digest(*parts):
    return hashlib.sha256(repr(parts).encode()).hexdigest()[:16]


@functools.cache
def compile_file(build, path, *options):
    output = build / "mutation" / (path.stem + ".o")
    compiler = ["ccache", "cc"] if shutil.which("ccache") else ["cc"]
    subprocess.run([*compiler, "-c", "-w", "-std=gnu23", "-D_GNU_SOURCE", "-iquote", ROOT, *options, path, "-o",
                    output], check=True)
    return output


def unit_sources(build, group):
    """Yields each unit test with its sources, including those of the fixture libraries that it links."""
    targets = {target["name"]: target for target in json.loads((build / "meson-info/intro-targets.json").read_text())}
    for name in targets:
        if (name + ".").startswith(tuple("test_" + unit for unit in group.units)):
            inputs = subprocess.check_output(["ninja", "-C", build, "-t", "query", f"tests/unit/{name}"], text=True)
            parts = [name, *sorted(set(re.findall(r"lib(\w+_fixture)\.a", inputs)))]
            yield name, [source for part in parts for source in targets[part]["target_sources"][0]["sources"]]


def only_guards(mutants):
    """Applies GUARDS, and fails if it names a function that was renamed or moved."""
    functions = collections.defaultdict(dict)
    for mutant in mutants:
        functions[os.path.basename(mutant.path)].setdefault(mutant.function, []).append(mutant)
    return [mutant for file, found in functions.items()
            for name in GUARDS.get(file, "").split() or found for mutant in found[name]]


def build_programs(build, group, simulates):
    """Links the rewritten files ahead of the ordinary libraries. Returns the mutants and the programs."""
    names = LIBRARIES + [SIMULATOR_LIBRARY] * simulates
    subprocess.run(["ninja", "--quiet", "-C", build, *names, *[SIMULATOR_MAIN] * simulates], check=True)
    mutants, objects = [], []
    for path in sorted(path for pattern in group.files for path in ROOT.glob(pattern)):
        copy = build / "mutation" / path.name
        copy.write_text(instrument(str(path.relative_to(ROOT)), path.read_text(), mutants))
        objects.append(compile_file(build, copy, *MUTANT_OPTIONS, "-include", HERE / "select.h"))
    assert len(mutants) < MUTANTS_MAX
    programs = {"essaim-sim": [build / SIMULATOR_MAIN]} if simulates else {}
    for name, sources in unit_sources(build, group):
        programs[name] = [compile_file(build, pathlib.Path(source)) for source in sources]
    libraries = [build / name for name in names]
    system = subprocess.check_output(["pkg-config", "--libs", *PACKAGES], text=True).split()
    for name, own in programs.items():
        # Every program gets all rewritten files, and a test may have its own stand-ins for what those need.
        subprocess.run(["cc", "-o", build / "mutation" / name, *own, *objects,
                        "-Wl,--allow-multiple-definition,--as-needed,--start-group", *libraries, "-Wl,--end-group",
                        *system], check=True)
    return only_guards(mutants), list(programs)


def commands(units, group):
    """Parts of the default test run, as commands relative to the source root."""
    yield from units
    for play in sorted(ROOT.glob("tests/plays/**/*.play")):
        yield f"essaim-sim play --exact {play.relative_to(ROOT)}"
    for faults in sorted(ROOT.glob("tests/sim/faults/*.faults")):
        yield f"essaim-sim run --faults {faults.relative_to(ROOT)}"
    for seed in range(1, SEEDS + 1):
        yield f"essaim-sim run --nodes 5 --duration 600s --seed {seed}"
    for part in group.operations:
        yield f"essaim-sim ops {part}"


def execute(command, seconds, **environment):
    """Returns whether the command passed within that CPU time, and the time that it took."""
    process = subprocess.Popen(command, cwd=ROOT, env={"CMOCKA_TEST_ABORT": "1", **environment},
                               stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    resource.prlimit(process.pid, resource.RLIMIT_CPU, (seconds, seconds))
    _, process.returncode, usage = os.wait4(process.pid, 0)
    return process.returncode == 0, usage.ru_utime + usage.ru_stime


class Journal(dict):
    """Results by key, appended to a file as they arrive."""

    def __init__(self, path):
        self.path = path
        path.touch()
        super().__init__(map(json.loads, path.read_text().splitlines()))

    def add(self, key, value):
        self[key] = value
        with self.path.open("a") as file:
            file.write(json.dumps([key, value]) + "\n")


def measure(folder, journal, versions, line):
    """Runs a test without a mutant. Its name includes a hash of its program and input."""
    program, *arguments = shlex.split(line)
    inputs = [(ROOT / word).read_bytes() for word in arguments if word.startswith("tests/")]
    name, command = f"{line} @{digest(versions[program], inputs)}", [folder / program, *arguments]
    if name not in journal:
        with tempfile.NamedTemporaryFile() as reached:
            reached.truncate(MUTANTS_MAX)
            passed, seconds = execute(command, 600, ESSAIM_MUTANTS_REACHED=reached.name)
            if not passed:
                sys.exit(f"`{line}` fails without a mutant")
            journal.add(name, [seconds, [number for number, mark in enumerate(reached.read()) if mark]])
    return Test(name, command, journal[name][0], set(journal[name][1]))


def hunt(mutant, tests, journal, catches, budget):
    """Returns the name of a test that fails with the mutant, or None."""
    result = journal.get(name_of(mutant), {"caught": None, "passed": []})
    nearby, in_file = catches[mutant.path, mutant.function], catches[mutant.path]
    earlier = (result["caught"] or "").split(" @")[0]

    def expense(test):
        line = test.name.split(" @")[0]
        return line != earlier, test.seconds / (1 + 10 * nearby[test.name] + in_file[test.name])

    caught, passed = None, set(result["passed"])
    for test in sorted((test for test in tests if mutant.number in test.reached), key=expense):
        if test.seconds > budget and expense(test)[0] and not test.name.startswith("test_"):
            continue
        budget -= test.seconds
        if digest(test.name) in passed:
            continue
        limit = 1 + int(0.5 + 5 * test.seconds)  # A mutant that loops for ever is caught, too.
        if test.name == result["caught"] or not execute(test.command, limit, ESSAIM_MUTANT=str(mutant.number))[0]:
            caught = test.name
            nearby[caught] += 1
            in_file[caught] += 1
            break
        passed.add(digest(test.name))
    journal.add(name_of(mutant), {"caught": caught, "passed": [] if caught else sorted(passed)})
    return caught


@functools.cache
def passes_valgrind(program: pathlib.Path, number: int = -1) -> bool:
    valgrind = shutil.which("valgrind") or sys.exit("these mutants need Valgrind: apt install valgrind")
    command = [valgrind, "--error-exitcode=1", "--exit-on-first-error=yes", program]
    return execute(command, 600, ESSAIM_MUTANT=str(number))[0]


def hunt_uninitialized(mutant: Mutant, folder: pathlib.Path) -> str | None:
    """Returns the mutant's test in UNINITIALIZED, if it fails under Valgrind."""
    test = next((test for start, test in UNINITIALIZED.items() if name_of(mutant).startswith(start)), None)
    if test is None or passes_valgrind(folder / test, mutant.number):
        return None
    if not passes_valgrind(folder / test):
        sys.exit(f"`valgrind {test}` fails without a mutant")
    return test


def explained():
    """The names in survivors/*.txt, where each group of names is followed by an indented explanation."""
    lines = [line for path in HERE.glob("survivors/*.txt") for line in path.read_text().splitlines()]
    return {line for line in lines if line and line[0] not in "# "}


def report(mutants, results, tests, wanted):
    known, unexplained, counts = explained(), 0, collections.defaultdict(lambda: [0, 0])
    for mutant, caught in sorted(zip(mutants, results)):
        for group in ("all", os.path.dirname(mutant.path), f"operator {mutant.change}"):
            counts[group][0] += bool(caught)
            counts[group][1] += 1
        if not caught and name_of(mutant) not in known:
            unexplained += 1
            reaching = sum(mutant.number in test.reached for test in tests)
            print(f"survived (line {mutant.line}, reached by {reaching} tests): {name_of(mutant)}")
    for group, (caught, total) in sorted(counts.items()):
        print(f"{group}: {caught} of {total} caught ({caught / total:.1%})")
    print(f"{unexplained} survivors are not explained")
    return 1 if unexplained or counts["all"][0] < wanted * counts["all"][1] else 0


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", help="an optimized build folder, best without link-time optimization")
    parser.add_argument("--percent", type=float, default=100, help="try a random sample of this size")
    parser.add_argument("--count", type=int, help="try a random sample of this many mutants")
    parser.add_argument("--group", choices=GROUPS, default="core", help="which source files to change")
    parser.add_argument("--seed", type=int, default=1, help="selects the sample")
    parser.add_argument("--only", default="", help="try only mutants whose name contains this text")
    parser.add_argument("--budget", type=float, default=5, help="CPU seconds of simulator runs per mutant")
    parser.add_argument("--units", action="store_true", help="run only the unit tests, which takes seconds")
    parser.add_argument("--jobs", type=int, default=os.cpu_count())
    options = parser.parse_args()
    folder = pathlib.Path(options.build).resolve() / "mutation"
    folder.mkdir(exist_ok=True)
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    group = GROUPS[options.group]
    everything, programs = build_programs(folder.parent, group, not options.units)
    units = [name for name in programs if name.startswith("test_")]
    draw = {mutant: int(digest(options.seed, name_of(mutant)), 16) / 2**64 * 100 for mutant in everything}
    mutants = [mutant for mutant in sorted(draw, key=draw.get)
               if draw[mutant] < options.percent and options.only in name_of(mutant)][:options.count]
    versions = {name: hashlib.sha256((folder / name).read_bytes()).hexdigest() for name in programs}
    journal, catches, results = Journal(folder / "results.jsonl"), collections.defaultdict(collections.Counter), []
    with concurrent.futures.ThreadPoolExecutor(options.jobs) as pool:
        lines = units if options.units else commands(units, group)
        tests = list(pool.map(lambda line: measure(folder, journal, versions, line), lines))
        print(f"{len(mutants)} of {len(everything)} mutants, {len(tests)} tests", flush=True)
        for caught in pool.map(lambda mutant: hunt(mutant, tests, journal, catches, options.budget) or
                               hunt_uninitialized(mutant, folder), mutants):
            results.append(caught)
            if len(results) % 100 == 0:
                print(f"{len(results)} tried, {results.count(None)} survived", file=sys.stderr)
    return report(mutants, results, tests, group.wanted)


if __name__ == "__main__":
    sys.exit(main())
