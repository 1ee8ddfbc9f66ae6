/*
 * verb_backup.c: `backup run`, `check` and `remove`.
 *
 * The memo has `repository`. That of `run` also has `guest`, its UUID, and `backup`, the ID of the
 * complete backup. Its blob lists the guest's disks.
 *
 * A run holds the guest's locks only if the guest is meant to stay off, or is stopped for it. Only
 * then has the memo `name` and `uuid`, which tell HA and DRBD's upkeep to wait for the operation.
 */
#include "actions/backup/verb_backup.h"

#include <errno.h>
#include <string.h>

#include "actions/backup/container_steps.h"
#include "actions/backup/last_backup.h"
#include "actions/backup/retention.h"
#include "actions/drbd/drbd_disks.h"
#include "actions/engine/workflow.h"
#include "actions/programs.h"
#include "actions/storage/disk_plan.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/placement_rule.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/ha/vm_wanted.h"
#include "actions/vm/migration/migration_steps.h"
#include "actions/vm/migration/vm_portable.h"
#include "proto/text/shell.h"
#include "proto/text/value.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define SILENCE_MAX (120 * SECOND) /* Then the next operation gets the repository. */
#define CLEAN_ATTEMPTS_MAX 120     /* a second apart, for a libvirtd that restarts */
#define LABEL_MAX 63

static struct disk_list list; /* large, and used for the length of one call */

bool backup_takes_disk(const struct vm_need *need)
{
	return (vm_need_is_disk(need) || need->kind == NEED_POOL_VOLUME) &&
	       vm_need_at_next_start(need) &&
	       !(need->flags & (NEED_BACKING | NEED_REMOVABLE | NEED_READONLY | NEED_SHAREABLE)) &&
	       strcmp(need->label, "filesystem") != 0 && strcmp(need->label, "memory") != 0;
}

bool backup_is_id(const char *text)
{
	return strlen(text) == BACKUP_ID_SIZE - 1 &&
	       strspn(text, "0123456789abcdef") == strlen(text);
}

bool backup_list_has(const char *items, const char *item)
{
	for (struct bytes each; items != NULL && list_next(&items, &each);) {
		if (each.size == strlen(item) && memcmp(each.data, item, each.size) == 0)
			return true;
	}
	return false;
}

bool backup_call_plain(uint32_t program, const char *word, json_t *request,
                       const struct disk_list *disks, struct command_line *out)
{
	const size_t room = sizeof out->input - DISK_LIST_TEXT_MAX - 1;
	size_t size = request == NULL ? 0 : json_dumpb(request, out->input, room, JSON_COMPACT);
	json_decref(request);
	if (size == 0 || size > room)
		return false;
	out->input[size++] = '\n';
	if (disks != NULL)
		size += disk_list_encode(disks, out->input + size, DISK_LIST_TEXT_MAX);
	out->input_size = (uint32_t)size;
	out->program = program;
	command_word(out, "%s", word);
	return true;
}

static bool repository_of(CONTEXT, struct repository *out, struct step_why *why)
{
	char name[NAME_MAX_SIZE + 1] = "";
	memo_get(context->memo, "repository", name, sizeof name);
	return repository_find(context->view, name, out, why) == 0;
}

bool backup_call(CONTEXT, const char *word, json_t *request, const struct disk_list *disks,
                 struct command_line *out, struct step_why *why)
{
	struct repository repository;
	if (!repository_of(context, &repository, why) ||
	    json_object_set_new(request, "repository", repository_json(&repository)) != 0) {
		json_decref(request);
		return false;
	}
	return backup_call_plain(strcmp(word, "save") == 0 ? PROGRAM_BACKUP_SAVE : PROGRAM_BACKUP,
	                         word, request, disks, out);
}

static int plan_repository(const struct plan_context *context, struct repository *repository,
                           struct operation_plan *out, struct step_why *why)
{
	bool parent_has_lock = arguments_get(context->arguments, "child") != NULL;
	int r = repository_find(context->view, arguments_get(context->arguments, "repository"),
	                        repository, why);
	if (r == 0 && ((!parent_has_lock && !repository_lock(repository->name, out)) ||
	               !memo_set(out->memo, "repository", repository->name)))
		return REFUSE(-ENAMETOOLONG, "the combined names are too long");
	return r;
}

