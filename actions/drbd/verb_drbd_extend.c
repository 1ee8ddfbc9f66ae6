/*
 * verb_drbd_extend.c: `volume extend` on a storage of type drbd.
 *
 * DRBD refuses to attach with a configured size below its last one, and needs room on both hosts
 * for a larger one. So the resource's row and files get the new size after both backing volumes
 * have grown and before DRBD is resized. The volume's row changes last; until then, repeating the
 * command continues the work.
 *
 * With one copy, the row also gets `least_size`, to which the other host grows its copy later.
 */
#include <errno.h>

#include "actions/drbd/drbd_fence.h"
#include "actions/drbd/verb_drbd.h"
#include "actions/storage/volume_resize.h"
#include "actions/verbs.h"

static bool is_alone(const node_id *targets)
{
	return targets[0] == targets[1];
}

static int plan_extend(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct drbd_row row;
	int r = verb_volume_extend.plan(context, out, why);
	if (r == 0)
		r = drbd_volume_plan(context, false, out, &row, why);
	if (r != 0)
		return r;
	uint64_t size = volume_memo_number(&(struct step_context){.memo = out->memo}, "size");
	int side = drbd_side_of(context->view, &row, out->targets[0]);
	if (is_alone(out->targets) && (side < 0 || row.copies[side].outdated != 0))
		return DRBD_REFUSE(why, -EBUSY,
		                   "the remaining copy is outdated: essaim help drbd use-copy");
	if (size > DRBD_SIZE_MAX)
		return DRBD_REFUSE(why, -EFBIG, DRBD_TOO_LARGE);
	if (size < row.size)
		return DRBD_REFUSE(why, -EINVAL,
		                   "an earlier, larger extension is not finished: essaim volume "
		                   "extend %s/%s %lluB",
		                   row.storage, row.volume, (unsigned long long)row.size);
	return 0;
}

static bool call_with_size(CONTEXT, enum program program, const char *word,
                           struct command_line *out, struct step_why *why)
{
	bool built = drbd_call_each(context, program, word, out, why);
	command_word(out, "%llu", (unsigned long long)volume_memo_number(context, "size"));
	return built;
}

static BUILD(check_room)
{
	return call_with_size(context, PROGRAM_DRBD_LVM, "may-extend", out, why);
}

static BUILD(extend_backing)
{
	return call_with_size(context, PROGRAM_DRBD_LVM, "extend", out, why);
}

static bool was_primary(CONTEXT)
{
	return drbd_answer_is(context->memo, context->self, "role", "Primary");
}

static BUILD(resize)
{
	bool built = drbd_call_each(context, PROGRAM_DRBD_WAIT, "resize", out, why);
	command_word(out, was_primary(context) ? "Primary" : "Secondary");
	return built;
}

static BUILD(confirm_size)
{
	return drbd_call_each(context, PROGRAM_DRBD, "resized", out, why);
}

static CHECK(may_have_guest)
{
	return was_primary(context) ? resize_has_machines(context, why) : STEP_SKIP;
}

static bool record_size(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	struct drbd_row row;
	uint64_t version, size = volume_memo_number(context, "size");
	if (!drbd_volume_resource(context, &row, &version, why))
		return false;
	bool alone = is_alone(context->operation->targets);
	if (!memo_is_committed(context->memo) || (alone ? row.least_size : row.size) == size)
		return true;
	if (alone) {
		int side = drbd_side_of(context->view, &row, context->operation->targets[0]);
		if (side < 0 ||
		    drbd_outdate_peer(&row, version, side, DRBD_REPORT, false) != DRBD_GRANTED)
			return DRBD_REFUSE(why, false,
			                   "the remaining copy is outdated: essaim drbd show %s",
			                   row.name);
		row.least_size = size;
	}
	row.size = size;
	return drbd_change(out, &row, false, version);
}

