#include "gossip/ledger/capacity.h"

#include "gossip/ledger/accounts.h"
#include "gossip/ledger/expiry.h"
#include "gossip/ledger/keys.h"
#include "gossip/membership/member.h"
#include "gossip/tags.h"
#include "proto/records/lock.h"
#include "proto/records/registry.h"
#include "proto/records/session.h"
#include "proto/text/text.h"

#define KIB 1024u
#define CAPACITY_LEVEL 5
#define ROW_NAME "capacity"
#define ROW_SIZE 8 /* bytes and members, four bytes each, big-endian */
#define LOOK_EVERY SECOND

#define FITS_ANY_NODE (256 * KIB) /* a quarter of the smallest ledger_size */
#define OVERDRAFT (512 * KIB)     /* beyond the size, so that open operations can end */
/* The overdraft, the audit of writes, deleted rows before their checkpoint, and the largest entry.
 */
#define SPARE (2048 * KIB)
#define SPARE_PER_MEMBER (3 * KIB)           /* its own row and its remembered answers */
#define ROW_OVERHEAD 64u                     /* record header, padding, version and time */
#define SYSTEM_ROW 512u                      /* a member's or a token's row, at most */
#define ROWS_PER_ENTRY (ROW_CHANGES_MAX + 3) /* with the audit of writes and the answer */

#define HOW_TO_RAISE "in [limits] on every node and restart them one by one"

/* Each class may fill the ledger further than the one before it. */
enum write_class { WRITE_USER, WRITE_OPERATION, WRITE_ESSENTIAL, WRITE_ALWAYS };

struct demand {
	enum write_class class;
	uint64_t bytes; /* by which the ledger grows, at most */
};

static uint32_t smaller(uint32_t a, uint32_t b)
{
	return a < b ? a : b;
}

uint32_t capacity_memory(const struct gossip_settings *settings)
{
	return settings->ledger_bytes + SPARE +
	       (settings->members_max + FORMER_MAX) * SPARE_PER_MEMBER;
}

bool capacity_holds_restore(const struct gossip *g)
{
	return g->rows.stored <= g->settings.ledger_bytes + OVERDRAFT;
}

/* ---- the agreed capacity ---- */

/* Without a row, `out` is this node's own limits. */
static bool committed(const struct gossip *g, struct node_limits *out)
{
	alignas(16)
	    uint8_t memory[256]; /* The shared row arena may hold a view that is still in use. */
	struct arena arena = {memory, sizeof memory, 0};
	struct bytes value;
	struct kv_row row;
	*out = (struct node_limits){g->settings.ledger_bytes, g->settings.members_max};
	if (!rows_get(&g->rows, text_bytes("s" ROW_NAME), &value) ||
	    !kv_row_decode(value.data, value.size, &arena, &row) || row.value.size != ROW_SIZE)
		return false;
	*out = (struct node_limits){0};
	for (int i = 0; i < ROW_SIZE / 2; i++) {
		out->ledger_bytes = out->ledger_bytes << 8 | row.value.data[i];
		out->members_max = out->members_max << 8 | row.value.data[ROW_SIZE / 2 + i];
	}
	return true;
}

/* What one member allows. A report that is missing (0) or below the use leaves the limit as it is.
 */
static uint32_t allowed(uint32_t reported, uint32_t present, uint32_t used)
{
	return reported == 0 || (reported < present && reported < used) ? present : reported;
}

struct agreement {
	struct node_limits limits;
	node_id smallest; /* the member that holds the size down; 0: all allow the same */
};

static struct agreement agreed(const struct gossip *g)
{
	struct node_limits present;
	struct agreement out = {{g->settings.ledger_bytes, g->settings.members_max}, g->self};
	bool equal = true;
	committed(g, &present);
	for (uint32_t i = 0; i < g->membership.count; i++) {
		const struct member *m = &g->membership.members[i];
		if (!member_is_active(m) || m->id == g->self)
			continue;
		uint32_t bytes =
		    allowed(m->limits.ledger_bytes, present.ledger_bytes, g->rows.stored);
		uint32_t members =
		    allowed(m->limits.members_max, present.members_max, turnover_members(g));
		equal = equal && bytes == g->settings.ledger_bytes;
		if (bytes < out.limits.ledger_bytes)
			out.smallest = m->id;
		out.limits.ledger_bytes = smaller(out.limits.ledger_bytes, bytes);
		out.limits.members_max = smaller(out.limits.members_max, members);
	}
	if (equal)
		out.smallest = 0;
	return out;
}

