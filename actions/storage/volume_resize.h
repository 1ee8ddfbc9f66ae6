/*
 * volume_resize.h: the part of `volume extend` that brings the new size to the volume's users.
 *
 *     first target    extends the volume, then resizes the disks of its running machines
 *     each other one  reloads its mapping (LVM only), then does the same
 */
#ifndef ESSAIM_VOLUME_RESIZE_H
#define ESSAIM_VOLUME_RESIZE_H

#include "actions/storage/volume_steps.h"

/* Adds the hosts that have the volume as targets. Returns 0, or -errno with the reason. */
int resize_plan(const struct plan_context *context, const struct volume_place *place,
                struct operation_plan *out, struct step_why *why);

/* As lvm_made and files_done, with a warning if a user will not get the new size. */
JUDGE(resize_extended);

CHECK(resize_needs_refresh);
BUILD(resize_refresh);
JUDGE(resize_refreshed);
CHECK(resize_has_machines);
BUILD(resize_disks);
JUDGE(resize_disks_done);

#define RESIZE_ON(target)                                                                          \
	{.name = "reload its mapping",                                                             \
	 .where = (target),                                                                        \
	 .check = resize_needs_refresh,                                                            \
	 .act = {resize_refresh, resize_refreshed},                                                \
	 .repeatable = true,                                                                       \
	 .harmless = true,                                                                         \
	 .timeout = LVM_TIMEOUT},                                                                  \
	{                                                                                          \
		.name = "resize the disks of running machines", .where = (target),                 \
		.check = resize_has_machines, .act = {resize_disks, resize_disks_done},            \
		.repeatable = true, .harmless = true                                               \
	}

#endif
