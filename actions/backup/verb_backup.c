/*
 * verb_backup.c: the steps of `backup run`; backup_plan.c has its plan.
 *
 * The memo has `repository`, `guest`, which is a UUID, and `backup`, the ID of the complete
 * backup. The blob lists the guest's disks. With `dead_host`, the host of their other DRBD copies
 * reads them. `doubt` says why the copy that was read may not be the one to keep.
 *
 * A run holds the guest's locks only if the guest is meant to stay off, or is stopped for it. Only
 * then has the memo `name` and `uuid`, which tell HA and DRBD's upkeep to wait for the operation.
 */
#include "actions/backup/verb_backup.h"

#include <string.h>

#include "actions/backup/backup_steps.h"
#include "actions/backup/container_steps.h"
#include "actions/backup/last_backup.h"
#include "actions/drbd/drbd_disks.h"
#include "actions/programs.h"
#include "actions/storage/open_backups.h"
#include "actions/vm/attachments/attachment.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "proto/text/value.h"

#define CLEAN_ATTEMPTS_MAX 120 /* a second apart, for a libvirtd that restarts */

static struct disk_list list; /* large, and used for the length of one call */

json_t *backup_guest_request(CONTEXT)
{
	char uuid[VM_UUID_TEXT] = "";
	memo_get(context->memo, "guest", uuid, sizeof uuid);
	return json_pack("{s:s}", "uuid", uuid);
}

/* It may have been renamed. Valid until the next call. */
static const struct vm_row *guest_row(CONTEXT)
{
	static struct vm_kept kept;
	char text[VM_UUID_TEXT];
	struct vm_uuid uuid;
	return memo_get(context->memo, "guest", text, sizeof text) && vm_uuid_parse(text, &uuid) &&
	               vm_find_by_uuid(context->view, &uuid, &kept)
	           ? &kept.row
	           : NULL;
}

/* It needs no repository, so it also works once that is removed. */
static BUILD(clean)
{
	return backup_call_plain(PROGRAM_BACKUP, "clean", backup_guest_request(context), NULL, out);
}

static JUDGE(cleaned)
{
	uint64_t attempts = memo_get_hex(context->memo, "cleanings") + 1;
	if (result->code == 0)
		return STEP_OK;
	bool again =
	    attempts < CLEAN_ATTEMPTS_MAX && memo_set_hex(context->memo, "cleanings", attempts);
	return volume_failed(result, why, again ? STEP_WAIT : STEP_FAILED);
}

static CHECK(has_stopped_replicas)
{
	return volume_memo_is(context, "stopped", "yes")
	           ? drbd_check_sources(context, DRBD_TO_BACK_UP, why)
	           : STEP_SKIP;
}

/* A doubt stays, because a repair during the run may discard the very copy that was read. */
static bool is_in_doubt(CONTEXT)
{
	struct step_why doubt;
	if (memo_get(context->memo, "doubt", doubt.text, sizeof doubt.text) ||
	    !disks_of(context, &list))
		return true;
	struct drbd_access access = drbd_sources_access(context->view, &list, DRBD_TO_BACK_UP);
	if (access.permission == DRBD_ALLOWED)
		return false;
	verdict_why(&doubt, STEP_OK, "%s: %s", access.reason, access.command);
	memo_set(context->memo, "doubt", doubt.text);
	return true;
}

static bool host_is_dead(CONTEXT)
{
	return volume_memo_is(context, "dead_host", "yes");
}

