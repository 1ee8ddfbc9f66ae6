/* lease_calls.h: calls the functions of a lone core directly, and inspects their effects. */
#ifndef ESSAIM_TEST_LEASE_CALLS_H
#define ESSAIM_TEST_LEASE_CALLS_H

#include "gossip/membership/member.h"
#include "tests/unit/peers.h"
#include "tests/unit/stored_state.h"

static struct alone *a;
static struct gossip *g;
static struct lease *l;

static inline int free_core(void **state)
{
	if (a != NULL)
		alone_free(a);
	a = NULL;
	return 0;
}

/* Moves the clocks without running a step, and discards the effects so far. */
static inline void advance(duration time)
{
	a->now.boot += time;
	a->now.raw += time;
	g->now = a->now;
	effects_begin(&g->out);
}

static inline void begin(struct alone *core)
{
	free_core(NULL);
	a = core;
	g = core->core;
	l = &g->lease;
	advance(0);
}

static inline node_id id(uint32_t node)
{
	return alone_id(a, node);
}

static inline void hear(uint32_t from, struct envelope e)
{
	alone_hear(a, from, &e);
}

static inline void tick_after(duration time)
{
	advance(time);
	alone_step(a, &(struct input){.kind = INPUT_TICK});
}

/* This and traced() see the effects since the last step began, or since advance(). */
static inline bool queued(uint32_t to, enum message_kind kind)
{
	for (const struct effect *e = g->out.list; e < g->out.list + g->out.count; e++) {
		if (e->kind == EFFECT_PACKET && e->packet.to_node == id(to) &&
		    e->packet.message == kind)
			return true;
	}
	return false;
}

static inline bool traced(enum rule rule)
{
	for (const struct effect *e = g->out.list; e < g->out.list + g->out.count; e++) {
		if (e->kind == EFFECT_TRACE && e->trace.rule == rule)
			return true;
	}
	return false;
}

/* The last such message that a whole step has sent. */
static inline const struct envelope *last_sent(uint32_t to, enum message_kind kind)
{
	const struct sent *sent = alone_last(a, to, kind);
	assert(sent != NULL);
	return &sent->e;
}

static inline uint64_t propose(void)
{
	return master_propose(g, &(struct command){.kind = COMMAND_NOOP, .if_version = NO_VERSION});
}

/* Nodes 1 and 2, a majority, give the same reply. */
static inline void majority_replies(struct accepted reply)
{
	master_on_accepted(g, id(1), &reply);
	master_on_accepted(g, id(2), &reply);
}

#endif
