/*
 * vm_activation.h: steps that map a machine's shared logical volumes on the host where it starts,
 * and unmap them on the host that it leaves. They also promote and demote its DRBD disks, and
 * skip a machine that has neither.
 */
#ifndef ESSAIM_VM_ACTIVATION_H
#define ESSAIM_VM_ACTIVATION_H

#include "actions/vm/replicas/vm_replica_steps.h"

#define VM_SHARED_VOLUMES_MAX 40 /* one command line names them all */

/* Waits for changes to the group, and for another host to close a volume that has a snapshot. */
CHECK(vm_may_activate);
CHECK(vm_must_deactivate);
BUILD(vm_activate_volumes);
BUILD(vm_deactivate_volumes);
/* Another machine may still use a volume, so a failure is only a warning. */
JUDGE(vm_volumes_deactivated);

#define ACTIVATE_VOLUMES(target)                                                                   \
	PROMOTE_REPLICAS(target),                                                                  \
	{                                                                                          \
		.name = "activate its shared volumes", .where = (target),                          \
		.check = vm_may_activate, .act = {vm_activate_volumes, NULL},                      \
		.undo = {vm_deactivate_volumes, vm_volumes_deactivated}, .repeatable = true,       \
		.timeout = CHANGING                                                                \
	}
#define DEACTIVATE_VOLUMES(target)                                                                 \
	DEMOTE_REPLICAS(target),                                                                   \
	{                                                                                          \
		.name = "deactivate its shared volumes", .where = (target),                        \
		.check = vm_must_deactivate,                                                       \
		.act = {vm_deactivate_volumes, vm_volumes_deactivated},                            \
		.undo = {vm_activate_volumes, NULL}, .repeatable = true, .timeout = CHANGING       \
	}

#endif
