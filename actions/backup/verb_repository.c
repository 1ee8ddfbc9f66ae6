/*
 * verb_repository.c: `repository add`, `remove` and `password`, which only change the ledger. The
 * request of `add` brings the record as its blob.
 */
#include <errno.h>
#include <string.h>

#include "actions/backup/verb_backup.h"
#include "actions/vm/attachments/attachment_plan.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))
#define PASSWORD_LEVEL 7

static int plan_row(const struct repository *repository, struct operation_plan *out,
                    struct step_why *why)
{
	char lock[NAME_MAX_SIZE + 16];
	say(out->subject, sizeof out->subject, "%s", repository->name);
	say(lock, sizeof lock, "repository %s", repository->name);
	return locks_add(&out->locks, false, lock) ? 0
	                                           : REFUSE(-ENAMETOOLONG, "its name is too long");
}

static int plan_add(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *why)
{
	struct repository added, other;
	uint32_t count = 0;
	const char *wrong = repository_decode(context->blob, &added);
	if (wrong != NULL)
		return REFUSE(-EINVAL, "%s", wrong);
	if (strcmp(added.name, arguments_get(context->arguments, "name")) != 0)
		return REFUSE(-EINVAL, "the request lacks the record of the repository");
	for (uint32_t cursor = 0; repository_next(context->view, &cursor, &other); count++) {
		if (strcmp(other.name, added.name) == 0 ||
		    strcmp(other.location, added.location) == 0)
			return REFUSE(-EEXIST,
			              "the repository '%s' at %s exists already: essaim repository "
			              "list",
			              other.name, other.location);
	}
	if (repository_is_folder(&added) &&
	    attachments_refuse_repository(context->view, added.location, why) < 0)
		return -EBUSY;
	if (count >= REPOSITORIES_MAX)
		return REFUSE(-E2BIG, "a cluster has at most %d repositories", REPOSITORIES_MAX);
	say(out->told, sizeof out->told, "add the repository '%s' at %s", added.name,
	    added.location);
	out->targets[out->target_count++] = view_anybody(context->view, context->from);
	return plan_row(&added, out, why);
}

static bool rows_add(CONTEXT, enum operation_state state, struct verb_changes *out,
                     struct step_why *why)
{
	uint8_t name[OPERATION_NAME_SIZE];
	struct registry_row blob;
	struct repository added;
	if (state != OPERATION_DONE)
		return true;
	operation_name(&context->operation->id, name);
	if (context->view->row(context->view->context, REGISTRY_BLOB,
	                       (struct bytes){name, sizeof name}, &blob) &&
	    repository_decode(blob.bytes, &added) == NULL &&
	    backup_row_change(out, REGISTRY_REPOSITORY, added.name, repository_json(&added)))
		return true;
	verdict_why(why, STEP_FAILED, "the repository could not be recorded");
	return false;
}

static int plan_remove(const struct plan_context *context, struct operation_plan *out,
                       struct step_why *why)
{
	struct repository removed;
	const char *typed = arguments_get(context->arguments, "confirm");
	int r = repository_find(context->view, arguments_get(context->arguments, "name"), &removed,
	                        why);
	if (r < 0)
		return r;
	if (typed == NULL || strcmp(typed, removed.name) != 0)
		return REFUSE(-EINVAL, "--confirm must repeat its name");
	say(out->told, sizeof out->told,
	    "forget the repository '%s' and its password. The backups stay at %s, and only your "
	    "copy of the password can open them",
	    removed.name, removed.location);
	out->targets[out->target_count++] = view_anybody(context->view, context->from);
	return plan_row(&removed, out, why);
}

static bool rows_remove(CONTEXT, enum operation_state state, struct verb_changes *out,
                        struct step_why *why)
{
	return state != OPERATION_DONE ||
	       backup_row_change(out, REGISTRY_REPOSITORY, step_argument(context, "name"), NULL);
}

/* Only an operation with a step runs hooks, and has its blob in the ledger. */
static const struct verb_step steps[] = {{.name = "change the record", .harmless = true}};

static const struct verb_argument arguments[] = {
    {"name", ARGUMENT_NAME, true, "the repository"},
    {"confirm", ARGUMENT_TEXT, false, "its name again"},
};

const struct verb verb_repository_add = {
    .noun = "repository",
    .verb = "add",
    .help = "record a repository for backups",
    .level = BACKUP_LEVEL,
    .arguments = arguments,
    .argument_count = 1,
    .steps = steps,
    .step_count = 1,
    .plan = plan_add,
    .rows = rows_add,
};

const struct verb verb_repository_remove = {
    .noun = "repository",
    .verb = "remove",
    .help = "forget a repository",
    .level = BACKUP_LEVEL,
    .arguments = arguments,
    .argument_count = 2,
    .steps = steps,
    .step_count = 1,
    .plan = plan_remove,
    .rows = rows_remove,
};

static int plan_password(const struct plan_context *context, struct operation_plan *out,
                         struct step_why *why)
{
	struct repository repository;
	const char *name = arguments_get(context->arguments, "name");
	say(out->subject, sizeof out->subject, "%s", name);
	out->targets[out->target_count++] = view_anybody(context->view, context->from);
	return repository_find(context->view, name, &repository, why);
}

static const struct verb_step password_steps[] = {{.name = "record the request", .harmless = true}};

/* It only runs the hooks and is audited. The node that was asked then reads its own ledger. */
const struct verb verb_repository_password = {
    .noun = "repository",
    .verb = "password",
    .help = "record that a repository's password is shown",
    .level = PASSWORD_LEVEL,
    .arguments = arguments,
    .argument_count = 1,
    .steps = password_steps,
    .step_count = 1,
    .plan = plan_password,
};
