/*
 * coverage.h: which guests the backup jobs include.
 */
#ifndef ESSAIM_BACKUP_COVERAGE_H
#define ESSAIM_BACKUP_COVERAGE_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

bool job_makes_backups(const struct job_row *job);
/* Is it an enabled, repeating `backup run` that includes the guest? */
bool backup_job_covers(const struct job_row *job, const struct vm_row *guest);
/* True if backup jobs exist, none covers the guest, and it is not waived. */
bool backup_is_uncovered(const struct engine_view *view, const struct vm_row *guest);

#endif
