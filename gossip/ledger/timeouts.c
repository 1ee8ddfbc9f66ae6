#include "gossip/ledger/timeouts.h"

#include "gossip/core.h"

#define TIMEOUT_EPOCH_LEVEL 6

uint64_t timeout_propose(struct gossip *g, struct command *c)
{
	if (level_of(g) == TIMEOUT_EPOCH_LEVEL)
		c->if_version = g->lease.claim_epoch;
	return master_propose(g, c);
}

bool timeout_is_void(const struct gossip *g, const struct command *c)
{
	bool is_timeout = c->request.origin == 0 &&
	                  (c->kind == COMMAND_LOCK_RELEASE || c->kind == COMMAND_LOCK_IDLE ||
	                   c->kind == COMMAND_MEMBER_LEAVE);
	return is_timeout && c->if_version != 0 && c->if_version != NO_VERSION &&
	       c->if_version != g->ledger.epoch;
}
