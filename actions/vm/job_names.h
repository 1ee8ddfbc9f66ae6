/*
 * job_names.h: a job acts on the guests and volumes that its names meant when it was added.
 *
 * It follows a renamed guest, and never passes to another guest of the same name. It passes to
 * another volume only if a job has created that, as when jobs replace a snapshot every night.
 */
#ifndef ESSAIM_JOB_NAMES_H
#define ESSAIM_JOB_NAMES_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

/* Fills in the job's IDs if it has none, and updates its names. 0, or why it cannot run. */
int job_bind_names(const struct engine_view *view, const struct verb *verb, struct job_row *job,
                   struct step_why *why);
/* False if the job's names are bound, and none means this guest. */
bool job_may_mean(const struct job_row *job, const struct vm_uuid *uuid);

#endif
