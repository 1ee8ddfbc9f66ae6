/* A row of the table in node/cli/commands.c. */
	{
		.noun = "vm", .verb = "confirm", .writes = true, .verify = "essaim volume kept",
		.arguments = {VM_NAME},
		.options = {DETACH, DRY_RUN},
		.summary = "delete the old disks of a migrated machine",
		.help = "Run it once the machine works on its new host. Otherwise the old disks are\n"
			"deleted after the cluster setting keep-sources. 'volume kept' lists them. A disk\n"
			"that is in use is not deleted.",
		.examples = {{"essaim vm confirm web", NULL}},
		.perform = operation_perform, .show = show_done,
	},
