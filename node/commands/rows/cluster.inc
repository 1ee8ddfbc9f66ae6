/* The master, settings, backup and tokens: rows of the table in node/commands/commands.c. */
	{
		.noun = "master", .verb = "show", .bare = true,
		.summary = "show the master, its epoch and the time left on its lease",
		.help = "Exits with 3 if this node knows of no master. The epoch increases with every\n"
			"change of master. The master renews its lease long before it expires.",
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
		.summary = "make another voter the master",
		.help = "Without NAME the master chooses a suitable voter. No data is lost: the new\n"
			"master has every committed write before it takes over, and writes pause for a\n"
			"few milliseconds. The transfer is refused if NAME is not a voter, is a\n"
			"witness, is unreachable or lags behind.\n"
			"\n"
			"A master that is stopped cleanly transfers its role automatically.",
		.examples = {{"essaim master transfer", "to any suitable voter"},
			     {"essaim master transfer n2", "to n2 only"}},
		.show = CLIENT(show_transfer),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/master/transfer", NULL}, .result = "Transferred",
		HANDLER(verb_master_transfer),
	},
	{
		.noun = "master", .verb = "seize", .writes = true, .verify = "essaim cluster show",
		.options = {{"dead", "A,B", "dead", OPTION_LIST, NULL,
			     "the permanently lost nodes; default: all unreachable ones"},
			    {"confirm", "A,B", "confirm", OPTION_LIST, NULL,
			     "for scripts: the same names again, instead of typing them"},
			    {"force", NULL, "force", OPTION_FLAG, NULL, "seize although an unknown node is calling"}},
		.summary = "force a new master after the majority is permanently lost",
		.help = "This is the last resort. Without a majority of the voters there is no master.\n"
			"If the missing voters can be brought back, do that instead, and no data is\n"
			"lost. Otherwise this command starts a new generation of the cluster with this\n"
			"node as its only voter. Reachable members follow it, and the nodes that you\n"
			"declare dead are removed permanently.\n"
			"\n"
			"YOU must make sure that those nodes are dead, or are powered off and will be\n"
			"reset before they return. essaim cannot verify that. A node that is only cut\n"
			"off may still be master on its side, and the writes that it has accepted since\n"
			"are lost. The command is refused while a majority can vote, while a node\n"
			"declared dead answers, or if another node has a newer ledger than this one.\n"
			"\n"
			"A node that was away does not know those that joined since. So run the command\n"
			"on the host with the highest 'commit' in 'essaim status --json'.\n"
			"\n"
			"If all members answer, but too many voters were restored from snapshots, the\n"
			"command merges their ledgers and removes nobody (--confirm nobody).\n"
			"\n"
			"On a terminal the command shows what will happen and what will be lost. It\n"
			"then asks you to type each node's name and the first eight digits of the\n"
			"cluster ID. A script gives the names to both --dead and --confirm; there is no\n"
			"--yes.",
		.examples = {{"essaim master seize", "shows the plan; nothing changes until you confirm"},
			     {"essaim master seize --dead n2,n3", "only these two are dead"},
			     {"essaim master seize --dead n2,n3 --confirm n2,n3", "from a script"}},
		.perform = CLIENT(seize_perform), .show = CLIENT(show_seized),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/master/seize", NULL}, .result = "Seizure",
		.api_only = {API_FLAG("plan", "only show what would happen")},
		HANDLER(verb_master_seize),
	},
	{
		.noun = "cluster", .verb = "show", .bare = true,
		.summary = "show the cluster's ID, generations, voters and settings",
		.help = "The voters line shows how many voters there are, how many there should be, and\n"
			"why. Every generation after the first was created by 'master seize' or\n"
			"'cluster restore'. The output shows when, on which node, and which nodes were\n"
			"removed.",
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
		.help = "Settings are stored in the ledger, so they are the same on all nodes. A change\n"
			"that is unsafe to make at once, such as the lease timing or the number of\n"
			"voters, is applied in steps. 'essaim cluster show' shows the progress.\n"
			"\n"
			"'ha-maintenance on' returns when every reachable host has stopped guarding its\n"
			"guests. If that takes longer than --timeout, it exits with 4 and stays on.",
		.examples = {{"essaim cluster set voters 5", "five voters, if there are enough members"},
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
		.summary = "write a backup of the cluster's ledger to a file",
		.help = "The backup is a consistent snapshot of this node's ledger and needs no master.\n"
			"It holds keys and values, settings, storages, volumes, virtual machines\n"
			"(including the passwords in their definitions), jobs and operations. The\n"
			"members are listed for information only. A backup taken on the master has\n"
			"every acknowledged write; another node may be a few milliseconds behind.\n"
			"\n"
			"The file has one JSON object per line and ends with a checksum. It contains no\n"
			"node keys and no tokens. FILE is created or replaced only when the backup is\n"
			"complete. It may be a symbolic link or a pipe, and '-' is standard output.",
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
			     "this node's name; default: the name configured for the daemon"},
			    YES},
		.summary = "recreate the cluster from a backup, on a node without a cluster",
		.help = "Use it when no node of the cluster is left. This node must not belong to a\n"
			"cluster. It becomes the only member of the cluster's next generation, with the\n"
			"keys, values and settings in FILE. The other nodes must join again. Writes\n"
			"made after the backup are lost. The whole file is verified before anything is\n"
			"changed. FILE may be a pipe, and '-' is standard input.\n"
			"\n"
			"If any node of the old cluster still has its data, start that node instead:\n"
			"its data is newer than the backup. The command warns you if the address of a\n"
			"former member still accepts connections.",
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
			     "how long the token is valid, such as 90s, 3h or 7d"},
			    {"uses", "N", "uses", OPTION_NUMBER, "1", "how many nodes it admits"}},
		.summary = "create a token with which a new node can join",
		.help = "The token is printed on standard output. The cluster stores only its hash, so\n"
			"it cannot be shown again. Anyone who has the token can join the cluster, so\n"
			"keep it secret.",
		.examples = {{"essaim token create", "for one node, within three hours"},
			     {"essaim token create --uses 4 --expires 30m", "for four nodes, within 30 minutes"},
			     {"essaim token create --witness", "for the third vote"}},
		.show = CLIENT(show_token),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/tokens", NULL}, .result = "NewToken",
		HANDLER(verb_token_create),
	},
	{
		.noun = "token", .verb = "list", .bare = true,
		.summary = "list the tokens with their role, expiry and remaining uses",
		.help = "The secret part of a token is not stored and cannot be shown.",
		.examples = {{"essaim token", "the same: list is the default"}},
		.show = CLIENT(show_tokens),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/tokens", NULL}, .result = "Token[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_token_list),
	},
	{
		.noun = "token", .verb = "revoke", .writes = true, .verify = "essaim token list",
		.arguments = {{.word = "ID", .key = "id"}},
		.summary = "revoke a token",
		.help = "ID is shown by 'essaim token list'. Nodes that have already joined with the\n"
			"token remain members.",
		.examples = {{"essaim token revoke 5f3a9c0b11d2e477", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/tokens/{id}", NULL}, .result = "Done",
		HANDLER(verb_token_revoke),
	},
