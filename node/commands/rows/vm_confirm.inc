/* Rows of the table in node/commands/commands.c. */
	{
		.noun = "vm", .verb = "confirm", .writes = true, .verify = "essaim volume kept",
		.arguments = {VM_NAME},
		.options = {ASSUME_UNUSED, DETACH, DRY_RUN},
		.summary = "delete the old disks of a migrated machine",
		.help = "Run it once the machine works on its new host. Otherwise the old disks are\n"
			"deleted after the cluster setting keep-sources. 'volume kept' lists them. A disk\n"
			"that is in use is not deleted, and none is unless the machine's host sees the\n"
			"new ones.",
		.examples = {{"essaim vm confirm web", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/confirm", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "snapshot", .writes = true, .verify = "essaim vm history",
		.arguments = {VM_NAME, {.word = "SNAPSHOT", .key = "snapshot", .count = ARGUMENT_OPTIONAL}},
		.options = {{"keep", "N", "keep", OPTION_NUMBER, NULL, "for a job: remove all but its newest N snapshots"},
			    DETACH, DRY_RUN},
		.summary = "take a snapshot of a machine or container",
		.help = "A snapshot has all disks of one instant, the definition, and the UEFI variables\n"
			"and TPM state, but not the memory. It stays until you remove it. It is on the\n"
			"same storage as the guest, so it is no backup.\n"
			"\n"
			"It is instant on thin LVM, ZFS and Ceph, in folders with reflinks, and on DRBD\n"
			"over thin LVM or ZFS. A running guest is paused for a moment, and for at most\n"
			"10 seconds. On other storages the guest must be off, and is copied. A guest can\n"
			"have 32 snapshots.",
		.examples = {{"essaim vm snapshot web before-upgrade", NULL},
			     {"essaim job add nightly --every 1d -- vm snapshot web --keep 7", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/snapshot", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "remove-snapshot", .writes = true, .verify = "essaim vm history",
		.arguments = {VM_NAME, {.word = "SNAPSHOT", .key = "snapshot"}},
		.options = {{"forget", NULL, "forget", OPTION_FLAG, NULL, "drop only the record, if the storage is lost"},
			    ASSUME_UNUSED, DETACH, DRY_RUN},
		.summary = "delete a snapshot",
		.help = "SNAPSHOT is a name or ID that 'vm history' lists. The guest, its other snapshots\n"
			"and its clones are not affected. A host that is away deletes its copies when it\n"
			"is back.",
		.examples = {{"essaim vm remove-snapshot web before-upgrade", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/remove-snapshot", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "vm", .verb = "history",
		.arguments = {VM_NAME},
		.summary = "list the snapshots and other kept states of a machine",
		.help = "A migration, restore, revert or deletion keeps the definition, disks, UEFI\n"
			"variables and TPM state that it replaces. 'vm revert --to ID' returns to a\n"
			"state, and 'volume confirm ID' deletes it. NAME can be that of a deleted\n"
			"machine, or a UUID.",
		.examples = {{"essaim vm history web", NULL}},
		.show = CLIENT(show_history),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/vms/{name}/states", NULL}, .result = "KeptStates",
		.needs = NEEDS_LEDGER, HANDLER(verb_vm_history),
	},
	{
		.noun = "vm", .verb = "revert", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {{"to", "ID", "to", OPTION_TEXT, NULL, "a state that 'vm history' lists, or the name of a snapshot"},
			    {"repair", NULL, "repair", OPTION_FLAG, NULL, "undo or complete an interrupted revert, restore or deletion"},
			    {"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "for scripts: the machine's name again"},
			    DETACH, DRY_RUN},
		.summary = "return a machine to a snapshot or another kept state",
		.help = "With --to, the machine gets the definition, disks, UEFI variables and TPM state\n"
			"of that state, even if it was deleted. Without it, only the disks of its last\n"
			"migration or restore return. They lack everything that was written since; the\n"
			"command states their age. The guest must be off, or its host declared dead. The\n"
			"present state is kept and never expires, and the machine stays off.",
		.examples = {{"essaim vm revert web", "asks you to type web"}, {"essaim vm revert web --to 57", NULL},
			     {"essaim vm revert web --to before-upgrade", "the snapshot stays"}},
		.perform = CLIENT(revert_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/revert", NULL}, .result = "Outcome",
		.operation = true,
	},
