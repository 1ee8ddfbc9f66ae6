/* Repositories and backups: rows of the table in node/commands/commands.c. */
#define REPOSITORY_FROM(help) {"from", "REPOSITORY", "repository", OPTION_TEXT, NULL, help}
#define BACKUP_CHOICE \
	{"at", "TIME", "at", OPTION_TEXT, NULL, "the newest backup up to then: 2027-03-01 or '2027-03-01 14:30'"}, \
	{"label", "WORD", "label", OPTION_TEXT, NULL, "the newest backup with this label"}, \
	{"id", "ID", "id", OPTION_TEXT, NULL, "the backup with this ID"}, \
	REPOSITORY_FROM("look only in this repository")
#define BACKUP_HOST {"node", "NAME", "node", OPTION_TEXT, NULL, "the host that does the work; default: this node"}
	{
		.noun = "repository", .verb = "list", .bare = true,
		.summary = "list the repositories for backups",
		.help = "Passwords and keys are not listed. See 'essaim help repository password'.",
		.examples = {{"essaim repository list", NULL}},
		.show = CLIENT(show_repositories),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/repositories", NULL}, .result = "Repositories",
		.needs = NEEDS_LEDGER, HANDLER(verb_repository_list),
	},
	{
		.noun = "repository", .verb = "add", .writes = true, .verify = "essaim repository list",
		.arguments = {{.word = "NAME", .key = "name"}, {.word = "LOCATION", .key = "location"}},
		.options = {{"password-file", "FILE", "password_file", OPTION_TEXT, NULL, "its password; - for standard input; default: a new one"},
			    {"create", NULL, "create", OPTION_FLAG, NULL, "create it with that password if it does not exist"},
			    {"s3-key", "ID", "s3_key", OPTION_TEXT, NULL, "the ID of an S3 access key"},
			    {"s3-password-file", "FILE", "s3_password_file", OPTION_TEXT, NULL, "the secret of that key"}},
		.summary = "create or open a restic repository for backups",
		.help = "LOCATION is a folder that every host has mounted, sftp:USER@HOST:PATH or\n"
			"s3:https://HOST/BUCKET. Run the command on a host with restic.\n"
			"\n"
			"Without --password-file, a new repository is created and its password is shown.\n"
			"Keep it outside the cluster: no backup can be restored without it.",
		.examples = {{"essaim repository add vault /mnt/backup", NULL},
			     {"essaim repository add vault /mnt/backup --password-file saved", "open an existing one"}},
		.prepare = CLIENT(prepare_repository_passwords), .show = CLIENT(show_repository_added),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/repositories", NULL}, .result = "RepositoryAdded",
		.cli_only = "password_file,s3_password_file",
		.api_only = {API_TEXT("password", "its password; default: a new one"), API_TEXT("s3_password", "the secret of the S3 key")},
		PROCEDURE(procedure_repository_add),
	},
	{
		.noun = "repository", .verb = "password", .writes = true, .verify = "essaim audit",
		.arguments = {{.word = "NAME", .key = "name"}},
		.summary = "show the password of a repository",
		.help = "The request is first recorded in the audit log, so it needs a master. Keep the\n"
			"password outside the cluster: no backup can be restored without it.",
		.examples = {{"essaim repository password vault", NULL}},
		.show = CLIENT(show_repository_password),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/repositories/{name}/password", NULL}, .result = "RepositoryPassword",
		.needs = NEEDS_LEDGER, PROCEDURE(procedure_repository_password), HANDLER(verb_show_repository_password),
	},
	{
		.noun = "repository", .verb = "remove", .writes = true, .verify = "essaim repository list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "for scripts: its name again"}, DETACH, DRY_RUN},
		.summary = "forget a repository and its password",
		.help = "No backup is deleted. To add the repository again, you need your copy of its\n"
			"password.",
		.examples = {{"essaim repository remove vault", NULL}},
		.perform = CLIENT(revert_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/repositories/{name}/remove", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "backup", .verb = "list", .bare = true,
		.arguments = {{.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL}},
		.options = {REPOSITORY_FROM("only this repository"),
			    {"wide", NULL, "wide", OPTION_FLAG, NULL, "also show the disks, the state of the guest and the job"}},
		.summary = "list the complete backups, the newest first",
		.help = "This node reads the repositories, so it needs restic and access. With NAME,\n"
			"only that machine's backups are listed. DATA is the size without zeros, before\n"
			"compression and deduplication.",
		.examples = {{"essaim backup list", NULL}, {"essaim backup list web", NULL}},
		.show = CLIENT(show_backups),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/backups", NULL}, .result = "Backups",
		.cli_only = "wide",
		.needs = NEEDS_LEDGER, PROCEDURE(procedure_backup_list),
	},
	{
		.noun = "backup", .verb = "status",
		.summary = "show when each machine was last backed up",
		.help = "This is the cluster's own record, and no repository is read. A backup is overdue\n"
			"if a job should have made two since the last complete one.",
		.examples = {{"essaim backup status", NULL}},
		.show = CLIENT(show_backup_status),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/backups/status", NULL}, .result = "BackupStatus",
		.needs = NEEDS_LEDGER, HANDLER(verb_backup_status),
	},
	{
		.noun = "backup", .verb = "run", .writes = true, .verify = "essaim backup list",
		.arguments = {{.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL}},
		.options = {{"tag", "WORD", "tag", OPTION_TEXT, NULL, "all machines with this tag, one after the other"},
			    {"all", NULL, "all", OPTION_FLAG, NULL, "all machines at that time, except those tagged no-backup"},
			    {"job", "NAME", "job", OPTION_TEXT, NULL, "count it with the backups of this job"},
			    {"to", "REPOSITORY", "repository", OPTION_TEXT, NULL, "required if there are several"},
			    {"label", "WORD", "label", OPTION_TEXT, NULL, "a name for this backup, which then never expires"},
			    {"keep", "RULES", "keep", OPTION_TEXT, NULL, "afterwards, keep only these backups of the machine: 3,7d,4w,6m,1y"},
			    {"exclude", "A,B", "exclude", OPTION_TEXT, NULL, "disks to leave out, such as vdb"},
			    {"incremental", NULL, "incremental", OPTION_FLAG, NULL, "read only what a running machine has changed since its last backup"},
			    {"stop", NULL, "stop", OPTION_FLAG, NULL, "shut down a running container if its storage has no snapshots"},
			    DETACH, DRY_RUN},
		.summary = "back up a virtual machine or a container, running or not",
		.help = "The backup holds the definition, the UEFI variables, the TPM state and the disks\n"
			"as they were at one instant, and the cluster's ledger. CDs and read-only and\n"
			"shareable disks are left out. If the guest agent answers, the guest's file\n"
			"systems are frozen, and thawed within two seconds of its answer.\n"
			"\n"
			"A running container on local LVM is frozen for a moment, and read from a\n"
			"snapshot. On other storages it needs --stop, and is off until the backup ends.\n"
			"\n"
			"--keep 3,7d,4w keeps the last 3 backups, and the newest of each of the last 7\n"
			"days and 4 weeks that have one. It counts only this cluster's backups with the\n"
			"same job and disks, and --dry-run lists those that would expire. Nothing expires\n"
			"after a failed backup.",
		.examples = {{"essaim backup run web --to vault --label before-upgrade", NULL},
			     {"essaim backup run --tag prod --to vault --keep 7d,4w,6m", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/backups", NULL}, .result = "Outcome",
		.operation = true, PROCEDURE(procedure_backup_run),
	},
	{
		.noun = "backup", .verb = "restore", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {BACKUP_CHOICE,
			    {"as", "NEW", "as", OPTION_TEXT, NULL, "make a new machine of this name"},
			    {"disk", "TARGET", "disk", OPTION_TEXT, NULL, "restore only this disk, such as vdb, as a new volume"},
			    {"node", "NAME", "node", OPTION_TEXT, NULL, "the host of a new machine or volume, or in place of a dead one"},
			    {"storage", "STORAGE", "storage", OPTION_TEXT, NULL, "the storage of the disks; default: the one they had"},
			    {"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "for scripts: the name again, to replace the machine"},
			    ADDRESS_OPTIONS, HOST_DEVICES_OPTION, DETACH, DRY_RUN},
		.summary = "restore a guest from its newest or another backup",
		.help = "The disks are written to new raw volumes and verified. The machine stays off.\n"
			"\n"
			"If the machine exists, it must be off, and is replaced after you have typed its\n"
			"name. 'volume kept' then lists its old disks. If it does not exist, it is\n"
			"created with its old UUID, MAC addresses and settings. With --as, a new machine\n"
			"gets a new UUID and new MAC addresses, and no HA. If it has a cloud-init disk,\n"
			"it gets a new one, with the address of --ip or else with DHCP.\n"
			"\n"
			"With --disk, the machine is not changed, and may be running or gone.\n"
			"\n"
			"If its host is dead, declare it so and choose another one with --node.",
		.examples = {{"essaim backup restore web --label before-upgrade", NULL},
			     {"essaim backup restore web --at 2027-03-01 --as web-old --node n2", NULL}},
		.perform = CLIENT(backup_restore_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/backups/restore", NULL}, .result = "Outcome",
		PROCEDURE(procedure_backup_restore),
	},
	{
		.noun = "backup", .verb = "files",
		.arguments = {VM_NAME, {.word = "GUEST_PATH", .key = "path", .count = ARGUMENT_OPTIONAL}},
		.options = {BACKUP_CHOICE},
		.summary = "list the files in a guest's newest or another backup",
		.help = "Without a path, it lists the file systems, such as vda1. It can read ext2, ext3,\n"
			"ext4 and NTFS, on a whole disk or in a partition. For any other, use\n"
			"'backup restore --disk'.\n"
			"\n"
			"A path may begin with the file system, as in /vda1/etc. Otherwise it means the\n"
			"only file system that has it. This node reads the repository.",
		.examples = {{"essaim backup files web", NULL}, {"essaim backup files web /etc --at 2027-03-01", NULL}},
		.show = CLIENT(show_backup_files),
		.role = ACCESS_ADMIN, .route = {"GET", "/v1/backups/files", NULL}, .result = "BackupFiles",
		.needs = NEEDS_LEDGER, PROCEDURE(procedure_backup_files), HANDLER(verb_backup_files),
	},
	{
		.noun = "backup", .verb = "extract",
		.arguments = {VM_NAME, {.word = "GUEST_PATH", .key = "path"}},
		.options = {BACKUP_CHOICE,
			    {"output", "FILE", "output", OPTION_TEXT, NULL, "a new file, or - for standard output; default: its name"},
			    DRY_RUN},
		.summary = "fetch a file or a folder from a guest's backup",
		.help = "The path is as for 'backup files'. A folder becomes a tar file, with owners,\n"
			"modes, links and extended attributes. No existing file is overwritten.\n"
			"\n"
			"If some files of a folder cannot be read, the tar has all others, and the\n"
			"command names them and exits with 1.",
		.examples = {{"essaim backup extract web /etc/fstab", NULL},
			     {"essaim backup extract web /var/www --label before-upgrade --output - | tar -x", NULL}},
		.perform = CLIENT(extract_perform), .show = CLIENT(show_extracted),
		.role = ACCESS_ADMIN, .route = {"GET", "/v1/backups/extract", NULL}, .result = "BackupExtract",
		.cli_only = "output", .streams = true,
		.needs = NEEDS_LEDGER, PROCEDURE(procedure_backup_files), HANDLER(verb_backup_files),
	},
	{
		.noun = "backup", .verb = "check", .writes = true, .verify = "essaim op list",
		.arguments = {{.word = "REPOSITORY", .key = "repository", .count = ARGUMENT_OPTIONAL}},
		.options = {BACKUP_HOST, DETACH, DRY_RUN},
		.summary = "read back and verify all data of a repository",
		.help = "Only this finds damaged data, so make it a job. Backups to the repository wait\n"
			"until it has finished.",
		.examples = {{"essaim backup check vault", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/backups/check", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "backup", .verb = "remove", .writes = true, .verify = "essaim backup list",
		.arguments = {{.word = "ID", .key = "backup"}},
		.options = {REPOSITORY_FROM("required if there are several"), BACKUP_HOST,
			    {"confirm", "ID", "confirm", OPTION_TEXT, NULL, "for scripts: the ID again"}, DETACH, DRY_RUN},
		.summary = "delete one backup for good",
		.help = "The command asks for the ID again. Data that other backups share stays.",
		.examples = {{"essaim backup remove 4f9c21ab", NULL}},
		.perform = CLIENT(revert_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/backups/{backup}/remove", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "backup", .verb = "adopt", .writes = true, .verify = "essaim backup list",
		.arguments = {{.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL}},
		.options = {{"job", "NAME", "job", OPTION_TEXT, NULL, "count them with the backups of this job"},
			    {"from-job", "NAME", "from_job", OPTION_TEXT, NULL, "those of this job, such as a removed one"},
			    {"owner", "ID", "owner", OPTION_TEXT, NULL, "those of this former cluster, as 'backup list' shows it"},
			    {"id", "ID", "id", OPTION_TEXT, NULL, "only this backup"},
			    REPOSITORY_FROM("required if there are several"), BACKUP_HOST, DETACH, DRY_RUN},
		.summary = "let --keep expire backups that this cluster did not write",
		.help = "Without --owner, it adopts the backups of essaim 0.2.0, and those that were\n"
			"copied from another of this cluster's repositories. With NAME, it adopts only\n"
			"that machine's. Nothing is deleted until the next run with --keep.\n"
			"\n"
			"--job applies to backups without an owner, which otherwise count with those that\n"
			"you make by hand. Others keep their job, unless --id or --from-job names them.",
		.examples = {{"essaim backup adopt --job nightly --dry-run", "after an upgrade"},
			     {"essaim backup adopt --owner 5d1c09e27a4b83f6", "after 'cluster restore'"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/backups/adopt", NULL}, .result = "Outcome",
		PROCEDURE(procedure_backup_adopt),
	},
