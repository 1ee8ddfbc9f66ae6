/*
 * backup_steps.h: what `backup run`, `check` and `remove` share. Their memo has `repository`.
 */
#ifndef ESSAIM_BACKUP_STEPS_H
#define ESSAIM_BACKUP_STEPS_H

#include "actions/backup/verb_backup.h"

/* Finds the request's repository, locks it and notes it in the memo. Returns 0 or -errno. */
int backup_plan_repository(const struct plan_context *context, struct repository *repository,
                           struct operation_plan *out, struct step_why *why);
bool backup_repository_of(CONTEXT, struct repository *out, struct step_why *why);
enum silence_action backup_silence(CONTEXT, node_id node, struct step_why *why);
/* Succeeds with the first line of what the helper has printed. */
enum step_verdict backup_report(const char *text, struct step_why *why);
JUDGE(backup_reported);

/* ---- backup_plan.c ---- */

int backup_plan_run(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *why);
int backup_validate_run(const struct plan_context *context, struct step_why *why);
bool backup_is_of_container(const struct plan_context *context);

#define BACKUP_LONG_STEP(title, ...)                                                               \
	{                                                                                          \
		.name = (title), .repeatable = true, .harmless = true, .cancellable = true,        \
		.timeout = DISKS_COPY_TIMEOUT, __VA_ARGS__                                         \
	}

#endif
