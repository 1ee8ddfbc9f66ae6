/*
 * verb_revert.c: the steps of a revert (revert.h).
 */
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_steps.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/history/revert.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "actions/vm/vm_activation.h"

static struct disk_list *const copies = &revert_lists.copies,
			       *const leaving = &revert_lists.leaving,
			       *const returning = &revert_lists.returning,
			       *const record = &revert_lists.record;

/* ---- the newer host ---- */

static JUDGE(is_as_planned)
{
	uint64_t planned = memo_get_hex(context->memo, "digest");
	enum step_verdict verdict = revert_judge_off(context, result, why);
	return verdict == STEP_OK && memo_get_hex(context->memo, "digest") != planned
	           ? verdict_why(why, STEP_FAILED, VM_CHANGED_MEANWHILE)
	           : verdict;
}

/* If the disks stay, the firmware's state is still copied. */
static bool call_newer(CONTEXT, const char *word, struct command_line *out, struct step_why *why)
{
	if (!revert_load(context, why))
		return false;
	leaving->count = leaving->move ? leaving->count : 0;
	return disks_call(leaving, word, out);
}

static CHECK(newer_disks_leave)
{
	if (!revert_load(context, why))
		return STEP_WAIT;
	return leaving->move && leaving->count > 0 ? STEP_OK : STEP_SKIP;
}

static BUILD(observe_newer)
{
	return call_newer(context, "observe", out, why);
}

static BUILD(keep_newer)
{
	return call_newer(context, "keep", out, why);
}

static BUILD(restore_newer)
{
	return call_newer(context, "restore", out, why);
}

/* The skipped steps of an earlier leg are undone too. */
static BUILD(define_newer)
{
	return vm_leaves(context, why) == STEP_SKIP || vm_define_kept(context, out, why);
}

/* ---- the older host ---- */

static CHECK(folders_ready)
{
	if (migration_ledger_follows(context, why) != STEP_OK)
		return STEP_WAIT;
	return revert_load(context, why) ? disks_folders_ready(context, returning, false, why)
	                                 : STEP_FAILED;
}

static BUILD(observe_older)
{
	return revert_load(context, why) && disks_call(returning, "observe", out);
}

static CHECK(if_deleted)
{
	return revert_is_of_deleted(context) ? STEP_OK : STEP_SKIP;
}

static JUDGE(is_undefined)
{
	if (vm_looked(context, result, why) != STEP_OK)
		return STEP_FAILED;
	return vm_was_missing(context, why) == STEP_OK
	           ? STEP_OK
	           : verdict_why(
			 why, STEP_FAILED,
			 "its host has a definition of this guest. If a fail-over has left it, "
			 "remove it there with virsh undefine --keep-nvram --keep-tpm, and "
			 "try again. Otherwise: essaim help vm adopt");
}

static BUILD(recover)
{
	return revert_load(context, why) && disks_call(returning, "recover", out);
}

static BUILD(unrecover)
{
	return revert_load(context, why) && disks_call(returning, "unrecover", out);
}

static CHECK(has_firmware)
{
	if (!revert_load(context, why))
		return STEP_WAIT;
	return disk_list_has_firmware(returning) ? STEP_OK : STEP_SKIP;
}

static BUILD(replace_firmware)
{
	return revert_load(context, why) && disks_call(returning, "firmware", out);
}

static BUILD(define_older)
{
	const struct vm_row *row = revert_new_row(context, why);
	if (row == NULL || !vm_ask_driver(context, "define", out))
		return false;
	memcpy(out->input, row->definition.data, row->definition.size);
	out->input_size = (uint32_t)row->definition.size;
	return true;
}

static bool find_state_volume(CONTEXT, struct drbd_row *out)
{
	char name[sizeof out->name];
	return memo_get(context->memo, "state_volume", name, sizeof name) &&
	       drbd_find(context->view, name, out, NULL);
}

static CHECK(has_state_volume)
{
	struct drbd_row volume;
	return find_state_volume(context, &volume) ? STEP_OK : STEP_SKIP;
}

