/* DRBD resources: rows of the table in node/commands/commands.c. */
	{
		.noun = "drbd", .verb = "list", .bare = true,
		.summary = "list the DRBD resources and their health",
		.help = "The verdict combines what both nodes of a resource report. It is one of: fine,\n"
			"resyncing, verifying, differs (a verification found differing blocks),\n"
			"connecting, diverged (reconnecting will reveal a split brain), disconnected\n"
			"(StandAlone), authentication, options, unrelated, split-brain, stale (a copy\n"
			"is marked up to date but is not), degraded, empty, down, suspended (I/O is\n"
			"frozen or has no quorum), stalled (replication makes no progress), hangs\n"
			"(requests to a copy's disk do not complete) and unknown.\n"
			"A resource with several volumes gets the verdict of the worst one.",
		.examples = {{"essaim drbd", "the same: list is the default"}},
		.show = CLIENT(show_drbds),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/drbd", NULL}, .result = "DrbdResources",
		.needs = NEEDS_LEDGER, HANDLER(verb_drbd_list),
	},
	{
		.noun = "drbd", .verb = "show",
		.arguments = {{.word = "RESOURCE", .key = "name"}},
		.summary = "show a resource as each of its nodes reports it",
		.help = "Shows what each node reports about itself and its peer, and the resulting\n"
			"verdict. A volume on a storage of type drbd can be named as STORAGE/VOLUME.",
		.examples = {{"essaim drbd show r0", NULL}},
		.show = CLIENT(show_drbd),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/drbd/{name}", NULL}, .result = "DrbdResources",
		.needs = NEEDS_LEDGER, HANDLER(verb_drbd_list),
	},
	{
		.noun = "drbd", .verb = "verify", .writes = true, .verify = "essaim drbd list",
		.arguments = {{.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL}},
		.options = {{"repair", NULL, "repair", OPTION_FLAG, NULL, "overwrite the differing blocks of one copy"},
			    {"keep", "NODE", "keep", OPTION_TEXT, NULL, "with --repair: the node with the correct copy; default: the Primary"},
			    {"without-undo", NULL, "without_undo", OPTION_FLAG, NULL, "with --repair: do not save the differing blocks"},
			    DETACH, DRY_RUN},
		.summary = "compare both copies block by block, while machines run",
		.help = "NAME is a storage, STORAGE/VOLUME or a resource. Without it, every managed resource\n"
			"is verified, one at a time. The report names each resource's machines. The command\n"
			"fails if copies differ or could not be compared.\n"
			"\n"
			"Data changes only with --repair, which takes one volume or resource. Each host saves\n"
			"its version of up to 256 MiB of differing blocks, for 'essaim drbd undo --keep'.",
		.examples = {{"essaim drbd verify", NULL},
			     {"essaim drbd verify mirror/web --repair --keep a", NULL},
			     {"essaim job add scrub --every 7d -- drbd verify", "once a week"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/verify", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "drbd", .verb = "disconnect", .writes = true, .verify = "essaim drbd list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {DETACH, DRY_RUN},
		.summary = "stop replicating a volume until it is connected again",
		.help = "NAME is STORAGE/VOLUME or its resource. Its machine goes on with one copy and cannot\n"
			"fail over. The volume stays disconnected across reboots. A connection that you end\n"
			"with drbdadm is restored within seconds.",
		.examples = {{"essaim drbd disconnect mirror/web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/{name}/disconnect", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "drbd", .verb = "connect", .writes = true, .verify = "essaim drbd list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {DETACH, DRY_RUN},
		.summary = "replicate a volume again after 'drbd disconnect'",
		.help = "NAME is STORAGE/VOLUME or its resource. The hosts connect within seconds, and DRBD\n"
			"copies what has changed meanwhile. It also ends the pause after a stall or a bad sector.",
		.examples = {{"essaim drbd connect mirror/web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/{name}/connect", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "drbd", .verb = "reclaim", .writes = true, .verify = "essaim drbd list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"node", "NODE", "node", OPTION_REQUIRED, NULL, "the host that still has its copies"},
			    DETACH, DRY_RUN},
		.summary = "give a host with a new node ID its copies back",
		.help = "NAME is a storage of type drbd, or a classic resource. Use it after 'cluster restore',\n"
			"'node reset' or a reinstallation that kept the data disk. The host must have its\n"
			"replication address and its logical volumes. Machines keep running. If both hosts\n"
			"have new IDs, run it for each; DRBD then finds out which copy is current.",
		.examples = {{"essaim drbd reclaim mirror --node a", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/{name}/reclaim", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "drbd", .verb = "replace", .writes = true, .verify = "essaim drbd list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"node", "OLD", "node", OPTION_REQUIRED, NULL, "the node whose copy is given up"},
			    {"with", "NEW", "with", OPTION_REQUIRED, NULL, "the node that gets a new copy; may be OLD"},
			    {"network", "CIDR", "network", OPTION_TEXT, NULL, "NEW's replication network; default: the storage's"},
			    DETACH, DRY_RUN},
		.summary = "replace the copies on a dead host or disk",
		.help = "NAME is a storage of type drbd, STORAGE/VOLUME or a resource. The copy that stays\n"
			"must be current, and its machine may keep running. NEW gets a full\n"
			"synchronization. Then the old copy is deleted, if OLD is reachable.\n\n"
			"Volumes are replaced one at a time, and connected copies are compared first. After\n"
			"a failure, repeat the command, or return to the old copy with 'drbd use-copy'.",
		.examples = {{"essaim drbd replace mirror --node b --with c", "b is gone"},
			     {"essaim drbd replace mirror --node b --with b", "b has a new disk"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/drbd/{name}/replace", NULL}, .result = "Outcome",
		.operation = true,
	},
