/*
 * revert_workflow.c: a revert that first gives back their names to volumes which `vm delete` has
 * renamed.
 */
#include <string.h>

#include "actions/engine/workflow.h"
#include "actions/storage/volume_rows.h"
#include "actions/verbs.h"
#include "actions/vm/history/revert.h"

static json_t *new_rename(const struct engine_view *view, const struct volume_row *volume,
                          const char *from, const char *to)
{
	char title[DISK_OWNER_SIZE];
	struct engine_member node;
	bool local = view_member_by_id(view, volume->node, &node);
	say(title, sizeof title, "%s/%s", volume->storage, from);
	return workflow_new_child(title, "volume", "rename",
	                          json_pack("{s:s, s:s, s:s*}", "volume", title, "new", to, "node",
	                                    local ? node.name : NULL));
}

static bool is_needed(const struct revert *r, const struct disk_list *record,
                      const struct volume_row *volume)
{
	bool needed = strcmp(record->tag, r->record.tag) == 0;
	for (uint32_t i = 0; i < r->repointed; i++)
		needed |= strcmp(r->returning.disks[i].to.tag, volume->tag) == 0;
	return needed;
}

/* The caller owns the list. */
static json_t *list_renames(const struct plan_context *context)
{
	static struct disk_list record; /* Both are too large for the stack. */
	static struct operation_plan trial;
	char name[VOLUME_TITLE_MAX + 1];
	struct volume_row volume, other;
	struct step_why ignored;
	struct revert *r = revert_planned();
	json_t *children = json_array();
	memset(&trial, 0, offsetof(struct operation_plan, blob));
	memo_set(trial.memo, MEMO_COMMITTED, "0");
	bool whole = view_level(context->view) >= HISTORY_LEVEL &&
	             revert_plan(context, &trial, &ignored) == 0 && r->whole;
	r->why = NULL;
	for (uint32_t cursor = 0; whole && kept_next_plain(context->view, &cursor, &record);) {
		for (uint32_t i = 0; record.deleted[0] != '\0' && i < record.count; i++) {
			if (!kept_volume_find(context->view, &record, i, &volume) ||
			    !is_needed(r, &record, &volume))
				continue;
			memcpy(name, record.disks[i].from.volume, sizeof name);
			if (volume_find(context->view, volume.storage, name, volume.node, &other,
			                NULL))
				revert_other_name(r, &record.disks[i].from, name);
			json_t *child = new_rename(context->view, &volume, volume.name, name);
			json_object_set_new(child, "undo",
			                    new_rename(context->view, &volume, name, volume.name));
			json_array_append_new(children, child);
		}
	}
	return children;
}

static bool has_renames(const struct plan_context *context)
{
	json_t *children =
	    arguments_get(context->arguments, "child") == NULL ? list_renames(context) : NULL;
	size_t count = json_array_size(children);
	json_decref(children);
	return count > 0;
}

static int plan_workflow(const struct plan_context *context, struct operation_plan *out,
                         struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name");
	json_t *children = list_renames(context);
	json_array_append_new(
	    children,
	    workflow_new_child(name, "vm", "revert",
	                       json_pack("{s:s, s:s*, s:s, s:s}", "name", name, "confirm",
	                                 arguments_get(context->arguments, "confirm"), "to",
	                                 revert_planned()->record.tag, "child", "yes")));
	memo_set(out->memo, "guest", revert_planned()->record.owner);
	int status = 0;
	for (size_t i = json_array_size(children); status == 0 && i > 0; i--)
		status = workflow_try_child(&verbs, context, json_array_get(children, i - 1),
		                            out->told, why);
	if (status == 0)
		status =
		    workflow_plan_children(context, "the kept volumes", name, children, out, why);
	json_decref(children);
	return status;
}

const struct verb verb_revert_workflow = {.noun = "vm",
                                          .verb = "revert",
                                          WORKFLOW_OF(has_renames),
                                          .plan = plan_workflow,
                                          .workflow = workflow_allow_child};
