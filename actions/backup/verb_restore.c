/*
 * verb_restore.c: `backup restore`. The request brings the backup's manifest, whose definition has
 * the name and identity that the machine is to get. The plan stores the list of disks in the
 * manifest's order, a NUL, and the definition with the new disks.
 *
 * If a machine has that name, it is replaced in place: the list is then a move from its present
 * disks, which become kept sources. Otherwise the memo has `settings`.
 *
 * Invariants
 *   1. Nothing is deleted, and the present disks are not written to.
 *   2. A disk counts as lost only if its storage is in order. If that cannot be examined, or the
 *      host is dead, all present disks stay as they are, with their records.
 *   3. A state volume is loaded before it is overwritten. After a power failure it may have the
 * only intact copy of the present UEFI variables and TPM state.
 *   4. From HISTORY_LEVEL on, these are replaced only after the ledger has the commit.
 */
#include <stdlib.h>
#include <string.h>

#include "actions/backup/restore_plan.h"
#include "actions/backup/verb_backup.h"
#include "actions/drbd/drbd_disks.h"
#include "actions/storage/disk_plan.h"
#include "actions/storage/volume_disks.h"
#include "actions/vm/attachments/attachment_plan.h"
#include "actions/vm/definition/disk_rewrite.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/history/guest_state.h"
#include "actions/vm/history/interruption.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "actions/vm/replicas/vm_replica_steps.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"

#define STATE_TIMEOUT (1800 * SECOND) /* restic first loads the whole index. */

enum { SOURCE, TARGET }; /* Both are the machine's host. A change of the position ends a leg. */

/* ---- the steps ---- */

#define FIRST_CHECK (15 * SECOND) /* of a folder, after the daemon has started */

static struct disk_list list; /* large, and used for the length of one call */

static bool is_in_place(CONTEXT)
{
	char text[SETTINGS_TEXT_MAX];
	return !memo_get(context->memo, "settings", text, sizeof text);
}

static bool leaves_dead_host(CONTEXT)
{
	return volume_memo_is(context, "dead_host", "yes");
}

static CHECK(replaces_definition)
{
	return volume_memo_is(context, "state", "none") ? STEP_SKIP : STEP_OK;
}

/* Its host must not have started it meanwhile. */
static CHECK(is_still_placed)
{
	const struct vm_row *row =
	    leaves_dead_host(context) ? vm_row_now(context, NULL, why) : NULL;
	if (!leaves_dead_host(context) ||
	    (row != NULL && leave_surely_off(context->view, row->node)))
		return STEP_OK;
	return verdict_why(why, STEP_FAILED, "its host is back: try again");
}

static BUILD(describe)
{
	return vm_ask_driver(context, "describe", out);
}

static JUDGE(has_room)
{
	struct vm_seen vm;
	if (vm_looked(context, result, why) != STEP_OK)
		return STEP_FAILED;
	if (is_in_place(context) && !leaves_dead_host(context) &&
	    driver_read(result->out, &vm) == DRIVER_VM &&
	    vm.digest != memo_get_hex(context->memo, "digest"))
		return verdict_why(why, STEP_FAILED, VM_CHANGED_MEANWHILE);
	if (is_in_place(context))
		return vm_must_be_off(context, why);
	return volume_memo_is(context, "state", "none")
	           ? STEP_OK
	           : verdict_why(why, STEP_FAILED,
	                         "the host still has this machine: adopt it, or " OTHER_NAME);
}

static CHECK(is_machine)
{
	struct vm_uuid uuid;
	return vm_memo_uuid(context, &uuid) && vm_is_container(&uuid) ? STEP_SKIP : STEP_OK;
}

static BUILD(validate)
{
	static struct vm_definition read; /* too large for the stack */
	out->input_size =
	    (uint32_t)vm_given_definition(context, &read, out->input, sizeof out->input);
	return out->input_size > 0 && vm_ask_driver(context, "validate", out);
}

static JUDGE(validated)
{
	if (vm_did(context, result, why) == STEP_OK)
		return STEP_OK;
	say_more(why->text, sizeof why->text, "--disk restores a disk without the definition");
	return STEP_FAILED;
}

/* Maps the paths of the present UEFI variables and TPM state to those that the helper writes. */
static json_t *staged_paths(void)
{
	char staged[DISK_KEPT_PATH_SIZE];
	json_t *paths = json_object();
	for (size_t i = 0; i < FIRMWARE_MAX; i++) {
		disk_staged_name(list.firmware[i], list.tag, staged);
		if (list.firmware[i][0] != '\0')
			json_object_set_new(paths, list.firmware[i], json_string(staged));
	}
	return paths;
}

