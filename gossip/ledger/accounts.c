#include "gossip/ledger/accounts.h"

#include "gossip/core.h"
#include "proto/records/account.h"
#include "proto/records/registry.h"
#include "proto/records/session.h"
#include "proto/text/text.h"

static bool names_account(struct bytes key)
{
	return key.size > 1 && key.size <= 1 + ACCOUNT_NAME_MAX &&
	       (key.data[0] == REGISTRY_USER || key.data[0] == REGISTRY_API_TOKEN);
}

static uint32_t count_accounts(const struct gossip *g)
{
	struct kv_view row;
	uint32_t count = 0;
	for (uint32_t cursor = 0; gossip_registry_at(g, &cursor, &row);)
		count += names_account(row.key);
	return count;
}

bool writes_sessions(const struct gossip *g, const struct command *c)
{
	return is_account_command(c->kind) && level_of(g) >= LOGIN_LEVEL &&
	       bytes_are(c->key, SESSIONS_KEY);
}

enum outcome accounts_apply(struct gossip *g, uint64_t index, const struct command *c)
{
	struct kv_view old;
	bool sessions = writes_sessions(g, c);
	if ((!sessions && !names_account(c->key)) ||
	    c->value.size > (sessions ? SESSION_ROW_MAX : ACCOUNT_ROW_MAX))
		return LEDGER_MALFORMED;
	bool exists = gossip_registry(g, c->key, &old);
	if (c->kind == COMMAND_ACCOUNT_ADD && exists)
		return LEDGER_ACCOUNT_EXISTS;
	if (c->kind == COMMAND_ACCOUNT_ADD && !sessions && count_accounts(g) >= ACCOUNTS_MAX)
		return LEDGER_ACCOUNTS_FULL;
	if (c->kind != COMMAND_ACCOUNT_ADD && !exists)
		return LEDGER_ACCOUNT_UNKNOWN;
	if (c->kind == COMMAND_ACCOUNT_SET && old.version != c->if_version)
		return LEDGER_ACCOUNT_CHANGED;
	transaction_change(g, index, c,
	                   &(struct row_change){.key = c->key,
	                                        .removed = c->kind == COMMAND_ACCOUNT_REMOVE,
	                                        .value = c->value});
	return LEDGER_DONE;
}
