/* Members: rows of the table in node/commands/commands.c. */
	{
		.noun = "node", .verb = "list", .bare = true,
		.options = {{"wide", NULL, "wide", OPTION_FLAG, NULL,
			     "also show versions, hardware, load, and memory and disk usage"},
			    {"tag", "KEY[=VALUE]", "tag", OPTION_MANY, NULL,
			     "only members with this tag; if repeated, with all of them"},
			    {"check", "CHECK", "check", OPTION_TEXT, NULL, "only members on which this health check passes"},
			    {"state", "A,B", "state", OPTION_LIST, NULL, "only members in one of these states"}},
		.summary = "list the members with their state, duty and address",
		.help = "STATE is as seen from this node: reachable, suspect, unreachable, unknown (no\n"
			"contact since the daemon started), left or removed. DUTY is master, voter or\n"
			"empty. INC is the incarnation, which counts the starts of that member's\n"
			"daemon. Notes below the table say why a node is not reachable, and which\n"
			"members report it.",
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
		.summary = "show a member's key, clock, host, network paths and facts",
		.help = "The clock line compares the member's wall clock with this node's. A path is a\n"
			"pair of a local and a remote address; the member is reachable as long as one\n"
			"path works. Facts are values that the member publishes about itself. Each is\n"
			"shown with the time since this node received it.\n"
			"\n"
			"If two processes use the member's key, or its disk was rolled back, the output\n"
			"says so and shows both addresses.",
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
			     "the fingerprint of the host's ssh key, as ssh-keygen -l prints it"},
			    {"identity", "FILE", "identity", OPTION_TEXT, NULL,
			     "log in only with this private key"},
			    {"package", "FILE", "package", OPTION_TEXT, NULL,
			     "the essaim .deb to install, replacing any other version"},
			    {"all-packages", NULL, "all_packages", OPTION_FLAG, NULL,
			     "install every essaim package that this node has"},
			    {"no-install", NULL, "no_install", OPTION_FLAG, NULL,
			     "install nothing, and fail if essaim is missing"},
			    {"name", "NAME", "name", OPTION_TEXT, NULL,
			     "the new member's name; default: the name configured for its daemon"},
			    WITNESS("add it as a witness, which only votes and stores the ledger"),
			    {"through", "ADDRESS", "through", OPTION_TEXT, NULL,
			     "the address to join through; default: this node, then other members"},
			    {"dry-run", NULL, "dry_run", OPTION_FLAG, NULL,
			     "print the steps and do nothing"}},
		.summary = "add another host to the cluster over ssh",
		.help = "Logs in to the host as root, or as a user with passwordless sudo. It checks\n"
			"the host, installs essaim if it is missing, starts the daemon and joins it\n"
			"with a single-use token. The token is sent over the connection, never on a\n"
			"command line, and is revoked if the join fails. Each step is printed on one\n"
			"line. An error names the step, the cause, the changes made so far and a\n"
			"suggested command. It is safe to repeat the command.\n"
			"\n"
			"The host key must be in known_hosts, match --host-key, or be the key that the\n"
			"host had as a member (if the local daemon has seen it since it started).\n"
			"Otherwise its fingerprint is shown, and stored if you type yes. The keys of\n"
			"the ssh agent and in ~/.ssh are tried first, then a password is asked for.\n"
			"\n"
			"~/.ssh/config applies as far as libssh supports it: HostName, User (then USER@\n"
			"may be left out), Port, IdentityFile, the first UserKnownHostsFile, ProxyJump\n"
			"and ProxyCommand, but not HostKeyAlias or StrictHostKeyChecking. A key marked\n"
			"@revoked in known_hosts is always refused. A certificate of a @cert-authority\n"
			"is accepted if openssh-client is installed and no proxy is used. Unlike ssh,\n"
			"libssh compares later Host lines with the HostName, so keep an alias's\n"
			"settings in one block.\n"
			"\n"
			"Without --package, a host that lacks essaim gets a copy of the package that is\n"
			"installed on this node. The new member uses the address in its\n"
			"/etc/essaim/essaim.conf, which a first installation takes from the host's\n"
			"default route.\n"
			"\n"
			"With --all-packages, the host also gets this node's other essaim packages, such\n"
			"as essaim-virt and essaim-web, without their settings in /etc/default. apt\n"
			"updates its lists there and installs the dependencies. A host with another\n"
			"version of essaim is refused.",
		.examples = {{"essaim node add root@192.0.2.7", "installs this node's package if essaim is missing"},
			     {"essaim node add root@192.0.2.7 --package essaim_0.3.0_amd64.deb",
			      "install this package first"},
			     {"essaim node add root@pi:2222 --witness --host-key SHA256:...",
			      "from a script"}},
		.perform = CLIENT(add_perform), .show = CLIENT(show_added),
		.role = ACCESS_ADMIN, .local = "it logs in with the caller's ssh keys",
	},
	{
		.noun = "node", .verb = "remove", .writes = true, .verify = "essaim node list",
		.arguments = {NODE_NAME},
		.options = {YES},
		.summary = "remove a member permanently and revoke its key",
		.help = "Use it for a host that is lost or must be locked out. Once the removal is\n"
			"committed, the removed daemon is notified and stops. All open tokens are\n"
			"revoked, because the node may know them. After 'essaim node reset' the host\n"
			"can join again, as a new node with a new key.\n"
			"\n"
			"A master first transfers its role. A voter first gives up its vote, which goes\n"
			"to another member if there is one. The command is refused if the remaining\n"
			"voters could not form a majority.",
		.examples = {{"essaim node remove n3", "asks for the name on a terminal"},
			     {"essaim node remove n3 --yes", "does not ask"}},
		.prepare = CLIENT(prepare_confirmed), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/members/{name}", NULL}, .result = "Done",
		HANDLER(verb_node_remove),
	},
