/*
 * layout.c: finds the partitions of a disk, and what they hold, with libblkid.
 */
#include <blkid/blkid.h>
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "actions/engine/verb.h"
#include "node/hand/guest_files/guest_files.h"

#define BLKID_SECTOR 512
#define LARGE_SECTOR 4096

static void identify(struct file_system *fs)
{
	const char *type = "unknown", *label = "";
	blkid_probe probe = blkid_new_probe_from_filename(fs->image);
	if (probe != NULL && blkid_do_safeprobe(probe) == 0) {
		blkid_probe_lookup_value(probe, "TYPE", &type, NULL);
		blkid_probe_lookup_value(probe, "LABEL", &label, NULL);
	}
	say(fs->type, sizeof fs->type, "%s", type);
	say(fs->label, sizeof fs->label, "%s", label);
	blkid_free_probe(probe);
	if (strcmp(fs->type, "ext4") == 0 || strcmp(fs->type, "ext3") == 0 ||
	    strcmp(fs->type, "ext2") == 0)
		fs->driver = &ext4_driver;
	else if (strcmp(fs->type, "ntfs") == 0)
		fs->driver = &ntfs_driver;
}

/* An image does not tell the size of its sectors, but a GPT begins in the second. */
static bool has_gpt_at(blkid_probe probe, off_t offset)
{
	char signature[8];
	return pread(blkid_probe_get_fd(probe), signature, sizeof signature, offset) ==
	           sizeof signature &&
	       memcmp(signature, "EFI PART", sizeof signature) == 0;
}

size_t layout_add_disk(const char *disk, struct file_system all[FILE_SYSTEMS_MAX], size_t count)
{
	struct stat status;
	if (stat(disk, &status) < 0)
		give_up(disk, false, "cannot open %s: %s", disk, strerror(errno));
	struct file_system whole = {.disk = disk, .size_bytes = (uint64_t)status.st_size};
	say(whole.image, sizeof whole.image, "%s", disk);
	/* A container's disk is called root, but /root must mean the folder. */
	say(whole.name, sizeof whole.name, "%s", strcmp(disk, "root") == 0 ? "rootfs" : disk);
	blkid_probe probe = blkid_new_probe_from_filename(disk);
	if (probe != NULL && has_gpt_at(probe, LARGE_SECTOR) && !has_gpt_at(probe, BLKID_SECTOR))
		blkid_probe_set_sectorsize(probe, LARGE_SECTOR);
	blkid_partlist list = probe != NULL ? blkid_probe_get_partitions(probe) : NULL;
	int partitions = list != NULL ? blkid_partlist_numof_partitions(list) : 0;
	if (count + (size_t)(partitions > 0 ? partitions : 1) > FILE_SYSTEMS_MAX)
		give_up(disk, false, "the backup has more than %d partitions", FILE_SYSTEMS_MAX);
	if (partitions <= 0) {
		identify(&whole);
		all[count++] = whole;
	}
	for (int i = 0; i < partitions; i++) {
		blkid_partition partition = blkid_partlist_get_partition(list, i);
		if (blkid_partition_is_extended(partition))
			continue;
		struct file_system *fs = &all[count++];
		*fs = whole;
		fs->size_bytes = (uint64_t)blkid_partition_get_size(partition) * BLKID_SECTOR;
		say(fs->image, sizeof fs->image, "%s@%llu+%llu", disk,
		    (unsigned long long)blkid_partition_get_start(partition) * BLKID_SECTOR,
		    (unsigned long long)fs->size_bytes);
		say(fs->name, sizeof fs->name, "%s%s%d", disk,
		    isdigit((unsigned char)disk[strlen(disk) - 1]) ? "p" : "",
		    blkid_partition_get_partno(partition));
		identify(fs);
	}
	blkid_free_probe(probe);
	return count;
}

bool file_system_open(struct file_system *fs)
{
	char *text;
	if (fs->driver == NULL && fs->problem == NULL)
		fs->problem = asprintf(&text, "its type is %s, and not ext4 or NTFS", fs->type) > 0
		                  ? text
		                  : "its type is not supported";
	if (fs->driver != NULL && fs->problem == NULL && fs->handle == NULL)
		fs->problem = fs->driver->open(fs);
	return fs->problem == NULL;
}
