/*
 * verb_backup_many.c: `backup run` with --all or --tag, a workflow that ends with one expiry.
 */
#include <string.h>

#include "actions/backup/backup_steps.h"
#include "actions/backup/last_backup.h"
#include "actions/engine/workflow.h"
#include "actions/storage/open_backups.h"
#include "actions/vm/verb_vm_many.h"
#include "actions/vm/vm_rows.h"

static struct vm_kept guest; /* large, and used for the length of one call */

static json_t *expiry_child(const struct engine_view *view, json_t *options)
{
	if (view_level(view) < BACKUP_OWNER_LEVEL || json_object_get(options, "keep") == NULL)
		return NULL;
	json_t *arguments = json_pack("{s:O, s:O*}", "keep", json_object_get(options, "keep"),
	                              "repository", json_object_get(options, "repository"));
	json_object_del(options, "keep");
	return workflow_new_child("the expiry", "backup", "expire", arguments);
}

/* Adds to the outcome what its backups lack. */
static void summarize(CONTEXT, struct step_why *outcome)
{
	static const char *const flaws[] = {"not frozen", "with a disk left out",
	                                    "from a DRBD copy in doubt"};
	unsigned counts[3] = {0};
	char text[96];
	for (uint32_t cursor = 0; vm_next(context->view, &cursor, &guest);) {
		struct last_backup last = last_backup_in(context->view, &guest.row.uuid,
		                                         step_argument(context, "repository"));
		if (last.run != context->operation->number)
			continue;
		counts[0] += strcmp(last.consistency, "unfrozen") == 0 ||
		             strcmp(last.consistency, "freeze_failed") == 0;
		counts[1] += last.omits;
		counts[2] += last.unsure >= last.run;
	}
	for (size_t i = 0; i < sizeof counts / sizeof counts[0]; i++) {
		say(text, sizeof text, "%u %s (essaim backup list)", counts[i], flaws[i]);
		if (counts[i] > 0)
			say_more(outcome->text, sizeof outcome->text, text);
	}
	if (step_argument(context, "keep") != NULL &&
	    view_level(context->view) >= BACKUP_OWNER_LEVEL)
		say_more(outcome->text, sizeof outcome->text, context->operation->text);
}

static int plan_backups(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why)
{
	int r = backup_validate_run(context, why);
	backup_note_job(context, out);
	return r != 0 ? r : vm_many_plan(context, expiry_child, out, why);
}

static enum step_verdict check_backup(const struct step_context *context,
                                      const struct engine_request *child, struct step_why *why)
{
	if (child != NULL)
		return strcmp(child->verb, "expire") == 0 &&
		               workflow_state_of(context->operation).done == 0
		           ? STEP_SKIP
		           : STEP_OK;
	vm_many_check(context, NULL, why);
	summarize(context, why);
	return STEP_OK;
}

static bool was_missed(CONTEXT, const struct vm_row *row, const struct last_backup *last)
{
	const char *name = step_argument(context, "name"), *tag = step_argument(context, "tag");
	return last->run != context->operation->number &&
	       row->operation < context->operation->number &&
	       last->saved_seconds <= context->operation->started_wall / SECOND &&
	       ((step_argument(context, "all") != NULL && !backup_is_waived(row)) ||
	        (name != NULL && strcmp(name, row->name) == 0) ||
	        (tag != NULL && backup_list_has(row->tags, tag)));
}

bool backup_workflow_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                          struct step_why *why)
{
	return state == OPERATION_DONE || last_backup_fail_each(context, was_missed, out);
}

const struct verb verb_many_backup = {.noun = "backup",
                                      .verb = "run",
                                      WORKFLOW_OF(vm_many_applies),
                                      .plan = plan_backups,
                                      .rows = backup_workflow_rows,
                                      .workflow = check_backup};
