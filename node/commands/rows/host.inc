/* Members as hosts of virtual machines: rows of the table in node/commands/commands.c. */
	{
		.noun = "node", .verb = "devices",
		.arguments = {{.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL}},
		.summary = "list the devices that a host can give to its guests",
		.help = "It lists the PCI and USB devices and the usual device nodes of that host, or of\n"
			"this one. The first column is the option for 'vm attach'. The last names the\n"
			"guests that have the device, or says why it cannot be attached. PCI devices of\n"
			"one IOMMU group can only go to one guest together.",
		.examples = {{"essaim node devices n1", NULL}},
		.show = CLIENT(show_host_devices),
		.role = ACCESS_ADMIN, .route = {"GET", "/v1/members/{name}/devices", NULL}, .result = "HostDevices",
		HANDLER(verb_node_devices),
	},
	{
		.noun = "node", .verb = "declare-dead", .writes = true, .verify = "essaim node show",
		.arguments = {NODE_NAME},
		.options = {{"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "the name again, instead of typing it when asked"},
			    {"fence", NULL, "fence", OPTION_FLAG, NULL, "power the host off with this node's fence program; needs no confirmation"},
			    DETACH, DRY_RUN},
		.summary = "declare a host dead, so that its machines can start elsewhere",
		.help = "Use it when a host has failed with virtual machines on it.\n"
			"'vm start NAME --on NODE' can then start them on another node that has their\n"
			"disks. The command is refused while any node can still reach the host.\n"
			"\n"
			"YOU must make sure that the host is powered off. If it is only unreachable,\n"
			"its machines are still running, and a second instance on the same disk\n"
			"destroys the data. With --fence, essaim powers the host off by running the\n"
			"program that 'fence' names in this node's essaim.conf, which must exit with 0.\n"
			"\n"
			"When the host returns, it first learns which machines were placed elsewhere.\n"
			"No further command is needed.",
		.examples = {{"essaim node declare-dead n1", "asks for the name on a terminal"},
			     {"essaim node declare-dead n1 --fence", "power it off first"}},
		.perform = CLIENT(host_dead_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/members/{name}/declare-dead", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "node", .verb = "evacuate", .writes = true, .verify = "essaim vm list",
		.arguments = {NODE_NAME},
		.options = {{"offline", NULL, "offline", OPTION_FLAG, NULL, "shut each machine down and start it again"},
			    DETACH, DRY_RUN},
		.summary = "move a node's running machines away and place no more on it",
		.help = "Use it before maintenance of a host. Every move is checked first. If no other\n"
			"node can take one of the machines, the command says why and changes nothing.\n"
			"Otherwise it prints how each machine will move, and migrates them live, one at\n"
			"a time, with their local disks. A machine that cannot migrate live is shut\n"
			"down, migrated and started again, unless it is paused. Machines that are off\n"
			"stay on the node.\n"
			"\n"
			"If a move fails, that machine keeps running on the node. Repeat the command to\n"
			"move the remaining machines. 'node restore' brings the machines back.\n"
			"\n"
			"The evacuation runs in the cluster as one operation with child operations. It\n"
			"continues if the command is interrupted or the master fails. 'op show' shows\n"
			"its progress, and 'op cancel' stops it. While any member runs essaim 0.1.0, it\n"
			"runs in the local daemon instead and ends if that daemon stops.",
		.examples = {{"essaim node evacuate n1", NULL}, {"essaim node evacuate n1 --dry-run", "only show how each machine would move"}},
		.show = CLIENT(show_done),
		.operator_keys = "offline",
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/members/{name}/evacuate", NULL}, .result = "Outcome",
		PROCEDURE(procedure_node_evacuate),
	},
	{
		.noun = "node", .verb = "ok-to-stop",
		.arguments = {NODE_NAME},
		.options = {{"wait", NULL, "wait", OPTION_FLAG, NULL, "repeat the check until it passes, or until --timeout"}},
		.summary = "check whether a node can be stopped now",
		.help = "Exits with 0 only if stopping the node costs no majority, no running guest and\n"
			"no last current copy of a DRBD resource. Otherwise it lists the reasons and\n"
			"exits with 1, or with 3 if there is no master. Whatever cannot be confirmed\n"
			"counts as a reason.\n"
			"\n"
			"The answer reserves nothing, and assumes that all other nodes stay up. Scripts\n"
			"on several hosts must hold a lock from the check until the node is back.\n"
			"\n"
			"With --wait, the reasons are printed on standard error whenever they change.\n"
			"The wait has no limit unless --timeout is given.",
		.examples = {{"essaim node ok-to-stop n1", NULL}, {"essaim node ok-to-stop n1 --wait --timeout 30m", "for example, during a resync"}},
		.perform = CLIENT(host_ok_to_stop_perform),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/members/{name}/ok-to-stop", NULL}, .result = "StopCheck",
		.cli_only = "wait",
		HANDLER(verb_node_ok_to_stop),
	},
	{
		.noun = "node", .verb = "restore", .writes = true, .verify = "essaim vm list",
		.arguments = {NODE_NAME},
		.options = {{"offline", NULL, "offline", OPTION_FLAG, NULL, "shut each machine down and start it again"},
			    DETACH, DRY_RUN},
		.summary = "move evacuated machines back to their node",
		.help = "The node accepts machines again. Those that were evacuated from it and are\n"
			"still running migrate back live, one at a time. A machine that cannot migrate\n"
			"live is shut down, migrated and started again.\n"
			"\n"
			"The command runs in the cluster as one operation with child operations. It\n"
			"continues if the command is interrupted or the master fails. 'op show' shows\n"
			"its progress, and 'op cancel' stops it. While any member runs essaim 0.1.0, it\n"
			"runs in the local daemon instead and ends if that daemon stops.",
		.examples = {{"essaim node restore n1", NULL}},
		.show = CLIENT(show_done),
		.operator_keys = "offline",
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/members/{name}/restore", NULL}, .result = "Outcome",
		PROCEDURE(procedure_node_restore),
	},
