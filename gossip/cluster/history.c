#include "gossip/cluster/history.h"

#include "gossip/membership/member.h"
#include "proto/text/text.h"

#define HASH_ROW "shash"
#define CLAIMS_ROW "sclaims" /* the index and the hash of each recent CLAIM, newest first */
#define CLAIMS_MAX 32
#define CLAIM_SIZE (2 * sizeof(uint64_t))
#define STATE_LEVEL 7
#define STATE_EVERY 64 /* entries */
#define TELL_GAP (200 * MILLISECOND)

/* ---- the hash ---- */

static uint64_t short_hash(const uint8_t *hash)
{
	return row_number(hash) | 1;
}

static void put(struct gossip *g, const char *key, struct bytes value)
{
	bool done = rows_put(&g->rows, text_bytes(key), value, true);
	assert(done); /* The room is checked before an entry is applied. */
}

static void chain(const struct gossip *g, struct hash *hash, struct bytes next)
{
	struct hash both[2] = {*hash};
	hash_bytes(g->settings.seal, next.data, next.size, &both[1]);
	hash_bytes(g->settings.seal, (const uint8_t *)both, sizeof both, hash);
}

/* The order of rows differs between nodes, so their hashes are combined by XOR. */
static struct hash hash_of_rows(const struct gossip *g)
{
	struct hash sum = {0};
	struct bytes key;
	struct bytes value;
	for (uint32_t cursor = 0; rows_next(&g->rows, &cursor, &key, &value);) {
		struct hash row = {0};
		if (key.data[0] != 'k' && key.data[0] != 'r')
			continue;
		chain(g, &row, key);
		chain(g, &row, value);
		for (size_t i = 0; i < HASH_SIZE; i++)
			sum.bytes[i] ^= row.bytes[i];
	}
	return sum;
}

static bool stored_hash(const struct gossip *g, struct hash *out)
{
	struct bytes row;
	if (!rows_get(&g->rows, text_bytes(HASH_ROW), &row) || row.size != HASH_SIZE)
		return false;
	memcpy(out->bytes, row.data, HASH_SIZE);
	return true;
}

static void note_claim(struct gossip *g, uint64_t index, uint64_t hash)
{
	uint8_t claims[CLAIMS_MAX * CLAIM_SIZE] = {0};
	struct bytes row;
	if (rows_get(&g->rows, text_bytes(CLAIMS_ROW), &row) && row.size == sizeof claims)
		memcpy(claims + CLAIM_SIZE, row.data, sizeof claims - CLAIM_SIZE);
	row_put_number(claims, index);
	row_put_number(claims + sizeof index, hash);
	put(g, CLAIMS_ROW, (struct bytes){claims, sizeof claims});
}

/* The hash at the last CLAIM up to `index`; 0 if that is not recorded. */
static uint64_t claim_before(const struct gossip *g, uint64_t index)
{
	struct bytes row = {0};
	rows_get(&g->rows, text_bytes(CLAIMS_ROW), &row);
	for (size_t at = 0; at + CLAIM_SIZE <= row.size; at += CLAIM_SIZE) {
		if (row_number(row.data + at) <= index)
			return row_number(row.data + at + sizeof index);
	}
	return 0;
}

void history_loaded(struct gossip *g)
{
	struct hash hash;
	g->history.first = 0;
	if (!stored_hash(g, &hash))
		return;
	g->history.first = g->log.applied;
	g->history.recent[g->log.applied % HISTORY_RECENT] = short_hash(hash.bytes);
}

/* Other tables may differ between members that have applied the same log with different releases.
 */
static void chain_state(struct gossip *g, struct hash *hash)
{
	uint8_t sum[sizeof(uint64_t)];
	row_put_number(sum,
	               rows_table_checksum(&g->rows, 'k') + rows_table_checksum(&g->rows, 'r'));
	chain(g, hash, (struct bytes){sum, sizeof sum});
}

void history_applied(struct gossip *g, const struct entry *entry, const struct command *command)
{
	struct hash hash;
	if (level_of(g) < HISTORY_LEVEL)
		return;
	bool begins = !stored_hash(g, &hash);
	if (begins) {
		hash = hash_of_rows(g);
		g->history.first = entry->index;
	}
	chain(g, &hash, entry->command);
	if (level_of(g) >= STATE_LEVEL &&
	    (entry->index % STATE_EVERY == 0 || command->kind == COMMAND_CLAIM ||
	     command->kind == COMMAND_LEVEL))
		chain_state(g, &hash);
	put(g, HASH_ROW, (struct bytes){hash.bytes, HASH_SIZE});
	g->history.recent[entry->index % HISTORY_RECENT] = short_hash(hash.bytes);
	if (begins || command->kind == COMMAND_CLAIM)
		note_claim(g, entry->index, short_hash(hash.bytes));
}

/* ---- comparing ---- */

static bool carries_ledger(enum message_kind kind)
{
	return kind >= MESSAGE_PREPARE && kind <= MESSAGE_SNAPSHOT;
}

