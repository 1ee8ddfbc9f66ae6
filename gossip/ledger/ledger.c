#include "gossip/ledger/ledger.h"

#include "gossip/core.h"
#include "gossip/ledger/expiry.h"
#include "gossip/ledger/locks.h"

#define CHECKPOINT_EVERY SECOND
#define CHECKPOINT_ROWS 200            /* one command dirties at most TOKENS_MAX rows and a few */
#define CHECKPOINT_BYTES (256u * 1024) /* copied into the effects at a checkpoint */
#define CHECKPOINT_ENTRIES 256         /* a start must find room in the log for what came since */
#define ROW_VALUE_MAX (VALUE_MAX_SIZE + 4096)
#define ENTRY_GROWTH_MAX (COMMAND_MAX_SIZE + 16 * 1024) /* its rows, an audit page and its answer */
#define RETAINED_ENTRIES 512 /* applied entries kept in memory for laggards */

const char *outcome_text(enum outcome outcome)
{
	static const char *const texts[LEDGER_OUTCOMES] = {
		"",
		"the row has another version",
		"there is no such row",
		"the token is unknown",
		"the token was used up",
		"the token was revoked",
		"the token has expired",
		"another member has this name",
		"this node's key was removed from the cluster for ever",
		"this node is already a member",
		"another member's key begins with the same 8 bytes",
		"there is no such member",
		"it is the last node of the cluster",
		"128 tokens are valid, which is the limit: see 'essaim token list' and 'essaim token revoke'",
		"the request is too old to tell whether it was applied",
		"the cluster has as many members as it can have",
		"the joining node's essaim is too old for this cluster: install the version that the members run, then join",
		"the change of key is not signed by the old and by the new key",
		"it was proposed under an epoch that is over",
		"the request is malformed",
		"a node's tags would exceed the limit of 1024 bytes",
		"the lock is held",
		"the ticket has expired or was released",
		"the lock has reached the limit of 128 waiters",
		"the cluster has reached the limit of 1024 lock holders and waiters",
		"the lock is in use with a different number of holders",
		"the key has no TTL; give it one with 'essaim kv put --ttl'",
		"an account of that name exists",
		"there is no account of that name",
		"the account was changed at the same time; repeat the command",
		"the cluster has reached the limit of 256 users and API tokens",
	};
	assert(outcome >= 0 && outcome < LEDGER_OUTCOMES);
	return texts[outcome];
}

enum refusal_cause outcome_cause(enum outcome outcome)
{
	static const enum refusal_cause causes[LEDGER_OUTCOMES] = {
		[LEDGER_VERSION] = CAUSE_VERSION,
		[LEDGER_NOT_FOUND] = CAUSE_NO_KEY,
		[LEDGER_MEMBER_UNKNOWN] = CAUSE_NO_NODE,
		[LEDGER_TOKEN_UNKNOWN] = CAUSE_NOT_FOUND,
		[LEDGER_NAME_TAKEN] = CAUSE_EXISTS,
		[LEDGER_FULL] = CAUSE_LIMIT,
		[LEDGER_TAGS_FULL] = CAUSE_TOO_LARGE,
		[LEDGER_LOCK_HELD] = CAUSE_LOCK_HELD,
		[LEDGER_LOCK_LOST] = CAUSE_LOCK_LOST,
		[LEDGER_WAITERS_FULL] = CAUSE_LIMIT,
		[LEDGER_LOCKS_FULL] = CAUSE_LIMIT,
		[LEDGER_ACCOUNT_EXISTS] = CAUSE_EXISTS,
		[LEDGER_ACCOUNT_UNKNOWN] = CAUSE_NOT_FOUND,
		[LEDGER_ACCOUNT_CHANGED] = CAUSE_CONFLICT,
		[LEDGER_ACCOUNTS_FULL] = CAUSE_LIMIT,
	};
	return causes[outcome];
}

struct bytes row_key(uint8_t *out, char table, struct bytes key)
{
	assert(key.size <= KEY_MAX_SIZE);
	out[0] = (uint8_t)table;
	memcpy(out + 1, key.data, key.size);
	return (struct bytes){out, key.size + 1};
}

struct bytes row_key_id(uint8_t out[9], char table, uint64_t id)
{
	out[0] = (uint8_t)table;
	for (int i = 0; i < 8; i++)
		out[1 + i] = (uint8_t)(id >> (56 - 8 * i));
	return (struct bytes){out, 9};
}

void ledger_init(struct gossip *g, struct carve *memory)
{
	struct ledger *l = &g->ledger;
	l->snapshot_capacity = g->rows.capacity;
	l->snapshot = carve(memory, l->snapshot_capacity);
	l->value = carve(memory, ROW_VALUE_MAX);
	l->checkpoint_at = NEVER;
	locks_init(g, memory);
}

