/*
 * sources.c: inspects the source disks, renames them after a move, and deletes the renamed ones.
 */
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/storage/storage_reported.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "actions/vm/history/snapshot.h"
#include "node/hand/common/image_file.h"
#include "node/hand/copy/copy.h"
#include "node/hand/copy/image.h"
#include "node/hand/copy/secondary.h"
#include "node/hand/volume/pool.h"
#include "proto/text/shell.h"

static void inspect_size(struct disk_copy *disk)
{
	const char *path = disk->from.path;
	struct stat file;
	require_right_link(path);
	int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
	off_t size = fd < 0 ? -1 : lseek(fd, 0, SEEK_END);
	if (size < 0 || fstat(fd, &file) < 0)
		fail_errno("open", path);
	close(fd);
	if (disk->from.kind == DISK_FILE ? !S_ISREG(file.st_mode) : !S_ISBLK(file.st_mode))
		fail("'%s' is not a %s", path,
		     disk->from.kind == DISK_FILE ? "regular file" : "block device");
	if (size == 0)
		fail("'%s' is empty", path);
	disk->size_bytes = (uint64_t)size;
	if (disk->from.kind != DISK_LVM)
		disk->data_bytes =
		    S_ISREG(file.st_mode) ? (uint64_t)file.st_blocks * 512 : disk->size_bytes;
}

static uint64_t number_of(const json_t *report, const char *name)
{
	json_int_t value = json_integer_value(json_object_get(report, name));
	if (value <= 0)
		fail("qemu-img reports no %s", name);
	return (uint64_t)value;
}

static void inspect_qcow2(const struct disk_list *list, struct disk_copy *disk)
{
	const char *path = disk->from.path;
	require_qemu_tools();
	json_t *info =
	    run_tool_for_json(WORDS(QEMU_IMG, "info", "-U", "-f", "qcow2", "--output=json", path));
	const json_t *details = json_object_get(json_object_get(info, "format-specific"), "data");
	bool backed = json_object_get(info, "backing-filename") != NULL;
	disk->verbatim = disk->verbatim && !list->live && disk->from.kind == DISK_FILE && !backed &&
	                 json_object_get(details, "data-file") == NULL;
	if (backed && json_object_get(info, "backing-filename-format") == NULL)
		fail("'%s' does not name the format of its backing file: qemu-img rebase -u -b "
		     "FILE -F FORMAT sets it",
		     path);
	if (!disk->verbatim) {
		if (json_array_size(json_object_get(info, "snapshots")) > 0)
			fail("this copy would lose the image's internal snapshots: qemu-img "
			     "snapshot -U -l %s",
			     SHELL_WORD(path));
		if (json_is_true(json_object_get(info, "encrypted")))
			fail("'%s' is encrypted: it can only be copied offline, to a file and "
			     "without a backing file",
			     path);
		json_t *measure = run_tool_for_json(WORDS(QEMU_IMG, "measure", "-U", "-O", "qcow2",
		                                          "--output=json", "--image-opts",
		                                          image_qcow2_options(path)));
		disk->size_bytes = number_of(info, "virtual-size");
		bool preallocated = disk->from.kind == DISK_FILE && disk->to.qcow2 &&
		                    disk->data_bytes >= disk->size_bytes;
		disk->data_bytes = preallocated ? disk->size_bytes : number_of(measure, "required");
		json_decref(measure);
	}
	json_decref(info);
}

static void require_length(const struct disk_copy *disk, uint64_t recorded_bytes)
{
	if (disk->exact && disk->size_bytes < recorded_bytes)
		fail_with(CAUSE_EXIT(CAUSE_MISSING),
		          "%s was truncated after the snapshot was taken", disk->from.path);
}

static void inspect_contents(const struct disk_list *list, struct disk_copy *disk)
{
	struct secondary copy;
	uint64_t recorded_bytes = disk->size_bytes;
	if (secondary_find(disk->from.path, &copy)) {
		memcpy(disk->from.path, copy.backing, sizeof disk->from.path);
		disk->size_bytes = disk->data_bytes = copy.size_bytes;
	} else {
		inspect_size(disk);
		if (!source_may_be_used(list, disk))
			require_no_writer(disk->from.path);
	}
	if (disk->from.qcow2) {
		require_length(disk, recorded_bytes);
		inspect_qcow2(list, disk);
	}
	if (disk->shares && !disk->verbatim)
		fail("'%s' has got a backing file meanwhile: try again", disk->from.path);
}

