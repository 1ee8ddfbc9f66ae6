#include "gossip/ledger/expiry.h"

#include "gossip/core.h"
#include "proto/text/text.h"

#define TABLE 'e'
#define CLOCK_ROW "skeyclock"
#define CLOCK_LEVEL 6
#define CLOCK_START 1               /* the reading when the cluster reached that level */
#define TIME_SIZE 8                 /* big-endian */
#define SCAN_GAP (10 * MILLISECOND) /* A scan visits every row. */
#define DELETES_PER_SCAN 64         /* leaves room in the log for other writes */
#define GRACE SECOND                /* A waiting request is sent again within 400 ms. */
#define RECORD_EVERY (60 * SECOND)  /* the most that a restart takes off the key clock */

/* Returns 0 if the row has no time in that place. */
static instant time_at(struct bytes value, size_t place)
{
	uint64_t time = 0;
	for (size_t i = place * TIME_SIZE; i < (place + 1) * TIME_SIZE && i < value.size; i++)
		time = time << 8 | value.data[i];
	return (instant)time;
}

static bool put_times(struct gossip *g, struct bytes name, instant first, instant second,
                      bool dirty)
{
	uint8_t value[2 * TIME_SIZE];
	for (int i = 0; i < TIME_SIZE; i++) {
		value[i] = (uint8_t)((uint64_t)first >> (56 - 8 * i));
		value[TIME_SIZE + i] = (uint8_t)((uint64_t)second >> (56 - 8 * i));
	}
	return rows_put(&g->rows, name,
	                (struct bytes){value, second != 0 ? sizeof value : TIME_SIZE}, dirty);
}

/* ---- the key clock ---- */

static instant recorded_clock(const struct gossip *g)
{
	struct bytes value;
	return rows_get(&g->rows, text_bytes(CLOCK_ROW), &value) ? time_at(value, 0) : CLOCK_START;
}

static void advance_clock(struct gossip *g)
{
	struct expiry *e = &g->ledger.expiry;
	bool has_master = level_of(g) >= CLOCK_LEVEL && lease_master(g, &g->now) != 0;
	duration elapsed = instant_min(g->now.boot - e->counted.boot, g->now.raw - e->counted.raw);
	if (e->clock == 0)
		e->clock = recorded_clock(g);
	else if (e->counting && has_master && elapsed > 0 && e->clock < NEVER - elapsed)
		e->clock += elapsed;
	e->counted = g->now;
	e->counting = has_master;
}

void expiry_stamp(struct gossip *g, struct command *c)
{
	c->key_clock = 0;
	if (level_of(g) < CLOCK_LEVEL ||
	    (c->kind != COMMAND_KV_PUT_TTL && c->kind != COMMAND_KV_REFRESH &&
	     c->kind != COMMAND_KV_TXN && c->kind != COMMAND_KV_EXPIRE))
		return;
	advance_clock(g);
	c->key_clock = g->ledger.expiry.clock;
}

void expiry_record_clock(struct gossip *g, const struct command *c)
{
	if (c->key_clock <= 0)
		return;
	bool put = put_times(g, text_bytes(CLOCK_ROW), c->key_clock, 0, true);
	assert(put); /* The room is checked before an entry is applied. */
	/* The master has later readings under way, so its own clock must not go back. */
	if (g->lease.phase == PHASE_MASTER && g->lease.claim_epoch == g->ledger.epoch)
		return;
	g->ledger.expiry.clock = c->key_clock;
	g->ledger.expiry.counted = g->now;
}

/* ---- the rows ---- */

instant gossip_kv_expiry(const struct gossip *g, struct bytes key)
{
	uint8_t name[KEY_MAX_SIZE + 1];
	struct bytes value;
	return rows_get(&g->rows, row_key(name, TABLE, key), &value) ? time_at(value, 0) : 0;
}

/* A key without a reading gets its whole TTL. Both times of day were read from one clock. */
static instant due_at(const struct gossip *g, struct bytes key, struct bytes times)
{
	struct kv_row row;
	if (time_at(times, 1) != 0)
		return time_at(times, 1);
	if (!ledger_kv(g, key, &row))
		return NEVER;
	uint64_t ttl = (uint64_t)time_at(times, 0) - (uint64_t)row.changed_wall;
	return CLOCK_START + (ttl < KEY_TTL_MAX ? (duration)ttl : KEY_TTL_MAX);
}

static instant key_due_at(const struct gossip *g, struct bytes key)
{
	uint8_t name[KEY_MAX_SIZE + 1];
	struct bytes times;
	return key.size > 0 && rows_get(&g->rows, row_key(name, TABLE, key), &times)
	           ? due_at(g, key, times)
	           : NEVER;
}

