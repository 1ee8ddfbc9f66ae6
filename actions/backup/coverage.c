#include "actions/backup/coverage.h"

#include <string.h>

#include "actions/backup/verb_backup.h"
#include "actions/vm/job_names.h"
#include "actions/vm/verb_vm_many.h"

bool job_makes_backups(const struct job_row *job)
{
	return strcmp(job->noun, "backup") == 0 && strcmp(job->verb, "run") == 0;
}

static bool is_backup_job(const struct job_row *job)
{
	return job->every > 0 && job_makes_backups(job);
}

bool backup_job_covers(const struct job_row *job, const struct vm_row *guest)
{
	const char *name = arguments_get(&job->arguments, "name"),
		   *tag = arguments_get(&job->arguments, "tag");
	return is_backup_job(job) && !job->disabled &&
	       ((arguments_get(&job->arguments, "all") != NULL && !backup_is_waived(guest)) ||
	        (name != NULL && strcmp(name, guest->name) == 0 &&
	         job_may_mean(job, &guest->uuid)) ||
	        (tag != NULL && backup_list_has(guest->tags, tag)));
}

bool backup_is_uncovered(const struct engine_view *view, const struct vm_row *guest)
{
	struct registry_row row;
	bool any = false;
	for (uint32_t cursor = 0; view->next_row(view->context, REGISTRY_JOB, &cursor, &row);) {
		if (backup_job_covers(row.job, guest))
			return false;
		any = any || is_backup_job(row.job);
	}
	return any && !backup_is_waived(guest);
}
