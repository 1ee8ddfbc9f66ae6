"""Only the drivers may test the type of a storage. Other code asks for a capability."""
import re
from pathlib import Path

ALLOWED = ("actions/storage/drivers/", "proto/records/storage.")
PARSER = "actions/storage/storage_rows.c"  # It needs to know which fields the row of a type has.
FIELDS = r"\bstorage_has_(path|source|group|pool)\b"


def pattern(table: str) -> re.Pattern[str]:
    """A row may be built with a type, as in `.type = STORAGE_DIR`."""
    symbols, names = zip(*re.findall(r'\[(STORAGE_\w+)\] = \{"([\w-]+)"', table))
    return re.compile(rf"(?<!type = )\b({'|'.join(symbols)})\b|\btype [!=]== \"({'|'.join(names)})\"")


def check(root: Path) -> list[str]:
    test = pattern((root / "proto/records/storage.c").read_text())
    assert all(map(test.search, ("row.type == STORAGE_LVM", "case STORAGE_ZFS:", 'type !== "drbd-lvm"')))
    assert not test.search("{.type = STORAGE_LVM_THIN}, STORAGE_DRBD_LINKS")
    wrong = []
    for path in (path for folder in ("actions", "gossip", "node", "proto") for path in (root / folder).rglob("*")):
        name = str(path.relative_to(root))
        if path.suffix not in (".c", ".h", ".inc", ".ts", ".tsx") or name.startswith(ALLOWED) or "node_modules" in name:
            continue
        text = path.read_text()
        if found := test.search(text) or (name != PARSER and re.search(FIELDS, text)):
            wrong.append(f"{name} tests the type of a storage ({found[0]}): use actions/storage/drivers/driver.h")
    return wrong