static bool call(CONTEXT, const char *word, struct command_line *out, struct step_why *why)
{
	char uuid[VM_UUID_TEXT] = "";
	memo_get(context->memo, "uuid", uuid, sizeof uuid);
	return disks_of(context, &list) &&
	       backup_call(context, word,
	                   json_pack("{s:s, s:s, s:o}", "uuid", uuid, "backup",
	                             step_argument(context, "backup"), "staged", staged_paths()),
	                   &list, out, why);
}

/* A daemon that has just started does not know yet whether a storage is away. */
static bool has_unchecked_folder(CONTEXT)
{
	for (const struct disk_copy *disk = list.disks; disk < list.disks + list.count; disk++) {
		if (disk->from.kind != DISK_FILE || disk->from.storage[0] == '\0')
			continue;
		const struct dir_seen *folder = files_folder(context, disk->from.storage);
		if (folder == NULL || (folder->state == INVENTORY_UNKNOWN &&
		                       llabs(context->now_wall - folder->since_wall) < FIRST_CHECK))
			return true;
	}
	return false;
}

/* The present disks are looked for one by one. The memo has their number, and `lost` as bits. */
static CHECK(can_observe)
{
	enum step_verdict verdict = disks_moved(context, why);
	if (verdict != STEP_OK || !disks_of(context, &list) ||
	    disks_folders_ready(context, &list, false, why) == STEP_OK)
		return verdict;
	if (has_unchecked_folder(context))
		return STEP_WAIT;
	return memo_set(context->memo, DISKS_SOURCES_STAY, "yes") ? STEP_SKIP : STEP_FAILED;
}

static BUILD(observe)
{
	uint64_t next = memo_get_hex(context->memo, "observed");
	if (!disks_of(context, &list) || next >= list.count)
		return false;
	list.disks[0] = list.disks[next];
	list.count = 1;
	return disks_call(&list, "observe", out);
}

/* A lost disk is a reason to restore, so it does not stop it. */
static JUDGE(observed)
{
	uint64_t index = memo_get_hex(context->memo, "observed"),
		 lost = memo_get_hex(context->memo, "lost_disks");
	bool found = disks_done(context, result, why) == STEP_OK;
	if (!found && why->cause != CAUSE_MISSING)
		return memo_set(context->memo, DISKS_SOURCES_STAY, "yes") ? STEP_OK : STEP_FAILED;
	why->text[0] = '\0';
	if (!disks_of(context, &list) ||
	    !memo_set_hex(context->memo, "lost_disks", lost | (uint64_t)!found << index))
		return STEP_FAILED;
	if (index + 1 == list.count)
		return STEP_OK;
	return memo_set_hex(context->memo, "observed", index + 1) ? STEP_AGAIN : STEP_FAILED;
}

static bool is_lost(CONTEXT, uint32_t index)
{
	return (memo_get_hex(context->memo, "lost_disks") >> index & 1) != 0;
}

/* If the disks stay, the firmware's state is still copied. */
static CHECK(has_something_to_keep)
{
	return disks_blob_state(context).size > 0 ? STEP_OK : disks_moved(context, why);
}

static bool load_kept(CONTEXT)
{
	if (!disks_of(context, &list))
		return false;
	for (uint32_t i = 0; i < list.count; i++) {
		if (is_lost(context, i) || !list.move)
			list.disks[i].from =
			    (struct disk_end){.kind = DISK_DEVICE, .path = NO_SOURCE};
	}
	return true;
}

static BUILD(keep)
{
	return load_kept(context) && disks_call(&list, "keep", out);
}

static BUILD(restore_kept)
{
	return load_kept(context) && disks_call(&list, "restore", out);
}

static BUILD(fill)
{
	return call(context, "fill", out, why);
}

static BUILD(write_state)
{
	return call(context, "state", out, why);
}

static CHECK(may_have_state)
{
	struct vm_uuid uuid;
	enum step_verdict verdict = is_still_placed(context, why);
	return verdict == STEP_OK && vm_memo_uuid(context, &uuid) && vm_is_container(&uuid)
	           ? STEP_SKIP
	           : verdict;
}

static CHECK(has_staged_state)
{
	if (!disks_of(context, &list))
		return STEP_WAIT;
	return disk_list_has_firmware(&list) ? STEP_OK : STEP_SKIP;
}

static BUILD(replace_state)
{
	return disks_of(context, &list) && disks_call(&list, "firmware", out);
}

