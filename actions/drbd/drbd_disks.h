/*
 * drbd_disks.h: lets an operation that copies disks (actions/storage/disk_steps.h) read volumes of
 * a drbd storage and create them there. All steps are skipped if its list has none.
 *
 *     DRBD_OPEN_SOURCES, DISKS_INSPECT, DRBD_CREATE_TARGETS, DISKS_COPY, DRBD_CLOSE_STEP
 */
#ifndef ESSAIM_DRBD_DISKS_H
#define ESSAIM_DRBD_DISKS_H

#include "actions/drbd/drbd_build.h"
#include "actions/storage/disk_steps.h"

/* The position among the targets of the host that gets the second copies. */
#define DRBD_DISKS_PEER 2

/* Call it after disks_plan, with two targets set. Returns 0, or -errno with the reason. */
int drbd_disks_plan(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *why);
/* For leg_rows. The verb's rows must call drbd_build_rows. */
bool drbd_disks_reserve(CONTEXT, struct verb_changes *out, struct step_why *why);

CHECK(drbd_has_sources);
BUILD(drbd_promote_sources);
BUILD(drbd_demote_sources);

#define DRBD_SOURCE_STEP(title, at, build, ...)                                                    \
	{                                                                                          \
		.name = (title), .where = (at), .check = drbd_has_sources,                         \
		.act = {build, drbd_call_done}, .resumable = true, .timeout = LVM_TIMEOUT,         \
		__VA_ARGS__                                                                        \
	}
#define DRBD_OPEN_SOURCES(at, ...)                                                                 \
	DRBD_SOURCE_STEP("promote the DRBD source", at, drbd_promote_sources, __VA_ARGS__)
#define DRBD_CREATE_TARGETS(at) DRBD_BUILD_STEPS(DRBD_DISKS_PEER, at), DRBD_OPEN_STEP(at)

#endif
