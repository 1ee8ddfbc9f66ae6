/*
 * targets.c: creates and removes the target disks.
 *
 * A logical volume is this operation's if it has its tag. A file is written under a hidden name
 * that contains the tag, and gets its final name as a hard link: the shared inode is the proof.
 * The logical volume of a stream is named after the tag until it is complete.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/copy/copy.h"
#include "proto/text/shell.h"

struct target {
	const struct disk_copy *disk;
	const struct disk_end *end;
	struct disk_end staged; /* a logical volume as it is created */
	char tag[VOLUME_TAG_MAX + 1];
	char folder[DISK_KEPT_PATH_SIZE], hidden[DISK_KEPT_PATH_SIZE];
};

static struct target target_at(const struct disk_list *list, uint32_t index)
{
	struct target t = {.disk = &list->disks[index], .end = &list->disks[index].to};
	disk_tag(list, index, t.tag);
	folder_of(t.end->path, t.folder);
	say(t.hidden, sizeof t.hidden, "%s.%s.copy", t.folder, t.tag);
	t.staged = *t.end;
	if (list->stream_bytes > 0)
		say(t.staged.path, sizeof t.staged.path, "%s%s", t.folder, t.tag);
	return t;
}

static bool is_published(const struct target *t)
{
	struct stat hidden, named;
	return lstat(t->hidden, &hidden) == 0 && lstat(t->end->path, &named) == 0 &&
	       hidden.st_dev == named.st_dev && hidden.st_ino == named.st_ino;
}

static void remove_name(const char *path)
{
	if (!path_exists(path))
		return;
	if (unlink(path) < 0)
		fail_errno("remove", path);
	sync_folder_of(path);
}

/* ---- create ---- */

static _Noreturn void fail_taken(const struct target *t)
{
	fail("'%s' exists on the target already: rename it there, or choose another storage",
	     t->end->path);
}

static bool is_in_pool(const struct disk_end *end)
{
	return end->kind == DISK_LVM && end->pool[0] != '\0';
}

/* Without zeroing, a write exposes old data in the rest of its chunk, so a live copy writes all. */
static uint64_t bytes_needed(const struct disk_list *list, const struct disk_copy *disk)
{
	bool whole = disk_is_reserved(disk) || disk->filled ||
	             (list->live && is_in_pool(&disk->to) && !logical_pool(&disk->to).zeroes);
	return whole ? disk->size_bytes : disk->data_bytes;
}

/* The earlier disks of the same folder or pool have not taken their space yet. */
static void require_space(const struct disk_list *list, uint32_t index)
{
	char needed_text[SIZE_SAID], free_text[SIZE_SAID], headroom_text[SIZE_SAID];
	struct target t = target_at(list, index);
	struct space space = space_of(t.end);
	uint64_t needed = bytes_needed(list, t.disk);
	for (uint32_t i = 0; i < index; i++) {
		struct target other = target_at(list, i);
		if (!disk_is_reserved(other.disk) && strcmp(other.folder, t.folder) == 0 &&
		    strcmp(other.end->pool, t.end->pool) == 0)
			needed += bytes_needed(list, other.disk);
	}
	if (needed + space.headroom_bytes > space.free_bytes)
		fail("'%s%s' on the target has %s free, and %s are needed, besides %s that must "
		     "stay "
		     "free: " DISKS_SPACE_ADVICE,
		     t.folder, t.end->pool, size_say(space.free_bytes, false, free_text),
		     size_say(needed, true, needed_text),
		     size_say(space.headroom_bytes, true, headroom_text));
}

/* This changes no data. A new qcow2 image grows into the space that is reserved behind its end. */
static void reserve(const struct target *t, int fd)
{
	int mode = t->end->qcow2 && !t->disk->verbatim ? FALLOC_FL_KEEP_SIZE : 0;
	if (disk_is_reserved(t->disk) && fallocate(fd, mode, 0, (off_t)t->disk->size_bytes) < 0 &&
	    errno != EOPNOTSUPP)
		fail_errno("reserve the space of", t->end->path);
}

/* QEMU's user must be able to pass through them. */
static void make_folders(char *path)
{
	for (char *slash = path; (slash = strchr(slash + 1, '/')) != NULL; *slash = '/') {
		*slash = '\0';
		if (path_exists(path))
			continue;
		if (mkdir(path, 0755) < 0 || chmod(path, 0755) < 0)
			fail_errno("create the folder", path);
		sync_folder_of(path);
	}
}