static CHECK(has_state_volume)
{
	return volume_memo_is(context, "state_volume", "yes") ? STEP_OK : STEP_SKIP;
}

static bool call_state_volume(CONTEXT, const char *word, struct command_line *out,
                              struct step_why *why)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	return row != NULL && drbd_call(context, PROGRAM_DRBD, word,
	                                &vm_replicas_of(context->view, row)->state, out, why);
}

static BUILD(promote_state)
{
	return call_state_volume(context, leaves_dead_host(context) ? "take-over" : "promote", out,
	                         why);
}

static BUILD(demote_state)
{
	return call_state_volume(context, "demote", out, why);
}

/* In the mode "running" the files replace what the volume has. */
static BUILD(replicate_state)
{
	static struct vm_definition read;
	static char xml[VM_DEFINITION_MAX]; /* Both are too large for the stack. */
	size_t size = vm_given_definition(context, &read, xml, sizeof xml);
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL || size == 0)
		return false;
	struct vm_row restored = {.uuid = row->uuid, .definition = {(const uint8_t *)xml, size}};
	vm_call_attach_state(&restored, &vm_replicas_of(context->view, row)->state, "running", out);
	return true;
}

/* clang-format off */
#define STEP_ON(host, title, ...) {.name = (title), .where = (host), .timeout = CHANGING, __VA_ARGS__}
#define STEP(...) STEP_ON(TARGET, __VA_ARGS__)
#define LOOKS .repeatable = true, .harmless = true, .cancellable = true

#define IDENTIFY \
	STEP("assign a UUID", .check = vm_gets_uuid, .harmless = true), \
	STEP("check the machine", .act = {describe, has_room}, LOOKS)
#define PREPARE \
	STEP("check its present disks", .check = can_observe, .act = {observe, observed}, .resumable = true, LOOKS), \
	DRBD_CREATE_TARGETS(TARGET), \
	DISKS_CREATE(TARGET), \
	{.name = "write and verify the disks", .where = TARGET, .check = disks_storages_ready, .act = {fill, disks_done}, \
	 .timeout = DISKS_COPY_TIMEOUT, LOOKS}, \
	DRBD_CLOSE_STEP(TARGET)
#define OPEN_STATE(host) \
	STEP_ON(host, "check the machine again", .act = {describe, has_room}, LOOKS), \
	STEP_ON(host, "promote its state volume", .check = has_state_volume, .act = {promote_state, drbd_call_done}, \
	        .undo = {demote_state, vm_replicas_released}, .repeatable = true)
#define REPLACE(host) \
	STEP_ON(host, "define it", .check = vm_undefined, .act = {vm_define_given, vm_did}, .probe = {vm_show, vm_is_made}, \
	        .undo = {vm_forget, vm_did}), \
	STEP_ON(host, "replace its definition", .check = replaces_definition, .act = {vm_define_given, vm_did}, \
	        .undo = {vm_define_kept, vm_did}, .repeatable = true), \
	DISKS_STEP("rename the old disks", host, .check = has_something_to_keep, .act = {keep, disks_done}, \
	           .undo = {restore_kept, disks_done}, .timeout = LVM_TIMEOUT), \
	{.name = "write its UEFI variables and TPM state", .where = (host), .check = may_have_state, .act = {write_state, disks_done}, \
	 .repeatable = true, .harmless = true, .pivot = true, .timeout = STATE_TIMEOUT}
#define FINISH \
	STEP("replicate its state", .check = has_state_volume, .act = {replicate_state, migration_retry}, .resumable = true), \
	STEP("close its state volume", .check = has_state_volume, .act = {vm_detach_state, vm_replicas_released}, LOOKS), \
	STEP("demote its state volume", .check = has_state_volume, .act = {demote_state, vm_replicas_released}, LOOKS)

static const struct verb_step level6_steps[] = {IDENTIFY, PREPARE, OPEN_STATE(TARGET), REPLACE(TARGET), DISKS_RELEASE(TARGET), FINISH};
static const struct verb_step steps[] = {
	IDENTIFY,
	STEP("try its definition", .check = is_machine, .act = {validate, validated}, LOOKS),
	PREPARE,
	REPLACEMENT_BEGINS(TARGET),
	OPEN_STATE(SOURCE),
	STEP_ON(SOURCE, "load its UEFI variables and TPM state", .check = has_state_volume, .act = {vm_attach_state, vm_did},
	        .undo = {vm_detach_state, vm_replicas_released}, .repeatable = true),
	STEP_ON(SOURCE, "stop replicating them", .check = has_state_volume, .act = {vm_detach_state, vm_did}, LOOKS),
	REPLACE(SOURCE),
	DISKS_RELEASE(TARGET),
	STEP("replace its UEFI variables and TPM state", .check = has_staged_state, .act = {replace_state, disks_done}, .resumable = true),
	STEP("promote its state volume again", .check = has_state_volume, .act = {promote_state, migration_retry_drbd}, .resumable = true),
	FINISH,
};
/* clang-format on */

