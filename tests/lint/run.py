#!/usr/bin/env python3
"""Runs the linters on every source file that is not listed in exempt.txt.

usage: run.py BUILD [FILE...]

C gets clang-format and clang-tidy, Python flake8 (and mypy outside tests/), shell scripts shellcheck.
The web interface gets tsc and ESLint, which check all of its files together.
BUILD is a build folder with the generated protobuf headers. Without FILE the linters must also reject planted faults.
"""
import functools
import hashlib
import json
import os
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
CACHE = Path(os.environ.get("XDG_CACHE_HOME") or Path.home() / ".cache", "essaim-lint")
PAGES = ROOT / "node/web/ui"
FORMAT, TIDY = "clang-format-22", "clang-tidy-22"  # Debian 12 and 13 both have this version, which knows C23
BATCHED = {FORMAT, "flake8"}  # these take longer to start than to check a file
PLANTED = {  # linter: a file that it must reject
    FORMAT: ("layout.c", "int  x ;\n"),
    TIDY: ("null.c", "int main(void)\n{\n\tint *p = 0;\n\treturn *p;\n}\n"),
    "flake8": ("unused.py", "import os\n"),
    "mypy": ("untyped.py", "def f(x):\n    return x\n"),
    "shellcheck": ("unquoted", "#!/bin/sh\nls $1\n"),
}


def output(*command: str) -> str:
    return subprocess.run(command, check=True, text=True, stdout=subprocess.PIPE).stdout


@functools.cache
def c_flags(build: Path) -> list[str]:
    """One set for all files, because headers and libraries that tests preload have no compile command."""
    return ["-xc", "-std=gnu23", "-D_GNU_SOURCE", '-DESSAIM_VERSION="0"', f"-iquote{ROOT}", f"-iquote{build}/proto",
            *output("pkg-config", "--cflags", "libxml-2.0", "smartcols").split()]


def commands(path: Path, build: Path) -> list[list[str]]:
    """The linters for a file; none if it is not source code."""
    with path.open("rb") as file:
        interpreter = file.readline().strip() if file.read(2) == b"#!" else b""
    if path.suffix in (".c", ".h"):
        return [[FORMAT, f"--style=file:{ROOT}/.clang-format", "--dry-run", "--Werror", str(path)],
                [TIDY, "--quiet", f"--config-file={ROOT}/.clang-tidy", str(path), "--", *c_flags(build)]]
    if path.suffix == ".py" or b"python" in interpreter:
        mypy = ["mypy", "--strict", f"--cache-dir={build}/mypy", str(path)]
        return [["flake8", f"--config={ROOT}/.flake8", str(path)]] + [mypy] * (ROOT / "tests" not in path.parents)
    if path.suffix == ".sh" or interpreter.partition(b" -")[0].endswith(b"sh"):
        return [["shellcheck", str(path)]]
    return []


@functools.cache
def tidy_setup() -> bytes:
    return output(TIDY, "--version").encode() + (ROOT / ".clang-tidy").read_bytes()


def tidy_record(path: Path, build: Path) -> Path:
    """Exists if clang-tidy, the slow linter, has passed this file with the same headers and configuration."""
    expanded = subprocess.run(["gcc", "-E", "-P", "-dD", f"-fmacro-prefix-map={ROOT}=", *c_flags(build), str(path)],
                              capture_output=True)
    return CACHE / hashlib.sha256(tidy_setup() + path.read_bytes() + expanded.stdout + expanded.stderr).hexdigest()


def passed_together(files: list[Path], build: Path) -> set[str]:
    """The linters of BATCHED that accept all their files in one run. The others must run on each file."""
    batches: dict[tuple[str, ...], list[str]] = {}
    for path in files:
        for command in commands(path, build):
            if command[0] in BATCHED:
                batches.setdefault(tuple(command[:-1]), []).append(command[-1])
    failed = {command[0] for command, names in batches.items()
              if subprocess.run([*command, *names], capture_output=True).returncode}
    return BATCHED - failed


def complaints(path: Path, build: Path, passed: set[str]) -> dict[str, str]:
    """The output of each linter that rejects the file. Those in `passed` have accepted it already."""
    found = {}
    for command in commands(path, build):
        if command[0] in passed:
            continue
        record = tidy_record(path, build) if command[0] == TIDY else None
        if record and record.exists():
            continue
        run = subprocess.run(command, text=True, capture_output=True)
        if run.returncode:
            found[command[0]] = run.stdout + run.stderr
        elif record:
            CACHE.mkdir(parents=True, exist_ok=True)
            record.touch()
    return found


def report(name: str, problem: str) -> bool:
    print(f"not ok {name}\n{problem}" if problem else f"ok {name}", flush=True)
    return not problem


