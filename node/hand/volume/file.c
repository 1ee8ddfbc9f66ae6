/*
 * file.c: disks that are files. A target is written under a hidden name that contains the tag, and
 * gets its final name as a hard link: the shared inode proves that it is this operation's.
 */
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <linux/fs.h>
#include <stdio.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "actions/vm/definition/vm_needs_xml.h"
#include "node/hand/volume/volume.h"
#include "proto/text/shell.h"

#define OPEN_FOLDERS 4

/* ---- any file ---- */

bool is_state_folder(const char *path)
{
	struct stat file;
	return disk_path_is_below(path, VM_TPM_FOLDER) && lstat(path, &file) == 0 &&
	       S_ISDIR(file.st_mode);
}

static int delete_entry(const char *path, const struct stat *file, int type, struct FTW *position)
{
	return remove(path);
}

void file_delete(const char *path)
{
	if (!path_exists(path))
		return;
	if ((is_state_folder(path)
	         ? nftw(path, delete_entry, OPEN_FOLDERS, FTW_DEPTH | FTW_PHYS | FTW_MOUNT)
	         : unlink(path)) != 0)
		fail_errno("delete", path);
	sync_folder_of(path);
}

void file_rename(const char *path, const char *new_path)
{
	int status = renameat2(AT_FDCWD, path, AT_FDCWD, new_path, RENAME_NOREPLACE);
	if (status < 0 && errno == EINVAL && !path_exists(new_path)) /* NFS has no such flag */
		status = rename(path, new_path);
	if (status < 0)
		fail_errno("rename", path);
	sync_folder_of(path);
}

static bool require_deletable(const char *path)
{
	if (path_exists(path) && !is_state_folder(path))
		require_no_user(path);
	return path_exists(path);
}

static struct space space(const struct disk_end *end)
{
	char folder[DISK_KEPT_PATH_SIZE];
	struct statvfs system;
	folder_of(end->path, folder);
	if (statvfs(folder, &system) < 0)
		fail_errno("measure the free space of", folder);
	return (struct space){(uint64_t)system.f_bavail * system.f_frsize,
	                      disks_headroom((uint64_t)system.f_blocks * system.f_frsize)};
}

/* ---- targets ---- */

static void hidden_name(const struct new_disk *t, char out[DISK_KEPT_PATH_SIZE])
{
	say(out, DISK_KEPT_PATH_SIZE, "%s.%s.copy", t->folder, t->tag);
}

static bool is_published(const struct new_disk *t)
{
	char path[DISK_KEPT_PATH_SIZE];
	struct stat hidden, named;
	hidden_name(t, path);
	return lstat(path, &hidden) == 0 && lstat(t->end->path, &named) == 0 &&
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

/* This changes no data. A new qcow2 image grows into the space that is reserved behind its end. */
static void reserve(const struct new_disk *t, int fd)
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

static int create_empty(const struct new_disk *t, char hidden[DISK_KEPT_PATH_SIZE])
{
	hidden_name(t, hidden);
	if (path_exists(t->end->path))
		target_fail_taken(t);
	if (t->end->storage[0] != '\0') /* The step has checked that the storage is mounted. */
		make_folders(hidden);
	if (!path_exists(t->folder))
		fail("the target lacks the folder: mkdir -p %s", SHELL_WORD(t->folder));
	remove_name(hidden);
	int fd = open(hidden, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
	if (fd < 0)
		fail_errno("create", t->end->path);
	target_require_space(t);
	return fd;
}

static void create(const struct new_disk *t)
{
	char size_text[24], hidden[DISK_KEPT_PATH_SIZE];
	off_t size = (off_t)t->disk->size_bytes;
	if (is_published(t))
		return;
	int fd = create_empty(t, hidden);
	if (t->end->qcow2 && !t->disk->verbatim) {
		require_qemu_tools();
		snprintf(size_text, sizeof size_text, "%lld", (long long)size);
		run_tool(WORDS(QEMU_IMG, "create", "-f", "qcow2", hidden, size_text));
	} else if (ftruncate(fd, size) < 0) {
		fail_errno("allocate", t->end->path);
	}
	reserve(t, fd);
	if (fsync(fd) < 0)
		fail_errno("sync", t->end->path);
	close(fd);
	sync_folder_of(hidden);
}

void file_reserve_again(const struct new_disk *t)
{
	int fd = open(t->end->path, O_WRONLY | O_NOFOLLOW | O_CLOEXEC);
	if (fd < 0)
		fail_errno("open", t->end->path);
	reserve(t, fd);
	close(fd);
}

static void publish(const struct new_disk *t)
{
	char hidden[DISK_KEPT_PATH_SIZE];
	hidden_name(t, hidden);
	if (!is_published(t) && link(hidden, t->end->path) < 0)
		fail_errno("create the hard link", t->end->path);
	sync_folder_of(hidden);
}

static void release(const struct new_disk *t)
{
	char hidden[DISK_KEPT_PATH_SIZE];
	hidden_name(t, hidden);
	if (is_published(t))
		remove_name(hidden);
}

static void discard(const struct new_disk *t)
{
	char hidden[DISK_KEPT_PATH_SIZE];
	hidden_name(t, hidden);
	if (is_published(t)) {
		require_no_writer(t->end->path);
		remove_name(t->end->path);
	}
	remove_name(hidden);
}

static struct sharing prepare_sharing(const struct new_disk *t)
{
	char hidden[DISK_KEPT_PATH_SIZE];
	int source = open(t->disk->from.path, O_RDONLY | O_CLOEXEC);
	if (source < 0)
		fail_errno("open", t->disk->from.path);
	discard(t);
	int copy = create_empty(t, hidden);
	sync_folder_of(hidden);
	return (struct sharing){.in = source, .out = copy};
}

static void share(const struct new_disk *t, struct sharing prepared)
{
	if (ioctl(prepared.out, FICLONE, prepared.in) != 0 || fsync(prepared.out) != 0)
		fail_errno("share the blocks of", t->disk->from.path);
	close(prepared.in);
	close(prepared.out);
}

const struct volume_driver file_driver = {
    .create = create,
    .prepare_sharing = prepare_sharing,
    .share = share,
    .find = hidden_name,
    .publish = publish,
    .is_published = is_published,
    .release = release,
    .discard = discard,
    .space = space,
    .activate = skip_activation,
    .deactivate = skip_deactivation,
    .exists = path_exists,
    .rename = file_rename,
    .require_deletable = require_deletable,
    .remove = file_delete,
};
