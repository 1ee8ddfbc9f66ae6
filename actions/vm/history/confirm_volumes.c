/*
 * confirm_volumes.c: a confirmation is a workflow if some of the kept disks are still volumes.
 */
#include <errno.h>
#include <string.h>

#include "actions/engine/workflow.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/volume_rows.h"
#include "actions/verbs.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/kept_successor.h"

static struct disk_list kept; /* large, and used for the length of one call */

/* What kept_is_meant takes. Valid until the next call. */
static const char *title_of(const struct plan_context *context)
{
	static struct vm_kept machine;
	static char uuid[VM_UUID_TEXT];
	if (strcmp(context->noun, "volume") == 0)
		return arguments_get(context->arguments, "volume");
	uuid[0] = '\0';
	if (vm_find(context->view, arguments_get(context->arguments, "name"), &machine, NULL))
		vm_uuid_text(&machine.row.uuid, uuid);
	return uuid;
}

/* Valid until the next call. */
static struct plan_context with_confirmed(const struct plan_context *context)
{
	static char confirmed[OPERATION_MEMO_MAX + 1];
	struct plan_context result = *context;
	const char *title = title_of(context);
	confirmed[0] = '\0';
	for (uint32_t cursor = 0; kept_next_plain(context->view, &cursor, &kept);) {
		if (kept_is_confirmed(context->view, &kept, title))
			memo_set(confirmed, kept.tag, "due");
	}
	result.confirmed = confirmed;
	return result;
}

static const char *assumption(const struct plan_context *context)
{
	return arguments_get(context->arguments, ASSUME_UNUSED_KEY);
}

/* Those of deleted machines, or else those that restores replaced. The caller owns the list. */
static json_t *volume_removals(const struct plan_context *context, bool deleted)
{
	char title[DISK_OWNER_SIZE];
	const struct plan_context confirming = with_confirmed(context);
	const char *meant = title_of(context);
	struct step_why ignored;
	struct volume_row volume;
	struct engine_member node;
	json_t *children = json_array();
	for (uint32_t cursor = 0; kept_next_plain(context->view, &cursor, &kept);) {
		if (!kept_is_confirmed(context->view, &kept, meant) ||
		    (kept.deleted[0] != '\0') != deleted)
			continue;
		for (uint32_t i = 0; i < kept.count; i++) {
			if (!kept_volume_find(context->view, &kept, i, &volume) ||
			    kept_disk_is_needed(&confirming, &kept, i, &ignored) ||
			    (volume.node != 0 &&
			     !view_member_by_id(context->view, volume.node, &node)))
				continue;
			say(title, sizeof title, "%s/%s", volume.storage, volume.name);
			json_array_append_new(
			    children,
			    workflow_new_child(
				title, "volume", "remove",
				json_pack("{s:s, s:s*, s:s*, s:s*}", "volume", title,
			                  ASSUME_UNUSED_KEY, assumption(context), "confirms",
			                  view_level(context->view) >= HISTORY_LEVEL ? meant : NULL,
			                  "node", volume.node == 0 ? NULL : node.name)));
		}
	}
	return children;
}

static bool has_volumes(const struct plan_context *context)
{
	json_t *deleted = volume_removals(context, true),
	       *replaced = volume_removals(context, false);
	bool any = json_array_size(deleted) + json_array_size(replaced) > 0;
	json_decref(deleted);
	json_decref(replaced);
	return any && arguments_get(context->arguments, "forget") == NULL &&
	       arguments_get(context->arguments, "child") == NULL;
}

static int try_removals(const struct plan_context *context, const json_t *removals,
                        struct operation_plan *out, struct step_why *why)
{
	int r = 0;
	for (size_t i = 0; r == 0 && i < json_array_size(removals); i++)
		r = workflow_try_child(&verbs, context, json_array_get(removals, i), out->told,
		                       why);
	return r;
}

/* For the audit log. */
static void note_guest(const struct engine_view *view, const char *title, char *memo)
{
	for (uint32_t cursor = 0; kept_next_plain(view, &cursor, &kept);) {
		if (kept_is_confirmed(view, &kept, title))
			memo_set(memo, "guest", kept.owner);
	}
}

/* A replaced volume goes last, since the child for the files first checks the new disks. */
static int plan_removals(const struct plan_context *context, struct operation_plan *out,
                         struct step_why *why)
{
	char title[OPERATION_SUBJECT_MAX + 1];
	say(title, sizeof title, "%s", title_of(context));
	if (kept_title_is_ambiguous(context->view, title, why) ||
	    kept_is_no_longer_due(context, title, why))
		return -EINVAL;
	json_t *children = volume_removals(context, true),
	       *replaced = volume_removals(context, false);
	json_array_append_new(
	    children, workflow_new_child("its files", "volume", "confirm",
	                                 json_pack("{s:s, s:s, s:s*}", "volume", title, "child",
	                                           "yes", ASSUME_UNUSED_KEY, assumption(context))));
	for (size_t i = 0; i < json_array_size(replaced); i++)
		json_array_append_new(children, json_incref(json_array_get(replaced, i)));
	note_guest(context->view, title, out->memo);
	int r = try_removals(context, children, out, why);
	if (r == 0)
		r = workflow_plan_children(context, "the kept volumes", title, children, out, why);
	json_decref(children);
	json_decref(replaced);
	return r;
}

#define REMOVALS(name)                                                                             \
	.noun = (name), .verb = "confirm", WORKFLOW_OF(has_volumes), .plan = plan_removals,        \
	.workflow = workflow_allow_child

const struct verb verb_confirm_workflow = {REMOVALS("volume")};
const struct verb verb_vm_confirm_workflow = {REMOVALS("vm")};