static void create_file(const struct disk_list *list, uint32_t index)
{
	struct target t = target_at(list, index);
	char size_text[24];
	off_t size = (off_t)t.disk->size_bytes;
	if (is_published(&t))
		return;
	if (path_exists(t.end->path))
		fail_taken(&t);
	if (t.end->storage[0] != '\0') /* The step has checked that the storage is mounted. */
		make_folders(t.folder);
	if (!path_exists(t.folder))
		fail("the target lacks the folder: mkdir -p %s", SHELL_WORD(t.folder));
	remove_name(t.hidden);
	int fd = open(t.hidden, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		fail_errno("create", t.end->path);
	require_space(list, index);
	if (t.end->qcow2 && !t.disk->verbatim) {
		require_qemu_tools();
		snprintf(size_text, sizeof size_text, "%lld", (long long)size);
		run_tool(WORDS(QEMU_IMG, "create", "-f", "qcow2", t.hidden, size_text));
	} else if (ftruncate(fd, size) < 0) {
		fail_errno("allocate", t.end->path);
	}
	reserve(&t, fd);
	if (fsync(fd) < 0)
		fail_errno("sync", t.end->path);
	close(fd);
	sync_folder_of(t.hidden);
}

static void create_logical(const struct disk_list *list, uint32_t index)
{
	struct target t = target_at(list, index);
	struct logical_volume volume = logical_look(t.end->path, t.tag);
	if (volume.exists && !volume.tagged)
		fail_taken(&t);
	if (!volume.exists &&
	    (list->stream_bytes == 0 || !logical_look(t.staged.path, t.tag).tagged))
		logical_create(&t.staged, t.disk->size_bytes, t.tag);
	logical_activate(&t.staged, false);
	if (t.end->pool[0] != '\0') /* a pool reports its use only once it is active */
		require_space(list, index);
	if (list->live && logical_look(t.end->path, t.tag).size_bytes != t.disk->size_bytes)
		fail("LVM rounds '%s' up to whole extents, but a running guest's disk must keep "
		     "its size: use --offline",
		     t.end->path);
}

/* A copy leaves out chunks of zeros, and such a pool fills them with old data at the next write. */
static void warn_of_old_data(const struct disk_list *list)
{
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++) {
		char folder[DISK_KEPT_PATH_SIZE];
		if (!is_in_pool(&disk->to) || logical_pool(&disk->to).zeroes)
			continue;
		folder_of(disk->to.path, folder);
		printf(COPY_UNZEROED "%s%s", folder, disk->to.pool);
		return;
	}
}

void targets_create(const struct disk_list *list)
{
	for (uint32_t i = 0; i < list->count; i++) {
		if (list->disks[i].to.kind == DISK_FILE)
			create_file(list, i);
		else if (list->disks[i].to.kind == DISK_LVM)
			create_logical(list, i);
	}
	if (!list->live) {
		warn_of_old_data(list);
		return;
	}
	targets_publish(list);
	for (const struct disk_copy *disk = list->disks; disk < list->disks + list->count; disk++)
		putchar(is_in_pool(&disk->to) && logical_pool(&disk->to).zeroes ? COPY_ZEROED
		                                                                : '-');
}

/* ---- afterwards ---- */

void target_find(const struct disk_list *list, uint32_t index, char out[DISK_KEPT_PATH_SIZE])
{
	struct target t = target_at(list, index);
	if (t.end->kind == DISK_LVM && !logical_look(t.staged.path, t.tag).tagged)
		fail("'%s' is no longer the volume that this operation created", t.staged.path);
	logical_activate(&t.staged, false);
	say(out, DISK_KEPT_PATH_SIZE, "%s",
	    t.end->kind == DISK_FILE  ? t.hidden
	    : t.end->kind == DISK_LVM ? t.staged.path
	                              : t.end->path);
}

static bool is_staged(const struct disk_list *list, const struct target *t)
{
	return t->end->kind == DISK_LVM && list->stream_bytes > 0 &&
	       logical_look(t->staged.path, t->tag).tagged;
}

void targets_publish(const struct disk_list *list)
{
	for (uint32_t i = 0; i < list->count; i++) {
		struct target t = target_at(list, i);
		if (is_staged(list, &t))
			logical_rename(t.staged.path, t.end->path);
		if (t.end->kind != DISK_FILE)
			continue;
		if (!is_published(&t) && link(t.hidden, t.end->path) < 0)
			fail_errno("create the hard link", t.end->path);
		sync_folder_of(t.hidden);
	}
}

/* QEMU's mirror punches a hole wherever the source reads as zeros. */
static void reserve_again(const struct target *t)
{
	int fd = open(t->end->path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		fail_errno("open", t->end->path);
	reserve(t, fd);
	close(fd);
}

void targets_release(const struct disk_list *list)
{
	for (uint32_t i = 0; i < list->count; i++) {
		struct target t = target_at(list, i);
		if (t.end->kind == DISK_FILE && is_published(&t))
			remove_name(t.hidden);
	}
	for (uint32_t i = 0; list->live && i < list->count; i++) {
		struct target t = target_at(list, i);
		if (disk_is_reserved(t.disk))
			reserve_again(&t);
	}
}

static bool is_created(const struct target *t)
{
	return t->end->kind == DISK_FILE
	           ? is_published(t)
	           : t->end->kind == DISK_LVM && logical_look(t->end->path, t->tag).tagged;
}

void targets_remove(const struct disk_list *list)
{
	/* The source of a live copy sees only a broken connection. */
	for (uint32_t i = 0; list->live && i < list->count; i++) {
		struct target t = target_at(list, i);
		if (is_created(&t))
			space_report_shortage(t.end);
	}
	for (uint32_t i = 0; i < list->count; i++) {
		struct target t = target_at(list, i);
		if (is_staged(list, &t))
			logical_remove(t.staged.path);
		if (t.end->kind == DISK_LVM && logical_look(t.end->path, t.tag).tagged)
			logical_remove(t.end->path);
		if (t.end->kind != DISK_FILE)
			continue;
		if (is_published(&t)) {
			require_no_writer(t.end->path);
			remove_name(t.end->path);
		}
		remove_name(t.hidden);
	}
}
