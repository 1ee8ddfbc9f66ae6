/*
 * verb_maintenance.c: `backup check` and `backup remove`.
 */
#include <errno.h>
#include <string.h>

#include "actions/backup/backup_steps.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define LIST(field, list) .field##s = (list), .field##_count = sizeof(list) / sizeof((list)[0])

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

static JUDGE(checked)
{
	if (result->out.size > 0 && strcmp((const char *)result->out.data, BACKUP_DAMAGED) == 0)
		memo_set(context->memo, "damaged", "yes");
	return backup_reported(context, result, why);
}

static bool check_rows(CONTEXT, enum operation_state state, struct verb_changes *out,
                       struct step_why *why)
{
	struct repository repository;
	struct step_why ignored;
	bool damaged = volume_memo_is(context, "damaged", "yes");
	if (!backup_repository_of(context, &repository, &ignored) ||
	    (!damaged && (state != OPERATION_DONE || repository.damaged == 0)))
		return true;
	repository.damaged = damaged ? context->operation->number : 0;
	return backup_row_change(out, REGISTRY_REPOSITORY, repository.name,
	                         repository_json(&repository));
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

/* An interrupted attempt may have deleted it already. */
static BUILD(remove_found)
{
	return call_remove(context, "found", out, why);
}

static const struct verb_step check_steps[] = {
    BACKUP_LONG_STEP("read all data", .act = {maintain, checked})};
static const struct verb_step remove_steps[] = {
    BACKUP_LONG_STEP("delete the backup", .act = {maintain, backup_reported})};
static const struct verb_step revised_steps[] = {
    BACKUP_LONG_STEP("find the backup", .act = {find_backup, backup_reported}),
    {.name = "delete the backup",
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
