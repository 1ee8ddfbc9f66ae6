/* Operations, jobs and hooks: rows of the table in node/commands/commands.c. */
	{
		.noun = "op", .verb = "list", .bare = true,
		.summary = "operations that are open, with their locks",
		.help = "A lock belongs to its operation and ends with it: who waits for one finds\n"
			"here whose it is. What ended is in 'essaim audit'.",
		.examples = {{"essaim op", "the same: list is the default"}},
		.show = CLIENT(show_operations),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/operations", NULL}, .result = "Operation[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_op_list),
	},
	{
		.noun = "op", .verb = "show", .arguments = {OPERATION},
		.summary = "one operation: who asked, how far it is, how it ended",
		.help = "Also of those that have ended, as long as they are remembered.",
		.examples = {{"essaim op show 12", NULL}},
		.prepare = CLIENT(operation_prepare), .show = CLIENT(show_operation),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/operations/{operation}", NULL}, .result = "Operation",
		.needs = NEEDS_LEDGER, HANDLER(verb_op_show),
	},
	{
		.noun = "op", .verb = "wait", .arguments = {OPERATION},
		.summary = "watch an operation until it ends",
		.help = "Shows how far it is, and ends as the command that began it would have. If the\n"
			"master or this node's daemon goes away meanwhile, it waits until it is back.\n"
			"Ctrl-C ends the watching, not the operation.",
		.examples = {{"essaim op wait 12", NULL}},
		.perform = CLIENT(operation_wait_perform),
		.role = ACCESS_OPERATOR, .route = {"GET", "/v1/operations/{operation}/result", NULL}, .result = "Outcome",
		HANDLER(verb_op_wait),
	},
	{
		.noun = "op", .verb = "cancel", .arguments = {OPERATION}, .writes = true,
		.options = {{"abandon", NULL, "abandon", OPTION_FLAG, NULL,
			     "give it up: its node will not answer any more. Its locks are free then"}},
		.verify = "essaim op list",
		.summary = "stop an operation where that can be done, and undo it",
		.help = "A step that cannot be stopped is finished first. What was done is undone from\n"
			"the last step to the first.\n"
			"\n"
			"--abandon is for a node that is gone for good: nobody can say how far it got,\n"
			"and nothing is undone there.",
		.examples = {{"essaim op cancel 12", NULL}},
		.perform = CLIENT(operation_cancel_perform), .show = CLIENT(show_cancelled),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/operations/{operation}/cancel", NULL}, .result = "Outcome",
		HANDLER(verb_op_cancel),
	},
	{
		.noun = "job", .verb = "list", .bare = true,
		.summary = "all jobs, and when they run next",
		.help = "LAST is the number of the last run's operation.",
		.examples = {{"essaim job", "the same: list is the default"}},
		.show = CLIENT(show_jobs),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/jobs", NULL}, .result = "Job[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_job_list),
	},
	{
		.noun = "job", .verb = "show", .arguments = {JOB_NAME},
		.summary = "one job: what it does, when, and how the last run was",
		.help = "Why a run was refused is said here.",
		.examples = {{"essaim job show nightly", NULL}},
		.show = CLIENT(show_job),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/jobs/{name}", NULL}, .result = "Job",
		.needs = NEEDS_LEDGER, HANDLER(verb_job_show),
	},
	{
		.noun = "job", .verb = "add", .writes = true, .verify = "essaim job list",
		.arguments = {JOB_NAME, {.word = "WORDS", .key = "command", .count = ARGUMENT_MANY}},
		.options = {{"every", "DURATION", "every_ms", OPTION_DURATION, NULL, "again and again"},
			    {"at", "TIME", "at", OPTION_TEXT, NULL,
			     "the first time: 14:30, 2026-03-01T14:30, or with a Z for UTC"}},
		.summary = "run an operation at a time, or again and again",
		.help = "After '--' stand the words of an operation, as they would be typed. The master\n"
			"decides by its clock that a run is due, and writes that down first: each run\n"
			"happens once, whoever is master. What was missed while there was none is run\n"
			"once, late.",
		.examples = {{"essaim job add nightly --every 24h --at 02:30 -- hook run n1 backup",
			      "every night on n1"}},
		.perform = CLIENT(job_add_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/jobs", NULL}, .result = "Outcome",
		.cli_only = "command,at",
		.api_only = {API_REQUIRED("noun", TYPE_TEXT, "the first word of the operation, such as vm"),
			     API_REQUIRED("verb", TYPE_TEXT, "its second word, such as start"),
			     {.key = "arguments", .type = TYPE_OBJECT, .help = "its parameters as strings; a flag is \"yes\""},
			     API_NUMBER("first_ms", "the time of the first run, in milliseconds since 1970")},
		HANDLER(verb_job_add),
	},
	{
		.noun = "job", .verb = "run", .arguments = {JOB_NAME}, .writes = true,
		.verify = "essaim job show",
		.summary = "run a job now, beside its times",
		.help = "Prints the number of the operation; 'essaim op wait' watches it.",
		.examples = {{"essaim job run nightly", NULL}},
		.show = CLIENT(show_job_started),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/jobs/{name}/run", NULL}, .result = "Outcome",
		HANDLER(verb_job_run),
	},
	{
		.noun = "job", .verb = "remove", .arguments = {JOB_NAME}, .writes = true,
		.verify = "essaim job list",
		.summary = "forget a job; what it has begun goes on",
		.help = "An operation that it began is ended by 'essaim op cancel'.",
		.examples = {{"essaim job remove nightly", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/jobs/{name}", NULL}, .result = "Outcome",
		HANDLER(verb_job_remove),
	},
	{
		.noun = "hook", .verb = "run", .writes = true, .verify = "essaim op list",
		.arguments = {{.word = "NODE", .key = "node", .is_node = true}, {.word = "NAME", .key = "name"}},
		.options = {{"queue", NULL, "queue", OPTION_FLAG, NULL,
			     "wait while it runs there already, instead of being refused"},
			    DETACH, DRY_RUN},
		.summary = "run an executable of your own on a node, as an operation",
		.help = "NAME is a file in the folder run.d of the hooks of NODE (/etc/essaim/hooks). An\n"
			"exit code of 0 is success; else the first words on its standard error are the\n"
			"reason. It is taken to have changed nothing then. After a crash of that\n"
			"node's daemon it is run again, so it must bear that.\n"
			"\n"
			"Executables in before.d and after.d run around every operation on that node;\n"
			"one in before.d refuses it by an exit code above 0. They read the operation\n"
			"as JSON.",
		.examples = {{"essaim hook run n2 rotate-logs", "and wait for its end"},
			     {"essaim hook run n2 backup --detach", "go on at once"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/hooks/{name}/run", NULL}, .result = "Outcome",
		.operation = true,
	},
