/* Copies of volumes, and the sources that migrations keep: rows of the table in node/commands/commands.c. */
#define COPY_ARGUMENTS {VOLUME_NAME, {.word = "NEW", .key = "new", .count = ARGUMENT_OPTIONAL}}
#define COPY_OPTIONS \
	{"to", "NODE", "to", OPTION_TEXT, NULL, "the target node"}, \
	{"storage", "STORAGE", "storage", OPTION_TEXT, NULL, "the target storage"}, \
	{"node", "NAME", "node", OPTION_TEXT, NULL, "the source node, if several have a volume of that name"}, \
	{"limit-rate", "RATE", "limit_rate", OPTION_TEXT, NULL, "bytes per second, such as 50M"}, \
	{"retry-for", "DURATION", "retry_for", OPTION_TEXT, NULL, "how long to wait for an unreachable source; default 10m"}, \
	DETACH, DRY_RUN
	{
		.noun = "volume", .verb = "copy", .writes = true, .verify = "essaim volume list",
		.arguments = COPY_ARGUMENTS, .options = {COPY_OPTIONS},
		.summary = "copy a volume to another node, storage or name",
		.help = "NEW is a name or STORAGE/NAME. The node, the storage and the name stay the same\n"
			"unless you give another. Nothing may write to the volume meanwhile.\n"
			"\n"
			"The data is encrypted between nodes, and holes and zeros are not sent. The copy\n"
			"is synced, read back and compared by hash. It resumes after a crash or a broken\n"
			"link. 'essaim op cancel' stops it and removes the new volume.",
		.examples = {{"essaim volume copy fast/web --to n3 --limit-rate 50M", NULL},
			     {"essaim volume copy fast/web slow/web-test", "on the same node"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/copy", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "migrate", .writes = true, .verify = "essaim volume list",
		.arguments = COPY_ARGUMENTS, .options = {COPY_OPTIONS, ASSUME_UNUSED},
		.summary = "move a volume to another node or storage",
		.help = "Copies the volume as 'volume copy' does, then renames the source. The source is\n"
			"deleted by 'volume confirm', or after the cluster setting keep-sources.\n"
			"\n"
			"A disk of a virtual machine is refused: use 'vm migrate'.",
		.examples = {{"essaim volume migrate fast/data --to n3", NULL},
			     {"essaim volume migrate fast/data --storage slow", "on the same node"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/migrate", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "kept",
		.summary = "list the disks that migrations and deletions have kept",
		.help = "'vm migrate', 'volume migrate' and 'vm delete' keep disks under another name.\n"
			"These are deleted by 'vm confirm' or 'volume confirm', or after the cluster\n"
			"setting keep-sources.",
		.examples = {{"essaim volume kept", NULL}},
		.show = CLIENT(show_kept_disks),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/kept-disks", NULL}, .result = "KeptDisks",
		.needs = NEEDS_LEDGER, HANDLER(verb_volume_kept),
	},
	{
		.noun = "volume", .verb = "confirm", .writes = true, .verify = "essaim volume kept",
		.arguments = {VOLUME_NAME},
		.options = {{"forget", NULL, "forget", OPTION_FLAG, NULL, "drop the record, and leave the disks where they are"},
			    ASSUME_UNUSED, DETACH, DRY_RUN},
		.summary = "delete the old copies of a migrated volume",
		.help = "Instead of a volume you can give the number of one migration, as 'volume kept'\n"
			"shows it. A disk that is in use is not deleted, and none is unless the new copy\n"
			"can be observed. The name of a deleted machine deletes the disks that it had.",
		.examples = {{"essaim volume confirm fast/data", NULL}, {"essaim volume confirm 57", "only what operation 57 has kept"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/confirm", NULL}, .result = "Outcome",
		.operation = true,
	},
