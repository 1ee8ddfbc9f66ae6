#include "gossip/cluster/turnover.h"

#include "gossip/ledger/timeouts.h"
#include "gossip/membership/member.h"
#include "gossip/settings.h"
#include "proto/records/drbd_row.h"
#include "proto/records/host.h"
#include "proto/text/text.h"

#define DELETIONS_MAX 32 /* by one entry; an upgraded cluster may have thousands of records */

uint32_t turnover_members(const struct gossip *g)
{
	return level_of(g) >= TURNOVER_LEVEL ? members_active(g) : g->membership.count;
}

/* Registry rows hold a node as a protobuf fixed64, which is little-endian. */
static bool names_node(struct bytes value, node_id id)
{
	node_id window = 0;
	for (size_t i = 0; i < value.size; i++) {
		window = window >> 8 | (node_id)value.data[i] << 56;
		if (window == id)
			return true;
	}
	return false;
}

/* Any row that names it counts, whatever its kind, except for those that only report. */
static bool has_resources(const struct gossip *g, node_id id)
{
	struct kv_view row;
	for (uint32_t cursor = 0; gossip_registry_at(g, &cursor, &row);) {
		uint8_t kind = row.key.data[0];
		if (kind != REGISTRY_AUDIT && kind != REGISTRY_HOST && kind != REGISTRY_PERMIT &&
		    kind != REGISTRY_JOB && names_node(row.value, id))
			return true;
	}
	return false;
}

/* ---- records of former members ---- */

struct former {
	bool has_successor; /* It is deleted last, and only if no row needs it. */
	uint64_t index;
	node_id id;
};

static bool goes_before(const struct former *a, const struct former *b)
{
	if (a->has_successor != b->has_successor)
		return b->has_successor;
	return a->index != b->index ? a->index < b->index : a->id < b->id;
}

/* Rows that name an earlier key find the member through the chain of successors. */
static bool is_link(const struct gossip *g, node_id id)
{
	for (uint32_t i = 0; i < g->membership.count; i++) {
		if (g->membership.members[i].successor == id)
			return true;
	}
	return has_resources(g, id);
}

static node_id oldest_former(struct gossip *g, uint64_t before)
{
	struct former oldest = {0};
	struct bytes key;
	struct bytes value;
	for (uint32_t cursor = 0; rows_next(&g->rows, &cursor, &key, &value);) {
		struct member_row row;
		if (key.data[0] != 'm' ||
		    !member_row_decode(value.data, value.size, &g->row_arena, &row) ||
		    row.state == MEMBER_ACTIVE || row.changed_index >= before)
			continue;
		struct former f = {row.successor != 0, row.changed_index,
		                   node_key_id(&row.record.key)};
		if ((oldest.id == 0 || goes_before(&f, &oldest)) &&
		    !(f.has_successor && is_link(g, f.id)))
			oldest = f;
	}
	return oldest.id;
}

void turnover_compact(struct gossip *g, uint64_t index)
{
	uint8_t key[1 + sizeof(node_id)];
	if (level_of(g) < TURNOVER_LEVEL)
		return;
	for (int i = 0; i < DELETIONS_MAX && g->ledger.former > FORMER_MAX; i++) {
		node_id id = oldest_former(g, index);
		if (id == 0)
			return;
		rows_delete(&g->rows, row_key_id(key, 'm', id));
		rows_delete(&g->rows, row_key_id(key, 'o', id));
		g->ledger.members--;
		g->ledger.former--;
		member_release(g, member_find(g, id));
	}
}

void turnover_installed(struct gossip *g)
{
	uint8_t key[1 + sizeof(node_id)];
	struct bytes value;
	for (uint32_t i = 0; level_of(g) >= TURNOVER_LEVEL && i < g->membership.count; i++) {
		struct member *m = &g->membership.members[i];
		/* A joiner's first snapshot may be older than the peers that it was told of. */
		bool was_listed = m->admitted != 0 || g->ledger.former >= FORMER_MAX;
		if (was_listed && m->id != g->self &&
		    !rows_get(&g->rows, row_key_id(key, 'm', m->id), &value))
			member_release(g, m);
	}
}

/* ---- node replace ---- */

static bool declared_dead(struct gossip *g, node_id id)
{
	uint8_t key[1 + HOST_NAME_SIZE] = {REGISTRY_HOST};
	struct kv_view row;
	struct host_row host;
	alignas(max_align_t) uint8_t memory[4 * HOST_ROW_MAX];
	struct arena arena = {memory, sizeof memory, 0};
	host_name(id, key + 1);
	return gossip_registry(g, (struct bytes){key, sizeof key}, &row) &&
	       host_row_decode(row.value, &arena, &host) && host.dead;
}

