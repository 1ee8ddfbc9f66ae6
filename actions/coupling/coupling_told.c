/*
 * coupling_told.c: the queue of what the engine is to be told, and what it is told in the end.
 */
#include <stdlib.h>
#include <string.h>

#include "actions/coupling/coupling_inside.h"

struct told *coupling_tell(struct coupling *c, enum engine_input_kind kind, struct bytes key,
                           struct bytes value)
{
	struct told *t = calloc(1, sizeof *t + key.size + value.size + 2);
	if (t == NULL)
		abort();
	t->kind = kind;
	t->key_size = key.size;
	t->size = value.size;
	if (key.size > 0)
		memcpy(t->bytes, key.data, key.size);
	if (value.size > 0)
		memcpy(t->bytes + key.size + 1, value.data, value.size);
	STAILQ_INSERT_TAIL(&c->queue, t, link);
	return t;
}

static struct bytes key_of(const struct told *t)
{
	return (struct bytes){t->bytes, t->key_size};
}

static struct bytes value_of(const struct told *t)
{
	return (struct bytes){t->bytes + t->key_size + 1, t->size};
}

/* As the ledger has it now: what changed since is told once more. */
static bool fill_row(struct coupling *c, const struct told *t, struct engine_input *in)
{
	struct kv_view view;
	struct bytes key = key_of(t);
	if (key.size == 0)
		return false;
	in->row.deleted = !gossip_registry(c->gossip, key, &view);
	in->row.row = (struct registry_row){.kind = (enum registry_kind)key.data[0],
		.name = {key.data + 1, key.size - 1}};
	if (in->row.deleted)
		return true;
	bool legal = registry_row_decode(key, view.value, &c->arena, &c->room.row, &in->row.row);
	in->row.row.version = view.version;
	return legal;
}

static bool fill_request(struct coupling *c, const struct told *t, struct engine_input *in)
{
	struct engine_request *request = &c->room.request;
	if (!engine_request_decode(value_of(t), &c->arena, request))
		return false;
	request->id = t->request;
	request->from = t->request.origin;
	in->request = request;
	return true;
}

static bool fill_message(struct coupling *c, const struct told *t, struct engine_input *in)
{
	in->message.from = t->from;
	in->message.message = &c->room.message;
	return engine_message_decode(value_of(t), &c->arena, &c->room.message);
}

static bool fill_result(struct coupling *c, const struct told *t, struct engine_input *in)
{
	c->room.result = (struct command_result){(enum command_end)t->code, t->exit_code, t->flag,
	                                         key_of(t), value_of(t)};
	in->result.run = t->number;
	in->result.result = &c->room.result;
	return true;
}

bool told_fill(struct coupling *c, const struct told *t, struct engine_input *in)
{
	*in = (struct engine_input){.kind = t->kind};
	switch (t->kind) {
	case ENGINE_TICK:
	case ENGINE_START:
	case ENGINE_MEMBER:
		return true;
	case ENGINE_ROW:
		return fill_row(c, t, in);
	case ENGINE_MASTERSHIP:
		in->mastership.master = t->flag;
		in->mastership.epoch = t->number;
		return true;
	case ENGINE_PROPOSED:
		in->proposed.number = t->number;
		in->proposed.result = (enum proposal_result)t->code;
		in->proposed.text = (const char *)t->bytes;
		return true;
	case ENGINE_REQUEST:
		return fill_request(c, t, in);
	case ENGINE_MESSAGE:
		return fill_message(c, t, in);
	case ENGINE_JOURNALED:
		in->journaled.number = t->number;
		in->journaled.failed = t->flag;
		return true;
	case ENGINE_RESULT:
		return fill_result(c, t, in);
	case ENGINE_ANSWERED:
		in->answered.number = t->number;
		in->answered.failed = t->flag;
		in->answered.text = value_of(t);
		return true;
	case ENGINE_OUTPUT:
		in->output.run = t->number;
		in->output.done_bytes = t->done;
		in->output.total_bytes = t->total;
		return true;
	}
	return false;
}