static enum silence_action silence(CONTEXT, node_id node, struct step_why *why)
{
	char name[2];
	if (memo_get(context->memo, "name", name, sizeof name) &&
	    vm_silence(context, node, why) == SILENCE_FAIL)
		return SILENCE_FAIL;
	verdict_why(why, STEP_FAILED, "its node stopped answering: essaim node list");
	return context->unanswered >= SILENCE_MAX ? SILENCE_FAIL : SILENCE_WAIT;
}

/* ---- the plan of `backup run` ---- */

static int check_options(const struct plan_context *context, struct step_why *why)
{
	struct retention retention;
	const char *keep = arguments_get(context->arguments, "keep"),
		   *label = arguments_get(context->arguments, "label");
	if (keep != NULL && !retention_parse(keep, &retention))
		return REFUSE(-EINVAL, RETENTION_FORM);
	if (label != NULL && (!vm_name_legal(label) || strlen(label) > LABEL_MAX))
		return REFUSE(-EINVAL, "a label is " VM_GROUP_FORM);
	return 0;
}

static int list_disks(const struct plan_context *context, const struct vm_seen *vm,
                      struct step_why *why)
{
	const char *excluded = arguments_get(context->arguments, "exclude");
	struct vm_need need;
	if (vm->needs.state == NEEDS_PARTIAL)
		return REFUSE(-EBUSY, "its disks are not fully known: " VM_PARTIAL_REASON);
	for (uint32_t cursor = 0; vm_needs_next(&vm->needs, &cursor, &need);) {
		if (!backup_takes_disk(&need) || backup_list_has(excluded, need.label))
			continue;
		if (need.kind == NEED_REMOTE_DISK)
			return REFUSE(-EOPNOTSUPP,
			              "%s is a network disk, which cannot be backed up: add "
			              "--exclude %s",
			              need.label, need.label);
		if (need.kind != NEED_DISK || list.count == DISKS_MAX)
			continue;
		struct disk_copy *disk = &list.disks[list.count++];
		disks_describe_source(context->view, list.source, need.source, disk);
		disk->to = disk->from;
	}
	return 0;
}

static bool lock_stopped(const struct engine_view *view, const struct vm_seen *vm,
                         struct operation_plan *out)
{
	struct drbd_row resource;
	for (uint32_t i = 0; i < list.count; i++) {
		if (drbd_of_path(view, list.disks[i].from.path, &resource, NULL))
			drbd_lock(out, resource.name);
	}
	return memo_set(out->memo, "stopped", "yes") &&
	       disks_lock(view, vm, list.source, &out->locks);
}

enum method { READ_STOPPED, READ_RUNNING, READ_SNAPSHOT, STOP_AND_READ };

struct run {
	struct vm_place place;
	struct vm_seen vm;
	enum method method;
	struct step_why remark;
};

static struct run run; /* large, and used for the length of one plan */

/* Of the planned guest. With a label, only the disks that have it are counted. */
static uint32_t count_disks(const char *label, const char *excluded)
{
	struct vm_need need;
	uint32_t count = 0;
	for (uint32_t cursor = 0; vm_needs_next(&run.vm.needs, &cursor, &need);)
		count += backup_takes_disk(&need) && !backup_list_has(excluded, need.label) &&
		         (label == NULL || strcmp(label, need.label) == 0);
	return count;
}

/* A job with a tag may exclude a disk that only some of its guests have, so that is only noted. */
static int check_excluded(const struct plan_context *context, struct step_why *why)
{
	char label[VM_TARGET_MAX + 2], text[VM_TARGET_MAX + 48];
	const char *excluded = arguments_get(context->arguments, "exclude");
	if (count_disks(NULL, excluded) == 0 && count_disks(NULL, NULL) > 0)
		return REFUSE(-EINVAL, "--exclude leaves none of its disks");
	run.remark.text[0] = '\0';
	for (struct bytes item; excluded != NULL && list_next(&excluded, &item);) {
		say(label, sizeof label, "%.*s", (int)item.size, (const char *)item.data);
		say(text, sizeof text, "it has no disk %s to exclude", label);
		if (count_disks(label, NULL) == 0)
			say_more(run.remark.text, sizeof run.remark.text, text);
	}
	return 0;
}

static int choose_for_container(const struct plan_context *context, struct step_why *why)
{
	if (list.count != 1)
		return REFUSE(-EINVAL, "a container must have exactly one volume");
	if (run.method == READ_STOPPED)
		return 0;
	const char *obstacle = container_snapshot_obstacle(context->view, list.source, list.disks);
	run.method = obstacle == NULL ? READ_SNAPSHOT : STOP_AND_READ;
	if (obstacle == NULL || arguments_get(context->arguments, "stop") != NULL)
		return 0;
	container_needs_stop(obstacle, why);
	return -EBUSY;
}

