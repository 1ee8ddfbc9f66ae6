/* Classic DRBD stacks and split brains: rows of the table in node/commands/commands.c. */
	{
		.noun = "drbd", .verb = "create", .writes = true, .verify = "essaim drbd list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"legacy-stack", NULL, "legacy_stack", OPTION_FLAG, NULL, "build the classic stack; required"},
			    {"nodes", "A,B", "nodes", OPTION_REQUIRED, NULL, "its two hosts"},
			    {"on", "STORAGE", "on", OPTION_REQUIRED, NULL, "the lvm or lvm-thin storage for the backing volumes"},
			    {"size", "SIZE", "size", OPTION_REQUIRED, NULL, "the space for volumes"},
			    {"vg", "VG", "vg", OPTION_TEXT, NULL, "the name of the new volume group; default: NAME"},
			    {"network", "NETWORK", "network", OPTION_TEXT, NULL, "replicate over this network, such as 10.0.1.0/24"},
			    {"port", "PORT", "port", OPTION_NUMBER, NULL, "the first TCP port to try"},
			    DETACH, DRY_RUN},
		.summary = "build a volume group on a dual-primary resource",
		.help = "Builds a logical volume, DRBD, a partition and a volume group on both hosts, and\n"
			"declares the group as the drbd-lvm storage NAME.\n\n"
			"Every break of the replication link is a split brain on such a stack. A storage\n"
			"of type drbd avoids that: see 'essaim help storage add'.",
		.examples = {{"essaim drbd create r0 --legacy-stack --nodes a,b --on fast --size 100G", NULL}},
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "drbd", .verb = "adopt", .writes = true, .verify = "essaim storage list",
		.arguments = {{.word = "RESOURCE", .key = "name"}},
		.options = {{"storage", "NAME", "storage", OPTION_TEXT, NULL, "the name of its new storage; default: RESOURCE"},
			    DETACH, DRY_RUN},
		.summary = "manage a dual-primary resource that was built by hand",
		.help = "The resource must be up on both hosts; it may be in a split brain. Its data and\n"
			"its configuration are only read. Its volume group becomes a drbd-lvm storage, and\n"
			"essaim brings the stack up at boot from then on.",
		.examples = {{"essaim drbd adopt r0", NULL}},
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/{name}/adopt", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "drbd", .verb = "forget", .writes = true, .verify = "essaim audit",
		.arguments = {{.word = "RESOURCE", .key = "name"}},
		.options = {DETACH, DRY_RUN},
		.summary = "stop managing a classic stack, and leave it as it is",
		.help = "The reverse of 'drbd adopt'. The resource and its storage are still monitored.",
		.examples = {{"essaim drbd forget r0", NULL}},
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/{name}/forget", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "drbd", .verb = "recover", .writes = true, .verify = "essaim op list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"keep", "NODE", "keep", OPTION_TEXT, NULL, "keep this node's data, and overwrite the other copy"},
			    {"merge", NULL, "merge", OPTION_FLAG, NULL, "classic stack: keep the volumes that each side changed"},
			    {"pick", "A,B", "pick", OPTION_TEXT, NULL, "VOLUME=NODE for each volume that both sides changed"},
			    {"undo-on", "STORAGE", "undo_on", OPTION_TEXT, NULL, "save the undo copy there, not beside the backing volume"},
			    {"without-undo", NULL, "without_undo", OPTION_FLAG, NULL, "save no undo copy"},
			    {"generations", "TEXT", "generations", OPTION_TEXT, NULL, "from a preview's JSON: refuse any other split brain"},
			    {"abandon", NULL, "abandon", OPTION_FLAG, NULL, "give up a recovery that cannot be finished"},
			    {"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "the name again, instead of typing it"},
			    DETACH, DRY_RUN},
		.summary = "show what a split brain has changed, or repair it",
		.help = "NAME is a resource or STORAGE/VOLUME. Without --keep or --merge, the command only\n"
			"shows what each side has changed and which side it suggests keeping.\n\n"
			"A repair shuts down the machines on the losing side, saves its changed volumes,\n"
			"resynchronizes, starts the machines again and verifies. A merge shuts down the\n"
			"machines of both sides. If a repair fails halfway, repeat the command.",
		.examples = {{"essaim drbd recover r0", "the preview"},
			     {"essaim drbd recover mirror/web --keep a", NULL},
			     {"essaim drbd recover r0 --merge --pick db=b", "both sides changed the volume db"}},
		.perform = CLIENT(recover_perform), .show = CLIENT(show_split),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/{name}/recover", NULL}, .result = "Outcome",
		PROCEDURE(procedure_drbd_recover),
	},
	{
		.noun = "drbd", .verb = "undo", .writes = true, .verify = "essaim volume list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"discard", NULL, "discard", OPTION_FLAG, NULL, "delete the undo copies and saved blocks instead"},
			    {"keep", "NODE", "keep", OPTION_TEXT, NULL, "undo a repair: write back the blocks that NODE saved"},
			    {"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "the name again, instead of typing it"},
			    DETACH, DRY_RUN},
		.summary = "bring back what a recovery or a repair discarded",
		.help = "Each undo copy becomes a writable local volume on the host that saved it. The\n"
			"resource and its machines are not touched. Undo copies never expire.\n\n"
			"With --keep, the volume itself gets NODE's version of the blocks that the last\n"
			"verification found different. Its machine must be off. Blocks that were written\n"
			"since stay as they are.",
		.examples = {{"essaim drbd undo r0", NULL}, {"essaim drbd undo r0 --discard", "free their space"},
			     {"essaim drbd undo mirror/web --keep b", "the repair kept the wrong copy"}},
		.perform = CLIENT(undo_perform),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/{name}/undo", NULL}, .result = "Outcome",
		.operation = true,
	},
