/*
 * codec_drbd.c: the rows of managed DRBD resources.
 */
#include <string.h>

#include "proto/codec/codec_registry_inside.h"
#include "proto/records/drbd_row.h"

#define PUT(field) wire.field = put_line(in->field, sizeof in->field - 1)
#define TAKE(field) take_line(&wire->field, sizeof out->field - 1, out->field)

static Essaim__Registry__DrbdCopy put_copy(const struct drbd_copy *in)
{
	Essaim__Registry__DrbdCopy wire = ESSAIM__REGISTRY__DRBD_COPY__INIT;
	wire.node = in->node;
	wire.outdated = in->outdated;
	wire.missing = in->missing;
	wire.takeover = in->outdated != 0 ? in->takeover : DRBD_TAKEOVER_NONE;
	wire.takeover_mark = wire.takeover == DRBD_TAKEOVER_PENDING ? in->takeover_mark : 0;
	PUT(address);
	PUT(backing);
	PUT(pool);
	PUT(tag);
	return wire;
}

static bool take_copy(const Essaim__Registry__DrbdCopy *wire, struct drbd_copy *out)
{
	out->node = wire->node;
	out->outdated = wire->outdated;
	out->missing = wire->missing != 0;
	if (wire->takeover > (wire->outdated != 0 ? DRBD_TAKEOVER_DONE : DRBD_TAKEOVER_NONE))
		return false;
	out->takeover = (enum drbd_takeover)wire->takeover;
	out->takeover_mark = wire->takeover == DRBD_TAKEOVER_PENDING ? wire->takeover_mark : 0;
	return TAKE(address) && TAKE(backing) && TAKE(pool) && TAKE(tag);
}

size_t drbd_row_encode(const struct drbd_row *in, uint8_t *out, size_t capacity)
{
	Essaim__Registry__Drbd wire = ESSAIM__REGISTRY__DRBD__INIT;
	Essaim__Registry__DrbdCopy copies[] = {put_copy(&in->copies[0]), put_copy(&in->copies[1])};
	Essaim__Registry__DrbdCopy *pointers[] = {&copies[0], &copies[1]};
	Essaim__Registry__DrbdCopy retired = put_copy(&in->retired);

	wire.kind = in->kind;
	wire.phase = in->phase;
	wire.adopted = in->adopted;
	wire.operation = in->operation;
	wire.minor = in->minor;
	wire.port = in->port;
	wire.size = in->size;
	wire.n_copies = 2;
	wire.copies = pointers;
	wire.recovery = in->recovery;
	wire.recovery_keeps = in->recovery_keeps;
	wire.recovery_merges = in->recovery_merges;
	wire.partition = in->partition;
	wire.verified_wall = in->verified_wall;
	wire.differing = in->differing;
	wire.disconnected = in->disconnected;
	wire.fixed_node_ids = in->fixed_node_ids;
	wire.retired = in->retired.node != 0 ? &retired : NULL;
	wire.retired_side = in->retired_side;
	wire.least_size = in->least_size;
	wire.ends_compared = in->ends_compared;
	wire.saved_blocks = in->saved_blocks;
	wire.connect_request = in->connect_request;
	PUT(name);
	PUT(secret);
	PUT(storage);
	PUT(volume);
	PUT(group);
	return part_pack(&wire.base, out, capacity);
}

bool drbd_row_decode(struct bytes in, struct drbd_row *out)
{
	alignas(16) uint8_t memory[2 * DRBD_ROW_MAX];
	struct arena arena = {memory, sizeof memory, 0};
	const Essaim__Registry__Drbd *wire =
	    arena_unpack(&arena, &essaim__registry__drbd__descriptor, in.data, in.size);

	memset(out, 0, sizeof *out);
	if (wire == NULL || wire->n_copies != 2)
		return false;
	out->kind = (enum drbd_kind)wire->kind;
	out->phase = (enum drbd_phase)wire->phase;
	out->adopted = wire->adopted != 0;
	out->operation = wire->operation;
	out->minor = wire->minor;
	out->port = wire->port;
	out->size = wire->size;
	out->recovery = wire->recovery;
	out->recovery_keeps = wire->recovery_keeps;
	out->recovery_merges = wire->recovery_merges != 0;
	out->partition = wire->partition;
	out->verified_wall = wire->verified_wall;
	out->differing = wire->differing;
	out->disconnected = wire->disconnected != 0;
	out->fixed_node_ids = wire->fixed_node_ids != 0;
	out->retired_side = wire->retired_side;
	out->least_size = wire->least_size;
	out->ends_compared = wire->ends_compared != 0;
	out->saved_blocks = wire->saved_blocks;
	out->connect_request = wire->connect_request;
	if (wire->retired != NULL &&
	    (wire->retired->node == 0 || !take_copy(wire->retired, &out->retired)))
		return false;
	return TAKE(name) && TAKE(secret) && TAKE(storage) && TAKE(volume) && TAKE(group) &&
	       take_copy(wire->copies[0], &out->copies[0]) &&
	       take_copy(wire->copies[1], &out->copies[1]) && drbd_row_legal(out);
}