/* ---- the rows ---- */

/* A rule must name members, and include the machine's host. */
static void apply_placement(const struct engine_view *view, const json_t *settings,
                            struct vm_row *row, struct step_why *why)
{
	char names[SETTINGS_TEXT_MAX] = "", text[SETTINGS_TEXT_MAX + 128];
	const json_t *nodes = json_object_get(settings, "nodes");
	struct arguments arguments = {0};
	struct step_why ignored;
	if (!vm_group_parse(backup_text(settings, "apart"), row->placement.apart))
		row->placement.apart[0] = '\0';
	for (size_t i = 0; i < json_array_size(nodes); i++) {
		const char *name = json_string_value(json_array_get(nodes, i));
		say(names + strlen(names), sizeof names - strlen(names), "%s%s", i > 0 ? "," : "",
		    name != NULL ? name : "?");
	}
	arguments_add(&arguments, "nodes", names);
	if (names[0] == '\0' || placement_take(view, &arguments, row, &ignored) == 0)
		return;
	row->placement.node_count = 0;
	say(text, sizeof text, "its rule --nodes %s does not fit here, and was dropped", names);
	say_more(why->text, sizeof why->text, text);
}

static void apply_ha(const struct engine_view *view, struct vm_row *row, struct step_why *why)
{
	char text[SHELL_WORD_SIZE + 128];
	struct step_why ignored;
	row->restart = vm_can_fail_over(view, row, &ignored);
	if (row->restart) {
		row->wanted = VM_WANTED_OFF;
		return;
	}
	say(text, sizeof text,
	    "it had HA, but cannot fail over here; to see why: essaim vm set %s --ha restart",
	    SHELL_WORD(row->name));
	say_more(why->text, sizeof why->text, text);
}

static void apply_fast_failover(const struct engine_view *view, struct vm_row *row,
                                struct step_why *why)
{
	struct step_why ignored;
	row->fast = view_level(view) >= VM_FAST_LEVEL;
	row->fast = row->fast && vm_can_fail_over(view, row, &ignored);
	if (!row->fast)
		say_more(why->text, sizeof why->text,
		         "it had fast fail-over, which is not possible here");
}

static void apply_settings(CONTEXT, struct vm_row *row, struct step_why *why)
{
	char text[SETTINGS_TEXT_MAX] = "";
	memo_get(context->memo, "settings", text, sizeof text);
	json_t *settings = json_loads(text, 0, NULL);
	json_int_t order = json_integer_value(json_object_get(settings, "order"));
	const char *tags = backup_text(settings, "tags");
	if (strlen(tags) <= VM_TAGS_MAX && vm_tags_legal(tags))
		say(row->tags, sizeof row->tags, "%s", tags);
	row->autostart = json_is_true(json_object_get(settings, "autostart"));
	row->is_template = json_is_true(json_object_get(settings, "template")) &&
	                   view_level(context->view) >= VM_TEMPLATE_LEVEL;
	row->order = order > 0 && order <= VM_ORDER_MAX ? (uint32_t)order : 0;
	apply_placement(context->view, settings, row, why);
	if (json_is_true(json_object_get(settings, "ha")))
		apply_ha(context->view, row, why);
	if (row->restart && strcmp(backup_text(settings, "failover"), "fast") == 0)
		apply_fast_failover(context->view, row, why);
	json_decref(settings);
}

static void describe_old_disks(CONTEXT, struct step_why *why)
{
	char text[DISK_PATH_SIZE + 128];
	bool any_kept = false;
	if (!disks_of(context, &list))
		return;
	for (const struct disk_copy *disk = list.disks; disk < list.disks + list.count; disk++) {
		const struct disk_end *old = &disk->from;
		bool lost = is_lost(context, (uint32_t)(disk - list.disks));
		bool kept =
		    list.move && !lost && (old->kind != DISK_DEVICE || old->volume[0] != '\0');
		any_kept = any_kept || kept;
		if (kept || strcmp(old->path, NO_SOURCE) == 0)
			continue;
		if (lost)
			say(text, sizeof text, "the old disk %s was missing", old->path);
		else if (old->volume[0] != '\0')
			say(text, sizeof text, "the old volume %s/%s stays until you remove it",
			    old->storage, old->volume);
		else
			say(text, sizeof text, "the old disk %s was not changed", old->path);
		say_more(why->text, sizeof why->text, text);
	}
	if (any_kept)
		say_more(why->text, sizeof why->text,
		         "the old disks are kept until they expire: essaim volume kept");
}

