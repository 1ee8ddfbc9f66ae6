/*
 * verb_revert.c: the steps and the rows of a revert (revert.h).
 */
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_steps.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/revert.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "actions/vm/vm_activation.h"
#include "proto/text/shell.h"

/* All are large, and used for the length of one call. */
static struct disk_list copies, leaving, returning, record;
static struct guest_state kept;

/* NULL: it is not there. */
static struct disk_copy *returning_copy(uint32_t index)
{
	for (uint32_t i = 0; i < returning.count; i++) {
		if (strcmp(returning.disks[i].from.path, copies.disks[index].to.path) == 0)
			return &returning.disks[i];
	}
	return NULL;
}

static bool read_lists(CONTEXT)
{
	if (!volume_memo_is(context, REVERT_COPIES, "yes"))
		return disks_of(context, &leaving) &&
		       disk_list_decode(disks_blob_rest(context), &returning);
	struct bytes rest = disks_blob_rest(context);
	size_t first = rest.size == 0 ? 0 : strnlen((const char *)rest.data, rest.size);
	if (first == rest.size || !disk_list_decode(rest, &leaving) ||
	    !disk_list_decode((struct bytes){rest.data + first + 1, rest.size - first - 1},
	                      &returning) ||
	    !disks_of(context, &copies))
		return false;
	memcpy(leaving.tag, copies.tag, sizeof leaving.tag);
	leaving.move = leaving.move && !volume_memo_is(context, DISKS_SOURCES_STAY, "yes");
	for (uint32_t i = 0; i < copies.count; i++) {
		struct disk_copy *disk = returning_copy(i);
		if (disk == NULL)
			return false;
		disk_tag(&copies, i, disk->to.tag);
	}
	return true;
}

static bool load(CONTEXT, struct step_why *why)
{
	if (read_lists(context) && kept_find(context->view, returning.origin, &record)) {
		memcpy(returning.tag, leaving.tag, sizeof returning.tag);
		return true;
	}
	verdict_why(why, STEP_FAILED, "the old disks are no longer recorded: essaim volume kept");
	return false;
}

static bool was_deleted(CONTEXT)
{
	return leave_read(context->memo).proof == LEAVE_NOT;
}

static struct vm_row *reverted_row(CONTEXT, struct step_why *why)
{
	if (!load(context, why) ||
	    !state_decode(returning.whole ? kept_state(context->view, record.tag)
	                                  : disks_blob_state(context),
	                  &kept))
		return NULL;
	return revert_rewrite(&kept.guest.row, &returning, context->memo);
}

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
	if (!load(context, why))
		return false;
	leaving.count = leaving.move ? leaving.count : 0;
	return disks_call(&leaving, word, out);
}

static CHECK(newer_disks_leave)
{
	if (!load(context, why))
		return STEP_WAIT;
	return leaving.move && leaving.count > 0 ? STEP_OK : STEP_SKIP;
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

/* ---- the older host ---- */

static CHECK(folders_ready)
{
	if (migration_ledger_follows(context, why) != STEP_OK)
		return STEP_WAIT;
	return load(context, why) ? disks_folders_ready(context, &returning, false, why)
	                          : STEP_FAILED;
}

static BUILD(observe_older)
{
	return load(context, why) && disks_call(&returning, "observe", out);
}

static CHECK(if_deleted)
{
	return was_deleted(context) ? STEP_OK : STEP_SKIP;
}

static JUDGE(is_undefined)
{
	if (vm_looked(context, result, why) != STEP_OK)
		return STEP_FAILED;
	return vm_was_missing(context, why) == STEP_OK
	           ? STEP_OK
	           : verdict_why(why, STEP_FAILED,
	                         "its host has a definition of this machine. If that is left from "
	                         "a fail-over, undefine it there; otherwise: essaim help vm adopt");
}

static BUILD(recover)
{
	return load(context, why) && disks_call(&returning, "recover", out);
}

static BUILD(unrecover)
{
	return load(context, why) && disks_call(&returning, "unrecover", out);
}

static BUILD(define_older)
{
	const struct vm_row *row = reverted_row(context, why);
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
	const struct vm_row *row = reverted_row(context, why);
	if (row == NULL || !find_state_volume(context, &volume))
		return false;
	vm_call_attach_state(row, &volume, mode, out);
	return true;
}

/* The volume's contents become files, which `recover` sets aside. From then on, it follows the
 * files. */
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
	return was_deleted(context) ? STEP_OK : revert_is_still_off(context, why);
}

