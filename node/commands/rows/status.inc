/* Status, events, audit, version and help: rows of the table in node/commands/commands.c. */
	{
		.verb = "status",
		.summary = "show this node, its cluster, the master and any problems",
		.help = "Start here. It works on every node, with or without a master, and exits with 0\n"
			"as long as the daemon answers. If there is no master, it shows how many voters\n"
			"are needed and which ones are unreachable.",
		.examples = {{"essaim", "the same: status is the default"},
			     {"essaim status --json", "for programs"}},
		.show = CLIENT(show_status),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/status", "getStatus"}, .result = "Status",
		.needs = NEEDS_NOTHING, HANDLER(verb_status),
	},
	{
		.verb = "events", .follows = true,
		.options = {{"follow", NULL, "follow", OPTION_FLAG, NULL,
			     "keep printing new events as they happen"},
			    {"lines", "N", "lines", OPTION_NUMBER, "50",
			     "begin with the last N events"}},
		.summary = "show this node's log of elections, suspicions and membership",
		.help = "Each line ends with the name of the protocol rule that made the decision, in\n"
			"brackets. The daemon's log has the same messages. With --json each event is\n"
			"one line.",
		.examples = {{"essaim events --lines 200", "the last two hundred"},
			     {"essaim events --follow", "watch; end with Ctrl-C"}},
		.show = CLIENT(show_event),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/log", NULL}, .result = "LogEntry",
		.needs = NEEDS_NOTHING, HANDLER(verb_events),
	},
	{
		.verb = "audit",
		.options = {{"lines", "N", "lines", OPTION_NUMBER, "50", "show the last N entries"}},
		.summary = "show the audit log: who changed what, when, and the result",
		.help = "Operations and jobs have a number, which 'essaim op show' takes. The log keeps\n"
			"the last 4096 of them, the last 512 changes of keys, and the last 512 other\n"
			"changes: settings, tokens, members and changes of master. WHO is the account\n"
			"that made the request on the node FROM, as identified by that node's kernel.\n"
			"Values are never logged, nor are requests that the master refused before\n"
			"writing them to the ledger.",
		.examples = {{"essaim audit --lines 5", "the last five"}},
		.show = CLIENT(show_audit),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/audit", NULL}, .result = "AuditEntry[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_audit),
	},
	{
		.verb = "version",
		.summary = "show the versions of the daemon and of its wire protocol",
		.help = "Nodes of different releases work together as long as their ranges of wire\n"
			"versions overlap. 'essaim --version' prints the version of this program\n"
			"without contacting the daemon.",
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
			    {"openapi", NULL, "openapi", OPTION_FLAG, NULL, "print the OpenAPI description of the HTTP API"}},
		.summary = "show help for a command, a group of commands, or all commands",
		.help = "Every command also accepts --help. With --openapi, the command prints the\n"
			"description of the HTTP API in OpenAPI format.",
		.examples = {{"essaim help kv", "the verbs of a noun"},
			     {"essaim help kv put", "one command, with examples"},
			     {"source <(essaim help --complete bash)", "complete words with Tab"}},
		.run = CLIENT(help_run),
		.role = ACCESS_VIEWER, .local = "it prints this table",
	},
