#include "node/upkeep/vm_restart.h"

#include <stdlib.h>

#include "node/body_clock.h"
#include "node/rounds.h"
#include "node/runner/engine_body.h"
#include "node/upkeep/vm_ask.h"
#include "node/upkeep/vm_guard.h"

#define FIRST_LOOK 1000 /* ms */

struct vm_restart {
	struct body *body;
};

static uint32_t look(void *context)
{
	struct vm_restart *b = context;
	struct ha *ha = vm_guard_ha(b->body->vm_guard);
	struct now now;
	body_clock_read(&now);
	duration wait = ha_failover_step(ha, engine_body_view(b->body->engine, &now), &now);
	vm_ask_ha(b->body, ha);
	return (uint32_t)(wait / MILLISECOND);
}

struct vm_restart *vm_restart_create(struct body *body)
{
	struct vm_restart *r = calloc(1, sizeof *r);
	if (r == NULL)
		return NULL;
	r->body = body;
	if (rounds_join(body->rounds, FIRST_LOOK, look, r))
		return r;
	vm_restart_destroy(r);
	return NULL;
}

void vm_restart_destroy(struct vm_restart *r)
{
	free(r);
}
