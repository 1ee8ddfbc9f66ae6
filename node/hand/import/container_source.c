/*
 * container_source.c: finds the folders and volumes of a container, within the bounds of import.h.
 */
#include <mntent.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/import/import.h"
#include "proto/text/shell.h"

#define OPENVZ_PRIVATE "/var/lib/vz/private/"

/* Offsets in the superblock of ext2, ext3 and ext4. */
enum {
	SUPERBLOCK = 1024,
	BLOCKS = 0x4,
	FREE_BLOCKS = 0xc,
	LOG_BLOCK_SIZE = 0x18,
	MAGIC = 0x38,
	INCOMPATIBLE = 0x60
};
#define NEEDS_RECOVERY 0x4

static bool exists(const char *path)
{
	struct stat file;
	return lstat(path, &file) == 0;
}

/* /var/lib/vz counts only if the configuration means it, because it may hold an older copy. */
static bool find_private_folder(const struct locator *l, const json_t *disk, char out[PATH_MAX])
{
	const char *source = json_text(disk, "source");
	int id = (int)json_number(l->guest, "id");
	if (json_member(l->guest, "id") == NULL)
		return false;
	say(out, PATH_MAX, "%s%d", l->folder, id);
	if (!exists(out))
		say(out, PATH_MAX, "%sprivate/%d", l->folder, id);
	if (!exists(out))
		say(out, PATH_MAX, OPENVZ_PRIVATE "%d", id);
	return exists(out) &&
	       (!begins_with(out, OPENVZ_PRIVATE) || source[0] == '\0' ||
	        strcmp(source, OPENVZ_PRIVATE "$VEID") == 0 || strcmp(source, out) == 0);
}

static bool find_volume(const struct locator *l, json_t *disk, char out[PATH_MAX])
{
	const char *source = json_text(disk, "source"), *colon = strchr(source, ':');
	const char *volume = colon != NULL ? colon + 1 : source;
	if (source[0] == '/' || !is_plain_name(base_name(volume)))
		return false;
	say(out, PATH_MAX, "%s%s", l->folder, base_name(volume));
	return exists(out) || (path_of_volume(l, disk, volume, false, out) && exists(out));
}

static void find_path(const struct locator *l, json_t *disk, char out[PATH_MAX])
{
	struct stat file;
	const char *device = json_text(disk, "device");
	bool found = same_word(json_text(l->guest, "format"), "openvz")
	                 ? find_private_folder(l, disk, out)
	                 : find_volume(l, disk, out);
	if (!found)
		fail("%s, '%s', was not found%s: %s", device, json_text(disk, "source"),
		     json_truth(disk, "logical") ? ", or needs lvchange -ay -K" : "",
		     same_word(device, "rootfs")
		         ? "name its folder or volume with --root PATH, or import a backup"
		         : "put it beside the configuration, name storage.cfg with --storage-cfg, "
		           "or leave it out with --storage DEVICE=none");
	if (!begins_with(out, "/dev/") && lstat(out, &file) == 0 && !S_ISREG(file.st_mode) &&
	    !S_ISDIR(file.st_mode))
		fail("%s: '%s' is a link or a device, which could lead anywhere: put the folder or "
		     "file itself there",
		     device, out);
}

/* The flag for recovery is also set while another host has the volume mounted. */
static void examine_volume(json_t *disk, const char *path)
{
	uint64_t bytes;
	size_t size;
	int fd = open_source(path, &bytes);
	uint8_t *super = (uint8_t *)read_start(fd, SUPERBLOCK, SUPERBLOCK, &size);
	if (read_little_endian(super + MAGIC, 2) != 0xef53 || super[LOG_BLOCK_SIZE] > 6)
		fail("'%s' has no ext4 file system: mount it, and name the folder with --root",
		     path);
	if ((super[INCOMPATIBLE] & NEEDS_RECOVERY) != 0)
		fail("'%s' is mounted, or was not unmounted cleanly: shut its container down, or "
		     "run e2fsck %s",
		     path, SHELL_WORD(path));
	unsigned shift = 10U + super[LOG_BLOCK_SIZE];
	uint64_t blocks = read_little_endian(super + BLOCKS, 4),
		 unused = read_little_endian(super + FREE_BLOCKS, 4);
	if (blocks << shift > bytes)
		fail("'%s' is truncated: it is smaller than its file system", path);
	put_number(disk, "size_bytes", bytes);
	put_number(disk, "data_bytes", (blocks - (unused < blocks ? unused : blocks)) << shift);
	free(super);
	close(fd);
}

