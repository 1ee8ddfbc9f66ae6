#include "actions/backup/last_backup.h"

#include <string.h>

#include "actions/backup/coverage.h"
#include "actions/backup/verb_backup.h"
#include "actions/engine/job_times.h"
#include "actions/vm/vm_rows.h"
#include "proto/text/text.h"

#define START_DELAY_MAX (60 * SECOND) /* of a job that is due; it covers an election */

/* Tells a repository from an earlier one of that name. 0: none has the name. */
static json_int_t identity_of(const struct engine_view *view, const char *name)
{
	struct repository repository;
	struct registry_row row;
	if (!view->row(view->context, REGISTRY_REPOSITORY, text_bytes(name), &row) ||
	    repository_decode(row.bytes, &repository) != NULL)
		return 0;
	return (uint32_t)text_hash(repository.password, text_hash(repository.location, 0)) | 1;
}

/* A new object, without the repositories that were removed. 0.2.0 records only their names. */
static json_t *runs_of(const struct engine_view *view, const struct vm_uuid *uuid)
{
	char name[VM_UUID_TEXT];
	const char *repository;
	struct registry_row row;
	json_t *stored = NULL, *runs = json_object(), *run;
	vm_uuid_text(uuid, name);
	if (view->row(view->context, REGISTRY_LAST_BACKUP, text_bytes(name), &row))
		stored = json_loadb((const char *)row.bytes.data, row.bytes.size, 0, NULL);
	json_object_foreach(stored, repository, run)
	{
		json_int_t present = identity_of(view, repository),
			   recorded = json_integer_value(json_object_get(run, "in"));
		if (present != 0 && (recorded == 0 || recorded == present))
			json_object_set(runs, repository, run);
	}
	json_decref(stored);
	return runs;
}

static int64_t saved_of(const json_t *run)
{
	json_int_t saved = json_integer_value(json_object_get(run, "saved"));
	return saved > 0 && saved < INT64_MAX / SECOND ? saved : 0;
}

/* `only` may be NULL. */
struct last_backup last_backup_in(const struct engine_view *view, const struct vm_uuid *uuid,
                                  const char *only)
{
	struct last_backup last = {0};
	const char *repository;
	json_t *runs = runs_of(view, uuid), *run;
	json_object_foreach(runs, repository, run)
	{
		uint64_t failed = (uint64_t)json_integer_value(json_object_get(run, "failed"));
		if (only != NULL && strcmp(only, repository) != 0)
			continue;
		last.failed = failed > last.failed ? failed : last.failed;
		last.unsure = (uint64_t)json_integer_value(json_object_get(run, "unsure"));
		if (saved_of(run) <= last.saved_seconds)
			continue;
		last.saved_seconds = saved_of(run);
		say(last.repository, sizeof last.repository, "%s", repository);
		say(last.consistency, sizeof last.consistency, "%s",
		    backup_text(run, "consistency"));
		last.omits = json_is_true(json_object_get(run, "omits"));
		last.run = (uint64_t)json_integer_value(json_object_get(run, "run"));
	}
	json_decref(runs);
	return last;
}

struct last_backup last_backup_of(const struct engine_view *view, const struct vm_uuid *uuid)
{
	return last_backup_in(view, uuid, NULL);
}

bool last_backup_change(const struct engine_view *view, const struct vm_uuid *uuid,
                        const struct last_backup *last, struct verb_changes *out)
{
	char name[VM_UUID_TEXT];
	json_t *runs = runs_of(view, uuid);
	json_t *run = json_pack("{s:I, s:I}", "failed", (json_int_t)last->failed, "in",
	                        identity_of(view, last->repository));
	if (last->saved_seconds != 0)
		json_object_update_new(run, json_pack("{s:I, s:I, s:s, s:b}", "saved",
		                                      (json_int_t)last->saved_seconds, "run",
		                                      (json_int_t)last->run, "consistency",
		                                      last->consistency, "omits", last->omits));
	if (last->unsure != 0)
		json_object_set_new(run, "unsure", json_integer((json_int_t)last->unsure));
	json_object_update_missing(run, json_object_get(runs, last->repository));
	json_object_set_new(runs, last->repository, run);
	vm_uuid_text(uuid, name);
	return backup_row_change(out, REGISTRY_LAST_BACKUP, name, runs);
}

