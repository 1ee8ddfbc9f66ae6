/* Volumes from files and URLs: rows of the table in node/commands/commands.c. */
#define IMAGE_OPTIONS \
	{"node", "NAME", "node", OPTION_TEXT, NULL, "the node to create it on, as for 'volume create'"}, \
	{"limit-rate", "RATE", "limit_rate", OPTION_TEXT, NULL, "bytes per second, such as 50M"}, \
	{"retry-for", "DURATION", "retry_for", OPTION_TEXT, NULL, "how long an interrupted transfer waits; default 10m"}
	{
		.noun = "volume", .verb = "upload", .writes = true, .verify = "essaim volume list",
		.arguments = {{.word = "FILE", .key = "file"}, VOLUME_NAME},
		.options = {{"sha256", "SUM", "sha256", OPTION_TEXT, NULL, "fail unless the volume has this checksum"}, IMAGE_OPTIONS, DRY_RUN},
		.summary = "create a volume from a file on this node",
		.help = "The volume gets the file's bytes as they are. Use it with 'vm create --iso' or\n"
			"--image, or as a disk if it is a raw image. The space is checked first, and the\n"
			"volume appears only when it has been written and read back.\n"
			"\n"
			"If the command is interrupted, repeat it within --retry-for, and it resumes.\n"
			"After that time, or after 'op cancel', the partial volume is removed.",
		.examples = {{"essaim volume upload debian.iso vms/debian.iso", NULL},
			     {"essaim volume upload disk.raw fast/old --node n2", NULL}},
		.perform = CLIENT(upload_perform), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .local = "it reads the caller's file",
	},
	{
		.noun = "volume", .verb = "download", .writes = true, .verify = "essaim volume list",
		.arguments = {{.word = "URL", .key = "url"}, VOLUME_NAME},
		.options = {{"sha256", "SUM", "sha256", OPTION_REQUIRED, NULL, "the checksum that the file must have"}, IMAGE_OPTIONS, DETACH, DRY_RUN},
		.summary = "create a volume from a URL",
		.help = "This node fetches the file with curl, over HTTP, HTTPS or FTP. The server must\n"
			"state its size, so that the space can be checked first. The volume appears only\n"
			"when its checksum is right.\n"
			"\n"
			"An interrupted download resumes by itself, or begins again if the server cannot\n"
			"resume. The bytes are stored as they are: nothing is unpacked.",
		.examples = {{"essaim volume download https://example.org/a.qcow2 vms/debian --sha256 SUM", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/volumes/download", NULL}, .result = "Outcome",
		PROCEDURE(procedure_volume_download),
	},
