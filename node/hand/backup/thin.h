/*
 * thin.h: asks a thin pool which parts of a volume it has allocated. The rest reads as zeros.
 *
 * Invariants
 *   1. A map that is not proven to be complete is not used.
 *   2. A pool has one metadata snapshot. We take it only if it is free, and release only our own.
 *
 * Source: the kernel's admin-guide/device-mapper/thin-provisioning.rst.
 */
#ifndef ESSAIM_BACKUP_THIN_H
#define ESSAIM_BACKUP_THIN_H

#include <sys/types.h>

#include "node/hand/backup/thin_dump.h"

#define DEVICE_NAME_SIZE 128 /* of device-mapper */

struct thin_volume {
	const char *path;
	dev_t device, metadata;
	char name[DEVICE_NAME_SIZE], pool[DEVICE_NAME_SIZE];
	uint64_t id, size_bytes, chunk_bytes;
	bool changes, counts_discards;
	uint64_t discards;
};

/* False, with *out all zero: it is not a plain thin volume, or that is not known. Keeps `path`. */
bool thin_find(const char *path, struct thin_volume *out);
/* For a volume in use: call it before the instant whose data the map must cover. */
void thin_expect_changes(struct thin_volume *volume);
/* Returns NULL, or why it is not known. In both cases the caller frees `out->bits`. */
const char *thin_allocation(const struct thin_volume *volume, struct allocation *out);
/* The end of its last chunk. False: not known. */
bool thin_extent(const struct thin_volume *volume, uint64_t *out_bytes);
/* Has its pool less than the headroom of a copy left? */
bool thin_pool_is_short(const struct thin_volume *volume);
/* Releases our metadata snapshot, and those of dead helpers. Returns NULL, or what is left. */
const char *thin_release(void);

#endif
