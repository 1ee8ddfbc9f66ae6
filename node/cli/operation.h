/*
 * operation.h: commands that are operations: started, then watched until they end.
 *
 *     words --op start--> number --op wait--> its end
 *                          | Ctrl-C, --detach: it goes on      ^ | the daemon or the master went away:
 *                          v how to find it again is said      \-/ a pause, then asked again by number
 */
#ifndef ESSAIM_CLI_OPERATION_H
#define ESSAIM_CLI_OPERATION_H

#include "node/cli/commands.h"
#include "node/cli/fail.h"

/* A row whose words name a verb of the engine. What does not fit an argument goes as the text "blob". */
int operation_perform(struct invocation *in, struct failure *f);
/* One that a row needs beside its own: started, and waited for. Takes `arguments` over; "blob" among them as above. */
int operation_run(const struct invocation *in, const char *noun, const char *verb, json_t *arguments, struct failure *f);
/* The same with progress, but nothing on stdout. */
int operation_run_quietly(const struct invocation *in, const char *noun, const char *verb, json_t *arguments, struct failure *f);
/* The same without a word: was it done? */
bool operation_aside(const struct invocation *in, const char *noun, const char *verb, json_t *arguments);
/* A dry run: appends the master's answer to the array `plans`, which may be NULL. Takes `arguments` over. */
int operation_plan(const struct invocation *in, const char *noun, const char *verb, json_t *arguments, json_t *plans, struct failure *f);
/* Prints them as the answer to one --dry-run. */
void operation_show_plans(const struct invocation *in, const json_t *plans);
/* Cancels it, and waits until it has ended, however. */
int operation_end(const struct invocation *in, long long number, struct failure *f);
/* `op wait` */
int operation_wait_perform(struct invocation *in, struct failure *f);
/* `op cancel` */
int operation_cancel_perform(struct invocation *in, struct failure *f);
/* `job add NAME … -- NOUN VERB …` */
int job_add_perform(struct invocation *in, struct failure *f);

/* OP of `op show`, `op wait`, `op cancel`: a number. */
int operation_prepare(struct invocation *in, struct failure *f);

/* The arguments of a row as the engine takes them: {"NAME": "VALUE" | ["VALUE", …]}; caller owns it. */
json_t *operation_arguments(const struct invocation *in);

#endif
