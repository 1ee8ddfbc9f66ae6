"""Invariant 3: every listed backup and kept state can be brought back."""
import io
import tarfile
from typing import Iterator

import stamps
from access import Site
from model import Backup, Fault, Model
from survey import Survey

FIRMWARE_FILES = {"nvram": "nvram", "tpm/tpm2/tpm2-00.permall": "tpm"}


def saved_contents(archive: bytes) -> dict[str, object]:
    """Reads a backup as the section "Without essaim" of docs/backup.md does."""
    found: dict[str, object] = {}
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        for member in tar:
            file = tar.extractfile(member)
            if file and member.name.endswith(".raw"):
                found[member.name.removesuffix(".raw")] = stamps.contents(file.read())
            elif file and member.name in FIRMWARE_FILES:
                found[FIRMWARE_FILES[member.name]] = stamps.find(stamps.STAMP, file.read())
    return found


def expected_contents(backup: Backup) -> dict[str, object]:
    return {**{target: disk.contents for target, disk in backup.disks.items()},
            **{kind: stamp for kind, stamp in backup.guest.firmware.items() if stamp}}


def backup_faults(site: Site, model: Model, seen: Survey, verified: set[str]) -> Iterator[Fault]:
    for key, backup in model.backups.items():
        if backup.id not in verified:
            archive = site.dump(seen.backups[backup.id]["data"])
            found = saved_contents(archive) if archive else {}
            if found != expected_contents(backup):
                yield Fault(3, "a backup has the wrong data", f"{key}: {found}, not {expected_contents(backup)}", key)
