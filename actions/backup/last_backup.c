#include "actions/backup/last_backup.h"

#include <string.h>

#include "actions/backup/verb_backup.h"
#include "proto/text/text.h"

struct last_backup last_backup_of(const struct engine_view *view, const struct vm_uuid *uuid)
{
	char name[VM_UUID_TEXT];
	struct registry_row row;
	struct last_backup last = {0};
	vm_uuid_text(uuid, name);
	if (!view->row(view->context, REGISTRY_LAST_BACKUP, text_bytes(name), &row))
		return last;
	json_t *object = json_loadb((const char *)row.bytes.data, row.bytes.size, 0, NULL);
	json_int_t saved = json_integer_value(json_object_get(object, "saved"));
	last.saved_seconds = saved > 0 && saved < INT64_MAX / SECOND ? saved : 0;
	last.failed = (uint64_t)json_integer_value(json_object_get(object, "failed"));
	say(last.repository, sizeof last.repository, "%s", backup_text(object, "repository"));
	json_decref(object);
	return last;
}

bool last_backup_change(struct verb_changes *out, const struct vm_uuid *uuid,
                        const struct last_backup *last)
{
	char name[VM_UUID_TEXT];
	vm_uuid_text(uuid, name);
	return backup_row_change(
	    out, REGISTRY_LAST_BACKUP, name,
	    json_pack("{s:I, s:I, s:s}", "saved", (json_int_t)last->saved_seconds, "failed",
	              (json_int_t)last->failed, "repository", last->repository));
}

static bool includes(const struct job_row *job, const struct vm_row *machine)
{
	const char *name = arguments_get(&job->arguments, "name"),
		   *tag = arguments_get(&job->arguments, "tag");
	return strcmp(job->noun, "backup") == 0 && strcmp(job->verb, "run") == 0 &&
	       ((name != NULL && strcmp(name, machine->name) == 0) ||
	        (tag != NULL && backup_list_has(machine->tags, tag)));
}

bool last_backup_is_overdue(const struct engine_view *view, const struct vm_row *machine,
                            instant now_wall)
{
	struct registry_row row;
	duration age = now_wall - last_backup_of(view, &machine->uuid).saved_seconds * SECOND;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_JOB, &cursor, &row);) {
		const struct job_row *job = row.job;
		/* A new job gets time for its first run, unless that hangs. */
		bool established = job->run >= 2 || (job->run == 1 && now_wall - job->due_wall > 0);
		if (job->every > 0 && established && age / 2 > job->every && includes(job, machine))
			return true;
	}
	return false;
}
