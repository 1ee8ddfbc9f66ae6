/*
 * drbd_disks.h: lets an operation that copies disks (actions/storage/disk_steps.h) read volumes of
 * a drbd storage and create them there. All steps are skipped if its list has none.
 *
 *     DRBD_OPEN_SOURCES, DISKS_INSPECT, DRBD_CREATE_TARGETS, DISKS_COPY, DRBD_CLOSE_STEP
 */
#ifndef ESSAIM_DRBD_DISKS_H
#define ESSAIM_DRBD_DISKS_H

#include "actions/drbd/drbd_access.h"
#include "actions/drbd/drbd_build.h"
#include "actions/storage/disk_steps.h"

/* The position among the targets of the host that gets the second copies. */
#define DRBD_DISKS_PEER 2

/* Call it after disks_plan, with two targets set. Returns 0, or -errno with the reason. */
int drbd_disks_plan(const struct plan_context *context, struct operation_plan *out,
                    struct step_why *why);
/* For leg_rows. The verb's rows must call drbd_build_rows. */
bool drbd_disks_reserve(CONTEXT, struct verb_changes *out, struct step_why *why);

/* Of the resource beneath a disk, which may be a classic stack. Any other disk is allowed. */
struct drbd_access drbd_disk_access(const struct engine_view *view, const char *storage,
                                    const char *path, const struct drbd_use *use);
/* The worst answer for the sources, on the list's source node. */
struct drbd_access drbd_sources_access(const struct engine_view *view,
                                       const struct disk_list *disks, enum drbd_purpose purpose);
/* Returns 0, or -EBUSY with the reason if that is a denial. */
int drbd_require_sources(const struct engine_view *view, const struct disk_list *disks,
                         enum drbd_purpose purpose, struct step_why *why);

/* The check before drbd_open_sources, which changes no role (node/hand/drbd/reading.h). */
enum step_verdict drbd_check_sources(CONTEXT, enum drbd_purpose purpose, struct step_why *why);
CHECK(drbd_may_copy_sources);
BUILD(drbd_open_sources);
/* Releases before wire version 7 promote the sources, and their operations may still be open. */
CHECK(drbd_sources_were_promoted);
BUILD(drbd_demote_sources);

#define DRBD_SOURCE_STEP(title, at, when, build, ...)                                              \
	{.name = (title),                                                                          \
	 .where = (at),                                                                            \
	 .check = (when),                                                                          \
	 .act = {build, drbd_call_done},                                                           \
	 .resumable = true,                                                                        \
	 .timeout = LVM_TIMEOUT,                                                                   \
	 __VA_ARGS__}
#define DRBD_OPEN_SOURCES(at, ...)                                                                 \
	DRBD_SOURCE_STEP("check the DRBD source", at, drbd_may_copy_sources, drbd_open_sources,    \
	                 __VA_ARGS__)
#define DRBD_CREATE_TARGETS(at) DRBD_BUILD_STEPS(DRBD_DISKS_PEER, at), DRBD_OPEN_STEP(at)

#endif