static bool outdate_copy(struct gossip *g, uint64_t index, node_id old, const struct kv_view *found)
{
	struct drbd_row row;
	uint8_t key[KEY_MAX_SIZE + 1];
	uint8_t value[DRBD_ROW_MAX];
	if (found->key.data[0] != REGISTRY_DRBD || !drbd_row_decode(found->value, &row))
		return false;
	struct drbd_copy *copy = &row.copies[gossip_known_as(g, row.copies[1].node) == old];
	if (gossip_known_as(g, copy->node) != old || copy->outdated == index)
		return false;
	copy->outdated = index;
	struct kv_row next = {
	    index, found->changed_wall, {value, drbd_row_encode(&row, value, sizeof value)}};
	if (next.value.size == 0)
		return false;
	ledger_put_kv(g, row_key(key, 'r', found->key), &next);
	return true;
}

void turnover_outdate_copies(struct gossip *g, uint64_t index, node_id old)
{
	struct kv_view row;
	for (uint32_t cursor = 0; gossip_registry_at(g, &cursor, &row);) {
		if (outdate_copy(g, index, old, &row))
			cursor = 0; /* A change invalidates the cursor. */
	}
	transaction_rows_anew(g);
}

static bool table_is_full(struct gossip *g, const struct command *c)
{
	bool adds = c->kind == COMMAND_TOKEN_REDEEM || c->kind == COMMAND_MEMBER_REKEY;
	struct ledger_use use;
	if (!adds || g->ledger.former <= FORMER_MAX || level_of(g) < TURNOVER_LEVEL)
		return false;
	gossip_ledger_use(g, &use);
	return g->ledger.members + (g->log.last - g->log.applied) >= use.members_max + FORMER_MAX &&
	       oldest_former(g, UINT64_MAX) == 0;
}

static node_id replaced_by(const struct gossip *g, const struct command *c)
{
	struct token_row token;
	if (c->kind == COMMAND_TOKEN_CREATE)
		return bytes_are(c->key, TOKEN_REPLACES) ? c->subject : 0;
	bool joins =
	    c->kind == COMMAND_TOKEN_REDEEM && !member_active(g, node_key_id(&c->member.key));
	return joins && ledger_token(g, c->token, &token) ? token.replaces : 0;
}

bool turnover_admits(struct gossip *g, const struct command *c, struct error *out_why)
{
	node_id old = replaced_by(g, c);
	const char *name = gossip_name(g, old);
	if (table_is_full(g, c)) {
		error_set(out_why, 0,
		          "the member table is full of former members' keys that are still needed: "
		          "raise members_max in [limits] on every node");
		return false;
	}
	if (old == 0)
		return true;
	if (level_of(g) < TURNOVER_LEVEL)
		level_error(g, TURNOVER_LEVEL, out_why);
	else if (!member_active(g, old))
		error_set(out_why, 0, "'%s' is no longer a member: join with an ordinary token",
		          name);
	else if (member_reachable(g, old, true))
		error_set(out_why, 0, "'%s' is running, so it cannot be replaced", name);
	else if (!declared_dead(g, old))
		error_set(out_why, 0,
		          "'%s' may still run its machines: make sure that it is off, then run "
		          "'essaim node declare-dead %s'",
		          name, name);
	else
		return true;
	return false;
}

/* ---- forget-after ---- */

/* Rows may name an earlier key of the member. */
static bool is_needed(const struct gossip *g, node_id id)
{
	for (uint32_t i = 0; i < g->membership.count; i++) {
		node_id alias = g->membership.members[i].id;
		if (gossip_known_as(g, alias) == id && has_resources(g, alias))
			return true;
	}
	return false;
}

static bool is_overdue(const struct gossip *g, const struct member *m, duration limit)
{
	return member_is_active(m) && m->state == UNREACHABLE && g->now.boot - m->since >= limit &&
	       !m->session.diverged && m->role != ROLE_WITNESS &&
	       config_position(&g->durable.config, m->id) < 0 && m->id != g->voters.training;
}

void turnover_tick(struct gossip *g)
{
	struct turnover *t = &g->turnover;
	if (g->now.boot < t->look_at || !lease_acts(g, &g->now) || g->hand_over.offered_to != 0)
		return;
	t->look_at = g->now.boot + SECOND;
	duration limit = settings_number(g, SETTING_FORGET_AFTER);
	if (t->epoch != g->lease.claim_epoch) {
		t->epoch = g->lease.claim_epoch;
		t->master_since = g->now.boot;
	}
	/* Before it was master, this node may have been the one that was cut off. */
	if (g->now.boot - t->master_since < limit)
		return;
	for (uint32_t i = 0; limit != 0 && i < g->membership.count; i++) {
		t->cursor = (t->cursor + 1) % g->membership.count;
		const struct member *m = &g->membership.members[t->cursor];
		if (!is_overdue(g, m, limit))
			continue;
		struct command c = {.kind = COMMAND_MEMBER_LEAVE,
		                    .judged_wall = g->now.wall,
		                    .if_version = NO_VERSION,
		                    .subject = m->id};
		if (!is_needed(g, m->id) && timeout_propose(g, &c) != 0)
			core_trace(g, RULE_FORGETTING, c.subject, 0, 0, 0, 0);
		return; /* Each candidate costs a pass over the registry. */
	}
}
