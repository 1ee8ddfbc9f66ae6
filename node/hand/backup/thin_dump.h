/*
 * thin_dump.h: reads the XML of `thin_dump --dev-id` in pieces, since it can be gigabytes long.
 *
 * Every mapping counts, wherever it stands: version 1 of the tool moves shared ones into <def>.
 */
#ifndef ESSAIM_THIN_DUMP_H
#define ESSAIM_THIN_DUMP_H

#include <expat.h>

#include "proto/words.h"

/* One bit for each unit of a volume, which is set if the pool has a chunk for a part of it. */
struct allocation {
	uint8_t *bits;
	uint64_t unit_bytes, units;
};

struct thin_dump {
	XML_Parser parser;
	struct allocation allocation;
	uint64_t id, chunk_bytes;
	uint64_t devices, stated_chunks, found_chunks;
	bool wrong;
};

/* `size_bytes` and `chunk_bytes` must be from 1 to 2^62. */
void thin_dump_begin(struct thin_dump *dump, uint64_t id, uint64_t size_bytes,
                     uint64_t chunk_bytes);
void thin_dump_feed(struct thin_dump *dump, struct bytes piece);
/* False: the text was not the complete map of that volume. The caller frees `out->bits`. */
bool thin_dump_end(struct thin_dump *dump, struct allocation *out);

static inline bool allocation_has(const struct allocation *allocation, uint64_t unit)
{
	return (allocation->bits[unit / 8] >> unit % 8 & 1) != 0;
}

#endif
