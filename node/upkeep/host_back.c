#include "node/upkeep/host_back.h"

#include <stdlib.h>
#include <string.h>

#include "node/body_clock.h"
#include "proto/codec_registry.h"
#include "proto/host.h"
#include "node/rounds.h"
#include "node/upkeep/vm_ask.h"

#define LOOKS_EVERY 2000 /* ms */

struct host_back {
	struct body *body;
};

/* By this node's ledger; in which version of the row. */
static bool declared_dead(const struct body *body, uint64_t *version)
{
	_Alignas(16) uint8_t memory[256];
	struct arena arena = {memory, sizeof memory, 0};
	uint8_t name[HOST_NAME_SIZE], key[REGISTRY_NAME_MAX + 1];
	struct kv_view view;
	struct host_row row;
	host_name(node_key_id(&body->keys.public_key), name);
	if (!gossip_registry(body->gossip, registry_row_key(REGISTRY_HOST, (struct bytes){name, sizeof name}, key), &view) ||
	    !host_row_decode(view.value, &arena, &row))
		return false;
	*version = view.version;
	return row.dead;
}

static uint32_t look(void *context)
{
	struct host_back *b = context;
	struct status_view status;
	struct now now;
	uint64_t version;
	if (!declared_dead(b->body, &version))
		return LOOKS_EVERY;
	body_clock_read(&now);
	gossip_status(b->body->gossip, &now, &status);
	if (status.standing == STANDING_MEMBER && status.master_known)
		vm_ask_back(b->body, version, LOOKS_EVERY * MILLISECOND);
	return LOOKS_EVERY;
}

struct host_back *host_back_create(struct body *body)
{
	struct host_back *b = calloc(1, sizeof *b);
	if (b == NULL)
		return NULL;
	b->body = body;
	if (rounds_join(body->rounds, LOOKS_EVERY, look, b))
		return b;
	host_back_destroy(b);
	return NULL;
}

void host_back_destroy(struct host_back *b)
{
	free(b);
}
