/*
 * Tunnels between two bodies.
 */
#include "proto/codec/codec_internal.h"
#include "proto/tunnel_words.h"

size_t tunnel_message_encode(const struct tunnel_message *in, uint8_t *out, size_t capacity)
{
	Essaim__Wire__Tunnel wire = ESSAIM__WIRE__TUNNEL__INIT;
	wire.number = in->number;
	wire.opener = in->opener;
	wire.step = in->step;
	wire.order = in->order;
	wire.taken = in->taken;
	wire.cause = in->cause;
	wire.bytes = put_bytes(&in->bytes);
	return part_pack(&wire.base, out, capacity);
}

bool tunnel_message_decode(struct bytes in, struct arena *arena, struct tunnel_message *out)
{
	const Essaim__Wire__Tunnel *wire = arena_unpack(arena, &essaim__wire__tunnel__descriptor, in.data, in.size);
	if (wire == NULL || wire->step < TUNNEL_OPEN || wire->step > TUNNEL_CLOSED)
		return false;
	*out = (struct tunnel_message){.number = wire->number, .opener = wire->opener != 0, .step = (enum tunnel_step)wire->step,
	                               .order = wire->order, .taken = wire->taken, .cause = cause_of_number(wire->cause)};
	return take_bytes(&wire->bytes, TUNNEL_PIECE_MAX, &out->bytes);
}