static bool extend_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	struct drbd_row row;
	if (state == OPERATION_DONE && is_alone(context->operation->targets) &&
	    drbd_volume_resource(context, &row, NULL, &(struct step_why){""}) && row.differing > 0)
		verdict_why(why, STEP_OK,
		            "the copies differed at the last verification, and the other one is "
		            "overwritten when it returns: essaim help drbd undo");
	if (state != OPERATION_DONE && state != OPERATION_UNDONE)
		verdict_why(why, STEP_OK, "the volume stays usable; repeat the command to finish");
	return verb_volume_extend.rows(context, state, out, why);
}

#define ASK_STEP(title, at, build, ...)                                                            \
	{.name = (title),                                                                          \
	 .where = (at),                                                                            \
	 .act = {build, drbd_answered},                                                            \
	 .repeatable = true,                                                                       \
	 .harmless = true,                                                                         \
	 .cancellable = true,                                                                      \
	 .timeout = LVM_TIMEOUT,                                                                   \
	 __VA_ARGS__}
#define GUEST_STEP(at)                                                                             \
	{.name = "resize the disk of a running machine",                                           \
	 .where = (at),                                                                            \
	 .check = may_have_guest,                                                                  \
	 .act = {resize_disks, resize_disks_done},                                                 \
	 .repeatable = true,                                                                       \
	 .harmless = true}

/* Only a Primary can resize, so each host gets its turn. */
static const struct verb_step extend_steps[] = {
    ASK_STEP("check the first copy", 0, check_room, .check = drbd_storage_entered),
    ASK_STEP("check the second copy", 1, check_room, .check = drbd_storage_entered),
    DRBD_STEP("extend the second copy", 1, extend_backing, .timeout = LVM_TIMEOUT),
    DRBD_STEP("extend the first copy", 0, extend_backing, .timeout = LVM_TIMEOUT, .pivot = true),
    DRBD_STEP("configure the new size", 1, drbd_start_copy, .timeout = LVM_TIMEOUT),
    DRBD_STEP("resize and synchronize", 0, resize, .timeout = DRBD_LONG_TIMEOUT),
    DRBD_STEP("resize and synchronize", 1, resize, .timeout = DRBD_LONG_TIMEOUT),
    ASK_STEP("check the moved metadata", 1, confirm_size, .resumable = true),
    GUEST_STEP(1),
    ASK_STEP("check the moved metadata", 0, confirm_size, .resumable = true),
    GUEST_STEP(0),
};

const struct verb verb_drbd_volume_extend = {
    .noun = "volume",
    .verb = "extend",
    DRBD_VARIANT(extend_steps),
    .plan = plan_extend,
    .leg_rows = record_size,
    .rows = extend_rows,
};

/* ---- with one copy ---- */

static bool has_one_copy(const struct plan_context *context)
{
	struct drbd_row row;
	bool found = drbd_volume_applies(context) &&
	             drbd_named(context->view, arguments_get(context->arguments, "volume"), &row,
	                        &(struct step_why){""}) == 0;
	for (int side = 0; found && side < 2; side++) {
		if (row.copies[side].missing ||
		    drbd_host_is_absent(context->view, row.copies[side].node))
			return true;
	}
	return false;
}

static BUILD(check_only_copy)
{
	return call_with_size(context, PROGRAM_DRBD_LVM, "may-extend-alone", out, why);
}

static BUILD(grow_only_copy)
{
	return drbd_call_each(context, PROGRAM_DRBD_LVM, "adjust", out, why);
}

/* Both targets are the same host. The row changes between its two legs. */
static const struct verb_step alone_steps[] = {
    ASK_STEP("check the remaining copy", 0, check_only_copy, .check = drbd_storage_entered,
             .pivot = true),
    DRBD_STEP("extend the remaining copy", 1, grow_only_copy, .timeout = LVM_TIMEOUT),
    GUEST_STEP(1),
};

const struct verb verb_drbd_extend_alone = {
    .noun = "volume",
    .verb = "extend",
    .variant = "one copy",
    .applies = has_one_copy,
    DRBD_VERB(alone_steps),
    .plan = plan_extend,
    .leg_rows = record_size,
    .rows = extend_rows,
    .silence = drbd_silence,
};
