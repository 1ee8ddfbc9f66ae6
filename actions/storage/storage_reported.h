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
/* Whether the node reports the group of that path and all of its volumes, but not this one.
 * Unless `tag` is empty, a volume without it is another one. */
bool logical_volume_is_absent(const struct engine_view *view, node_id node, const char *path,
                              const char *tag);

/* A revert of release 0.2.0 could record the tag of an earlier copy of a logical volume. So there,
 * the tag of any operation will do. */
#define LVM_ANY_OWN_TAG "essaim-*"

/* Is `tag` one of those in "a,b"? */
bool lvm_tags_include(const char *tags, const char *tag);

#endif