/* Fills `run` and `list`. */
static int choose_method(const struct plan_context *context, struct step_why *why)
{
	int r = check_options(context, why);
	if (r == 0)
		r = vm_place_of(context, &run.place, why);
	if (r != 0)
		return r;
	const struct vm_row *row = run.place.row;
	vm_described(context->view, row, &run.vm);
	if (run.vm.digest !=
	    vm_digest(row->definition)) /* The report may be older than a change. */
		vm_needs_written(row->definition, &run.vm.needs);
	list = (struct disk_list){.source = row->node, .target = row->node};
	vm_uuid_text(&row->uuid, list.owner);
	bool runs = vm_state_alive(vm_state_lately(context->view, &run.vm, run.place.node.name,
	                                           context->now_wall)) ||
	            (row->restart && row->wanted == VM_WANTED_RUNNING);
	run.method = runs ? READ_RUNNING : READ_STOPPED;
	r = list_disks(context, &run.vm, why);
	if (r == 0)
		r = check_excluded(context, why);
	return r == 0 && vm_is_container(&row->uuid) ? choose_for_container(context, why) : r;
}

static int plan_guest(const struct plan_context *context, struct operation_plan *out,
                      struct step_why *why)
{
	char lock[VM_UUID_TEXT + 16];
	const struct vm_row *row = run.place.row;
	bool locks = run.method == READ_STOPPED || run.method == STOP_AND_READ;
	int r = locks ? vm_plan(&run.place, row->name, &row->uuid, out, why) : 0;
	if (r != 0)
		return r;
	out->targets[0] = run.place.node.id;
	out->target_count = 1;
	say(out->subject, sizeof out->subject, "%s on %s", row->name, run.place.node.name);
	say(lock, sizeof lock, "backup of %s", list.owner);
	size_t size =
	    disk_list_encode(&list, (char *)out->blob, DISK_LIST_TEXT_MAX - DISK_LIST_GROWTH);
	out->blob[size] = '\0';
	out->blob_size = (uint32_t)size + 1;
	return size > 0 && locks_add(&out->locks, false, lock) &&
	               memo_set(out->memo, "guest", list.owner) &&
	               memo_set(out->memo, "remark", run.remark.text) &&
	               (run.method != READ_SNAPSHOT || memo_set(out->memo, "snapshot", "yes")) &&
	               (!locks || lock_stopped(context->view, &run.vm, out))
	           ? 0
	           : REFUSE(-ENAMETOOLONG, "the combined names of its disks are too long");
}

static int plan_destination(const struct plan_context *context, struct operation_plan *out,
                            struct step_why *why)
{
	struct repository repository;
	const char *keep = arguments_get(context->arguments, "keep");
	int r = plan_repository(context, &repository, out, why);
	if (r == 0)
		say(out->told, sizeof out->told, "back up '%s' on %s with %u disk%s to '%s'%s%s%s",
		    run.place.row->name, run.place.node.name, list.count,
		    list.count == 1 ? "" : "s", repository.name,
		    run.method == READ_SNAPSHOT   ? " from a snapshot"
		    : run.method == STOP_AND_READ ? " while it is shut down"
		                                  : "",
		    keep != NULL ? ", and then keep " : "", keep != NULL ? keep : "");
	say_more(out->told, sizeof out->told, run.remark.text);
	return r;
}

static int plan_run(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *why)
{
	int r = choose_method(context, why);
	if (r == 0)
		r = plan_guest(context, out, why);
	return r == 0 ? plan_destination(context, out, why) : r;
}

/* ---- a container that is stopped for it ---- */

static bool stops_guest(const struct plan_context *context)
{
	struct step_why ignored;
	return arguments_get(context->arguments, "child") == NULL &&
	       choose_method(context, &ignored) == 0 && run.method == STOP_AND_READ;
}