void capacity_tick(struct gossip *g)
{
	if (g->now.boot < g->ledger.capacity_at || level_of(g) < CAPACITY_LEVEL ||
	    !lease_acts(g, &g->now) || g->hand_over.offered_to != 0)
		return;
	g->ledger.capacity_at = g->now.boot + LOOK_EVERY;
	struct node_limits present;
	struct agreement next = agreed(g);
	bool recorded =
	    committed(g, &present) || (g->rows.stored < FITS_ANY_NODE && next.smallest == 0);
	if (recorded && next.limits.ledger_bytes == present.ledger_bytes &&
	    next.limits.members_max == present.members_max)
		return;
	uint8_t value[ROW_SIZE];
	for (int i = 0; i < ROW_SIZE / 2; i++) {
		value[i] = (uint8_t)(next.limits.ledger_bytes >> (24 - 8 * i));
		value[ROW_SIZE / 2 + i] = (uint8_t)(next.limits.members_max >> (24 - 8 * i));
	}
	/* The name is not in the table of settings, so no user can set it and no backup carries it.
	 */
	struct command c = {
	    .kind = COMMAND_SETTING_PUT, .judged_wall = g->now.wall, .if_version = NO_VERSION};
	c.key = text_bytes(ROW_NAME);
	c.value = (struct bytes){value, sizeof value};
	master_propose(g, &c);
}

/* ---- the limits of each class ---- */

static uint32_t byte_limit(const struct gossip *g, uint32_t size, enum write_class class)
{
	uint32_t for_users = size - smaller(size / 8 + VALUE_MAX_SIZE + WRITES_ROOM, size / 2);
	if (class == WRITE_USER)
		return for_users;
	if (level_of(g) < CAPACITY_LEVEL) /* Older releases have no memory beyond the size. */
		return for_users + (size - for_users) / (class == WRITE_OPERATION ? 4 : 2);
	return class == WRITE_OPERATION ? size : size + OVERDRAFT;
}

/* Older releases abort when their index, which has a slot for every 128 bytes, is three quarters
 * full. */
static uint32_t row_limit(const struct gossip *g, uint32_t size, enum write_class class)
{
	if (level_of(g) >= CAPACITY_LEVEL)
		return 0;
	uint32_t slots = 1024;
	while (slots < size / 128)
		slots *= 2;
	uint32_t rows = slots / 4 * 3;
	return rows - rows / (16u << class);
}

void gossip_ledger_use(const struct gossip *g, struct ledger_use *out)
{
	struct agreement agreement = agreed(g);
	uint32_t size = agreement.limits.ledger_bytes;
	*out = (struct ledger_use){
	    .used_bytes = g->rows.stored,
	    .user_limit_bytes = byte_limit(g, size, WRITE_USER),
	    .capacity_bytes = size,
	    .rows = g->rows.count,
	    .user_limit_rows = row_limit(g, size, WRITE_USER),
	    .members = turnover_members(g),
	    .members_max = agreement.limits.members_max,
	    .smallest = agreement.smallest,
	};
}

/* ---- what a command needs ---- */

static struct demand put_demand(const struct gossip *g, const struct command *c)
{
	struct kv_row old;
	if (!ledger_kv(g, c->key, &old))
		return (struct demand){WRITE_USER, c->key.size + c->value.size + ROW_OVERHEAD};
	if (c->value.size <= old.value.size)
		return (struct demand){WRITE_ESSENTIAL,
		                       0}; /* Only its version can become longer. */
	return (struct demand){WRITE_USER, c->value.size - old.value.size + ROW_OVERHEAD};
}

static struct demand transaction_demand(const struct gossip *g, const struct command *c)
{
	struct demand out = {WRITE_OPERATION, 0};
	for (uint32_t i = 0; i < c->change_count; i++) {
		const struct row_change *change = &c->changes[i];
		struct kv_view old;
		bool exists = gossip_registry(g, change->key, &old);
		if (exists && (change->removed || change->key.data[0] == REGISTRY_OPERATION))
			out.class = WRITE_ESSENTIAL;
		if (!change->removed)
			out.bytes += change->key.size + change->value.size + ROW_OVERHEAD;
	}
	if (out.bytes == 0)
		out.class = WRITE_ALWAYS;
	return out;
}

static bool adds_member(const struct gossip *g, const struct command *c)
{
	return (c->kind == COMMAND_TOKEN_REDEEM || c->kind == COMMAND_MEMBER_REKEY) &&
	       member_key(g, node_key_id(&c->member.key)) == NULL;
}

/* From level 6, a new key for a present member takes no further place. */
static bool takes_a_place(const struct gossip *g, const struct command *c)
{
	struct token_row token;
	if (level_of(g) < TURNOVER_LEVEL)
		return adds_member(g, c);
	return c->kind == COMMAND_TOKEN_REDEEM && !member_active(g, node_key_id(&c->member.key)) &&
	       !(ledger_token(g, c->token, &token) && token.replaces != 0);
}

static bool sets_a_tag(const struct command *c)
{
	struct tag_set set = {0};
	return tag_set_apply(&set, c->value, NULL) < 0 || set.size > 0;
}

