/*
 * verb_drbd_replace.c: `drbd replace NAME --node OLD --with NEW`.
 *
 * Invariants
 *   1. Until the rows name the new copies, a failure leaves everything as it was.
 *   2. The copy that stays is current by the ledger and by its own kernel, and is only read.
 *   3. A new copy always gets a full synchronization, and the resource gets a new secret.
 *   4. An old copy is deleted only after the new one is synchronized.
 *   5. From DRBD_DEGRADED_LEVEL on, an operation replaces one volume. Connected copies are compared
 *      first. The row keeps the old copy as `retired`, which is committed before it disconnects.
 */
#include <string.h>

#include "actions/drbd/replace_plan.h"
#include "actions/storage/disk_list.h"

#define VARIANT "one volume"

/* ---- the rows ---- */

static int replaced_side(CONTEXT, const struct drbd_row *row)
{
	return drbd_side_of(context->view, row, context->operation->targets[SURVIVOR]) == 0;
}

/* An earlier attempt has recorded the new copy. */
static bool continues(CONTEXT)
{
	return volume_memo_is(context, "mode", "resume") ||
	       volume_memo_is(context, "mode", "finish");
}

/* The new copy has the folder, pool and tag of the old one. */
static bool move_copy(CONTEXT, struct drbd_row *row, struct step_why *why)
{
	char folder[DEVICE_PATH_MAX + 1];
	int side = replaced_side(context, row);
	if (continues(context))
		return true;
	const char *old = row->copies[side].backing;
	say(folder, sizeof folder, "%.*s", (int)(disk_file_name(old) - old), old);
	return drbd_place_copy(context, row, side, context->operation->targets[NEW_HOST], folder,
	                       why);
}

/* Machines can fail over to a working old host until its last copy is replaced. */
static bool old_host_has_more(CONTEXT, const char *storage)
{
	struct drbd_row row;
	if (!volume_memo_is(context, "variant", VARIANT) ||
	    !volume_memo_is(context, "old", "answers"))
		return false;
	for (uint32_t cursor = 0; drbd_next(context->view, &cursor, &row, NULL);) {
		if (strcmp(row.storage, storage) == 0 && row.phase == DRBD_READY &&
		    !volume_memo_is(context, "d.resource", row.name) &&
		    drbd_side_of(context->view, &row, context->operation->targets[OLD_HOST]) >= 0)
			return true;
	}
	return false;
}

/* The complete copy that a failed attempt has kept is worth more than that attempt's new one. */
static void retire_copy(struct drbd_row *row, int side, const struct drbd_copy *old)
{
	bool has_better = row->retired.outdated != 0 && (int)row->retired_side == side;
	if (old->missing || has_better)
		return;
	row->retired = *old;
	row->retired.outdated = row->copies[side].outdated;
	row->retired_side = (uint32_t)side;
}

static bool move_storage(CONTEXT, const char *name, struct verb_changes *out)
{
	const node_id *targets = context->operation->targets;
	struct storage_row storage;
	uint64_t version;
	if (!storage_find(context->view, name, &storage, &version) || storage.node_count != 2 ||
	    storage_on(&storage, targets[NEW_HOST]) || old_host_has_more(context, name))
		return true;
	storage.nodes[storage.nodes[0] == targets[SURVIVOR]] = targets[NEW_HOST];
	return storage_change(out, name, &storage, version);
}

static bool switch_rows(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	char storage[NAME_MAX_SIZE + 1] = "";
	struct drbd_row row;
	uint64_t version;
	if (!memo_is_committed(context->memo))
		return true;
	/* The old host may have gone on alone since the plan. */
	if (!volume_memo_is(context, "switched", "yes") &&
	    replace_check_resources(context, context->operation->targets[SURVIVOR], why) < 0)
		return false;
	for (uint32_t cursor = 0; !out->more && drbd_selected(context, &cursor, &row, &version);) {
		struct drbd_copy *copy = &row.copies[replaced_side(context, &row)], old = *copy;
		memcpy(storage, row.storage, sizeof storage);
		if (!move_copy(context, &row, why))
			return false;
		if (strcmp(old.backing, copy->backing) == 0)
			continue;
		drbd_mark_outdated(copy, version);
		if (volume_memo_is(context, "variant", VARIANT))
			retire_copy(&row, replaced_side(context, &row), &old);
		row.verified_wall = 0;
		row.differing = 0;
		if (!drbd_change(out, &row, false, version))
			return false;
		out->more = out->count == VERB_CHANGES_MAX;
	}
	memo_set(context->memo, "switched", "yes");
	return out->more || move_storage(context, storage, out);
}

