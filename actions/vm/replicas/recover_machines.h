/*
 * recover_machines.h: the machines that a recovery of a DRBD resource affects.
 */
#ifndef ESSAIM_RECOVER_MACHINES_H
#define ESSAIM_RECOVER_MACHINES_H

#include "actions/drbd/recover_steps.h"
#include "proto/records/vm.h"

#define RECOVER_MACHINES_MAX 80 /* on one host; two lists of their UUIDs fit a command */

struct resource_machine {
	struct vm_uuid uuid;
	char name[VM_NAME_MAX + 1];
	char volumes[512]; /* that it has on the resource, as ",a,b," */
	bool running;
	/* Another of its disks is split too, or `vm start` must load its recovered UEFI state. */
	bool stays_off;
};

struct resource_machines {
	uint32_t count, running_count;
	bool too_many;
	struct resource_machine list[RECOVER_MACHINES_MAX];
};

/* The machines defined on that host, managed or not, that have a disk on the resource. */
void resource_machines(const struct engine_view *view, const struct drbd_row *row, node_id node,
                       struct resource_machines *out);

/* Whether the user has agreed to shut machines down. */
bool recover_may_stop(const struct arguments *arguments);

recover_check recover_when_stopping;
recover_build recover_stop, recover_start, recover_restore;

#endif
