/* Operations, jobs and hooks: rows of the table in node/commands/commands.c. */
	{
		.noun = "op", .verb = "list", .bare = true,
		.summary = "list the unfinished operations and their locks",
		.help = "An operation holds its locks until it ends. If a command is blocked by a lock,\n"
			"this list shows which operation holds it. Finished operations are in\n"
			"'essaim audit'.",
		.examples = {{"essaim op", "the same: list is the default"}},
		.show = CLIENT(show_operations),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/operations", NULL}, .result = "Operation[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_op_list),
	},
	{
		.noun = "op", .verb = "show", .arguments = {OPERATION},
		.summary = "show an operation's requester, progress and result",
		.help = "It also shows a finished operation, as long as that is in the audit log. Child\n"
			"operations are listed with their parent.",
		.examples = {{"essaim op show 12", NULL}},
		.prepare = CLIENT(operation_prepare), .show = CLIENT(show_operation),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/operations/{operation}", NULL}, .result = "Operation",
		.needs = NEEDS_LEDGER, HANDLER(verb_op_show),
	},
	{
		.noun = "op", .verb = "wait", .arguments = {OPERATION},
		.summary = "watch an operation until it ends",
		.help = "Shows the progress, and exits with the same code as the command that started\n"
			"the operation. If the master or this node's daemon becomes unavailable, it\n"
			"waits for their return. Ctrl-C stops the waiting, not the operation.",
		.examples = {{"essaim op wait 12", NULL}},
		.perform = CLIENT(operation_wait_perform),
		.role = ACCESS_OPERATOR, .websocket = true, .route = {"GET", "/v1/operations/{operation}/result", NULL}, .result = "Outcome",
		HANDLER(verb_op_wait),
	},
	{
		.noun = "op", .verb = "cancel", .arguments = {OPERATION}, .writes = true,
		.options = {{"abandon", NULL, "abandon", OPTION_FLAG, NULL,
			     "give up an operation whose node is lost, and release its locks"}},
		.verify = "essaim op list",
		.summary = "stop an operation and roll it back, where possible",
		.help = "A step that cannot be interrupted is finished first. The completed steps are\n"
			"then undone in reverse order.\n"
			"\n"
			"Use --abandon if the operation's node is permanently lost. The outcome on that\n"
			"node stays unknown, and nothing is undone there.",
		.examples = {{"essaim op cancel 12", NULL}},
		.perform = CLIENT(operation_cancel_perform), .show = CLIENT(show_cancelled),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/operations/{operation}/cancel", NULL}, .result = "Outcome",
		HANDLER(verb_op_cancel),
	},
	{
		.noun = "job", .verb = "list", .bare = true,
		.summary = "list the jobs and their next run times",
		.help = "LAST is the operation number of the latest run.",
		.examples = {{"essaim job", "the same: list is the default"}},
		.show = CLIENT(show_jobs),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/jobs", NULL}, .result = "Job[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_job_list),
	},
	{
		.noun = "job", .verb = "show", .arguments = {JOB_NAME},
		.summary = "show a job's command, schedule and last result",
		.help = "If a run was refused, the reason is shown.",
		.examples = {{"essaim job show nightly", NULL}},
		.show = CLIENT(show_job),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/jobs/{name}", NULL}, .result = "Job",
		.needs = NEEDS_LEDGER, HANDLER(verb_job_show),
	},
	{
		.noun = "job", .verb = "add", .writes = true, .verify = "essaim job list",
		.arguments = {JOB_NAME, {.word = "WORDS", .key = "command", .count = ARGUMENT_MANY}},
		.options = {{"every", "DURATION", "every_ms", OPTION_DURATION, NULL, "repeat at this interval"},
			    {"at", "TIME", "at", OPTION_TEXT, NULL,
			     "the time of the first run: 14:30 or 2026-03-01T14:30; append Z for UTC"},
			    JOB_DAYS},
		.summary = "schedule an operation to run once or repeatedly",
		.help = "Give the command after '--', without the word 'essaim'. It must be one that\n"
			"starts an operation. The master decides by its own clock that a run is due,\n"
			"and records that first, so each run happens once even if the master changes.\n"
			"If runs were missed while there was no master, the job runs once when there is\n"
			"one again.\n"
			"\n"
			"A command that needs your files or answers from a host first cannot be a job.\n"
			"A command that wants a confirmation asks for it now. A run that does not succeed\n"
			"is the finding JOB_FAILED until a later run succeeds or the job is removed.",
		.examples = {{"essaim job add nightly --every 24h --at 02:30 -- hook run n1 backup",
			      "every night on n1"},
			     {"essaim job add morning --every 24h --at 07:00 -- vm start web", NULL}},
		.perform = CLIENT(job_add_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/jobs", NULL}, .result = "Outcome",
		.cli_only = "command,at",
		.api_only = {API_REQUIRED("noun", TYPE_TEXT, "the first word of the operation, such as vm"),
			     API_REQUIRED("verb", TYPE_TEXT, "its second word, such as start"),
			     {.key = "arguments", .type = TYPE_OBJECT, .help = "its parameters as strings; a flag is \"yes\""},
			     API_NUMBER("first_ms", "the time of the first run, in milliseconds since 1970"), JOB_ZONE},
		HANDLER(verb_job_add),
	},
	{
		.noun = "job", .verb = "set", .writes = true, .verify = "essaim job list",
		.arguments = {JOB_NAME, {.word = "WORDS", .key = "command", .count = ARGUMENT_ANY}},
		.options = {{"every", "DURATION", "every_ms", OPTION_DURATION, NULL, "repeat at this interval"},
			    {"at", "TIME", "at", OPTION_TEXT, NULL, "the time of the next run, as in 'job add'"},
			    JOB_DAYS,
			    {"disable", NULL, "disable", OPTION_FLAG, NULL, "stop running it on its schedule"},
			    {"enable", NULL, "enable", OPTION_FLAG, NULL, "resume its schedule, without the missed runs"},
			    DRY_RUN},
		.summary = "change, disable or enable a job",
		.help = "Settings that you leave out stay as they are. A command after '--' replaces the\n"
			"whole old one. Later runs are audited under your name. An operation that the\n"
			"job has already started continues.",
		.examples = {{"essaim job set nightly --at 03:00 --days mon-fri", NULL},
			     {"essaim job set nightly -- backup run --tag prod --keep 14d", NULL},
			     {"essaim job set nightly --disable", NULL}},
		.perform = CLIENT(job_add_perform),
		.role = ACCESS_ADMIN, .route = {"PATCH", "/v1/jobs/{name}", NULL}, .result = "Outcome",
		.cli_only = "command,at",
		.api_only = {API_TEXT("noun", "the first word of a new operation, such as vm"),
			     API_TEXT("verb", "its second word, such as start"),
			     {.key = "arguments", .type = TYPE_OBJECT, .help = "its parameters as strings; a flag is \"yes\""},
			     API_NUMBER("first_ms", "the time of the next run, in milliseconds since 1970"), JOB_ZONE},
		HANDLER(verb_job_set),
	},
	{
		.noun = "job", .verb = "run", .arguments = {JOB_NAME}, .writes = true,
		.verify = "essaim job show",
		.summary = "run a job now, in addition to its schedule",
		.help = "Prints the number of the operation. Use 'essaim op wait' to follow it.",
		.examples = {{"essaim job run nightly", NULL}},
		.show = CLIENT(show_job_started),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/jobs/{name}/run", NULL}, .result = "Outcome",
		HANDLER(verb_job_run),
	},
	{
		.noun = "job", .verb = "remove", .arguments = {JOB_NAME}, .writes = true,
		.verify = "essaim job list",
		.summary = "remove a job",
		.help = "An operation that the job has already started continues. Use\n"
			"'essaim op cancel' to stop it.",
		.examples = {{"essaim job remove nightly", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/jobs/{name}", NULL}, .result = "Outcome",
		HANDLER(verb_job_remove),
	},
	{
		.noun = "hook", .verb = "run", .writes = true, .verify = "essaim op list",
		.arguments = {{.word = "NODE", .key = "node", .is_node = true}, {.word = "NAME", .key = "name"}},
		.options = {{"queue", NULL, "queue", OPTION_FLAG, NULL,
			     "if the hook is already running there, wait instead of failing"},
			    DETACH, DRY_RUN},
		.summary = "run one of your own executables on a node, as an operation",
		.help = "NAME is a file in /etc/essaim/hooks/run.d on NODE. Exit code 0 means success.\n"
			"Otherwise the start of its standard error is reported as the reason, and\n"
			"essaim assumes that it has changed nothing. If that node's daemon crashes, the\n"
			"hook is run again, so it must be idempotent.\n"
			"\n"
			"Executables in before.d and after.d run before and after every operation on\n"
			"that node. They get the operation as JSON on standard input. A hook in\n"
			"before.d refuses the operation by exiting with a code other than 0.",
		.examples = {{"essaim hook run n2 rotate-logs", "waits until the hook has finished"},
			     {"essaim hook run n2 backup --detach", "returns at once"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/hooks/{name}/run", NULL}, .result = "Outcome",
		.operation = true,
	},