/* The guest may have moved while the operation waited for the repository. */
static CHECK(is_as_planned)
{
	const struct vm_row *row = guest_row(context);
	if (row == NULL)
		return verdict_why(why, STEP_FAILED, "essaim no longer manages it: essaim vm list");
	if (host_is_dead(context) && !leave_surely_off(context->view, row->node))
		return verdict_why(why, STEP_FAILED, "its host is back: try again");
	if (!host_is_dead(context) && row->node != context->self)
		return verdict_why(why, STEP_FAILED, "it has moved to another host: try again");
	if (!disks_of(context, &list))
		return verdict_why(why, STEP_WAIT, "this node's ledger is behind");
	struct vm_seen vm = {0};
	struct vm_need need;
	bool container = vm_is_container(&row->uuid);
	if (container)
		vm_described(context->view, row, &vm);
	if (container && vm.digest != vm_digest(row->definition))
		vm_needs_written(row->definition, &vm.needs);
	for (uint32_t cursor = 0; container && vm_needs_next(&vm.needs, &cursor, &need);) {
		if (need.kind == NEED_DISK && strcmp(need.label, FOLDER_LABEL) != 0 &&
		    disk_hash(need.source, 0) != disk_hash(list.disks[0].from.path, 0))
			return verdict_why(why, STEP_FAILED,
			                   "it has another volume now, %s: try again", need.source);
	}
	is_in_doubt(context);
	return disks_folders_ready(context, &list, false, why);
}

static BUILD(reach)
{
	return backup_call(context, "reach", json_object(), NULL, out, why);
}

/* Node names are stored, since a restore may be on another cluster. */
static json_t *settings_of(const struct engine_view *view, const struct vm_row *row)
{
	return json_pack("{s:s, s:b, s:i, s:b, s:o, s:s, s:s*, s:o*}", "tags", row->tags,
	                 "autostart", row->autostart, "order", (int)row->order, "ha", row->restart,
	                 "nodes", placement_nodes_json(view, row, true), "apart",
	                 row->placement.apart, "failover", row->fast ? "fast" : NULL, "template",
	                 row->is_template ? json_true() : NULL);
}

static json_t *excluded_ids(CONTEXT, const struct vm_row *row)
{
	char label[VM_TARGET_MAX + 1];
	const char *labels = step_argument(context, "exclude");
	json_t *ids = json_object();
	for (struct bytes item; labels != NULL && list_next(&labels, &item);) {
		say(label, sizeof label, "%.*s", (int)item.size, (const char *)item.data);
		json_object_set_new(
		    ids, label, json_integer((json_int_t)vm_drive_id(context->view, row, label)));
	}
	return ids;
}

static BUILD(save)
{
	const struct vm_row *row = guest_row(context);
	uint64_t snapshot_ms = memo_get_hex(context->memo, "snapshot_at");
	struct backup_run run;
	if (row == NULL || !disks_of(context, &list) || !backup_run_of(context, &run))
		return false;
	json_t *request = backup_guest_request(context);
	json_object_update_new(
	    request, json_pack("{s:s, s:I}", "job", run.job, "run", (json_int_t)run.number));
	json_object_update_new(request, json_pack("{s:s*, s:s*, s:o}", "label",
	                                          step_argument(context, "label"), "exclude",
	                                          step_argument(context, "exclude"), "settings",
	                                          settings_of(context->view, row)));
	if (!run.knows_job)
		json_object_set_new(request, "owner", json_string(""));
	json_object_set_new(request, "excluded_ids", excluded_ids(context, row));
	if (vm_is_container(&row->uuid) || host_is_dead(context))
		json_object_update_new(request,
		                       json_pack("{s:s, s:s%}", "name", row->name, "definition",
		                                 row->definition.data, row->definition.size));
	struct step_why doubt;
	if (memo_get(context->memo, "doubt", doubt.text, sizeof doubt.text))
		json_object_set_new(request, "doubtful", json_true());
	if (step_argument(context, "incremental") != NULL)
		json_object_set_new(request, "incremental", json_true());
	if (host_is_dead(context))
		json_object_set_new(request, "dead_host", json_true());
	if (snapshot_ms != 0)
		json_object_set_new(request, "snapshot_ms", json_integer((json_int_t)snapshot_ms));
	return backup_call(context, "save", request, &list, out, why);
}