static bool advise(CONTEXT, enum operation_state state, struct verb_changes *out,
                   struct step_why *why)
{
	const char *with = step_argument(context, "with");
	if (state != OPERATION_DONE && volume_memo_is(context, "switched", "yes"))
		verdict_why(why, STEP_OK,
		            "the new copy is not complete; to start it again: essaim drbd replace "
		            "%s --node %s --with %s",
		            step_argument(context, "name"), with, with);
	else if (state == OPERATION_DONE && volume_memo_is(context, "old", "away") &&
	         strcmp(step_argument(context, "node"), with) != 0)
		verdict_why(why, STEP_OK,
		            "the old copy stays on the absent host, and can no longer connect");
	return true;
}

static bool finish_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	const node_id *targets = context->operation->targets;
	char title[DRBD_TITLE_SIZE];
	struct drbd_row row;
	uint64_t version;
	if (!drbd_selected(context, &(uint32_t){0}, &row, &version) || row.retired.node == 0)
		return true;
	node_id host = view_known_as(context->view, row.retired.node);
	bool in_place = host == targets[NEW_HOST] ||
	                strcmp(step_argument(context, "node"), step_argument(context, "with")) == 0;
	bool answers =
	    in_place || (host == targets[OLD_HOST] && volume_memo_is(context, "old", "answers"));
	if (state != OPERATION_DONE ||
	    (answers &&
	     !volume_memo_is(context, in_place ? "deleted.new" : "deleted.old", "yes"))) {
		verdict_why(why, STEP_OK, "the old copy is kept: essaim drbd show %s",
		            drbd_title(&row, title));
		return true;
	}
	if (!answers)
		verdict_why(why, STEP_OK,
		            "the old copy %s stays on its host, and can no longer connect",
		            row.retired.backing);
	row.retired = (struct drbd_copy){0};
	row.retired_side = 0;
	return drbd_change(out, &row, false, version);
}

/* ---- the steps ---- */

/* Calls a word for the replaced side of the row as it will be, on the new or the old host. */
static bool call_replaced(CONTEXT, enum program program, const char *word, struct command_line *out,
                          struct step_why *why)
{
	struct drbd_row row;
	if (!drbd_turn(context, word, &row))
		return DRBD_REFUSE(why, false, "the DRBD resource is not recorded any more");
	if (!move_copy(context, &row, why))
		return false;
	drbd_call_add(out, &row, replaced_side(context, &row));
	return drbd_call(context, program, word, NULL, out, why);
}

#define ON_REPLACED(function, program, word)                                                       \
	static BUILD(function)                                                                     \
	{                                                                                          \
		return call_replaced(context, program, word, out, why);                            \
	}

ON_REPLACED(create_copy, PROGRAM_DRBD_LVM, "create")
ON_REPLACED(drop_copy, PROGRAM_DRBD_LVM, "drop-new")
ON_REPLACED(retire, PROGRAM_DRBD, "retire")
ON_REPLACED(fill_copy, PROGRAM_DRBD_WAIT, "fill")
ON_REPLACED(drop_old_copy, PROGRAM_DRBD_LVM, "drop-old")

static BUILD(check_source)
{
	return drbd_call_each(context, PROGRAM_DRBD, "may-serve", out, why);
}

static BUILD(change_peer)
{
	return drbd_call_each(context, PROGRAM_DRBD, "change-peer", out, why);
}

static CHECK(old_host_answers)
{
	return volume_memo_is(context, "old", "answers") ? STEP_OK : STEP_SKIP;
}

