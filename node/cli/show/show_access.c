/*
 * show_access.c: the web interface, users and API tokens.
 */
#include <stdio.h>
#include <string.h>

#include "node/cli/show/show.h"
#include "node/cli/terminal/human.h"
#include "node/cli/terminal/table.h"
#include "node/commands/json.h"

#define NOT_RUNNING                                                                                \
	"essaim-web is not running on this node: apt install essaim-web, or systemctl status "     \
	"essaim-web"

void show_web(const struct invocation *in, const json_t *result)
{
	if (!json_truth(result, "running")) {
		puts(NOT_RUNNING);
		return;
	}
	show_field("address", "%s", json_text(result, "url"));
	show_field("SHA-256", "%s", json_text(result, "fingerprint"));
	const json_t *certificate = json_member(result, "certificate");
	if (certificate != NULL)
		show_field("expiry", "%.10s (%s)", json_text(certificate, "expires"),
		           json_text(certificate, "state"));
	if (json_member(certificate, "reload_error") != NULL)
		show_field("reload", "failed: %s", json_text(certificate, "reload_error"));
}

void show_web_link(const struct invocation *in, const json_t *result)
{
	human_print(stdout, json_text(result, "url"));
	putchar('\n');
	fflush(stdout);
	if (!json_truth(result, "running")) {
		fputs(NOT_RUNNING "\n", stderr);
	} else if (human_listens()) {
		fputs("The link works once, within 10 minutes. The certificate's SHA-256 "
		      "fingerprint is\n",
		      stderr);
		human_print(stderr, json_text(result, "fingerprint"));
		fputc('\n', stderr);
	}
}

void show_web_logout(const struct invocation *in, const json_t *result)
{
	const json_t *sessions = json_member(result, "sessions");
	if (json_array_size(sessions) == 0)
		puts("Nobody is logged in.");
	for (size_t i = 0; i < json_array_size(sessions); i++) {
		const char *who = json_string_value(json_array_get(sessions, i));
		fputs(json_truth(result, "dry_run") ? "would end: " : "ended: ", stdout);
		human_print(stdout, who != NULL ? who : "");
		putchar('\n');
	}
	if (json_is_false(json_member(result, "everywhere")))
		fputs("This holds only on this node so far, because it has no master or a member "
		      "is not upgraded.\nRun 'essaim web logout' on the other nodes too.\n",
		      stderr);
}

static const char *or_else(const char *text, const char *otherwise)
{
	return text[0] != '\0' ? text : otherwise;
}

static const char *totp_text(const json_t *user)
{
	return json_truth(user, "locked") ? "locked" : json_truth(user, "totp") ? "on" : "off";
}

static const char *expiry_text(const json_t *token)
{
	return json_truth(token, "expired") ? "expired"
	                                    : or_else(json_text(token, "expires"), "never");
}

void show_accounts(const struct invocation *in, const json_t *result)
{
	bool users = strcmp(in->command->noun, "user") == 0;
	const struct column columns[] = {{"NAME", COLUMN_WORD},
	                                 {"ROLE", COLUMN_WORD},
	                                 {"TAG", COLUMN_WORD},
	                                 {"CREATED", COLUMN_WORD},
	                                 {users ? "TOTP" : "EXPIRES", COLUMN_WORD},
	                                 {0}};
	if (json_array_size(result) == 0) {
		puts(users ? "No users (essaim user add makes one)."
		           : "No API tokens (essaim api-token create makes one).");
		return;
	}
	struct libscols_table *table = table_begin(columns);
	for (size_t i = 0; i < json_array_size(result); i++) {
		const json_t *a = json_array_get(result, i);
		table_row(table, (const char *const[]){json_text(a, "name"), json_text(a, "role"),
		                                       or_else(json_text(a, "tag"), "-"),
		                                       json_text(a, "created"),
		                                       users ? totp_text(a) : expiry_text(a)});
	}
	table_end(table);
}

void show_account(const struct invocation *in, const json_t *result)
{
	if (json_truth(result, "dry_run")) {
		printf("would %s ",
		       strcmp(in->command->verb, "set") == 0 ? "change" : in->command->verb);
		human_print(stdout, json_text(result, "name"));
		fputs(", with the role ", stdout);
		human_print(stdout, json_text(result, "role"));
		putchar('\n');
	} else if (json_member(result, "token") != NULL) {
		human_print(stdout, json_text(result, "token"));
		putchar('\n');
		if (human_listens())
			fputs("Keep it now: it cannot be shown again.\n", stderr);
	} else {
		show_done(in, result);
	}
}
