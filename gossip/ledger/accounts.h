/*
 * accounts.h: users and API tokens. They are registry rows, so backups carry them, but the engine
 * does not write them: it would show their hashes as the arguments of an operation. The same
 * commands write the row of web sessions.
 */
#ifndef ESSAIM_LEDGER_ACCOUNTS_H
#define ESSAIM_LEDGER_ACCOUNTS_H

#include "gossip/ledger/ledger.h"

static inline bool is_account_command(enum command_kind kind)
{
	return kind == COMMAND_ACCOUNT_ADD || kind == COMMAND_ACCOUNT_SET ||
	       kind == COMMAND_ACCOUNT_REMOVE;
}

bool writes_sessions(const struct gossip *g, const struct command *c);
enum outcome accounts_apply(struct gossip *g, uint64_t index, const struct command *c);

#endif
