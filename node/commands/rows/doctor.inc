/* The doctor: rows of the table in node/commands/commands.c. */
	{
		.noun = "doctor", .verb = "examine", .bare = true, .bare_takes = true,
		.arguments = {{.word = "AREA", .key = "area", .count = ARGUMENT_OPTIONAL}},
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL,
			     "only findings about this node"},
			    {"ignore", "CODE,CODE", "ignore", OPTION_LIST, NULL,
			     "omit findings with these codes"}},
		.summary = "list the problems found on all reachable nodes",
		.help = "AREA is one of clock, dns, network, quorum, version, disk, host, storage. Each\n"
			"finding has a stable code, a description, the reason why it matters and a\n"
			"suggested command. The exit code is 0 unless a finding is an error, so the\n"
			"command can serve as a monitoring check. Nodes examine themselves\n"
			"continuously; this command only collects their findings.",
		.examples = {{"essaim doctor", "examine is the default"},
			     {"essaim doctor clock", "only clocks"},
			     {"essaim doctor --node n2 --ignore VOTERS_TWO", "findings about n2, except VOTERS_TWO"}},
		.perform = CLIENT(doctor_perform), .show = CLIENT(show_findings),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/findings", NULL}, .result = "Findings",
		.needs = NEEDS_LEDGER, HANDLER(verb_doctor),
	},
	{
		.noun = "doctor", .verb = "auth",
		.arguments = {{.word = "ADDRESS", .key = "addresses", .count = ARGUMENT_MANY}},
		.options = {{"token", "TOKEN", "token", OPTION_TEXT, NULL,
			     "the join token ('-': standard input); without it only the network is checked"},
			    {"name", "NAME", "name", OPTION_TEXT, NULL,
			     "the name to join under; default: the name configured for the daemon"}},
		.summary = "find out why this node cannot join or reach a member",
		.help = "Tests the network path to ADDRESS: TCP, UDP and the MTU. With a valid token it\n"
			"then asks the member whether a join would succeed, which checks the token, the\n"
			"key, the name, the versions, the master, and the clocks and DNS of both sides.\n"
			"It never joins and does not use up the token. It works on a member and on a\n"
			"node that belongs to no cluster.\n"
			"\n"
			"Each check is printed on one line as ok, wrong or unknown. A failed check is\n"
			"followed by a suggested command; fix them from the top. With several\n"
			"addresses, the one that gave the most information is shown in full, and each\n"
			"other one on a single line. The exit code is 0 if no check failed at the\n"
			"address shown in full.",
		.examples = {{"essaim doctor auth 192.0.2.1 --token essaim1-...",
			      "on the node that is to join"}},
		.perform = CLIENT(auth_perform), .show = CLIENT(show_auth),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/node/check-join", NULL}, .result = "JoinCheck",
		.cli_only = "addresses",
		.api_only = {API_REQUIRED("address", TYPE_TEXT, "IP:PORT of a member")},
		.needs = NEEDS_NOTHING, HANDLER(verb_doctor_auth),
	},
	{
		.noun = "doctor", .verb = "explain",
		.arguments = {{.word = "CODE", .key = "code", .count = ARGUMENT_OPTIONAL}},
		.summary = "explain the code of a finding, or list all codes",
		.help = "Works without a daemon.",
		.examples = {{"essaim doctor explain NAME_MISMATCH", NULL}},
		.perform = CLIENT(doctor_explain),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/finding-codes", NULL}, .result = "FindingCodes",
		.needs = NEEDS_NOTHING, HANDLER(verb_doctor_explain),
	},
