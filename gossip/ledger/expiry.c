#include "gossip/ledger/expiry.h"

#include "gossip/core.h"

#define TABLE 'e'
#define TIME_SIZE 8                 /* big-endian */
#define SCAN_GAP (10 * MILLISECOND) /* A scan visits every row. */
#define DELETES_PER_SCAN 64         /* leaves room in the log for other writes */

static instant decode_time(struct bytes value)
{
	uint64_t wall = 0;
	for (size_t i = 0; i < value.size; i++)
		wall = wall << 8 | value.data[i];
	return (instant)wall;
}

instant gossip_kv_expiry(const struct gossip *g, struct bytes key)
{
	uint8_t name[KEY_MAX_SIZE + 1];
	struct bytes value;
	return rows_get(&g->rows, row_key(name, TABLE, key), &value) ? decode_time(value) : 0;
}

bool expiry_set(struct gossip *g, struct bytes key, instant wall, bool dirty)
{
	uint8_t name[KEY_MAX_SIZE + 1], value[TIME_SIZE];
	if (wall == 0) {
		rows_delete(&g->rows, row_key(name, TABLE, key));
		return true;
	}
	for (int i = 0; i < TIME_SIZE; i++)
		value[i] = (uint8_t)((uint64_t)wall >> (56 - 8 * i));
	g->ledger.expiry.next_wall = instant_min(g->ledger.expiry.next_wall, wall);
	return rows_put(&g->rows, row_key(name, TABLE, key), (struct bytes){value, sizeof value},
	                dirty);
}

static void propose_delete(struct gossip *g, struct bytes key)
{
	struct kv_row row;
	if (!lease_acts(g, &g->now) || !ledger_kv(g, key, &row))
		return;
	struct command c = {.kind = COMMAND_KV_DELETE,
	                    .key = key,
	                    .if_version = row.version,
	                    .judged_wall = g->now.wall};
	uint64_t index = master_propose(g, &c);
	if (index != 0)
		g->ledger.expiry.proposed = index;
}

void expiry_tick(struct gossip *g)
{
	struct expiry *e = &g->ledger.expiry;
	if (g->now.wall < e->next_wall || g->now.boot < e->scan_at || !lease_acts(g, &g->now))
		return;
	if (g->log.applied < e->proposed && e->proposed <= g->log.last)
		return; /* The deletes of the last scan are still under way. */
	struct bytes key, value;
	uint32_t due = 0;
	e->next_wall = NEVER;
	e->scan_at = g->now.boot + SCAN_GAP;
	for (uint32_t cursor = 0;
	     due < DELETES_PER_SCAN && rows_next(&g->rows, &cursor, &key, &value);) {
		if (key.data[0] != TABLE)
			continue;
		instant wall = decode_time(value);
		e->next_wall = instant_min(e->next_wall, wall);
		if (wall <= g->now.wall) {
			propose_delete(g, (struct bytes){key.data + 1, key.size - 1});
			due++;
		}
	}
}
