/* Requests of procedures, helpers and older clients: rows of the table in node/commands/commands.c. */
	/* Starts any verb of the engine. */
	{
		.noun = "op", .verb = "start", .role = ACCESS_ADMIN, HANDLER(verb_op_start),
	},
	/* For `lock run`, and for holders that use the API. */
	{
		.noun = "lock", .verb = "renew", .role = ACCESS_ADMIN, HANDLER(verb_lock_renew),
		.summary = "restart the TTL of a lock",
		.arguments = {{.word = "NAME", .key = "name"}},
		.api_only = {API_REQUIRED("ticket", TYPE_TEXT, "the ticket that was returned when the lock was acquired"),
			     API_NUMBER("ttl_ms", "the TTL that was returned with the ticket; the renewal fails if the cluster has a shorter one"),
			     API_TEXT("check", "renew it only while this health check passes")},
		.route = {"PUT", "/v1/locks/{name}", "renewLock"}, .result = "Renewed",
	},
	/* essaim-virt-backup on this node: the list of backups, and the words that involve secrets. */
	{
		.noun = "backup", .verb = "catalog", .role = ACCESS_VIEWER, .needs = NEEDS_LEDGER, HANDLER(verb_backup_catalog),
	},
	{
		.noun = "backup", .verb = "helper", .role = ACCESS_ADMIN, .needs = NEEDS_LEDGER, HANDLER(verb_backup_helper),
	},
	/* The preview. */
	{
		.noun = "drbd", .verb = "recover", .role = ACCESS_VIEWER, .needs = NEEDS_LEDGER, HANDLER(verb_split_preview),
		.summary = "show what each side of a split brain has changed",
		.arguments = {{.word = "NAME", .key = "name"}},
		.route = {"GET", "/v1/drbd/{name}/split-brain", "drbdSplitBrain"}, .result = "SplitBrain",
	},
	/* The members' ssh host keys, for `node add`. */
	{
		.noun = "node", .verb = "keys", .role = ACCESS_VIEWER, .needs = NEEDS_LEDGER, HANDLER(verb_node_keys),
	},
	/* For `node sync` of release 0.1.0. */
	{
		.noun = "master", .verb = "position", .role = ACCESS_VIEWER, .needs = NEEDS_LEDGER, HANDLER(verb_master_position),
	},
	/* Without the reasons against a start. */
	{
		.noun = "vm", .verb = "why", .role = ACCESS_VIEWER, .needs = NEEDS_LEDGER, HANDLER(verb_vm_why),
	},
	/* Without a master. */
	{
		.noun = "vm", .verb = "start", .role = ACCESS_ADMIN, HANDLER(verb_vm_start_alone),
	},
	/* For libvirt's hook. */
	{
		.noun = "vm", .verb = "permit", .role = ACCESS_VIEWER, .needs = NEEDS_NOTHING, HANDLER(verb_vm_permit),
	},
	/* A definition can hold passwords. */
	{
		.noun = "vm", .verb = "definition", .role = ACCESS_ADMIN, .needs = NEEDS_LEDGER, HANDLER(verb_vm_definition),
	},
	/* The definition with other memory, processors or CDs. */
	{
		.noun = "vm", .verb = "resize", .role = ACCESS_ADMIN, .needs = NEEDS_LEDGER, HANDLER(verb_vm_resize),
	},
	/* The definition of a new machine, from its host. */
	{
		.noun = "vm", .verb = "compose", .role = ACCESS_ADMIN, HANDLER(verb_vm_compose),
	},
	{
		.noun = "ct", .verb = "compose", .role = ACCESS_ADMIN, HANDLER(verb_vm_compose),
	},
	/* The best host for a new machine, and the hosts for an evacuated one in their order. */
	{
		.noun = "vm", .verb = "choose", .role = ACCESS_ADMIN, HANDLER(verb_vm_choose),
	},
	{
		.noun = "vm", .verb = "targets", .role = ACCESS_VIEWER, HANDLER(verb_vm_targets),
	},
	/* The host's reasons against a start. */
	{
		.noun = "vm", .verb = "check", .role = ACCESS_ADMIN, HANDLER(verb_vm_check),
	},
	/* The definition of a clone, from the source's host. */
	{
		.noun = "vm", .verb = "draft", .role = ACCESS_ADMIN, .needs = NEEDS_LEDGER, HANDLER(verb_vm_draft),
	},
	/* What a host makes of the files of `vm import`. */
	{
		.noun = "vm", .verb = "examine", .role = ACCESS_ADMIN, HANDLER(verb_vm_examine),
	},
	/* The client of `volume upload` offers its file. */
	{
		.noun = "volume", .verb = "feed", .role = ACCESS_ADMIN, .needs = NEEDS_LEDGER, .websocket = true, HANDLER(verb_volume_feed),
	},
	/* The command line gives several names to the command itself. */
	{
		.noun = "vm", .verb = "many", .role = ACCESS_OPERATOR, .writes = true, PROCEDURE(procedure_vm_many),
		.summary = "start, stop or migrate several machines, one after the other",
		.options = {{"action", "start|shutdown|stop|reboot|reset|pause|resume|migrate", "action", OPTION_REQUIRED, NULL, "start, shutdown, stop, reboot, reset, pause, resume or migrate"},
			    {"names", "NAME", "names", OPTION_MANY, NULL, "the machines"},
			    {"tag", "WORD", "tag", OPTION_TEXT, NULL, "also all machines with this tag"},
			    {"to", "NODE", "to", OPTION_TEXT, NULL, "for migrate: the new host"},
			    {"storage", "FROM=TO", "storage", OPTION_MANY, NULL, "for migrate: where disks are copied to"},
			    {"offline", NULL, "shutdown", OPTION_FLAG, NULL, "for migrate: shut each down and start it again"},
			    {"dry-run", NULL, "dry_run", OPTION_FLAG, NULL, "only say what would be done"}},
		.operator_keys = "action,names,tag,to,shutdown",
		.route = {"POST", "/v1/vms/bulk", "vmBulk"}, .result = "Outcome",
	},
