/*
 * browse.c: shows the disks of one backup to essaim-guest-files, and prints its report.
 *
 *     restic mount --FUSE--> this helper --FUSE--> essaim-guest-files --socket--> the daemon
 *
 * That program sees neither the repository nor the rest of the tar, which has the cluster's
 * secrets.
 */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "node/hand/backup/fuse_server.h"
#include "node/hand/backup/saved_disk.h"
#include "node/net/channel_message.h"

#define FIRST_PART (FUSE_ROOT_ID + 1) /* as an inode number */
#define PARTS_MAX 1024

static struct saved_disk disks[VM_DISKS_MAX];
static size_t count;

/* A file: a whole disk, or the partition that the program has asked for. */
static struct part {
	struct saved_disk *disk;
	uint64_t offset, size;
} parts[PARTS_MAX];

static struct stat status_of(fuse_ino_t inode)
{
	if (inode == FUSE_ROOT_ID)
		return (struct stat){.st_ino = inode, .st_mode = S_IFDIR | 0700, .st_nlink = 1};
	return (struct stat){.st_ino = inode,
	                     .st_mode = S_IFREG | 0600,
	                     .st_nlink = 1,
	                     .st_size = (off_t)parts[inode - FIRST_PART].size};
}

/* DISK or DISK@OFFSET+SIZE. Whatever the numbers are, the part lies within the disk. */
static struct part part_named(const char *name)
{
	size_t length = strcspn(name, "@");
	for (struct saved_disk *disk = disks; disk < disks + count; disk++) {
		char *rest;
		if (strlen(disk->target) != length || memcmp(disk->target, name, length) != 0)
			continue;
		if (name[length] == '\0')
			return (struct part){disk, 0, disk->size_bytes};
		uint64_t offset = strtoull(name + length + 1, &rest, 10);
		offset = smaller(offset, disk->size_bytes);
		return (struct part){disk, offset,
		                     smaller(strtoull(rest, NULL, 10), disk->size_bytes - offset)};
	}
	return (struct part){0};
}

static void on_lookup(fuse_req_t request, fuse_ino_t parent, const char *name)
{
	const struct part wanted = part_named(name);
	size_t i = 0;
	while (i < PARTS_MAX && parts[i].disk != NULL &&
	       (parts[i].disk != wanted.disk || parts[i].offset != wanted.offset ||
	        parts[i].size != wanted.size))
		i++;
	if (wanted.disk == NULL || i == PARTS_MAX) {
		fuse_reply_err(request, ENOENT);
		return;
	}
	parts[i] = wanted;
	fuse_reply_found(request, status_of(FIRST_PART + i));
}

static void on_getattr(fuse_req_t request, fuse_ino_t inode, struct fuse_file_info *info)
{
	struct stat status = status_of(inode);
	fuse_reply_attr(request, &status, FUSE_CACHE_S);
}

static void on_read(fuse_req_t request, fuse_ino_t inode, size_t size, off_t offset,
                    struct fuse_file_info *info)
{
	const struct part *part = &parts[inode - FIRST_PART];
	uint64_t at = smaller((uint64_t)offset, part->size);
	size = smaller(size, part->size - at);
	uint8_t *data = malloc(size + 1);
	if (data == NULL)
		fail("out of memory");
	progress(0, 0);
	saved_disk_read(part->disk, part->offset + at, size, data);
	fuse_reply_buf(request, (const char *)data, size);
	free(data);
}

static void on_write(fuse_req_t request, fuse_ino_t inode, const char *data, size_t size,
                     off_t offset, struct fuse_file_info *info)
{
	const struct part *part = &parts[inode - FIRST_PART];
	if ((uint64_t)offset + size <= part->size &&
	    saved_disk_write(part->disk, part->offset + (uint64_t)offset,
	                     (struct bytes){(const uint8_t *)data, size}))
		fuse_reply_write(request, size);
	else
		fuse_reply_err(request, ENOSPC);
}

void browse(const json_t *request)
{
	static const struct fuse_lowlevel_ops operations = {
	    .lookup = on_lookup, .getattr = on_getattr, .read = on_read, .write = on_write};
	const char *words[VM_DISKS_MAX + 3] = {backup_text(request, "action"),
	                                       backup_text(request, "path")};
	progress(0, 0);
	json_t *manifest = catalog_manifest(backup_text(request, "backup"));
	json_object_set_new(manifest, "data",
	                    json_string(catalog_present_id(backup_text(manifest, "data"))));
	count = saved_disks_open(restic_mount(backup_text(manifest, "uuid")), manifest, disks);
	for (size_t i = 0; i < count; i++)
		words[2 + i] = disks[i].target;
	int output = memory_file(), fuse = guest_files_start(words, CHANNEL_DAEMON_FD, output);
	fuse_serve(fuse, &operations);
	json_t *report = lseek(output, 0, SEEK_SET) == 0 ? json_loadfd(output, 0, NULL) : NULL;
	if (report == NULL)
		report =
		    json_pack("{s:s, s:s}", "error",
		              "the program that reads the file systems has crashed, perhaps on a "
		              "damaged one",
		              "disk", disks[0].target);
	print_json(report);
}