static JUDGE(saved)
{
	char id[BACKUP_ID_SIZE];
	struct step_why remark;
	const char *said = result->out.size > 0 ? (const char *)result->out.data : "";
	if (result->code != 0 || strncmp(said, BACKUP_SAVED, strlen(BACKUP_SAVED)) != 0 ||
	    strlen(said) < strlen(BACKUP_SAVED) + sizeof id)
		return volume_failed(result, why, STEP_FAILED);
	said += strlen(BACKUP_SAVED);
	say(id, sizeof id, "%s", said);
	memo_set(context->memo, "backup", id);
	backup_report(said + sizeof id, why);
	json_t *facts = json_loads(said + strcspn(said, "\n"), 0, NULL);
	memo_set(context->memo, "consistency", backup_text(facts, "consistency"));
	memo_set(context->memo, "omits",
	         json_is_true(json_object_get(facts, "omits")) ? "yes" : "no");
	json_decref(facts);
	if (memo_get(context->memo, "remark", remark.text, sizeof remark.text))
		say_more(why->text, sizeof why->text, remark.text);
	return STEP_OK;
}

static CHECK(may_expire)
{
	if (backup_repository_is_intact(context, why) != STEP_OK)
		return STEP_FAILED;
	return !is_in_doubt(context) && step_argument(context, "keep") != NULL
	           ? backup_is_not_restored(context, why)
	           : STEP_SKIP;
}

static BUILD(expire)
{
	char id[BACKUP_ID_SIZE] = "";
	memo_get(context->memo, "backup", id, sizeof id);
	return backup_call_expire(context, json_pack("{s:s}", "backup", id), out, why);
}

/* clang-format off */
#define RELEASE \
	{.name = "release the guest from its backup", .act = {clean, backup_reported}, .undo = {clean, cleaned}, \
	 .resumable = true, .cancellable = true, .timeout = CHANGING}
#define CHECK_REPLICAS \
	{.name = "check its DRBD disks", .check = has_stopped_replicas, .act = {drbd_open_sources, drbd_call_done}, \
	 .resumable = true, .harmless = true, .timeout = LVM_TIMEOUT}
#define SAVE BACKUP_LONG_STEP("back it up", .check = is_as_planned, .act = {save, saved}, .pivot = true)
#define EXPIRE BACKUP_LONG_STEP("expire old backups", .check = may_expire, .act = {expire, backup_checked})
/* As a step of its own, it lets the expiry notice a restore that has begun meanwhile. */
#define VERIFY BACKUP_LONG_STEP("verify the backup", .check = may_expire, .act = {backup_verify, backup_verified})
#define LOOKS .repeatable = true, .harmless = true, .cancellable = true

static const struct verb_step run_steps[] = {RELEASE, CHECK_REPLICAS, SAVE, EXPIRE};
static const struct verb_step verified_steps[] = {RELEASE, CHECK_REPLICAS, SAVE, VERIFY, EXPIRE};

#define SAVE_CONTAINER \
	RELEASE, \
	{.name = "open the repository", .check = is_as_planned, .act = {reach, disks_done}, LOOKS, .timeout = DISKS_COPY_TIMEOUT}, \
	{.name = "read its state", .check = container_is_locked, .act = {vm_show, vm_looked}, LOOKS}, \
	{.name = "ask it to shut down", .check = container_must_stop, .act = {vm_shutdown_for_restart, container_was_asked}, \
	 .undo = {vm_start, migration_retry}, .resumable = true, .timeout = CHANGING}, \
	{.name = "wait until it is off", .check = vm_went_off, .harmless = true, .cancellable = true, .timeout = OBEYING}, \
	CHECK_REPLICAS, \
	{.name = "freeze it and take a snapshot", .check = container_has_snapshot, \
	 .act = {container_take_snapshot, container_snapshot_taken}, .undo = {container_drop_snapshot, disks_done}, \
	 .resumable = true, .timeout = LVM_TIMEOUT}, \
	SAVE, \
	{.name = "remove the snapshot", .check = container_has_snapshot, .act = {container_drop_snapshot, disks_done}, \
	 .resumable = true, .timeout = LVM_TIMEOUT}, \
	{.name = "start it again", .check = container_was_stopped, .act = {vm_start, container_restarted}, .resumable = true, \
	 .timeout = CHANGING}

