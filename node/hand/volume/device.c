/*
 * device.c: any other block device or image of Ceph. A DRBD volume has steps of its own.
 */
#include "actions/engine/verb.h"
#include "node/hand/volume/volume.h"

void skip_target(const struct new_disk *target)
{
}

void skip_activation(const struct disk_end *end, bool anew)
{
}

void skip_deactivation(const char *path)
{
}

static void find(const struct new_disk *target, char out[DISK_KEPT_PATH_SIZE])
{
	say(out, DISK_KEPT_PATH_SIZE, "%s", target->end->path);
}

static struct sharing prepare_sharing(const struct new_disk *target)
{
	return (struct sharing){0};
}

static void share(const struct new_disk *target, struct sharing prepared)
{
}

static bool is_published(const struct new_disk *target)
{
	return false;
}

static struct space space(const struct disk_end *end)
{
	return UNLIMITED_SPACE;
}

static bool exists(const char *path)
{
	return source_is_ceph(path) ? pooled_driver.exists(path) : path_exists(path);
}

static void refuse_rename(const char *path, const char *new_path)
{
	fail("cannot rename '%s', because it is a device", path);
}

static void refuse_removal(const char *path)
{
	fail("cannot delete '%s', because it is a device", path);
}

const struct volume_driver device_driver = {
    .create = skip_target,
    .prepare_sharing = prepare_sharing,
    .share = share,
    .find = find,
    .publish = skip_target,
    .is_published = is_published,
    .release = skip_target,
    .discard = skip_target,
    .space = space,
    .activate = skip_activation,
    .deactivate = skip_deactivation,
    .exists = exists,
    .rename = refuse_rename,
    .require_deletable = exists,
    .remove = refuse_removal,
};
