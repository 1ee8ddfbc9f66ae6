/* The key-value store: rows of the table in node/cli/commands.c. */
	{
		.noun = "kv", .verb = "get",
		.arguments = {KEY},
		.options = {LOCAL},
		.summary = "print the value of a key",
		.help = "Asks the master, so the value is the latest that was committed. With\n"
			"--local it comes from this node at once, even without a master. Only\n"
			"the value is printed, byte for byte; --json adds the version. Exits\n"
			"with 1 if there is no such key.",
		.examples = {{"essaim kv get motd", NULL},
			     {"essaim kv get motd --local --json", "with version and age"}},
		.show = show_value,
	},
	{
		.noun = "kv", .verb = "put", .writes = true, .verify = "essaim kv get --json",
		.arguments = {KEY, {.word = "VALUE", .key = "value"}},
		.options = {IF_VERSION,
			    {"ttl", "DURATION", "ttl_ms", OPTION_DURATION, NULL,
			     "delete the key after this time, unless it is written again"}},
		.summary = "set a key, on any node",
		.help = "VALUE is at most 64 KiB; '-' reads it from standard input, byte for\n"
			"byte. If it begins with '--', put '--' before it. With --if-version\n"
			"the write is refused if somebody else was faster: read, change, write\n"
			"back, try again.\n\n"
			"Values are stored unencrypted on every node. Every local account can\n"
			"read them, unless that node's essaim.conf has 'readers = group' in [kv].",
		.examples = {{"essaim kv put motd 'back at noon'", NULL},
			     {"essaim kv put motd - < /etc/motd", "from a file"},
			     {"essaim kv put owner n1 --if-version 0", "only if it does not exist"},
			     {"essaim kv put alive/n1 yes --ttl 30s", "deleted after 30 seconds"}},
		.prepare = prepare_put, .show = show_put,
	},
	{
		.noun = "kv", .verb = "delete", .writes = true, .verify = "essaim kv get",
		.arguments = {KEY},
		.options = {IF_VERSION},
		.summary = "delete a key",
		.help = "With --if-version it is refused if the key has changed meanwhile.",
		.examples = {{"essaim kv delete motd", NULL}},
		.show = show_done,
	},
	{
		.noun = "kv", .verb = "list", .bare = true,
		.arguments = {PREFIX},
		.options = {LOCAL},
		.summary = "the keys, their versions and sizes",
		.help = "With PREFIX only keys that begin with it.",
		.examples = {{"essaim kv", "all of them: list is the default"},
			     {"essaim kv list web/", "those below web/"}},
		.show = show_keys,
	},
	{
		.noun = "kv", .verb = "watch", .follows = true,
		.arguments = {PREFIX},
		.options = {{"after", "POSITION", "after", OPTION_NUMBER, NULL,
			     "begin with the first change after this position"}},
		.summary = "print each change of a key as this node learns of it",
		.help = "Goes on until Ctrl-C. With --json each change is one line; the value\n"
			"is null when the key was deleted.\n\n"
			"To resume, on any node, give --after the field 'position' of the last\n"
			"change, or of 'essaim status --json'.\n\n"
			"It exits with 1 if it cannot show every change: when the position is too\n"
			"old, when this node catches up from a snapshot, or when the output is\n"
			"read too slowly. Start it again without --after, then read the keys.",
		.examples = {{"essaim kv watch web/", NULL},
			     {"essaim kv watch web/ --after 4711 --json", "resume"}},
		.prepare = prepare_watch, .show = show_change,
	},
