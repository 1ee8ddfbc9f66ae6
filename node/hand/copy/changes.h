/*
 * changes.h: the file that tells which blocks of a container's volume were written during its first
 * copy. node/hand/lxc/tracker.c writes it, and the source of the copy reads it (changes.c).
 *
 * Only a complete file of the same operation counts. In any other case the hosts compare the whole
 * volume. The file lives in memory, so it does not outlast its host's boot.
 */
#ifndef ESSAIM_CHANGES_H
#define ESSAIM_CHANGES_H

#include "actions/storage/disk_list.h"

#define CHANGES_SUFFIX ".changes" /* after the container's UUID, in CONTAINER_RUN_FOLDER */
#define CHANGES_FORMAT 1
#define CHANGES_BLOCK ((uint64_t)64 * 1024)

/* Bytes of the file with open file description locks. */
#define CHANGES_LOCK_TRACKER 0 /* held until the tracker ends */
#define CHANGES_LOCK_READERS 1 /* shared by the sources of the first copy */

struct changes_file {
	uint32_t format;
	bool complete;
	char tag[VOLUME_TAG_MAX + 1]; /* of the operation */
	char reason[200];             /* why it is not complete, if the tracker knows */
	uint64_t size_bytes;
	uint64_t stamp; /* of the volume, once it was closed (stamp.h) */
	uint8_t bits[]; /* one for each block, lowest first */
};

static inline size_t changes_file_size(uint64_t volume_bytes)
{
	return sizeof(struct changes_file) + volume_bytes / CHANGES_BLOCK / 8 + 1;
}

/* The part of the range that lies beyond the volume is ignored. */
static inline void changes_mark(struct changes_file *file, uint64_t offset, uint64_t size)
{
	uint64_t end = offset + size < file->size_bytes ? offset + size : file->size_bytes;
	for (uint64_t block = offset / CHANGES_BLOCK; offset < end && block * CHANGES_BLOCK < end;
	     block++)
		file->bits[block / 8] |= (uint8_t)(1U << block % 8);
}

/* ---- changes.c ---- */

/* Keeps the tracker from giving up while this process lives. */
void changes_keep_tracking(const struct disk_list *list);
/*
 * Waits briefly for the tracker to end. `stamp` is the source's present one. Returns NULL, with a
 * reason, if the changes are not known. Otherwise the file stays mapped, and writable in private.
 */
struct changes_file *changes_load(const struct disk_list *list, uint64_t stamp,
                                  const char **out_reason);
/* Marks all of each multiple of `unit` that has a change. */
void changes_widen(struct changes_file *file, uint64_t unit);
/* The bytes from `offset` on that are all changed, or all not. It looks no further than `limit`. */
uint64_t changes_run(const struct changes_file *file, uint64_t offset, bool changed,
                     uint64_t limit);

#endif
