/*
 * container_steps.h: the steps of `backup run` that get a running container's volume at one
 * instant.
 *
 *     snapshot:  freeze, take it, thaw --> read it --> remove it
 *     --stop:    shut it down --> read the volume --> start it
 *
 * The memo has `snapshot` in the first case, and later `snapshot_at`, the wall time in ms.
 */
#ifndef ESSAIM_BACKUP_CONTAINER_STEPS_H
#define ESSAIM_BACKUP_CONTAINER_STEPS_H

#include "actions/backup/verb_backup.h"

/* NULL, or why no snapshot can be taken of that volume on `node`. */
const char *container_snapshot_obstacle(const struct engine_view *view, node_id node,
                                        const struct disk_copy *disk);
/* Writes the advice to add --stop. */
void container_needs_stop(const char *obstacle, struct step_why *why);

CHECK(container_is_locked);
CHECK(container_must_stop);
JUDGE(container_was_asked);
CHECK(container_was_stopped);
CHECK(container_has_snapshot);
BUILD(container_take_snapshot);
JUDGE(container_snapshot_taken);
BUILD(container_drop_snapshot);
JUDGE(container_restarted);

#endif
