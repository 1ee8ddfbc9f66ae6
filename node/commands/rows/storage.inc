/* Storages and volumes: rows of the table in node/commands/commands.c. */
#define CEPH_MONITORS {"monitors", "A,B,C", "monitors", OPTION_TEXT, NULL, "rbd: the addresses or names of Ceph's monitors"}
#define CEPH_KEY_FILE {"key-file", "FILE", "key_file", OPTION_TEXT, NULL, "rbd: the client's key or keyring; - for standard input"}
#define TAKES_CEPH_KEY .prepare = CLIENT(prepare_ceph_key), .cli_only = "key_file", \
	.api_only = {API_TEXT("ceph_key", "rbd: the client's key")}
	{
		.noun = "storage", .verb = "list", .bare = true,
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "show only this node"}},
		.summary = "list the declared storages and the volume groups of all nodes",
		.help = "The first table shows each declared storage and its state on each of its\n"
			"nodes; 'storage show' gives the reasons. The second shows all volume groups,\n"
			"declared or not.\n"
			"\n"
			"Each node monitors its own storage and reports changes. If a node is\n"
			"unreachable or its LVM hangs, its data is marked as old. Notes below the\n"
			"tables list missing devices and duplicate physical volumes.",
		.examples = {{"essaim storage", "the same: list is the default"},
			     {"essaim storage list --node b", "only node b"}},
		.show = CLIENT(show_storages),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/storages", NULL}, .result = "Storages",
		.needs = NEEDS_LEDGER, HANDLER(verb_storage_list),
	},
	{
		.noun = "storage", .verb = "show",
		.arguments = {STORAGE_NAME},
		.summary = "show a storage's definition and its state on each node",
		.help = "The states are: fine; missing; not the same (another volume group has that\n"
			"name, or the group is not on the declared DRBD resource); standby (drbd-lvm:\n"
			"in use on the other node); not mounted (the folder exists, but nothing is\n"
			"mounted on it); hangs; and unseen (the node could not check). The reasons are\n"
			"printed below the table.",
		.examples = {{"essaim storage show fast", NULL}},
		.show = CLIENT(show_storage),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/storages/{name}", NULL}, .result = "Storage",
		.needs = NEEDS_LEDGER, HANDLER(verb_storage_show),
	},
	{
		.noun = "storage", .verb = "add", .writes = true, .verify = "essaim storage list",
		.arguments = {STORAGE_NAME},
		.options = {{"type", "dir|nfs|zfs|rbd|lvm|lvm-thin|drbd|drbd-lvm", "type", OPTION_CHOICE, NULL, "its type; required"},
			    {"path", "PATH", "path", OPTION_TEXT, NULL, "dir, nfs: the folder"},
			    {"source", "SERVER:/EXPORT", "source", OPTION_TEXT, NULL, "nfs: the export that is mounted on the folder"},
			    {"vg", "VG", "vg", OPTION_TEXT, NULL, "lvm, lvm-thin, drbd-lvm: the volume group"},
			    {"pool", "POOL", "pool", OPTION_TEXT, NULL, "lvm-thin: its thin pool; zfs: POOL/DATASET; rbd: Ceph's pool"},
			    CEPH_MONITORS,
			    {"user", "NAME", "user", OPTION_TEXT, NULL, "rbd: the name of the Ceph client"},
			    CEPH_KEY_FILE,
			    {"resource", "RESOURCE", "resource", OPTION_TEXT, NULL, "drbd-lvm: the DRBD resource that holds the volume group"},
			    {"on", "STORAGE", "on", OPTION_TEXT, NULL, "drbd: the lvm, lvm-thin or zfs storage that holds the copies"},
			    {"network", "CIDR", "network", OPTION_TEXT, NULL, "drbd: the replication network; default: the cluster's"},
			    {"port", "PORT", "port", OPTION_TEXT, NULL, "drbd: the first of 256 TCP ports; default: 7900"},
			    {"nodes", "A,B", "nodes", OPTION_TEXT, NULL, "the nodes that have it; default: all, including future members"},
			    {"shared", NULL, "shared", OPTION_FLAG, NULL, "dir, lvm: all its nodes access the same data"},
			    {"adopt", NULL, "adopt", OPTION_FLAG, NULL, "reuse a marker file that belongs to no storage of this cluster"},
			    DETACH, DRY_RUN},
		.summary = "declare a storage, once for all nodes",
		.help = "The command only declares the storage: you must create the folder, mount,\n"
			"volume group or pool yourself. Each node then reports its state, which\n"
			"'storage list' shows. A node that is unreachable learns of the storage when it\n"
			"returns.\n"
			"\n"
			"In a shared folder (nfs is always shared), one node creates the marker file\n"
			".essaim-storage with the storage's ID. A node that does not find that ID has a\n"
			"different folder or an empty mount point. A shared volume group is identified\n"
			"by its UUID, and a drbd-lvm storage by its DRBD resource.\n"
			"\n"
			"A storage of type drbd has exactly two nodes. Each of its volumes is a DRBD\n"
			"resource, which essaim builds from a logical volume on each node.\n"
			"\n"
			"A storage of type rbd is a pool of an existing Ceph cluster. One host checks the\n"
			"key's rights. Its hosts need the packages ceph-common and qemu-block-extra:\n"
			"\n"
			"  essaim storage add pool --type rbd --monitors m1,m2,m3 --pool vms \\\n"
			"      --user essaim --key-file essaim.key",
		.examples = {{"essaim storage add fast --type lvm --vg vg0", "each node's own vg0"},
			     {"essaim storage add vms --type nfs --path /srv/vms --source nas:/vms", NULL},
			     {"essaim storage add mirror --type drbd --nodes a,b --on fast", NULL},
			     {"essaim storage add r0 --type drbd-lvm --resource r0 --vg vg_r0 --nodes a,b", NULL}},
		TAKES_CEPH_KEY,
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/storages", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "storage", .verb = "set", .writes = true, .verify = "essaim storage list",
		.arguments = {STORAGE_NAME},
		.options = {{"nodes", "A,B|all", "nodes", OPTION_TEXT, NULL, "the nodes that have the storage"},
			    {"shared", "yes|no", "shared", OPTION_CHOICE, NULL, "dir, lvm: whether all its nodes access the same data"},
			    {"network", "NETWORK", "network", OPTION_TEXT, NULL, "drbd: replicate over this network, or 'cluster' for the cluster addresses"},
			    CEPH_MONITORS, CEPH_KEY_FILE,
			    DETACH, DRY_RUN},
		.summary = "change a storage's nodes, network or key, or whether it is shared",
		.help = "The data on the storage is not touched. To change its type or location, remove\n"
			"the storage and add it again.\n\n"
			"--network reconnects each volume while its machine runs, without a full resync. If\n"
			"the hosts cannot connect within a minute, they return to the previous addresses.",
		.examples = {{"essaim storage set fast --nodes a,b,c", NULL},
			     {"essaim storage set mirror --network 10.0.2.0/24", NULL},
			     {"essaim storage set iso --shared yes", "creates the marker file in its folder"}},
		TAKES_CEPH_KEY,
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"PATCH", "/v1/storages/{name}", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "storage", .verb = "remove", .writes = true, .verify = "essaim storage list",
		.arguments = {STORAGE_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "remove a storage's definition; its data is not deleted",
		.help = "Refused while the storage has recorded volumes or an operation is using it.\n"
			"The marker file of a shared folder is left in place; 'storage add --adopt'\n"
			"reuses it.",
		.examples = {{"essaim storage remove iso", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/storages/{name}", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "list", .bare = true,
		.options = {{"node", "NAME", "node", OPTION_TEXT, NULL, "show only this node"},
			    {"storage", "NAME", "storage", OPTION_TEXT, NULL, "show only this storage or volume group"}},
		.summary = "list the managed volumes and the logical volumes of all nodes",
		.help = "The first table shows the volumes that essaim manages, with their sizes.\n"
			"PRESENT says whether their node finds them. The second table shows all logical\n"
			"volumes of each node, whoever created them.\n"
			"\n"
			"FULL is the used part of a thin pool, thin volume or snapshot. STATE is off,\n"
			"active, in use (the device is open), sick (LVM reports a fault), or unknown if\n"
			"the kernel has no device-mapper.",
		.examples = {{"essaim volume", "the same: list is the default"},
			     {"essaim volume list --storage vg0", "one volume group, on all nodes"}},
		.show = CLIENT(show_volumes),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/volumes", NULL}, .result = "Volumes",
		.needs = NEEDS_LEDGER, HANDLER(verb_volume_list),
	},
	{
		.noun = "volume", .verb = "show",
		.arguments = {VOLUME_NAME}, .options = {VOLUME_NODE},
		.summary = "show a managed volume's location, size and origin",
		.help = "The size shown is the requested size in bytes. LVM rounds it up to whole\n"
			"extents.",
		.examples = {{"essaim volume show fast/web", NULL}},
		.show = CLIENT(show_volume),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/volumes/{volume}", NULL}, .result = "VolumeDetails",
		.needs = NEEDS_LEDGER, HANDLER(verb_volume_show),
	},
	{
		.noun = "volume", .verb = "create", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME, {.word = "SIZE", .key = "size"}},
		.options = {VOLUME_NODE,
			    {"inactive", NULL, "inactive", OPTION_FLAG, NULL, "LVM: do not activate or wipe it; old data in its extents stays readable"},
			    {"sparse", NULL, "sparse", OPTION_FLAG, NULL, "files: allocate space only when it is written"},
			    DETACH, DRY_RUN},
		.summary = "create a volume on a storage",
		.help = "SIZE is written as 20G, 512M or 1048576B. Units are powers of 1024, and the\n"
			"size must be a multiple of 512 bytes. On a storage that is not shared, the\n"
			"volume is created on --node. The default is this node, if it has the storage.",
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
		.summary = "enlarge a volume, even while it is in use",
		.help = "SIZE is the new size, or +SIZE for the amount to add. This command never\n"
			"shrinks a volume. A running machine gets the new size at once. Partitions and\n"
			"file systems on the volume do not grow: use growpart, resize2fs or xfs_growfs\n"
			"in the guest. The file system of a container does grow.",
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
			    ASSUME_UNUSED, DETACH, DRY_RUN},
		.summary = "shrink an unmounted ext3 or ext4 file system and its volume",
		.help = "Frees space in a volume group: checks the file system, shrinks it, then shrinks\n"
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
		.summary = "rename a volume within its storage",
		.help = "Refused while the volume is in use, because its path changes.",
		.examples = {{"essaim volume rename fast/web web-old", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/rename", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "snapshot", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME, {.word = "NEW", .key = "new"}},
		.options = {{"room", "SIZE", "room", OPTION_TEXT, NULL, "lvm: space for changes, beyond which the snapshot is lost; default: the volume's size"},
			    VOLUME_NODE, DETACH, DRY_RUN},
		.summary = "take a snapshot of a volume, as a new volume",
		.help = "On lvm-thin the snapshot is writable and shares unchanged blocks with its\n"
			"origin. On lvm it needs its own space, and its origin cannot be removed while\n"
			"it exists. A file is cloned instantly if the file system supports reflinks.\n"
			"Otherwise it is copied in full and must not be in use.",
		.examples = {{"essaim volume snapshot fast/web web-monday --room 2G", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/{volume}/snapshot", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "remove", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME},
		.options = {VOLUME_NODE, ASSUME_UNUSED, DETACH, DRY_RUN},
		.summary = "delete a volume and its data",
		.help = "Refused while the volume is mounted, is open, is the backing device of a DRBD\n"
			"resource or has snapshots; the error says which. Only volumes that essaim\n"
			"manages are removed, never another volume of the same name.",
		.examples = {{"essaim volume remove fast/web --node b", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/volumes/{volume}", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "volume", .verb = "forget", .writes = true, .verify = "essaim volume list",
		.arguments = {VOLUME_NAME},
		.options = {{"missing", NULL, "missing", OPTION_FLAG, NULL, "its file or logical volume was deleted outside essaim"},
			    {"node", "NAME", "node", OPTION_TEXT, NULL, "with --missing: its node, if several have such a volume"},
			    DETACH, DRY_RUN},
		.summary = "delete the record of a lost volume",
		.help = "Use it for a volume that 'essaim volume list' shows on 'a node that left': the\n"
			"node was removed, or has joined again with another key. Such a record prevents\n"
			"the removal of its storage. The data on that host is not touched.\n"
			"With --missing the node is still a member. It must find the storage, and no\n"
			"such volume in it.",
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

