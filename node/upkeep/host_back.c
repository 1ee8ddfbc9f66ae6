#include "node/upkeep/host_back.h"

#include <stdlib.h>

#include "node/body_clock.h"
#include "node/rounds.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/vm_ask.h"
#include "node/upkeep/vm_guard.h"

#define LOOKS_EVERY (HA_RETURN_EVERY / MILLISECOND)

struct host_back {
	struct body *body;
};

static uint32_t look(void *context)
{
	struct host_back *b = context;
	struct ha *ha = vm_guard_ha(b->body->vm_guard);
	struct now now;
	body_clock_read(&now);
	ha_return_step(ha, engine_body_view(b->body->engine, &now), &now);
	vm_ask_ha(b->body, ha);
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
