/* VLANs for guests: rows of the table in node/commands/commands.c. */
	{
		.noun = "network", .verb = "list", .bare = true,
		.summary = "list the networks for guests",
		.help = "UNAVAILABLE names the hosts that have not reported a usable uplink. The\n"
			"network's guests cannot run there. --json also names the guests.",
		.examples = {{"essaim network list", NULL}},
		.show = CLIENT(show_networks),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/networks", NULL}, .result = "Networks",
		.needs = NEEDS_LEDGER, HANDLER(verb_network_list),
	},
	{
		.noun = "network", .verb = "add", .writes = true, .verify = "essaim network list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"on", "UPLINK", "on", OPTION_REQUIRED, NULL, "a bridge, bond or card with this name on each host"},
			    {"vlan", "N", "vlan", OPTION_NUMBER, NULL, "the tag, from 1 to 4094; required"},
			    DETACH, DRY_RUN},
		.summary = "declare a VLAN for machines and containers",
		.help = "Guests join it with --network NAME. A host builds a bridge for it when a guest\n"
			"needs it there. The host's addresses stay as they are, and it gets none in the\n"
			"VLAN. Your switches must carry the tag; essaim provides no routing or DHCP.",
		.examples = {{"essaim network add dmz --on br0 --vlan 20", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/networks", NULL}, .result = "Outcome",
		.operation = true,
	},
	{
		.noun = "network", .verb = "remove", .writes = true, .verify = "essaim network list",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {DETACH, DRY_RUN},
		.summary = "forget a network",
		.help = "It is refused while a guest or a kept state has a card on the network. A host\n"
			"keeps the unused bridge until it reboots.",
		.examples = {{"essaim network remove dmz", NULL}},
		.show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/networks/{name}", NULL}, .result = "Outcome",
		.operation = true,
	},
