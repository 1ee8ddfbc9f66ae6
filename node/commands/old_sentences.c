/*
 * old_sentences.c: the causes of refusals by release 0.2.0 and older, which send only a sentence.
 *
 * No other file may match essaim's own sentences (tests/purity/sentences.py). These are the texts
 * of those releases, so they do not follow later changes of wording.
 */
#include "node/commands/fail.h"

static const struct {
	const char *beginning;
	enum refusal_cause cause;
} sentences[] = {
    {"the row has another version", CAUSE_VERSION},
    {"there is no such row", CAUSE_NO_KEY},
    {"there is no such member", CAUSE_NO_NODE},
    {"the token is unknown", CAUSE_NOT_FOUND},
    {"another member has this name", CAUSE_EXISTS},
    {"128 tokens are valid", CAUSE_LIMIT},
    {"a node's tags would exceed", CAUSE_TOO_LARGE},
    {"the lock is held", CAUSE_LOCK_HELD},
    {"the ticket has expired or was released", CAUSE_LOCK_LOST},
    {"the lock has reached the limit", CAUSE_LIMIT},
    {"the cluster has reached the limit", CAUSE_LIMIT},
    {"an account of that name exists", CAUSE_EXISTS},
    {"there is no account of that name", CAUSE_NOT_FOUND},
    {"the account was changed at the same time", CAUSE_CONFLICT},
    {"no member is called ", CAUSE_NO_NODE},
    {"no storage is called ", CAUSE_NO_STORAGE},
    {"no managed volume is called ", CAUSE_NO_VOLUME},
    {"no managed virtual machine is called ", CAUSE_NO_VM},
    {"the ledger is full", CAUSE_LEDGER_FULL},
    {"not before every member runs", CAUSE_OLD_MEMBERS},
    {"its definition was changed meanwhile", CAUSE_CHANGED},
    {"the console is in use", CAUSE_CONSOLE_IN_USE},
    {"this node already has a cluster", CAUSE_HAS_CLUSTER},
    {"unknown command", CAUSE_UNKNOWN_COMMAND},
};

enum refusal_cause cause_of_old_sentence(const char *text, size_t size)
{
	for (size_t i = 0; i < sizeof sentences / sizeof sentences[0]; i++) {
		size_t length = strlen(sentences[i].beginning);
		if (size >= length && memcmp(text, sentences[i].beginning, length) == 0)
			return sentences[i].cause;
	}
	return CAUSE_OTHER;
}

bool old_plan_replaces_guest(const char *text)
{
	return strncmp(text, "replace ", strlen("replace ")) == 0;
}
