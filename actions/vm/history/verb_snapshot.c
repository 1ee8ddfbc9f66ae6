/*
 * verb_snapshot.c: the steps and the rows of `vm snapshot` (snapshot.h). All steps run on the
 * guest's host, so a DRBD peer that fails cannot keep the guest locked.
 */
#include <string.h>

#include "actions/drbd/drbd_disks.h"
#include "actions/vm/disk_sharing.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/revert.h"
#include "actions/vm/history/snapshot.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "actions/vm/vm_preflight.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

#define LENGTHS_SIZE (DISKS_MAX * 21)

static struct disk_list list; /* large, and used for the length of one call */

/* ---- the steps ---- */

static CHECK(copies_any)
{
	enum step_verdict verdict = disks_storages_ready(context, why);
	if (verdict != STEP_OK || !disks_of(context, &list))
		return verdict;
	for (uint32_t i = 0; i < list.count; i++) {
		if (!list.disks[i].shares)
			return STEP_OK;
	}
	return STEP_SKIP;
}

static JUDGE(is_as_planned)
{
	struct vm_seen vm;
	if (vm_looked(context, result, why) != STEP_OK)
		return STEP_FAILED;
	if (driver_read(result->out, &vm) == DRIVER_VM &&
	    vm.digest != memo_get_hex(context->memo, "digest"))
		return verdict_why(why, STEP_FAILED, VM_CHANGED_MEANWHILE);
	return copies_any(context, why) == STEP_OK ? vm_must_be_off(context, why) : STEP_OK;
}

/* Its undo also deletes what `take` has made, so it is never skipped. */
static CHECK(may_create)
{
	enum step_verdict verdict = disks_may_create(context, why);
	return verdict == STEP_SKIP ? STEP_OK : verdict;
}

/* After a power failure, only the volume has the firmware's state intact. */
static CHECK(needs_state_volume)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	return row != NULL && vm_alive(context, why) != STEP_OK &&
	               vm_replicas_of(context->view, row)->has_state
	           ? STEP_OK
	           : STEP_SKIP;
}

/* A second attempt would show a later instant than the caller may expect. */
static CHECK(is_first_attempt)
{
	if (volume_memo_is(context, "begun", "yes"))
		return verdict_why(why, STEP_FAILED, "it was interrupted: try again");
	return memo_set(context->memo, "begun", "yes") ? STEP_OK : STEP_FAILED;
}

/* See node/hand/snapshot/snapshot.h. */
static bool call_helper(CONTEXT, const char *word, struct command_line *out)
{
	struct drbd_row resource;
	bool known = true, runs_lvm = false;
	json_t *replicas = json_array(), *request = json_pack("{s:o}", "replicas", replicas);
	for (struct disk_copy *disk = list.disks; known && disk < list.disks + list.count; disk++) {
		const struct disk_end device = disk->from;
		runs_lvm |= snapshot_replicates(disk) || device.kind == DISK_LVM ||
		            disk->to.kind == DISK_LVM;
		known =
		    !snapshot_replicates(disk) ||
		    (drbd_of_path(context->view, device.path, &resource, NULL) &&
		     disk_backing_of(context->view, &device, context->self, &disk->from) &&
		     json_array_append_new(replicas, json_pack("{s:s, s:s}", "name", resource.name,
		                                               "device", device.path)) == 0);
	}
	const size_t room = sizeof out->input - DISK_LIST_TEXT_MAX - 1;
	size_t size = json_dumpb(request, out->input, room, JSON_COMPACT);
	json_decref(request);
	if (!known || size == 0 || size > room)
		return false;
	out->input[size++] = '\n';
	out->input_size =
	    (uint32_t)(size + disk_list_encode(&list, out->input + size, DISK_LIST_TEXT_MAX));
	out->program = runs_lvm ? PROGRAM_SNAPSHOT_LVM : PROGRAM_SNAPSHOT;
	command_word(out, "%s", word);
	return true;
}

static BUILD(take)
{
	return (disks_of(context, &list) && call_helper(context, "take", out)) ||
	       DRBD_REFUSE(why, false, "its volumes have changed meanwhile: try again");
}

