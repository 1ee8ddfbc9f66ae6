/* Waiting for the cluster: a row of the table in node/commands/commands.c. */
	{
		.verb = "wait",
		.options = {{"master", NULL, "master", OPTION_FLAG, NULL, "until the cluster has a master"},
			    {"members", "N", "members", OPTION_NUMBER, NULL,
			     "until at least N members are reachable, counting this node"}},
		.summary = "wait until this node is a member and the cluster is ready",
		.help = "Also waits for the daemon to start. There is no time limit unless\n"
			"--timeout is given. At the timeout it exits with 3 if the master is\n"
			"missing, and otherwise with 1. With --json it prints the status.",
		.examples = {{"essaim wait --master", "before the first write"},
			     {"essaim wait --members 3 --timeout 5m", NULL}},
		.perform = CLIENT(wait_perform),
		.role = ACCESS_VIEWER, .local = "it also waits for a daemon that is not running yet",
	},
