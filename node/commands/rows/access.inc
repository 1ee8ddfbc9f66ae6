/* The web interface, its users and API tokens: rows of the table in node/commands/commands.c. */
#define ACCOUNT_NAME {.word = "NAME", .key = "name"}
#define ACCOUNT_ROLE(help) {"role", "viewer|operator|admin", "role", OPTION_CHOICE, NULL, help}
#define ACCOUNT_TAG(help) {"tag", "WORD", "tag", OPTION_TEXT, NULL, help}
#define NEW_ACCOUNT_OPTIONS ACCOUNT_ROLE("what it may do; required"), \
	ACCOUNT_TAG("for an operator: act only on machines with this tag")
#define CHANGED_ACCOUNT_OPTIONS ACCOUNT_ROLE("the new role"), \
	ACCOUNT_TAG("for an operator: the new tag; an empty value allows all machines")
#define PASSWORD_FILE {"password-file", "FILE", "password_file", OPTION_TEXT, NULL, "read the password from the first line of this file"}
	{
		.noun = "web", .verb = "show", .bare = true,
		.summary = "show the address of this node's web interface and its certificate",
		.help = "The package essaim-web serves the web interface. Compare the fingerprint with\n"
			"the one in the browser before you accept a self-signed certificate.",
		.examples = {{"essaim web", "the same: show is the default"}},
		.show = CLIENT(show_web),
		.role = ACCESS_VIEWER, .route = {"GET", "/v1/web", NULL}, .result = "Web",
		.needs = NEEDS_NOTHING, HANDLER(verb_web_show),
	},
	{
		.noun = "web", .verb = "login",
		.options = {{"role", "viewer|operator|admin", "role", OPTION_CHOICE, "admin", "the role of the session"}},
		.summary = "print a link that logs in to this node's web interface once",
		.help = "The link works once, within 10 minutes, and only on this node. It needs no user.\n"
			"You can replace its host by any other name or address of this node.",
		.examples = {{"essaim web login", NULL}, {"essaim web login --role viewer", "for somebody who may only look"}},
		.show = CLIENT(show_web_link),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/web/login", NULL}, .result = "Web",
		.needs = NEEDS_NOTHING, HANDLER(verb_web_login),
	},
	{
		.noun = "web", .verb = "logout",
		.options = {DRY_RUN},
		.summary = "end all sessions and unused links, on all nodes",
		.help = "Their consoles are closed too. Without a master, the other nodes follow when\n"
			"there is one again. To end one user's sessions, change or remove the user.",
		.examples = {{"essaim web logout --dry-run", "only list who is logged in"}},
		.show = CLIENT(show_web_logout),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/web/logout", NULL}, .result = "Sessions",
		.needs = NEEDS_NOTHING, HANDLER(verb_web_logout),
	},
	{
		.noun = "user", .verb = "list", .bare = true,
		.summary = "list the users and their roles",
		.help = "Users are the same on all nodes. They are not Unix accounts.",
		.examples = {{"essaim user", "the same: list is the default"}},
		.show = CLIENT(show_accounts),
		.role = ACCESS_ADMIN, .route = {"GET", "/v1/users", NULL}, .result = "Account[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_user_list),
	},
	{
		.noun = "user", .verb = "add", .writes = true, .verify = "essaim user list",
		.arguments = {ACCOUNT_NAME},
		.options = {NEW_ACCOUNT_OPTIONS, PASSWORD_FILE, DRY_RUN},
		.cli_only = "password_file", .api_only = {API_TEXT("password", "8 to 256 bytes")},
		.summary = "add a user who can log in to the web interface",
		.help = "A viewer reads the cluster's state. An operator also starts, stops and migrates\n"
			"machines and opens their consoles. An admin can do everything, and so has the\n"
			"power of root on every host.\n"
			"\n"
			"The command asks for the password on a terminal, and otherwise reads one line\n"
			"from standard input. The cluster stores only its hash.",
		.examples = {{"essaim user add ops --role admin", NULL},
			     {"essaim user add shop --role operator --tag shop", "only for machines with that tag"}},
		.prepare = CLIENT(prepare_new_password), .show = CLIENT(show_account),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/users", NULL}, .result = "Account",
		HANDLER(verb_user_add),
	},
	{
		.noun = "user", .verb = "set", .writes = true, .verify = "essaim user list",
		.arguments = {ACCOUNT_NAME},
		.options = {CHANGED_ACCOUNT_OPTIONS,
			    {"password", NULL, "ask_password", OPTION_FLAG, NULL, "set a new password, which is read as for 'user add'"},
			    PASSWORD_FILE,
			    {"reset-totp", NULL, "reset_totp", OPTION_FLAG, NULL, "remove the user's TOTP, so that the password alone logs in"},
			    DRY_RUN},
		.cli_only = "ask_password,password_file", .api_only = {API_TEXT("password", "the new password")},
		.summary = "change a user's role, tag or password, or reset their TOTP",
		.help = "Any change ends the user's sessions and consoles on all nodes. It also unlocks\n"
			"a user who has given too many wrong TOTP codes.",
		.examples = {{"essaim user set ops --password", NULL}, {"essaim user set shop --role viewer", NULL}},
		.prepare = CLIENT(prepare_changed_password), .show = CLIENT(show_account),
		.role = ACCESS_ADMIN, .route = {"PATCH", "/v1/users/{name}", NULL}, .result = "Account",
		HANDLER(verb_user_set),
	},
	{
		.noun = "user", .verb = "remove", .writes = true, .verify = "essaim user list",
		.arguments = {ACCOUNT_NAME}, .options = {DRY_RUN},
		.summary = "remove a user",
		.help = "The user's sessions and consoles end on all nodes. Operations that the user has\n"
			"started go on, and API tokens that the user has created stay valid.",
		.examples = {{"essaim user remove shop", NULL}},
		.show = CLIENT(show_account),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/users/{name}", NULL}, .result = "Account",
		HANDLER(verb_user_remove),
	},
	{
		.noun = "api-token", .verb = "list", .bare = true,
		.summary = "list the API tokens with their roles and expiry",
		.help = "A token's secret is not stored and cannot be shown.",
		.examples = {{"essaim api-token", "the same: list is the default"}},
		.show = CLIENT(show_accounts),
		.role = ACCESS_ADMIN, .route = {"GET", "/v1/api-tokens", NULL}, .result = "Account[]",
		.needs = NEEDS_LEDGER, HANDLER(verb_api_token_list),
	},
	{
		.noun = "api-token", .verb = "create", .writes = true, .verify = "essaim api-token list",
		.arguments = {ACCOUNT_NAME},
		.options = {NEW_ACCOUNT_OPTIONS,
			    {"expires", "DURATION", "expires_ms", OPTION_DURATION, NULL, "how long it is valid, such as 90d; default: for ever"},
			    DRY_RUN},
		.summary = "create a token for the API",
		.help = "The token is printed on standard output, and cannot be shown again. A program\n"
			"sends it to any node's web interface as 'Authorization: Bearer TOKEN'. The\n"
			"roles are those of 'user add'.",
		.examples = {{"essaim api-token create monitor --role viewer", NULL},
			     {"essaim api-token create ci --role operator --tag test --expires 90d", NULL}},
		.show = CLIENT(show_account),
		.role = ACCESS_ADMIN, .route = {"POST", "/v1/api-tokens", NULL}, .result = "Account",
		HANDLER(verb_api_token_create),
	},
	{
		.noun = "api-token", .verb = "set", .writes = true, .verify = "essaim api-token list",
		.arguments = {ACCOUNT_NAME},
		.options = {CHANGED_ACCOUNT_OPTIONS,
			    {"expires", "DURATION", "expires_ms", OPTION_DURATION, NULL, "how long it is valid from now on"},
			    {"never-expires", NULL, "never_expires", OPTION_FLAG, NULL, "remove its expiry"}, DRY_RUN},
		.summary = "change an API token's role, tag or expiry",
		.help = "The secret stays the same. The token's open watches and consoles end.",
		.examples = {{"essaim api-token set ci --expires 90d", NULL}},
		.show = CLIENT(show_account),
		.role = ACCESS_ADMIN, .route = {"PATCH", "/v1/api-tokens/{name}", NULL}, .result = "Account",
		HANDLER(verb_api_token_set),
	},
	{
		.noun = "api-token", .verb = "revoke", .writes = true, .verify = "essaim api-token list",
		.arguments = {ACCOUNT_NAME}, .options = {DRY_RUN},
		.summary = "revoke an API token",
		.help = "Its open watches and consoles end on all nodes. The name can be used again.",
		.examples = {{"essaim api-token revoke ci", NULL}},
		.show = CLIENT(show_account),
		.role = ACCESS_ADMIN, .route = {"DELETE", "/v1/api-tokens/{name}", NULL}, .result = "Account",
		HANDLER(verb_api_token_revoke),
	},