static JUDGE(taken)
{
	static const char *const keys[] = {"consistency", "equal", "firmware", "paused_ms",
	                                   "lengths"};
	char value[LENGTHS_SIZE];
	if (disks_done(context, result, why) != STEP_OK)
		return STEP_FAILED;
	for (size_t i = 0; i < sizeof keys / sizeof keys[0]; i++) {
		if (result->out.size == 0 ||
		    !memo_get((const char *)result->out.data, keys[i], value, sizeof value) ||
		    !memo_set(context->memo, keys[i], value))
			return verdict_why(why, STEP_FAILED, "the snapshot could not be recorded");
	}
	return STEP_OK;
}

static bool far_end(CONTEXT, node_id peer, const char *name, struct command_line *out,
                    struct step_why *why)
{
	if (strcmp(name, SNAPSHOT_CHANNEL) != 0)
		return disks_far_end(context, peer, name, out, why);
	if (context->operation->undoing || !disks_of(context, &list) ||
	    view_known_as(context->view, list.source) != peer ||
	    view_known_as(context->view, list.peer) != context->self)
		return false;
	snapshot_reduce_to_peer(&list);
	return call_helper(context, "follow", out);
}

/* clang-format off */
#define STEP(title, host, ...) {.name = (title), .where = (host), .timeout = LVM_TIMEOUT, __VA_ARGS__}
#define LOOKS .repeatable = true, .harmless = true, .cancellable = true

static const struct verb_step steps[] = {
	STEP("read the guest's state", SNAPSHOT_READER, .check = migration_ledger_follows, .act = {revert_describe, is_as_planned}, LOOKS),
	DRBD_OPEN_SOURCES(SNAPSHOT_READER, .harmless = true),
	DISKS_INSPECT(SNAPSHOT_READER),
	STEP("prepare the storages", SNAPSHOT_WRITER, .check = may_create, .act = {disks_create, disks_created},
	     .undo = {disks_remove, disks_removed}, .resumable = true, .cancellable = true),
	DISKS_STEP("copy and verify", SNAPSHOT_WRITER, .check = copies_any, .act = {disks_pull, disks_pulled}, .harmless = true,
	           .cancellable = true, .timeout = DISKS_COPY_TIMEOUT),
	STEP("promote its state volume", SNAPSHOT_WRITER, .check = needs_state_volume, .act = {vm_promote_state, drbd_call_done}, LOOKS),
	STEP("load its UEFI variables and TPM state", SNAPSHOT_WRITER, .check = needs_state_volume, .act = {vm_attach_state, vm_did}, LOOKS),
	STEP("take the snapshot", SNAPSHOT_WRITER, .check = is_first_attempt, .act = {take, taken}, .resumable = true, .harmless = true,
	     .pivot = true),
	DISKS_RELEASE(SNAPSHOT_WRITER),
	STEP("close its state volume", SNAPSHOT_WRITER, .check = needs_state_volume, .act = {vm_detach_state, vm_replicas_released}, LOOKS),
	STEP("demote its state volume", SNAPSHOT_WRITER, .check = needs_state_volume, .act = {vm_demote, vm_replicas_released}, LOOKS),
};
/* clang-format on */

/* ---- the rows ---- */

/* The state's disks become the copies, which need no backing files. */
static struct bytes own_state(CONTEXT)
{
	static struct guest_state state, planned; /* Both are too large for the stack. */
	if (!state_decode(disks_blob_state(context), &planned))
		return (struct bytes){NULL, 0};
	state.guest.row = planned.guest.row;
	state.count = 0;
	for (const struct state_disk *disk = planned.disks; disk < planned.disks + planned.count;
	     disk++) {
		const struct disk_copy *copy = snapshot_disk(&list, &planned, disk->label);
		if (copy != NULL && (disk->flags & NEED_BACKING))
			continue;
		state.disks[state.count] = *disk;
		if (copy != NULL)
			memcpy(state.disks[state.count].end.tag, copy->to.tag, sizeof copy->to.tag);
		state.count++;
	}
	return state_encode(&state);
}

