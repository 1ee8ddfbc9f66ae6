/* Starting and stopping virtual machines: rows of the table in node/commands/commands.c. */
#define VM_NAMES {.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL}, {.word = "NAME", .key = "more", .count = ARGUMENT_ANY}
#define VM_TAG {"tag", "WORD", "tag", OPTION_TEXT, NULL, "act on all machines with this tag, one after the other"}
	{
		.noun = "vm", .verb = "start", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAMES}, .cli_only = "more,tag",
		.options = {{"on", "NODE", "on", OPTION_TEXT, NULL, "move the machine to this node and start it there"},
			    {"shutdown", NULL, "shutdown", OPTION_FLAG, NULL, "with --on: shut it down first, if it runs"},
			    {"without-state", NULL, "without_state", OPTION_FLAG, NULL,
			     "with --on, if its host is dead: start without its UEFI variables and TPM state"},
			    VM_TAG, DETACH, DRY_RUN,
			    {"without-master", NULL, "without_master", OPTION_FLAG, NULL,
			     "start it on its own node without a master; you must be sure that it runs nowhere else"},
			    {"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "the name again, instead of typing it when asked"}},
		.summary = "start a virtual machine on its node or on another one",
		.help = "The start is refused if the machine is running elsewhere, if a storage or disk\n"
			"is missing or used by another machine, or if the host lacks a bridge or enough\n"
			"memory. Every reason is listed with a suggested command. If the machine is\n"
			"already running on its node, nothing changes.\n"
			"\n"
			"--on first moves the machine to another node. It must be off (or use\n"
			"--shutdown), its disks must be on shared storage, and its current node must be\n"
			"reachable. The target is checked first. If the machine does not start there,\n"
			"the move is undone. UEFI variables, TPM state and edits made with virsh move\n"
			"with it. Snapshots, checkpoints and saved memory prevent the move.\n"
			"\n"
			"Without a master no machine is started, because essaim cannot tell whether it\n"
			"is running elsewhere. With --without-master, you take that responsibility.",
		.examples = {{"essaim vm start web", NULL},
			     {"essaim vm start web --on b", "move it to b and start it"},
			     {"essaim vm start web --dry-run", "only show what would be done, or why it would be refused"}},
		.prepare = CLIENT(prepare_vm_start), .show = CLIENT(show_done),
		.operator_keys = "on,shutdown,tag,confirm",
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/start", NULL}, .result = "Outcome",
		.operation = true, PROCEDURE(procedure_vm_start),
	},
	{
		.noun = "vm", .verb = "shutdown", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAMES}, .cli_only = "more,tag",
		.options = {VM_TAG, DETACH, DRY_RUN},
		.summary = "ask a guest to shut down, and wait until it is off",
		.help = "A guest that is still booting misses the request, so it is repeated twice at\n"
			"intervals of 15 seconds. If the guest is still running after three minutes,\n"
			"the command reports that and leaves it running. 'vm stop' powers it off at\n"
			"once, even during that wait.",
		.examples = {{"essaim vm shutdown web", NULL}, {"essaim vm shutdown web db", NULL}, {"essaim vm shutdown --tag test", NULL}},
		.prepare = CLIENT(prepare_vm_names), .show = CLIENT(show_done),
		.operator_keys = "tag",
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/shutdown", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "stop", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAMES}, .cli_only = "more,tag",
		.options = {VM_TAG, DETACH, DRY_RUN},
		.summary = "power off a virtual machine at once, like pulling the plug",
		.help = "Data that the guest has not written to its disks is lost. A 'vm shutdown' or a\n"
			"'vm start --on' that is still waiting for the guest is cancelled first.",
		.examples = {{"essaim vm stop web", NULL}},
		.prepare = CLIENT(prepare_vm_names), .show = CLIENT(show_done),
		.operator_keys = "tag",
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/stop", NULL}, .result = "Outcome",
		.operation = true, PROCEDURE(procedure_vm_stop),
	},
	{
		.noun = "vm", .verb = "reboot", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAMES}, .cli_only = "more,tag",
		.options = {VM_TAG, DETACH, DRY_RUN},
		.summary = "ask a guest to reboot",
		.help = "The command does not wait for the reboot.",
		.examples = {{"essaim vm reboot web", NULL}},
		.prepare = CLIENT(prepare_vm_names), .show = CLIENT(show_done),
		.operator_keys = "tag",
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/reboot", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "reset", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAMES}, .cli_only = "more,tag",
		.options = {VM_TAG, DETACH, DRY_RUN},
		.summary = "reset a virtual machine at once, like pressing its reset button",
		.help = "Data that the guest has not written to its disks is lost.",
		.examples = {{"essaim vm reset web", NULL}},
		.prepare = CLIENT(prepare_vm_names), .show = CLIENT(show_done),
		.operator_keys = "tag",
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/reset", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "pause", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAMES}, .cli_only = "more,tag",
		.options = {VM_TAG, DETACH, DRY_RUN},
		.summary = "pause a virtual machine, keeping it in memory",
		.help = "Its disks stay in use, and its clock stops.",
		.examples = {{"essaim vm pause web", NULL}},
		.prepare = CLIENT(prepare_vm_names), .show = CLIENT(show_done),
		.operator_keys = "tag",
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/pause", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "resume", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAMES}, .cli_only = "more,tag",
		.options = {VM_TAG, DETACH, DRY_RUN},
		.summary = "resume a paused virtual machine",
		.help = "It also wakes a guest that is asleep. If the machine is already running,\n"
			"nothing changes.",
		.examples = {{"essaim vm resume web", NULL}},
		.prepare = CLIENT(prepare_vm_names), .show = CLIENT(show_done),
		.operator_keys = "tag",
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/resume", NULL}, .result = "Outcome",
		.operation = true,
	},

	{
		.noun = "vm", .verb = "migrate", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAMES}, .cli_only = "more,tag",
		.options = {{"to", "NODE", "to", OPTION_TEXT, NULL, "its new host; without it, --storage moves disks within its host"},
			    {"offline", NULL, "shutdown", OPTION_FLAG, NULL, "if it runs, shut it down and start it on the target"},
			    {"storage", "FROM=TO", "storage", OPTION_MANY, NULL,
			     "copy the disks on FROM (or the disk, such as vda) to the storage TO; TO alone: all local disks, or all without --to"},
			    {"format", "raw|qcow2", "format", OPTION_CHOICE, NULL, "convert the copied disks"},
			    {"leave-snapshots", NULL, "leave_snapshots", OPTION_FLAG, NULL, "go on although snapshots stay on the old host"},
			    {"limit-rate", "RATE", "limit_rate", OPTION_TEXT, NULL, "bytes per second, such as 50M"},
			    {"retry-for", "DURATION", "retry_for", OPTION_TEXT, NULL, "how long an offline copy waits for its source; default 10m"},
			    VM_TAG, DETACH, DRY_RUN},
		.summary = "move a virtual machine to another node or storage, live if it runs",
		.help = "From any node. Storage, space, networks, CPU and machine type are checked on the target first.\n"
			"Local disks are copied to the same path there, unless --storage says otherwise; a backing chain\n"
			"becomes one image. UEFI variables and TPM state go along, and offline also libvirt's snapshots.\n"
			"A container is restarted: its volume is copied first, and it is off only for the last changes.\n"
			"\n"
			"After a failure or 'op cancel' the machine is where it was. The old disks are kept under\n"
			"another name until 'vm confirm' or until they expire.",
		.examples = {{"essaim vm migrate web --to n3", NULL},
			     {"essaim vm migrate web --to n3 --storage local=fast --limit-rate 50M", NULL},
			     {"essaim vm migrate web --storage slow", "move its disks, and stay on its host"},
			     {"essaim vm migrate web --to n3 --dry-run", "only check, and show what would be copied"}},
		.prepare = CLIENT(prepare_vm_names), .show = CLIENT(show_done),
		.operator_keys = "to,shutdown,limit_rate,retry_for,leave_snapshots,tag",
		.role = ACCESS_OPERATOR, .route = {"POST", "/v1/vms/{name}/migrate", NULL}, .result = "Outcome",
		.operation = true,
	},