/* A workflow waits for the repository, so the running container is not locked meanwhile. */
static int plan_in_turn(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why)
{
	char key[NAME_MAX_SIZE + 1], subject[OPERATION_SUBJECT_MAX + 1];
	const char *value;
	int r = choose_method(context, why);
	if (r == 0)
		r = plan_destination(context, out, why);
	if (r != 0)
		return r;
	json_t *arguments = json_pack("{s:s}", "child", "yes");
	for (uint32_t cursor = 0; arguments_next(context->arguments, &cursor, key, &value);)
		json_object_set_new(arguments, key, json_string(value));
	say(subject, sizeof subject, "%s on %s", run.place.row->name, run.place.node.name);
	json_t *children =
	    json_pack("[o]", workflow_new_child(run.place.row->name, "backup", "run", arguments));
	r = workflow_plan_children(context, "the backup", subject, children, out, why);
	json_decref(children);
	return r;
}

static enum step_verdict allow_child(CONTEXT, const struct engine_request *child,
                                     struct step_why *why)
{
	return STEP_OK;
}

const struct verb verb_backup_in_turn = {.noun = "backup",
                                         .verb = "run",
                                         .variant = "in turn",
                                         .applies = stops_guest,
                                         .level = WORKFLOW_LEVEL,
                                         .steps = workflow_steps,
                                         .step_count = 1,
                                         .plan = plan_in_turn,
                                         .workflow = allow_child};

/* ---- the steps of `backup run` ---- */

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
	return volume_memo_is(context, "stopped", "yes") ? drbd_has_sources(context, why)
	                                                 : STEP_SKIP;
}

/* The guest may have moved while the operation waited for the repository. */
static CHECK(is_as_planned)
{
	const struct vm_row *row = guest_row(context);
	if (row == NULL)
		return verdict_why(why, STEP_FAILED, "essaim no longer manages it: essaim vm list");
	if (row->node != context->self)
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
		if (need.kind == NEED_DISK &&
		    disk_hash(need.source, 0) != disk_hash(list.disks[0].from.path, 0))
			return verdict_why(why, STEP_FAILED,
			                   "it has another volume now, %s: try again", need.source);
	}
	return disks_folders_ready(context, &list, false, why);
}

static BUILD(reach)
{
	return backup_call(context, "reach", json_object(), NULL, out, why);
}

/* Node names are stored, since a restore may be on another cluster. */
static json_t *settings_of(const struct engine_view *view, const struct vm_row *row)
{
	return json_pack("{s:s, s:b, s:i, s:b, s:o, s:s}", "tags", row->tags, "autostart",
	                 row->autostart, "order", (int)row->order, "ha", row->restart, "nodes",
	                 placement_nodes_json(view, row, true), "apart", row->placement.apart);
}

static BUILD(save)
{
	const struct vm_row *row = guest_row(context);
	uint64_t snapshot_ms = memo_get_hex(context->memo, "snapshot_at");
	if (row == NULL || !disks_of(context, &list))
		return false;
	json_t *request = backup_guest_request(context);
	json_object_update_new(request, json_pack("{s:s*, s:s*, s:o}", "label",
	                                          step_argument(context, "label"), "exclude",
	                                          step_argument(context, "exclude"), "settings",
	                                          settings_of(context->view, row)));
	if (vm_is_container(&row->uuid))
		json_object_update_new(request,
		                       json_pack("{s:s, s:s%}", "name", row->name, "definition",
		                                 row->definition.data, row->definition.size));
	if (snapshot_ms != 0)
		json_object_set_new(request, "snapshot_ms", json_integer((json_int_t)snapshot_ms));
	return backup_call(context, "save", request, &list, out, why);
}

/* What the helper has printed, without the last line end. */
static enum step_verdict report(const char *text, struct step_why *why)
{
	return verdict_why(why, STEP_OK, "%.*s", (int)strcspn(text, "\n"), text);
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
	report(said + sizeof id, why);
	if (memo_get(context->memo, "remark", remark.text, sizeof remark.text))
		say_more(why->text, sizeof why->text, remark.text);
	return STEP_OK;
}

static JUDGE(reported)
{
	if (result->code != 0)
		return volume_failed(result, why, STEP_FAILED);
	return report(result->out.size > 0 ? (const char *)result->out.data : "", why);
}

/* restic does not store again what it believes it has, so the new backup may share the damage. */
static CHECK(may_expire)
{
	struct repository repository;
	if (repository_of(context, &repository, why) && repository.damaged != 0)
		return verdict_why(why, STEP_FAILED,
		                   "a check has found '%s' damaged (essaim op show %llu), so this "
		                   "backup may be damaged too, and nothing expires. Use another "
		                   "repository, or repair it and run essaim backup check %s",
		                   repository.name, (unsigned long long)repository.damaged,
		                   repository.name);
	why->text[0] = '\0';
	return step_argument(context, "keep") != NULL ? STEP_OK : STEP_SKIP;
}