/* A qcow2 copy is recorded with the length of its file, by which a truncation shows later. */
static void record_lengths(CONTEXT)
{
	char text[LENGTHS_SIZE] = "";
	const char *at = text;
	uint64_t length;
	memo_get(context->memo, "lengths", text, sizeof text);
	for (uint32_t i = 0; i < list.count && decimal_scan(&at, &length) && *at++ == ','; i++) {
		struct disk_copy *disk = &list.disks[i];
		if (length == 0)
			continue;
		disk->verbatim = true;
		disk->size_bytes = length;
		disk->data_bytes = disk->data_bytes < length ? disk->data_bytes : length;
	}
}

static void describe_outcome(CONTEXT, struct step_why *why)
{
	char name[VM_NAME_MAX + 1] = "";
	struct step_why line;
	unsigned long long paused_ms = volume_memo_number(context, "paused_ms");
	memo_get(context->memo, "name", name, sizeof name);
	memo_get(context->memo, "remarks", why->text, sizeof why->text);
	verdict_why(&line, STEP_OK, "it was paused for %llu ms", paused_ms);
	if (volume_memo_is(context, "paused_ms", "-1"))
		say_more(why->text, sizeof why->text,
		         "it may still be paused or frozen, and its host keeps trying to end that");
	else if (paused_ms > 0)
		say_more(why->text, sizeof why->text, line.text);
	if (volume_memo_is(context, "consistency", "unfrozen") ||
	    volume_memo_is(context, "consistency", "failed"))
		say_more(why->text, sizeof why->text,
		         "no guest agent froze its file systems, so the snapshot is as after a "
		         "power cut");
	verdict_why(&line, STEP_OK, "to return to it: essaim vm revert %s --to %s",
	            SHELL_WORD(name), list.snapshot);
	say_more(why->text, sizeof why->text, line.text);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	if (!disks_of(context, &list))
		return false;
	size_t size = strlen(list.snapshot);
	if (size > 0 && list.snapshot[size - 1] == '@')
		say(list.snapshot + size, sizeof list.snapshot - size, "%llu",
		    (unsigned long long)context->operation->number);
	for (uint32_t i = 0; i < list.count; i++) {
		disk_tag(&list, i, list.disks[i].from.tag);
		disk_tag(&list, i, list.disks[i].to.tag);
	}
	list.kept_at_seconds = (uint64_t)(context->now_wall / SECOND);
	list.remnant = !memo_is_committed(context->memo);
	if (list.remnant) {
		bool left = state != OPERATION_UNDONE || vm_node_was_lost(context) ||
		            (list.peer != 0 && volume_memo_is(context, "begun", "yes"));
		return !left || kept_change(out, &list, false);
	}
	record_lengths(context);
	list.differs = !volume_memo_is(context, "equal", "yes");
	for (size_t i = 0; i < FIRMWARE_MAX; i++) {
		if (!(memo_get_hex(context->memo, "firmware") >> i & 1))
			list.firmware[i][0] = '\0';
	}
	struct bytes encoded = own_state(context);
	if (encoded.size == 0 || !kept_store(out, &list, encoded))
		return DRBD_REFUSE(why, false, "the snapshot could not be recorded");
	describe_outcome(context, why);
	return true;
}

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_GUEST, true, "the guest"},
    {"snapshot", ARGUMENT_TEXT, false, "the name of the snapshot"},
    {"keep", ARGUMENT_TEXT, false, "how many of its snapshots a job keeps"},
    {"of_job", ARGUMENT_TEXT, false, "the job whose workflow asks for it"},
    {"replaces", ARGUMENT_FLAG, false, "that workflow removes an older snapshot afterwards"},
};

const struct verb verb_vm_snapshot = {
    .noun = "vm",
    .verb = "snapshot",
    .help = "take a snapshot of a guest",
    .level = HISTORY_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .deadline = DISKS_DEADLINE,
    .validate = snapshot_validate,
    .preflight = vm_preflight_revert,
    .plan = snapshot_plan,
    .rows = rows,
    .silence = vm_silence,
    .far_end = far_end,
};