bool last_backup_revert(const struct engine_view *view, const struct vm_uuid *uuid,
                        const struct last_backup *older, struct verb_changes *out)
{
	char name[VM_UUID_TEXT];
	json_t *runs = runs_of(view, uuid), *run = json_object_get(runs, older->repository);
	if (run == NULL) {
		json_decref(runs);
		return true;
	}
	json_object_update_new(
	    run, json_pack("{s:I, s:i, s:s, s:b}", "saved", (json_int_t)older->saved_seconds, "run",
	                   0, "consistency", older->consistency, "omits", older->omits));
	vm_uuid_text(uuid, name);
	return backup_row_change(out, REGISTRY_LAST_BACKUP, name, runs);
}

bool last_backup_fail_each(CONTEXT,
                           bool (*concerns)(CONTEXT, const struct vm_row *guest,
                                            const struct last_backup *last),
                           struct verb_changes *out)
{
	static struct vm_kept guest; /* too large for the stack */
	struct last_backup failure = {.failed = context->operation->number};
	struct repository repository;
	struct step_why ignored;
	if (repository_find(context->view, step_argument(context, "repository"), &repository,
	                    &ignored) != 0)
		return true;
	memcpy(failure.repository, repository.name, sizeof failure.repository);
	for (uint32_t cursor = 0; !out->more && vm_next(context->view, &cursor, &guest);) {
		struct last_backup last =
		    last_backup_in(context->view, &guest.row.uuid, repository.name);
		if (last.failed < failure.failed && concerns(context, &guest.row, &last))
			out->more =
			    !last_backup_change(context->view, &guest.row.uuid, &failure, out);
	}
	return !out->more || out->count > 0;
}

bool last_backup_drop_orphans(const struct engine_view *view, struct verb_changes *out)
{
	static struct vm_kept kept; /* too large for the stack */
	char name[VM_UUID_TEXT];
	struct registry_row row;
	json_t *present = json_object();
	bool good = present != NULL;
	for (uint32_t cursor = 0; good && vm_next(view, &cursor, &kept);) {
		vm_uuid_text(&kept.row.uuid, name);
		good = json_object_set(present, name, json_true()) == 0;
	}
	for (uint32_t cursor = 0;
	     good && out->count < VERB_CHANGES_MAX &&
	     view->next_row(view->context, REGISTRY_LAST_BACKUP, &cursor, &row);) {
		say(name, sizeof name, "%.*s", (int)row.name.size, (const char *)row.name.data);
		if (json_object_get(present, name) == NULL)
			good = backup_row_change(out, REGISTRY_LAST_BACKUP, name, NULL);
	}
	json_decref(present);
	return good;
}

/* Its last run was not refused, and does not hold up the next. */
static bool is_on_schedule(const struct job_row *job, instant now_wall)
{
	return job->note[0] == '\0' && now_wall - job->due_wall < START_DELAY_MAX;
}

bool last_backup_is_overdue(const struct engine_view *view, const struct vm_row *machine,
                            instant now_wall)
{
	char repository[NAME_MAX_SIZE + 1];
	struct registry_row row;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_JOB, &cursor, &row);) {
		const struct job_row *job = row.job;
		/* A new job gets time for its first run, unless that hangs. */
		bool established = job->run >= 2 || (job->run == 1 && now_wall - job->due_wall > 0);
		if (!established || !backup_job_covers(job, machine))
			continue;
		const char *named = arguments_get(&job->arguments, "repository");
		const struct job_row times =
		    *job; /* The next call of the view invalidates the row. */
		say(repository, sizeof repository, "%s", named != NULL ? named : "");
		struct last_backup last =
		    last_backup_in(view, &machine->uuid, named != NULL ? repository : NULL);
		int64_t saved = last.saved_seconds;
		/* A run leaves a record for each of its guests, so this one awaits its first. */
		if (saved == 0 && last.failed == 0 && is_on_schedule(&times, now_wall))
			continue;
		if ((now_wall - saved * SECOND) / 2 > times.every &&
		    now_wall > job_time_after(&times, job_time_after(&times, saved * SECOND)))
			return true;
	}
	return false;
}
