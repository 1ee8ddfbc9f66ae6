/* Listing, defining and configuring virtual machines: rows of the table in node/commands/commands.c. */
	{
		.noun = "vm", .verb = "list", .bare = true,
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "only of this node"},
			    {"tag", "WORD", "tag", OPTION_TEXT, NULL, "only those with this tag (vm set --tags)"}},
		.summary = "the virtual machines of all nodes, whoever made them",
		.help = "Each node tells what its libvirt has, and any node shows it. SEEN is how long ago that was\n"
			"known to be so: a node that is away, or whose libvirt does not answer, is shown as it\n"
			"was last.\n\n"
			"PLACED is where the cluster has it and starts it: here, on another node, or (-) nowhere, as it is\n"
			"none of the cluster's: 'vm adopt' takes it in.",
		.examples = {{"essaim vm", "the same: list is the default"}, {"essaim vm list --node b", NULL}},
		.show = CLIENT(show_vms),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/vms", NULL}, .result = "Machines",
		.needs = NEEDS_LEDGER, HANDLER(verb_vm_list),
	},
	{
		.noun = "vm", .verb = "show",
		.arguments = {{.word = "NAME", .key = "name"}},
		.summary = "one virtual machine: where it is, its disks and bridges",
		.help = "NAME may be its uuid, too. If several nodes have one of that name, each is shown.",
		.examples = {{"essaim vm show web", NULL}},
		.show = CLIENT(show_vm),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/vms/{name}", NULL}, .result = "MachineDetails",
		.needs = NEEDS_LEDGER, HANDLER(verb_vm_show),
	},
	{
		.noun = "vm", .verb = "define", .writes = true, .verify = "essaim vm list",
		.arguments = {{.word = "FILE", .key = "file"}},
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "where it is placed; else where it is already, or here"},
			    {"autostart", NULL, "autostart", OPTION_FLAG, NULL, "start it by itself when its node has booted"},
			    DETACH, DRY_RUN},
		.summary = "take a virtual machine into the cluster, by libvirt's definition",
		.help = "FILE is libvirt's XML, as 'virsh dumpxml' prints it; '-' is standard input. It is kept\n"
			"whole in the ledger, at most 32 KiB, and given to the libvirt of one node: from then on\n"
			"essaim starts the machine there and nowhere else.\n"
			"\n"
			"A machine that libvirt has there already is taken over as it is, also while it runs. If\n"
			"libvirt starts it by itself after a boot, essaim does so from then on, once a master was\n"
			"heard.",
		.examples = {{"essaim vm define web.xml --node b", NULL},
			     {"virsh dumpxml --inactive web | essaim vm define -", "one that this host has already"}},
		.prepare = CLIENT(prepare_vm_define), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/define", NULL}, .result = "Outcome",
		.cli_only = "file",
		.api_only = {API_REQUIRED("definition", TYPE_TEXT, "libvirt's XML, at most 32 KiB")},
		.operation = true, PROCEDURE(procedure_vm_define),
	},
	{
		.noun = "vm", .verb = "adopt", .writes = true, .verify = "essaim vm list",
		.arguments = {{.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL}},
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "on this node; needed if several have one of that name"},
			    {"autostart", NULL, "autostart", OPTION_FLAG, NULL, "start it by itself when its node has booted"},
			    DETACH, DRY_RUN},
		.summary = "take a virtual machine that a host has into the cluster",
		.help = "From any node, also while it runs: it is placed where it is. Its definition is kept in the\n"
			"ledger, with its passwords. If libvirt starts it by itself after a boot, essaim does so from\n"
			"then on, once a master was heard.\n"
			"\n"
			"For a machine that the cluster has already, the name and definition that libvirt has now are recorded.\n"
			"\n"
			"After 'cluster restore', or when a host was removed and has joined again, it takes the machine back\n"
			"with its local volumes. Without NAME it takes back every such machine that libvirt has on --node.",
		.examples = {{"essaim vm adopt web", NULL}, {"essaim vm adopt --node b", "after a restore: all machines of b"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/adopt", NULL}, .result = "Outcome",
		PROCEDURE(procedure_vm_adopt),
	},
	{
		.noun = "vm", .verb = "create", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {{"disk", "SIZE@STORAGE", "disk", OPTION_REQUIRED_MANY, NULL, "a new disk: 20G@fast; can be repeated"},
			    {"memory", "SIZE", "memory", OPTION_TEXT, "1G", "2G, 512M"},
			    {"cpus", "N", "cpus", OPTION_NUMBER, "1", "how many processors it has"},
			    {"image", "FILE", "image", OPTION_TEXT, NULL, "a qcow2 or raw image to copy into the first disk"},
			    {"iso", "FILE", "iso", OPTION_MANY, NULL, "a CD drive with this file; can be repeated"},
			    {"firmware", "bios|uefi", "firmware", OPTION_CHOICE, NULL, "bios by default; uefi uses the q35 machine type"},
			    {"tpm", NULL, "tpm", OPTION_FLAG, NULL, "an emulated TPM 2.0"},
			    {"network", "NAME", "network", OPTION_TEXT, NULL, "a network card on this libvirt network"},
			    {"bridge", "NAME", "bridge", OPTION_TEXT, NULL, "a network card on this bridge of the host"},
			    {"node", "NAME", "node", OPTION_TEXT, NULL, "where; else here"},
			    {"autostart", NULL, "autostart", OPTION_FLAG, NULL, "start it by itself when its node has booted"},
			    DETACH, DRY_RUN},
		.summary = "make a virtual machine and its disk",
		.help = "The disks are new volumes called NAME, NAME-disk2 and so on. If the command fails, it removes them.\n"
			"The machine has a serial console, a screen (vm console) and a channel for the guest agent, and is off:\n"
			"'vm start' starts it. For anything else there is 'vm define' with libvirt's XML.\n"
			"\n"
			"FILE is STORAGE/FILE, STORAGE/VOLUME or a path on the machine's host. Nothing is uploaded.",
		.examples = {{"essaim vm create web --memory 2G --cpus 2 --disk 20G@fast --bridge br0", NULL},
			     {"essaim vm create web --disk 20G@fast --image vms/debian.qcow2", "from a cloud image"},
			     {"essaim vm create win --disk 80G@fast --firmware uefi --tpm --iso vms/w.iso", NULL}},
		.prepare = CLIENT(prepare_vm_files), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms", NULL}, .result = "Outcome",
		PROCEDURE(procedure_vm_create),
	},
	{
		.noun = "vm", .verb = "undefine", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "forget a virtual machine; its disks stay",
		.help = "Refused while it runs. It is taken out of libvirt, too. If its node has left the cluster, only\n"
			"its record is removed.",
		.examples = {{"essaim vm undefine web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/vms/{name}", NULL}, .result = "Outcome",
		.operation = true, PROCEDURE(procedure_vm_undefine),
	},
	{
		.noun = "vm", .verb = "why",
		.arguments = {VM_NAME},
		.summary = "why a virtual machine is locked, is off, or cannot be started",
		.help = "Who works on it, what was done with it last and how that ended, and all that speaks against\n"
			"a start, each with the command that helps.",
		.examples = {{"essaim vm why web", NULL}},
		.show = CLIENT(show_vm_why),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/vms/{name}/why", NULL}, .result = "MachineDiagnosis",
		.needs = NEEDS_LEDGER, PROCEDURE(procedure_vm_why),
	},
	{
		.noun = "vm", .verb = "console",
		.arguments = {VM_NAME},
		.options = {{"serial", NULL, "serial", OPTION_FLAG, NULL, "its serial console, here; this is the default"},
			    {"vnc", NULL, "vnc", OPTION_FLAG, NULL, "its screen: print vnc://127.0.0.1:PORT, for one client"}},
		.summary = "a virtual machine's console, from any node",
		.help = "The serial console takes the terminal until Ctrl-] is typed. Its screen is at a port of this\n"
			"machine for the first client that comes within a minute, and as long as that stays.\n"
			"\n"
			"One client at a time has a console. It is closed when the machine is switched off or moved, and\n"
			"after a quarter of an hour in which nothing was said.",
		.examples = {{"essaim vm console web", "its serial console; Ctrl-] leaves it"},
			     {"essaim vm console web --vnc", "for a VNC client on this machine"}},
		.perform = CLIENT(vm_console_perform), .show = CLIENT(show_vm),
		.role = ACCESS_ADMIN, .local = "it takes over the caller's terminal", .needs = NEEDS_LEDGER, HANDLER(verb_vm_console),
	},
	{
		.noun = "vm", .verb = "set", .writes = true, .verify = "essaim vm show",
		.arguments = {VM_NAME},
		.options = {{"memory", "SIZE", "memory", OPTION_TEXT, NULL, "2G, 512M; from its next start on"},
			    {"cpus", "N", "cpus", OPTION_NUMBER, NULL, "how many processors it has, from its next start on"},
			    {"iso", "FILE", "iso", OPTION_MANY, NULL, "a CD, as in 'vm create'; can be repeated; none ejects all"},
			    {"autostart", "yes|no", "autostart", OPTION_CHOICE, NULL, "start it by itself when its node has booted"},
			    {"order", "N", "order", OPTION_TEXT, NULL, "then the lower ones first: 1 to 999; none: after those"},
			    {"tags", "A,B", "tags", OPTION_TEXT, NULL, "words of your own; empty: none"},
			    {"ha", "restart|no", "ha", OPTION_CHOICE, NULL, "start it elsewhere if its host dies"}, DETACH, DRY_RUN},
		.summary = "change a virtual machine's memory, processors, starts and tags",
		.help = "Only what is given is changed. Memory and processors are changed in its definition, which its libvirt\n"
			"has to take: a machine that runs goes on with what it has until it is shut down and started again.\n"
			"CDs change at once: the files go into its drives in order, and the other drives are emptied.\n\n"
			"Of those that start by themselves the next ones are started when all of a lower order run, or a\n"
			"minute later.\n\n"
			"With --ha restart its host runs it only while a master permits that, and has to have a watchdog: see\n"
			"essaim-hand(8). If the host dies or is cut off, the machine is started elsewhere, 42 seconds later at most.\n"
			"Its disks have to lie on a shared storage.",
		.examples = {{"essaim vm set web --memory 4G --cpus 2", NULL},
			     {"essaim vm set db --autostart yes --order 1", "before all others"},
			     {"essaim vm set web --tags prod,shop", NULL},
			     {"essaim vm set web --ha restart", NULL}},
		.prepare = CLIENT(prepare_vm_files), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"PATCH", "/v1/vms/{name}", NULL}, .result = "Outcome",
		.operation = true, PROCEDURE(procedure_vm_set),
	},
	{
		.noun = "vm", .verb = "rename", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME, {.word = "NEW", .key = "new"}},
		.options = {DETACH, DRY_RUN},
		.summary = "give a virtual machine another name",
		.help = "In the ledger and in libvirt, while it is off. Its disks keep their names.",
		.examples = {{"essaim vm rename web shop", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/rename", NULL}, .result = "Outcome",
		.operation = true,
	},
