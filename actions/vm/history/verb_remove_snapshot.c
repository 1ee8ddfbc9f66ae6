/*
 * verb_remove_snapshot.c: `vm remove-snapshot`. The record's source and its peer each delete their
 * part. The memo has the host that is due for a part, and later that the part is gone. A part whose
 * host is away stays in a remnant (snapshot.h).
 */
#include <errno.h>
#include <string.h>

#include "actions/storage/disk_plan.h"
#include "actions/storage/disk_release.h"
#include "actions/storage/disk_steps.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/kept_stand_in.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/migration_steps.h"

enum part { OF_SOURCE, OF_PEER, PARTS };

static const char *const part_keys[PARTS] = {"of_source", "of_peer"};
static struct disk_list record; /* large, and used for the length of one call */

static void reduce_to(const struct engine_view *view, enum part part, node_id host)
{
	if (part == OF_PEER)
		snapshot_reduce_to_peer(&record);
	else if (host != record.source)
		kept_hand_over(view, host, &record);
}

/* ---- the plan ---- */

/* An administrator may have given one of the copies to a guest. */
static int check_unused(const struct plan_context *context, struct step_why *why)
{
	struct disk_release release = {.record = record.tag, .node = record.source};
	for (const struct disk_copy *disk = record.disks; disk < record.disks + record.count;
	     disk++) {
		if (disk->to.kind != DISK_DEVICE)
			release.disks[release.count++] =
			    (struct released_disk){.path = disk->to.path,
			                           .storage = disk->to.storage,
			                           .tag = disk->to.tag};
	}
	return disks_may_go(context, &release, why);
}

static int plan_part(const struct plan_context *context, enum part part, struct operation_plan *out,
                     struct step_why *why)
{
	struct engine_member host = {.name = "a node that left"};
	struct step_why text;
	node_id id = part == OF_PEER ? record.peer : kept_stand_in(context->view, &record);
	if (part == OF_SOURCE && id == 0)
		id = record.source;
	bool forgets = !view_member_by_id(context->view, id, &host) ||
	               arguments_get(context->arguments, "forget") != NULL;
	verdict_why(&text, STEP_OK, "%s its copies on %s%s", forgets ? "leave" : "delete",
	            host.name,
	            !forgets && host.state == UNREACHABLE ? " when that answers again" : "");
	if (id != 0)
		say_more(out->told, sizeof out->told, text.text);
	if (forgets)
		memo_set(out->memo, part_keys[part], "gone");
	if (forgets || host.state == UNREACHABLE)
		return 0;
	out->targets[out->target_count++] = id;
	memo_set_hex(out->memo, part_keys[part], id);
	reduce_to(context->view, part, id);
	disks_lock_groups(&record, true, &out->locks);
	return check_unused(context, why);
}

static int plan(const struct plan_context *context, struct operation_plan *out,
                struct step_why *why)
{
	char guest[VM_NAME_MAX + 1] = "";
	int status = snapshot_find(context->view, arguments_get(context->arguments, "name"),
	                           arguments_get(context->arguments, "snapshot"), &record, why);
	if (status != 0)
		return status;
	state_guest_name(context->view, &record, guest);
	say(out->subject, sizeof out->subject, "%s of %s", record.snapshot, guest);
	say(out->told, sizeof out->told, "remove the snapshot '%s' of '%s'", record.snapshot,
	    guest);
	memo_set(out->memo, "guest", record.owner);
	memo_set(out->memo, "record", record.tag);
	kept_lock(&record, &out->locks);
	for (enum part part = 0; status == 0 && part < PARTS; part++)
		status = plan_part(context, part, out, why);
	if (out->target_count == 0)
		out->targets[out->target_count++] = view_anybody(context->view, context->from);
	return status;
}

/* ---- the steps ---- */

static bool find_record(CONTEXT)
{
	char tag[VOLUME_TAG_MAX + 1];
	return memo_get(context->memo, "record", tag, sizeof tag) &&
	       kept_find(context->view, tag, &record);
}

/* PARTS: this host has none left. */
static enum part find_own_part(CONTEXT)
{
	enum part part = 0;
	while (part < PARTS && memo_get_hex(context->memo, part_keys[part]) != context->self)
		part++;
	if (part == PARTS || !find_record(context))
		return PARTS;
	reduce_to(context->view, part, context->self);
	return part;
}

static CHECK(has_part)
{
	if (migration_ledger_follows(context, why) != STEP_OK)
		return STEP_WAIT;
	return find_own_part(context) == PARTS ? STEP_SKIP
	                                       : disks_folders_ready(context, &record, true, why);
}

static BUILD(delete_part)
{
	return find_own_part(context) != PARTS && disks_call(&record, "delete", out);
}

/* The helper checks users and tags before it deletes anything. After another failure, a disk may be
 * gone. */
static JUDGE(part_deleted)
{
	enum part part = find_own_part(context);
	enum step_verdict verdict = disks_done(context, result, why);
	if (verdict == STEP_OK || (why->cause != CAUSE_IN_USE && why->cause != CAUSE_EXISTS))
		step_commit(context);
	if (verdict == STEP_OK && part != PARTS)
		memo_set(context->memo, part_keys[part], "gone");
	if (verdict == STEP_OK)
		disks_note_absent(context, result);
	return verdict;
}

#define DELETE_ON(at)                                                                              \
	DISKS_STEP("delete the snapshot's copies", at, .check = has_part,                          \
	           .act = {delete_part, part_deleted}, .harmless = true, .timeout = LVM_TIMEOUT)

static const struct verb_step steps[] = {DELETE_ON(0), DELETE_ON(1)};

static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	return vm_node_is_mute(context) ? SILENCE_SKIP : SILENCE_WAIT;
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	bool source_gone = volume_memo_is(context, part_keys[OF_SOURCE], "gone"),
	     peer_gone = volume_memo_is(context, part_keys[OF_PEER], "gone");
	if ((state == OPERATION_UNDONE && !memo_is_committed(context->memo)) ||
	    !find_record(context))
		return true;
	if (source_gone && peer_gone) {
		disks_report_absent(context, why);
		return kept_change(out, &record, true);
	}
	if (source_gone)
		snapshot_reduce_to_peer(&record);
	record.peer = peer_gone ? 0 : record.peer;
	record.remnant = true;
	verdict_why(why, STEP_OK,
	            "the snapshot can no longer be used, and its remaining copies are deleted "
	            "later: essaim volume kept");
	return kept_change(out, &record, false);
}

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the name or UUID of the guest, which may be deleted"},
    {"snapshot", ARGUMENT_TEXT, true, "the name or ID of the snapshot"},
    {"forget", ARGUMENT_FLAG, false, "drop the record, and leave the copies where they are"},
    ASSUME_UNUSED_ARGUMENT,
};

/* A name may mean another snapshot by the time that a job runs. */
static int validate(const struct plan_context *context, struct step_why *why)
{
	const char *given = arguments_get(context->arguments, "snapshot");
	int status = snapshot_find(context->view, arguments_get(context->arguments, "name"), given,
	                           &record, why);
	if (status != 0 || kept_is_of_operation(&record, given))
		return status;
	verdict_why(why, STEP_FAILED, "a job must name the snapshot by its ID, which is %llu",
	            (unsigned long long)kept_operation(&record));
	return -EINVAL;
}

const struct verb verb_vm_remove_snapshot = {
    .noun = "vm",
    .verb = "remove-snapshot",
    .help = "delete a snapshot of a guest",
    .level = HISTORY_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .destroys = true,
    .validate = validate,
    .plan = plan,
    .rows = rows,
    .silence = silence,
};
