/*
 * Turns the core's negative answers into errors for a client.
 */
#include <stdio.h>
#include <string.h>

#include "node/body_clock.h"
#include "node/commands/fail.h"
#include "node/control/control_client.h"
#include "node/control/control_request.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

enum refusal_cause member_cause(const struct client *c, enum refusal_cause sent, struct bytes text)
{
	if (sent != CAUSE_OTHER || gossip_level(c->body->gossip) >= CAUSE_LEVEL)
		return sent;
	return cause_of_old_sentence((const char *)text.data, text.size);
}

enum error_code refusal_code(const struct client *c, const struct answer *answer)
{
	return error_code_of(member_cause(c, answer->cause, answer->text));
}

/* How far we are from a master: how many voters answer us, and how many it takes. */
static void refuse_without_master(struct client *c, int length, const char *text)
{
	struct status_view status;
	struct now now;
	body_clock_read(&now);
	gossip_status(c->body->gossip, &now, &status);
	if (c->awaits_revocations)
		client_refuse(c, 3, "essaim status", "there is no master", "%s", READ_ONLY_REASON);
	/* With too few voters, the text has the count already. */
	else if (status.voters_total == 0 || status.voters_reachable < status.voters_needed)
		client_refuse(c, 3, "essaim status", "there is no master", "%.*s", length, text);
	else
		client_refuse(c, 3, "essaim status", "there is no master",
		              "%.*s; %u of %u voters are reachable from here, %u are needed",
		              length, text, status.voters_reachable, status.voters_total,
		              status.voters_needed);
}

/* The command that shows what a refusal is about; NULL if the sentence says it all. */
static const char *hint_of(const char *verb)
{
	static const char *const hints[][2] = {
	    {"master transfer", "essaim cluster show"},
	    {"master seize", "essaim node list"},
	    {"cluster set", "essaim cluster show"},
	    {"node remove", "essaim cluster show"},
	    {"node rekey", "essaim status"},
	    {"leave", "essaim cluster show"},
	};
	for (size_t i = 0; i < sizeof hints / sizeof hints[0]; i++) {
		if (strcmp(hints[i][0], verb) == 0)
			return hints[i][1];
	}
	return NULL;
}

/* The ledger's sentence does not name the key. */
static void refuse_key(struct client *c, enum error_code code, const char *what)
{
	char hint[SHELL_WORD_SIZE + 32];
	snprintf(hint, sizeof hint, "essaim kv get --json -- %s", SHELL_WORD(c->key));
	if (code == ERROR_KEY_NOT_FOUND)
		client_refuse(c, code, "essaim kv list", what, "the key '%s' does not exist",
		              c->key);
	else if (c->if_version == 0)
		client_refuse(c, code, hint, what, "the key '%s' already exists", c->key);
	else
		client_refuse(c, code, hint, what, "the key '%s' does not have version %llu",
		              c->key, (unsigned long long)c->if_version);
}

void client_refuse_answer(struct client *c, const struct answer *answer)
{
	char what[80];
	int length = (int)answer->text.size;
	const char *text = (const char *)answer->text.data;
	if (length == 0)
		text = "no reason was given", length = (int)strlen(text);
	switch (answer->code) {
	case ANSWER_NO_MASTER:
	case ANSWER_NOT_MASTER:
		refuse_without_master(c, length, text);
		return;
	case ANSWER_UNKNOWN:
		if (args_flag(c->args, "dry_run"))
			client_refuse(c, 4, "essaim status", "no answer in time",
			              "the master has not answered the dry run");
		else
			client_refuse(c, 4, "essaim status", "the outcome is unknown", "%.*s",
			              length, text);
		return;
	case ANSWER_DONE:
	case ANSWER_REFUSED:
	case ANSWER_BUSY:
	case ANSWER_PROGRESS:
		break;
	}
	snprintf(what, sizeof what, "'%s' was refused", c->verb);
	enum error_code code = refusal_code(c, answer);
	if ((code == ERROR_KEY_NOT_FOUND || code == ERROR_VERSION_MISMATCH) && c->key[0] != '\0' &&
	    strncmp(c->verb, "kv ", 3) == 0)
		refuse_key(c, code, what);
	else
		client_refuse(c, code, hint_of(c->verb), what, "%.*s", length, text);
}
