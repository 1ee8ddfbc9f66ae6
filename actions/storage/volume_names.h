/*
 * volume_names.h: the names of the volumes that essaim creates for guests
 * (actions/vm/volume_names.c).
 */
#ifndef ESSAIM_VOLUME_NAMES_H
#define ESSAIM_VOLUME_NAMES_H

#include "actions/storage/volume_rows.h"

/* Does a guest's definition have that path, or would a kept disk get it back? */
bool path_is_mentioned(const struct engine_view *view, const char *path);
/*
 * Does a volume or a guest's file have that name on any node of the storage, or would a kept disk
 * get it back? A name that is free only on one node would block a later migration.
 */
bool volume_name_is_taken(const struct engine_view *view, const char *storage, const char *name);
/* `wanted`, or else the first free one of WANTED-2, WANTED-3 and so on. `storage` may be NULL. */
void volume_name_choose(const struct engine_view *view, const char *storage, const char *wanted,
                        char out[VOLUME_TITLE_MAX + 1]);
/* The same for GUEST at position 0, GUEST-disk2 at position 1, and so on. */
void volume_name_for_disk(const struct engine_view *view, const char *storage, const char *guest,
                          uint32_t position, char out[VOLUME_TITLE_MAX + 1]);

#endif