/* A full ledger takes no new session, but still takes a log-out or the use of a code. */
static struct demand sessions_demand(const struct gossip *g, const struct command *c)
{
	struct kv_view old;
	size_t before = gossip_registry(g, c->key, &old) ? old.value.size : 0;
	if (c->value.size <= before + SESSION_ROW_SLACK)
		return (struct demand){WRITE_ALWAYS, 0};
	return (struct demand){WRITE_OPERATION, c->value.size - before + ROW_OVERHEAD};
}

static struct demand demand_of(const struct gossip *g, const struct command *c)
{
	if (writes_sessions(g, c))
		return sessions_demand(g, c);
	if (c->kind == COMMAND_KV_PUT)
		return put_demand(g, c);
	if (c->kind == COMMAND_KV_PUT_TTL && gossip_kv_expiry(g, c->key) != 0)
		return put_demand(g, c);
	if (c->kind == COMMAND_KV_PUT_TTL)
		return (struct demand){WRITE_USER,
		                       put_demand(g, c).bytes + c->key.size + ROW_OVERHEAD};
	if (c->kind == COMMAND_MEMBER_TAGS && sets_a_tag(c))
		return (struct demand){WRITE_OPERATION,
		                       2 * (NAME_MAX_SIZE + c->value.size + ROW_OVERHEAD)};
	if (c->kind == COMMAND_KV_TXN && keys_growth(g, c) > 0)
		return (struct demand){WRITE_USER, keys_growth(g, c)};
	if (c->kind == COMMAND_LOCK_ACQUIRE || c->kind == COMMAND_LOCK_SHARE)
		return (struct demand){WRITE_OPERATION, LOCK_ROW_MAX + ROW_OVERHEAD};
	if (c->kind == COMMAND_REGISTRY)
		return transaction_demand(g, c);
	if (c->kind == COMMAND_TOKEN_CREATE || c->kind == COMMAND_ACCOUNT_ADD || adds_member(g, c))
		return (struct demand){WRITE_ESSENTIAL,
		                       SYSTEM_ROW}; /* Their numbers are limited, too. */
	return (struct demand){WRITE_ALWAYS, 0};
}

static bool bytes_admit(const struct gossip *g, const struct agreement *agreement,
                        struct demand demand, struct error *out_why)
{
	uint64_t under_way = log_bytes_above(&g->log, g->log.applied) +
	                     (g->log.last - g->log.applied) * ROW_CHANGES_MAX * ROW_OVERHEAD;
	uint32_t size = agreement->limits.ledger_bytes;
	uint32_t limit = byte_limit(g, size, demand.class);
	if (g->rows.stored + under_way + demand.bytes <= limit)
		return true;
	error_set(
	    out_why, 0,
	    "the ledger is full: %u of %u KiB are used, and this write may fill it to %u KiB; "
	    "delete keys with 'essaim kv delete', or raise ledger_size " HOW_TO_RAISE "%s%s",
	    g->rows.stored / KIB, size / KIB, limit / KIB,
	    agreement->smallest == 0 ? "" : "; smallest: ", gossip_name(g, agreement->smallest));
	error_cause(out_why, CAUSE_LEDGER_FULL);
	return false;
}

bool capacity_admits(struct gossip *g, const struct command *c, struct error *out_why)
{
	struct demand demand = demand_of(g, c);
	if (!turnover_admits(g, c, out_why))
		return false;
	if (demand.class == WRITE_ALWAYS && !takes_a_place(g, c))
		return true;
	struct agreement agreement = agreed(g);
	uint64_t under_way = g->log.last - g->log.applied;
	uint32_t rows = row_limit(g, agreement.limits.ledger_bytes, demand.class);
	if (takes_a_place(g, c) &&
	    turnover_members(g) + under_way >= agreement.limits.members_max) {
		error_set(
		    out_why, 0,
		    "the member table has no room for another node key: members_max is %u%s; raise "
		    "it " HOW_TO_RAISE,
		    agreement.limits.members_max,
		    level_of(g) < TURNOVER_LEVEL
			? " and counts former members until all are upgraded"
			: "");
		return false;
	}
	if (c->kind == COMMAND_TOKEN_CREATE && ledger_tokens_full(g, g->now.wall)) {
		error_set(out_why, 0, "%s", outcome_text(LEDGER_FULL));
		error_cause(out_why, CAUSE_LIMIT);
		return false;
	}
	if (rows != 0 && demand.bytes > 0 &&
	    g->rows.count + (under_way + 1) * ROWS_PER_ENTRY > rows) {
		error_set(
		    out_why, 0,
		    "the ledger is full: it has %u records, and the limit is %u while a member "
		    "runs an older "
		    "essaim; delete keys with 'essaim kv delete', or upgrade every member",
		    g->rows.count, rows);
		error_cause(out_why, CAUSE_LEDGER_FULL);
		return false;
	}
	return bytes_admit(g, &agreement, demand, out_why);
}
