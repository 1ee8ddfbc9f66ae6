/*
 * disk_sharing.h: decides whether a new disk can share the blocks of its source on the same host.
 */
#ifndef ESSAIM_DISK_SHARING_H
#define ESSAIM_DISK_SHARING_H

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"
#include "proto/records/vm_needs.h"

#define SHARING_LEVEL 7

/*
 * Sets `shares` in the list's last disk, which is the drive `label` of `needs`. `needs` may be NULL
 * for a source without backing files. Otherwise `why` says what prevents it.
 */
void disk_choose_sharing(const struct plan_context *context, const struct vm_needs *needs,
                         const char *label, struct disk_list *list, struct step_why *why);
/* This host's logical volume beneath a DRBD volume. False: `end` is something else. */
bool disk_backing_of(const struct engine_view *view, const struct disk_end *end, node_id node,
                     struct disk_end *out);

/* These go by the hosts' reports, and return 0 or -ENOSPC. */
/* Refuses a snapshot if the data or metadata of that end's pool is nearly full. */
int disk_check_pool(const struct engine_view *view, const struct disk_end *end, node_id node,
                    struct step_why *why);
/* Refuses a DRBD volume that shares blocks if the metadata of a pool beneath it is nearly full. */
int disk_check_replica_pools(const struct engine_view *view, const struct disk_copy *disk,
                             struct step_why *why);

#endif
