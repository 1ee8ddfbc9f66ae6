/*
 * decode_cache.h: remembers what the JSON and XML texts of the ledger decode to.
 *
 * A plan reads each of them many times. Parsing it each time would stall the master until it loses
 * its lease. The key is the whole text, so an entry is never out of date.
 */
#ifndef ESSAIM_DECODE_CACHE_H
#define ESSAIM_DECODE_CACHE_H

#include <jansson.h>

#include "proto/text/text.h"

#define DECODE_CACHE_BYTES ((size_t)32 << 20) /* A full cache starts again empty. */

/* Holds values of one type. Zero-initialize it. It is not thread-safe. */
struct decode_cache {
	json_t *entries;
	size_t used_bytes;
};

/* Copies the value to `out`. False: there is none. */
bool decode_cache_get(const struct decode_cache *cache, struct bytes text, void *out);
/* The value must contain no pointers. */
void decode_cache_put(struct decode_cache *cache, struct bytes text, const void *value,
                      size_t size);

#endif
