/*
 * verb_maintenance.c: `backup check`, `remove` and `adopt`.
 */
#include <errno.h>
#include <string.h>

#include "actions/backup/backup_steps.h"
#include "actions/backup/last_backup.h"
#include "actions/storage/open_backups.h"
#include "actions/vm/vm_rows.h"
#include "actions/vm/vm_steps.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define LIST(field, list) .field##s = (list), .field##_count = sizeof(list) / sizeof((list)[0])

/* A prune moves data, and new tags change IDs. To wait with the repository's lock would stop all
 * backups. */
static int refuse_restored(const struct engine_view *view, const char *repository,
                           struct step_why *why)
{
	unsigned long long restore = backup_open_restore(view, repository);
	if (restore == 0)
		return 0;
	verdict_cause(why, STEP_FAILED, CAUSE_IN_USE,
	              "a backup is being restored from '%s': essaim op wait %llu", repository,
	              restore);
	return -EBUSY;
}

static int plan_on_host(const struct plan_context *context, struct operation_plan *out,
                        struct step_why *why)
{
	struct repository repository;
	struct engine_member node;
	const char *name = arguments_get(context->arguments, "node"),
		   *id = arguments_get(context->arguments, "backup"),
		   *typed = arguments_get(context->arguments, "confirm");
	int r = backup_plan_repository(context, &repository, out, why);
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
	if (strcmp(context->verb, "check") != 0 &&
	    refuse_restored(context->view, repository.name, why) != 0)
		return -EBUSY;
	if (id != NULL && view_level(context->view) >= IDENTITY_LEVEL)
		plan_revised(context, out);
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

JUDGE(backup_checked)
{
	if (result->out.size > 0 && strcmp((const char *)result->out.data, BACKUP_DAMAGED) == 0)
		memo_set(context->memo, "damaged", "yes");
	return backup_reported(context, result, why);
}

static bool record_damage(CONTEXT, uint64_t found_by, struct verb_changes *out)
{
	struct repository repository;
	struct step_why ignored;
	if (!backup_repository_of(context, &repository, &ignored) || repository.damaged == found_by)
		return true;
	repository.damaged = found_by;
	return backup_row_change(out, REGISTRY_REPOSITORY, repository.name,
	                         repository_json(&repository));
}

bool backup_damage_rows(CONTEXT, struct verb_changes *out)
{
	return !volume_memo_is(context, "damaged", "yes") ||
	       record_damage(context, context->operation->number, out);
}

static bool check_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                       struct step_why *why)
{
	return state == OPERATION_DONE ? record_damage(context, 0, out)
	                               : backup_damage_rows(context, out);
}

static CHECK(has_no_restore)
{
	struct repository repository;
	return backup_repository_of(context, &repository, why) &&
	               refuse_restored(context->view, repository.name, why) == 0
	           ? STEP_OK
	           : STEP_FAILED;
}

static bool call_remove(CONTEXT, const char *mode, struct command_line *out, struct step_why *why)
{
	return backup_call(
	    context, "remove",
	    json_pack("{s:s, s:b}", "backup", step_argument(context, "backup"), mode, true), NULL,
	    out, why);
}

static BUILD(find_backup)
{
	return call_remove(context, "only_find", out, why);
}

/* The helper describes the guest's next older backup if this one is its newest. */
static JUDGE(note_predecessor)
{
	if (result->code != 0)
		return volume_failed(result, why, STEP_FAILED);
	json_t *older = json_loadb((const char *)result->out.data, result->out.size, 0, NULL);
	if (older != NULL) {
		memo_set(context->memo, "guest", backup_text(older, "uuid"));
		memo_set_hex(context->memo, "saved",
		             (uint64_t)json_integer_value(json_object_get(older, "time_ms")) /
		                 1000);
		memo_set(context->memo, "consistency", backup_text(older, "consistency"));
		memo_set(context->memo, "omits",
		         json_is_true(json_object_get(older, "omits")) ? "yes" : "no");
	}
	json_decref(older);
	return STEP_OK;
}

static bool remove_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	char text[VM_UUID_TEXT];
	struct vm_uuid uuid;
	struct last_backup older = {.saved_seconds = (int64_t)memo_get_hex(context->memo, "saved"),
	                            .omits = volume_memo_is(context, "omits", "yes")};
	memo_get(context->memo, "repository", older.repository, sizeof older.repository);
	memo_get(context->memo, "consistency", older.consistency, sizeof older.consistency);
	return state != OPERATION_DONE || !memo_get(context->memo, "guest", text, sizeof text) ||
	       !vm_uuid_parse(text, &uuid) || last_backup_revert(context->view, &uuid, &older, out);
}

/* An interrupted attempt may have deleted it already. */
static BUILD(remove_found)
{
	return call_remove(context, "found", out, why);
}

static const struct verb_step check_steps[] = {
    BACKUP_LONG_STEP("read all data", .act = {maintain, backup_checked})};
static const struct verb_step remove_steps[] = {BACKUP_LONG_STEP(
    "delete the backup", .check = has_no_restore, .act = {maintain, backup_reported})};
