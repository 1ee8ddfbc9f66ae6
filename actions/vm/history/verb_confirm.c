/*
 * verb_confirm.c: the steps of a confirmation, which check the new disks and delete the old ones.
 */
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/disk_steps.h"
#include "actions/verbs.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/confirm.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/kept_stand_in.h"
#include "actions/vm/migration/migration.h"
#include "actions/vm/vm_steps.h"
#include "proto/text/text.h"

#define UNCHECKED "the old disks stay, because the new ones cannot be checked: "

/* Both are large, and used for the length of one call. */
static struct disk_list kept;
static struct kept_successor successor;

/* An administrator may have gone back to a kept disk by editing a definition. */
static bool needs_kept_disk(void *why, const struct engine_member *node, const struct vm_seen *vm)
{
	char path[DISK_KEPT_PATH_SIZE];
	const char *reason;
	for (uint32_t i = 0; i < kept.count; i++) {
		if (!disk_kept_path(&kept, i, path) ||
		    (node->id != kept.source && !kept.disks[i].from.shared))
			continue;
		enum disk_use use = disk_use_by(vm, path, &reason);
		if (use != DISK_UNUSED) {
			disk_use_say(use, vm->name, node->name, reason, why);
			return true;
		}
	}
	return false;
}

/* ---- the steps ---- */

static void reduce_as_planned(CONTEXT)
{
	node_id stand_in = memo_get_hex(context->memo, confirm_stand_in_key(&kept));
	confirm_leave_out(&kept, memo_get_hex(context->memo, confirm_spared_key(&kept)));
	if (stand_in != 0)
		kept_hand_over(context->view, stand_in, &kept);
}

static bool next_due(CONTEXT, node_id node)
{
	for (uint32_t cursor = 0; kept_next_plain(context->view, &cursor, &kept);) {
		reduce_as_planned(context);
		if (kept.source == node && volume_memo_is(context, kept.tag, "due"))
			return true;
	}
	return false;
}

static CHECK(ledger_has_operation)
{
	uint8_t name[OPERATION_NAME_SIZE];
	struct registry_row row;
	operation_name(&context->operation->id, name);
	return context->view->row(context->view->context, REGISTRY_OPERATION,
	                          (struct bytes){name, sizeof name}, &row)
	           ? STEP_OK
	           : verdict_why(why, STEP_WAIT, "this node's ledger is behind");
}

static bool find_successor(CONTEXT)
{
	char tag[VOLUME_TAG_MAX + 1];
	if (!memo_get(context->memo, "observe", tag, sizeof tag) ||
	    !kept_find(context->view, tag, &kept))
		return false;
	kept_successor_find(context->view, &kept, &successor);
	return successor.node == context->self;
}

static BUILD(observe)
{
	if (!find_successor(context)) {
		verdict_why(why, STEP_FAILED, "the disks have moved meanwhile: try again");
		return false;
	}
	if (successor.machine[0] == '\0')
		return disks_call(&successor.disks, "observe", out);
	driver_ask(out, "observe", &successor.uuid);
	return true;
}

static JUDGE(observed)
{
	char reason[DISK_PATH_SIZE + 64];
	if (result->end == COMMAND_EXITED && result->code == 0)
		return STEP_OK;
	say(reason, sizeof reason, "%.*s", (int)result->err.size,
	    result->err.size > 0 ? (const char *)result->err.data : "");
	reason[strcspn(reason, "\t\n")] = '\0';
	find_successor(context);
	return confirm_refuse_unobserved(&kept, &successor, reason, why);
}

static CHECK(any_due)
{
	if (ledger_has_operation(context, why) != STEP_OK)
		return STEP_WAIT;
	if (!next_due(context, context->self))
		return STEP_SKIP;
	if (vm_walk(context->view, needs_kept_disk, why))
		return STEP_FAILED;
	memo_set(context->memo, "deleting", kept.tag);
	return disks_folders_ready(context, &kept, false, why);
}

