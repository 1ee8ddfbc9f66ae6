/*
 * operation.h: commands that are operations: started, then watched until they end.
 *
 *     words --op start--> number --op wait--> its end
 *                          | Ctrl-C, --detach: it goes on      ^ | the daemon or the master went away:
 *                          v how to find it again is said      \-/ a pause, then asked again by number
 */
#ifndef ESSAIM_CLI_OPERATION_H
#define ESSAIM_CLI_OPERATION_H

#include "node/commands/commands.h"
#include "node/commands/fail.h"

/* A row that is an operation or has a procedure: one request, and then the wait. */
int operation_perform(struct invocation *in, struct failure *f);
/* The master's answer to a dry run of the row's operation, as if it were confirmed. */
int operation_plan(const struct invocation *in, json_t **out_plan, struct failure *f);
/* Waits for one that is already open. */
int operation_follow(const struct invocation *in, json_int_t number, struct failure *f);
/* `op wait` */
int operation_wait_perform(struct invocation *in, struct failure *f);
/* `op cancel` */
int operation_cancel_perform(struct invocation *in, struct failure *f);
/* `job add NAME … -- NOUN VERB …` */
int job_add_perform(struct invocation *in, struct failure *f);
/* Stores the command as the job that in->job describes. */
int job_schedule(const struct invocation *in, struct failure *f);

/* OP of `op show`, `op wait`, `op cancel`: a number. */
int operation_prepare(struct invocation *in, struct failure *f);

#endif