void ledger_loaded(struct gossip *g)
{
	struct bytes key, value;
	uint32_t cursor = 0;
	g->ledger.members = g->ledger.former = g->ledger.tokens = 0;
	g->ledger.expiry = (struct expiry){0};
	locks_loaded(g);
	level_loaded(g);
	history_loaded(g);
	permits_times_changed(g);
	transaction_rows_anew(g);
	while (rows_next(&g->rows, &cursor, &key, &value)) {
		struct member_row row;
		g->ledger.tokens += key.data[0] == 't';
		if (key.data[0] != 'm' ||
		    !member_row_decode(value.data, value.size, &g->row_arena, &row))
			continue;
		g->ledger.members++;
		g->ledger.former += row.state != MEMBER_ACTIVE;
		ledger_name_seen(g, row.record.name);
	}
	turnover_installed(g); /* This frees the slots that new members need. */
	for (cursor = 0; rows_next(&g->rows, &cursor, &key, &value);) {
		struct member_row row;
		if (key.data[0] == 'm' && member_row_decode(value.data, value.size, &g->row_arena, &row))
			members_put(g, &row);
	}
}

/* ---- applying ---- */

void ledger_give_up(struct gossip *g)
{
	if (g->life.stop_persist != 0)
		return;
	core_trace(g, RULE_LEDGER_FULL, g->self, 0, 0, 0, 0);
	life_end(g, STANDING_STOPPED);
}

static void apply_one(struct gossip *g, const struct entry *entry)
{
	struct command command;
	struct result result = {0};
	if (!command_decode(entry->command.data, entry->command.size, &g->command_arena, &command))
		command = (struct command){.kind = COMMAND_NOOP}; /* of a later version: same for all */
	/* Its request is neither answered nor remembered, so a client that still waits can repeat it. */
	if (command.proposed_in != 0 && command.proposed_in < g->ledger.epoch && !WEAKENED(g, WEAK_P3_VOID))
		command = (struct command){.kind = COMMAND_NOOP};
	if (!rows_fit(&g->rows, KEY_MAX_SIZE, ENTRY_GROWTH_MAX)) {
		ledger_give_up(g);
		return;
	}
	result = ledger_apply(g, entry->index, &command);
	history_applied(g, entry, &command);
	rejoin_applied(g, &command);
	g->log.applied = entry->index;
	g->ledger.applied_ballot = entry->ballot;
	g->ledger.unwritten += entry->command.size;
	route_applied(g, &command, &result);
	transaction_applied(g, &command, &result);
	ledger_tell_gone(g);
}

/* Few rows may take many entries: what the store must keep of the log counts as much. */
static bool checkpoint_due(const struct gossip *g)
{
	return g->rows.dirty_count > CHECKPOINT_ROWS || g->rows.dirty_bytes > CHECKPOINT_BYTES ||
	       g->ledger.unwritten > CHECKPOINT_BYTES ||
	       g->log.applied - g->ledger.checkpointed >= CHECKPOINT_ENTRIES;
}

void ledger_catch_up(struct gossip *g)
{
	struct entry entry;
	uint64_t before = g->log.applied;
	while (g->log.applied < g->log.commit && g->standing != STANDING_STOPPED &&
	       log_get(&g->log, g->log.applied + 1, &entry)) {
		if (checkpoint_due(g))
			ledger_checkpoint(g);
		uint64_t applied = g->log.applied;
		apply_one(g, &entry);
		if (g->log.applied == applied)
			break;
	}
	if (g->log.applied == before)
		return;
	if (g->ledger.checkpoint_at == NEVER)
		g->ledger.checkpoint_at = g->now.boot + CHECKPOINT_EVERY;
	if (g->log.applied > RETAINED_ENTRIES)
		log_trim_below(&g->log, g->log.applied - RETAINED_ENTRIES);
	learner_advanced(g);
}

/* ---- checkpoints ---- */

static void note_applied(struct gossip *g)
{
	struct durable *d = &g->durable;
	d->applied = g->log.applied;
	d->rows_checksum = rows_checksum(&g->rows);
	d->applied_ballot = g->ledger.applied_ballot;
	d->applied_epoch = g->ledger.epoch;
	d->applied_claimant = g->ledger.claimant;
	g->ledger.checkpointed = g->log.applied;
	g->ledger.unwritten = 0;
	g->ledger.checkpoint_at = NEVER;
}

void ledger_checkpoint(struct gossip *g)
{
	for (uint32_t i = 0; i < g->rows.dirty_count; i++) {
		struct bytes key, value;
		rows_dirty_at(&g->rows, i, &key, &value);
		persist_row(g, effects_copy(&g->out, key), effects_copy(&g->out, value));
	}
	rows_clean(&g->rows);
	note_applied(g);
	persist_durable(g);
	persist_trim_below(g, g->log.applied);
}

void ledger_tick(struct gossip *g)
{
	locks_tick(g);
	expiry_tick(g);
	if (g->now.boot >= g->ledger.checkpoint_at && g->log.applied > g->ledger.checkpointed)
		ledger_checkpoint(g);
}

instant ledger_deadline(const struct gossip *g)
{
	return instant_min(g->ledger.checkpoint_at, locks_deadline(g));
}

/* ---- snapshots: key size 2, value size 4, key, value; again and again ---- */

#define SNAPSHOT_ROW_HEAD 6

