/* DRBD resources: rows of the table in node/cli/commands.c. */
	{
		.noun = "drbd", .verb = "list", .bare = true,
		.summary = "each resource with a verdict from both sides' own words",
		.help = "Two nodes' views are put side by side. The verdicts: fine, resyncing, verifying;\n"
			"differs (a verify found blocks), connecting, diverged (a split brain when they\n"
			"meet), disconnected (by hand), authentication, options, unrelated, split-brain,\n"
			"stale (believed up to date, and is not), degraded, empty, down, suspended\n"
			"(I/O is frozen or has no quorum), unknown. The worst volume decides.",
		.examples = {{"essaim drbd", "the same: list is the default"}},
		.show = show_drbds,
	},
	{
		.noun = "drbd", .verb = "show",
		.arguments = {{.word = "RESOURCE", .key = "name"}},
		.summary = "one resource as each of its nodes sees it",
		.help = "What each side says of itself and of the other, and what both together mean.",
		.examples = {{"essaim drbd show r0", NULL}},
		.show = show_drbd,
	},
