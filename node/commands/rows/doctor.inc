/* The doctor: rows of the table in node/commands/commands.c. */
	{
		.noun = "doctor", .verb = "examine", .bare = true, .bare_takes = true,
		.arguments = {{.word = "AREA", .key = "area", .count = ARGUMENT_OPTIONAL}},
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL,
			     "only what concerns this node"},
			    {"ignore", "CODE,CODE", "ignore", OPTION_LIST, NULL,
			     "leave these out"}},
		.summary = "everything that is wrong on the nodes that answer",
		.help = "AREA is one of clock, dns, network, quorum, version, disk, host, storage.\n"
			"Each finding has a code that stays the same, what it is, why it matters and a\n"
			"command to paste. Exits with 0 while nothing that was found is an error, so\n"
			"that it can be used as a check. Nodes examine themselves all the time: this\n"
			"only asks what they found.",
		.examples = {{"essaim doctor", "examine is the default"},
			     {"essaim doctor clock", "only clocks"},
			     {"essaim doctor --node n2 --ignore VOTERS_TWO", "of n2, without that"}},
		.perform = CLIENT(doctor_perform), .show = CLIENT(show_findings),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/findings", NULL}, .result = "Findings",
		.needs = NEEDS_LEDGER, HANDLER(verb_doctor),
	},
	{
		.noun = "doctor", .verb = "auth",
		.arguments = {{.word = "ADDRESS", .key = "addresses", .count = ARGUMENT_MANY}},
		.options = {{"token", "TOKEN", "token", OPTION_TEXT, NULL,
			     "the token that did not work ('-': standard input); without it the member "
			     "tells nothing"},
			    {"name", "NAME", "name", OPTION_TEXT, NULL,
			     "the name to join under; otherwise the daemon's own --name"}},
		.summary = "why this node cannot join, or reach, the member at an address",
		.help = "Looks at the way there (TCP, UDP, the largest packet) and, once the token\n"
			"has proven itself, asks the member what would become of a join: token,\n"
			"key, name, versions, master, both clocks, both name services. It never\n"
			"joins, and does not use the token up. On a node that belongs to no\n"
			"cluster yet, and on a member.\n"
			"\n"
			"One line a point: ok, wrong or unknown, and below what is wrong the\n"
			"command that mends it. Mend the first one first. Of several addresses\n"
			"the one that tells most is shown so, and a line for each other. Exits\n"
			"with 0 while nothing is wrong at that one.",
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
		.summary = "what a code means; without one, all of them",
		.help = "Works without a daemon.",
		.examples = {{"essaim doctor explain NAME_MISMATCH", NULL}},
		.perform = CLIENT(doctor_explain),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/finding-codes", NULL}, .result = "FindingCodes",
		.needs = NEEDS_NOTHING, HANDLER(verb_doctor_explain),
	},
