/*
 * saved_disk.h: random access to a disk in a backup, through `restic mount`.
 *
 * A failed read ends the helper, so that a damaged backup never looks like an empty disk.
 */
#ifndef ESSAIM_BACKUP_SAVED_DISK_H
#define ESSAIM_BACKUP_SAVED_DISK_H

#include "node/hand/backup/backup.h"

struct saved_range {
	uint64_t offset, size, in_tar;
};

struct saved_disk {
	const char *target;
	uint64_t size_bytes;
	int fd; /* of the tar, or of the folder with its pieces */
	/* The parts of the disk that the tar has, in order. NULL in PIECES_FORMAT. */
	struct saved_range *ranges;
	size_t range_count;
	struct written_piece **written; /* for each PIECE_BYTES; NULL before the first write */
};

/* `mounted` is restic's root folder. Returns the number of disks. */
size_t saved_disks_open(int mounted, const json_t *manifest, struct saved_disk out[VM_DISKS_MAX]);
/* The range lies within the disk. */
void saved_disk_read(const struct saved_disk *disk, uint64_t offset, size_t size, uint8_t *out);
/* Later reads see the data, which stays in memory. False: too much was written. */
bool saved_disk_write(struct saved_disk *disk, uint64_t offset, struct bytes data);

#endif
