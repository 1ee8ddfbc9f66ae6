/*
 * metadata.h: DRBD's metadata on disk, and the marks at the end of its bitmap.
 *
 * When Linux loads a bitmap whose number of bits is a multiple of 64, bm_count_bits() in
 * drivers/block/drbd/drbd_bitmap.c clears its whole last word. The next resync then skips the last
 * 256 KiB of the device. Every size in whole MiB is affected; DRBD 9 is not the same code.
 *
 * Invariants
 *   1. After essaim has attached a disk, the kernel has at least the marks that were on the disk.
 *   2. A shortened device is neither promoted nor connected.
 */
#ifndef ESSAIM_DRBD_METADATA_H
#define ESSAIM_DRBD_METADATA_H

#include "node/hand/drbd/drbd_helper.h"

#define BITMAP_BLOCK UINT64_C(4096) /* bytes for each bit */
#define BITMAP_END (64 * BITMAP_BLOCK)

/* ---- metadata.c ---- */

struct metadata {
	char disk[DEVICE_PATH_MAX + 1]; /* that has the data */
	char path[DEVICE_PATH_MAX + 1]; /* that has the metadata; the same if that is internal */
	uint64_t superblock, bitmap;    /* offsets in `path` */
	uint64_t size;                  /* of the DRBD device, as last recorded */
	bool consistent, outdated;
};

/* Reads past the page cache, which misses DRBD's writes. False, with errno: it cannot be read. */
bool disk_read(const char *path, uint64_t offset, size_t size, void *out);
/* False: there is none, or it cannot be read. */
bool metadata_find(const struct resource *resource, struct metadata *out);

/* The rest needs a detached disk of DRBD 8.4. */
bool metadata_set_size(struct metadata *metadata, uint64_t size);
bool metadata_request_full_resync(const struct metadata *metadata);
/* These two also need a disk that essaim created. Empty `fields` keep their value; see drbdmeta(8).
 */
struct drbd_generation metadata_generation(const struct resource *resource);
void metadata_set_fields(const struct resource *resource, const char *fields);

/* ---- bitmap_end.c ---- */

enum end_state {
	END_SAFE,      /* The disk can be attached as usual. */
	END_SHORTENED, /* Attach it without a connection, then call end_restore_size. */
	END_UNKNOWN,   /* It must not be attached. */
};

/* Call it before each attachment. `unused`: the resource is down. */
enum end_state end_protect(const struct resource *resource, bool unused);
/* Does nothing unless the attached device is shortened. */
void end_restore_size(const struct resource *resource);
/* The offset of the last word's first block. */
uint64_t end_offset(uint64_t size);

#endif