static const struct verb_step container_steps[] = {SAVE_CONTAINER, EXPIRE};
static const struct verb_step verified_container_steps[] = {SAVE_CONTAINER, VERIFY, EXPIRE};
/* clang-format on */

static bool rows_run(CONTEXT, enum operation_state state, struct verb_changes *out,
                     struct step_why *why)
{
	const struct operation_row *operation = context->operation;
	const struct vm_row *row = guest_row(context);
	struct step_why doubt;
	struct backup_run run = {0};
	bool doubtful = memo_get(context->memo, "doubt", doubt.text, sizeof doubt.text);
	if (!backup_expiry_rows(context, state, out, why))
		return false;
	if (memo_is_committed(context->memo) && doubtful)
		verdict_why(
		    why, STEP_OK,
		    "it may not hold the right data, and no older backup has expired, because %s",
		    doubt.text);
	if (row == NULL)
		return true;
	struct last_backup last = {.failed = state == OPERATION_DONE ? 0 : operation->number,
	                           .saved_seconds = memo_is_committed(context->memo)
	                                                ? operation->started_wall / SECOND
	                                                : 0};
	memo_get(context->memo, "repository", last.repository, sizeof last.repository);
	memo_get(context->memo, "consistency", last.consistency, sizeof last.consistency);
	backup_run_of(context, &run);
	last.run = run.number;
	last.omits = volume_memo_is(context, "omits", "yes");
	last.unsure = doubtful ? operation->number : last.failed;
	return last_backup_change(context->view, &row->uuid, &last, out) &&
	       last_backup_drop_orphans(context->view, out);
}

static const struct verb_argument run_arguments[] = {
    {"name", ARGUMENT_GUEST, false, "the machine"},
    {"tag", ARGUMENT_TEXT, false, "all machines with this tag"},
    {"all", ARGUMENT_FLAG, false, "all machines"},
    {"job", ARGUMENT_NAME, false, "count it with the backups of this job"},
    {"repository", ARGUMENT_TEXT, false, "where to; default: the only one"},
    {"label", ARGUMENT_TEXT, false, "a name for this backup"},
    {"keep", ARGUMENT_TEXT, false, "which backups stay afterwards: 7d,4w,6m"},
    {"exclude", ARGUMENT_TEXT, false, "disks to leave out: vdb,vdc"},
    {"stop", ARGUMENT_FLAG, false, "shut down a container whose storage has no snapshots"},
    {"incremental", ARGUMENT_FLAG, false, "read only the blocks that have changed"},
    {"child", ARGUMENT_FLAG, false, "a workflow holds the repository's lock"},
};

#define LIST(field, list) .field##s = (list), .field##_count = sizeof(list) / sizeof((list)[0])

#define RUN(table)                                                                                 \
	.noun = "backup", .verb = "run", .help = "back up a guest", .level = BACKUP_LEVEL,         \
	LIST(argument, run_arguments), LIST(step, table), .deadline = DISKS_DEADLINE,              \
	.plan = backup_plan_run, .rows = rows_run, .silence = backup_silence

static bool verifies_container(const struct plan_context *context)
{
	return view_level(context->view) >= BACKUP_OWNER_LEVEL && backup_is_of_container(context);
}

static const struct verb verified_run = {RUN(verified_steps)};
const struct verb verb_backup_run = {RUN(run_steps), .validate = backup_validate_run,
                                     .revised = &verified_run};
const struct verb verb_backup_container_verified = {
    RUN(verified_container_steps), .variant = "container 7", .applies = verifies_container};
const struct verb verb_backup_container = {RUN(container_steps), .variant = "container",
                                           .applies = backup_is_of_container};
