#include "actions/storage/volume_names.h"

#include <string.h>

#include "actions/storage/disk_kept.h"
#include "actions/storage/storage_rows.h"
#include "actions/vm/vm_rows.h"

#define SUFFIX_ROOM 8

/* Any mention counts, because passing over a free name does no harm. */
bool path_is_mentioned(const struct engine_view *view, const char *path)
{
	static struct vm_kept guest; /* Both are too large for the stack. */
	static struct disk_list kept;
	char quoted[2][DISK_PATH_SIZE + 2];
	for (int i = 0; i < 2; i++)
		say(quoted[i], sizeof quoted[i], "%s%c", path, "'\""[i]);
	for (uint32_t cursor = 0; vm_next(view, &cursor, &guest);) {
		struct bytes xml = guest.row.definition;
		for (int i = 0; i < 2; i++) {
			if (memmem(xml.data, xml.size, quoted[i], strlen(quoted[i])) != NULL)
				return true;
		}
	}
	for (uint32_t cursor = 0; kept_next_about(view, &cursor, KEPT_TEXTS(path), &kept);) {
		for (uint32_t i = 0; i < kept.count; i++) {
			const struct disk_end *from = &kept.disks[i].from;
			if (strcmp(from->path, path) == 0 &&
			    (kept_deleted_name(&kept)[0] == '\0' || from->storage[0] == '\0'))
				return true;
		}
	}
	return false;
}

bool volume_name_is_taken(const struct engine_view *view, const char *storage, const char *name)
{
	char path[DISK_PATH_SIZE];
	struct volume_row volume;
	struct storage_row row;
	for (uint32_t cursor = 0; volume_next(view, &cursor, &volume);) {
		if (strcmp(volume.storage, storage) == 0 && strcmp(volume.name, name) == 0)
			return true;
	}
	if (!storage_find(view, storage, &row, NULL) || !storage_has(&row, CAPABILITY_VOLUMES) ||
	    !storage_volume_path(&row, name, path, sizeof path - 2))
		return false;
	if (path_is_mentioned(view, path))
		return true;
	say(path, sizeof path, "%s/%s.qcow2", row.path, name);
	return storage_has(&row, CAPABILITY_FILES) && path_is_mentioned(view, path);
}

void volume_name_choose(const struct engine_view *view, const char *storage, const char *wanted,
                        char out[VOLUME_TITLE_MAX + 1])
{
	bool fits = strlen(wanted) <= VOLUME_TITLE_MAX;
	say(out, VOLUME_TITLE_MAX + 1, "%s", wanted);
	for (unsigned number = 2;
	     !fits || (storage != NULL && volume_name_is_taken(view, storage, out)); number++) {
		say(out, VOLUME_TITLE_MAX + 1, "%.*s-%u", VOLUME_TITLE_MAX - SUFFIX_ROOM, wanted,
		    number);
		fits = true;
	}
}

void volume_name_for_disk(const struct engine_view *view, const char *storage, const char *guest,
                          uint32_t position, char out[VOLUME_TITLE_MAX + 1])
{
	char wanted[VOLUME_TITLE_MAX + 1];
	if (position == 0)
		say(wanted, sizeof wanted, "%s", guest);
	else
		say(wanted, sizeof wanted, "%.*s-disk%u", VOLUME_TITLE_MAX - 2 * SUFFIX_ROOM, guest,
		    position + 1);
	volume_name_choose(view, storage, wanted, out);
}