static BUILD(delete_next)
{
	for (uint32_t cursor = 0; kept_next_plain(context->view, &cursor, &kept);) {
		char tag[VOLUME_TAG_MAX + 1];
		reduce_as_planned(context);
		if (memo_get(context->memo, "deleting", tag, sizeof tag) &&
		    strcmp(tag, kept.tag) == 0)
			return disks_call(&kept, "delete", out);
	}
	verdict_why(why, STEP_FAILED, "another operation has deleted them: essaim volume kept");
	return false;
}

static JUDGE(deleted)
{
	char tag[VOLUME_TAG_MAX + 1];
	if (result->code != COPY_DONE || !memo_get(context->memo, "deleting", tag, sizeof tag) ||
	    !memo_set(context->memo, tag, "gone"))
		return volume_failed(result, why, STEP_FAILED);
	disks_note_absent(context, result);
	step_commit(context);
	return STEP_AGAIN;
}

/*
 * The plan may have judged the successors' tags from an old report. A released table cannot get
 * another step, so the first deletion step reads them, and notes its attempt in `observe`: "first",
 * "second", and then "done".
 */
static const struct disk_list *unread_tags(CONTEXT)
{
	static struct disk_list tagged; /* too large for the stack */
	tagged = (struct disk_list){.source = context->self};
	if (volume_memo_is(context, "observe", "done") ||
	    !kept_successors_are_checked(context->view, &context->operation->arguments))
		return NULL;
	for (uint32_t cursor = 0; kept_next_plain(context->view, &cursor, &kept);) {
		reduce_as_planned(context);
		bool goes = volume_memo_is(context, kept.tag, "due") ||
		            (volume_memo_is(context, kept.tag, "gone") &&
		             confirm_releases_volumes(&kept, &context->operation->arguments));
		if (!goes || !confirm_find_replacement(context->view, &kept, &successor))
			continue;
		memcpy(tagged.tag, kept.tag, sizeof tagged.tag);
		kept_add_tagged_successors(context->view, &kept, &successor, &tagged);
	}
	return tagged.count > 0 ? &tagged : NULL;
}

static CHECK(tags_or_any_due)
{
	if (ledger_has_operation(context, why) != STEP_OK)
		return STEP_WAIT;
	if (unread_tags(context) == NULL) {
		memo_set(context->memo, "observe", "done");
		return any_due(context, why);
	}
	/* The engine would repeat a command that hangs without limit. */
	if (volume_memo_is(context, "observe", "second"))
		return verdict_why(why, STEP_FAILED,
		                   UNCHECKED "their storage does not answer: essaim storage list");
	memo_set(context->memo, "observe",
	         volume_memo_is(context, "observe", "first") ? "second" : "first");
	return STEP_OK;
}

static BUILD(read_tags_or_delete)
{
	if (volume_memo_is(context, "observe", "done"))
		return delete_next(context, out, why);
	const struct disk_list *tagged = unread_tags(context);
	if (tagged == NULL)
		verdict_why(why, STEP_FAILED, UNCHECKED "they have moved meanwhile: try again");
	return tagged != NULL && disks_call(tagged, "check-tags", out);
}

static JUDGE(tags_read_or_deleted)
{
	struct step_why reason = {0};
	if (volume_memo_is(context, "observe", "done"))
		return deleted(context, result, why);
	if (result->code == COPY_DONE && memo_set(context->memo, "observe", "done"))
		return STEP_AGAIN;
	volume_failed(result, &reason, STEP_FAILED);
	if (result->code != CAUSE_EXIT(CAUSE_EXISTS) && result->code != CAUSE_EXIT(CAUSE_MISSING))
		return verdict_why(why, STEP_FAILED, UNCHECKED "%s", reason.text);
	return verdict_why(
	    why, STEP_FAILED,
	    "the old disks may be the only copy, and only --assume-unused deletes them: %s",
	    reason.text);
}

/* A lost host must not keep the old disks locked, because they may be all that is left. */
static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	struct engine_member host = {.name = "a node that left"};
	bool dead = leave_surely_off(context->view, node);
	if (!dead && !vm_node_is_mute(context))
		return SILENCE_WAIT;
	view_member_by_id(context->view, node, &host);
	if (context->operation->step == 0 && !next_due(context, node)) {
		verdict_why(why, STEP_FAILED, UNCHECKED "'%s' stopped answering", host.name);
		return SILENCE_UNDO;
	}
	/* A host that is only cut off may still be deleting. */
	verdict_why(why, STEP_FAILED,
	            "'%s' has died, and may have deleted some of the old disks: essaim volume kept",
	            host.name);
	return dead ? SILENCE_FAIL : SILENCE_WAIT;
}

