#include "proto/records/extent.h"

#include <string.h>

void extent_write_header(const struct extent *extent, uint8_t out[EXTENT_HEADER_SIZE])
{
	out[0] = (uint8_t)extent->kind;
	for (int i = 1; i <= 8; i++)
		out[i] = (uint8_t)(extent->number >> (64 - 8 * i));
	memcpy(out + 9, extent->hash, EXTENT_HASH_SIZE);
}

bool extent_decode(struct bytes message, uint64_t rest, struct extent *out)
{
	if (message.size < EXTENT_HEADER_SIZE)
		return false;
	*out = (struct extent){
	    .kind = (enum extent_kind)message.data[0],
	    .payload = {message.data + EXTENT_HEADER_SIZE, message.size - EXTENT_HEADER_SIZE}};
	for (int i = 1; i <= 8; i++)
		out->number = out->number << 8 | message.data[i];
	memcpy(out->hash, message.data + 9, EXTENT_HASH_SIZE);
	if (out->kind != EXTENT_ERROR && out->kind != EXTENT_UNTRACKED &&
	    out->payload.size != (out->kind == EXTENT_DATA ? out->number : 0))
		return false;
	switch (out->kind) {
	case EXTENT_DATA:
	case EXTENT_HASH:
		return out->number <= rest && out->number <= EXTENT_DATA_MAX;
	case EXTENT_WANT_HASHES:
	case EXTENT_WANT_DATA:
	case EXTENT_WANT_BLOCKS:
	case EXTENT_ZEROS:
	case EXTENT_HOLE:
	case EXTENT_SAME:
		return out->number <= rest;
	case EXTENT_END:
		return rest == 0;
	case EXTENT_START:
	case EXTENT_ERROR:
	case EXTENT_UNTRACKED:
	case EXTENT_WANT_CHANGES:
		return true;
	}
	return false;
}
