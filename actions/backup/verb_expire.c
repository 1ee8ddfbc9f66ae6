/*
 * verb_expire.c: the expiry after a backup. A run of several guests ends with one `backup expire`,
 * so that it lists, verifies and prunes the repository only once.
 */
#include <errno.h>
#include <string.h>

#include "actions/backup/backup_steps.h"
#include "actions/backup/coverage.h"
#include "actions/backup/last_backup.h"
#include "actions/engine/workflow.h"
#include "actions/storage/open_backups.h"
#include "actions/vm/migration/vm_leave.h"
#include "actions/vm/replicas/vm_survivor.h"
#include "actions/vm/vm_rows.h"

static struct vm_kept guest; /* large, and used for the length of one call */

/* ---- the steps of any expiry ---- */

/* restic does not store again what it believes it has, so the new backup may share the damage. */
CHECK(backup_repository_is_intact)
{
	struct repository repository;
	if (backup_repository_of(context, &repository, why) && repository.damaged != 0)
		return verdict_why(why, STEP_FAILED,
		                   "a check has found '%s' damaged (essaim op show %llu), so this "
		                   "backup may be damaged too, and nothing expires. Use another "
		                   "repository, or repair it and run essaim backup check %s",
		                   repository.name, (unsigned long long)repository.damaged,
		                   repository.name);
	why->text[0] = '\0';
	return STEP_OK;
}

/* A prune also moves the data of backups that stay, so nothing at all expires. */
CHECK(backup_is_not_restored)
{
	char repository[NAME_MAX_SIZE + 1] = "";
	memo_get(context->memo, "repository", repository, sizeof repository);
	uint64_t restore = backup_open_restore(context->view, repository);
	if (restore != 0)
		memo_set_hex(context->memo, "restore", restore);
	return restore != 0 || memo_get_hex(context->memo, "restore") != 0 ? STEP_SKIP : STEP_OK;
}

BUILD(backup_verify)
{
	return backup_call(context, "verify", json_object(), NULL, out, why);
}

JUDGE(backup_verified)
{
	if (result->code == 0)
		memo_set(context->memo, "verified", "yes");
	return backup_checked(context, result, why);
}

bool backup_call_expire(CONTEXT, json_t *request, struct command_line *out, struct step_why *why)
{
	json_object_update_new(request,
	                       json_pack("{s:s, s:b}", "keep", step_argument(context, "keep"),
	                                 "verified", volume_memo_is(context, "verified", "yes")));
	json_t *jobs = json_object();
	struct registry_row row;
	for (uint32_t cursor = 0;
	     context->view->next_row(context->view->context, REGISTRY_JOB, &cursor, &row);) {
		if (job_makes_backups(row.job))
			json_object_set(jobs, row.job->name, json_true());
	}
	json_object_set_new(request, "jobs", jobs);
	return backup_call(context, "expire", request, NULL, out, why);
}

bool backup_expiry_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	unsigned long long restore = memo_get_hex(context->memo, "restore");
	if (restore != 0)
		verdict_why(
		    why, STEP_OK,
		    "nothing has expired, because operation %llu is restoring from the repository",
		    restore);
	return backup_damage_rows(context, out);
}

/* ---- backup expire ---- */

/* The host that has written the latest backup is known to reach the repository. */
static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	struct repository repository;
	struct engine_member node;
	uint64_t latest = 0;
	int r = backup_plan_repository(context, &repository, out, why);
	for (uint32_t cursor = 0; r == 0 && vm_next(context->view, &cursor, &guest);) {
		uint64_t run = last_backup_in(context->view, &guest.row.uuid, repository.name).run;
		if (run <= latest ||
		    (!vm_survivor(context->view, &guest.row, &node) &&
		     !view_member_by_id(context->view, guest.row.node, &node)) ||
		    node.state == UNREACHABLE)
			continue;
		latest = run;
		out->targets[0] = node.id;
		out->target_count = 1;
		say(out->subject, sizeof out->subject, "%s on %s", repository.name, node.name);
	}
	if (r != 0 || latest != 0)
		return r;
	verdict_why(why, STEP_FAILED, "no host of a saved guest answers: essaim node list");
	return -EHOSTUNREACH;
}

static CHECK(may_expire)
{
	struct backup_run run;
	uint8_t name[OPERATION_NAME_SIZE];
	struct registry_row row;
	operation_name(&context->operation->id, name);
	if (!context->view->row(context->view->context, REGISTRY_OPERATION,
	                        (struct bytes){name, sizeof name}, &row) ||
	    !backup_run_of(context, &run))
		return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	return backup_repository_is_intact(context, why) == STEP_OK
	           ? backup_is_not_restored(context, why)
	           : STEP_FAILED;
}

/* Only the ledger knows whether a run failed, or came into doubt, after its backup was written. */
static BUILD(expire)
{
	char uuid[VM_UUID_TEXT];
	struct repository repository;
	struct backup_run run;
	if (!backup_run_of(context, &run) || !backup_repository_of(context, &repository, why))
		return false;
	json_t *spared = json_object();
	for (uint32_t cursor = 0; vm_next(context->view, &cursor, &guest);) {
		vm_uuid_text(&guest.row.uuid, uuid);
		if (last_backup_in(context->view, &guest.row.uuid, repository.name).unsure >=
		    run.number)
			json_object_set(spared, uuid, json_true());
	}
	return backup_call_expire(
	    context, json_pack("{s:I, s:o}", "run", (json_int_t)run.number, "spared", spared), out,
	    why);
}

static bool was_saved(CONTEXT, const struct vm_row *row, const struct last_backup *last)
{
	return last->run != 0 && last->run == workflow_parent(&context->operation->id);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	return backup_expiry_rows(context, state, out, why) &&
	       (state == OPERATION_DONE || last_backup_fail_each(context, was_saved, out));
}

static const struct verb_step steps[] = {BACKUP_LONG_STEP("verify the backups", .check = may_expire,
                                                          .act = {backup_verify, backup_verified}),
                                         {.name = "expire old backups",
                                          .check = may_expire,
                                          .act = {expire, backup_checked},
                                          .repeatable = true,
                                          .cancellable = true,
                                          .timeout = DISKS_COPY_TIMEOUT}};

static const struct verb_argument arguments[] = {
    {"keep", ARGUMENT_TEXT, true, "which backups stay"},
    {"repository", ARGUMENT_TEXT, false, "default: the only one"},
};

const struct verb verb_backup_expire = {
    .noun = "backup",
    .verb = "expire",
    .help = "expire what the backups of its workflow replace",
    .level = BACKUP_OWNER_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .deadline = DISKS_DEADLINE,
    .plan = plan,
    .rows = rows,
    .silence = backup_silence,
};