/* After a power failure, the volume may have the only intact copy of the state that is to be kept.
 */
static CHECK(overwrites_state_volume)
{
	return has_state_volume(context, why) == STEP_OK ? vm_must_detach_state(context, why)
	                                                 : STEP_SKIP;
}

static BUILD(promote_state)
{
	struct drbd_row volume;
	return find_state_volume(context, &volume) &&
	       drbd_call(context, PROGRAM_DRBD,
	                 leave_is_sure(leave_read(context->memo).proof) ? "take-over" : "promote",
	                 &volume, out, why);
}

static BUILD(demote_state)
{
	struct drbd_row volume;
	return find_state_volume(context, &volume) &&
	       drbd_call(context, PROGRAM_DRBD, "demote", &volume, out, why);
}

static bool call_attach(CONTEXT, const char *mode, struct command_line *out, struct step_why *why)
{
	struct drbd_row volume;
	const struct vm_row *row = revert_new_row(context, why);
	if (row == NULL || !find_state_volume(context, &volume))
		return false;
	vm_call_attach_state(row, &volume, mode, out);
	return true;
}

/* The volume's contents become files. It is closed before the older ones are staged, so that these
 * win at the next start on this host even if the last leg fails. */
static BUILD(attach_state)
{
	return call_attach(context, "start", out, why);
}

static BUILD(save_state)
{
	return call_attach(context, "running", out, why);
}

static CHECK(may_commit)
{
	return revert_is_of_deleted(context) ? STEP_OK : revert_is_still_off(context, why);
}

/* These are the copies of the firmware's state, and of a deleted guest's definition. */
static BUILD(delete_copies)
{
	char archive[DISK_PATH_SIZE];
	if (!revert_load(context, why))
		return false;
	state_archive_path(record->owner, archive);
	uint32_t count = record->count;
	record->count = count > 0 && strcmp(record->disks[count - 1].from.path, archive) == 0;
	if (record->count > 0)
		record->disks[0] = record->disks[count - 1];
	return disks_call(record, "delete", out);
}

/* They have their final names by now. */
static BUILD(release_copies)
{
	if (!revert_load(context, why))
		return false;
	for (uint32_t i = 0; i < copies->count; i++) {
		const struct disk_copy *disk = revert_returning_copy(i);
		if (disk != NULL)
			copies->disks[i].to = disk->to;
	}
	return disks_call(copies, "release", out);
}

/* clang-format off */
#define STEP(title, host, ...) {.name = (title), .where = (host), .timeout = CHANGING, __VA_ARGS__}
#define LOOKS .repeatable = true, .harmless = true, .cancellable = true

