"""Repositories, backups and restores."""
from cases import STARTED, case, done, ended

OPERATION = {"op start": done(STARTED), "op wait": ended("done")}
BACKUP = {"id": "4f9c21ab", "repository": "vault", "name": "web", "uuid": "u", "time_ms": 1799236800000, "label": "",
          "size": 3 << 30, "data": "77d01c2e"}
OLDER = {**BACKUP, "id": "0a1b2c3d", "time_ms": 1799150400000, "label": "before-upgrade"}
CATALOG = {"backup catalog": done({"backups": [BACKUP, OLDER], "unreadable": []}), "backup helper": done({"format": 1})}
PARTIAL = {"backup catalog": done({"backups": [BACKUP], "unreadable": [{"repository": "far", "why": "no route"}]})}
REPLACES = {**STARTED, "text": "replace 'web' on n1 by the backup 4f9c21ab"}
SOURCE = {"backup": "4f9c21ab", "repository": "vault", "time_ms": 1799236800000, "consistency": "unfrozen"}
PART = {"event": {"row": {"data": "d2ViCg=="}}}

CASES = [
    case("repository-list", "it has no secrets", "repository list",
         {"repository list": done({"repositories": [{"name": "vault", "location": "/mnt/backup"}]})}),
    case("repository-add", "an existing one is opened", "repository add vault /mnt/backup/ --password-file FOLDER/b",
         {**OPERATION, "backup helper": done({"created": False}), "op start": done(STARTED) * 2}, file=b"saved\n"),
    case("repository-add-relative", "a relative path is refused", "repository add vault backup", OPERATION),
    case("repository-password", "the output suits --password-file", "repository password vault",
         {**OPERATION, "repository password": done({"name": "vault", "password": "saved"})}),
    case("repository-remove", "a script repeats the name", "repository remove vault --confirm vault", OPERATION),
    case("backup-list", "an unreadable repository is not taken for an empty one", "backup list", PARTIAL),
    case("backup-list-wide", "it says what a backup has and lacks", "backup list --wide",
         {"backup catalog": done({"unreadable": [], "backups": [
             {**BACKUP, "disks": [{"target": "vda", "id": 1}], "omitted": ["vdb"], "consistency": "unfrozen",
              "job": "nightly", "owner": "5d1c09e27a4b83f6", "foreign": True}]})}, wide=True),
    case("backup-status", "failures are named", "backup status", {"backup status": done({"machines": [
        {"name": "db", "failed": True, "overdue": True, "operation": 7},
        {"name": "new", "failed": False, "overdue": False, "uncovered": True},
        {"name": "web", "failed": False, "overdue": False, "repository": "vault", "age_seconds": 7200}]})}),
    case("backup-run", "a tag and rules", "backup run --tag prod --to vault --keep 7d,4w --exclude vdb", OPERATION),
    case("backup-run-dry", "it names what would expire", "backup run --all --keep 1 --dry-run",
         {"op start": done({**STARTED, "operation": 0, "text": "back up 'web'"}),
          "backup catalog": done({"backups": [{**BACKUP, "expires": True}, OLDER], "unreadable": []})}),
    case("backup-adopt", "it is an operation", "backup adopt --job nightly", OPERATION),
    case("backup-restore", "a replacement is confirmed first", "backup restore web",
         {**CATALOG, "op start": done(REPLACES)}),
    case("backup-restore-as", "a date chooses the backup", "backup restore web --at 2027-01-05 --as old",
         {**CATALOG, **OPERATION}),
    case("backup-restore-disk", "no confirmation is sent", "backup restore web --disk vdb --confirm web",
         {**CATALOG, **OPERATION}),
    case("backup-restore-unsure", "a newer backup may be out of reach", "backup restore web --as old", PARTIAL),
    case("backup-restore-namesakes", "the advice does not replace a guest either", "backup restore web --as old",
         {"backup catalog": done({"backups": [BACKUP, {**OLDER, "uuid": "v"}], "unreadable": []})}),
    case("backup-files", "without a path it lists the file systems", "backup files web",
         {**CATALOG, "backup files": done({**SOURCE, "file_systems": [
             {"name": "vda1", "disk": "vda", "type": "ext4", "label": "boot", "size": 1 << 30, "supported": True},
             {"name": "vda2", "disk": "vda", "type": "xfs", "label": "", "size": 9 << 30, "supported": False}]})}),
    case("backup-files-folder", "a guest's names cannot control the terminal", "backup files web /etc",
         {**CATALOG, "backup files": done({**SOURCE, "path": "/vda1/etc", "not_listed": 3, "entries": [
             {"name": "fstab\x1b[2J", "type": "file", "size": 700, "modified_ms": 1799150400000},
             {"name": "mtab", "type": "link", "target": "/proc/mounts", "modified_ms": 1799150400000}]})}),
    case("backup-extract", "only the data goes to standard output", "backup extract web /etc/hostname --output -",
         {**CATALOG, "backup extract": [PART, *done({**SOURCE, "path": "/vda1/etc/hostname", "size": 4})]}),
    case("backup-extract-short", "missing data is an error", "backup extract web /etc/hostname --output -",
         {**CATALOG, "backup extract": [PART, *done({**SOURCE, "path": "/vda1/etc/hostname", "size": 5})]}),
    case("backup-extract-json", "JSON is not mixed with the data", "backup extract web /etc/hostname --output - --json",
         {}),
    case("backup-check", "it is an operation", "backup check vault", OPERATION),
    case("backup-remove", "a script repeats the ID", "backup remove 4f9c21ab --confirm 4f9c21ab", OPERATION),
]
