/*
 * revert_rows.c: reads the lists of a running revert (revert.h), and records its result.
 */
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_steps.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/history/revert.h"
#include "actions/vm/migration/vm_move_steps.h"
#include "proto/text/shell.h"

struct revert_lists revert_lists;

static struct disk_list *const copies = &revert_lists.copies,
			       *const leaving = &revert_lists.leaving,
			       *const returning = &revert_lists.returning,
			       *const record = &revert_lists.record;
static struct guest_state *const kept = &revert_lists.kept;

/* ---- the lists ---- */

struct disk_copy *revert_returning_copy(uint32_t index)
{
	for (uint32_t i = 0; i < returning->count; i++) {
		if (strcmp(returning->disks[i].from.path, copies->disks[index].to.path) == 0)
			return &returning->disks[i];
	}
	return NULL;
}

static bool read_lists(CONTEXT)
{
	if (!volume_memo_is(context, REVERT_COPIES, "yes"))
		return disks_of(context, leaving) &&
		       disk_list_decode(disks_blob_rest(context), returning);
	struct bytes rest = disks_blob_rest(context);
	size_t first = rest.size == 0 ? 0 : strnlen((const char *)rest.data, rest.size);
	if (first == rest.size || !disk_list_decode(rest, leaving) ||
	    !disk_list_decode((struct bytes){rest.data + first + 1, rest.size - first - 1},
	                      returning) ||
	    !disks_of(context, copies))
		return false;
	memcpy(leaving->tag, copies->tag, sizeof leaving->tag);
	leaving->move = leaving->move && !volume_memo_is(context, DISKS_SOURCES_STAY, "yes");
	for (uint32_t i = 0; i < copies->count; i++) {
		struct disk_copy *disk = revert_returning_copy(i);
		if (disk == NULL)
			return false;
		disk_tag(copies, i, disk->to.tag);
	}
	return true;
}

bool revert_load(CONTEXT, struct step_why *why)
{
	if (read_lists(context) && kept_find(context->view, returning->origin, record)) {
		memcpy(returning->tag, leaving->tag, sizeof returning->tag);
		return true;
	}
	verdict_why(why, STEP_FAILED, "the old disks are no longer recorded: essaim volume kept");
	return false;
}

bool revert_is_of_deleted(CONTEXT)
{
	return leave_read(context->memo).proof == LEAVE_NOT;
}

struct vm_row *revert_new_row(CONTEXT, struct step_why *why)
{
	if (!revert_load(context, why) ||
	    !state_decode(returning->whole ? kept_state(context->view, record->tag)
	                                   : disks_blob_state(context),
	                  kept))
		return NULL;
	return revert_rewrite(context->view, &kept->guest.row, returning, context->memo);
}

/* ---- the rows. Each function returns whether it had something to change. ---- */

static bool keeps_state(CONTEXT)
{
	bool renamed = false;
	for (uint32_t i = 0; leaving->move && i < leaving->count; i++)
		renamed |=
		    leaving->disks[i].from.kind != DISK_DEVICE || kept_under_own_name(leaving, i);
	return !revert_is_of_deleted(context) && (leaving->whole || renamed);
}

static bool store_state(CONTEXT, struct verb_changes *out)
{
	if (!keeps_state(context) || kept_exists(context->view, leaving->tag))
		return false;
	leaving->count = leaving->move ? leaving->count : 0;
	leaving->kept_at_seconds = (uint64_t)(context->now_wall / SECOND);
	kept_store(out, leaving, disks_blob_state(context));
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
	for (uint32_t i = 0; leaving->move && i < leaving->count; i++) {
		const struct disk_end *end = &leaving->disks[i].from;
		if (end->kind != DISK_DEVICE && is_recorded(context, end, leaving->source, &volume))
			volume_change(out, &volume, true, REGISTRY_ANY);
	}
	return out->count > 0;
}

