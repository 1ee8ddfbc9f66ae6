#include "actions/vm/definition/vm_disks.h"

#include <stdio.h>
#include <string.h>

#include "proto/text/arguments.h"
#include "actions/storage/storage_rows.h"
#include "proto/text/shell.h"
#include "proto/text/text.h"
#include "actions/storage/lvm.h"
#include "actions/storage/volume_rows.h"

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
	const struct storage_driver *driver = storage_driver(storage);
	struct disk_name name;
	name_disk(source, &name);
	return driver->holds != NULL && driver->holds(storage, name.text);
}

bool disk_title(const struct storage_row *storage, const char *source, char out[DISK_TITLE_MAX + 1])
{
	struct disk_name wanted, volume;
	char path[VM_PATH_MAX + 1], name[VM_PATH_MAX + 1];
	if (!disk_lies_on(storage, source))
		return false;
	const char *at = strrchr(source, '/') + 1, *suffix = storage_has(storage, CAPABILITY_FILES) ? strrchr(at, '.') : NULL;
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

bool need_is_shared(const struct engine_view *view, const struct vm_need *need)
{
	char folder[VM_NEED_TEXT_MAX + 2]; /* it may be the storage's own folder */
	if (need->kind == NEED_REMOTE_DISK)
		return !(need->flags & NEED_LOOPBACK);
	snprintf(folder, sizeof folder, "%s/", need->source);
	return disk_is_shared(view, need->source) || disk_is_shared(view, folder);
}

/* ---- whose it is ---- */

uint64_t disk_hash(const char *source, uint64_t seed)
{
	struct disk_name name;
	name_disk(source, &name);
	return text_hash(name.text, seed);
}

static bool same_disk(const char *one, const char *other)
{
	struct disk_name names[2];
	name_disk(one, &names[0]);
	name_disk(other, &names[1]);
	return strcmp(names[0].text, names[1].text) == 0;
}

/* Walks the description, or the listed disks if there is none. */
static bool next_need(const struct vm_seen *vm, uint32_t *cursor, struct vm_need *out)
{
	if (vm->needs.size > 0)
		return vm_needs_next(&vm->needs, cursor, out);
	while (*cursor < vm->disk_count) {
		const struct vm_disk *disk = &vm->disks[(*cursor)++];
		*out = (struct vm_need){NEED_DISK, disk->removable ? NEED_REMOVABLE : 0, disk->target, disk->source};
		if (disk->source[0] != '\0')
			return true;
	}
	return false;
}

static bool is_opened(const struct vm_need *need)
{
	return vm_need_is_disk(need) && !(need->flags & (NEED_REMOVABLE | NEED_HISTORY));
}

static bool excludes(const struct vm_seen *other, const struct vm_need *wanted)
{
	struct vm_need need;
	for (uint32_t cursor = 0; next_need(other, &cursor, &need);) {
		bool both_share = (need.flags & wanted->flags & (NEED_READONLY | NEED_SHAREABLE)) != 0;
		if (is_opened(&need) && !both_share && same_disk(need.source, wanted->source))
			return true;
	}
	return false;
}

const char *disk_in_common(const struct engine_view *view, const struct vm_seen *vm, const struct vm_seen *other, bool here)
{
	struct vm_need need;
	for (uint32_t cursor = 0; next_need(vm, &cursor, &need);) {
		if (is_opened(&need) && vm_need_at_next_start(&need) && excludes(other, &need) && (here || need_is_shared(view, &need)))
			return need.source;
	}
	return NULL;
}

enum disk_use disk_use_by(const struct vm_seen *vm, const char *path, const char **out_reason)
{
	struct vm_need need;
	*out_reason = vm->needs.state == NEEDS_PARTIAL ? VM_PARTIAL_REASON : NULL;
	for (uint32_t cursor = 0; next_need(vm, &cursor, &need);) {
		if ((vm_need_has_path(&need) || vm_need_is_disk(&need)) && same_disk(need.source, path))
			return DISK_USED;
		if (need.kind == NEED_UNKNOWN)
			*out_reason = need.source;
	}
	return *out_reason != NULL ? DISK_USE_UNKNOWN : DISK_UNUSED;
}

void disk_use_say(enum disk_use use, const char *machine, const char *node, const char *reason, struct step_why *why)
{
	if (use == DISK_USED)
		verdict_cause(why, STEP_FAILED, CAUSE_IN_USE, "it is in use: the virtual machine '%s' on '%s' has it as a disk, even while it is off: "
		            "essaim vm show %s", machine, node, SHELL_WORD(machine));
	else
		verdict_why(why, STEP_FAILED, "it may be in use by the virtual machine '%s' on '%s' (%s): essaim vm show %s", machine, node,
		            reason, SHELL_WORD(machine));
}

/* ---- locks ---- */

/* "disk web.raw 1f2e3d4c": its own name for people, and all of it, with its node if it is no other's, as a number. */
bool disk_lock(const char *source, node_id node, struct lock_list *locks)
{
	struct disk_name name;
	char lock[NAME_SAID + 24];
	name_disk(source, &name);
	const char *slash = strrchr(name.text, '/');
	uint64_t mark = text_hash(name.text, node);
	snprintf(lock, sizeof lock, "disk %.*s %08x", NAME_SAID, slash == NULL ? name.text : slash + 1, (unsigned)(mark ^ mark >> 32));
	return locks_add(locks, false, lock);
}

static bool is_written(const struct vm_need *need)
{
	return is_opened(need) && !(need->flags & (NEED_LIVE | NEED_BACKING | NEED_READONLY | NEED_SHAREABLE));
}

bool disks_lock(const struct engine_view *view, const struct vm_seen *vm, node_id node, struct lock_list *locks)
{
	struct vm_need need;
	for (uint32_t cursor = 0; next_need(vm, &cursor, &need);) {
		if (is_written(&need) && !disk_lock(need.source, need_is_shared(view, &need) ? 0 : node, locks))
			return false;
	}
	return true;
}

bool disks_lock_shared_volumes(const struct engine_view *view, const struct vm_seen *vm, struct lock_list *locks)
{
	char path[VM_PATH_MAX + 1], lock[VOLUME_KEY_MAX + 16];
	struct storage_row storage;
	struct volume_row volume;
	struct vm_need need;
	for (uint32_t rows = 0; volume_next(view, &rows, &volume);) {
		if (volume.node != 0 || !storage_find(view, volume.storage, &storage, NULL) ||
		    !storage_volume_path(&storage, volume.name, path, sizeof path))
			continue;
		say(lock, sizeof lock, "volume %s/%s", volume.storage, volume.name);
		for (uint32_t cursor = 0; next_need(vm, &cursor, &need);) {
			if (is_written(&need) && same_disk(need.source, path) && !locks_add(locks, false, lock))
				return false;
		}
	}
	return true;
}