static CHECK(old_host_is_third)
{
	return context->self != context->operation->targets[NEW_HOST] ? STEP_OK : STEP_SKIP;
}

/* A host that was away for a while may have gone on alone. */
static CHECK(may_delete_old)
{
	return old_host_is_third(context, why) == STEP_OK ? old_host_answers(context, why)
	                                                  : STEP_SKIP;
}

/* A failing host may die for good in the middle. The new secret keeps it out. */
static enum silence_action skip_old_host(CONTEXT, node_id node, struct step_why *why)
{
	const node_id *targets = context->operation->targets;
	struct engine_member member;
	if (node == targets[SURVIVOR] || node == targets[NEW_HOST] ||
	    (view_member_by_id(context->view, node, &member) && member.state != UNREACHABLE))
		return SILENCE_WAIT;
	memo_set(context->memo, "old", "away");
	return SILENCE_SKIP;
}

static const struct verb_step replace_steps[] = {
    DRBD_STEP("check that the old copy is not in use", OLD_HOST, drbd_release,
              .check = old_host_answers, .harmless = true, .cancellable = true),
    {.name = "check the new host",
     .where = NEW_HOST,
     .check = drbd_storage_entered,
     .act = {drbd_survey, drbd_answered},
     .repeatable = true,
     .harmless = true,
     .cancellable = true},
    DRBD_STEP("create the new copy", NEW_HOST, create_copy, .undo = {drop_copy, drbd_each_done},
              .timeout = LVM_TIMEOUT),
    DRBD_STEP("check the copy that stays", SURVIVOR, check_source, .harmless = true,
              .cancellable = true, .pivot = true),
    DRBD_STEP("take the old copy down", OLD_HOST, retire, .check = old_host_is_third),
    DRBD_STEP("take an earlier copy down", NEW_HOST, retire, .timeout = LVM_TIMEOUT),
    DRBD_STEP("connect to the new copy", SURVIVOR, change_peer, .timeout = LVM_TIMEOUT),
    DRBD_STEP("synchronize the new copy", NEW_HOST, fill_copy, .timeout = DRBD_LONG_TIMEOUT),
    DRBD_STEP("delete an earlier copy", NEW_HOST, drop_old_copy, .optional = true,
              .timeout = LVM_TIMEOUT),
    DRBD_STEP("delete the old copy", OLD_HOST, drop_old_copy, .check = may_delete_old,
              .optional = true, .timeout = LVM_TIMEOUT),
};

/* ---- the steps for one volume ---- */

static CHECK(is_first_attempt)
{
	return continues(context) ? STEP_SKIP : drbd_storage_entered(context, why);
}

static CHECK(has_copy_in_service)
{
	return continues(context) || volume_memo_is(context, "mode", "missing")
	           ? STEP_SKIP
	           : old_host_answers(context, why);
}

static CHECK(is_incomplete)
{
	return volume_memo_is(context, "mode", "finish") ? STEP_SKIP : STEP_OK;
}

/* The reconciler deletes nothing: after `cluster restore`, a "missing" copy may exist. */
static CHECK(has_old_copy)
{
	return volume_memo_is(context, "mode", "missing") ? STEP_SKIP : STEP_OK;
}

static BUILD(create_replacement)
{
	char allocated[24] = "0";
	drbd_answer_of(context->memo, context->operation->targets[SURVIVOR], "allocated", allocated,
	               sizeof allocated);
	bool built = call_replaced(context, PROGRAM_DRBD_LVM, "create-replacement", out, why);
	command_word(out, "%s", allocated);
	if (continues(context))
		command_word(out, "keep");
	return built;
}

static BUILD(drop_replacement)
{
	return continues(context) || drop_copy(context, out, why);
}

static BUILD(verify_source)
{
	return drbd_call_each(context, PROGRAM_DRBD_WAIT, "verify-source", out, why);
}

static BUILD(fill_or_start)
{
	return has_old_copy(context, why) == STEP_OK ? fill_copy(context, out, why)
	                                             : drbd_start_copy(context, out, why);
}

