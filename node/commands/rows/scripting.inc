/* Locks and events: rows of the table in node/commands/commands.c. */
	{
		.noun = "lock", .verb = "list", .bare = true,
		.summary = "list the locks with their holders and waiters",
		.help = "Shows this node's copy of the ledger. Waiters are listed in the order\n"
			"in which they get the lock.",
		.examples = {{"essaim lock list", NULL}},
		.show = CLIENT(show_locks),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/locks", "listLocks"}, .result = "Lock[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_lock_list),
	},
	{
		.noun = "lock", .verb = "run", .writes = true, .verify = "essaim lock list",
		.arguments = {{.word = "NAME", .key = "name"},
			      {.word = "COMMAND", .key = "command", .count = ARGUMENT_MANY}},
		.options = {{"ttl", "DURATION", "ttl_ms", OPTION_DURATION, "5s",
			     "how long the lock lasts without a renewal: 1s to 1h"},
			    {"no-wait", NULL, "no_wait", OPTION_FLAG, NULL, "exit with 75 if the lock is held"},
			    {"holders", "N", "holders", OPTION_NUMBER, NULL, "allow up to N holders at once: 1 to 128"},
			    {"check", "CHECK", "check", OPTION_TEXT, NULL,
			     "hold the lock only while this node's health check passes"}, DRY_RUN},
		.summary = "run a command while holding a cluster-wide lock",
		.help = "Waits for the lock, runs COMMAND and exits with its exit code. Put '--'\n"
			"before COMMAND. The variable ESSAIM_FENCE holds a number that is larger\n"
			"than that of every earlier holder. The wait has no limit unless\n"
			"--timeout is given; the exit code is 75 if the lock is still held then.\n\n"
			"If the lock cannot be renewed, a supervisor process sends SIGTERM to the\n"
			"command and its descendants after nine tenths of the TTL, and SIGKILL at its\n"
			"end, before anyone else can get the lock. The exit code is 76 then. If\n"
			"the supervisor itself is killed or paused, only ESSAIM_FENCE protects.",
		.examples = {{"essaim lock run upgrade -- apt-get -y upgrade", "one node at a time"},
			     {"essaim lock run report --no-wait -- ./report", "unless it is running"}},
		.perform = CLIENT(lock_run_perform), .show = CLIENT(show_lock_dry_run),
		.role = ACCESS_ADMIN, .local = "it supervises the caller's process",
	},
	{
		.noun = "lock", .verb = "acquire", .writes = true, .verify = "essaim lock list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"ttl", "DURATION", "ttl_ms", OPTION_DURATION, NULL,
			     "release the lock after this time, 1s to 1h; default: never"},
			    {"no-wait", NULL, "no_wait", OPTION_FLAG, NULL, "exit with 75 if the lock is held"},
			    {"holders", "N", "holders", OPTION_NUMBER, NULL, "allow up to N holders at once: 1 to 128"}, DRY_RUN},
		.summary = "take a lock and keep it until 'lock release'",
		.help = "Waits for the lock and prints its fencing number. This node then holds\n"
			"it across commands, restarts and reboots. The wait has no limit unless\n"
			"--timeout is given. Locks are not reentrant: a second 'lock acquire'\n"
			"counts as another holder, also on the same node.",
		.examples = {{"essaim lock acquire reboot", NULL}},
		.perform = CLIENT(lock_acquire_perform), .show = CLIENT(show_lock_acquired),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/locks/{name}", "acquireLock"}, .result = "Grant",
		.cli_only = "no_wait,ttl_ms,dry_run",
		.api_only = {API_NUMBER("ttl_ms", "how long the lock lasts without a renewal: 1000 to 3600000"),
			     API_NUMBER("wait_ms", "how long to wait for it"),
			     API_FLAG("keep", "this node holds it until it is released, without renewals"),
			     API_TEXT("check", "grant it only while this health check passes")},
		HANDLER(verb_lock_acquire),
	},
	{
		.noun = "lock", .verb = "release", .writes = true, .verify = "essaim lock list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"force", NULL, "force", OPTION_FLAG, NULL, "take the lock from any holder"},
			    {"node", "NODE", "node", OPTION_TEXT, NULL, "with --force: the holder on this node"},
			    {"fence", "N", "fence", OPTION_NUMBER, NULL, "the holder with this fencing number"},
			    {"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "the lock's name, instead of typing it"},
			    DRY_RUN},
		.summary = "release a lock",
		.help = "Releases the lock that this node took with 'lock acquire'.\n\n"
			"--force releases any holder, such as one on a dead node. It asks for the\n"
			"lock's name and is recorded in the audit log. The old holder may still\n"
			"be working; only the fencing number protects against it.",
		.examples = {{"essaim lock release reboot", NULL},
			     {"essaim lock release reboot --force", "its holder will not come back"}},
		.perform = CLIENT(lock_release_perform), .show = CLIENT(show_lock_released),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/locks/{name}", "releaseLock"}, .result = "Released",
		.api_only = {API_TEXT("ticket", "the ticket that was returned when the lock was acquired")},
		HANDLER(verb_lock_release),
	},
	{
		.noun = "check", .verb = "list", .bare = true,
		.summary = "list the health checks of all members",
		.help = "A section [check NAME] in a node's essaim.conf defines a check by one of\n"
			"'command', 'tcp' and 'http', with 'interval', 'timeout' and 'failures'.\n"
			"Its state is passing, failing or unknown, and needs no master. The reason\n"
			"for a failure is shown on the node that runs the check.",
		.examples = {{"essaim check list", NULL}},
		.show = CLIENT(show_checks),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/checks", "listChecks"}, .result = "Check[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_check_list),
	},
	{
		.noun = "event", .verb = "list", .bare = true,
		.options = {{"lines", "N", "lines", OPTION_NUMBER, "50", "show the last N events"}},
		.summary = "list recent events, as this node's handlers get them",
		.help = "Handlers are the executables in /etc/essaim/hooks/event.d. Each gets every\n"
			"event as JSON on standard input. The types are start, member-join,\n"
			"member-leave, member-fail, member-return, member-update, master-change,\n"
			"check-change, finding-open, finding-close, vm-change, volume-change,\n"
			"operation-start, operation-end, user and missed. For the protocol's own\n"
			"decisions, see 'essaim events'.",
		.examples = {{"essaim event list --json", NULL}},
		.show = CLIENT(show_cluster_events),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/events", "listEvents"}, .result = "Event[]",
		.needs = NEEDS_NOTHING, HANDLER(verb_event_list),
	},
	{
		.noun = "event", .verb = "watch", .follows = true,
		.summary = "print each event as it happens",
		.help = "Begins with the event 'start' and goes on until Ctrl-C. With --json each\n"
			"event is one line. Exits with 1 if the daemon stops, or if the output is\n"
			"read too slowly.",
		.examples = {{"essaim event watch --json", NULL}},
		.show = CLIENT(show_cluster_event),
		.role = ACCESS_VIEWER, .websocket = true, .route = {"GET", "/v1/watch/events", "watchEvents"}, .result = "Event",
		.needs = NEEDS_NOTHING, HANDLER(verb_event_watch),
	},
	{
		.noun = "event", .verb = "send", .writes = true, .verify = "essaim event list",
		.arguments = {{.word = "NAME", .key = "name"},
			      {.word = "PAYLOAD", .key = "payload", .count = ARGUMENT_OPTIONAL}},
		.options = {DRY_RUN},
		.summary = "deliver an event to the handlers of all members",
		.help = "PAYLOAD is text of at most 16 KiB; '-' reads it from standard input.\n"
			"Sending needs a master, and all members get events in the same order.\n"
			"The command does not wait for the handlers.",
		.examples = {{"essaim event send deploy v1.4.2", NULL}},
		.prepare = CLIENT(prepare_event), .show = CLIENT(show_event_sent),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/events", "sendEvent"}, .result = "Sent",
		HANDLER(verb_event_send),
	},
