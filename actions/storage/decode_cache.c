#include "actions/storage/decode_cache.h"

#include <string.h>

bool decode_cache_get(const struct decode_cache *cache, struct bytes text, void *out)
{
	const json_t *value = json_object_getn(cache->entries, (const char *)text.data, text.size);
	if (value != NULL)
		memcpy(out, json_string_value(value), json_string_length(value));
	return value != NULL;
}

void decode_cache_put(struct decode_cache *cache, struct bytes text, const void *value, size_t size)
{
	size_t cost = text.size + size;
	if (cache->entries == NULL || cache->used_bytes + cost > DECODE_CACHE_BYTES) {
		json_decref(cache->entries);
		*cache = (struct decode_cache){.entries = json_object()};
	}
	cache->used_bytes += cost;
	json_object_setn_new_nocheck(cache->entries, (const char *)text.data, text.size,
	                             json_stringn_nocheck(value, size));
}
