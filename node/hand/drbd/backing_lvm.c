/*
 * backing_lvm.c: a logical volume beneath a copy. thin.c has what concerns thin pools.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/common/lvcreate.h"
#include "node/hand/drbd/copies.h"

/* The arguments that LVM needs, from the path /dev/GROUP/NAME. */
struct volume_words {
	char group[DEVICE_PATH_MAX + 1];
	const char *name;
};

static struct volume_words words_for(const struct resource *resource)
{
	struct volume_words words;
	const char *group = resource->own->backing + strlen("/dev/"), *slash = strchr(group, '/');
	if (slash == NULL || group[0] == '-' || !volume_name_legal(slash + 1))
		refuse("essaim did not create the disk of '%s'", resource->row.name);
	words.name = slash + 1;
	say(words.group, sizeof words.group, "%.*s", (int)(slash - group), group);
	return words;
}

static char *tagged(const struct resource *resource)
{
	static const char key[] = "LVM2_LV_PATH='";
	char tag[VOLUME_TAG_MAX + 2], *paths;
	size_t size;
	say(tag, sizeof tag, "@%s", resource->own->tag);
	const char *at =
	    run(WORDS("lvm", "lvs", "--noheadings", "--nameprefixes", "-o", "lv_path", tag));
	FILE *out = allocated(open_memstream(&paths, &size));
	while ((at = strstr(at, key)) != NULL) {
		at += strlen(key);
		fprintf(out, "%.*s\n", (int)strcspn(at, "'"), at);
	}
	return allocated(fclose(out) == 0 ? paths : NULL);
}

static void require_free(const struct resource *resource, const char *group, uint64_t needed)
{
	static const char key[] = "LVM2_VG_FREE='";
	char has[SIZE_SAID], needs[SIZE_SAID];
	if (resource->own->pool[0] != '\0')
		return;
	const char *field = strstr(run(WORDS("lvm", "vgs", "--noheadings", "--nameprefixes",
	                                     "--units", "b", "-o", "vg_free", group)),
	                           key);
	uint64_t available = field == NULL ? 0 : strtoull(field + strlen(key), NULL, 10);
	if (available < needed)
		refuse(
		    "not enough space: the volume group '%s' has %s free, and %s are needed with "
		    "DRBD's metadata: vgextend %s DEVICE, or essaim help volume shrink",
		    group, size_say(available, false, has), size_say(needed, true, needs), group);
}

/* As after a reinstallation that kept the data disk. */
static void refuse_second_copy(const struct resource *resource)
{
	char *path = tagged(resource);
	path[strcspn(path, "\n")] = '\0';
	if (path[0] != '\0' && !resource_state(resource->row.name).exists)
		refuse("the volume group has no space left beside this host's earlier copy %s; "
		       "reuse that with 'essaim drbd reclaim', or delete it: lvremove %s",
		       path, path);
	free(path);
}

static void create_volume(const struct resource *resource)
{
	struct volume_words words = words_for(resource);
	const struct lvm_create create = {
	    .group = words.group,
	    .name = words.name,
	    .pool = resource->own->pool[0] != '\0' ? resource->own->pool : NULL,
	    .bytes = drbd_backing_size(resource->row.size),
	    .tag = resource->own->tag};
	bool created;
	char reason[512];
	say(reason, sizeof reason, "%s", run_try(lvcreate_words("lvm", &create), &created));
	if (created)
		return;
	if (!backing_exists(resource)) {
		if (strstr(reason, "nsufficient free") != NULL)
			refuse_second_copy(resource);
		require_free(resource, words.group, drbd_backing_size(resource->row.size));
		fail("'lvcreate' failed: %s", reason);
	}
	run(WORDS("lvm", "lvchange", "--yes", "-ay", "-K", resource->own->backing));
}

static void clone_origin(const struct resource *resource, const char *origin)
{
	struct volume_words words = words_for(resource);
	struct lvm_name from;
	if (!lvm_name_from_path(origin, &from) || strcmp(from.group, words.group) != 0)
		refuse("%s is not in the volume group '%s'", origin, words.group);
	const struct lvm_create create = {.group = words.group,
	                                  .name = words.name,
	                                  .origin = from.volume,
	                                  .thin = true,
	                                  .writable = true,
	                                  .tag = resource->own->tag};
	run(lvcreate_words("lvm", &create));
	resource_activate(resource);
}

static void extend(const struct resource *resource, uint64_t bytes)
{
	char size[24];
	say(size, sizeof size, "%llub", (unsigned long long)bytes);
	run(WORDS("lvm", "lvextend", "-L", size, resource->own->backing));
}

static void remove_volume(const struct resource *resource, const char *path)
{
	/* Another volume may later grow to end here. A broken disk is removed anyway. */
	backing_wipe(path, false);
	run(WORDS("lvm", "lvremove", "--yes", path));
}

static const char *activate(const char *path)
{
	bool active = path[0] == '\0' || access(path, F_OK) == 0;
	const char *reason =
	    active ? NULL : run_try(WORDS("lvm", "activate-backing", path), &active);
	return active ? NULL : reason;
}

static void require_growth(const struct resource *resource, uint64_t bytes)
{
	require_free(resource, words_for(resource).group, bytes);
	thin_require_room(resource, bytes, 0);
}

const struct backing_kind logical_backing = {
    .tagged = tagged,
    .create = create_volume,
    .clone = clone_origin,
    .extend = extend,
    .remove = remove_volume,
    .activate = activate,
    .require_growth = require_growth,
    .prepare_resync = thin_prepare_resync,
    .starts_zeroed = thin_pool_zeroes,
    .allocated = thin_allocated,
    .require_room = thin_require_room,
};
