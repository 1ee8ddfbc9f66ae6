#include "actions/drbd/replace_plan.h"

#include <errno.h>
#include <string.h>

#include "actions/engine/workflow.h"
#include "actions/verbs.h"
#include "actions/view_names.h"

struct replacement {
	struct storage_row storage; /* zeroed if a classic resource has none */
	struct drbd_row first;
	bool whole_storage;
	const char *mode; /* NULL: none */
	struct engine_member survivor, old, with;
};

static const char *given(const struct plan_context *context, const char *name)
{
	return arguments_get(context->arguments, name);
}

static uint32_t resources_on(const struct engine_view *view, const char *storage,
                             struct drbd_row *out_any)
{
	struct drbd_row row;
	uint32_t count = 0;
	for (uint32_t cursor = 0; drbd_next(view, &cursor, &row, NULL);) {
		if (strcmp(row.storage, storage) == 0 && row.phase != DRBD_REMOVING && count++ == 0)
			*out_any = row;
	}
	return count;
}

static int take_subject(const struct plan_context *context, struct replacement *out,
                        struct step_why *why)
{
	const char *name = given(context, "name");
	out->whole_storage = storage_find(context->view, name, &out->storage, NULL) &&
	                     storage_has(&out->storage, CAPABILITY_REPLICATED_VOLUMES);
	if (out->whole_storage && resources_on(context->view, name, &out->first) == 0)
		return DRBD_REFUSE(
		    why, -ENOENT,
		    "the storage '%s' has no volumes: essaim storage set %s --nodes A,B", name,
		    name);
	int r = out->whole_storage ? 0 : drbd_named(context->view, name, &out->first, why);
	if (r == 0 && !storage_find(context->view, out->first.storage, &out->storage, NULL))
		out->storage = (struct storage_row){0};
	return r;
}

/* A node that was removed has no name any more, and a reinstalled one has a new ID. */
static int old_side(const struct plan_context *context, struct replacement *out)
{
	struct engine_member member;
	if (view_member_by_name(context->view, given(context, "node"), &member) &&
	    drbd_side_of(context->view, &out->first, member.id) >= 0) {
		out->old = member;
		return drbd_side_of(context->view, &out->first, member.id);
	}
	for (int side = 0; side < 2; side++) {
		if (!drbd_member(context->view, &out->first, side, &member))
			return side;
	}
	/* The same command again, after a failure. */
	node_id retired = view_known_as(context->view, out->first.retired.node);
	bool names_retired = view_member_by_name(context->view, given(context, "node"), &member)
	                         ? member.id == retired
	                         : !view_member_by_id(context->view, retired, &member);
	if (out->first.retired.node == 0 || !names_retired)
		return -1;
	drbd_member(context->view, &out->first, (int)out->first.retired_side, &out->old);
	return (int)out->first.retired_side;
}

static int take_mode(const struct plan_context *context, int side, struct replacement *out,
                     struct step_why *why)
{
	const struct drbd_row *row = &out->first;
	if (given(context, "missing") != NULL) {
		out->mode = "missing";
		return row->copies[side].missing
		           ? 0
		           : DRBD_REFUSE(why, -EEXIST, "that copy has been built already");
	}
	if (row->retired.node == 0 || (int)row->retired_side != side || out->with.id != out->old.id)
		return 0;
	/* The replacement was complete, and has failed since. */
	if (row->retired.outdated == 0 && row->copies[side].outdated != 0)
		return 0;
	out->mode = row->retired.outdated != 0 ? "resume" : "finish";
	if (!view_member_by_id(context->view, view_known_as(context->view, row->retired.node),
	                       &out->old))
		out->old = (struct engine_member){0};
	return 0;
}

