/* A member's key and identity: rows of the table in node/commands/commands.c. */
	{
		.noun = "node", .verb = "rekey", .writes = true, .verify = "essaim node list",
		.options = {YES},
		.summary = "replace this node's key, keeping its name and data",
		.help = "Use it when the key may have been copied, for example from a lost backup or a\n"
			"discarded disk. The old key signs the new one, and once the cluster has\n"
			"committed the change, the old key is rejected. If this node is the master or a\n"
			"voter, it first gives up those roles.\n"
			"\n"
			"Run it on the node itself, which must still have its old key. If the key is\n"
			"lost, run 'essaim node remove' on another member and join again.\n"
			"\n"
			"The node keeps its volumes and virtual machines, and the machines keep\n"
			"running. They cannot be changed for a few seconds, while the master records\n"
			"them under the node's new ID.\n"
			"\n"
			"The command is refused while an operation is running on this node, or while a\n"
			"highly available machine is placed on it. Run 'essaim vm set NAME --ha no'\n"
			"first, and set '--ha restart' again afterwards.",
		.examples = {{"essaim node rekey", "on the node whose key is to be replaced"}},
		.prepare = CLIENT(prepare_confirmed), .show = CLIENT(show_rekeyed),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/node/rekey", NULL}, .result = "Rekeyed",
		HANDLER(verb_node_rekey),
	},
	{
		.noun = "node", .verb = "rename", .writes = true, .verify = "essaim node list",
		.arguments = {NODE_NAME, {.word = "NEW-NAME", .key = "to"}},
		.options = {DRY_RUN},
		.summary = "give a member another name",
		.help = "Run it on any member. The node keeps its key, its vote, its storages and\n"
			"its virtual machines.\n"
			"\n"
			"The host name, DNS, DRBD's configuration and essaim.conf are not changed.\n"
			"Update jobs, hooks and fence programs that use the old name.",
		.examples = {{"essaim node rename n2 rack2", NULL}},
		.show = CLIENT(show_node_renamed),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/members/{name}/rename", NULL}, .result = "NodeRenamed",
		HANDLER(verb_node_rename),
	},
	{
		.noun = "node", .verb = "replace", .writes = true, .verify = "essaim token list",
		.arguments = {NODE_NAME},
		.options = {{"expires", "DURATION", "expires_ms", OPTION_DURATION, "3h",
			     "how long the token is valid, such as 90s, 3h or 7d"}},
		.summary = "create a token for a reinstalled host to replace a dead member",
		.help = "The member must have been fenced or declared dead. The host that joins\n"
			"with the token gets its name and tags, and the records of its machines\n"
			"and volumes. It does not inherit its vote. The join revokes the old key\n"
			"and all open tokens.",
		.examples = {{"essaim node replace n2", "after 'essaim node declare-dead n2'"}},
		.show = CLIENT(show_token),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/members/{name}/replace", NULL}, .result = "NewToken",
		HANDLER(verb_node_replace),
	},
	{
		.noun = "node", .verb = "rejoin", .writes = true, .verify = "essaim status",
		.options = {DRY_RUN, {"force", NULL, "force", OPTION_FLAG, NULL,
				      "keep a damaged ledger if no intact one is left"}},
		.summary = "rejoin after this node's ledger diverged or its disk was restored",
		.help = "A diverged node discards its ledger and fetches the cluster's. A copy of\n"
			"the old one stays in the data folder as diverged.db. The node keeps its\n"
			"key and name, and votes again once a majority without it has confirmed\n"
			"that it is up to date. The command does not wait for that.",
		.examples = {{"essaim node rejoin", "when the doctor reports LEDGER_DIFFERS or ROLLED_BACK"}},
		.show = CLIENT(show_node_restarts),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/node/rejoin", NULL}, .result = "NodeRestart",
		.needs = NEEDS_NOTHING, HANDLER(verb_node_rejoin),
	},
	{
		.noun = "node", .verb = "moved", .writes = true, .verify = "essaim status",
		.options = {DRY_RUN},
		.summary = "declare that this node has moved permanently to new hardware",
		.help = "A node stays idle if its host has another DMI UUID or machine ID than at\n"
			"its last start, because it may be a clone. Run this only if the old host\n"
			"will never run with the same data folder again. The node starts no\n"
			"machines until the old host's permits have expired.",
		.examples = {{"essaim node moved", "after the disk was put into another server"}},
		.show = CLIENT(show_node_restarts),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/node/moved", NULL}, .result = "NodeRestart",
		.needs = NEEDS_NOTHING, HANDLER(verb_node_moved),
	},
	{
		.noun = "node", .verb = "reset", .writes = true, .verify = "essaim status",
		.options = {YES, {"force", NULL, "force", OPTION_FLAG, NULL,
				  "also reset a member, or the only copy of a ledger"}},
		.summary = "drop this node's key and ledger, so that it can join again",
		.help = "Makes this node blank, and stops the daemon. Start it again before 'essaim\n"
			"join'. The old store stays in the data folder as reset-N.db until you\n"
			"delete it. Volumes and virtual machines are not deleted.\n"
			"\n"
			"It works on a node that left or was removed, on a copy of a member, and\n"
			"on the only member of a cluster that holds no data. Any other member\n"
			"must leave first. If it cannot, use --force, and 'essaim node remove' on\n"
			"another member. The cluster loses this node's vote, and machines with\n"
			"'--ha restart' that run here are switched off.",
		.examples = {{"essaim node reset", "on the node that was removed"}},
		.prepare = CLIENT(prepare_confirmed), .show = CLIENT(show_reset),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/node/reset", NULL}, .result = "NodeReset",
		.needs = NEEDS_NOTHING, HANDLER(verb_node_reset),
	},
