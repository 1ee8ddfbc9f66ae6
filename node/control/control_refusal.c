/*
 * Turns the core's negative answers into errors for a client.
 */
#include <stdio.h>
#include <string.h>

#include "actions/view_names.h"
#include "gossip/ledger/ledger.h"
#include "node/body_clock.h"
#include "node/control/control_client.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

static bool begins_with(struct bytes text, const char *prefix)
{
	return text.size >= strlen(prefix) && memcmp(text.data, prefix, strlen(prefix)) == 0;
}

/* An answer carries only a sentence. These sentences are the same in every release. */
enum error_code refusal_code(const struct answer *answer)
{
	const struct {
		const char *text;
		enum error_code code;
	} known[] = {
	    {outcome_text(LEDGER_VERSION), ERROR_VERSION_MISMATCH},
	    {outcome_text(LEDGER_NOT_FOUND), ERROR_KEY_NOT_FOUND},
	    {outcome_text(LEDGER_MEMBER_UNKNOWN), ERROR_NODE_NOT_FOUND},
	    {outcome_text(LEDGER_TOKEN_UNKNOWN), ERROR_NOT_FOUND},
	    {outcome_text(LEDGER_NAME_TAKEN), ERROR_ALREADY_EXISTS},
	    {outcome_text(LEDGER_FULL), ERROR_LIMIT_REACHED},
	    {outcome_text(LEDGER_TAGS_FULL), ERROR_TOO_LARGE},
	    {outcome_text(LEDGER_LOCK_HELD), ERROR_LOCK_HELD},
	    {outcome_text(LEDGER_LOCK_LOST), ERROR_LOCK_LOST},
	    {outcome_text(LEDGER_WAITERS_FULL), ERROR_LIMIT_REACHED},
	    {outcome_text(LEDGER_LOCKS_FULL), ERROR_LIMIT_REACHED},
	    {outcome_text(LEDGER_ACCOUNT_EXISTS), ERROR_ALREADY_EXISTS},
	    {outcome_text(LEDGER_ACCOUNT_UNKNOWN), ERROR_NOT_FOUND},
	    {outcome_text(LEDGER_ACCOUNT_CHANGED), ERROR_STATE_CONFLICT},
	    {outcome_text(LEDGER_ACCOUNTS_FULL), ERROR_LIMIT_REACHED},
	    {"this node has too many requests", ERROR_LIMIT_REACHED},
	    {"this node is not a member", ERROR_NOT_MEMBER},
	    {NO_SUCH_NODE, ERROR_NODE_NOT_FOUND},
	    {NO_SUCH_STORAGE, ERROR_STORAGE_NOT_FOUND},
	    {NO_SUCH_VOLUME, ERROR_VOLUME_NOT_FOUND},
	    {NO_SUCH_VM, ERROR_VM_NOT_FOUND},
	    {"the ledger is full", ERROR_LEDGER_FULL},
	    {"not before every member runs", ERROR_UPGRADE_REQUIRED},
	};
	for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
		if (begins_with(answer->text, known[i].text))
			return known[i].code;
	}
	return ERROR_FAILED;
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
		client_refuse(c, 4, "essaim status", "the outcome is unknown", "%.*s", length,
		              text);
		return;
	case ANSWER_DONE:
	case ANSWER_REFUSED:
	case ANSWER_BUSY:
	case ANSWER_PROGRESS:
		break;
	}
	snprintf(what, sizeof what, "'%s' was refused", c->verb);
	enum error_code code = refusal_code(answer);
	if ((code == ERROR_KEY_NOT_FOUND || code == ERROR_VERSION_MISMATCH) && c->key[0] != '\0' &&
	    begins_with(text_bytes(c->verb), "kv "))
		refuse_key(c, code, what);
	else
		client_refuse(c, code, hint_of(c->verb), what, "%.*s", length, text);
}
