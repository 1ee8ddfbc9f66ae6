/*
 * vm_still_runs.h: checks a host's report of a running guest before a plan refuses because of it.
 * The report can be older than the end of a migration or a shutdown.
 */
#ifndef ESSAIM_VM_STILL_RUNS_H
#define ESSAIM_VM_STILL_RUNS_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

/*
 * False if that host answers that the guest is off or absent, and true if it cannot answer.
 * Also false while the answer is awaited: such a plan does not count, and is made again.
 */
bool vm_still_runs(const struct plan_context *context, const struct engine_member *host,
                   const struct vm_uuid *guest);

/* As vm_state_lately, but the host is asked about a recent start that its report does not show. */
enum vm_state vm_state_checked(const struct plan_context *context, const struct engine_member *host,
                               const struct vm_seen *reported);

/*
 * Asks the host whether the guest runs or is paused, whatever it has reported. If it cannot answer,
 * its report must say "off", and be clearly newer than the last start. False while the answer is
 * awaited. This is expensive, so compare the disks first.
 */
bool vm_may_hold_disks(const struct plan_context *context, const struct engine_member *host,
                       const struct vm_seen *reported);

#endif
