/*
 * zfs.c: zvols in a dataset of a local ZFS pool.
 */
#include <stdio.h>
#include <string.h>

#include "actions/storage/dir_probe.h"
#include "actions/storage/drivers/shared.h"

static void see(const struct storage_row *row, const struct storage_evidence *evidence,
                const struct lvm_uuid *reference, struct storage_seen *out)
{
	const struct dir_seen *pool = evidence->dir;
	bool found = probe_see(pool, "ZFS pool or dataset", out);
	if (pool != NULL && strcmp(pool->health, DIR_NO_TOOL) == 0)
		SEEN_AS(out, STORAGE_MISSING,
		        "no zpool command for '%.50s': apt install zfsutils-linux", pool->path);
	else if (pool != NULL && strcmp(pool->health, DIR_NO_MODULE) == 0)
		SEEN_AS(out, STORAGE_MISSING,
		        "the ZFS module is not loaded: modprobe zfs, dkms status");
	else if (pool != NULL && strcmp(pool->health, DIR_NO_KEY) == 0)
		SEEN_AS(out, STORAGE_MISSING, "the key of '%.50s' is not loaded: zfs load-key -a",
		        pool->path);
	else if (found && pool != NULL && strcmp(pool->health, "SUSPENDED") == 0)
		SEEN_AS(out, STORAGE_STALE,
		        "the ZFS pool '%.*s' is SUSPENDED: repair its disk, then run zpool clear",
		        (int)strcspn(pool->path, "/"), pool->path);
	else if (found && pool != NULL && !pool->mounted)
		SEEN_AS(out, STORAGE_MISSING, "the ZFS pool '%.*s' is %s",
		        (int)strcspn(pool->path, "/"), pool->path, pool->health);
	else if (found && pool != NULL && !pool->writable)
		say(out->why, sizeof out->why, "it is not writable: zfs get readonly");
}

static int source_of(const struct storage_row *row, const char *volume, char *out, size_t size)
{
	return snprintf(out, size, ZVOL_PREFIX "%s/%s", row->pool, volume);
}

const struct storage_driver zfs_driver = {
    .capabilities = CAPABILITY_VOLUMES | CAPABILITY_LOCAL | CAPABILITY_THIN | CAPABILITY_SNAPSHOTS |
                    CAPABILITY_SHARED_BLOCKS | CAPABILITY_DRBD_BACKING,
    .level = POOL_LEVEL,
    .illegal_letters = "+",
    .steps = POOL_STEPS,
    .disk_kind = DISK_POOLED,
    .probe_subject = pool_subject,
    .probe = pool_probe,
    .see = see,
    .source_of = source_of,
    .holds = pool_holds,
};
