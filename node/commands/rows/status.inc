/* Status, events, audit, version and help: rows of the table in node/commands/commands.c. */
	{
		.verb = "status",
		.summary = "this node, its cluster, the master, and what needs attention",
		.help = "The first thing to look at. It answers on every node, with or without\n"
			"a master, and exits with 0 as long as the daemon answers. When there\n"
			"is no master it says how many voters are needed and which are\n"
			"unreachable.",
		.examples = {{"essaim", "the same: status is the default"},
			     {"essaim status --json", "for programs"}},
		.show = CLIENT(show_status),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/status", "getStatus"}, .result = "Status",
		.needs = NEEDS_NOTHING, HANDLER(verb_status),
	},
	{
		.verb = "events", .follows = true,
		.options = {{"follow", NULL, "follow", OPTION_FLAG, NULL,
			     "go on printing new events as they happen"},
			    {"lines", "N", "lines", OPTION_NUMBER, "50",
			     "begin with the last N events"}},
		.summary = "what this node noticed: elections, suspicions, joins, departures",
		.help = "Each line ends with the name of the rule that made the decision, in\n"
			"brackets: the daemon's log shows the same sentence. With --json each\n"
			"event is one line.",
		.examples = {{"essaim events --lines 200", "the last two hundred"},
			     {"essaim events --follow", "watch; end with Ctrl-C"}},
		.show = CLIENT(show_event),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/log", NULL}, .result = "LogEntry",
		.needs = NEEDS_NOTHING, HANDLER(verb_events),
	},
	{
		.verb = "audit",
		.options = {{"lines", "N", "lines", OPTION_NUMBER, "50", "the last N"}},
		.summary = "every write: who asked for it, where, when, and what became of it",
		.help = "Operations and jobs have a number: 'essaim op show' tells all of one. The\n"
			"last 4096 of them are kept, the last 512 changes of keys, and the last 512\n"
			"of everything else: settings, tokens, members, the master's seat. WHO is what\n"
			"the kernel says of whoever asked on the node FROM. Values are never kept.\n"
			"What the master refused before it was written is not here.",
		.examples = {{"essaim audit --lines 5", "the last five"}},
		.show = CLIENT(show_audit),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/audit", NULL}, .result = "AuditEntry[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_audit),
	},
	{
		.verb = "version",
		.summary = "the version of the daemon and of the wire format it speaks",
		.help = "Nodes of different versions work together as long as their wire ranges\n"
			"meet. The version of this program alone: 'essaim --version'.",
		.examples = {{"essaim version", NULL}},
		.show = CLIENT(show_version),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/version", NULL}, .result = "Version",
		.needs = NEEDS_NOTHING, HANDLER(verb_version),
	},
	{
		.verb = "help",
		.arguments = {{.word = "NOUN", .key = "noun", .count = ARGUMENT_OPTIONAL},
			      {.word = "VERB", .key = "verb", .count = ARGUMENT_OPTIONAL}},
		.options = {{"complete", "bash|zsh|fish", "complete", OPTION_CHOICE, NULL,
			     "print a completion script for that shell"},
			    {"man", NULL, "man", OPTION_FLAG, NULL,
			     "print the manual page essaim(1)"},
			    {"openapi", NULL, "openapi", OPTION_FLAG, NULL, "print the description of the HTTP API"}},
		.summary = "explain a command, a noun, or everything",
		.help = "Every command also explains itself with --help.",
		.examples = {{"essaim help kv", "the verbs of a noun"},
			     {"essaim help kv put", "one command, with examples"},
			     {"source <(essaim help --complete bash)", "complete words with Tab"}},
		.run = CLIENT(help_run),
		.role = ACCESS_VIEWER, .local = "it prints this table",
	},
