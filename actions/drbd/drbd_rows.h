/*
 * drbd_rows.h: the managed DRBD resources in the ledger, and what their hosts report about them.
 */
#ifndef ESSAIM_DRBD_ROWS_H
#define ESSAIM_DRBD_ROWS_H

#include "actions/engine/verb.h"
#include "proto/records/drbd_row.h"

/* False: there is no such row. `out_version` may be NULL. */
bool drbd_find(const struct engine_view *view, const char *name, struct drbd_row *out,
               uint64_t *out_version);
bool drbd_of_volume(const struct engine_view *view, const char *storage, const char *volume,
                    struct drbd_row *out, uint64_t *out_version);
/* By /dev/essaim/STORAGE/VOLUME or /dev/drbdMINOR. Finds per-disk resources only. */
bool drbd_of_path(const struct engine_view *view, const char *path, struct drbd_row *out,
                  uint64_t *out_version);
/* By what a user typed: a resource or STORAGE/VOLUME. 0, or -ENOENT with the reason. */
int drbd_named(const struct engine_view *view, const char *text, struct drbd_row *out,
               struct step_why *why);
/* Walks all rows; start with *cursor = 0. */
bool drbd_next(const struct engine_view *view, uint32_t *cursor, struct drbd_row *out,
               uint64_t *out_version);
/* False: the transaction is full, or the row is not legal. */
bool drbd_change(struct verb_changes *changes, const struct drbd_row *row, bool deleted,
                 uint64_t expected);

#define DRBD_TITLE_SIZE (NAME_MAX_SIZE + VOLUME_TITLE_MAX + 2)
/* What users call it: STORAGE/VOLUME, or the name of a classic resource. Returns `out`. */
const char *drbd_title(const struct drbd_row *row, char out[DRBD_TITLE_SIZE]);

/* The position of that node's copy, also after a change of its key; -1: it has none. */
int drbd_side_of(const struct engine_view *view, const struct drbd_row *row, node_id node);
/* The member that has that copy. False: it has left the cluster. */
bool drbd_member(const struct engine_view *view, const struct drbd_row *row, int side,
                 struct engine_member *out);
/* How many copies belong to a node ID that is not a member, as all do after a restore. */
int drbd_orphans(const struct engine_view *view, const struct drbd_row *row);
/* Whether both copies of a volume are marked, which means that neither is known to be current. */
bool drbd_is_uncompared(const struct drbd_row *row);
/* Gives the copy a mark that it has never had. `version` is the row's. */
void drbd_mark_outdated(struct drbd_copy *copy, uint64_t version);
/* Adds the lock of operations that change a resource's structure. Fencing does not take it. */
bool drbd_lock(struct operation_plan *plan, const char *name);

/* False: that node does not report the state of its DRBD. */
bool drbd_head_reported(const struct engine_view *view, node_id node, struct drbd_head *out);
/* The resource in that node's facts, which may be old. NULL: none. Valid until the next call. */
const struct drbd_resource *drbd_reported(const struct engine_view *view, node_id node,
                                          const char *name);

#endif