static const struct verb_step revised_steps[] = {
    BACKUP_LONG_STEP("find the backup", .act = {find_backup, note_predecessor}),
    {.name = "delete the backup",
     .check = has_no_restore,
     .act = {remove_found, backup_reported},
     .repeatable = true,
     .cancellable = true,
     .timeout = DISKS_COPY_TIMEOUT}};

static const struct verb_argument maintenance_arguments[] = {
    {"repository", ARGUMENT_TEXT, false, "default: the only one"},
    {"node", ARGUMENT_NODE, false, "the host that does the work"},
    {"backup", ARGUMENT_TEXT, true, "its ID"},
    {"confirm", ARGUMENT_TEXT, false, "the ID again"},
};

static const struct verb revised_remove = {.noun = "backup",
                                           .verb = "remove",
                                           .level = BACKUP_LEVEL,
                                           LIST(step, revised_steps),
                                           .deadline = DISKS_DEADLINE,
                                           .rows = remove_rows,
                                           .silence = backup_silence};

#define MAINTENANCE(word, count, text, ...)                                                        \
	const struct verb verb_backup_##word = {.noun = "backup",                                  \
	                                        .verb = #word,                                     \
	                                        .help = (text),                                    \
	                                        .level = BACKUP_LEVEL,                             \
	                                        .arguments = maintenance_arguments,                \
	                                        .argument_count = (count),                         \
	                                        LIST(step, word##_steps),                          \
	                                        .deadline = DISKS_DEADLINE,                        \
	                                        .plan = plan_on_host,                              \
	                                        __VA_ARGS__,                                       \
	                                        .silence = backup_silence}

MAINTENANCE(check, 2, "read and verify a repository", .rows = check_rows);
MAINTENANCE(remove, 4, "delete one backup", .revised = &revised_remove);

/* ---- adopt ---- */

static int plan_adopt(const struct plan_context *context, struct operation_plan *out,
                      struct step_why *why)
{
	static struct vm_kept guest; /* too large for the stack */
	char uuid[VM_UUID_TEXT];
	const char *name = arguments_get(context->arguments, "name"),
		   *id = arguments_get(context->arguments, "id"),
		   *owner = arguments_get(context->arguments, "owner");
	if (id != NULL && !backup_is_id(id))
		return REFUSE(-EINVAL, "'%.40s' is not the ID of a backup: essaim backup list", id);
	if (owner != NULL && (strlen(owner) != 16 || strspn(owner, "0123456789abcdef") != 16))
		return REFUSE(-EINVAL,
		              "--owner takes the 16 characters that essaim backup list shows");
	if (arguments_get(context->arguments, "from_job") != NULL && owner == NULL &&
	    arguments_get(context->arguments, "job") == NULL)
		return REFUSE(-EINVAL, "--from-job needs --job, the job that takes them over");
	if (name != NULL && !vm_find(context->view, name, &guest, NULL))
		return refuse_unknown_vm(context->view, name, why);
	if (name != NULL) {
		vm_uuid_text(&guest.row.uuid, uuid);
		memo_set(out->memo, "guest", uuid);
	}
	int r = backup_check_job(context, why);
	if (r == 0)
		r = plan_on_host(context, out, why);
	say(out->told, sizeof out->told, "adopt backups in %s, so that --keep can delete them",
	    out->subject);
	return r;
}

static BUILD(adopt)
{
	json_t *request = backup_guest_request(context);
	json_object_update_new(request, json_pack("{s:s*, s:s*, s:s*, s:s*}", "from_job",
	                                          step_argument(context, "from_job"), "former",
	                                          step_argument(context, "owner"), "backup",
	                                          step_argument(context, "id"), "job",
	                                          step_argument(context, "job")));
	return backup_call(context, "adopt", request, NULL, out, why);
}

static const struct verb_step adopt_steps[] = {{.name = "change the tags",
                                                .check = has_no_restore,
                                                .act = {adopt, backup_reported},
                                                .repeatable = true,
                                                .cancellable = true,
                                                .timeout = DISKS_COPY_TIMEOUT}};

static const struct verb_argument adopt_arguments[] = {
    {"name", ARGUMENT_GUEST, false, "only the backups of this machine"},
    {"id", ARGUMENT_TEXT, false, "only this backup"},
    {"from_job", ARGUMENT_NAME, false, "only the backups of this job"},
    {"owner", ARGUMENT_TEXT, false, "the cluster that wrote them"},
    {"job", ARGUMENT_NAME, false, "count them with the backups of this job"},
    {"repository", ARGUMENT_TEXT, false, "default: the only one"},
    {"node", ARGUMENT_NODE, false, "the host that does the work"},
};

const struct verb verb_backup_adopt = {.noun = "backup",
                                       .verb = "adopt",
                                       .help = "let backups of another owner expire",
                                       .level = BACKUP_OWNER_LEVEL,
                                       LIST(argument, adopt_arguments),
                                       LIST(step, adopt_steps),
                                       .deadline = DISKS_DEADLINE,
                                       .plan = plan_adopt,
                                       .silence = backup_silence};