/* These are the copies of the firmware's state, and of a deleted guest's definition. */
static BUILD(delete_copies)
{
	char archive[DISK_PATH_SIZE];
	if (!load(context, why))
		return false;
	state_archive_path(record.owner, archive);
	uint32_t count = record.count;
	record.count = count > 0 && strcmp(record.disks[count - 1].from.path, archive) == 0;
	if (record.count > 0)
		record.disks[0] = record.disks[count - 1];
	return disks_call(&record, "delete", out);
}

/* They have their final names by now. */
static BUILD(release_copies)
{
	if (!load(context, why))
		return false;
	for (uint32_t i = 0; i < copies.count; i++) {
		const struct disk_copy *disk = returning_copy(i);
		if (disk != NULL)
			copies.disks[i].to = disk->to;
	}
	return disks_call(&copies, "release", out);
}

/* clang-format off */
#define STEP(title, host, ...) {.name = (title), .where = (host), .timeout = CHANGING, __VA_ARGS__}
#define LOOKS .repeatable = true, .harmless = true, .cancellable = true

#define EXCHANGE_STATES \
	STEP("find the old disks", OLDER, .check = folders_ready, .act = {observe_older, disks_done}, LOOKS), \
	STEP("check that it is not defined", OLDER, .check = if_deleted, .act = {vm_show, is_undefined}, LOOKS), \
	STEP("check that it is off", NEWER, .check = vm_leaves, .act = {revert_describe, is_as_planned}, LOOKS), \
	STEP("find the newer disks", NEWER, .check = newer_disks_leave, .act = {observe_newer, revert_judge_newer}, LOOKS), \
	STEP("promote its present state volume", NEWER, .check = overwrites_state_volume, .act = {vm_promote_state, drbd_call_done}, \
	     .undo = {vm_demote, vm_replicas_released}, .repeatable = true), \
	STEP("load its present UEFI variables and TPM state", NEWER, .check = overwrites_state_volume, .act = {vm_attach_state, vm_did}, \
	     .undo = {vm_detach_state, vm_replicas_released}, .repeatable = true), \
	DEACTIVATE_VOLUMES(NEWER), \
	STEP("undefine it on its host", NEWER, .check = vm_leaves, .act = {vm_release, vm_forgotten}, \
	     .probe = {vm_show, vm_is_gone}, .undo = {vm_define_kept, vm_did}), \
	STEP("keep the present state", NEWER, .check = vm_leaves, .act = {keep_newer, disks_done}, .undo = {restore_newer, disks_done}, \
	     .resumable = true), \
	STEP("remove an earlier definition", OLDER, .act = {vm_forget, vm_forgotten}, LOOKS), \
	STEP("promote its state volume", OLDER, .check = has_state_volume, .act = {promote_state, drbd_call_done}, \
	     .undo = {demote_state, vm_replicas_released}, .repeatable = true), \
	STEP("load its UEFI variables and TPM state", OLDER, .check = has_state_volume, .act = {attach_state, vm_did}, \
	     .undo = {vm_detach_state, vm_replicas_released}, .repeatable = true), \
	STEP("bring back the old disks", OLDER, .act = {recover, disks_done}, .undo = {unrecover, disks_done}, .resumable = true), \
	STEP("replicate its UEFI variables and TPM state", OLDER, .check = has_state_volume, .act = {save_state, vm_did}, LOOKS), \
	STEP("define it with the old disks", OLDER, .act = {define_older, vm_did}, .probe = {vm_show, vm_is_made}, \
	     .undo = {vm_forget, vm_forgotten}), \
	STEP("commit", OLDER, .check = may_commit, .pivot = true, .harmless = true, .cancellable = true), \
	STEP("close its state volume", OLDER, .check = has_state_volume, .act = {vm_detach_state, vm_replicas_released}, LOOKS), \
	STEP("demote its state volume", OLDER, .check = has_state_volume, .act = {demote_state, vm_replicas_released}, LOOKS)

