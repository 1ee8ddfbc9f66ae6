/* Founding, joining and leaving a cluster: rows of the table in node/cli/commands.c. */
	{
		.verb = "init", .writes = true, .verify = "essaim status",
		.arguments = {{.word = "NAME", .key = "name"}},
		.options = {{"profile", "default|lan", "profile", OPTION_CHOICE, "default",
			     "how fast a dead master is replaced; equal on all nodes"}},
		.summary = "found a new cluster with this node as its first member",
		.help = "NAME becomes this node's name in the cluster: at most 63 of a-z, 0-9,\n"
			"'.' and '-'. The daemon must not belong to a cluster yet.\n"
			"\n"
			"The profile is committed once and holds for every node. 'default'\n"
			"suits machines that are sometimes slow; 'lan' replaces a dead master\n"
			"faster and wants a quiet, quick network.",
		.examples = {{"essaim init n1", "found a cluster; this node is n1"},
			     {"essaim init n1 --profile lan", "the same, with the short lease"}},
		.show = show_founded,
	},
	{
		.verb = "join", .writes = true, .verify = "essaim status",
		.arguments = {{.word = "ADDRESS", .key = "addresses", .count = ARGUMENT_MANY}},
		.options = {{"token", "TOKEN", "token", OPTION_REQUIRED, NULL,
			     "made by 'essaim token create' on any member; '-' reads it from standard input"},
			    {"name", "NAME", "name", OPTION_TEXT, NULL,
			     "this node's name; otherwise the daemon's own --name"},
			    WITNESS("join as a witness: it votes and keeps the ledger, no more")},
		.summary = "make this node a member of an existing cluster",
		.help = "ADDRESS is any member's, as IP or IP:PORT ([IPv6]:PORT); the port is\n"
			"7800 unless said otherwise. Several addresses are tried in turn. Any\n"
			"member will do: it need not be the master.\n"
			"\n"
			"Both sides prove that they know the token before either says anything\n"
			"else.\n"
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
			      "only to vote"}},
		.perform = join_perform, .show = show_founded,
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
		.prepare = prepare_confirmed, .show = show_done,
	},
