#include "actions/vm/vm_disks.h"

#include <stdio.h>
#include <string.h>

#include "proto/arguments.h"
#include "actions/storage/storage_rows.h"
#include "proto/text.h"
#include "actions/storage/volume_plan.h"

#define NAME_SAID 24 /* of a disk's own name, in a lock */

/* ---- one name for each ---- */

struct disk_name {
	char text[2 * VM_PATH_MAX + 16]; /* device-mapper doubles each '-' */
};

/* "/dev/VG/LV" as device-mapper has it; any other path as it is. */
static void name_disk(const char *source, struct disk_name *out)
{
	char group[VM_PATH_MAX + 1];
	const char *rest = strncmp(source, "/dev/", 5) == 0 ? source + 5 : "", *slash = strchr(rest, '/');
	if (slash == NULL || strchr(slash + 1, '/') != NULL || strncmp(rest, "mapper/", 7) == 0) {
		snprintf(out->text, sizeof out->text, "%s", source);
		return;
	}
	snprintf(group, sizeof group, "%.*s", (int)(slash - rest), rest);
	volume_mapped(group, slash + 1, out->text, sizeof out->text);
}

/* ---- where it lies ---- */

bool disk_lies_on(const struct storage_row *storage, const char *source)
{
	struct disk_name name, begins; /* as all its volumes do */
	name_disk(source, &name);
	if (storage_has_group(storage->type))
		volume_mapped(storage->group, "", begins.text, sizeof begins.text);
	else if (storage_has_path(storage->type))
		snprintf(begins.text, sizeof begins.text, "%s/", storage->path);
	else
		return false;
	size_t size = strlen(begins.text);
	if (strncmp(name.text, begins.text, size) != 0)
		return false;
	return !storage_has_group(storage->type) || name.text[size] != '-'; /* "vg--a-lv" is of "vg-a" */
}

bool disk_title(const struct storage_row *storage, const char *source, char out[DISK_TITLE_MAX + 1])
{
	struct disk_name wanted, volume;
	char path[VM_PATH_MAX + 1], name[VM_PATH_MAX + 1];
	if (!disk_lies_on(storage, source))
		return false;
	const char *at = strrchr(source, '/') + 1, *suffix = storage_has_path(storage->type) ? strrchr(at, '.') : NULL;
	snprintf(name, sizeof name, "%.*s", suffix == NULL ? VM_PATH_MAX : (int)(suffix - at), at);
	name_disk(source, &wanted);
	bool whole = storage_volume_path(storage, name, path, sizeof path);
	name_disk(path, &volume);
	bool is_volume = whole && strcmp(volume.text, wanted.text) == 0;
	snprintf(out, DISK_TITLE_MAX + 1, "%s%s%s", storage->name, is_volume ? "/" : "", is_volume ? name : "");
	return true;
}

bool disk_is_shared(const struct engine_view *view, const char *source)
{
	struct storage_row storage;
	for (uint32_t cursor = 0; storage_next(view, &cursor, &storage);) {
		if (storage.shared && disk_lies_on(&storage, source))
			return true;
	}
	return false;
}

/* ---- whose it is ---- */

static bool writes_to(const struct vm_disk *disk)
{
	return disk->source[0] != '\0' && !disk->removable;
}

static bool has(const struct vm_seen *vm, const struct disk_name *wanted)
{
	struct disk_name name;
	for (uint32_t i = 0; i < vm->disk_count; i++) {
		if (!writes_to(&vm->disks[i]))
			continue;
		name_disk(vm->disks[i].source, &name);
		if (strcmp(name.text, wanted->text) == 0)
			return true;
	}
	return false;
}

const struct vm_disk *disk_in_common(const struct engine_view *view, const struct vm_seen *vm, const struct vm_seen *other, bool here)
{
	struct disk_name name;
	for (uint32_t i = 0; i < vm->disk_count; i++) {
		if (!writes_to(&vm->disks[i]))
			continue;
		name_disk(vm->disks[i].source, &name);
		if (has(other, &name) && (here || disk_is_shared(view, vm->disks[i].source)))
			return &vm->disks[i];
	}
	return NULL;
}

/* ---- locks ---- */

/* "disk web.raw 1f2e3d4c": its own name for people, and all of it, with its node if it is no other's, as a number. */
bool disks_lock(const struct engine_view *view, const struct vm_seen *vm, node_id node, struct lock_list *locks)
{
	struct disk_name name;
	char lock[NAME_SAID + 24];
	for (uint32_t i = 0; i < vm->disk_count; i++) {
		if (!writes_to(&vm->disks[i]))
			continue;
		name_disk(vm->disks[i].source, &name);
		const char *slash = strrchr(name.text, '/');
		uint64_t mark = text_hash(name.text, disk_is_shared(view, vm->disks[i].source) ? 0 : node);
		snprintf(lock, sizeof lock, "disk %.*s %08x", NAME_SAID, slash == NULL ? name.text : slash + 1,
		         (unsigned)(mark ^ mark >> 32));
		if (!locks_add(locks, false, lock))
			return false;
	}
	return true;
}