static const struct verb_step snapshot_steps[] = {
	DISKS_INSPECT(READER),
	DRBD_CREATE_TARGETS(OLDER),
	DISKS_CREATE(OLDER),
	DISKS_COPY(OLDER),
	DRBD_CLOSE_STEP(OLDER),
	EXCHANGE_STATES,
	STEP("finish the new disks", OLDER, .act = {release_copies, disks_done}, .optional = true, LOOKS),
};

static const struct verb_step steps[] = {
	EXCHANGE_STATES,
	STEP("delete the spare copies", OLDER, .act = {delete_copies, disks_done}, .optional = true, LOOKS),
};
/* clang-format on */

/* ---- the rows. Each function returns whether it had something to change. ---- */

static bool keeps_state(CONTEXT)
{
	bool renamed = false;
	for (uint32_t i = 0; leaving.move && i < leaving.count; i++)
		renamed |=
		    leaving.disks[i].from.kind != DISK_DEVICE || kept_under_own_name(&leaving, i);
	return !was_deleted(context) && (leaving.whole || renamed);
}

static bool store_state(CONTEXT, struct verb_changes *out)
{
	if (!keeps_state(context) || kept_exists(context->view, leaving.tag))
		return false;
	leaving.count = leaving.move ? leaving.count : 0;
	leaving.kept_at_seconds = (uint64_t)(context->now_wall / SECOND);
	kept_store(out, &leaving, disks_blob_state(context));
	return true;
}

static bool is_recorded(CONTEXT, const struct disk_end *end, node_id node, struct volume_row *out)
{
	return volume_find(context->view, end->storage, end->volume,
	                   end->shared ? 0 : view_known_as(context->view, node), out, NULL) &&
	       strcmp(out->tag, end->tag) == 0;
}

static bool drop_volumes(CONTEXT, struct verb_changes *out)
{
	struct volume_row volume;
	for (uint32_t i = 0; leaving.move && i < leaving.count; i++) {
		const struct disk_end *end = &leaving.disks[i].from;
		if (end->kind != DISK_DEVICE && is_recorded(context, end, leaving.source, &volume))
			volume_change(out, &volume, true, REGISTRY_ANY);
	}
	return out->count > 0;
}

/* If another record has that name, its disk is lost: the path was free. */
static bool add_volumes(CONTEXT, struct verb_changes *out)
{
	struct volume_row volume;
	for (const struct disk_copy *disk = returning.disks;
	     disk < returning.disks + returning.count; disk++) {
		const struct disk_end *end = &disk->to;
		if (end->volume[0] == '\0' || strcmp(disk->from.path, end->path) == 0 ||
		    is_recorded(context, end, returning.target, &volume))
			continue;
		volume = (struct volume_row){
		    .node = end->shared ? 0 : view_known_as(context->view, returning.target),
		    .size = disk_whole_sectors(disk->size_bytes),
		    .sparse = end->kind == DISK_FILE && !disk->allocate,
		    .operation = context->operation->number,
		    .disk_id = disk->id};
		memcpy(volume.storage, end->storage, sizeof volume.storage);
		memcpy(volume.name, end->volume, sizeof volume.name);
		memcpy(volume.tag, end->tag, sizeof volume.tag);
		volume_change(out, &volume, false, REGISTRY_ANY);
		return true;
	}
	return false;
}

/* `other` no longer owns that disk, and its state finds it in its new place. */
static bool follow_disk(const struct engine_view *view, const struct disk_end *end,
                        struct disk_list *other)
{
	bool changed = false;
	for (uint32_t i = 0; i < other->count; i++) {
		if (strcmp(state_tag_of(view, other, i), end->tag) == 0) {
			other->disks[i].from =
			    (struct disk_end){.kind = DISK_DEVICE, .path = NO_SOURCE};
			changed = true;
		}
	}
	for (struct state_disk *disk = kept.disks; disk < kept.disks + kept.count; disk++) {
		if (end->volume[0] == '\0' && strcmp(disk->end.tag, end->tag) == 0 &&
		    strcmp(state_disk_path(disk), end->path) != 0) {
			memcpy(disk->moved_to, end->path, sizeof disk->moved_to);
			changed = true;
		}
	}
	return changed;
}

