/*
 * zfs.h: runs the programs of ZFS, and reads the state of a pool.
 */
#ifndef ESSAIM_HAND_ZFS_H
#define ESSAIM_HAND_ZFS_H

#include "node/hand/common/child.h"
#include "node/hand/volume/pool.h"

#define ZFS "/sbin/zfs"
#define ZPOOL "/sbin/zpool"
#define TAG_PROPERTY "essaim:tag"
/* An inherited value does not count. One that came with `zfs receive` does. */
#define OWN_VALUES "local,received"
#define DATASET(source) ((source) + sizeof ZVOL_PREFIX - 1)
#define TAG_QUERY(name) WORDS(ZFS, "get", "-H", "-s", OWN_VALUES, "-o", "value", TAG_PROPERTY, name)

/* ---- zfs_command.c ---- */

/* What the last command has printed. */
extern char *zfs_output, zfs_error[400];

bool zfs_try(const char *const *words);
bool zfs_error_has(const char *text);
/* Repeats it while the dataset is busy. Returns its output, and does not return on failure. */
char *zfs_run(const char *const *words);
/* These advance `text` past a tab or a newline. */
char *zfs_field(char **text);
uint64_t zfs_number(char **text);

/* ---- zfs_pool.c: see struct pool_kind ---- */

int zfs_probe(const char *place);
struct space zfs_space(const char *place);

#endif
