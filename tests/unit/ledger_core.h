/*
 * ledger_core.h: the core under test, for tests that call the ledger's functions directly.
 *
 * A direct call leaves its effects in the core's output, where they can be inspected. Only a whole
 * step (alone.h) executes them.
 */
#ifndef ESSAIM_TEST_LEDGER_CORE_H
#define ESSAIM_TEST_LEDGER_CORE_H

#include "gossip/membership/member.h"
#include "tests/unit/peers.h"
#include "tests/unit/variants.h"

#define CLIENT 7
#define STRANGER 7

static struct alone *a;
static struct gossip *g;
static uint64_t last_index; /* of the last call of apply */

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
	last_index = g->log.last;
	effects_begin(&g->out);
}

static inline struct member *peer(uint32_t node)
{
	return member_find(g, alone_id(a, node));
}

/* ---- commands ---- */

static inline struct bytes letters(size_t size)
{
	static uint8_t text[2 * VALUE_MAX_SIZE];
	return (struct bytes){memset(text, 'x', size), size};
}

/* A command on the key or lock "k", or on node 3. */
static inline struct command command_of(enum command_kind kind)
{
	return (struct command){.kind = kind,
	                        .judged_wall = g->now.wall,
	                        .key = text_bytes("k"),
	                        .value = text_bytes("a=b\n"),
	                        .if_version = NO_VERSION,
	                        .ttl = SECOND,
	                        .token = 1,
	                        .token_uses = 1,
	                        .token_expires_wall = NEVER,
	                        .subject = alone_id(a, 3)};
}

/* Changes the rows without an entry in the log. */
static inline enum outcome apply(struct command c)
{
	enum outcome outcome = ledger_apply(g, ++last_index, &c).outcome;
	ledger_tell_gone(g);
	return outcome;
}

/* Submits the command as a local user who waits for one second. */
static inline struct request_id request(struct command c)
{
	alone_step(a, &(struct input){.kind = INPUT_REQUEST, .request = {CLIENT, &c, SECOND, 0}});
	return (struct request_id){g->self, g->durable.incarnation.number, g->route.sequence};
}

/* At a master: submits the command, lets the voters accept it, and returns the answer. */
static inline enum answer_code ask(struct command c)
{
	uint32_t answers = a->answers;
	request(c);
	peers_follow(a, 0);
	assert_int_equal(a->answers, answers + 1);
	return a->answer.code;
}

/* A master that has offered its lease proposes nothing. */
static inline void block_proposals(bool blocked)
{
	g->hand_over.offered_to = blocked ? alone_id(a, 1) : 0;
	g->hand_over.offer_until = g->now.boot + 60 * SECOND;
}

static inline struct member_record newcomer(const char *name)
{
	return (struct member_record){.key = {{9}},
	                              .name = text_bytes(name),
	                              .address = {.family = 4, .ip = {127, 0, 2, 9}, .port = 7800},
	                              .wire_min = WIRE_VERSION_MIN,
	                              .wire_max = WIRE_VERSION_MAX};
}

/* ---- rows and effects ---- */

static inline void set_row(const char *key, struct bytes value)
{
	assert_true(rows_put(&g->rows, text_bytes(key), value, false));
}

/* Valid until the next use. */
static inline struct arena *test_arena(void)
{
	static _Alignas(16) uint8_t memory[ARENA_PACKET_SIZE];
	static struct arena arena = {memory, sizeof memory, 0};
	return &arena;
}

/* Leaves no room for optional effects in the variants "no-bytes" and "no-slots". */
static inline void limit_output(void)
{
	effects_begin(&g->out);
	if (is("no-bytes"))
		g->out.used = EFFECT_BYTES_MAX - EFFECT_BYTES_RESERVED;
	while (is("no-slots") && g->out.count < EFFECTS_LOSSY_MAX)
		effects_add(&g->out, EFFECT_TRACE);
}

static inline uint32_t count_effects(enum effect_kind kind)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < g->out.count; i++)
		count += g->out.list[i].kind == kind;
	return count;
}

/* Fails unless there is exactly one. */
static inline const struct effect *only_effect(enum effect_kind kind)
{
	const struct effect *effect = g->out.list;
	assert_int_equal(count_effects(kind), 1);
	while (effect->kind != kind)
		effect++;
	return effect;
}

static inline uint32_t count_traces(enum rule rule)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < g->out.count; i++)
		count += g->out.list[i].kind == EFFECT_TRACE && g->out.list[i].trace.rule == rule;
	return count;
}

static inline uint32_t count_packets(enum message_kind kind)
{
	uint32_t count = 0;
	for (uint32_t i = 0; i < g->out.count; i++)
		count +=
		    g->out.list[i].kind == EFFECT_PACKET && g->out.list[i].packet.message == kind;
	return count;
}

#endif