/* If the guest was deleted, the state that the revert replaces is that of the deletion. */
static bool keep_for_good(CONTEXT, struct disk_list *other)
{
	if (!was_deleted(context) || other->reverts || other->remnant ||
	    other->deleted[0] == '\0' || strcmp(other->owner, record.owner) != 0 ||
	    kept_operation(other) <= kept_operation(&record))
		return false;
	other->reverts = true;
	other->whole = kept_state(context->view, other->tag).size > 0;
	return true;
}

static bool update_other_record(CONTEXT, struct verb_changes *out)
{
	const struct engine_view *view = context->view;
	static struct disk_list other; /* too large for the stack */
	const char *texts[DISKS_MAX + 1] = {NULL};
	for (uint32_t i = 0; i < returning.count; i++)
		texts[i] = returning.disks[i].to.tag;
	for (uint32_t cursor = 0; kept_next_about(view, &cursor, texts, &other);) {
		bool has_state = state_of_record(view, &other, &kept),
		     changed = keep_for_good(context, &other);
		kept.count = has_state ? kept.count : 0;
		for (uint32_t i = 0; i < returning.count &&
		                     (is_snapshot(&other) || strcmp(other.tag, record.tag) != 0);
		     i++)
			changed |= returning.disks[i].to.tag[0] != '\0' &&
			           follow_disk(view, &returning.disks[i].to, &other);
		if (changed && !has_state && !kept_has_disks(&other))
			return kept_change(out, &other, true);
		if (changed) {
			kept_store(out, &other,
			           has_state ? state_encode(&kept) : kept_state(view, other.tag));
			return true;
		}
	}
	return false;
}

static void describe_outcome(CONTEXT, const struct vm_row *row, struct step_why *why)
{
	struct step_why line;
	verdict_why(why, STEP_OK, "it is off, and has its old %s again: essaim vm %s %s",
	            leaving.whole ? "state" : "disks", row->is_template ? "show" : "start",
	            SHELL_WORD(row->name));
	if (volume_memo_is(context, "leaves_firmware", "yes"))
		say_more(why->text, sizeof why->text, REVERT_LEAVES_FIRMWARE);
	verdict_why(&line, STEP_OK,
	            "the newer state is kept and does not expire; to return to it: essaim vm "
	            "revert %s --to %llu",
	            SHELL_WORD(row->name), (unsigned long long)context->operation->number);
	if (keeps_state(context))
		say_more(why->text, sizeof why->text, line.text);
	for (uint32_t i = 0; !leaving.move && i < leaving.count; i++) {
		verdict_why(&line, STEP_OK,
		            "the newer disk %s was not changed, and is not listed as kept",
		            leaving.disks[i].from.path);
		say_more(why->text, sizeof why->text, line.text);
	}
}

/* A guest that exists keeps its settings. */
static bool place_guest(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	uint64_t version = REGISTRY_ABSENT;
	struct vm_row *reverted = reverted_row(context, why);
	struct vm_row *row = was_deleted(context) ? reverted : vm_row_now(context, &version, why);
	if (reverted == NULL || row == NULL)
		return false;
	node_id host = view_known_as(context->view, reverted->node);
	if (was_deleted(context) || row->node != host)
		vm_disarm(row);
	if (row->node != host)
		vm_row_move(context->view, row, host);
	row->definition = reverted->definition;
	row->home = 0;
	vm_want(context->view, row, VM_WANTED_OFF);
	describe_outcome(context, row, why);
	return (is_snapshot(&record) || kept_change(out, &record, true)) &&
	       vm_change(out, row, false, version);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	bool committed = memo_is_committed(context->memo);
	if (!drbd_build_rows(context, committed ? OPERATION_DONE : state, out, why))
		return false;
	out->more = out->more || (committed && out->count > 0);
	if (!committed || out->more)
		return true;
	if (!load(context, why))
		return false;
	out->more = store_state(context, out) || drop_volumes(context, out) ||
	            add_volumes(context, out) || update_other_record(context, out);
	if (!out->more)
		return place_guest(context, out, why);
	verdict_why(why, STEP_FAILED,
	            "the disks were renamed, but could not be recorded: essaim volume kept");
	return out->count > 0;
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
    .rows = rows,
    .silence = revert_silence,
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
    .rows = rows,
    .silence = revert_silence,
};
