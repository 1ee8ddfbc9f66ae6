#!/usr/bin/env python3
"""Gives damaged file systems to essaim-guest-files, which must answer and write only a harmless tar.

The program exits at its first error, so each input needs a process. make_file_systems.py writes the corpus.
"""
import argparse
import json
import lzma
import random
import resource
import subprocess
import sys
import tarfile
import tempfile
from pathlib import Path, PurePosixPath

CORPUS = Path(__file__).parent / "corpus/guest_files"
COMMANDS = (("list", "/vda/link"), ("extract", "/vda"))
UNIT = 32  # Damage goes to the stretches of this size that are partly zero, as metadata is.
OUTPUT_MAX = 1 << 28
LIMIT_S = 120


def damaged(image: bytes, places: list[int], seed: int) -> bytes:
    draw, data = random.Random(seed), bytearray(image)
    for _ in range(draw.choice((2, 8, 32))):
        at = draw.choice(places) + draw.randrange(UNIT)
        data[at] = draw.choice((*b"\0\x01\x7f\x80\xff./", draw.randrange(256), data[at] ^ 1 << draw.randrange(8)))
    return bytes(data)


def check_tar(path: Path) -> None:
    """Each member lies in a folder of the tar, so none is unpacked outside of it or through a link."""
    files: set[PurePosixPath] = set()
    with tarfile.open(path) as tar:
        for member in tar:
            name = PurePosixPath(member.name)
            if name.parts[0] != "vda" or ".." in name.parts or files & {name, *name.parents}:
                raise ValueError(f"the tar has the member {member.name!r}")
            if not member.isdir():
                files.add(name)


def is_read_whole(program: Path, folder: Path, image: bytes) -> bool:
    (folder / "vda").write_bytes(image)
    whole = True
    for words in COMMANDS:
        with open(folder / "output", "wb") as output:
            done = subprocess.run([program, *words, "vda"], cwd=folder, stdout=output, stderr=subprocess.PIPE,
                                  timeout=LIMIT_S, restore_signals=False)  # Python ignores SIGXFSZ.
        if done.returncode:
            raise ValueError(f"{words[0]} ends with {done.returncode}: {done.stderr.decode(errors='replace')}")
        answer = json.loads(done.stderr)
        if words[0] == "extract" and answer.get("type") == "folder":
            check_tar(folder / "output")
        whole = whole and "error" not in answer and not answer.get("skipped")
    return whole


def survives(program: Path, folder: Path, file: Path, seeds: range) -> bool:
    image, noticed = lzma.decompress(file.read_bytes()), 0
    places = [at for at in range(0, len(image), UNIT) if 1 < image.count(0, at, at + UNIT) < UNIT]
    good = is_read_whole(program, folder, image)
    for seed in seeds:
        try:
            noticed += not is_read_whole(program, folder, damaged(image, places, seed))
        except (ValueError, tarfile.TarError, subprocess.TimeoutExpired) as error:
            print(f"FAIL {file.stem}, --seed {seed}: {error}", flush=True)
            good = False
    print(f"{file.stem}: it noticed the damage in {noticed} of {len(seeds)} images")
    return good


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=Path)
    parser.add_argument("--seed", type=int, default=0, help="the first one")
    parser.add_argument("--count", type=int, default=60, help="of seeds for each file system")
    asked = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_FSIZE, (OUTPUT_MAX, OUTPUT_MAX))
    seeds = range(asked.seed, asked.seed + asked.count)
    with tempfile.TemporaryDirectory() as folder:
        results = [survives(asked.program.resolve(), Path(folder), file, seeds) for file in sorted(CORPUS.iterdir())]
    print(f"{sum(results)} passed, {results.count(False)} failed, 0 skipped")
    return int(not all(results))


if __name__ == "__main__":
    sys.exit(main())
