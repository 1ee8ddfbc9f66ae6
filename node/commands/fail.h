/*
 * fail.h: an error as people and programs get it: what failed, why, and the command that helps.
 */
#ifndef ESSAIM_CLI_FAIL_H
#define ESSAIM_CLI_FAIL_H

#include <jansson.h>
#include <stdbool.h>

#include "node/commands/error_code.h"

struct failure {
	int code;
	char name[32]; /* of error_code.h; empty: the general one for the exit code */
	enum refusal_cause cause;
	char what[256];
	char why[1280]; /* may be a list: reasons.h */
	char hint[256]; /* empty: no command helps */
	bool one_line;  /* in JSON, because it ends a stream of lines */
	bool answered;  /* the daemon's own words */
	bool older_daemon; /* it does not know the request */
	json_t *report; /* what is printed along with --json: `doctor` of a join; or NULL */
};

/* Fills all but the hint (which becomes empty); returns `code`. Texts too long are cut. */
int failure_set(struct failure *f, int code, const char *what, const char *why);
void failure_hint(struct failure *f, const char *format, ...) __attribute__((format(printf, 2, 3)));

/* After failure_set: gives the error its stable name. Returns the exit code, which stays as it is. */
int failure_name(struct failure *f, enum error_code code);
bool failure_is(const struct failure *f, enum error_code code);

/* Both return CAUSE_OTHER for an unknown one. See old_sentences.c. */
enum refusal_cause cause_named(const char *name);
enum refusal_cause cause_of_old_sentence(const char *text, size_t size);
/* Whether the dry run of a restore by 0.2.0 needs a confirmation. */
bool old_plan_replaces_guest(const char *text);

/* From a final frame's {"code","cause","what","why","hint"}; all of them may be missing. */
int failure_from_json(struct failure *f, int code, const json_t *error);

/* Is `why` a list, with "\nREASON\tCOMMAND" for each reason? */
bool reasons_listed(const char *why);
/* [{"why", "command"}]; empty if it is no list. */
json_t *reasons_json(const char *why);

#endif
