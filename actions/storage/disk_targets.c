#include "actions/storage/disk_targets.h"

#include <errno.h>
#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/storage_reported.h"
#include "actions/storage/volume_hosts.h"
#include "actions/storage/volume_names.h"
#include "actions/storage/volume_steps.h"

#define REFUSE(code, ...) (verdict_why(why, STEP_FAILED, __VA_ARGS__), (code))

/* An undeclared volume group is checked like a declared one. False: only a step can look there. */
static bool storage_to_check(const struct engine_view *view, const struct disk_end *to,
                             struct storage_row *out)
{
	struct lvm_name name;
	if (to->kind != DISK_DEVICE && to->storage[0] != '\0')
		return storage_find(view, to->storage, out, NULL);
	if (to->kind != DISK_LVM || !lvm_name_from_path(to->path, &name))
		return false;
	*out = storage_of_group(name.group, to->pool);
	return true;
}

/* False: the target is no DRBD volume, or its copies take all their space when they are created. */
static bool has_backing_pool(const struct engine_view *view, const struct disk_end *to,
                             struct storage_row *mirror, struct storage_row *pool)
{
	return to->kind == DISK_DEVICE && storage_find(view, to->storage, mirror, NULL) &&
	       storage_has(mirror, CAPABILITY_REPLICATED_VOLUMES) &&
	       storage_find(view, mirror->source, pool, NULL) && !storage_is_thick(pool);
}

json_t *disks_space(const struct engine_view *view, const struct disk_list *list)
{
	char key[DISK_PATH_SIZE];
	struct storage_row storage, pool;
	json_t *space = json_object();
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++) {
		const char *path = disk->to.path;
		if (disk->shares || disk->adopts)
			continue;
		bool backed = has_backing_pool(view, &disk->to, &storage, &pool);
		if (backed || storage_to_check(view, &disk->to, &storage))
			say(key, sizeof key, "%s", storage.name);
		else if (disk->to.kind == DISK_FILE)
			say(key, sizeof key, "%.*s", (int)(strrchr(path, '/') - path) + 1, path);
		else
			continue;
		/* In a live copy onto DRBD, QEMU writes the zeros too. */
		bool thin = backed ? !list->live : disk_is_thin(disk);
		uint64_t bytes = thin && !disk->filled ? disk->data_bytes : disk->size_bytes;
		json_int_t before = json_integer_value(json_object_get(space, key));
		json_object_set_new(space, key, json_integer(before + (json_int_t)bytes));
	}
	return space;
}

/* On the target, a DRBD storage competes with the storage beneath it. */
static uint64_t share_of(const json_t *space, const struct disk_list *list,
                         const struct volume_place *place)
{
	json_int_t bytes = json_integer_value(json_object_get(space, place->storage.name));
	if (storage_has(&place->storage, CAPABILITY_REPLICATED_VOLUMES) &&
	    place->node.id == list->target)
		bytes += json_integer_value(json_object_get(space, place->storage.source));
	return (uint64_t)bytes;
}

static int check_space(const struct engine_view *view, const struct disk_list *list,
                       const json_t *promised, const struct volume_place *place,
                       const struct storage_seen *seen, struct step_why *why)
{
	char texts[3][SIZE_SAID], others[64] = "";
	const char *name = place->storage.name;
	json_t *space = disks_space(view, list);
	uint64_t needed = share_of(space, list, place);
	uint64_t before = share_of(promised, list, place);
	uint64_t headroom = storage_is_thick(&place->storage) ? 0 : disks_headroom(seen->size);
	json_decref(space);
	if (before <= seen->free && needed + headroom <= seen->free - before)
		return 0;
	if (before > 0)
		say(others, sizeof others, ", besides %s for the machines before it",
		    size_say(before, true, texts[2]));
	else if (needed <= seen->free)
		say(others, sizeof others, ", besides %s that must stay free",
		    size_say(headroom, true, texts[2]));
	return REFUSE(-ENOSPC, "'%s' on '%s' has %s free, and %s are needed%s: " DISKS_SPACE_ADVICE,
	              name, place->node.name, size_say(seen->free, false, texts[0]),
	              size_say(needed, true, texts[1]), others);
}