static int take_hosts(const struct plan_context *context, struct replacement *out,
                      struct step_why *why)
{
	const struct engine_view *view = context->view;
	struct drbd_row any;
	int side = old_side(context, out);
	if (side < 0)
		return DRBD_REFUSE(why, -EINVAL, "'%.80s' has no copy of '%s': essaim drbd show %s",
		                   given(context, "node"), given(context, "name"), out->first.name);
	if (!view_member_by_name(view, given(context, "with"), &out->with))
		return refuse_unknown_node(view, given(context, "with"), why);
	int r = drbd_require_host(view, out->first.copies[1 - side].node, &out->survivor, why);
	if (r < 0)
		return r;
	if (out->with.id == out->survivor.id || out->with.role == ROLE_WITNESS)
		return DRBD_REFUSE(
		    why, -EINVAL, "'%s' %s: choose another node for --with", out->with.name,
		    out->with.role == ROLE_WITNESS ? "is a witness" : "has the other copy");
	r = take_mode(context, side, out, why);
	if (r < 0 || !storage_has(&out->storage, CAPABILITY_REPLICATED_VOLUMES))
		return r;
	if (!out->whole_storage && given(context, "child") == NULL && out->mode == NULL &&
	    out->with.id != out->old.id && resources_on(view, out->storage.name, &any) > 1)
		return DRBD_REFUSE(why, -EINVAL,
		                   "all volumes of a storage are on the same two nodes: essaim "
		                   "drbd replace %s --node %s --with %s",
		                   out->storage.name, out->old.id != 0 ? out->old.name : "OLD",
		                   out->with.name);
	return storage_holds_copies(view, out->storage.source, out->with.id, why);
}

int replace_check_resources(CONTEXT, node_id survivor, struct step_why *why)
{
	char title[DRBD_TITLE_SIZE];
	struct drbd_row row;
	for (uint32_t cursor = 0; drbd_selected(context, &cursor, &row, NULL);) {
		int side = drbd_side_of(context->view, &row, survivor),
		    r = drbd_require_ready(&row, why);
		if (r == 0 &&
		    volume_memo_is(context, "old", "answers")) /* else nothing is deleted */
			r = drbd_require_unsplit(context->view, &row, why);
		if (r < 0)
			return r;
		if (row.adopted || row.size == 0)
			return DRBD_REFUSE(why, -ENOTSUP,
			                   "'%s' was adopted, and essaim does not rewrite its "
			                   "configuration: replace the copy with drbdadm",
			                   row.name);
		if (side < 0 || row.copies[side].outdated != 0)
			return DRBD_REFUSE(why, -EINVAL,
			                   "the copy of '%s' that would stay is outdated, so "
			                   "writes would be lost: essaim help drbd use-copy",
			                   drbd_title(&row, title));
	}
	return 0;
}

int replace_plan(const struct plan_context *context, struct operation_plan *out,
                 struct step_why *why)
{
	static const struct operation_row no_operation;
	char lock[STORAGE_LOCK_MAX];
	struct replacement r = {0};
	int code = take_subject(context, &r, why);
	if (code == 0)
		code = take_hosts(context, &r, why);
	if (code == 0 && given(context, "network") != NULL)
		code = storage_take_network(given(context, "network"), &r.storage, why);
	if (code < 0)
		return code;
	if (r.whole_storage)
		drbd_select_storage(out->memo, r.storage.name);
	else
		drbd_select_resource(out->memo, r.first.name);
	bool old_answers = r.old.id != 0 && r.old.state != UNREACHABLE &&
	                   !view_is_declared_dead(context->view, r.old.id);
	bool exclusive = given(context, "missing") == NULL;
	if (r.mode != NULL)
		memo_set(out->memo, "mode", r.mode);
	out->target_count = HOSTS;
	out->targets[SURVIVOR] = r.survivor.id;
	out->targets[NEW_HOST] = r.with.id;
	out->targets[OLD_HOST] = old_answers ? r.old.id : r.with.id;
	memo_set(out->memo, "old", old_answers ? "answers" : "away");
	char pool[DRBD_POOL_SIZE];
	drbd_survey_plan(out->memo, &r.storage,
	                 drbd_survey_pool(context->view, &r.storage, pool) ? pool : "");
	storage_lock(r.first.storage, lock);
	if (exclusive)
		locks_add(&out->locks, false, lock);
	drbd_lock(out, r.first.name);
	say(out->subject, sizeof out->subject, "%s", given(context, "name"));
	say(out->told, sizeof out->told,
	    "copy '%s' from %s to new volumes on %s, then %s the old copy on %.80s", out->subject,
	    r.survivor.name, r.with.name,
	    old_answers || strcmp(given(context, "node"), r.with.name) == 0 ? "delete" : "give up",
	    given(context, "node"));
	if (r.mode != NULL && exclusive)
		say(out->told, sizeof out->told,
		    "complete the copy of '%s' on %s, then delete the earlier copy %s",
		    out->subject, r.with.name, r.first.retired.backing);
	code = replace_check_resources(&(struct step_context){.view = context->view,
	                                                      .operation = &no_operation,
	                                                      .memo = out->memo},
	                               r.survivor.id, why);
	return code < 0 ? code
	                : drbd_enter_storage(context->view, r.first.storage, exclusive, out, why);
}

