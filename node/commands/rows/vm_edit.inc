/* Devices, clones and deletion: rows of the table in node/commands/commands.c. */
	{
		.noun = "vm", .verb = "attach", .writes = true, .verify = "essaim vm show",
		.arguments = {VM_NAME},
		.options = {{"disk", "SIZE@STORAGE", "disk", OPTION_TEXT, NULL, "a new disk: 20G@fast"},
			    {"volume", "STORAGE/NAME", "volume", OPTION_TEXT, NULL, "an existing volume"},
			    {"bus", "virtio|scsi|sata|ide", "bus", OPTION_CHOICE, NULL, "the disk's bus; default: that of the first disk"},
			    {"bridge", "NAME", "bridge", OPTION_TEXT, NULL, "a network card on this bridge of the host"},
			    {"vlan", "N", "vlan", OPTION_NUMBER, NULL, "with --bridge: the card's VLAN"},
			    {"network", "NAME", "network", OPTION_TEXT, NULL, "a network card on this network of the cluster, or else of libvirt"},
			    {"model", "virtio|e1000|e1000e|rtl8139|vmxnet3", "model", OPTION_CHOICE, NULL, "default: as its first card"},
			    {"mount", "HOST:GUEST[:ro]", "mount", OPTION_TEXT, NULL, "for a container: a folder of its host"},
			    {"device", "PATH", "device", OPTION_TEXT, NULL, "for a container: a device node of its host, or a folder of them"},
			    {"pci", "ADDRESS", "pci", OPTION_TEXT, NULL, "for a machine: a PCI device of its host, such as 01:00.0"},
			    {"usb", "VENDOR:PRODUCT", "usb", OPTION_TEXT, NULL, "for a machine: a USB device of its host"},
			    DETACH, DRY_RUN},
		.summary = "add a disk, a network card, or a folder or device of the host",
		.help = "Give one device. A running guest gets a disk, a card or a USB device at once. If\n"
			"that fails, the definition is restored and a new disk is removed. Other devices\n"
			"and folders apply at the next start.\n"
			"\n"
			"'node devices' lists what a host has. A device binds the guest to its host, and\n"
			"so does a folder outside a shared storage. In a folder, the guest's root is the\n"
			"host's user 100000. Backups leave folders out.\n"
			"\n"
			"A new disk is the volume NAME-disk2, or the next number that is free. A machine\n"
			"can have 24 drives, counting CD drives. A container takes no disks.",
		.examples = {{"essaim vm attach web --disk 20G@fast", NULL}, {"essaim vm attach web --volume fast/data", NULL},
			     {"essaim vm attach web --bridge br0 --vlan 20", NULL},
			     {"essaim vm attach media --mount /tank/photos:/photos:ro", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/attach", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "detach", .writes = true, .verify = "essaim vm show",
		.arguments = {VM_NAME, {.word = "DEVICE", .key = "device"}},
		.options = {DETACH, DRY_RUN},
		.summary = "remove a disk, a network card, or a folder or device of the host",
		.help = "DEVICE is a disk's target such as vdb, its volume, or a card's MAC address, as\n"
			"'vm show' lists them. No data is deleted. Unmount a disk in the guest first.\n"
			"Name a folder by its path, and a device of the host as you attached it.\n"
			"\n"
			"A running guest is asked to release the device. If it does not within five\n"
			"seconds, the detach is pending: 'vm show' says so, and the volume stays in use\n"
			"until the guest releases it or is shut down. Repeat the command to ask again.",
		.examples = {{"essaim vm detach web vdb", NULL}, {"essaim vm detach web 52:54:00:12:34:56", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/detach", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "clone", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME, {.word = "NEW", .key = "new"}},
		.options = {{"storage", "STORAGE", "storage", OPTION_TEXT, NULL, "the storage of the new disks; default: that of each source"},
			    {"snapshot", "NAME", "snapshot", OPTION_TEXT, NULL, "clone this snapshot; the machine may be running"},
			    CLOUD_INIT_OPTIONS, HOST_DEVICES_OPTION,
			    {"limit-rate", "RATE", "limit_rate", OPTION_TEXT, NULL, "bytes per second, such as 50M"},
			    DETACH, DRY_RUN},
		.summary = "make an independent copy of a virtual machine",
		.help = "The machine must be off. The clone is on the same host, with disks called NEW,\n"
			"NEW-disk2 and so on. It has a new UUID, new MAC addresses and an empty TPM, and\n"
			"a copy of the UEFI variables. Both machines keep the CDs and the read-only and\n"
			"shareable disks. Tags, autostart, HA and placement rules are not copied.\n"
			"\n"
			"Within a thin pool, ZFS, Ceph, a folder with reflinks, or DRBD over a thin pool\n"
			"or ZFS, a clone shares blocks and is instant. Its source can still be changed\n"
			"or deleted.\n"
			"\n"
			"The cloud-init options are those of 'vm create'. If the source has a cloud-init\n"
			"disk, the clone always gets a new one, which has only what you give now.\n"
			"\n"
			"A container's clone gets its own host name, machine ID and ssh host keys. It\n"
			"takes --ssh-key and --ip; without --ip its network configuration stays.",
		.examples = {{"essaim vm clone debian web", NULL},
			     {"essaim vm clone debian db --ssh-key id.pub --ip 192.0.2.10/24", NULL}},
		.prepare = CLIENT(prepare_vm_files), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/clone", NULL}, .result = "Outcome",
		CLOUD_INIT_API, PROCEDURE(procedure_vm_clone),
	},
	{
		.noun = "vm", .verb = "delete", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {{"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "for scripts: the machine's name again"},
			    DETACH, DRY_RUN},
		.summary = "delete a virtual machine with its disks",
		.help = "The machine must be off. The command lists what goes and what stays, and asks\n"
			"for the name. It takes the disks, UEFI variables and TPM state that no other\n"
			"machine uses, and never a CD image or a backing file.\n"
			"\n"
			"They are renamed, and deleted after the cluster setting keep-sources or by\n"
			"'volume confirm ID'. Until then 'vm history NAME' shows that ID, and\n"
			"'vm revert NAME --to ID' brings the machine back.",
		.examples = {{"essaim vm delete web", "asks you to type web"}, {"essaim vm delete web --dry-run", "only list what would go"}},
		.perform = CLIENT(revert_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/delete", NULL}, .result = "Outcome",
		.operation = true,
	},