duration gossip_kv_ttl_left(const struct gossip *g, struct bytes key)
{
	instant due = key_due_at(g, key), clock = g->ledger.expiry.clock;
	if (clock == 0)
		clock = recorded_clock(g);
	return due == NEVER ? 0 : due > clock ? due - clock : 1;
}

static void plan_scan(struct expiry *e, instant wall, instant clock)
{
	e->next_clock = instant_min(e->next_clock, clock);
	e->next_wall = instant_min(e->next_wall, wall);
}

bool expiry_restore(struct gossip *g, struct bytes key, instant wall, duration left)
{
	uint8_t name[KEY_MAX_SIZE + 1];
	instant clock = left > 0 ? CLOCK_START + instant_min(left, KEY_TTL_MAX) : 0;
	g->ledger.expiry = (struct expiry){0};
	return wall == 0 || put_times(g, row_key(name, TABLE, key), wall, clock, false);
}

void expiry_start(struct gossip *g, struct bytes key, const struct command *c, duration ttl)
{
	uint8_t name[KEY_MAX_SIZE + 1];
	if (ttl == 0 || c->judged_wall + ttl == 0) {
		rows_delete(&g->rows, row_key(name, TABLE, key));
		return;
	}
	instant clock = (c->key_clock > 0 ? c->key_clock : CLOCK_START) + ttl;
	plan_scan(&g->ledger.expiry, c->judged_wall + ttl, clock);
	put_times(g, row_key(name, TABLE, key), c->judged_wall + ttl, c->key_clock > 0 ? clock : 0,
	          true);
}

bool expiry_is_due(const struct gossip *g, const struct command *c)
{
	instant due = key_due_at(g, c->key);
	return due != NEVER && due <= c->key_clock;
}

/* ---- at the master ---- */

static void propose(struct gossip *g, struct bytes key, uint64_t version)
{
	struct command c = {.kind =
	                        level_of(g) < CLOCK_LEVEL ? COMMAND_KV_DELETE : COMMAND_KV_EXPIRE,
	                    .key = key,
	                    .if_version = version,
	                    .judged_wall = g->now.wall};
	expiry_stamp(g, &c);
	uint64_t index = lease_acts(g, &g->now) ? master_propose(g, &c) : 0;
	if (index != 0)
		g->ledger.expiry.proposed = index;
}

/* Below CLOCK_LEVEL the key clock stands still, because an older master would not advance it. */
static bool is_over(const struct gossip *g, instant wall, instant clock)
{
	return level_of(g) < CLOCK_LEVEL ? wall <= g->now.wall : clock <= g->ledger.expiry.clock;
}

static void scan(struct gossip *g)
{
	struct expiry *e = &g->ledger.expiry;
	struct bytes key, times;
	uint32_t due = 0;
	e->next_wall = e->next_clock = NEVER;
	for (uint32_t cursor = 0;
	     due < DELETES_PER_SCAN && rows_next(&g->rows, &cursor, &key, &times);) {
		struct bytes name = {key.data + 1, key.size - 1};
		struct kv_row row;
		if (key.data[0] != TABLE)
			continue;
		/* A restored key has a reading even if the level has not risen yet. */
		instant wall = time_at(times, 1) != 0 ? NEVER : time_at(times, 0);
		instant clock = due_at(g, name, times);
		plan_scan(e, wall, clock);
		if (is_over(g, wall, clock) && ledger_kv(g, name, &row)) {
			propose(g, name, row.version);
			due++;
		}
	}
}

void expiry_tick(struct gossip *g)
{
	struct expiry *e = &g->ledger.expiry;
	advance_clock(g);
	if (!lease_acts(g, &g->now)) {
		e->acts_since = 0;
		return;
	}
	if (e->acts_since == 0)
		e->acts_since = g->now.boot;
	if (g->now.boot < e->scan_at || g->now.boot - e->acts_since < GRACE)
		return;
	if (g->log.applied < e->proposed && e->proposed <= g->log.last)
		return; /* The deletes of the last scan are still under way. */
	if (is_over(g, e->next_wall, e->next_clock)) {
		e->scan_at = g->now.boot + SCAN_GAP;
		scan(g);
	} else if (e->next_clock != NEVER && e->clock - recorded_clock(g) >= RECORD_EVERY) {
		e->scan_at = g->now.boot + SCAN_GAP;
		propose(g, (struct bytes){0}, NO_VERSION);
	}
}