static bool machine_rows(CONTEXT, struct verb_changes *out, struct step_why *why)
{
	static struct vm_definition read;
	static char xml[VM_DEFINITION_MAX]; /* Both are too large for the stack. */
	struct vm_row made = {.node = context->operation->targets[0],
	                      .operation = context->operation->number};
	uint64_t version = REGISTRY_ABSENT;
	size_t size = vm_given_definition(context, &read, xml, sizeof xml);
	struct vm_row *row = is_in_place(context) ? vm_row_now(context, &version, why) : &made;
	if (row == NULL || size == 0 || !vm_memo_uuid(context, &row->uuid))
		return false;
	memcpy(row->name, read.vm.name, sizeof row->name);
	row->definition = (struct bytes){(const uint8_t *)xml, size};
	if (why->text[0] == '\0')
		memo_get(context->memo, "outcome", why->text, sizeof why->text);
	if (row == &made)
		apply_settings(context, row, why);
	else
		describe_old_disks(context, why);
	attachments_report(context->memo, why);
	vm_want(context->view, row, VM_WANTED_OFF);
	if (leaves_dead_host(context)) {
		vm_row_move(context->view, row, made.node);
		row->home = 0;
	}
	return vm_change(out, row, false, version);
}

static bool rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                 struct step_why *why)
{
	bool restored = memo_is_committed(context->memo);
	if (!drbd_build_rows(context, restored ? OPERATION_DONE : state, out, why) ||
	    (restored && !disks_rows(context, out, why)))
		return false;
	/* Whether it can fail over depends on the rows of its volumes, so these come first. */
	out->more = out->more || (restored ? out->count > 0 : out->count == VERB_CHANGES_MAX);
	if (out->more || (!restored && state == OPERATION_UNDONE))
		return true;
	if (!load_kept(context))
		return false;
	if (restored)
		return revert_record_unfinished(context, state, &list, out, why) &&
		       machine_rows(context, out, why);
	if (view_level(context->view) < HISTORY_LEVEL)
		disks_report_interruption(&list, why);
	list.remnant = leaves_dead_host(context);
	return !is_in_place(context) ||
	       revert_record_interruption(context, &list, NULL, &list, out, why);
}

static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	return (is_in_place(context) ? vm_silence : drbd_silence)(context, node, why);
}

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_TEXT, true, "the machine"},
    {"repository", ARGUMENT_TEXT, true, "that holds the backup"},
    {"backup", ARGUMENT_TEXT, true, "its ID"},
    {"as", ARGUMENT_TEXT, false, "the name of a new machine"},
    {"node", ARGUMENT_NODE, false, "the host of a new machine"},
    {"storage", ARGUMENT_TEXT, false, "of the new disks"},
    {"disk", ARGUMENT_TEXT, false, "the only disk to restore, as a new volume"},
    {"new_seed", ARGUMENT_FLAG, false, "the manifest has the files of a cloud-init disk"},
    {"seed", ARGUMENT_TEXT, false, "the path of the cloud-init disk that replaces the saved one"},
    HOST_DEVICES_ARGUMENT,
    {"confirm", ARGUMENT_TEXT, false, "the name again, to replace the machine"},
};

const struct verb verb_backup_restore = {
    .noun = "backup",
    .verb = "restore",
    .help = "restore a machine from a backup",
    .level = BACKUP_LEVEL,
    .arguments = arguments,
    .argument_count = sizeof arguments / sizeof arguments[0],
    .steps = level6_steps,
    .step_count = sizeof level6_steps / sizeof level6_steps[0],
    .deadline = DISKS_DEADLINE,
    .plan = restore_plan,
    .leg_rows = drbd_disks_reserve,
    .rows = rows,
    .silence = silence,
};

static bool keeps_history(const struct plan_context *context)
{
	return view_level(context->view) >= HISTORY_LEVEL;
}

const struct verb verb_restore_state = {
    .noun = "backup",
    .verb = "restore",
    .variant = "state",
    .applies = keeps_history,
    .level = HISTORY_LEVEL,
    .steps = steps,
    .step_count = sizeof steps / sizeof steps[0],
    .deadline = DISKS_DEADLINE,
    .plan = restore_plan,
    .leg_rows = drbd_disks_reserve,
    .rows = rows,
    .silence = silence,
};