static BUILD(expire)
{
	char id[BACKUP_ID_SIZE] = "";
	json_t *request = backup_guest_request(context);
	memo_get(context->memo, "backup", id, sizeof id);
	json_object_update_new(
	    request, json_pack("{s:s, s:s}", "keep", step_argument(context, "keep"), "backup", id));
	return backup_call(context, "expire", request, NULL, out, why);
}

/* clang-format off */
#define LONG_STEP(title, ...) \
	{.name = (title), .repeatable = true, .harmless = true, .cancellable = true, .timeout = DISKS_COPY_TIMEOUT, __VA_ARGS__}

#define RELEASE \
	{.name = "release the guest from its backup", .act = {clean, reported}, .undo = {clean, cleaned}, \
	 .resumable = true, .cancellable = true, .timeout = CHANGING}
#define PROMOTE \
	{.name = "promote its DRBD disks", .check = has_stopped_replicas, .act = {drbd_promote_sources, drbd_call_done}, \
	 .resumable = true, .harmless = true, .timeout = LVM_TIMEOUT}
#define SAVE LONG_STEP("back it up", .check = is_as_planned, .act = {save, saved}, .pivot = true)
#define EXPIRE LONG_STEP("expire old backups", .check = may_expire, .act = {expire, reported})
#define LOOKS .repeatable = true, .harmless = true, .cancellable = true

static const struct verb_step run_steps[] = {RELEASE, PROMOTE, SAVE, EXPIRE};

/* A shutdown is awaited even after a cancel: a container that is still going down cannot be started. */
static const struct verb_step container_steps[] = {
	RELEASE,
	{.name = "open the repository", .check = is_as_planned, .act = {reach, disks_done}, LOOKS, .timeout = LVM_TIMEOUT},
	{.name = "read its state", .check = container_is_locked, .act = {vm_show, vm_looked}, LOOKS},
	{.name = "ask it to shut down", .check = container_must_stop, .act = {vm_shutdown, vm_was_asked_again},
	 .undo = {vm_start, migration_retry}, .resumable = true, .timeout = CHANGING},
	{.name = "wait until it is off", .check = container_went_off, .harmless = true, .timeout = OBEYING},
	PROMOTE,
	{.name = "freeze it and take a snapshot", .check = container_has_snapshot,
	 .act = {container_take_snapshot, container_snapshot_taken}, .undo = {container_drop_snapshot, disks_done},
	 .resumable = true, .timeout = LVM_TIMEOUT},
	SAVE,
	{.name = "remove the snapshot", .check = container_has_snapshot, .act = {container_drop_snapshot, disks_done},
	 .resumable = true, .timeout = LVM_TIMEOUT},
	{.name = "start it again", .check = container_was_stopped, .act = {vm_start, container_restarted}, .resumable = true,
	 .timeout = CHANGING},
	EXPIRE,
};
/* clang-format on */

static bool rows_run(CONTEXT, enum operation_state state, struct verb_changes *out,
                     struct step_why *why)
{
	const struct operation_row *operation = context->operation;
	const struct vm_row *row = guest_row(context);
	if (row == NULL)
		return true;
	struct last_backup last = {.failed = state == OPERATION_DONE ? 0 : operation->number,
	                           .saved_seconds = memo_is_committed(context->memo)
	                                                ? operation->started_wall / SECOND
	                                                : 0};
	memo_get(context->memo, "repository", last.repository, sizeof last.repository);
	return last_backup_change(context->view, &row->uuid, &last, out) &&
	       last_backup_drop_orphans(context->view, out);
}

static bool is_of_container(const struct plan_context *context)
{
	struct step_why ignored;
	return vm_place_kept(context, &run.place, &ignored) == 0 &&
	       vm_is_container(&run.place.row->uuid);
}

static const struct verb_argument run_arguments[] = {
    {"name", ARGUMENT_TEXT, false, "the machine"},
    {"tag", ARGUMENT_TEXT, false, "all machines with this tag"},
    {"repository", ARGUMENT_TEXT, false, "where to; default: the only one"},
    {"label", ARGUMENT_TEXT, false, "a name for this backup"},
    {"keep", ARGUMENT_TEXT, false, "which backups stay afterwards: 7d,4w,6m"},
    {"exclude", ARGUMENT_TEXT, false, "disks to leave out: vdb,vdc"},
    {"stop", ARGUMENT_FLAG, false, "shut down a container whose storage has no snapshots"},
    {"child", ARGUMENT_FLAG, false, "a workflow holds the repository's lock"},
};

