/*
 * disk_writers.h: a backup or copy of a stopped guest cannot read what another guest writes to.
 */
#ifndef ESSAIM_DISK_WRITERS_H
#define ESSAIM_DISK_WRITERS_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

/*
 * Returns -EBUSY if another guest may write to that disk of `vm`, or to a backing file of it.
 * A real run leaves the disk's writers on `node` to that host.
 */
int disk_refuse_writers(const struct plan_context *context, node_id node, const struct vm_seen *vm,
                        const char *label, struct step_why *why);

#endif
