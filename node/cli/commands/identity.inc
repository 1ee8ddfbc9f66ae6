/* A member's key and identity: rows of the table in node/cli/commands.c. */
	{
		.noun = "node", .verb = "rekey", .writes = true, .verify = "essaim node list",
		.options = {YES},
		.summary = "give this node a new key; its name and its state stay",
		.help = "For a key that somebody may have copied: a backup that was lost, a\n"
			"disk that was sold. The old key signs for the new one, the cluster\n"
			"commits it, and from then on the old key opens nothing. If this node\n"
			"is master it hands over first; if it votes, it is let go first.\n"
			"\n"
			"Run it on the machine itself. The old key must still be there: if it\n"
			"is lost, 'essaim node remove' elsewhere and join anew.\n"
			"\n"
			"Its volumes and virtual machines stay its own, and machines run on. For\n"
			"some seconds afterwards no command changes them, while the master records\n"
			"them under the node's new id.\n"
			"\n"
			"Refused while an operation is at work here, and while a machine is placed\n"
			"here that is started elsewhere if its host dies: 'essaim vm set NAME --ha no'\n"
			"first, and '--ha restart' again afterwards.",
		.examples = {{"essaim node rekey", "on the machine whose key is to change"}},
		.prepare = prepare_confirmed, .show = show_rekeyed,
	},
	{
		.noun = "node", .verb = "reset", .writes = true, .verify = "essaim status",
		.options = {YES},
		.summary = "make a removed node blank again, so that it can join anew",
		.help = "Wipes what essaim keeps on this machine (keys, ledger, peers) and\n"
			"nothing else. It is refused while the node is a member in good\n"
			"standing: leave first, or be removed.",
		.examples = {{"essaim node reset", "on the machine that was removed"}},
		.prepare = prepare_confirmed, .show = show_done,
	},
