#!/usr/bin/env python3
"""Runs the plays of earlier releases unchanged, as a user who wrote them would: released.py SIM_BINARY."""
import pathlib
import subprocess
import sys
import tempfile

ROOT = pathlib.Path(__file__).resolve().parents[2]
RELEASES = ("a267ea6c6e162920337465ac7a7aee36a92ce3a7", "daa1249b2fd8dd88266b5a29ea0d8f48356bcfd3")
# This play expects that a machine stays on a host that returns 100 ms after it was declared dead. The release was too
# slow to move it in that time, and never promised to be.
MOVES_SOONER = "a267ea6:tests/plays/weaken/permit-fence-issue.play"
REWORDED = "nodes 1\ninit a\n  | 0.000 a  words that no release has\nrun 5s\nexpect master a\n"


def play(binary: str, *words: str, text: str = "") -> "subprocess.CompletedProcess[str]":
    return subprocess.run([binary, "play", *words], input=text, capture_output=True, text=True, timeout=120)


def narration_checks(binary: str) -> dict[str, bool]:
    reworded = play(binary, "-", text=REWORDED)
    return {
        "reworded narration is one warning": reworded.returncode == 0 and reworded.stderr.count("warning:") == 1,
        "--exact makes it an error": play(binary, "--exact", "-", text=REWORDED).returncode == 1,
        "a later expectation still fails": play(binary, "-", text=REWORDED + "expect no master\n").returncode == 1,
    }


def released_plays(binary: str, release: str, archive: bytes) -> dict[str, bool]:
    results = {}
    with tempfile.TemporaryDirectory(prefix="essaim-plays-") as folder:
        subprocess.run(["tar", "-x", "-C", folder], input=archive, check=True, timeout=60)
        for path in sorted(pathlib.Path(folder).rglob("*.play")):
            done = play(binary, str(path))
            name = f"{release[:7]}:{path.relative_to(folder)}"
            results[name] = ":16: the virtual machine" in done.stderr if name == MOVES_SOONER else done.returncode == 0
            if not results[name]:
                print(done.stderr)
    return results


def main() -> int:
    results = narration_checks(sys.argv[1])
    skipped = 0
    for release in RELEASES:
        archive = subprocess.run(["git", "-c", "safe.directory=*", "-C", str(ROOT), "archive", release, "*.play"],
                                 capture_output=True, timeout=60)
        if archive.returncode:
            print(f"skipped the released plays: commit {release[:7]} is not here: {archive.stderr.decode().strip()}")
            skipped += 1
        else:
            results.update(released_plays(sys.argv[1], release, archive.stdout))
    for name, passed in results.items():
        print(f"{'ok' if passed else 'not ok'} {name}")
    failed = list(results.values()).count(False)
    print(f"{len(results) - failed} passed, {failed} failed, {skipped} skipped")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())