static JUDGE(old_copy_dropped)
{
	bool on_new_host = context->self == context->operation->targets[NEW_HOST];
	enum step_verdict verdict = drbd_each_done(context, result, why);
	if (verdict == STEP_OK)
		memo_set(context->memo, on_new_host ? "deleted.new" : "deleted.old", "yes");
	return verdict;
}

static enum silence_action skip_or_fail(CONTEXT, node_id node, struct step_why *why)
{
	if (skip_old_host(context, node, why) == SILENCE_SKIP)
		return SILENCE_SKIP;
	return drbd_brief_silence(context, node, why);
}

#define LOOKS .harmless = true, .cancellable = true
#define DELETES                                                                                    \
	.act = {drop_old_copy, old_copy_dropped}, .resumable = true, .optional = true,             \
	.timeout = LVM_TIMEOUT

/* clang-format off */
static const struct verb_step one_volume_steps[] = {
	DRBD_STEP("check that the old copy is not in use", OLD_HOST, drbd_release, .check = has_copy_in_service, LOOKS),
	{.name = "check the copy that stays", .where = SURVIVOR, .check = is_incomplete,
	 .act = {check_source, drbd_answered}, .repeatable = true, LOOKS},
	{.name = "check the new host", .where = NEW_HOST, .check = is_first_attempt,
	 .act = {drbd_survey, drbd_answered}, .repeatable = true, LOOKS},
	DRBD_STEP("create the new copy", NEW_HOST, create_replacement, .check = is_incomplete,
	          .undo = {drop_replacement, drbd_each_done}, .timeout = LVM_TIMEOUT),
	DRBD_STEP("compare the copies", SURVIVOR, verify_source, .check = is_first_attempt, LOOKS, .timeout = DRBD_LONG_TIMEOUT),
	DRBD_STEP("check the copy that stays", SURVIVOR, check_source, .check = is_incomplete, LOOKS, .pivot = true),
	DRBD_STEP("take the old copy down", OLD_HOST, retire, .check = old_host_is_third),
	DRBD_STEP("take an earlier copy down", NEW_HOST, retire, .check = is_incomplete, .timeout = LVM_TIMEOUT),
	DRBD_STEP("connect to the new copy", SURVIVOR, change_peer, .timeout = LVM_TIMEOUT),
	DRBD_STEP("synchronize the new copy", NEW_HOST, fill_or_start, .timeout = DRBD_LONG_TIMEOUT),
	{.name = "delete an earlier copy", .where = NEW_HOST, .check = has_old_copy, DELETES},
	{.name = "delete the old copy", .where = OLD_HOST, .check = may_delete_old, DELETES},
};
/* clang-format on */

static const struct verb_argument replace_arguments[] = {
    {"name", ARGUMENT_TEXT, true, "a drbd storage, a volume or a resource"},
    {"node", ARGUMENT_TEXT, true, "the node whose copy is given up"},
    {"with", ARGUMENT_NODE, true, "the node that gets the new copy"},
    {"network", ARGUMENT_TEXT, false, "the network of the new node's replication address"},
    {"child", ARGUMENT_FLAG, false, "a workflow replaces the other volumes of the storage"},
    {"missing", ARGUMENT_FLAG, false, "only build a copy that is missing"},
};

const struct verb verb_drbd_replace = {
    .noun = "drbd",
    .verb = "replace",
    .help = "replace a dead host or disk",
    .arguments = replace_arguments,
    .argument_count = sizeof replace_arguments / sizeof replace_arguments[0],
    DRBD_VERB(replace_steps),
    .plan = replace_plan,
    .leg_rows = switch_rows,
    .rows = advise,
    .silence = skip_old_host,
};

static bool keeps_old_copy(const struct plan_context *context)
{
	return view_level(context->view) >= DRBD_DEGRADED_LEVEL;
}

const struct verb verb_drbd_replace_one = {
    .noun = "drbd",
    .verb = "replace",
    .variant = VARIANT,
    .applies = keeps_old_copy,
    DRBD_VERB(one_volume_steps),
    .plan = replace_plan,
    .leg_rows = switch_rows,
    .rows = finish_rows,
    .silence = skip_or_fail,
};
