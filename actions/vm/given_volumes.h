/*
 * given_volumes.h: the existing volumes of `vm create --volume`. The node that takes the command
 * checks them, but only the master can hold them until the guest is recorded.
 */
#ifndef ESSAIM_VM_GIVEN_VOLUMES_H
#define ESSAIM_VM_GIVEN_VOLUMES_H

#include "actions/storage/volume_steps.h"
#include "proto/records/vm.h"

#define GIVEN_VOLUMES "given_volumes"
#define GIVEN_VOLUMES_LEVEL 7
#define GIVEN_VOLUME_DIGITS 8
#define GIVEN_VOLUMES_SIZE (VM_DISKS_MAX * GIVEN_VOLUME_DIGITS + 1)
#define GIVEN_VOLUMES_ARGUMENT                                                                     \
	{GIVEN_VOLUMES, ARGUMENT_TEXT, false, "hashes of its existing volumes"}

/* Refuses a volume that a guest or a kept state has. 0 or -errno. */
int given_volume_check(const struct plan_context *context, const struct volume_place *place,
                       struct step_why *why);
/* Appends the volume to the value of the argument. Their names could exceed its limit. */
void given_volume_note(const struct volume_row *volume, char value[GIVEN_VOLUMES_SIZE]);
/* Checks them again, and adds their locks. 0 or -errno. */
int given_volumes_plan(const struct plan_context *context, const struct engine_member *host,
                       struct operation_plan *out, struct step_why *why);

#endif
