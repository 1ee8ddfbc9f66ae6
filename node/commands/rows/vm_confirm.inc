/* Rows of the table in node/commands/commands.c. */
	{
		.noun = "vm", .verb = "confirm", .writes = true, .verify = "essaim volume kept",
		.arguments = {VM_NAME},
		.options = {DETACH, DRY_RUN},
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
		.noun = "vm", .verb = "revert", .writes = true, .verify = "essaim vm list",
		.arguments = {VM_NAME},
		.options = {{"confirm", "NAME", "confirm", OPTION_TEXT, NULL, "for scripts: the machine's name again"},
			    DETACH, DRY_RUN},
		.summary = "return a migrated machine to its old disks",
		.help = "Places the machine on the host that has kept its disks from the last migration.\n"
			"They lack everything that was written since; the command states their age. The\n"
			"guest must be off, or its host declared dead. The newer disks are not deleted,\n"
			"and the machine stays off.",
		.examples = {{"essaim vm revert web", "asks you to type web"}},
		.perform = CLIENT(revert_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/vms/{name}/revert", NULL}, .result = "Outcome",
		.operation = true,
	},
