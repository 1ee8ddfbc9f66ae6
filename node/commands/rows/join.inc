/* Founding, joining and leaving a cluster: rows of the table in node/commands/commands.c. */
	{
		.verb = "init", .writes = true, .verify = "essaim status",
		.arguments = {{.word = "NAME", .key = "name", .count = ARGUMENT_OPTIONAL}},
		.options = {{"profile", "default|lan", "profile", OPTION_CHOICE, NULL,
			     "how fast a dead master is replaced; equal on all nodes"}},
		.summary = "found a new cluster with this node as its first member",
		.help = "NAME is the name of this node, not of the cluster: at most 63 of a-z,\n"
			"0-9, '.' and '-'. Without it the name in essaim.conf is used. Repeating\n"
			"the command on the founder succeeds and changes nothing. To undo it on\n"
			"the wrong host, use 'essaim node reset'.\n"
			"\n"
			"The profile holds for every node. 'lan', which a new cluster gets without\n"
			"--profile, replaces a silent master after 0.6 s. 'default', the timing of\n"
			"the first release, waits 1.5 s and suits hosts or links that stall for\n"
			"up to a second. 'essaim cluster set profile' changes it later.",
		.examples = {{"essaim init", "found a cluster"},
			     {"essaim init n1 --profile default", "as n1, with the long lease"}},
		.show = CLIENT(show_founded),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/node/init", NULL}, .result = "Joined",
		.needs = NEEDS_NOTHING, HANDLER(verb_init),
	},
	{
		.verb = "join", .writes = true, .verify = "essaim status",
		.arguments = {{.word = "ADDRESS", .key = "addresses", .count = ARGUMENT_MANY}},
		.options = {{"token", "TOKEN", "token", OPTION_TEXT, NULL,
			     "made by 'essaim token create' on any member; '-' reads it from standard input"},
			    {"name", "NAME", "name", OPTION_TEXT, NULL,
			     "this node's name; otherwise the daemon's own --name"},
			    WITNESS("join as a witness: it votes and keeps the ledger, no more"),
			    {"ssh", "USER@HOST", "ssh", OPTION_TEXT, NULL, "create the token on that member, over ssh"},
			    {"host-key", "SHA256:...", "host_key", OPTION_TEXT, NULL, "with --ssh: the fingerprint of its host key"},
			    {"identity", "FILE", "identity", OPTION_TEXT, NULL, "with --ssh: the private key to log in with"}},
		.summary = "make this node a member of an existing cluster",
		.help = "ADDRESS is any member's, as HOST, IP, HOST:PORT or [IPv6]:PORT; the port is\n"
			"7800 unless said otherwise. Several addresses are tried in turn. Any\n"
			"member will do: it need not be the master.\n"
			"\n"
			"Both sides prove that they know the token before either says anything\n"
			"else.\n"
			"\n"
			"On a node that is a member already, the command needs no token and no\n"
			"master. It looks for members of its own cluster at those addresses,\n"
			"which brings a cluster together after all its addresses have changed.\n"
			"Repeating a join succeeds and changes nothing.\n"
			"\n"
			"A witness is never master and runs nothing. It is the third vote of two\n"
			"machines, at home on a small board. Its token is made with 'essaim\n"
			"token create --witness'.\n"
			"\n"
			"If it fails it looks for the cause by itself, as 'essaim doctor auth'.",
		.examples = {{"essaim join 192.0.2.1 --token essaim1-...",
			      "join through one member"},
			     {"essaim join 192.0.2.1 192.0.2.2:7801 --token essaim1-... --name n3",
			      "two members to try, and a name of its own"},
			     {"essaim join 192.0.2.1 --token essaim1-... --witness",
			      "only to vote"},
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
		.help = "The departure is committed first, so nobody will wait for this node;\n"
			"then its daemon stops. To come back it must be reset ('essaim node\n"
			"reset') and join anew.\n"
			"\n"
			"For a machine that is gone for good, use 'essaim node remove' on\n"
			"another member.",
		.examples = {{"essaim leave", "on the machine that leaves"}},
		.prepare = CLIENT(prepare_confirmed), .show = CLIENT(show_done),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/node/leave", NULL}, .result = "Done",
		HANDLER(verb_leave),
	},