def check_planted(build: Path) -> list[bool]:
    results = []
    with tempfile.TemporaryDirectory() as folder:
        for linter, (name, text) in PLANTED.items():
            path = Path(folder, name)
            path.write_text(text)
            found = list(complaints(path, build, passed_together([path], build)))
            results.append(report(f"{linter} rejects {name}", "" if found == [linter] else f"rejected by {found}"))
    return results


def run_node_tool(name: str, *words: str, text: str = "") -> str:
    """What the tool says if it fails, otherwise nothing."""
    run = subprocess.run([PAGES / "node_modules/.bin" / name, *words], cwd=PAGES, input=text, text=True,
                         capture_output=True)
    return f"{run.stdout}{run.stderr}exit code {run.returncode}" if run.returncode else ""


def misses_planted_type(build: Path) -> str:
    with tempfile.TemporaryDirectory(dir=build) as folder:
        Path(folder, "null.ts").write_text("export const text: string = null;\n")
        Path(folder, "tsconfig.json").write_text(json.dumps({"extends": f"{PAGES}/tsconfig.json", "include": ["*"]}))
        said = run_node_tool("tsc", "-p", folder)
    return "" if "TS2322" in said else said or "accepted"


def misses_planted_markup() -> str:
    """Without the parser's option, ESLint would check main.tsx as it is on the disk."""
    said = run_node_tool("eslint", "--parser-options=disallowAutomaticSingleRunInference:true", "--stdin",
                         "--stdin-filename=main.tsx", text="document.body.innerHTML = name;\n")
    return "" if "must stay text" in said else said or "accepted"


def check_pages(build: Path, sources: list[Path]) -> list[bool]:
    """A check that has passed on the same files is not repeated. The lock file pins the tools' versions."""
    if not (PAGES / "node_modules/.bin/eslint").exists():
        return [report("the linters of the web interface are installed", "run tools/install-deps")]
    inputs = Path(__file__).read_bytes() + b"".join(bytes(path.relative_to(ROOT)) + path.read_bytes()
                                                    for path in sources)
    results = []
    for name, check in {"tsc accepts node/web/ui": lambda: run_node_tool("tsc", "-p", "."),
                        "ESLint accepts node/web/ui": lambda: run_node_tool("eslint", "--max-warnings=0", "."),
                        "tsc rejects null.ts": lambda: misses_planted_type(build),
                        "ESLint rejects markup": misses_planted_markup}.items():
        record = CACHE / hashlib.sha256(name.encode() + inputs).hexdigest()
        results.append(report(name, "" if record.exists() else check()))
        if results[-1]:
            CACHE.mkdir(parents=True, exist_ok=True)
            record.touch()
    return results


def listed_files(*folders: Path) -> list[Path]:
    listed = output("git", "-c", f"safe.directory={ROOT}", "-C", str(ROOT), "ls-files", "-zco", "--exclude-standard",
                    *map(str, folders))
    return [ROOT / name for name in listed.split("\0") if (ROOT / name).is_file()]


def main(build: Path, named: list[str]) -> int:
    lines = Path(__file__).with_name("exempt.txt").read_text().splitlines()
    exempt = {ROOT / line for line in lines if not line.startswith("#")}
    files, results = [Path(name).resolve() for name in named], []
    if not (build / "build.ninja").is_file():
        sys.exit(f"{build} is not a build folder: run tools/build, and give build as the first argument")
    for name, path in zip(named, files):
        if not path.is_file():
            sys.exit(f"{name}: no such file")
        if path in exempt:
            print(f"{name} is not checked: tests/lint/exempt.txt lists it")
    if not files:
        files = listed_files()
        gone = " ".join(sorted(str(path) for path in exempt - set(files)))
        results = [report("exempt.txt lists only files that exist", gone), *check_planted(build)]
    if any(PAGES in path.parents for path in files):
        results += check_pages(build, sorted(listed_files(PAGES)))
    files = [path for path in files if path not in exempt and commands(path, build)]
    passed = passed_together(files, build)
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for path, found in zip(files, pool.map(lambda path: complaints(path, build, passed), files)):
            problem = "".join(f"{linter}: {text}" for linter, text in found.items())
            results.append(report(os.path.relpath(path, ROOT), problem))
    print(f"{results.count(True)} passed, {results.count(False)} failed, 0 skipped")
    return 0 if all(results) else 1


if __name__ == "__main__":
    if len(sys.argv) < 2 or sys.argv[1].startswith("-"):
        sys.exit(__doc__)
    sys.exit(main(Path(sys.argv[1]).resolve(), sys.argv[2:]))