/* ---- a whole storage, one volume at a time ---- */

static bool names_storage(const struct plan_context *context)
{
	struct storage_row storage;
	return view_level(context->view) >= DRBD_DEGRADED_LEVEL &&
	       storage_find(context->view, given(context, "name"), &storage, NULL) &&
	       storage_has(&storage, CAPABILITY_REPLICATED_VOLUMES);
}

/* A repeated command passes over the volumes that have moved already. */
static bool next_to_replace(const struct plan_context *context, uint32_t *cursor,
                            struct replacement *out)
{
	while (drbd_next(context->view, cursor, &out->first, NULL)) {
		if (strcmp(out->first.storage, given(context, "name")) == 0 &&
		    out->first.phase != DRBD_REMOVING && old_side(context, out) >= 0)
			return true;
	}
	return false;
}

static json_t *child_for(const struct plan_context *context, const struct drbd_row *row)
{
	char title[DRBD_TITLE_SIZE];
	return workflow_new_child(drbd_title(row, title), "drbd", "replace",
	                          json_pack("{s:s, s:s, s:s, s:s*, s:s}", "name",
	                                    drbd_title(row, title), "node", given(context, "node"),
	                                    "with", given(context, "with"), "network",
	                                    given(context, "network"), "child", "yes"));
}

static int plan_each(const struct plan_context *context, struct operation_plan *out,
                     struct step_why *why)
{
	struct replacement r = {0};
	json_t *children = json_array();
	int code = take_subject(context, &r, why);
	for (uint32_t cursor = 0; code == 0 && next_to_replace(context, &cursor, &r);) {
		json_t *child = child_for(context, &r.first);
		code = workflow_try_child(&verbs, context, child, out->told, why);
		json_array_append_new(children, child);
	}
	if (code == 0 && json_array_size(children) == 0)
		code = DRBD_REFUSE(why, -EINVAL, "'%.80s' has no copy of '%s': essaim drbd list",
		                   given(context, "node"), given(context, "name"));
	if (code == 0)
		code = workflow_plan_children(context, "the replacement", given(context, "name"),
		                              children, out, why);
	out->deadline = DRBD_DEADLINE;
	json_decref(children);
	return code;
}

static enum step_verdict check_each(CONTEXT, const struct engine_request *child,
                                    struct step_why *why)
{
	const struct plan_context command = {.view = context->view,
	                                     .arguments = &context->operation->arguments};
	struct replacement r = {0};
	if (child != NULL)
		return drbd_named(context->view, arguments_get(&child->arguments, "name"), &r.first,
		                  &(struct step_why){""}) == 0
		           ? STEP_OK
		           : STEP_SKIP;
	if (strcmp(given(&command, "node"), given(&command, "with")) == 0 ||
	    !next_to_replace(&command, &(uint32_t){0}, &r))
		return STEP_OK;
	return verdict_why(why, STEP_FAILED,
	                   "'%s' was created or renamed meanwhile: repeat the command",
	                   r.first.volume);
}

const struct verb verb_drbd_replace_each = {
    .noun = "drbd",
    .verb = "replace",
    WORKFLOW_OF(names_storage),
    .plan = plan_each,
    .workflow = check_each,
};
