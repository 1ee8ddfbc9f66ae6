#include <string.h>

#include "proto/codec/codec_internal.h"
#include "proto/records/lock.h"
#include "proto/text/text.h"

size_t lock_row_encode(const struct lock_row *in, uint8_t out[LOCK_ROW_MAX])
{
	Essaim__Store__LockRow wire = ESSAIM__STORE__LOCK_ROW__INIT;
	struct bytes name = text_bytes(in->name), who = text_bytes(in->who);
	wire.ticket = in->ticket;
	wire.order = in->order;
	wire.fence = in->fence;
	wire.node = in->node;
	wire.ttl = in->ttl;
	wire.holders = in->holders > 1 ? in->holders : 0;
	wire.kept = in->kept;
	wire.idle = in->idle;
	wire.since_wall = in->since_wall;
	wire.name = put_bytes(&name);
	wire.who = put_bytes(&who);
	return part_pack(&wire.base, out, LOCK_ROW_MAX);
}

bool lock_row_decode(struct bytes in, struct lock_row *out)
{
	alignas(16) uint8_t memory[2048];
	struct arena arena = {memory, sizeof memory, 0};
	const Essaim__Store__LockRow *wire =
	    arena_unpack(&arena, &essaim__store__lock_row__descriptor, in.data, in.size);
	if (wire == NULL || wire->name.len == 0 || wire->name.len > LOCK_NAME_MAX ||
	    wire->who.len > WHO_MAX_SIZE || wire->holders > LOCK_HOLDERS_MAX ||
	    !lock_ttl_legal(wire->ttl, wire->kept))
		return false;
	*out = (struct lock_row){.ticket = wire->ticket,
	                         .order = wire->order,
	                         .fence = wire->fence,
	                         .node = wire->node,
	                         .ttl = wire->ttl,
	                         .holders = wire->holders > 1 ? wire->holders : 1,
	                         .kept = wire->kept,
	                         .idle = wire->idle,
	                         .since_wall = wire->since_wall};
	memcpy(out->name, wire->name.data, wire->name.len);
	if (wire->who.len > 0)
		memcpy(out->who, wire->who.data, wire->who.len);
	return true;
}
