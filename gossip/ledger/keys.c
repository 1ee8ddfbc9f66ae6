#include "gossip/ledger/keys.h"

#include "gossip/core.h"
#include "gossip/ledger/expiry.h"
#include "proto/records/kv_txn.h"

#define ROW_OVERHEAD 64 /* record header, padding, version and time */

static bool has_version(const struct gossip *g, struct bytes key, uint64_t version)
{
	struct kv_row row;
	return version == NO_VERSION || (ledger_kv(g, key, &row) ? row.version : 0) == version;
}

static bool exists(const struct gossip *g, struct bytes key)
{
	return !has_version(g, key, 0);
}

static bool ttl_legal(const struct command *c, duration ttl)
{
	return ttl >= KEY_TTL_MIN && ttl <= KEY_TTL_MAX && c->judged_wall <= NEVER - ttl &&
	       c->key_clock <= NEVER - ttl;
}

void keys_notify(struct gossip *g, enum change_kind kind, const struct command *c, uint64_t index)
{
	uint8_t *copy = effects_room(&g->out, c->key.size + c->value.size, false);
	struct effect *effect = copy == NULL ? NULL : effects_add(&g->out, EFFECT_CHANGED);
	if (effect == NULL) {
		transaction_rows_anew(g); /* Watchers learn that they missed a change. */
		return;
	}
	effect->changed.kind = kind;
	effect->changed.node = kind == CHANGE_MEMBER ? c->subject : c->request.origin;
	if (c->key.size > 0)
		memcpy(copy, c->key.data, c->key.size);
	if (c->value.size > 0)
		memcpy(copy + c->key.size, c->value.data, c->value.size);
	effect->changed.key = (struct bytes){copy, c->key.size};
	effect->changed.value = (struct bytes){copy + c->key.size, c->value.size};
	effect->changed.version = effect->changed.index = index;
	effect->changed.deleted = c->kind == COMMAND_KV_DELETE;
}

static void change(struct gossip *g, uint64_t index, const struct command *c,
                   const struct kv_operation *op)
{
	uint8_t key[KEY_MAX_SIZE + 1];
	struct bytes name = row_key(key, 'k', op->key);
	if (op->kind == KV_CHECK || (op->kind == KV_DELETE && !exists(g, op->key)))
		return;
	expiry_start(g, op->key, c, op->kind == KV_PUT ? op->ttl : 0);
	if (op->kind == KV_DELETE)
		rows_delete(&g->rows, name);
	else
		ledger_put_kv(g, name, &(struct kv_row){index, c->judged_wall, op->value});
	keys_notify(
	    g, CHANGE_KEY,
	    &(struct command){.kind = op->kind == KV_PUT ? COMMAND_KV_PUT : COMMAND_KV_DELETE,
	                      .request = c->request,
	                      .key = op->key,
	                      .value = op->value},
	    index);
}

static enum outcome apply_single(struct gossip *g, uint64_t index, const struct command *c)
{
	bool deletes = c->kind == COMMAND_KV_DELETE || c->kind == COMMAND_KV_EXPIRE;
	bool expires = c->kind == COMMAND_KV_PUT_TTL;
	if (deletes && !exists(g, c->key))
		return LEDGER_NOT_FOUND;
	if (!has_version(g, c->key, c->if_version))
		return LEDGER_VERSION;
	if (expires && !ttl_legal(c, c->ttl))
		return LEDGER_MALFORMED;
	core_trace(g, RULE_KV_CHANGED, 0, 0, (int64_t)index, 0, 0);
	change(g, index, c,
	       &(struct kv_operation){deletes ? KV_DELETE : KV_PUT, c->key, c->value, NO_VERSION,
	                              expires ? c->ttl : 0});
	return LEDGER_DONE;
}

/* The version stays, and watchers are not told. */
static enum outcome apply_refresh(struct gossip *g, const struct command *c)
{
	if (!exists(g, c->key))
		return LEDGER_NOT_FOUND;
	if (!has_version(g, c->key, c->if_version))
		return LEDGER_VERSION;
	if (gossip_kv_expiry(g, c->key) == 0)
		return LEDGER_NO_TTL;
	if (!ttl_legal(c, c->ttl))
		return LEDGER_MALFORMED;
	expiry_start(g, c->key, c, c->ttl);
	return LEDGER_DONE;
}

static enum outcome check_transaction(const struct gossip *g, const struct command *c)
{
	struct bytes rest = c->value;
	uint32_t count = 0, puts = 0;
	bool holds = true;
	for (struct kv_operation op; kv_txn_next(&rest, &op);) {
		puts += op.kind == KV_PUT;
		if (++count > KV_TXN_OPERATIONS_MAX || puts > KV_TXN_PUTS_MAX ||
		    (op.ttl != 0 && !ttl_legal(c, op.ttl)))
			return LEDGER_MALFORMED;
		holds = holds && has_version(g, op.key, op.if_version);
	}
	if (rest.size > 0)
		return LEDGER_MALFORMED;
	return holds ? LEDGER_DONE : LEDGER_VERSION;
}

/* Every condition is judged by the state before the first change. */
static enum outcome apply_transaction(struct gossip *g, uint64_t index, const struct command *c)
{
	struct bytes rest = c->value;
	enum outcome outcome = check_transaction(g, c);
	if (outcome != LEDGER_DONE)
		return outcome;
	core_trace(g, RULE_KV_CHANGED, 0, 0, (int64_t)index, 0, 0);
	for (struct kv_operation op; kv_txn_next(&rest, &op);)
		change(g, index, c, &op);
	return LEDGER_DONE;
}

enum outcome keys_apply(struct gossip *g, uint64_t index, const struct command *c)
{
	expiry_record_clock(g, c);
	if (c->kind == COMMAND_KV_TXN || c->kind == COMMAND_KV_DELETE_PREFIX)
		return apply_transaction(g, index, c);
	if (c->kind == COMMAND_KV_REFRESH)
		return apply_refresh(g, c);
	if (c->kind == COMMAND_KV_EXPIRE && !expiry_is_due(g, c))
		return LEDGER_DONE; /* A put or refresh came first, or it only records the clock. */
	return apply_single(g, index, c);
}

uint64_t keys_growth(const struct gossip *g, const struct command *c)
{
	struct bytes rest = c->value;
	uint64_t bytes = 0;
	for (struct kv_operation op; kv_txn_next(&rest, &op);) {
		if (op.kind == KV_PUT)
			bytes +=
			    op.value.size + (op.key.size + ROW_OVERHEAD) * (op.ttl != 0 ? 2 : 1);
	}
	return bytes;
}
