/* The key-value store: rows of the table in node/commands/commands.c. */
	{
		.noun = "kv", .verb = "get",
		.arguments = {KEY},
		.options = {LOCAL},
		.summary = "print the value of a key",
		.help = "Reads from the master, so the value is the latest committed one. With --local\n"
			"it reads this node's copy, which needs no master. Only the value is printed,\n"
			"byte for byte; --json adds the version. Exits with 1 if the key does not\n"
			"exist.",
		.examples = {{"essaim kv get motd", NULL},
			     {"essaim kv get motd --local --json", "with version and age"}},
		.show = CLIENT(show_value),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/keys/{key}", "getKey"}, .result = "Value",
		.needs = NEEDS_LEDGER, HANDLER(verb_kv_get),
	},
	{
		.noun = "kv", .verb = "put", .writes = true, .verify = "essaim kv get --json",
		.arguments = {KEY, {.word = "VALUE", .key = "value"}},
		.options = {IF_VERSION,
			    {"ttl", "DURATION", "ttl_ms", OPTION_DURATION, NULL,
			     "delete the key after this time, unless it is written again"}},
		.summary = "set the value of a key",
		.help = "VALUE is at most 64 KiB; '-' reads it from standard input, byte for byte. If\n"
			"it begins with '--', put '--' before it. With --if-version the write is\n"
			"refused if the key has changed since you read it (compare-and-swap). Read the\n"
			"key again and retry.\n"
			"\n"
			"Values are stored unencrypted on every node. Every local account can read\n"
			"them, unless that node's essaim.conf has 'readers = group' in [kv].",
		.examples = {{"essaim kv put motd 'back at noon'", NULL},
			     {"essaim kv put motd - < /etc/motd", "from a file"},
			     {"essaim kv put owner n1 --if-version 0", "only if it does not exist"},
			     {"essaim kv put alive/n1 yes --ttl 30s", "deleted after 30 seconds"}},
		.prepare = CLIENT(prepare_put), .show = CLIENT(show_put),
		.role = ACCESS_ADMIN, .route = {"PUT", "/v1/keys/{key}", "putKey"}, .result = "Written",
		.cli_only = "value",
		.api_only = {API_TEXT("value", "at most 64 KiB"), API_TEXT("value_base64", "instead of value")},
		HANDLER(verb_kv_put),
	},
	{
		.noun = "kv", .verb = "delete", .writes = true, .verify = "essaim kv get",
		.arguments = {KEY},
		.options = {IF_VERSION,
			    {"prefix", NULL, "prefix", OPTION_FLAG, NULL, "delete every key that begins with KEY"},
			    {"dry-run", NULL, "dry_run", OPTION_FLAG, NULL, "with --prefix: only count the keys"}},
		.summary = "delete a key, or all keys with a prefix",
		.help = "With --if-version it is refused if the key has changed meanwhile.\n\n"
			"--prefix deletes the keys that exist when the command starts. Up to 512\n"
			"go in one step, and more in several. The prefix cannot be empty.",
		.examples = {{"essaim kv delete motd", NULL}, {"essaim kv delete web/ --prefix", NULL}},
		.show = CLIENT(show_keys_deleted),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/keys/{key}", "deleteKey"}, .result = "Deleted",
		HANDLER(verb_keys_delete),
	},
	{
		.noun = "kv", .verb = "refresh", .writes = true, .verify = "essaim kv list",
		.arguments = {KEY},
		.options = {{"ttl", "DURATION", "ttl_ms", OPTION_DURATION, NULL, "the new TTL, counted from now; required"},
			    IF_VERSION},
		.summary = "restart the TTL of a key",
		.help = "The value and the version stay, and watches see nothing. It is refused\n"
			"if the key has expired or has no TTL.",
		.examples = {{"essaim kv refresh alive/n1 --ttl 30s", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"PATCH", "/v1/keys/{key}", "refreshKey"}, .result = "Done",
		HANDLER(verb_kv_refresh),
	},
	{
		.noun = "kv", .verb = "txn", .writes = true, .verify = "essaim kv list --values",
		.arguments = {{.word = "FILE", .key = "file"}},
		.options = {DRY_RUN},
		.summary = "change several keys, all or nothing",
		.help = "FILE, or standard input for '-', holds a JSON list of up to 64 objects.\n"
			"Each has \"op\" (check, put or delete) and \"key\", and may have\n"
			"\"if_version\". A put has \"value\" or \"value_base64\", and may have\n"
			"\"ttl_ms\". Nothing changes unless every \"if_version\" holds; 0 means\n"
			"that the key must not exist.",
		.examples = {{"essaim kv txn changes.json", NULL}},
		.prepare = CLIENT(prepare_txn), .show = CLIENT(show_transaction),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/txn", "transact"}, .result = "Transacted",
		.cli_only = "file",
		.api_only = {{.key = "operations", .type = TYPE_OBJECTS, .items = "KeyOperation", .required = true,
			      .help = "up to 64 checks, puts and deletes"}},
		HANDLER(verb_kv_txn),
	},
	{
		.noun = "kv", .verb = "list", .bare = true,
		.arguments = {PREFIX},
		.options = {LOCAL, {"values", NULL, "values", OPTION_FLAG, NULL, "also print the values, as one consistent snapshot"}},
		.summary = "list keys with their versions and sizes",
		.help = "With PREFIX, lists only the keys that begin with it. The list includes every\n"
			"acknowledged write, so it needs a master unless --local is given. With\n"
			"--values and --json, the field 'position' can be passed to 'kv watch --after'.",
		.examples = {{"essaim kv", "all of them: list is the default"},
			     {"essaim kv list web/", "the keys that begin with web/"}},
		.show = CLIENT(show_keys),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/keys", "listKeys"}, .result = "Keys",
		.needs = NEEDS_LEDGER, HANDLER(verb_keys_list),
	},
	{
		.noun = "kv", .verb = "watch", .follows = true,
		.arguments = {PREFIX},
		.options = {{"after", "POSITION", "after", OPTION_NUMBER, NULL,
			     "begin with the first change after this position"},
			    {"progress", NULL, "progress", OPTION_FLAG, NULL,
			     "every 5 s, print the position and whether there is a master"}},
		.summary = "print each change of a key as this node learns of it",
		.help = "Goes on until Ctrl-C. With --json each change is one line; the value\n"
			"is null when the key was deleted.\n\n"
			"To miss no change, first run 'essaim kv list PREFIX --values --json',\n"
			"then give its field 'position' to --after. To resume, on any node, give\n"
			"the 'position' of the last line.\n\n"
			"It exits with 1 if it cannot show every change: when the position is too\n"
			"old, when this node catches up from a snapshot, or when the output is\n"
			"read too slowly. Then list the keys again, and watch from that position.",
		.examples = {{"essaim kv watch web/", NULL},
			     {"essaim kv watch web/ --after 4711 --json", "resume"}},
		.prepare = CLIENT(prepare_watch), .show = CLIENT(show_change),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/watch/keys", "watchKeys"}, .result = "Change",
		.needs = NEEDS_LEDGER, HANDLER(verb_kv_watch),
	},