#define LIST(field, list) .field##s = (list), .field##_count = sizeof(list) / sizeof((list)[0])

#define RUN(table)                                                                                 \
	.noun = "backup", .verb = "run", .help = "back up a guest", .level = BACKUP_LEVEL,         \
	LIST(argument, run_arguments), LIST(step, table), .deadline = DISKS_DEADLINE,              \
	.plan = plan_run, .rows = rows_run, .silence = silence

const struct verb verb_backup_run = {RUN(run_steps)};
const struct verb verb_backup_container = {RUN(container_steps), .variant = "container",
                                           .applies = is_of_container};

/* ---- check, remove ---- */

static int plan_on_host(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why)
{
	struct repository repository;
	struct engine_member node;
	const char *name = arguments_get(context->arguments, "node"),
		   *id = arguments_get(context->arguments, "backup"),
		   *typed = arguments_get(context->arguments, "confirm");
	int r = plan_repository(context, &repository, out, why);
	if (r != 0)
		return r;
	if (name != NULL ? !view_member_by_name(context->view, name, &node)
	                 : !view_member_by_id(context->view,
	                                      view_anybody(context->view, context->from), &node))
		return REFUSE(-ENOENT, "its node is not a member: essaim node list");
	if (id != NULL && !backup_is_id(id))
		return REFUSE(-EINVAL, "'%.40s' is not the ID of a backup: essaim backup list", id);
	if (id != NULL && (typed == NULL || strcmp(typed, id) != 0))
		return REFUSE(-EINVAL, "--confirm must repeat the backup's ID");
	out->targets[out->target_count++] = node.id;
	say(out->subject, sizeof out->subject, "%s on %s", repository.name, node.name);
	if (id != NULL)
		say(out->told, sizeof out->told,
		    "delete the backup %.64s from '%s' for good, if it is there", id,
		    repository.name);
	else
		say(out->told, sizeof out->told, "read and verify all data of '%s' on %s",
		    repository.name, node.name);
	return 0;
}

static BUILD(maintain)
{
	return backup_call(context, context->operation->verb,
	                   json_pack("{s:s*}", "backup", step_argument(context, "backup")), NULL,
	                   out, why);
}

static JUDGE(checked)
{
	if (result->out.size > 0 && strcmp((const char *)result->out.data, BACKUP_DAMAGED) == 0)
		memo_set(context->memo, "damaged", "yes");
	return reported(context, result, why);
}

static bool check_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                       struct step_why *why)
{
	struct repository repository;
	struct step_why ignored;
	bool damaged = volume_memo_is(context, "damaged", "yes");
	if (!repository_of(context, &repository, &ignored) ||
	    (!damaged && (state != OPERATION_DONE || repository.damaged == 0)))
		return true;
	repository.damaged = damaged ? context->operation->number : 0;
	return backup_row_change(out, REGISTRY_REPOSITORY, repository.name,
	                         repository_json(&repository));
}

static const struct verb_step check_steps[] = {
    LONG_STEP("read all data", .act = {maintain, checked})};
static const struct verb_step remove_steps[] = {
    LONG_STEP("delete the backup", .act = {maintain, reported})};

static const struct verb_argument maintenance_arguments[] = {
    {"repository", ARGUMENT_TEXT, false, "default: the only one"},
    {"node", ARGUMENT_NODE, false, "the host that does the work"},
    {"backup", ARGUMENT_TEXT, true, "its ID"},
    {"confirm", ARGUMENT_TEXT, false, "the ID again"},
};

#define MAINTENANCE(word, count, text, changes)                                                    \
	const struct verb verb_backup_##word = {.noun = "backup",                                  \
	                                        .verb = #word,                                     \
	                                        .help = (text),                                    \
	                                        .level = BACKUP_LEVEL,                             \
	                                        .arguments = maintenance_arguments,                \
	                                        .argument_count = (count),                         \
	                                        LIST(step, word##_steps),                          \
	                                        .deadline = DISKS_DEADLINE,                        \
	                                        .plan = plan_on_host,                              \
	                                        .rows = (changes),                                 \
	                                        .silence = silence}

MAINTENANCE(check, 2, "read and verify a repository", check_rows);
MAINTENANCE(remove, 4, "delete one backup", NULL);
