#include "node/upkeep/rekeyed.h"

#include <stdlib.h>

#include "node/body_clock.h"
#include "node/runner/engine_body.h"
#include "node/rounds.h"
#include "node/upkeep/vm_ask.h"

#define LOOKS_EVERY 1000 /* ms */
#define GOES_ON 100      /* ms: a transaction takes some rows, and a host may have hundreds */

struct rekeyed {
	struct body *body;
	uint64_t clean; /* coupling_carries */
};

static uint32_t look(void *context)
{
	struct rekeyed *r = context;
	struct now now;
	body_clock_read(&now);
	if (!engine_body_carries(r->body->engine, &now, &r->clean))
		return LOOKS_EVERY;
	vm_ask_carry(r->body, LOOKS_EVERY * MILLISECOND);
	return GOES_ON;
}

struct rekeyed *rekeyed_create(struct body *body)
{
	struct rekeyed *r = calloc(1, sizeof *r);
	if (r == NULL)
		return NULL;
	r->body = body;
	if (rounds_join(body->rounds, LOOKS_EVERY, look, r))
		return r;
	rekeyed_destroy(r);
	return NULL;
}

void rekeyed_destroy(struct rekeyed *r)
{
	free(r);
}
