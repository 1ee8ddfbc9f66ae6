/* Storages and volumes: rows of the table in node/commands/commands.c. */
	{
		.noun = "storage", .verb = "list", .bare = true,
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "only of this node"}},
		.summary = "what is declared and what is there, on every node",
		.help = "First what is declared, with its state on each of its nodes ('storage show' says\n"
			"why), then the volume groups that are there, declared or not.\n"
			"\n"
			"Each node looks by itself and says what changed; what hangs or cannot be seen\n"
			"is said to be old, with the time since when. Below the table: devices that are\n"
			"missing, and PVs that are there twice.",
		.examples = {{"essaim storage", "the same: list is the default"},
			     {"essaim storage list --node b", "of one node"}},
		.show = CLIENT(show_storages),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/storages", NULL}, .result = "Storages",
		.needs = NEEDS_LEDGER, HANDLER(verb_storage_list),
	},
	{
		.noun = "storage", .verb = "show",
		.arguments = {STORAGE_NAME},
		.summary = "one storage: what is declared, and what each node has of it",
		.help = "The states: fine; missing; not the same (another group of that name, or not on the\n"
			"declared DRBD resource); standby (drbd-lvm: used at its other side); unseen (the\n"
			"node could not look, not mounted: the folder is there and nothing is on it). Below the\n"
			"table: why.",
		.examples = {{"essaim storage show fast", NULL}},
		.show = CLIENT(show_storage),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/storages/{name}", NULL}, .result = "Storage",
		.needs = NEEDS_LEDGER, HANDLER(verb_storage_show),
	},
	{
		.noun = "storage", .verb = "add", .writes = true, .verify = "essaim storage list",
		.arguments = {STORAGE_NAME},
		.options = {{"type", "dir|nfs|zfs|lvm|lvm-thin|drbd|drbd-lvm", "type", OPTION_CHOICE, NULL, "what it is; must be given"},
			    {"path", "PATH", "path", OPTION_TEXT, NULL, "dir, nfs: the folder"},
			    {"source", "SERVER:/EXPORT", "source", OPTION_TEXT, NULL, "nfs: what is mounted there"},
			    {"vg", "VG", "vg", OPTION_TEXT, NULL, "lvm, lvm-thin, drbd-lvm: the volume group"},
			    {"pool", "POOL", "pool", OPTION_TEXT, NULL, "lvm-thin: its thin pool; zfs: POOL/DATASET"},
			    {"resource", "RESOURCE", "resource", OPTION_TEXT, NULL, "drbd-lvm: DRBD's resource below the group"},
			    {"on", "STORAGE", "on", OPTION_TEXT, NULL, "drbd: the lvm or lvm-thin storage that holds the copies"},
			    {"network", "CIDR", "network", OPTION_TEXT, NULL, "drbd: the replication network; else the cluster's"},
			    {"port", "PORT", "port", OPTION_TEXT, NULL, "drbd: the first of 256 TCP ports; else 7900"},
			    {"nodes", "A,B", "nodes", OPTION_TEXT, NULL, "where it is; else on all nodes, those to come too"},
			    {"shared", NULL, "shared", OPTION_FLAG, NULL, "dir, lvm: its nodes reach one and the same"},
			    {"adopt", NULL, "adopt", OPTION_FLAG, NULL, "take over a marker that no storage here has"},
			    DETACH, DRY_RUN},
		.summary = "declare a storage, once for all nodes",
		.help = "It is declared, not made: folder, mount, group or pool are the administrator's.\n"
			"Each node then says what it has of it. 'storage list' shows both side by side.\n"
			"\n"
			"A shared folder (nfs always is) gets a file .essaim-storage with its id, by one\n"
			"of its nodes; a node that does not see that id there has another folder or an\n"
			"empty mount point. A shared group is proven by its UUID, drbd-lvm by the\n"
			"resource below it. A node that is away learns of it when it is back.\n"
			"\n"
			"A storage of type drbd has exactly two nodes. Each of its volumes is a DRBD\n"
			"resource, which essaim builds from a logical volume on each node.",
		.examples = {{"essaim storage add fast --type lvm --vg vg0", "each node's own vg0"},
			     {"essaim storage add vms --type nfs --path /srv/vms --source nas:/vms", NULL},
			     {"essaim storage add mirror --type drbd --nodes a,b --on fast", NULL},
			     {"essaim storage add r0 --type drbd-lvm --resource r0 --vg vg_r0 --nodes a,b", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/storages", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "storage", .verb = "set", .writes = true, .verify = "essaim storage list",
		.arguments = {STORAGE_NAME},
		.options = {{"nodes", "A,B|all", "nodes", OPTION_TEXT, NULL, "where it is from now on"},
			    {"shared", "yes|no", "shared", OPTION_CHOICE, NULL, "dir, lvm: do its nodes reach one and the same"},
			    DETACH, DRY_RUN},
		.summary = "change on which nodes a storage is, or whether it is shared",
		.help = "Nothing that lies there is touched. Its type and place stay: remove it and add it\n"
			"anew for another.",
		.examples = {{"essaim storage set fast --nodes a,b,c", NULL},
			     {"essaim storage set iso --shared yes", "its folder is marked"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"PATCH", "/v1/storages/{name}", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "storage", .verb = "remove", .writes = true, .verify = "essaim storage list",
		.arguments = {STORAGE_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "forget a storage; what lies there stays",
		.help = "Refused while volumes are recorded on it, or an operation is at work there. The\n"
			"marker of a shared folder stays: 'storage add --adopt' takes it over again.",
		.examples = {{"essaim storage remove iso", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/storages/{name}", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "list", .bare = true,
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "only of this node"},
			    {"storage", "NAME", "storage", OPTION_TEXT, NULL, "only of this storage, or volume group"}},
		.summary = "volumes that were made here, and all logical volumes of all nodes",
		.help = "First the volumes that 'volume create' made, with their exact sizes; THERE is whether\n"
			"their node sees them (files are not looked at yet). Then what LVM has on each\n"
			"node, whoever made it.\n"
			"\n"
			"FULL is how much of a thin pool, thin volume or snapshot is taken. STATE is off,\n"
			"active, in use (somebody has it open), sick, or unknown where the kernel has no\n"
			"device-mapper to ask.",
		.examples = {{"essaim volume", "the same: list is the default"},
			     {"essaim volume list --storage vg0", "of one volume group, wherever it is"}},
		.show = CLIENT(show_volumes),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/volumes", NULL}, .result = "Volumes",
		.needs = NEEDS_LEDGER, HANDLER(verb_volume_list),
	},
	{
		.noun = "volume", .verb = "show",
		.arguments = {VOLUME_NAME}, .options = {VOLUME_NODE},
		.summary = "one volume that was made here: where it is, how large, whose snapshot",
		.help = "Its size is what was asked for, to the byte; LVM rounds up to whole extents.",
		.examples = {{"essaim volume show fast/web", NULL}},
		.show = CLIENT(show_volume),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/volumes/{volume}", NULL}, .result = "VolumeDetails",
		.needs = NEEDS_LEDGER, HANDLER(verb_volume_show),
	},
	{
		.noun = "volume", .verb = "create", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME, {.word = "SIZE", .key = "size"}},
		.options = {VOLUME_NODE,
			    {"inactive", NULL, "inactive", OPTION_FLAG, NULL, "LVM: do not activate it; what lay there before stays readable"},
			    {"sparse", NULL, "sparse", OPTION_FLAG, NULL, "files: room is taken only when it is written to"},
			    DETACH, DRY_RUN},
		.summary = "make a volume in a folder, on LVM or on DRBD",
		.help = "SIZE is 20G, 512M, or bytes as 1048576B, of 1024, a multiple of 512 bytes. Where each\n"
			"node has a storage of its own it is made on --node, else where the command is\n"
			"given, if the storage is there.",
		.examples = {{"essaim volume create fast/web 20G --node b", NULL},
			     {"essaim volume create vms/test 100G --sparse", "a file that grows as it is written to"}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "extend", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME, {.word = "SIZE", .key = "size"}},
		.options = {VOLUME_NODE, DETACH, DRY_RUN},
		.summary = "make a volume larger, also while it is used",
		.help = "SIZE is the new size, or +SIZE for that much more. Nothing is ever shrunk. A running\n"
			"machine gets the new size at once. Partitions and file systems on the volume do not\n"
			"grow: use growpart, resize2fs or xfs_growfs in the guest.",
		.examples = {{"essaim volume extend fast/web 40G", NULL}, {"essaim volume extend fast/web +5G", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/extend", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "shrink", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME, {.word = "SIZE", .key = "size"}},
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "the node that has it; default: the storage's only node, or this one"},
			    {"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "for scripts: the volume's name again"},
			    DETACH, DRY_RUN},
		.summary = "shrink an unmounted ext3 or ext4 file system and its volume",
		.help = "Frees room in a volume group: checks the file system, shrinks it, then shrinks\n"
			"the logical volume. SIZE is the new size, rounded up to whole extents. A volume\n"
			"that essaim did not create is named as GROUP/NAME or /dev/GROUP/NAME.\n"
			"\n"
			"It refuses any other contents, a volume that is in use, thin, shared or has\n"
			"snapshots, a machine's disk, and a disk beneath DRBD. A power cut while the\n"
			"file system shrinks can damage it, so make a backup first.",
		.examples = {{"essaim volume shrink pve/data 10G", "asks you to type pve/data"}},
		.perform = CLIENT(shrink_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/shrink", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "rename", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME, {.word = "NEW", .key = "new"}},
		.options = {VOLUME_NODE, DETACH, DRY_RUN},
		.summary = "give a volume another name on its storage",
		.help = "Refused while it is used: whoever uses it would look for its old path.",
		.examples = {{"essaim volume rename fast/web web-old", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/rename", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "snapshot", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME, {.word = "NEW", .key = "new"}},
		.options = {{"room", "SIZE", "room", OPTION_TEXT, NULL, "lvm: how much may change before the snapshot is lost; else all"},
			    VOLUME_NODE, DETACH, DRY_RUN},
		.summary = "keep a volume as it is now, as a volume of its own",
		.help = "On lvm-thin it shares what is unchanged and can be written to. On lvm it takes room\n"
			"of its own, and keeps its origin from being removed. A file is copied: at once\n"
			"where the file system shares blocks, else whole, and then it must not be in use.",
		.examples = {{"essaim volume snapshot fast/web web-monday --room 2G", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/snapshot", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "remove", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME},
		.options = {VOLUME_NODE, DETACH, DRY_RUN},
		.summary = "remove a volume and all that is on it",
		.help = "Refused while it is in use, with the word by what: mounted, below DRBD, open, the\n"
			"origin of snapshots. Only what 'volume create' made is removed, whatever has\n"
			"the same name.",
		.examples = {{"essaim volume remove fast/web --node b", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/volumes/{volume}", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "forget", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "forget a volume whose node is gone for good",
		.help = "For one that 'essaim volume list' shows on 'a node that left': it was removed, or\n"
			"joined anew with another key. Only the record goes, which keeps its storage from\n"
			"being removed; what lies on that machine stays.",
		.examples = {{"essaim volume forget fast/web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/forget", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "adopt", .writes = true, .verify = "essaim volume list",
		.arguments = {{.word = "STORAGE/NAME", .key = "volume"}},
		.options = {{"node", "NAME", "node", OPTION_REQUIRED, NULL, "the node that has the volume now"},
			    {"from", "ID", "from", OPTION_TEXT, NULL, "its former node, if several had a volume of that name"},
			    DETACH, DRY_RUN},
		.summary = "take back a local volume whose node has left the cluster",
		.help = "Use it after 'cluster restore', or when a host was removed and has joined again. The node\n"
			"checks that it has the volume; only the record changes. 'vm adopt' does this for a machine's volumes.",
		.examples = {{"essaim volume adopt local/db --node b", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/adopt", NULL}, .result = "Outcome",
		.operation = true,
	},

