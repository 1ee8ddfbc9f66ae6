/* The master, settings, backup and tokens: rows of the table in node/commands/commands.c. */
	{
		.noun = "master", .verb = "show", .bare = true,
		.summary = "who is master, in which epoch, and for how long",
		.help = "Exits with 3 if this node knows of no master. The epoch grows with\n"
			"every change of master; the lease is renewed long before it ends.",
		.examples = {{"essaim master", "the same: show is the default"}},
		.show = CLIENT(show_master),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/master", "getMaster"}, .result = "Master",
		.needs = NEEDS_LEDGER, HANDLER(verb_master_show),
	},
	{
		.noun = "master", .verb = "transfer", .writes = true,
		.verify = "essaim master show",
		.arguments = {{.word = "NAME", .key = "to", .count = ARGUMENT_OPTIONAL,
			       .is_node = true}},
		.summary = "hand the lease to another voter at once",
		.help = "Without NAME the master picks whoever is fit. Asked on any node. Nothing\n"
			"is lost: the new master has everything that was committed before it\n"
			"begins, and writes wait for the few milliseconds between. It is refused,\n"
			"with the reason, if NAME does not vote, is a witness, is unreachable or\n"
			"lags behind.\n"
			"\n"
			"A daemon that is stopped cleanly hands over by itself.",
		.examples = {{"essaim master transfer", "to whoever is fit"},
			     {"essaim master transfer n2", "to n2, or not at all"}},
		.show = CLIENT(show_transfer),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/master/transfer", NULL}, .result = "Transferred",
		HANDLER(verb_master_transfer),
	},
	{
		.noun = "master", .verb = "seize", .writes = true, .verify = "essaim cluster show",
		.options = {{"dead", "A,B", "dead", OPTION_LIST, NULL,
			     "nodes that are dead and stay dead; otherwise all unreachable ones"},
			    {"confirm", "A,B", "confirm", OPTION_LIST, NULL,
			     "for scripts: the same names again, instead of typing them"}},
		.summary = "found the cluster anew when its majority is lost for good",
		.help = "The last resort. Without a majority of the voters nobody can be master.\n"
			"If the missing ones will come back, bring them back instead: nothing\n"
			"is lost then. If they are gone for good, this node founds a new\n"
			"generation of the cluster with itself as its voter; the members it\n"
			"reaches follow, the ones you name are removed for ever.\n"
			"\n"
			"YOU promise that the named nodes are dead, or powered off and reset\n"
			"before they are switched on again. essaim cannot see that: a node that\n"
			"is only cut off may still be master on its side, and what it took\n"
			"since is lost. It is refused while a majority is reachable, while a\n"
			"named node answers, and on a node that has less than another one.\n"
			"\n"
			"On a terminal it shows what will happen and what is lost, and asks you\n"
			"to type each name and the first eight digits of the cluster's id. A\n"
			"script gives the names twice; there is no --yes.",
		.examples = {{"essaim master seize", "look at it; nothing happens before you typed all"},
			     {"essaim master seize --dead n2,n3", "only these two are dead"},
			     {"essaim master seize --dead n2,n3 --confirm n2,n3", "from a script"}},
		.perform = CLIENT(seize_perform), .show = CLIENT(show_seized),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/master/seize", NULL}, .result = "Seizure",
		.api_only = {API_FLAG("plan", "only show what would happen")},
		HANDLER(verb_master_seize),
	},
	{
		.noun = "cluster", .verb = "show", .bare = true,
		.summary = "identity, generations, voters and why these, settings",
		.help = "The voters line says how many there are, how many there should be, and\n"
			"why. Each generation but the first was founded by a seizure or a\n"
			"restore: when, by whom, and without whom.",
		.examples = {{"essaim cluster", "the same: show is the default"}},
		.show = CLIENT(show_cluster),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/cluster", NULL}, .result = "Cluster",
		.needs = NEEDS_LEDGER, HANDLER(verb_cluster_show),
	},
	{
		.noun = "cluster", .verb = "set", .writes = true, .verify = "essaim cluster show",
		.arguments = {{.word = "NAME", .key = "name", .is_setting = true},
			      {.word = "VALUE", .key = "value"}},
		.summary = "change a setting for the whole cluster",
		.help = "Settings are committed, so they are equal on all nodes. What cannot be\n"
			"changed at once safely, as the times of the lease or the voters, is\n"
			"carried out step by step; 'essaim cluster show' says how far it is.",
		.examples = {{"essaim cluster set voters 5", "five voters, if there are members for it"},
			     {"essaim cluster set profile lan", "replace a dead master faster"}},
		.show = CLIENT(show_setting),
		.role = ACCESS_ADMIN, .route = {"PUT", "/v1/cluster/settings/{name}", NULL}, .result = "SettingChanged",
		HANDLER(verb_cluster_set),
	},
	{
		.noun = "cluster", .verb = "topology",
		.summary = "describe this cluster for the simulator",
		.help = "Prints the file that 'essaim-sim check' reads: nodes, rooms, voters,\n"
			"settings, DRBD storages, and the machines that are highly available or\n"
			"on DRBD. The simulator then says which failures the cluster survives.\n"
			"\n"
			"A node's room is its tag 'room': essaim node set NAME --tag room=east.\n"
			"The master spreads the voters evenly over the rooms.",
		.examples = {{"essaim cluster topology", "redirect it to a file, or to 'essaim-sim check -'"}},
		.show = CLIENT(show_topology),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/cluster/topology", NULL}, .result = "Topology",
		HANDLER(verb_cluster_topology),
	},
	{
		.noun = "cluster", .verb = "backup",
		.arguments = {{.word = "FILE", .key = "file"}},
		.summary = "write what the cluster agreed on into a file",
		.help = "Keys and values, settings, storages, volumes, virtual machines (with the\n"
			"passwords in their definitions), jobs, operations, and to look at, the\n"
			"members, as this node has them at one moment; with or without a master.\n"
			"On the master nothing that was acknowledged before is missing; another\n"
			"node may be some milliseconds behind.\n"
			"\n"
			"One JSON object a line, a checksum at the end. Neither keys of nodes\n"
			"nor tokens are in it. FILE appears when it is whole; an older one is\n"
			"replaced. A link is followed, a pipe is written into, and '-' is\n"
			"standard output.",
		.examples = {{"essaim cluster backup /var/backups/essaim.jsonl", NULL}},
		.perform = CLIENT(backup_perform), .show = CLIENT(show_backup),
		.role = ACCESS_ADMIN, .route = {"GET", "/v1/cluster/backup", NULL}, .result = "BackupLine",
		.cli_only = "file", .streams = true,
		.needs = NEEDS_LEDGER, HANDLER(verb_cluster_backup),
	},
	{
		.noun = "cluster", .verb = "restore", .writes = true, .verify = "essaim cluster show",
		.arguments = {{.word = "FILE", .key = "file"}},
		.options = {{"name", "NAME", "name", OPTION_TEXT, NULL,
			     "this node's name; otherwise the daemon's own --name"},
			    YES},
		.summary = "found the cluster anew from a backup, on a blank node",
		.help = "For a cluster of which nothing is left. The node must be blank. It\n"
			"becomes the only member of the same cluster in the next generation,\n"
			"with the keys, values and settings of FILE; the others join anew.\n"
			"What was written after the backup is lost. FILE is checked as a whole\n"
			"before anything is changed. It may be a pipe; '-' is standard input.\n"
			"\n"
			"If any node of the old cluster still has its data, start that one\n"
			"instead: it knows more than the file. If somebody still takes\n"
			"connections where one of its members was, you are warned.",
		.examples = {{"essaim cluster restore essaim.jsonl --name n1", NULL}},
		.perform = CLIENT(restore_perform), .show = CLIENT(show_restored),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/cluster/restore", NULL}, .result = "Restored",
		.cli_only = "file", .uploads = true,
		.needs = NEEDS_NOTHING, HANDLER(verb_cluster_restore),
	},
	{
		.noun = "token", .verb = "create", .writes = true, .verify = "essaim token list",
		.options = {WITNESS("admit a witness: a node that votes and does nothing else"),
			    {"expires", "DURATION", "expires_ms", OPTION_DURATION, "3h",
			     "how long it is good for: 90s, 3h, 7d"},
			    {"uses", "N", "uses", OPTION_NUMBER, "1", "how many nodes it admits"}},
		.summary = "make a token with which a new node can join",
		.help = "The token goes to standard output and nowhere else: the cluster keeps\n"
			"only a hash, so it cannot be shown again. Whoever has it can join, so\n"
			"hand it over with care.",
		.examples = {{"essaim token create", "for one node, within three hours"},
			     {"essaim token create --uses 4 --expires 30m", "for four"},
			     {"essaim token create --witness", "for the third vote"}},
		.show = CLIENT(show_token),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/tokens", NULL}, .result = "NewToken",
		HANDLER(verb_token_create),
	},
	{
		.noun = "token", .verb = "list", .bare = true,
		.summary = "tokens that were made: role, expiry, uses left",
		.help = "The secret part is not shown; it is not kept anywhere.",
		.examples = {{"essaim token", "the same: list is the default"}},
		.show = CLIENT(show_tokens),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/tokens", NULL}, .result = "Token[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_token_list),
	},
	{
		.noun = "token", .verb = "revoke", .writes = true, .verify = "essaim token list",
		.arguments = {{.word = "ID", .key = "id"}},
		.summary = "make a token useless from now on",
		.help = "ID is the one in 'essaim token list'. Nodes that already joined stay.",
		.examples = {{"essaim token revoke 5f3a9c0b11d2e477", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/tokens/{id}", NULL}, .result = "Done",
		HANDLER(verb_token_revoke),
	},
