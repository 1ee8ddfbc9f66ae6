/*
 * verb_drbd_undo_repair.c: `drbd undo NAME --keep NODE` writes the blocks that NODE saved at the
 * last verification to both copies. The other host first lists the blocks that still have its own
 * saved version, so a guest's later writes stay, and whatever is overwritten can be brought back.
 */
#include <errno.h>
#include <string.h>

#include "actions/drbd/verb_drbd.h"
#include "actions/storage/volume_disks.h"

enum { OTHER, KEPT };

static bool applies(const struct plan_context *context)
{
	return arguments_get(context->arguments, "keep") != NULL;
}

static int check_resource(const struct plan_context *context, const struct drbd_row *row,
                          struct step_why *why)
{
	if (arguments_get(context->arguments, "discard") != NULL)
		return DRBD_REFUSE(why, -EINVAL, "give either --keep or --discard");
	if (row->saved_blocks == 0)
		return DRBD_REFUSE(why, -ENOENT,
		                   "no verification has saved blocks of it: essaim help drbd undo");
	if (row->kind != DRBD_PER_DISK)
		return DRBD_REFUSE(why, -ENOTSUP,
		                   "a classic stack is always in use; each host has its blocks and "
		                   "their offsets in " DRBD_SAVED_FOLDER);
	if (row->copies[0].outdated != 0 || row->copies[1].outdated != 0)
		return DRBD_REFUSE(why, -EBUSY, "one copy is outdated: essaim drbd show %s",
		                   row->name);
	return drbd_require_ready(row, why);
}

/* The lock of the volume is the one that a starting machine takes. */
static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	const char *name = arguments_get(context->arguments, "name"),
		   *keep = arguments_get(context->arguments, "keep");
	struct engine_member kept, other;
	struct drbd_row row;
	char number[24];
	int r = drbd_named(context->view, name, &row, why);
	if (r == 0)
		r = check_resource(context, &row, why);
	if (r != 0)
		return r;
	int side = view_member_by_name(context->view, keep, &kept)
	               ? drbd_side_of(context->view, &row, kept.id)
	               : -1;
	if (side < 0)
		return DRBD_REFUSE(why, -EINVAL, "'%s' has no copy of it: essaim drbd show %s",
		                   keep, name);
	if (drbd_require_host(context->view, kept.id, &kept, why) < 0 ||
	    drbd_require_host(context->view, row.copies[1 - side].node, &other, why) < 0)
		return -EHOSTUNREACH;
	out->target_count = 2;
	out->targets[OTHER] = other.id;
	out->targets[KEPT] = kept.id;
	say(number, sizeof number, "%llu", (unsigned long long)row.saved_blocks);
	say(out->subject, sizeof out->subject, "%s", name);
	say(out->told, sizeof out->told,
	    "write the blocks that operation %s saved on %s to both copies of '%s', except those "
	    "written since",
	    number, kept.name, name);
	memo_set(out->memo, "saved", number);
	drbd_select_resource(out->memo, row.name);
	struct volume_place place = {.node = kept};
	if (!storage_find(context->view, row.storage, &place.storage, NULL) ||
	    !volume_lock_disk(&place, row.volume, &out->locks) || !drbd_lock(out, row.name))
		return DRBD_REFUSE(why, -ENAMETOOLONG, "the volume cannot be locked");
	return drbd_enter_storage(context->view, row.storage, false, out, why);
}

static bool call_with_set(CONTEXT, const char *word, struct command_line *out, struct step_why *why)
{
	bool built = drbd_call_each(context, PROGRAM_DRBD_WAIT, word, out, why);
	command_word(out, "%llu", (unsigned long long)volume_memo_number(context, "saved"));
	return built;
}

static BUILD(list_unchanged)
{
	return call_with_set(context, "list-unchanged", out, why);
}

static BUILD(restore)
{
	char ranges[DRBD_RANGES_MAX + 1] = "";
	bool built = call_with_set(context, "restore-blocks", out, why);
	memo_get(context->memo, "ranges", ranges, sizeof ranges);
	command_word(out, "%s", ranges);
	return built;
}

static JUDGE(answered)
{
	static const char *const keys[] = {"ranges", "more", "restored", "skipped"};
	char value[DRBD_RANGES_MAX + 1];
	for (size_t i = 0; result->out.size > 0 && i < sizeof keys / sizeof keys[0]; i++) {
		if (memo_get((const char *)result->out.data, keys[i], value, sizeof value) &&
		    !memo_set(context->memo, keys[i], value))
			return verdict_why(why, STEP_FAILED,
			                   "the operation's saved state is too large");
	}
	return drbd_call_done(context, result, why);
}

static bool report(CONTEXT, enum operation_state state, struct verb_changes *out,
                   struct step_why *why)
{
	char restored[SIZE_SAID], skipped[SIZE_SAID];
	if (state != OPERATION_DONE)
		return true;
	size_say(volume_memo_number(context, "restored"), true, restored);
	size_say(volume_memo_number(context, "skipped"), true, skipped);
	if (volume_memo_is(context, "more", "yes"))
		verdict_why(why, STEP_OK,
		            "%s written back, and up to %s remain: repeat the command", restored,
		            skipped);
	else if (volume_memo_number(context, "skipped") > 0)
		verdict_why(why, STEP_OK, "%s written back; %s have newer data, which stays",
		            restored, skipped);
	else
		verdict_why(why, STEP_OK, "%s written back", restored);
	return true;
}

/* clang-format off */
#define UNUSED_STEP(at) DRBD_STEP("check that it is not in use", at, drbd_release, .harmless = true, .cancellable = true)

static const struct verb_step steps[] = {
	UNUSED_STEP(KEPT),
	UNUSED_STEP(OTHER),
	{.name = "find the blocks that were not written since", .where = OTHER, .act = {list_unchanged, answered},
	 .repeatable = true, .harmless = true, .cancellable = true, .pivot = true, .timeout = DRBD_LONG_TIMEOUT},
	{.name = "write the saved blocks", .where = KEPT, .act = {restore, answered}, .resumable = true,
	 .timeout = DRBD_LONG_TIMEOUT},
};
/* clang-format on */

const struct verb verb_drbd_undo_repair = {
    .noun = "drbd",
    .verb = "undo",
    .variant = "repair",
    .applies = applies,
    DRBD_VERB(steps),
    .plan = plan,
    .rows = report,
    .silence = drbd_silence,
};