/*
 * Walks the hosts that report a pool which the copy writes to through DRBD. Start with *cursor = 0.
 * An unreachable host's report is old, and nothing is written there.
 */
static bool next_backing_pool(const struct engine_view *view, const struct disk_list *list,
                              uint32_t *cursor, struct volume_place *place,
                              struct storage_seen *seen)
{
	struct storage_row pool;
	while (*cursor < 2 * list->count) {
		const struct disk_copy *disk = &list->disks[*cursor / 2];
		uint32_t side = (*cursor)++ % 2;
		if (disk->shares || disk->adopts ||
		    !has_backing_pool(view, &disk->to, &place->storage, &pool) ||
		    !view_member_by_id(view, view_known_as(view, place->storage.nodes[side]),
		                       &place->node) ||
		    place->node.state == UNREACHABLE)
			continue;
		*seen = storage_reported(view, place->node.id, &pool);
		if (seen->state == STORAGE_FINE)
			return true;
	}
	return false;
}

int disks_check_backing_pools(const struct engine_view *view, const struct disk_list *list,
                              const json_t *promised, struct step_why *why)
{
	struct volume_place place;
	struct storage_seen seen;
	int status = 0;
	for (uint32_t cursor = 0;
	     status == 0 && next_backing_pool(view, list, &cursor, &place, &seen);)
		status = check_space(view, list, promised, &place, &seen, why);
	return status;
}

bool disks_backing_pool_is_short(const struct engine_view *view, const struct disk_list *list,
                                 struct step_why *why)
{
	char left[SIZE_SAID];
	struct volume_place place;
	struct storage_seen seen;
	for (uint32_t cursor = 0; next_backing_pool(view, list, &cursor, &place, &seen);) {
		if (seen.free >= disks_headroom(seen.size))
			continue;
		verdict_cause(why, STEP_FAILED, CAUSE_NO_SPACE,
		              "the copy was stopped because '%s' on '%s' has only %s "
		              "left: " DISKS_SPACE_ADVICE,
		              place.storage.source, place.node.name,
		              size_say(seen.free, false, left));
		return true;
	}
	return false;
}

static int check_target(const struct engine_view *view, const struct disk_list *list,
                        const json_t *promised, const struct disk_end *to, struct step_why *why)
{
	struct volume_place place = {.volume.node = to->shared ? 0 : list->target};
	const struct storage_row *storage = &place.storage;
	const char *node = place.node.name;
	view_member_by_id(view, list->target, &place.node);
	if (to->storage[0] != '\0' && storage_find(view, to->storage, &place.storage, NULL) &&
	    !storage_on(storage, list->target))
		return REFUSE(-ENOENT,
		              "the storage '%s' is not on '%s': choose one of essaim storage list "
		              "--node %s with --storage",
		              storage->name, node, node);
	int status = to->volume[0] != '\0' ? volume_name_free(view, &place, to->volume, why) : 0;
	if (status < 0 || !storage_to_check(view, to, &place.storage))
		return status;
	status = volume_stack_writable(view, &place, why);
	if (status < 0)
		return status;
	struct storage_seen seen = storage_reported(view, list->target, storage);
	/* A busy LVM delays its report. The step waits for that of a shared group. */
	if (seen.state == STORAGE_UNSEEN && storage_has(storage, CAPABILITY_LOGICAL) &&
	    (!storage->shared || view_level(view) >= STACK_TARGET_LEVEL))
		return 0;
	if (seen.state == STORAGE_UNSEEN && storage_is_pooled(storage))
		return 0; /* The step waits, as for a storage that was just added. */
	if (seen.state != STORAGE_FINE || seen.why[0] != '\0')
		return REFUSE(-ENOENT,
		              "'%s' cannot be used on '%s' (%s): essaim storage list --node %s",
		              storage->name, node, seen.why, node);
	return kept_return_needs_no_space(list)
	           ? 0
	           : check_space(view, list, promised, &place, &seen, why);
}

int disks_check_targets(const struct engine_view *view, const struct disk_list *list,
                        const json_t *promised, struct step_why *why)
{
	int status = 0;
	for (uint32_t i = 0; status == 0 && i < list->count; i++)
		status = check_target(view, list, promised, &list->disks[i].to, why);
	return status < 0 ? status : disks_check_backing_pools(view, list, promised, why);
}