/* False: there is no room for the change. */
static bool drop_record(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	uint64_t spared = memo_get_hex(context->memo, confirm_spared_key(&kept));
	bool changes = !kept.remnant;
	if (spared == 0)
		return kept_change(out, &kept, true);
	for (uint32_t i = 0; i < kept.count; i++)
		changes |= !(spared >> i & 1) && strcmp(kept.disks[i].from.path, NO_SOURCE) != 0;
	verdict_why(why, STEP_OK,
	            "the disks that another kept state needs remain: essaim volume kept");
	confirm_leave_out(&kept, ~spared);
	kept.remnant = true;
	memset(kept.firmware, 0, sizeof kept.firmware);
	return !changes || state_drop(context->view, &kept, out);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	for (uint32_t cursor = 0; !out->more && state != OPERATION_UNDONE &&
	                          kept_next_plain(context->view, &cursor, &kept);) {
		if (volume_memo_is(context, kept.tag, "gone"))
			out->more = !drop_record(context, out, why);
		else if (kept_state(context->view, kept.tag).size > 0 &&
		         volume_memo_is(context, kept.tag, "due"))
			out->more = !state_drop(context->view, &kept, out);
	}
	if (volume_memo_is(context, "more", "yes"))
		verdict_why(why, STEP_OK, "some old disks remain: run the command again");
	disks_report_absent(context, why);
	return true;
}

#define DELETE_STEP(at, due, build, judge)                                                         \
	DISKS_STEP("delete the old disks", at, .check = (due), .act = {(build), (judge)},          \
	           .harmless = true, .timeout = LVM_TIMEOUT)
#define DELETE_ON(at) DELETE_STEP(at, any_due, delete_next, deleted)

static const struct verb_step steps[] = {DELETE_ON(0), DELETE_ON(1), DELETE_ON(2), DELETE_ON(3)};
static const struct verb_step observing_steps[] = {
    {.name = "check the new disks",
     .check = ledger_has_operation,
     .act = {observe, observed},
     .repeatable = true,
     .harmless = true,
     .cancellable = true,
     .timeout = LVM_TIMEOUT},
    DELETE_STEP(0, tags_or_any_due, read_tags_or_delete, tags_read_or_deleted),
    DELETE_ON(1),
    DELETE_ON(2),
    DELETE_ON(3)};

/* ---- the verbs ---- */

static const struct verb_argument vm_arguments[] = {
    {"name", ARGUMENT_GUEST, true, "the machine"},
    ASSUME_UNUSED_ARGUMENT,
};
static const struct verb_argument volume_arguments[] = {
    {"volume", ARGUMENT_KEPT, true, "STORAGE/NAME, or the number of a migration"},
    {"forget", ARGUMENT_FLAG, false, "drop the record, and leave the disks where they are"},
    {"child", ARGUMENT_FLAG, false, "a workflow removes the volumes"},
    {"expired", ARGUMENT_FLAG, false, "only if its time is still over"},
    ASSUME_UNUSED_ARGUMENT,
};

#define CONFIRM(name, table)                                                                       \
	.noun = (name), .verb = "confirm", .help = "delete the disks that a migration has kept",   \
	.steps = (table), .step_count = sizeof(table) / sizeof(table)[0], .rows = rows,            \
	.level = DISKS_LEVEL, .destroys = true, .silence = silence

static const struct verb observing_vm = {CONFIRM("vm", observing_steps)};
static const struct verb observing_volume = {CONFIRM("volume", observing_steps)};

const struct verb verb_vm_confirm = {CONFIRM("vm", steps), .revised = &observing_vm,
                                     .arguments = vm_arguments, .argument_count = 2,
                                     .plan = confirm_plan_vm};
const struct verb verb_volume_confirm = {CONFIRM("volume", steps), .revised = &observing_volume,
                                         .arguments = volume_arguments, .argument_count = 5,
                                         .plan = confirm_plan_volume};
