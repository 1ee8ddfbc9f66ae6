/*
 * disk_targets.h: checks the targets of a list of disks against what their hosts report.
 */
#ifndef ESSAIM_DISK_TARGETS_H
#define ESSAIM_DISK_TARGETS_H

#include <jansson.h>

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"

#define STACK_TARGET_LEVEL 7 /* from which a classic DRBD stack can be a target */

/*
 * The space that the targets take, as a new JSON object from storages to bytes. A file outside of
 * the declared storages counts for its folder, whose name begins with '/'.
 */
json_t *disks_space(const struct engine_view *view, const struct disk_list *list);
/*
 * By the target's report: are the storages in order, with free names and enough space? `promised`
 * is the space that other copies are about to take, or NULL.
 */
int disks_check_targets(const struct engine_view *view, const struct disk_list *list,
                        const json_t *promised, struct step_why *why);
/* The part of that check for the thin or ZFS pools beneath new DRBD volumes, on both hosts. */
int disks_check_backing_pools(const struct engine_view *view, const struct disk_list *list,
                              const json_t *promised, struct step_why *why);
/* During the copy: whether one of those pools has less free space than a copy must leave. */
bool disks_backing_pool_is_short(const struct engine_view *view, const struct disk_list *list,
                                 struct step_why *why);

#endif
