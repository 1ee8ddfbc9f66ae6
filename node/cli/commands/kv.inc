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
		.options = {IF_VERSION},
		.summary = "set a key, on any node",
		.help = "VALUE is at most 64 KiB; '-' reads it from standard input, byte for\n"
			"byte. If it begins with '--', put '--' before it. With --if-version\n"
			"the write is refused if somebody else was faster: read, change, write\n"
			"back, try again.\n\n"
			"Values are stored unencrypted on every node. Every local account can\n"
			"read them, unless that node's essaim.conf has 'readers = group' in [kv].",
		.examples = {{"essaim kv put motd 'back at noon'", NULL},
			     {"essaim kv put motd - < /etc/motd", "from a file"},
			     {"essaim kv put lock mine --if-version 0", "only if nobody has it"}},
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
		.summary = "print each change of a key as this node learns of it",
		.help = "Goes on until Ctrl-C. With --json each change is one line; the value\n"
			"is null when the key was deleted.\n\n"
			"It exits with 1 if it cannot show every change: when this node catches\n"
			"up from a snapshot, or when the output is read too slowly. Start it\n"
			"again, then read the keys.",
		.examples = {{"essaim kv watch web/", NULL}},
		.prepare = prepare_watch, .show = show_change,
	},
