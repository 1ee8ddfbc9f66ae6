/* Members as hosts of virtual machines: rows of the table in node/commands/commands.c. */
	{
		.noun = "node", .verb = "declare-dead", .writes = true, .verify = "essaim node show",
		.arguments = {NODE_NAME},
		.options = {{"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "its name again, instead of typing it when asked"},
			    {"fence", NULL, "fence", OPTION_FLAG, NULL, "have this node's fence switch it off; then nothing is typed"},
			    DETACH, DRY_RUN},
		.summary = "say that a node is off, so that its machines may start elsewhere",
		.help = "For a host that died with virtual machines on it: then 'vm start NAME --on NODE' goes on\n"
			"where their disks are. Refused while any node hears it.\n"
			"\n"
			"YOU promise that it is off. If it only cannot be reached its machines run on, and a second\n"
			"one on the same disk destroys what is there. With --fence that is proven: the command that\n"
			"'fence' in this node's essaim.conf names has to end with 0.\n"
			"\n"
			"When the node is back it learns first what was placed elsewhere, and that is all.",
		.examples = {{"essaim node declare-dead n1", "asks for the name on a terminal"},
			     {"essaim node declare-dead n1 --fence", "power it off, and be sure"}},
		.perform = CLIENT(host_dead_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/members/{name}/declare-dead", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "node", .verb = "evacuate", .writes = true, .verify = "essaim vm list",
		.arguments = {NODE_NAME},
		.options = {{"offline", NULL, "offline", OPTION_FLAG, NULL, "shut each machine down and start it again"},
			    DETACH, DRY_RUN},
		.summary = "move a node's virtual machines elsewhere, and give it no more",
		.help = "Before work on a host. First it is said which of its machines no other node can take, and\n"
			"why: then nothing is begun. Otherwise they migrate live, one after the other, with their local\n"
			"disks. A machine that cannot is shut down, migrated and started again, unless it is paused.\n"
			"The method for each is printed first. One that is off stays where it is.\n"
			"\n"
			"A machine whose move fails runs on where it was. Broken off in the\n"
			"middle and given again, the command goes on. 'node restore' brings them back.",
		.examples = {{"essaim node evacuate n1", NULL}, {"essaim node evacuate n1 --dry-run", "only say how each would move"}},
		.show = CLIENT(show_done),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/members/{name}/evacuate", NULL}, .result = "Outcome",
		PROCEDURE(procedure_node_evacuate),
	},
	{
		.noun = "node", .verb = "restore", .writes = true, .verify = "essaim vm list",
		.arguments = {NODE_NAME},
		.options = {{"offline", NULL, "offline", OPTION_FLAG, NULL, "shut each machine down and start it again"},
			    DETACH, DRY_RUN},
		.summary = "bring back what 'node evacuate' took from a node",
		.help = "The node is given machines again. Those that were evacuated from it and still run migrate\n"
			"back live, one after the other. A machine that cannot is shut down and started there.",
		.examples = {{"essaim node restore n1", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/members/{name}/restore", NULL}, .result = "Outcome",
		PROCEDURE(procedure_node_restore),
	},
