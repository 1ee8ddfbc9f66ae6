/*
 * prepared_core.h: for tests that prepare the state of a lone core and call its modules directly.
 *
 * The effects of a direct call are added to those of the last step, and are never executed. No
 * step may follow a direct call that writes to the store.
 */
#ifndef ESSAIM_TEST_PREPARED_CORE_H
#define ESSAIM_TEST_PREPARED_CORE_H

#include "gossip/membership/member.h"
#include "tests/unit/peers.h"
#include "tests/unit/variants.h"

static struct alone *a;
static struct gossip *g;

static inline int free_core(void **state)
{
	if (a != NULL)
		alone_free(a);
	a = NULL;
	return 0;
}

static inline void begin(struct alone *core)
{
	free_core(NULL);
	a = core;
	g = core->core;
	effects_begin(&g->out);
}

static inline void hear(uint32_t from, struct envelope e)
{
	alone_hear(a, from, &e);
}

/* Moves the clocks without a step. */
static inline void advance(duration length)
{
	a->now.boot += length;
	a->now.raw += length;
	g->now = a->now;
}

static inline struct member *member(uint32_t node)
{
	return member_find(g, alone_id(a, node));
}

/* How often the rule was logged in the last step and since. */
static inline uint32_t traced(enum rule rule)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < g->out.count; i++)
		count += g->out.list[i].kind == EFFECT_TRACE && g->out.list[i].trace.rule == rule;
	return count;
}

/* Appends entries of `size` bytes to the log in memory. They cannot be applied. */
static inline void pad_log(uint32_t count, size_t size)
{
	static uint8_t zeros[COMMAND_MAX_SIZE];
	for (uint32_t i = 0; i < count; i++)
		assert_true(log_put(&g->log, g->log.last + 1, &g->durable.promised,
		                    (struct bytes){zeros, size}));
}

/* The entries of peer_accept, as the answer to a FETCH. */
static inline struct envelope committed_entries(uint64_t first, uint64_t last)
{
	struct accept m = peer_accept(a, first, last).accept;
	return (struct envelope){.kind = MESSAGE_ENTRIES,
	                         .entries = {last, g->durable.config, m.entry_count, m.entries}};
}

#endif