void sources_inspect(const struct disk_list *list)
{
	for (uint32_t i = 0; i < list->count; i++) {
		struct disk_copy disk = list->disks[i];
		disk.verbatim = disk.from.qcow2 == disk.to.qcow2;
		if (disk.from.kind == DISK_LVM)
			logical_inspect(list, &disk);
		if (disk.from.kind == DISK_POOLED || source_is_ceph(disk.from.path))
			pool_inspect(list, &disk);
		else if (disk.from.kind != DISK_LVM || !disk.shares) /* It may stay inactive. */
			inspect_contents(list, &disk);
		if (!disk.from.qcow2)
			require_length(&disk, list->disks[i].size_bytes);
		if (disk.padded)
			disk.size_bytes = list->disks[i].size_bytes;
		printf("%llu %llu %d ", (unsigned long long)disk.size_bytes,
		       (unsigned long long)(disk.data_bytes < disk.size_bytes ? disk.data_bytes
		                                                              : disk.size_bytes),
		       disk.verbatim);
	}
}

static bool exists(const struct disk_end *end)
{
	return driver_of(end)->exists(end->path);
}

/* A revert must get past a guest's broken file, so only the file of a moved volume is read. */
void sources_observe(const struct disk_list *list)
{
	struct vm_uuid guest;
	bool of_volume = !vm_uuid_parse(list->owner, &guest) && list->owner[0] != '\0';
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++) {
		if (!exists(&disk->from))
			fail_with(CAUSE_EXIT(CAUSE_MISSING), "%s is missing", disk->from.path);
		const char *fault = of_volume ? image_file_fault(disk->from.path) : NULL;
		if (fault != NULL)
			fail("%s cannot be read: %s", disk->from.path, fault);
	}
}

/* After a revert by 0.2.0, the ledger can have another tag than the logical volume. */
void sources_check_tags(const struct disk_list *list)
{
	sources_observe(list);
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++) {
		const struct disk_end *end = &disk->from;
		const struct volume_driver *driver = driver_of(end);
		if (driver->lacks_tag != NULL && driver->lacks_tag(end->path, end->tag) &&
		    (end->kind != DISK_LVM || driver->lacks_tag(end->path, LVM_ANY_OWN_TAG)))
			fail_with(CAUSE_EXIT(CAUSE_EXISTS), NOT_RECORDED, end->path, end->tag);
	}
}

static void forget_reset(const struct disk_end *state)
{
	char note[DISK_PATH_SIZE + sizeof VM_RESET_SUFFIX];
	say(note, sizeof note, "%s" VM_RESET_SUFFIX, state->path);
	if (state->kind == DISK_FILE)
		file_delete(note);
}

/* All are checked first, so that a refusal renames nothing. */
static void require_own_pool_volumes(const struct disk_list *list)
{
	char kept[DISK_KEPT_PATH_SIZE];
	for (uint32_t i = 0; i < list->count; i++) {
		const struct disk_end *from = &list->disks[i].from;
		if (from->kind == DISK_POOLED && disk_kept_path(list, i, kept) &&
		    from->tag[0] != '\0' && !driver_of(from)->exists(kept) &&
		    driver_of(from)->lacks_tag(from->path, from->tag))
			fail_with(CAUSE_EXIT(CAUSE_EXISTS),
			          NOT_RECORDED
			          ": if it is not this guest's disk, use essaim vm detach",
			          from->path, from->tag);
	}
}

/* A deleted machine has no state if it never ran, and may have lost a disk. */
void sources_keep(const struct disk_list *list)
{
	char kept[DISK_KEPT_PATH_SIZE];
	require_own_pool_volumes(list);
	for (uint32_t i = 0; i < list->count; i++) {
		const struct disk_end *from = &list->disks[i].from;
		if (!disk_kept_path(list, i, kept))
			continue;
		if (!driver_of(from)->exists(kept)) {
			if (list->deleted[0] != '\0' && !exists(from)) {
				forget_reset(from);
				continue;
			}
			if (access(from->path, F_OK) == 0 && !is_state_folder(from->path))
				require_no_writer(from->path);
			driver_of(from)->rename(from->path, kept);
		}
		if (from->shared)
			driver_of(from)->deactivate(kept);
	}
	firmware_keep(list);
}

void sources_restore(const struct disk_list *list)
{
	char kept[DISK_KEPT_PATH_SIZE];
	for (uint32_t i = 0; i < list->count; i++) {
		const struct disk_end *from = &list->disks[i].from;
		if (disk_kept_path(list, i, kept) && driver_of(from)->exists(kept))
			driver_of(from)->rename(kept, from->path);
	}
	firmware_delete(list);
}

