/*
 * extent.h: the messages of a disk copy. Each is a kind (1 byte), a number (8, big-endian), a hash
 * (16) and a payload. The source describes the disk in order, so no extent names its offset.
 *
 *     target: WANT_HASHES or WANT_DATA     source: START, then DATA, HASH, ZEROS or HOLE..., END
 *     target: WANT_BLOCKS and HASH         source: DATA of that size; this may be repeated
 *     target: WANT_CHANGES                 source: START, then DATA, SAME, ZEROS or HOLE..., END
 *                                          or, if it does not know them: UNTRACKED
 */
#ifndef ESSAIM_EXTENT_H
#define ESSAIM_EXTENT_H

#include "proto/words.h"

#define EXTENT_HASH_SIZE 16 /* XXH3-128; the channel authenticates the messages */
#define EXTENT_HEADER_SIZE (9 + EXTENT_HASH_SIZE)
#define EXTENT_DATA_MAX ((size_t)256 * 1024)

/* The comments say what `number` is. */
enum extent_kind {
	EXTENT_WANT_HASHES = 1, /* the offset to start at */
	EXTENT_WANT_DATA = 2,
	EXTENT_START = 3, /* a stamp that changes when the source is written to */
	EXTENT_DATA = 4,  /* the size, as of the next three */
	EXTENT_HASH = 5,
	EXTENT_ZEROS = 6, /* allocated at the source */
	EXTENT_HOLE = 7,
	EXTENT_END = 8,           /* the stamp again */
	EXTENT_ERROR = 9,         /* an enum extent_retry; the payload is the reason */
	EXTENT_WANT_BLOCKS = 10,  /* their offset; wire version 6, like those below */
	EXTENT_WANT_CHANGES = 11, /* the unit in which the target allocates space, or 0 */
	EXTENT_SAME = 12,         /* the size; it was not written since the first copy began */
	EXTENT_UNTRACKED = 13,    /* 0; the payload is the reason */
};

enum extent_retry { EXTENT_FINAL = 0, EXTENT_RETRY = 1, EXTENT_RETRY_FROM_START = 2 };

struct extent {
	enum extent_kind kind;
	uint64_t number;
	uint8_t hash[EXTENT_HASH_SIZE];
	struct bytes payload;
};

void extent_write_header(const struct extent *extent, uint8_t out[EXTENT_HEADER_SIZE]);
/* False: malformed, or it lies beyond the `rest` bytes that the disk has left. */
bool extent_decode(struct bytes message, uint64_t rest, struct extent *out);

#endif
