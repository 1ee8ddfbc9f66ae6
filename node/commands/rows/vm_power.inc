/* Starting and stopping virtual machines: rows of the table in node/commands/commands.c. */
	{
		.noun = "vm", .verb = "start", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {{"on", "NODE", "on", OPTION_TEXT, NULL, "place it there and start it; else where it is placed"},
			    {"shutdown", NULL, "shutdown", OPTION_FLAG, NULL, "with --on: shut it down first, if it runs"},
			    {"without-state", NULL, "without_state", OPTION_FLAG, NULL,
			     "with --on, if its host is dead: do without the UEFI variables and TPM state there"},
			    DETACH, DRY_RUN,
			    {"without-master", NULL, "without_master", OPTION_FLAG, NULL,
			     "when there is none: only on its own node, for who knows that it runs nowhere else"},
			    {"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "its name again, instead of typing it when asked"}},
		.summary = "start a virtual machine where it is placed, or elsewhere",
		.help = "From any node. Refused, with every reason and a command for each, if it runs elsewhere,\n"
			"if a storage or disk is missing or in use by another machine, or if a bridge or memory is\n"
			"missing. One that runs already is left alone.\n"
			"\n"
			"--on places it on another node first. It has to be off (or --shutdown), with its disks on a\n"
			"shared storage, and the node that it leaves has to answer. The new one is asked first whether\n"
			"it could run there. If it does not start there, all is as it was. Its UEFI variables, TPM state\n"
			"and edits made with virsh go along. Snapshots, checkpoints and saved memory prevent the move.\n"
			"\n"
			"Without a master no machine is started, as nobody can say whether it runs elsewhere by now.\n"
			"--without-master leaves that to you.",
		.examples = {{"essaim vm start web", NULL},
			     {"essaim vm start web --on b", "from now on it belongs to b"},
			     {"essaim vm start web --dry-run", "only say what would be done, or why not"}},
		.prepare = CLIENT(prepare_vm_start), .show = CLIENT(show_done),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/start", NULL}, .result = "Outcome",
		.operation = true, PROCEDURE(procedure_vm_start),
	},
	{
		.noun = "vm", .verb = "shutdown", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "ask a guest to switch itself off, and wait until it has",
		.help = "A guest that is still booting does not hear it, so it is asked twice more, 15 seconds later each time.\n"
			"It may ignore that, too: three minutes later this is said, and nothing else is done.\n"
			"'vm stop' does not ask, and need not wait for that.",
		.examples = {{"essaim vm shutdown web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/shutdown", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "stop", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "switch a virtual machine off at once, as pulling the plug does",
		.help = "What the guest has not written to its disks is lost. A 'vm shutdown' or a move that still waits for the\n"
			"guest is ended first.",
		.examples = {{"essaim vm stop web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/stop", NULL}, .result = "Outcome",
		.operation = true, PROCEDURE(procedure_vm_stop),
	},
	{
		.noun = "vm", .verb = "reboot", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "ask a guest to reboot",
		.help = "It is not waited for.",
		.examples = {{"essaim vm reboot web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/reboot", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "reset", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "reset a virtual machine at once, as its reset button does",
		.help = "What the guest has not written to its disks is lost.",
		.examples = {{"essaim vm reset web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/reset", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "pause", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "stop a virtual machine's processors; its memory stays",
		.help = "Its disks stay in use, and its clock stands still.",
		.examples = {{"essaim vm pause web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/pause", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "resume", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "let a paused virtual machine go on",
		.help = "One that runs is left alone.",
		.examples = {{"essaim vm resume web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/resume", NULL}, .result = "Outcome",
		.operation = true,
	},

	{
		.noun = "vm", .verb = "migrate", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {{"to", "NODE", "to", OPTION_REQUIRED, NULL, "its new host"},
			    {"offline", NULL, "shutdown", OPTION_FLAG, NULL, "if it runs, shut it down and start it on the target"},
			    {"storage", "FROM=TO", "storage", OPTION_MANY, NULL,
			     "copy the disks on FROM (or the disk, such as vda) to the storage TO; TO alone: all local disks"},
			    {"format", "raw|qcow2", "format", OPTION_CHOICE, NULL, "convert the copied disks"},
			    {"limit-rate", "RATE", "limit_rate", OPTION_TEXT, NULL, "bytes per second, such as 50M"},
			    {"retry-for", "DURATION", "retry_for", OPTION_TEXT, NULL, "how long an offline copy waits for its source; default 10m"},
			    DETACH, DRY_RUN},
		.summary = "move a virtual machine to another node, live if it runs",
		.help = "From any node. Storage, space, networks, CPU and machine type are checked on the target first.\n"
			"Local disks are copied to the same path there, unless --storage says otherwise; a backing chain\n"
			"becomes one image. UEFI variables and TPM state go along.\n"
			"\n"
			"After a failure or 'op cancel' the machine is where it was. The old disks are kept under\n"
			"another name until 'vm confirm' or until they expire.",
		.examples = {{"essaim vm migrate web --to n3", NULL},
			     {"essaim vm migrate web --to n3 --storage local=fast --limit-rate 50M", NULL},
			     {"essaim vm migrate web --to n3 --dry-run", "only check, and say what would be copied"}},
		.show = CLIENT(show_done),
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/migrate", NULL}, .result = "Outcome",
		.operation = true,
	},
