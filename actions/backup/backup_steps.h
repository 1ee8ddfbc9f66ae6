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
/* The argument `job`, if it is given, must name a backup job. 0 or -ENOENT. */
int backup_check_job(const struct plan_context *context, struct step_why *why);
bool backup_is_of_container(const struct plan_context *context);

/* ---- verb_maintenance.c ---- */

/* Notes in the memo whether a check has found damage, and backup_damage_rows records that. */
JUDGE(backup_checked);
bool backup_damage_rows(CONTEXT, struct verb_changes *out);

/* ---- verb_backup_many.c ---- */

/* A child that is refused records nothing, so its workflow records the failure. */
bool backup_workflow_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                          struct step_why *why);

/* ---- verb_expire.c ---- */

CHECK(backup_repository_is_intact);
/* STEP_SKIP while a restore reads the repository. backup_expiry_rows then says so. */
CHECK(backup_is_not_restored);
BUILD(backup_verify);
JUDGE(backup_verified);
/* Takes `request`, which says which backups are new. */
bool backup_call_expire(CONTEXT, json_t *request, struct command_line *out, struct step_why *why);
bool backup_expiry_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why);

#define BACKUP_LONG_STEP(title, ...)                                                               \
	{.name = (title),                                                                          \
	 .repeatable = true,                                                                       \
	 .harmless = true,                                                                         \
	 .cancellable = true,                                                                      \
	 .timeout = DISKS_COPY_TIMEOUT,                                                            \
	 __VA_ARGS__}

#endif
