/* The overrides of DRBD's fencing: rows of the table in node/commands/commands.c. */
	{
		.noun = "drbd", .verb = "use-copy", .writes = true, .verify = "essaim drbd list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"node", "NODE", "node", OPTION_REQUIRED, NULL, "the host whose copy is to be used"},
			    {"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "the name again, instead of typing it when asked"},
			    DETACH, DRY_RUN},
		.summary = "declare an outdated copy current, when the other one is lost",
		.help = "NAME is a resource or STORAGE/VOLUME. Machines can then start on NODE, without the\n"
			"writes that only the other copy has. Refused while the other host is reachable and\n"
			"has its copy. If that copy returns, 'essaim drbd recover' repairs the split brain.\n"
			"It also accepts the old copy that a failed 'drbd replace' has kept.",
		.examples = {{"essaim drbd use-copy mirror/web --node b", "asks for the name on a terminal"}},
		.perform = CLIENT(drbd_use_copy_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/{name}/use-copy", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "drbd", .verb = "resume", .writes = true, .verify = "essaim drbd list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "the name again, instead of typing it when asked"},
			    {"force", NULL, "force", OPTION_FLAG, NULL, "also for a guest with fast fail-over"}},
		.summary = "let frozen I/O continue on this host without a master",
		.help = "NAME is a resource or STORAGE/VOLUME. A disk that loses its peer freezes until a master\n"
			"has recorded that the other copy is outdated. This command skips that record, so use it\n"
			"only if the other host is off and stays off until this one has a master again.\n"
			"\n"
			"A guest with fast fail-over may have run on the other host since the freeze. Resuming\n"
			"it then causes a split brain, so it needs --force.",
		.examples = {{"essaim drbd resume mirror/web", "asks for the name on a terminal"}},
		.perform = CLIENT(drbd_resume_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/{name}/resume", NULL}, .result = "Resumed",
		HANDLER(verb_drbd_resume),
	},