/* If another record has that name, its disk is lost: the path was free. */
static bool add_volumes(CONTEXT, struct verb_changes *out)
{
	struct volume_row volume;
	for (const struct disk_copy *disk = returning->disks;
	     disk < returning->disks + returning->count; disk++) {
		const struct disk_end *end = &disk->to;
		if (end->volume[0] == '\0' || strcmp(disk->from.path, end->path) == 0 ||
		    is_recorded(context, end, returning->target, &volume))
			continue;
		volume = (struct volume_row){
		    .node = end->shared ? 0 : view_known_as(context->view, returning->target),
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
	for (struct state_disk *disk = kept->disks; disk < kept->disks + kept->count; disk++) {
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
	if (!revert_is_of_deleted(context) || other->reverts || other->remnant ||
	    other->deleted[0] == '\0' || strcmp(other->owner, record->owner) != 0 ||
	    kept_operation(other) <= kept_operation(record))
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
	for (uint32_t i = 0; i < returning->count; i++)
		texts[i] = returning->disks[i].to.tag;
	for (uint32_t cursor = 0; kept_next_about(view, &cursor, texts, &other);) {
		bool has_state = state_of_record(view, &other, kept),
		     changed = keep_for_good(context, &other);
		kept->count = has_state ? kept->count : 0;
		for (uint32_t i = 0; i < returning->count &&
		                     (is_snapshot(&other) || strcmp(other.tag, record->tag) != 0);
		     i++)
			changed |= returning->disks[i].to.tag[0] != '\0' &&
			           follow_disk(view, &returning->disks[i].to, &other);
		if (changed && !has_state && !kept_has_disks(&other))
			return kept_change(out, &other, true);
		if (changed) {
			kept_store(out, &other,
			           has_state ? state_encode(kept) : kept_state(view, other.tag));
			return true;
		}
	}
	return false;
}

static void describe_outcome(CONTEXT, const struct vm_row *row, struct step_why *why)
{
	struct step_why line;
	if (why->text[0] == '\0')
		verdict_why(why, STEP_OK, "it is off, and has its old %s again: essaim vm %s %s",
		            leaving->whole ? "state" : "disks", row->is_template ? "show" : "start",
		            SHELL_WORD(row->name));
	if (volume_memo_is(context, "leaves_firmware", "yes"))
		say_more(why->text, sizeof why->text, REVERT_LEAVES_FIRMWARE);
	verdict_why(&line, STEP_OK,
	            "the newer %s is kept and does not expire; to return to it: essaim vm "
	            "revert %s --to %llu",
	            leaving->move ? "state" : "definition", SHELL_WORD(row->name),
	            (unsigned long long)context->operation->number);
	if (keeps_state(context))
		say_more(why->text, sizeof why->text, line.text);
	if (!leaving->move && leave_read(context->memo).proof == LEAVE_ASKED)
		say_more(why->text, sizeof why->text,
		         "one of its newer disks is missing or out of reach");
	for (uint32_t i = 0; !leaving->move && i < leaving->count; i++) {
		verdict_why(&line, STEP_OK,
		            "the newer disk %s was not changed, and is not listed as kept",
		            leaving->disks[i].from.path);
		say_more(why->text, sizeof why->text, line.text);
	}
}

/* A guest that exists keeps its settings. */
static bool place_guest(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	uint64_t version = REGISTRY_ABSENT;
	struct vm_row *reverted = revert_new_row(context, why);
	struct vm_row *row =
	    revert_is_of_deleted(context) ? reverted : vm_row_now(context, &version, why);
	if (reverted == NULL || row == NULL)
		return false;
	node_id host = view_known_as(context->view, reverted->node);
	if (revert_is_of_deleted(context) || row->node != host)
		vm_disarm(row);
	if (row->node != host)
		vm_row_move(context->view, row, host);
	row->definition = reverted->definition;
	row->home = 0;
	vm_want(context->view, row, VM_WANTED_OFF);
	describe_outcome(context, row, why);
	return (is_snapshot(record) || kept_change(out, record, true)) &&
	       vm_change(out, row, false, version);
}

/* ---- an interruption ---- */

/* Takes the disk that returns to that path out of `returning`, and gives its origin. */
static struct disk_end take_occupant(const struct disk_end *own)
{
	for (struct disk_copy *disk = returning->disks; disk < returning->disks + returning->count;
	     disk++) {
		struct disk_end origin = disk->from;
		memcpy(origin.tag, disk->to.tag, sizeof origin.tag);
		if ((own->shared || returning->target == leaving->source) &&
		    strcmp(disk->to.path, own->path) == 0) {
			*disk = returning->disks[--returning->count];
			return origin;
		}
	}
	return (struct disk_end){.kind = DISK_DEVICE, .path = NO_SOURCE};
}

static bool record_interruption(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	bool copied = volume_memo_is(context, REVERT_COPIES, "yes");
	if (!read_lists(context))
		return false;
	leaving->remnant = leave_read(context->memo).proof != LEAVE_ASKED;
	for (uint32_t i = 0; leaving->move && i < leaving->count; i++)
		leaving->disks[i].to = take_occupant(&leaving->disks[i].from);
	memcpy(returning->tag, leaving->tag, sizeof returning->tag);
	return revert_record_interruption(context, leaving, returning, copied ? copies : NULL, out,
	                                  why);
}

bool revert_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	bool committed = memo_is_committed(context->memo);
	if (!drbd_build_rows(context, committed ? OPERATION_DONE : state, out, why))
		return false;
	if (!committed && state == OPERATION_UNDONE)
		return true;
	out->more = out->more || (committed ? out->count > 0 : out->count == VERB_CHANGES_MAX);
	if (out->more)
		return true;
	if (!committed)
		return record_interruption(context, out, why);
	if (!revert_load(context, why))
		return false;
	out->more = store_state(context, out) || drop_volumes(context, out) ||
	            add_volumes(context, out) || update_other_record(context, out);
	if (!out->more)
		return revert_record_unfinished(context, state, returning, out, why) &&
		       place_guest(context, out, why);
	verdict_why(why, STEP_FAILED,
	            "the disks were renamed, but could not be recorded: essaim volume kept");
	return out->count > 0;
}
