/*
 * scripting.h: the commands of docs/scripting.md that need more than a row of the table.
 */
#ifndef ESSAIM_CLI_SCRIPTING_H
#define ESSAIM_CLI_SCRIPTING_H

#include "node/commands/commands.h"

int lock_run_perform(struct invocation *in, struct failure *f);     /* lock_run.c */
int wait_perform(struct invocation *in, struct failure *f);         /* wait.c */
int prepare_event(struct invocation *in, struct failure *f);        /* prepare.c */
int lock_acquire_perform(struct invocation *in, struct failure *f); /* lock_run.c */
int lock_release_perform(struct invocation *in, struct failure *f); /* lock_release.c */
int prepare_txn(struct invocation *in, struct failure *f);          /* kv_txn.c */
/* Warns if these arguments of essaim are a `lock run` that takes an option from its command. */
void lock_run_warn(int count, char *const *words);

/* show/show_scripting.c */
void show_lock_acquired(const struct invocation *in, const json_t *result);
void show_lock_released(const struct invocation *in, const json_t *result);
void show_checks(const struct invocation *in, const json_t *result);
void show_keys_deleted(const struct invocation *in, const json_t *result);
void show_transaction(const struct invocation *in, const json_t *result);
void show_locks(const struct invocation *in, const json_t *result);
void show_lock_dry_run(const struct invocation *in, const json_t *result);
void show_cluster_event(const struct invocation *in, const json_t *event);
void show_cluster_events(const struct invocation *in, const json_t *result);
void show_event_sent(const struct invocation *in, const json_t *result);
void show_tags_set(const struct invocation *in, const json_t *result);
/* The object's "tags" as "KEY=VALUE, ...", or "-". Valid until the next call. */
const char *show_tags(const json_t *object);

#endif
