/* Clocks and name service: rows of the table in node/commands/commands.c. */
	{
		.noun = "clock", .verb = "show", .bare = true,
		.summary = "show the clock offsets and time services of all nodes",
		.help = "Every probe between two nodes compares their clocks. Each offset has an error\n"
			"bound, and an offset within that bound is not reported as a problem. In the\n"
			"table, +5 ms means that the column's clock is 5 ms ahead of the row's. A clock\n"
			"counts as wrong if it differs from the time on which most clocks agree. The\n"
			"thresholds are cluster settings, such as 'essaim cluster set clock-info\n"
			"250ms'.\n"
			"\n"
			"The master's lease only needs clocks that run at a steady rate. Logs, Kerberos\n"
			"tickets and certificates need the correct time.",
		.examples = {{"essaim clock", "the same: show is the default"}},
		.show = CLIENT(show_clock),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/clocks", NULL}, .result = "Clocks",
		.needs = NEEDS_LEDGER, HANDLER(verb_clock),
	},
	{
		.noun = "dns", .verb = "show", .bare = true,
		.summary = "show each node's name servers and any wrong DNS answers",
		.help = "Every node queries each of its name servers directly for its own name, for\n"
			"each member's name and for the reverse name of each member's address. It also\n"
			"queries the system resolver, shown as the server 'system', on which ssh and\n"
			"migrations depend.",
		.examples = {{"essaim dns", "the same: show is the default"}},
		.show = CLIENT(show_dns),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/dns", NULL}, .result = "Dns",
		.needs = NEEDS_LEDGER, HANDLER(verb_dns),
	},