#define EXCHANGE_STATES \
	STEP("find the old disks", OLDER, .check = folders_ready, .act = {observe_older, disks_done}, LOOKS), \
	STEP("check that it is not defined", OLDER, .check = if_deleted, .act = {vm_show, is_undefined}, LOOKS), \
	REPLACEMENT_BEGINS(OLDER), \
	STEP("check that it is off", NEWER, .check = vm_leaves, .act = {revert_describe, is_as_planned}, LOOKS), \
	STEP("find the newer disks", NEWER, .check = newer_disks_leave, .act = {observe_newer, revert_judge_newer}, LOOKS), \
	STEP("promote its present state volume", NEWER, .check = overwrites_state_volume, .act = {vm_promote_state, drbd_call_done}, \
	     .undo = {vm_demote, vm_replicas_released}, .repeatable = true), \
	STEP("load its present UEFI variables and TPM state", NEWER, .check = overwrites_state_volume, .act = {vm_attach_state, vm_did}, \
	     .undo = {vm_detach_state, vm_replicas_released}, .repeatable = true), \
	DEACTIVATE_VOLUMES(NEWER), \
	STEP("undefine it on its host", NEWER, .check = vm_leaves, .act = {vm_release, vm_forgotten}, \
	     .probe = {vm_show, vm_is_gone}, .undo = {define_newer, vm_did}), \
	STEP("keep the present state", NEWER, .check = vm_leaves, .act = {keep_newer, disks_done}, .undo = {restore_newer, disks_done}, \
	     .resumable = true), \
	STEP("remove an earlier definition", OLDER, .act = {vm_forget, vm_forgotten}, LOOKS), \
	STEP("promote its state volume", OLDER, .check = has_state_volume, .act = {promote_state, drbd_call_done}, \
	     .undo = {demote_state, vm_replicas_released}, .repeatable = true), \
	STEP("load its UEFI variables and TPM state", OLDER, .check = has_state_volume, .act = {attach_state, vm_did}, \
	     .undo = {vm_detach_state, vm_replicas_released}, .repeatable = true), \
	STEP("stop replicating them", OLDER, .check = has_state_volume, .act = {vm_detach_state, vm_did}, LOOKS), \
	STEP("bring back the old disks", OLDER, .act = {recover, disks_done}, .undo = {unrecover, disks_done}, .resumable = true), \
	STEP("define it with the old disks", OLDER, .act = {define_older, vm_did}, .probe = {vm_show, vm_is_made}, \
	     .undo = {vm_forget, vm_forgotten}), \
	STEP("commit", OLDER, .check = may_commit, .pivot = true, .harmless = true, .cancellable = true)
#define FINISH_FIRMWARE \
	STEP("replace its UEFI variables and TPM state", FINISHER, .check = has_firmware, .act = {replace_firmware, disks_done}, \
	     .resumable = true), \
	STEP("promote its state volume again", FINISHER, .check = has_state_volume, .act = {promote_state, migration_retry_drbd}, \
	     .resumable = true), \
	STEP("replicate its UEFI variables and TPM state", FINISHER, .check = has_state_volume, .act = {save_state, migration_retry}, \
	     .resumable = true), \
	STEP("close its state volume", FINISHER, .check = has_state_volume, .act = {vm_detach_state, vm_replicas_released}, LOOKS), \
	STEP("demote its state volume", FINISHER, .check = has_state_volume, .act = {demote_state, vm_replicas_released}, LOOKS)

static const struct verb_step snapshot_steps[] = {
	DISKS_INSPECT(READER),
	DRBD_CREATE_TARGETS(OLDER),
	DISKS_CREATE(OLDER),
	DISKS_COPY(OLDER),
	DRBD_CLOSE_STEP(OLDER),
	EXCHANGE_STATES,
	STEP("finish the new disks", FINISHER, .act = {release_copies, disks_done}, .optional = true, LOOKS),
	FINISH_FIRMWARE,
};

static const struct verb_step steps[] = {
	EXCHANGE_STATES,
	STEP("delete the spare copies", FINISHER, .act = {delete_copies, disks_done}, .optional = true, LOOKS),
	FINISH_FIRMWARE,
};
/* clang-format on */

static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	enum silence_action action = revert_silence(context, node, why);
	return action == SILENCE_SKIP && has_firmware(context, why) != STEP_SKIP ? SILENCE_FAIL
	                                                                         : action;
}

static bool applies(const struct plan_context *context)
{
	return view_level(context->view) >= HISTORY_LEVEL;
}

const struct verb verb_revert_state = {
    .noun = "vm",
    .verb = "revert",
    .variant = "state",
    .applies = applies,
    .level = HISTORY_LEVEL,
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .plan = revert_plan,
    .rows = revert_rows,
    .silence = silence,
};

const struct verb verb_revert_snapshot = {
    .noun = "vm",
    .verb = "revert",
    .variant = "snapshot",
    .applies = revert_is_to_snapshot,
    .level = HISTORY_LEVEL,
    .steps = snapshot_steps,
    .step_count = sizeof snapshot_steps / sizeof snapshot_steps[0],
    .plan = revert_plan,
    .leg_rows = drbd_disks_reserve,
    .rows = revert_rows,
    .silence = silence,
};
