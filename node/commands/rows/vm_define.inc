/* Listing, defining and configuring virtual machines: rows of the table in node/commands/commands.c. */
	{
		.noun = "vm", .verb = "list", .bare = true,
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "show only this node"},
			    {"tag", "WORD", "tag", OPTION_TEXT, NULL, "show only machines with this tag (see vm set --tags)"},
			    {"wide", NULL, "wide", OPTION_FLAG, NULL, "ask the hosts for the addresses and resource use of running guests"}},
		.summary = "list the virtual machines of all nodes, managed or not",
		.help = "Each node reports the machines in its libvirt. SEEN is the age of that report.\n"
			"If a node is unreachable or its libvirt does not answer, its last known state\n"
			"is shown.\n"
			"\n"
			"PLACED is the node on which the cluster starts the machine: 'here' for the\n"
			"node in that line, or the name of another node. '-' means that essaim does not\n"
			"manage the machine; see 'vm adopt'.\n"
			"\n"
			"With --wide, CPU is in percent of one processor, and RESIDENT is the memory that\n"
			"the guest occupies on its host. '-' is a value that is not known.",
		.examples = {{"essaim vm", "the same: list is the default"}, {"essaim vm list --node b", NULL}},
		.show = CLIENT(show_vms),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/vms", NULL}, .result = "Machines",
		.needs = NEEDS_LEDGER, HANDLER(verb_vm_list),
	},
	{
		.noun = "vm", .verb = "show",
		.arguments = {{.word = "NAME", .key = "name"}},
		.summary = "show a virtual machine's host, state, devices, addresses and usage",
		.help = "NAME may also be a UUID. If several nodes have a machine of that name, each is\n"
			"shown.",
		.examples = {{"essaim vm show web", NULL}},
		.show = CLIENT(show_vm),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/vms/{name}", NULL}, .result = "MachineDetails",
		.needs = NEEDS_LEDGER, HANDLER(verb_vm_show),
	},
	{
		.noun = "vm", .verb = "define", .writes = true, .verify = "essaim vm list",
		.arguments = {{.word = "FILE", .key = "file"}},
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "the node to place it on; default: the node that has it, or this node"},
			    {"autostart", NULL, "autostart", OPTION_FLAG, NULL, "start the machine when its node boots"},
			    DETACH, DRY_RUN},
		.summary = "add a virtual machine to the cluster from its libvirt XML",
		.help = "FILE is libvirt's XML, as 'virsh dumpxml' prints it; '-' is standard input.\n"
			"The definition, at most 32 KiB, is stored in the ledger and defined in libvirt\n"
			"on one node. From then on essaim starts the machine only on that node.\n"
			"\n"
			"A machine that libvirt already has there is taken over unchanged, even while\n"
			"it runs. If it has libvirt's autostart flag, essaim takes over that task and\n"
			"starts it after a boot, once the node has reached a master.",
		.examples = {{"essaim vm define web.xml --node b", NULL},
			     {"virsh dumpxml --inactive web | essaim vm define -", "a machine that already exists on this host"}},
		.prepare = CLIENT(prepare_vm_define), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/define", NULL}, .result = "Outcome",
		.cli_only = "file",
		.api_only = {API_REQUIRED("definition", TYPE_TEXT, "libvirt's XML, at most 32 KiB")},
		.operation = true, PROCEDURE(procedure_vm_define),
	},
	{
		.noun = "vm", .verb = "adopt", .writes = true, .verify = "essaim vm list",
		.arguments = {{.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL}},
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "the node; required if the name is not unique"},
			    {"autostart", NULL, "autostart", OPTION_FLAG, NULL, "start the machine when its node boots"},
			    DETACH, DRY_RUN},
		.summary = "manage a virtual machine that already exists on a host",
		.help = "The machine may be running, and is placed on its current host. Its definition\n"
			"is stored in the ledger, including its passwords. If it has libvirt's\n"
			"autostart flag, essaim takes over that task and starts it after a boot, once\n"
			"the node has reached a master.\n"
			"\n"
			"For a machine that is already managed, the command records its current name\n"
			"and definition from libvirt.\n"
			"\n"
			"After 'cluster restore', or when a host was removed and has joined again, it\n"
			"takes the machine back with its local volumes. Without NAME it takes back\n"
			"every such machine that libvirt has on --node.\n"
			"\n"
			"Taking machines back runs in the cluster as one operation with child\n"
			"operations. It continues if the command is interrupted or the master fails.\n"
			"'op show' shows its progress, and 'op cancel' stops it. While any member runs\n"
			"essaim 0.1.0, it runs in the local daemon instead and ends if that daemon\n"
			"stops.",
		.examples = {{"essaim vm adopt web", NULL}, {"essaim vm adopt --node b", "after a restore: all machines of b"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/adopt", NULL}, .result = "Outcome",
		PROCEDURE(procedure_vm_adopt),
	},
	{
		.noun = "vm", .verb = "create", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {{"disk", "SIZE@STORAGE", "disk", OPTION_MANY, NULL, "a new disk: 20G@fast; can be repeated"},
			    {"volume", "STORAGE/NAME", "volume", OPTION_MANY, NULL, "an existing volume as a disk; can be repeated"},
			    {"image", "FILE", "image", OPTION_TEXT, NULL, "a qcow2 or raw image to copy into the first disk"},
			    {"firmware", "bios|uefi", "firmware", OPTION_CHOICE, NULL, "bios by default; uefi uses the q35 machine type"},
			    {"tpm", NULL, "tpm", OPTION_FLAG, NULL, "an emulated TPM 2.0"},
			    {"network", "NAME", "network", OPTION_MANY, NULL, "a network card on this network of the cluster, or else of libvirt; can be repeated"},
			    {"bridge", "NAME", "bridge", OPTION_MANY, NULL, "a network card on this bridge of the host; can be repeated"},
			    {"vlan", "N", "vlan", OPTION_NUMBER, NULL, "with one --bridge: the card's VLAN"},
#define VM_OPTION NEW_MACHINE_OPTION
#include "actions/vm/definition/vm_options.inc"
			    CLOUD_INIT_OPTIONS,
			    {"node", "NAME", "node", OPTION_TEXT, NULL, "the node to create it on, or 'auto'; default: this node"},
			    {"autostart", NULL, "autostart", OPTION_FLAG, NULL, "start the machine when its node boots"},
			    RECORD_OPTIONS, DETACH, DRY_RUN},
		.summary = "create a virtual machine and its disks",
		.help = "The disks are new volumes called NAME, NAME-disk2 and so on. If the command\n"
			"fails, it removes them. The machine has a serial console, a screen (see\n"
			"'vm console') and a channel for the guest agent. It stays off until\n"
			"'vm start'. For other hardware, use 'vm define' with libvirt's XML.\n"
			"\n"
			"--os chooses the q35 machine type and suitable devices. Windows gets SATA disks\n"
			"and e1000e cards, for which it has drivers. Other options override these.\n"
			"\n"
			"FILE is STORAGE/FILE, STORAGE/VOLUME or a path on the machine's host. See\n"
			"'volume upload'. Existing volumes come before new disks, unless there is an\n"
			"--image. Cards on bridges come before those on networks.\n"
			"\n"
			"--cloud-init, --ssh-key and --ip add a small disk, NAME-seed, from which\n"
			"cloud-init in the guest takes them and its host name. These files are read here.\n"
			"\n"
			"With several disks, the command runs in the cluster as one operation with\n"
			"child operations. It continues if the command is interrupted or the master\n"
			"fails. 'op show' shows its progress, and 'op cancel' stops it. While any\n"
			"member runs essaim 0.1.0, it runs in the local daemon instead and ends if that\n"
			"daemon stops.",
		.examples = {{"essaim vm create web --memory 2G --cpus 2 --disk 20G@fast --bridge br0", NULL},
			     {"essaim vm create web --disk 20G@fast --image vms/debian --ssh-key id.pub", "from a cloud image"},
			     {"essaim vm create win --os windows --disk 80G@fast --firmware uefi --tpm", NULL}},
		.prepare = CLIENT(prepare_vm_files), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms", NULL}, .result = "Outcome",
		CLOUD_INIT_API, PROCEDURE(procedure_vm_create),
	},
	{
		.noun = "vm", .verb = "undefine", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "remove a virtual machine, but keep its disks",
		.help = "Refused while the machine is running. It is also undefined in libvirt. If its\n"
			"node has left the cluster, only its record is removed.",
		.examples = {{"essaim vm undefine web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/vms/{name}", NULL}, .result = "Outcome",
		.operation = true, PROCEDURE(procedure_vm_undefine),
	},
	{
		.noun = "vm", .verb = "why",
		.arguments = {VM_NAME},
		.summary = "explain why a virtual machine is locked, off or unable to start",
		.help = "Shows the operation that has locked the machine, its last operation with the\n"
			"result, and everything that prevents a start, each with a suggested command.",
		.examples = {{"essaim vm why web", NULL}},
		.show = CLIENT(show_vm_why),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/vms/{name}/why", NULL}, .result = "MachineDiagnosis",
		.needs = NEEDS_LEDGER, PROCEDURE(procedure_vm_why),
	},
	{
		.noun = "vm", .verb = "console",
		.arguments = {VM_NAME},
		.options = {{"serial", NULL, "serial", OPTION_FLAG, NULL, "attach to the serial console; this is the default"},
			    {"vnc", NULL, "vnc", OPTION_FLAG, NULL, "offer the screen to one client, and print vnc://127.0.0.1:PORT"},
			    {"take-over", NULL, "take_over", OPTION_FLAG, NULL, "disconnect the client that has the console now"}},
		.summary = "open a virtual machine's console, from any node",
		.help = "The serial console uses the terminal until you type Ctrl-]. With --vnc, the\n"
			"screen is offered on a local port to the first client that connects within a\n"
			"minute, until that client disconnects.\n"
			"\n"
			"A console serves one client at a time. It is closed when the machine is\n"
			"powered off or moved, and after 15 minutes without traffic.",
		.examples = {{"essaim vm console web", "the serial console; Ctrl-] exits"},
			     {"essaim vm console web --vnc", "for a VNC client on this host"}},
		.perform = CLIENT(vm_console_perform), .show = CLIENT(show_vm),
		.operator_keys = "serial,vnc,take_over",
		.role = ACCESS_OPERATOR, .local = "it takes over the caller's terminal", .websocket = true,
		.needs = NEEDS_LEDGER, HANDLER(verb_vm_console),
	},
	{
		.noun = "vm", .verb = "set", .writes = true, .verify = "essaim vm show",
		.arguments = {VM_NAME},
		.options = {
#define VM_OPTION CHANGED_OPTION
#include "actions/vm/definition/vm_options.inc"
			    {"autostart", "yes|no", "autostart", OPTION_CHOICE, NULL, "start the machine when its node boots"},
			    RECORD_OPTIONS,
			    {"failover", "fast|normal", "failover", OPTION_CHOICE, NULL, "fast: rely on DRBD instead of permits; includes --ha restart"},
			    {"template", "yes|no", "template", OPTION_CHOICE, NULL, "a template can be cloned, but not started"},
			    DETACH, DRY_RUN},
		.summary = "change a virtual machine's hardware, startup and tags",
		.help = "Only the given settings change. The hardware is changed in the definition,\n"
			"which libvirt must accept. A running machine keeps its current values until it\n"
			"is shut down and started again. CDs change at once: the files go into the\n"
			"drives in order, and the other drives are emptied. FILE is as in 'vm create'.\n"
			"\n"
			"Machines with --autostart start in ascending --order. Each group starts when\n"
			"all machines of a lower order are running, or after a minute.\n"
			"\n"
			"With --ha restart, the host runs the machine only while it has a permit from\n"
			"the master, and must have a watchdog: see essaim-hand(8). If the host fails or\n"
			"is cut off, the machine is started elsewhere, by default within 42 seconds.\n"
			"Its disks must be on shared storage or on DRBD.\n"
			"\n"
			"With --failover fast, a guest whose disks are all on one drbd pair moves after\n"
			"about 5 seconds, and keeps running without a master. If its host is only cut\n"
			"off, the old instance cannot write, but can use the network for about 5 seconds.",
		.examples = {{"essaim vm set web --memory 4G --cpus 2", NULL},
			     {"essaim vm set db --autostart yes --order 1", "start it before all others"},
			     {"essaim vm set win --disk-bus sata --card-model e1000e --localtime yes", NULL},
			     {"essaim vm set web --ha restart", NULL}},
		.prepare = CLIENT(prepare_vm_files), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"PATCH", "/v1/vms/{name}", NULL}, .result = "Outcome",
		.operation = true, PROCEDURE(procedure_vm_set),
	},
	{
		.noun = "vm", .verb = "rename", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME, {.word = "NEW", .key = "new"}},
		.options = {DETACH, DRY_RUN},
		.summary = "rename a virtual machine",
		.help = "The machine must be off. It is renamed in the ledger and in libvirt. Its disks\n"
			"keep their names.",
		.examples = {{"essaim vm rename web shop", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/rename", NULL}, .result = "Outcome",
		.operation = true,
	},