static void put_be(uint8_t *out, uint64_t value, int size)
{
	for (int i = 0; i < size; i++)
		out[i] = (uint8_t)(value >> (8 * (size - 1 - i)));
}

static uint32_t get_be(const uint8_t *in, int size)
{
	uint32_t value = 0;
	for (int i = 0; i < size; i++)
		value = value << 8 | in[i];
	return value;
}

uint64_t row_number(const uint8_t *in)
{
	return (uint64_t)get_be(in, 4) << 32 | get_be(in + 4, 4);
}

void row_put_number(uint8_t *out, uint64_t number)
{
	put_be(out, number, 8);
}

void ledger_pin_snapshot(struct gossip *g)
{
	struct ledger *l = &g->ledger;
	if (l->snapshot_size > 0 && l->snapshot_index == g->log.applied)
		return;
	struct bytes key, value;
	uint32_t cursor = 0, used = 0;
	while (rows_next(&g->rows, &cursor, &key, &value)) {
		assert(used + SNAPSHOT_ROW_HEAD + key.size + value.size <= l->snapshot_capacity);
		put_be(l->snapshot + used, key.size, 2);
		put_be(l->snapshot + used + 2, value.size, 4);
		memcpy(l->snapshot + used + SNAPSHOT_ROW_HEAD, key.data, key.size);
		memcpy(l->snapshot + used + SNAPSHOT_ROW_HEAD + key.size, value.data, value.size);
		used += SNAPSHOT_ROW_HEAD + (uint32_t)(key.size + value.size);
	}
	l->snapshot_size = used;
	l->snapshot_checksum = rows_checksum(&g->rows);
	l->snapshot_index = g->log.applied;
	l->snapshot_epoch = l->epoch;
	l->snapshot_claimant = l->claimant;
	l->snapshot_ballot = l->applied_ballot;
}

/* The next row of a serialised state; false at the end or if malformed (*at < size then). */
static bool snapshot_row(struct bytes state, size_t *at, struct bytes *key, struct bytes *value)
{
	if (state.size - *at < SNAPSHOT_ROW_HEAD)
		return false;
	size_t key_size = get_be(state.data + *at, 2), value_size = get_be(state.data + *at + 2, 4);
	if (key_size < 1 || key_size > KEY_MAX_SIZE + 1 || value_size > ROW_VALUE_MAX ||
	    state.size - *at - SNAPSHOT_ROW_HEAD < key_size + value_size)
		return false;
	*key = (struct bytes){state.data + *at + SNAPSHOT_ROW_HEAD, key_size};
	*value = (struct bytes){key->data + key_size, value_size};
	*at += SNAPSHOT_ROW_HEAD + key_size + value_size;
	return true;
}

/* Bytes that its rows need; 0 if it is empty or malformed. */
static size_t snapshot_room(struct bytes state)
{
	struct bytes key, value;
	size_t at = 0, room = 0;
	while (snapshot_row(state, &at, &key, &value))
		room += rows_record_size((uint32_t)key.size, (uint32_t)value.size);
	return at == state.size ? room : 0;
}

static uint64_t snapshot_checksum(struct bytes state)
{
	struct bytes key, value;
	uint64_t sum = 0;
	for (size_t at = 0; snapshot_row(state, &at, &key, &value);)
		sum += row_checksum(key, value);
	return sum;
}

static void install_log(struct gossip *g, const struct snapshot *head)
{
	if (head->index >= g->log.last) {
		log_reset(&g->log, head->index);
		return;
	}
	/* What was accepted above the snapshot stays: a promise may have to report it. */
	g->log.applied = head->index;
	if (g->log.commit < head->index)
		g->log.commit = head->index;
	log_trim_below(&g->log, head->index);
	g->log.first = head->index + 1;
}

bool ledger_install(struct gossip *g, const struct snapshot *head, struct bytes state)
{
	struct bytes key, value;
	size_t at = 0;
	size_t room = snapshot_room(state);
	if (head->index <= g->log.applied || room == 0)
		return false;
	if (head->checksum != 0 && head->checksum != snapshot_checksum(state)) {
		core_trace(g, RULE_SNAPSHOT_DAMAGED, g->learner.from, 0, 0, 0, 0);
		g->learner.source = member_random(g, g->learner.from);
		return false;
	}
	if (room + ENTRY_GROWTH_MAX > g->rows.capacity) {
		ledger_give_up(g); /* before any row is thrown away */
		return false;
	}
	rows_clear(&g->rows);
	while (snapshot_row(state, &at, &key, &value)) {
		bool put = rows_put(&g->rows, key, value, false);
		assert(put);
	}
	install_log(g, head);
	g->ledger.epoch = head->epoch;
	g->ledger.claimant = head->claimant;
	g->ledger.applied_ballot = head->ballot;
	persist_rows_clear(g);
	for (uint32_t cursor = 0; rows_next(&g->rows, &cursor, &key, &value);)
		persist_row(g, key, value);
	note_applied(g);
	persist_durable(g);
	persist_trim_below(g, head->index);
	ledger_loaded(g);
	return true;
}
