/*
 * secondary.h: finds the data of a DRBD Secondary, which cannot be opened itself
 * (node/hand/drbd/reading.h). Both functions fail unless the copy is good at that moment.
 */
#ifndef ESSAIM_COPY_SECONDARY_H
#define ESSAIM_COPY_SECONDARY_H

#include "actions/storage/disk_list.h"

struct secondary {
	char backing[DISK_PATH_SIZE];
	uint64_t size_bytes; /* DRBD's metadata follows. */
	uint64_t stamp;      /* changes when DRBD writes to the data */
};

/* False: it is not a Secondary. Empties the backing volume's page cache, which DRBD bypasses. */
bool secondary_find(const char *path, struct secondary *out);
uint64_t secondary_stamp(const char *path);

#endif
