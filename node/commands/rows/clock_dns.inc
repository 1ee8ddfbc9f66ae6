/* Clocks and name service: rows of the table in node/commands/commands.c. */
	{
		.noun = "clock", .verb = "show", .bare = true,
		.summary = "by how much they differ, who keeps them, who is off",
		.help = "Every probe compares two clocks; each offset comes with a bound of its error,\n"
			"and nothing is said to be off within it. Rows see columns: +5 ms means the\n"
			"column's clock is ahead. Who is off is found by where most clocks meet.\n"
			"The thresholds are settings: essaim cluster set clock-info 250ms.\n"
			"\n"
			"The lease does not need right clocks, only steady ones. People, logs,\n"
			"tickets and certificates need them right.",
		.examples = {{"essaim clock", "the same: show is the default"}},
		.show = CLIENT(show_clock),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/clocks", NULL}, .result = "Clocks",
		.needs = NEEDS_LEDGER, HANDLER(verb_clock),
	},
	{
		.noun = "dns", .verb = "show", .bare = true,
		.summary = "each node's name servers, and names that lead elsewhere",
		.help = "Every node asks each of its name servers by itself, for its own name, for each\n"
			"member's name and for the name of each member's address; and it asks the\n"
			"system's resolver (server 'system'), which is what ssh and migrations wait for.",
		.examples = {{"essaim dns", "the same: show is the default"}},
		.show = CLIENT(show_dns),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/dns", NULL}, .result = "Dns",
		.needs = NEEDS_LEDGER, HANDLER(verb_dns),
	},
