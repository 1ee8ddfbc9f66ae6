/*
 * verb_backup.c: `backup run`, `check` and `remove`.
 *
 * The memo has `repository`. That of `run` also has `backup`, the ID of the complete backup, and
 * its blob lists the machine's disks. A run holds the machine's locks only if the machine is meant
 * to stay off, so it never delays a shutdown or a fail-over.
 */
#include "actions/backup/verb_backup.h"

#include <errno.h>
#include <string.h>

#include "actions/backup/last_backup.h"
#include "actions/backup/retention.h"
#include "actions/drbd/drbd_disks.h"
#include "actions/programs.h"
#include "actions/storage/disk_plan.h"
#include "actions/vm/definition/vm_disks.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/ha/vm_since_boot.h"
#include "actions/vm/ha/vm_wanted.h"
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

bool backup_list_has(const char *items, const char *item)
{
	for (struct bytes each; items != NULL && list_next(&items, &each);) {
		if (each.size == strlen(item) && memcmp(each.data, item, each.size) == 0)
			return true;
	}
	return false;
}

bool backup_call(CONTEXT, const char *word, json_t *request, const struct disk_list *disks,
                 struct command_line *out, struct step_why *why)
{
	const size_t room = sizeof out->input - DISK_LIST_TEXT_MAX - 1;
	char name[NAME_MAX_SIZE + 1] = "";
	struct repository repository;
	size_t size = 0;
	memo_get(context->memo, "repository", name, sizeof name);
	if (repository_find(context->view, name, &repository, why) == 0 &&
	    json_object_set_new(request, "repository", repository_json(&repository)) == 0)
		size = json_dumpb(request, out->input, room, JSON_COMPACT);
	json_decref(request);
	if (size == 0 || size > room)
		return false;
	out->input[size++] = '\n';
	if (disks != NULL)
		size += disk_list_encode(disks, out->input + size, DISK_LIST_TEXT_MAX);
	out->input_size = (uint32_t)size;
	out->program = strcmp(word, "save") == 0 ? PROGRAM_BACKUP_SAVE : PROGRAM_BACKUP;
	command_word(out, "%s", word);
	return true;
}

