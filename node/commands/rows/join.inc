/* Founding, joining and leaving a cluster: rows of the table in node/commands/commands.c. */
	{
		.verb = "init", .writes = true, .verify = "essaim status",
		.arguments = {{.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL}},
		.options = {{"profile", "default|lan", "profile", OPTION_CHOICE, NULL,
			     "how fast a failed master is replaced; applies to all nodes"}},
		.summary = "create a new cluster with this node as its first member",
		.help = "NAME is the name of this node, not of the cluster: up to 63 characters from\n"
			"a-z, 0-9, '.' and '-'. The default is the name in essaim.conf. Repeating the\n"
			"command on the same node succeeds and changes nothing. If you ran it on the\n"
			"wrong host, use 'essaim node reset'.\n"
			"\n"
			"The profile applies to every node. 'lan', which a new cluster gets without\n"
			"--profile, replaces an unresponsive master after 0.6 s. 'default', the timing\n"
			"of the first release, waits 1.5 s and suits hosts or links that stall for up\n"
			"to a second. 'essaim cluster set profile' changes it later.",
		.examples = {{"essaim init", "create a cluster"},
			     {"essaim init n1 --profile default", "as n1, with the long lease"}},
		.show = CLIENT(show_founded),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/node/init", NULL}, .result = "Joined",
		.needs = NEEDS_NOTHING, HANDLER(verb_init),
	},
	{
		.verb = "join", .writes = true, .verify = "essaim status",
		.arguments = {{.word = "ADDRESS", .key = "addresses", .count = ARGUMENT_MANY}},
		.options = {{"token", "TOKEN", "token", OPTION_TEXT, NULL,
			     "from 'essaim token create' on any member; '-' reads it from standard input"},
			    {"name", "NAME", "name", OPTION_TEXT, NULL,
			     "this node's name; default: the name configured for the daemon"},
			    WITNESS("join as a witness, which only votes and stores the ledger"),
			    {"ssh", "USER@HOST", "ssh", OPTION_TEXT, NULL, "create the token on that member, over ssh"},
			    {"host-key", "SHA256:...", "host_key", OPTION_TEXT, NULL, "with --ssh: the fingerprint of its host key"},
			    {"identity", "FILE", "identity", OPTION_TEXT, NULL, "with --ssh: the private key to log in with"}},
		.summary = "make this node a member of an existing cluster",
		.help = "ADDRESS is the address of any member, as HOST, IP, HOST:PORT or [IPv6]:PORT.\n"
			"The default port is 7800. Several addresses are tried in turn. The member need\n"
			"not be the master.\n"
			"\n"
			"Both sides prove that they know the token before they exchange any other data.\n"
			"\n"
			"On a node that is already a member, the command needs no token and no master.\n"
			"It looks for members of its own cluster at those addresses, which reconnects a\n"
			"cluster after all its addresses have changed. Repeating a join succeeds and\n"
			"changes nothing.\n"
			"\n"
			"A witness never becomes master and runs no virtual machines. It provides the\n"
			"third vote for two hosts, and a small computer is enough for it. Create its\n"
			"token with 'essaim token create --witness'.\n"
			"\n"
			"If the join fails, the command runs the checks of 'essaim doctor auth' to find\n"
			"the cause.",
		.examples = {{"essaim join 192.0.2.1 --token essaim1-...",
			      "join through one member"},
			     {"essaim join 192.0.2.1 192.0.2.2:7801 --token essaim1-... --name n3",
			      "try two members, and join under the name n3"},
			     {"essaim join 192.0.2.1 --token essaim1-... --witness",
			      "join as a witness"},
			     {"essaim join 198.51.100.1", "on a member: a peer has moved there"}},
		.perform = CLIENT(join_by_ssh_perform), .show = CLIENT(show_founded),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/node/join", NULL}, .result = "Joined",
		.cli_only = "ssh,host_key,identity",
		.needs = NEEDS_NOTHING, HANDLER(verb_join),
	},
	{
		.verb = "leave", .writes = true, .verify = "essaim node list (on another member)",
		.options = {YES},
		.summary = "take this node out of the cluster and stop its daemon",
		.help = "The departure is committed first, so that no member waits for this node. Then\n"
			"the daemon stops. To return, the node must be reset with 'essaim node reset'\n"
			"and join again.\n"
			"\n"
			"For a host that is permanently lost, run 'essaim node remove' on another\n"
			"member.",
		.examples = {{"essaim leave", "on the node that is to leave"}},
		.prepare = CLIENT(prepare_confirmed), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/node/leave", NULL}, .result = "Done",
		HANDLER(verb_leave),
	},
