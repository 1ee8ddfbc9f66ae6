#include "actions/vm/history/release_filter.h"

#include <string.h>

#include "actions/storage/storage_rows.h"
#include "actions/storage/volume_rows.h"

static bool has_kept_name(const struct released_disk *disk)
{
	return strstr(disk_file_name(disk->path), ".kept-") != NULL;
}

/* A path outside the storages can be a second mount, and a kept disk can be attached by hand. */
static bool may_have_another_tag(const struct released_disk *disk)
{
	return disk->storage[0] == '\0' || (disk->tag[0] == '\0' && has_kept_name(disk));
}

static void add_tag(struct release_filter *filter, const char *tag)
{
	if (tag[0] == '\0') /* An archived definition has none, and is in no state. */
		return;
	filter->overflowed = filter->tag_count == FILTER_TAGS_MAX;
	if (!filter->overflowed)
		say(filter->tags[filter->tag_count++], sizeof filter->tags[0], "%s", tag);
}

static void add_volumes(struct release_filter *filter, const struct engine_view *view,
                        const char *name)
{
	char path[DISK_KEPT_PATH_SIZE];
	struct volume_row volume;
	struct storage_row storage;
	for (uint32_t cursor = 0; volume_next(view, &cursor, &volume);) {
		if (strstr(name, volume.name) != NULL &&
		    storage_find(view, volume.storage, &storage, NULL) &&
		    storage_volume_path(&storage, volume.name, path, sizeof path) &&
		    strcmp(disk_file_name(path), name) == 0)
			add_tag(filter, volume.tag);
	}
}

static void add_kept_disks(struct release_filter *filter, const struct engine_view *view,
                           const char *name)
{
	static struct disk_list record; /* too large for the stack */
	char path[DISK_KEPT_PATH_SIZE];
	for (uint32_t cursor = 0; kept_next_about(view, &cursor, KEPT_TEXTS(name), &record);) {
		for (uint32_t i = 0; i < record.count; i++) {
			if (disk_kept_path(&record, i, path) &&
			    strcmp(disk_file_name(path), name) == 0)
				add_tag(filter, state_tag_of(view, &record, i));
		}
	}
}

const struct release_filter *release_filter_of(const struct engine_view *view,
                                               const struct disk_release *release)
{
	static struct release_filter filter;
	const char **text = filter.texts;
	filter.tag_count = 0;
	filter.overflowed = false;
	for (const struct released_disk *disk = release->disks;
	     disk < release->disks + release->count; disk++) {
		const char *name = disk_file_name(disk->path);
		if (disk->tag == NULL)
			continue;
		*text++ = name;
		if (disk->tag[0] != '\0')
			*text++ = disk->tag;
		if (may_have_another_tag(disk)) {
			add_volumes(&filter, view, name);
			add_kept_disks(&filter, view, name);
		}
	}
	for (uint32_t i = 0; i < filter.tag_count; i++)
		*text++ = filter.overflowed ? "" : filter.tags[i];
	*text = NULL;
	return &filter;
}

static bool has_tag(const struct release_filter *filter, const char *tag)
{
	for (uint32_t i = 0; i < filter->tag_count; i++) {
		if (strcmp(filter->tags[i], tag) == 0)
			return true;
	}
	return filter->overflowed;
}

bool release_filter_matches(const struct release_filter *filter, const struct state_disk *needed,
                            const struct released_disk *disk)
{
	if (disk->tag == NULL)
		return false;
	return strcmp(disk->tag, needed->end.tag) == 0 ||
	       (needed->end.volume[0] == '\0' &&
	        strcmp(disk_file_name(state_disk_path(needed)), disk_file_name(disk->path)) == 0) ||
	       (may_have_another_tag(disk) && has_tag(filter, needed->end.tag));
}