static int plan_repository(const struct plan_context *context, struct repository *repository,
                           struct operation_plan *out, struct step_why *why)
{
	int r = repository_find(context->view, arguments_get(context->arguments, "repository"),
	                        repository, why);
	if (r == 0 && (!repository_lock(repository->name, out) ||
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

static int plan_machine(const struct plan_context *context, const struct vm_place *place,
                        struct operation_plan *out, struct step_why *why)
{
	static struct vm_seen vm; /* too large for the stack */
	char lock[VM_UUID_TEXT + 16];
	const struct vm_row *row = place->row;
	if (vm_is_container(&row->uuid))
		return REFUSE(-EOPNOTSUPP,
		              "'%s' is a container, and only virtual machines can be backed up",
		              row->name);
	vm_described(context->view, row, &vm);
	if (vm.digest != vm_digest(row->definition)) /* The report may be older than a change. */
		vm_needs_written(row->definition, &vm.needs);
	list = (struct disk_list){.source = row->node, .target = row->node};
	vm_uuid_text(&row->uuid, list.owner);
	int r = list_disks(context, &vm, why);
	if (r == 0)
		r = vm_plan(place, row->name, &row->uuid, out, why);
	if (r != 0)
		return r;
	bool stays_off = !vm_state_alive(vm_state_lately(context->view, &vm, place->node.name,
	                                                 context->now_wall)) &&
	                 !(row->restart && row->wanted == VM_WANTED_RUNNING);
	if (!stays_off)
		out->locks = (struct lock_list){0};
	say(lock, sizeof lock, "backup of %s", list.owner);
	size_t size =
	    disk_list_encode(&list, (char *)out->blob, DISK_LIST_TEXT_MAX - DISK_LIST_GROWTH);
	out->blob[size] = '\0';
	out->blob_size = (uint32_t)size + 1;
	return size > 0 && locks_add(&out->locks, false, lock) &&
	               (!stays_off || lock_stopped(context->view, &vm, out))
	           ? 0
	           : REFUSE(-ENAMETOOLONG, "the combined names of its disks are too long");
}

static int plan_run(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *why)
{
	struct repository repository;
	struct vm_place place;
	const char *keep = arguments_get(context->arguments, "keep");
	int r = check_options(context, why);
	if (r == 0)
		r = vm_place_of(context, &place, why);
	if (r == 0)
		r = plan_machine(context, &place, out, why);
	if (r == 0)
		r = plan_repository(context, &repository, out, why);
	if (r == 0)
		say(out->told, sizeof out->told, "back up '%s' on %s with %u disk%s to '%s'%s%s",
		    place.row->name, place.node.name, list.count, list.count == 1 ? "" : "s",
		    repository.name, keep != NULL ? ", and then keep " : "",
		    keep != NULL ? keep : "");
	return r;
}

/* ---- the steps of `backup run` ---- */

static json_t *machine_request(CONTEXT)
{
	char uuid[VM_UUID_TEXT] = "";
	memo_get(context->memo, "uuid", uuid, sizeof uuid);
	return json_pack("{s:s}", "uuid", uuid);
}

/* It needs no repository, so it also works once that is removed. */
static BUILD(clean)
{
	json_t *request = machine_request(context);
	out->input_size =
	    (uint32_t)json_dumpb(request, out->input, sizeof out->input, JSON_COMPACT);
	json_decref(request);
	out->program = PROGRAM_BACKUP;
	command_word(out, "clean");
	return true;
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

static CHECK(may_save)
{
	enum step_verdict verdict = vm_placed_here(context, why);
	if (verdict != STEP_OK)
		return verdict;
	return disks_of(context, &list)
	           ? disks_folders_ready(context, &list, false, why)
	           : verdict_why(why, STEP_WAIT, "this node's ledger is behind");
}

static BUILD(save)
{
	const struct vm_row *row = vm_row_now(context, NULL, why);
	if (row == NULL || !disks_of(context, &list))
		return false;
	json_t *request = machine_request(context);
	json_object_update_new(request, json_pack("{s:s*, s:s*, s:{s:s, s:b, s:i, s:b}}", "label",
	                                          step_argument(context, "label"), "exclude",
	                                          step_argument(context, "exclude"), "settings",
	                                          "tags", row->tags, "autostart", row->autostart,
	                                          "order", (int)row->order, "ha", row->restart));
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
	const char *said = result->out.size > 0 ? (const char *)result->out.data : "";
	if (result->code != 0 || strncmp(said, BACKUP_SAVED, strlen(BACKUP_SAVED)) != 0 ||
	    strlen(said) < strlen(BACKUP_SAVED) + sizeof id)
		return volume_failed(result, why, STEP_FAILED);
	said += strlen(BACKUP_SAVED);
	say(id, sizeof id, "%s", said);
	memo_set(context->memo, "backup", id);
	return report(said + sizeof id, why);
}

static JUDGE(reported)
{
	if (result->code != 0)
		return volume_failed(result, why, STEP_FAILED);
	return report(result->out.size > 0 ? (const char *)result->out.data : "", why);
}

static CHECK(has_retention)
{
	return step_argument(context, "keep") != NULL ? STEP_OK : STEP_SKIP;
}

static BUILD(expire)
{
	char id[BACKUP_ID_SIZE] = "";
	json_t *request = machine_request(context);
	memo_get(context->memo, "backup", id, sizeof id);
	json_object_update_new(
	    request, json_pack("{s:s, s:s}", "keep", step_argument(context, "keep"), "backup", id));
	return backup_call(context, "expire", request, NULL, out, why);
}

/* clang-format off */
#define LONG_STEP(title, ...) \
	{.name = (title), .repeatable = true, .harmless = true, .cancellable = true, .timeout = DISKS_COPY_TIMEOUT, __VA_ARGS__}

static const struct verb_step run_steps[] = {
	{.name = "release the guest from its backup", .act = {clean, disks_done}, .undo = {clean, cleaned},
	 .resumable = true, .cancellable = true, .timeout = CHANGING},
	{.name = "promote its DRBD disks", .check = has_stopped_replicas, .act = {drbd_promote_sources, drbd_call_done},
	 .resumable = true, .harmless = true, .timeout = LVM_TIMEOUT},
	LONG_STEP("back it up", .check = may_save, .act = {save, saved}, .pivot = true),
	LONG_STEP("expire old backups", .check = has_retention, .act = {expire, reported}),
};
/* clang-format on */

static bool rows_run(CONTEXT, enum operation_state state, struct verb_changes *out,
                     struct step_why *why)
{
	const struct operation_row *operation = context->operation;
	struct vm_uuid uuid;
	if (!vm_memo_uuid(context, &uuid))
		return true;
	struct last_backup last = last_backup_of(context->view, &uuid);
	last.failed = state == OPERATION_DONE ? 0 : operation->number;
	if (memo_is_committed(context->memo)) {
		last.saved_seconds = operation->started_wall / SECOND;
		memo_get(context->memo, "repository", last.repository, sizeof last.repository);
	}
	return last_backup_change(out, &uuid, &last);
}

static const struct verb_argument run_arguments[] = {
    {"name", ARGUMENT_TEXT, false, "the machine"},
    {"tag", ARGUMENT_TEXT, false, "all machines with this tag"},
    {"repository", ARGUMENT_TEXT, false, "where to; default: the only one"},
    {"label", ARGUMENT_TEXT, false, "a name for this backup"},
    {"keep", ARGUMENT_TEXT, false, "which backups stay afterwards: 7d,4w,6m"},
    {"exclude", ARGUMENT_TEXT, false, "disks to leave out: vdb,vdc"},
};

#define LIST(field, list) .field##s = (list), .field##_count = sizeof(list) / sizeof((list)[0])

const struct verb verb_backup_run = {
    .noun = "backup",
    .verb = "run",
    .help = "back up a machine",
    .level = BACKUP_LEVEL,
    LIST(argument, run_arguments),
    LIST(step, run_steps),
    .deadline = DISKS_DEADLINE,
    .plan = plan_run,
    .rows = rows_run,
    .silence = silence,
};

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
	if (id != NULL && (typed == NULL || strcmp(typed, id) != 0))
		return REFUSE(-EINVAL, "--confirm must repeat the backup's ID");
	out->targets[out->target_count++] = node.id;
	say(out->subject, sizeof out->subject, "%s on %s", repository.name, node.name);
	if (id != NULL)
		say(out->told, sizeof out->told, "delete the backup %.64s from '%s' for good", id,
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

static const struct verb_step check_steps[] = {
    LONG_STEP("read all data", .act = {maintain, reported})};
static const struct verb_step remove_steps[] = {
    LONG_STEP("delete the backup", .act = {maintain, reported})};

static const struct verb_argument maintenance_arguments[] = {
    {"repository", ARGUMENT_TEXT, false, "default: the only one"},
    {"node", ARGUMENT_NODE, false, "the host that does the work"},
    {"backup", ARGUMENT_TEXT, true, "its ID"},
    {"confirm", ARGUMENT_TEXT, false, "the ID again"},
};

#define MAINTENANCE(word, count, text)                                                             \
	const struct verb verb_backup_##word = {.noun = "backup",                                  \
	                                        .verb = #word,                                     \
	                                        .help = (text),                                    \
	                                        .level = BACKUP_LEVEL,                             \
	                                        .arguments = maintenance_arguments,                \
	                                        .argument_count = (count),                         \
	                                        LIST(step, word##_steps),                          \
	                                        .deadline = DISKS_DEADLINE,                        \
	                                        .plan = plan_on_host,                              \
	                                        .silence = silence}

MAINTENANCE(check, 2, "read and verify a repository");
MAINTENANCE(remove, 4, "delete one backup");
