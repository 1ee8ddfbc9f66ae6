#include "gossip/ledger/writes.h"

#include "gossip/core.h"
#include "gossip/ledger/accounts.h"

#define LEVEL_OF_WRITES 4
#define COUNT_SIZE 8

/* ---- rows ---- */

static struct bytes count_key(uint8_t out[2], enum write_ring ring)
{
	out[0] = 'w';
	out[1] = (uint8_t)ring;
	return (struct bytes){out, 2};
}

static struct bytes page_key(uint8_t out[3], enum write_ring ring, uint64_t page)
{
	out[0] = 'w';
	out[1] = (uint8_t)ring;
	out[2] = (uint8_t)(page % WRITES_PAGES);
	return (struct bytes){out, 3};
}

static uint64_t count_of(const struct gossip *g, enum write_ring ring)
{
	uint8_t key[2];
	struct bytes value;
	uint64_t count = 0;
	if (!rows_get(&g->rows, count_key(key, ring), &value) || value.size != COUNT_SIZE)
		return 0;
	for (size_t i = 0; i < COUNT_SIZE; i++)
		count = count << 8 | value.data[i];
	return count;
}

static void put(struct gossip *g, struct bytes key, struct bytes value)
{
	bool there = rows_put(&g->rows, key, value, true);
	assert(there); /* apply_one saw to the room */
}

static void put_count(struct gossip *g, enum write_ring ring, uint64_t count)
{
	uint8_t key[2], value[COUNT_SIZE];
	for (int i = 0; i < COUNT_SIZE; i++)
		value[i] = (uint8_t)(count >> (8 * (COUNT_SIZE - 1 - i)));
	put(g, count_key(key, ring), (struct bytes){value, sizeof value});
}

static void add(struct gossip *g, enum write_ring ring, const struct write_row *row)
{
	uint8_t key[3], *page = g->ledger.value;
	uint64_t count = count_of(g, ring);
	struct bytes name = page_key(key, ring, count / WRITES_PER_PAGE), before;
	size_t used = 0;
	if (count % WRITES_PER_PAGE != 0 && rows_get(&g->rows, name, &before)) {
		used = before.size;
		memcpy(page, before.data, used);
	}
	size_t size = write_row_encode(row, page + used, WRITE_ROW_MAX);
	assert(size > 0);
	put(g, name, (struct bytes){page, used + size});
	put_count(g, ring, count + 1);
}

/* ---- what is recorded ---- */

/* Elections and what members do by themselves was asked by nobody; the engine has its own audit. */
static bool asked_for(const struct gossip *g, const struct command *c, uint64_t epoch)
{
	if (c->kind == COMMAND_CLAIM) /* of a hand-over; one of a ballot that lost changed nothing */
		return c->who.size > 0 && g->ledger.epoch > epoch;
	return c->kind == COMMAND_SEIZED || (c->request.origin != 0 && !writes_sessions(g, c));
}

/* Programs send these in large numbers, which must not displace the records of administration. */
static bool is_user_data(const struct command *c)
{
	return c->kind == COMMAND_KV_PUT || c->kind == COMMAND_KV_PUT_TTL || c->kind == COMMAND_KV_DELETE ||
	       c->kind == COMMAND_EVENT || c->kind == COMMAND_LOCK_ACQUIRE || c->kind == COMMAND_LOCK_RELEASE ||
	       c->kind == COMMAND_KV_TXN || c->kind == COMMAND_KV_DELETE_PREFIX || c->kind == COMMAND_KV_REFRESH ||
	       c->kind == COMMAND_LOCK_SHARE || c->kind == COMMAND_LOCK_CONFIRM;
}

static bool names_a_key(const struct command *c)
{
	return is_user_data(c) || c->kind == COMMAND_SETTING_PUT || c->kind == COMMAND_LOCK_BREAK ||
	       is_account_command(c->kind);
}

static node_id subject_of(const struct command *c)
{
	if (c->kind == COMMAND_SEIZED)
		return 0;
	if (c->kind == COMMAND_CLAIM)
		return c->owner.node;
	return c->kind == COMMAND_TOKEN_REDEEM ? node_key_id(&c->member.key) : c->subject;
}

void writes_note(struct gossip *g, uint64_t index, const struct command *c, enum outcome outcome,
                 uint64_t epoch)
{
	if (level_of(g) < LEVEL_OF_WRITES || !asked_for(g, c, epoch))
		return;
	struct write_row row = {
		.index = index,
		.epoch = g->ledger.epoch,
		.wall = c->judged_wall,
		.kind = c->kind,
		.outcome = (uint32_t)outcome,
		.from = c->request.origin != 0 ? c->request.origin : c->subject,
		.who = c->who,
		.subject = subject_of(c),
		.token = c->token,
	};
	if (names_a_key(c))
		row.key = (struct bytes){c->key.data,
			c->key.size < WRITE_KEY_MAX ? c->key.size : WRITE_KEY_MAX};
	add(g, is_user_data(c) ? WRITES_OF_KEYS : WRITES_OF_CLUSTER, &row);
}

/* ---- views ---- */

bool gossip_writes_at(const struct gossip *g, enum write_ring ring, uint32_t position,
                      struct arena *arena, struct write_page *out)
{
	uint8_t key[3];
	struct bytes value;
	uint64_t count = count_of(g, ring), last = (count - 1) / WRITES_PER_PAGE;
	if (count == 0 || position >= WRITES_PAGES || position > last)
		return false;
	return rows_get(&g->rows, page_key(key, ring, last - position), &value) &&
	       write_page_decode(value.data, value.size, arena, out);
}

const char *gossip_refusal(uint32_t outcome)
{
	return outcome < LEDGER_OUTCOMES ? outcome_text((enum outcome)outcome)
	                                 : "this version does not know why it was refused";
}
