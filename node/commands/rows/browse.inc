/* What only the hosts know: rows of the table in node/commands/commands.c. */
	{
		.noun = "storage", .verb = "files",
		.arguments = {STORAGE_NAME},
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "ask only this host"}},
		.summary = "list the files in a storage of type dir or nfs",
		.help = "The hosts read the folder now, so the list includes files that are no volumes.\n"
			"One host answers for a shared storage. Use a file as a CD with\n"
			"'vm set --iso STORAGE/FILE'.\n"
			"\n"
			"Each host lists at most 2,000 files, down to three levels of subfolders. Names\n"
			"that begin with a dot and links to folders are left out.",
		.examples = {{"essaim storage files vms", NULL}},
		.show = CLIENT(show_storage_files),
		.role = ACCESS_ADMIN, .route = {"GET", "/v1/storages/{name}/files", NULL}, .result = "StorageFiles",
		.needs = NEEDS_LEDGER, HANDLER(verb_storage_files),
	},
	{
		.noun = "node", .verb = "usage",
		.arguments = {{.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL, .is_node = true}},
		.summary = "show the members' use of CPU, memory and network",
		.help = "Each member takes a sample every 30 seconds. The command shows the latest of each\n"
			"member, or with NAME that member's last hour. CPU is the share of all its\n"
			"processors, and LOAD the load average of one minute. IN and OUT count the\n"
			"physical network cards.",
		.examples = {{"essaim node usage", NULL}, {"essaim node usage n1", NULL}},
		.show = CLIENT(show_host_usage),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/usage", NULL}, .result = "HostUsage",
		.needs = NEEDS_LEDGER, HANDLER(verb_node_usage),
	},
	{
		.noun = "op", .verb = "steps",
		.arguments = {OPERATION},
		.summary = "show the steps that the hosts have run for an operation",
		.help = "Each host remembers its last 2,048 lines until its daemon restarts, and shows at\n"
			"most 128 of one operation. The lines are ordered by the hosts' clocks. The steps\n"
			"of a workflow belong to its children, which 'op show' lists.",
		.examples = {{"essaim op steps 57", NULL}},
		.prepare = CLIENT(operation_prepare), .show = CLIENT(show_operation_steps),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/operations/{operation}/steps", NULL}, .result = "OperationSteps",
		.needs = NEEDS_LEDGER, HANDLER(verb_op_steps),
	},
