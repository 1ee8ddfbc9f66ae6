/*
 * storage_reported.h: what any node reports about a storage or a logical volume.
 */
#ifndef ESSAIM_STORAGE_REPORTED_H
#define ESSAIM_STORAGE_REPORTED_H

#include "actions/engine/verb.h"
#include "actions/storage/storage_seen.h"

struct storage_seen storage_reported(const struct engine_view *view, node_id node,
                                     const struct storage_row *storage);
/* NULL: not reported. Valid until the next call in this module. */
const struct lvm_volume *logical_volume_reported(const struct engine_view *view, node_id node,
                                                 const char *group, const char *name);
/* Whether the node reports the group of that path and all of its volumes, but not this one. */
bool logical_volume_is_absent(const struct engine_view *view, node_id node, const char *path);

#endif
