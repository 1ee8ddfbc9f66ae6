/* Containers: rows of the table in node/commands/commands.c. The verbs of `vm` serve them too. */
	{
		.noun = "ct", .verb = "create", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {{"template", "FILE", "template", OPTION_REQUIRED, NULL, "a tar archive of the root file system"},
			    {"disk", "SIZE@STORAGE", "disk", OPTION_REQUIRED, NULL, "the new root volume: 8G@fast"},
			    {"sparse", NULL, "sparse", OPTION_FLAG, NULL, "in a folder storage: reserve no space, and return what the guest frees"},
#define VM_OPTION NEW_CONTAINER_OPTION
#include "actions/vm/definition/vm_options.inc"
			    {"bridge", "NAME", "bridge", OPTION_MANY, NULL, "a network card on this bridge of the host; at most 4"},
			    {"vlan", "N", "vlan", OPTION_NUMBER, NULL, "with one --bridge: the card's VLAN"},
			    {"network", "NAME", "network", OPTION_MANY, NULL, "a network card on this network of the cluster; can be repeated"},
			    {"ssh-key", "FILE", "ssh_key", OPTION_MANY, NULL, "public keys for the guest's root; can be repeated"},
			    {"ip", "CIDR", "ip", OPTION_TEXT, NULL, "a static address for eth0: 192.0.2.10/24; default: DHCP"},
			    {"gateway", "ADDRESS", "gateway", OPTION_TEXT, NULL, "with --ip: the default gateway"},
			    {"dns", "A,B", "dns", OPTION_TEXT, NULL, "with --ip: the name servers"},
			    {"node", "NAME", "node", OPTION_TEXT, NULL, "the node to create it on, or 'auto'; default: this node"},
			    {"autostart", NULL, "autostart", OPTION_FLAG, NULL, "start the container when its node boots"},
			    RECORD_OPTIONS, DETACH, DRY_RUN},
		.summary = "create a system container from a template",
		.help = "The template is unpacked into a new volume called NAME. The guest gets its own\n"
			"host name, machine ID and ssh host keys. If the command fails, it removes the\n"
			"volume. The container is unprivileged, and stays off until 'vm start'. Its\n"
			"host needs the package essaim-lxc.\n"
			"\n"
			"The template is STORAGE/FILE, STORAGE/VOLUME or a path on the container's host.\n"
			"See 'volume upload'. It may be compressed with gzip, bzip2, xz or zstd.\n"
			"\n"
			"The verbs of 'vm' also take containers, and can be typed after 'ct' as well.",
		.examples = {{"essaim ct create mail --template vms/debian.tar.zst --disk 8G@fast", NULL},
			     {"essaim ct start mail", "the same as 'essaim vm start mail'"}},
		.prepare = CLIENT(prepare_vm_files), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/containers", NULL}, .result = "Outcome",
		.cli_only = "ssh_key", .api_only = {API_TEXT("ssh_keys", "public keys, one on each line")},
		PROCEDURE(procedure_ct_create),
	},
	{
		.noun = "ct", .verb = "exec", .verify = "essaim vm list",
		.arguments = {VM_NAME, {.word = "COMMAND", .key = "command", .count = ARGUMENT_MANY}},
		.summary = "run a command in a container, from any node",
		.help = "The command runs as the container's root, without a shell. All words from\n"
			"COMMAND on are its own. Its input, output and exit code are those of essaim. If\n"
			"standard input and output are a terminal, the command gets one too.\n"
			"\n"
			"If the connection breaks, the command gets SIGHUP, and essaim exits with 4.",
		.examples = {{"essaim ct exec mail -- systemctl status", NULL}, {"essaim ct exec mail bash", "a shell"}},
		.perform = CLIENT(ct_exec_perform), .show = CLIENT(show_vm),
		.websocket = true, .role = ACCESS_ADMIN, .local = "it takes over the caller's input and output", .needs = NEEDS_LEDGER, HANDLER(verb_ct_exec),
	},
