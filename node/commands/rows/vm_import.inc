/* Machines from Proxmox and VMware: a row of the table in node/commands/commands.c. */
	{
		.noun = "vm", .verb = "import", .writes = true, .verify = "essaim vm list",
		.arguments = {{.word = "FILE", .key = "file"}, {.word = "FILE", .key = "more", .count = ARGUMENT_ANY}},
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "the node that has the files and gets the guest; default: this node"},
			    {"storage", "FROM=TO", "storage", OPTION_MANY, NULL, "where the disks of an old storage, or one disk, go; can be repeated"},
			    {"bridge", "FROM=TO", "bridge", OPTION_MANY, NULL, "the bridge for an old network, or for one card; can be repeated"},
			    {"vlan", "N", "vlan", OPTION_NUMBER, NULL, "with one --bridge: the VLAN on the new bridge"},
			    {"network", "FROM=TO", "network", OPTION_MANY, NULL, "like --bridge, but TO is a network of the cluster"},
			    {"name", "NAME", "name", OPTION_TEXT, NULL, "the guest's new name"},
			    {"copy", NULL, "copy", OPTION_FLAG, NULL, "give it a new UUID and new MAC addresses, to run beside the original"},
			    {"storage-cfg", "FILE", "storage_cfg", OPTION_TEXT, NULL, "Proxmox's storage.cfg, if it is not in its usual place"},
			    {"in-place", NULL, "in_place", OPTION_FLAG, NULL, "use the disks where they are, and do not copy them"},
			    {"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "with --in-place: Proxmox can no longer start this machine"},
			    {"root", "PATH", "root", OPTION_TEXT, NULL, "a container's root folder or volume, if it is not in its usual place"},
			    {"disk", "SIZE", "disk", OPTION_TEXT, NULL, "the size of a container's new volume; default: its old limits together"},
			    {"ip", "CIDR", "ip", OPTION_TEXT, NULL, "a new static address for a container's eth0: 192.0.2.10/24"},
			    {"gateway", "ADDRESS", "gateway", OPTION_TEXT, NULL, "with --ip: the default gateway"},
			    {"dns", "A,B", "dns", OPTION_TEXT, NULL, "with --ip: the name servers"},
			    {"old-passwd", "FILE", "old_passwd", OPTION_TEXT, NULL, "the old host's /etc/passwd, for the ACLs in a container's backup"},
			    {"old-group", "FILE", "old_group", OPTION_TEXT, NULL, "the old host's /etc/group, for the same"},
			    {"inspect", NULL, "inspect", OPTION_FLAG, NULL, "only show what the file describes, and the verdict"},
			    HOST_DEVICES_OPTION, YES, DETACH, DRY_RUN},
		.summary = "import a machine or container from Proxmox or VMware",
		.help = "FILE is the configuration of a Proxmox guest, a vzdump archive, a VMX, OVF or\n"
			"OVA file, or a disk image. '-' is an archive on standard input. A folder stands\n"
			"for the guests in it. Each guest is one operation, and arrives off, without HA\n"
			"or autostart. The sources are never changed, and a failure leaves nothing.\n"
			"\n"
			"The command prints what it understood, what it changed, each key that it did\n"
			"not use, and a verdict: complete, degraded or cannot work. --inspect needs\n"
			"neither a daemon nor the disks. On a terminal, the import asks before it leaves\n"
			"data out. A container's files are read back, and each difference is reported.\n"
			"\n"
			"FROM is an old storage or bridge, or a device such as scsi1 or net0. A card\n"
			"with a VLAN tag is on BRIDGE.TAG. TO alone applies to all others, and the TO\n"
			"'none' leaves a device out. By default the names and tags stay.",
		.examples = {{"essaim vm import /etc/pve/qemu-server/104.conf --inspect", NULL},
			     {"essaim vm import /etc/pve/qemu-server --storage local-lvm=fast", "all guests of this host"},
			     {"ssh old vzdump 104 --stdout | essaim vm import - --bridge vmbr0=br0", NULL},
			     {"essaim vm import /srv/crm.ova --storage fast --bridge br0", NULL}},
		.perform = CLIENT(import_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/import", NULL}, .result = "Outcome",
		.cli_only = "more",
		PROCEDURE(procedure_vm_import),
	},
