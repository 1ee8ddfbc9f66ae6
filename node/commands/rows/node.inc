/* Members: rows of the table in node/commands/commands.c. */
	{
		.noun = "node", .verb = "list", .bare = true,
		.options = {{"wide", NULL, "wide", OPTION_FLAG, NULL,
			     "also the versions, and what each machine is and how full and busy"},
			    {"tag", "KEY[=VALUE]", "tag", OPTION_MANY, NULL,
			     "only members with this tag; if repeated, with all of them"},
			    {"check", "CHECK", "check", OPTION_TEXT, NULL, "only members on which this health check passes"},
			    {"state", "A,B", "state", OPTION_LIST, NULL, "only members in one of these states"}},
		.summary = "all members: state, duty, address, since when, accused by whom",
		.help = "STATE is this node's opinion: reachable, suspect, unreachable, unknown\n"
			"(never heard since the daemon started), left or removed. DUTY is\n"
			"master, voter or nothing. INC is the incarnation: how often that\n"
			"daemon was started. Below the table stands why a node is not\n"
			"reachable, and who says so.",
		.examples = {{"essaim node", "the same: list is the default"},
			     {"essaim node list --wide", "before and after an upgrade"},
			     {"essaim node list --tag role=web --state reachable", NULL}},
		.show = CLIENT(show_nodes),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/members", "listMembers"}, .result = "Member[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_node_list),
	},
	{
		.noun = "node", .verb = "set", .writes = true, .verify = "essaim node list",
		.arguments = {NODE_NAME},
		.options = {{"tag", "KEY=VALUE", "tag", OPTION_MANY, NULL, "set a tag; repeat the option for more"},
			    {"untag", "KEY", "untag", OPTION_LIST, NULL, "remove a tag; may be repeated"},
			    DRY_RUN},
		.summary = "set or remove tags of a member",
		.help = "Tags are stored in the ledger, so the member may be unreachable. A key\n"
			"has up to 63 letters, digits and - _ . /, and a value up to 255 bytes.\n"
			"All tags of a member may take 1024 bytes. They can also be set by 'tags'\n"
			"in essaim.conf; the latest change of a tag wins.",
		.examples = {{"essaim node set n2 --tag role=web --tag port=8080", NULL},
			     {"essaim node set n2 --untag role", NULL}},
		.show = CLIENT(show_tags_set),
		.role = ACCESS_ADMIN, .route = {"PATCH", "/v1/members/{name}", "setTags"}, .result = "Tagged",
		HANDLER(verb_node_set),
	},
	{
		.noun = "node", .verb = "show",
		.arguments = {NODE_NAME},
		.summary = "everything known of one member: key, clock, machine, paths, facts",
		.help = "The clock line compares its wall clock with ours. A path is a pair of\n"
			"addresses, ours and its; the node is reachable as long as one of them\n"
			"works. Facts are what that node says of itself, each with the time\n"
			"since it reached this node.\n"
			"\n"
			"If two processes use this node's key, or its disk went back in time,\n"
			"it says so with both addresses.",
		.examples = {{"essaim node show n2", NULL}},
		.show = CLIENT(show_node),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/members/{name}", "getMember"}, .result = "Member",
		.needs = NEEDS_LEDGER, HANDLER(verb_node_show),
	},
	{
		.noun = "node", .verb = "sync",
		.summary = "wait until this node has caught up with the master",
		.help = "Nodes catch up by themselves. This command returns once this node has applied\n"
			"everything that was committed when it started. It needs a master.",
		.examples = {{"essaim node sync --timeout 1m", NULL}},
		.show = CLIENT(show_caught_up),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/node/position", NULL}, .result = "Position",
		.needs = NEEDS_LEDGER, HANDLER(verb_node_sync),
	},
	{
		.noun = "node", .verb = "add", .writes = true, .verify = "essaim node list",
		.arguments = {{.word = "USER@HOST[:PORT]", .key = "target"}},
		.options = {{"host-key", "SHA256:...", "host_key", OPTION_TEXT, NULL,
			     "the key that machine must show, as ssh-keygen -l prints it there"},
			    {"identity", "FILE", "identity", OPTION_TEXT, NULL,
			     "log in with this key file and nothing else"},
			    {"package", "FILE", "package", OPTION_TEXT, NULL,
			     "the essaim .deb to install there, also over another version"},
			    {"no-install", NULL, "no_install", OPTION_FLAG, NULL,
			     "install nothing: refuse if essaim is not there"},
			    {"name", "NAME", "name", OPTION_TEXT, NULL,
			     "the new member's name; otherwise its daemon's own"},
			    WITNESS("as a witness: it votes and keeps the ledger, no more"),
			    {"through", "ADDRESS", "through", OPTION_TEXT, NULL,
			     "where it is to join; otherwise this node, then other members"},
			    {"dry-run", NULL, "dry_run", OPTION_FLAG, NULL,
			     "print the steps and do nothing"}},
		.summary = "make another machine a member, from here, over ssh",
		.help = "Logs in there as root, or as somebody whom sudo asks for no password,\n"
			"looks, installs essaim if it is missing, starts it, and lets it join\n"
			"with a token made for this one join. The token goes over the connection,\n"
			"on no command line, and is revoked if the join fails. One line a step;\n"
			"an error names the step, why, what is done already, and the command\n"
			"that helps. A second try begins anew and leaves alone what is right.\n"
			"\n"
			"The machine must show a key that known_hosts has, that --host-key names,\n"
			"or that it had as a member (if the daemon here has seen it since its own\n"
			"start); else it is shown to you, once, and remembered when you type yes.\n"
			"Keys of the agent and of ~/.ssh are tried, then a password is asked for.\n"
			"~/.ssh/config applies as far as libssh supports it: HostName, User (then\n"
			"USER@ may be left out), Port, IdentityFile, the first UserKnownHostsFile,\n"
			"ProxyJump and ProxyCommand, but not HostKeyAlias or StrictHostKeyChecking.\n"
			"A key marked @revoked in known_hosts is always refused. A certificate of a\n"
			"@cert-authority is accepted if openssh-client is installed and no proxy\n"
			"is used. Unlike ssh, libssh compares later Host lines with the HostName, so\n"
			"keep an alias's settings in one block.\n"
			"\n"
			"Without --package the one that essaim was installed from here is taken\n"
			"if that machine has none. Its address is the one that its\n"
			"/etc/essaim/essaim.conf says; the first is made from its route outside.",
		.examples = {{"essaim node add root@192.0.2.7", "with the essaim that this host has, if it has none"},
			     {"essaim node add root@192.0.2.7 --package essaim_0.2.0_amd64.deb",
			      "install this one first"},
			     {"essaim node add root@pi:2222 --witness --host-key SHA256:...",
			      "from a script"}},
		.perform = CLIENT(add_perform), .show = CLIENT(show_added),
		.role = ACCESS_ADMIN, .local = "it logs in with the caller's ssh keys",
	},
	{
		.noun = "node", .verb = "remove", .writes = true, .verify = "essaim node list",
		.arguments = {NODE_NAME},
		.options = {YES},
		.summary = "remove a member for ever; its key can never come back",
		.help = "For machines that are lost, or must be shut out. The decision is\n"
			"committed; the removed daemon is told and stops, and all open tokens\n"
			"are revoked, since it may know them. The machine itself may join again\n"
			"after 'essaim node reset', as a new node with a new key.\n"
			"\n"
			"A voter is let go first, and another member takes its place if there\n"
			"is one; a master hands over first. It is refused, with the reason, if\n"
			"what is left could not decide anything any more.",
		.examples = {{"essaim node remove n3", "asks for the name on a terminal"},
			     {"essaim node remove n3 --yes", "does not ask"}},
		.prepare = CLIENT(prepare_confirmed), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/members/{name}", NULL}, .result = "Done",
		HANDLER(verb_node_remove),
	},