static void require_recorded(const struct disk_end *end, const char *path, const char *tag)
{
	const struct volume_driver *driver = driver_of(end);
	if (driver->lacks_tag != NULL && end->tag[0] != '\0' && tag[0] != '\0' &&
	    driver->lacks_tag(path, tag))
		fail_with(CAUSE_EXIT(CAUSE_EXISTS),
		          NOT_RECORDED ": if it is another one, rename it", path, end->tag);
}

/* The tag of a disk that never was a volume exists only in the ledger. */
void sources_recover(const struct disk_list *list)
{
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++) {
		const struct disk_end *to = &disk->to;
		if (to->volume[0] != '\0' && strcmp(disk->from.path, to->path) != 0)
			require_recorded(to, disk->from.path, revert_tag(list, to));
	}
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++) {
		if (strcmp(disk->from.path, disk->to.path) != 0 &&
		    (exists(&disk->from) || !exists(&disk->to)))
			driver_of(&disk->from)->rename(disk->from.path, disk->to.path);
	}
	firmware_recover(list);
}

/* Whether this revert has copied that disk from a snapshot. */
static bool is_copy(const struct disk_list *list, const struct disk_copy *disk)
{
	return strncmp(disk->to.tag, list->tag, strlen(list->tag)) == 0;
}

static bool copy_is_at(const struct disk_list *list, const struct disk_copy *disk,
                       const struct disk_end *end)
{
	struct new_disk copy = {.list = list, .disk = disk, .end = end};
	memcpy(copy.tag, disk->to.tag, sizeof copy.tag);
	folder_of(end->path, copy.folder);
	return driver_of(end)->is_published(&copy);
}

/* Once a copy is deleted, another disk can take the name that it had. */
void sources_unrecover(const struct disk_list *list)
{
	firmware_unrecover(list);
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++) {
		if (!exists(&disk->from) && exists(&disk->to) &&
		    (!is_snapshot(list) || !is_copy(list, disk) ||
		     copy_is_at(list, disk, &disk->to)))
			driver_of(&disk->from)->rename(disk->to.path, disk->from.path);
	}
}

static bool holds_older(const struct disk_list *list, const struct disk_copy *disk)
{
	return list->reverts && disk->to.kind != DISK_DEVICE &&
	       (is_copy(list, disk) ? copy_is_at(list, disk, &disk->from) : !exists(&disk->to));
}

void sources_roll_back(const struct disk_list *list)
{
	char kept[DISK_KEPT_PATH_SIZE];
	for (uint32_t i = 0; i < list->count; i++) {
		const struct disk_end *own = &list->disks[i].from, *aside = &list->disks[i].to;
		if (!disk_kept_path(list, i, kept))
			continue;
		if (!driver_of(own)->exists(kept)) {
			if (holds_older(list, &list->disks[i]))
				fail_with(CAUSE_EXIT(CAUSE_MISSING),
				          "%s is missing, and %s may have older data", kept,
				          own->path);
			continue;
		}
		if (aside->kind != DISK_DEVICE && exists(own))
			driver_of(own)->rename(own->path, aside->path);
		driver_of(own)->rename(kept, own->path);
	}
	if (list->deleted[0] == '\0')
		sources_observe(list);
	firmware_delete(list);
}

/* Prints the first disk of a storage or of a whole snapshot that was not there. */
static void print_absent(const struct disk_list *list, const bool found[DISKS_MAX])
{
	char kept[DISK_KEPT_PATH_SIZE];
	for (uint32_t i = 0; i < list->count; i++) {
		if (!found[i] &&
		    (is_snapshot(list) ? !list->remnant : list->disks[i].from.storage[0] != '\0') &&
		    disk_kept_path(list, i, kept)) {
			fputs(kept, stdout);
			return;
		}
	}
}

/* All are checked first, so that a refusal leaves the state whole. */
void sources_delete(const struct disk_list *list)
{
	char kept[DISKS_MAX][DISK_KEPT_PATH_SIZE];
	bool found[DISKS_MAX] = {0};
	for (uint32_t i = 0; i < list->count; i++) {
		const struct disk_end *end = kept_end(list, i);
		if (!disk_kept_path(list, i, kept[i]))
			continue;
		require_recorded(end, kept[i], kept_tag(list, i));
		found[i] = driver_of(end)->require_deletable(kept[i]);
	}
	for (uint32_t i = 0; i < list->count; i++) {
		if (found[i])
			driver_of(kept_end(list, i))->remove(kept[i]);
	}
	if (is_snapshot(list) && list->remnant) /* Its files may still have their hidden names. */
		targets_remove(list);
	firmware_delete(list);
	print_absent(list, found);
}