/* A restored founder may have gone on as its own only voter, which proves nothing. */
static bool yields(const struct gossip *g)
{
	const struct config *c = &g->durable.config;
	return g->durable.old_self && c->voter_count == 1 && c->voters[0] == g->self;
}

void history_attach(struct gossip *g, node_id to, struct envelope *e)
{
	const struct member *m = member_find(g, to);
	bool probe = (e->kind == MESSAGE_PROBE && e->probe.padding == 0) || e->kind == MESSAGE_ACK;
	if (m == NULL || g->history.first == 0 || e->commit != g->log.applied ||
	    (!probe && !carries_ledger(e->kind)))
		return;
	bool reply = e->kind == MESSAGE_ACK || e->kind == MESSAGE_ACCEPTED;
	if (m->session.compared != e->commit || (reply && m->session.history_wanted))
		e->history = (struct history_point){g->history.recent[e->commit % HISTORY_RECENT],
		                                    claim_before(g, e->commit), yields(g)};
}

void history_differs(struct gossip *g, node_id peer, uint64_t index)
{
	struct member *m = member_find(g, peer);
	if (m->session.differs || index > g->log.applied)
		return;
	m->session.differs = true;
	m->session.compared = 0;
	g->history.doubt = true;
	learner_forget(g);
	core_trace(g, RULE_LEDGER_DIFFERS, peer, 0, (int64_t)index, 0, 0);
}

static void tell_differs(struct gossip *g, struct member *m, uint64_t index)
{
	instant *at = &dispute_of(g, m)->alarms.differs_at;
	struct envelope e = {.kind = MESSAGE_FAREWELL};
	if (yields(g) || (*at != 0 && g->now.boot - *at < TELL_GAP))
		return;
	*at = g->now.boot;
	e.farewell = (struct farewell){FAREWELL_DIFFERS, g->self, index};
	core_send(g, m->id, &e);
}

static void compare(struct gossip *g, struct member *m, uint64_t index, struct history_point theirs)
{
	bool recent = index >= g->history.first && g->log.applied - index < HISTORY_RECENT;
	uint64_t ours = recent ? g->history.recent[index % HISTORY_RECENT] : claim_before(g, index);
	if (ours != 0 && ours != (recent ? theirs.hash : theirs.claim)) {
		history_differs(g, m->id, index);
		tell_differs(g, m, index);
	} else if (index == g->log.applied) {
		m->session.compared = index;
		m->session.differs = false;
	}
}

bool history_admits(struct gossip *g, node_id from, const struct envelope *e)
{
	struct member *m = member_find(g, from);
	if (m == NULL || WEAKENED(g, WEAK_LOG_HASH))
		return true;
	if (e->kind == MESSAGE_PROBE || e->kind == MESSAGE_ACCEPT)
		m->session.history_wanted = e->history.hash != 0;
	if (e->history.hash != 0)
		m->session.yields = e->history.yields;
	if (e->history.hash != 0 && g->history.first != 0 && e->commit <= g->log.applied)
		compare(g, m, e->commit, e->history);
	return !m->session.differs || !(carries_ledger(e->kind) || e->kind == MESSAGE_PERMIT ||
	                                e->kind == MESSAGE_PERMIT_ASK || e->kind == MESSAGE_ENGINE);
}

/* In a large cluster a node seldom talks to the voters, so it asks them while it is in doubt. */
static void ask_voters(struct gossip *g)
{
	const struct config *c = &g->durable.config;
	g->history.ask_at = g->now.boot + SECOND;
	g->history.doubt = false;
	for (uint32_t i = 0; i < g->membership.count; i++) {
		const struct member *m = &g->membership.members[i];
		g->history.doubt |= m->session.differs && member_is_peer(g, m);
	}
	for (uint32_t i = 0; i < c->voter_count; i++) {
		struct member *m = member_find(g, c->voters[i]);
		if (m != NULL && member_is_peer(g, m))
			probe_contact(g, m);
	}
}

void history_tick(struct gossip *g)
{
	const struct config *c = &g->durable.config;
	uint32_t differing = 0;
	if (!g->history.doubt || g->life.stop_persist != 0)
		return;
	for (uint32_t i = 0; i < c->voter_count; i++)
		differing += member_differs(g, c->voters[i]) &&
		             !member_find(g, c->voters[i])->session.yields;
	if (yields(g))
		differing = 1;
	if (differing <= c->voter_count / 2) {
		if (g->now.boot >= g->history.ask_at)
			ask_voters(g);
		return;
	}
	core_trace(g, RULE_DIVERGED, g->self, 0, differing, c->voter_count, 0);
	lease_mute_for_ever(g);
	for (uint32_t i = 0; i < g->membership.count; i++) {
		if (g->membership.members[i].session.differs)
			tell_differs(g, &g->membership.members[i], 0);
	}
	life_end(g, STANDING_DIVERGED);
}