static void examine_path(json_t *disk, const char *path)
{
	char inside[PATH_MAX];
	struct stat file;
	put_text(disk, "path", path);
	if (stat(path, &file) < 0 || !S_ISDIR(file.st_mode)) {
		examine_volume(disk, path);
		return;
	}
	put_flag(disk, "folder", true);
	say(inside, sizeof inside, "%s/etc", path);
	if (same_word(json_text(disk, "device"), "rootfs") && !exists(inside))
		fail("'%s' is not a root folder, because it has no etc: mount the container's file "
		     "system, and name it with --root",
		     path);
}

static bool is_configured(const json_t *guest, const char *at, const char *rest)
{
	char place[PATH_MAX];
	const json_t *disks = json_member(guest, "disks");
	say(place, sizeof place, "%s%s", strcmp(at, "/") == 0 ? "" : at, rest);
	for (size_t i = 0; i < json_array_size(disks); i++) {
		if (strcmp(json_text(json_array_get(disks, i), "mount_point"), place) == 0)
			return true;
	}
	return false;
}

/* The copy does not enter them, because they may be the host's own, as /proc is. */
static void note_mounts_below(json_t *guest, const json_t *disk)
{
	char folder[PATH_MAX];
	const char *device = json_text(disk, "device");
	FILE *mounts = setmntent("/proc/self/mounts", "re");
	if (mounts == NULL || realpath(json_text(disk, "path"), folder) == NULL)
		fail_errno("list the mounts below", json_text(disk, "path"));
	size_t size = strlen(folder);
	for (const struct mntent *m; (m = getmntent(mounts)) != NULL;) {
		if (strncmp(m->mnt_dir, folder, size) != 0 || m->mnt_dir[size] != '/' ||
		    is_configured(guest, json_text(disk, "mount_point"), m->mnt_dir + size))
			continue;
		guest_add_data(guest, "data_left_out", device, m->mnt_dir);
		guest_change(guest,
		             "a file system that is mounted below %s is left out: give it a mount "
		             "point in the configuration",
		             device);
	}
	endmntent(mounts);
}

void container_locate(const struct locator *l, json_t *disk)
{
	char path[PATH_MAX];
	const char *device = json_text(disk, "device"),
		   *given = json_text(l->source->request, "root");
	bool root = same_word(device, "rootfs"), left_out = json_truth(disk, "left_out");
	if (left_out && (root || (l->source->kind == SOURCE_TAR && json_truth(disk, "in_backups"))))
		fail("%s cannot be left out%s", device, root ? "" : " of a backup");
	if (left_out)
		return;
	if (l->source->kind == SOURCE_TAR && given[0] != '\0')
		fail("a backup has its own root: leave out --root");
	if (l->source->kind == SOURCE_TAR)
		return;
	if (json_truth(l->guest, "own_id_map"))
		fail("its files have the owners of its lxc.idmap: import a backup, which has the "
		     "guest's own IDs");
	if (root && given[0] != '\0' && given[0] != '/')
		fail("--root needs an absolute path");
	if (root && given[0] != '\0')
		say(path, sizeof path, "%s", given);
	else if (json_truth(disk, "path_allowed") && json_text(disk, "source")[0] == '/')
		say(path, sizeof path, "%s", json_text(disk, "source"));
	else
		find_path(l, disk, path);
	examine_path(disk, path);
	if (json_truth(disk, "folder"))
		note_mounts_below(l->source->guest, disk);
}
