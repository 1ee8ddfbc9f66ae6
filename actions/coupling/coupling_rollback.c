/*
 * coupling_rollback.c: on a node whose disk went back in time, a missing journal record proves
 * nothing.
 *
 * Only an operation that was open when this process started can have lost records. The node learns
 * which these are by catching up with the master, and takes no orders before that.
 */
#include "actions/coupling/coupling_inside.h"

/* After a start the stored ledger names a master before it is heard; only its messages tell how
 * much is committed. */
bool coupling_ledger_current(const struct gossip *gossip, const struct now *now)
{
	struct status_view status;
	struct member_view master;
	gossip_status(gossip, now, &status);
	return status.master_known &&
	       gossip_member(gossip, now, status.relay != 0 ? status.relay : status.master,
	                     &master) &&
	       master.commit > 0 && status.applied >= master.commit && gossip_caught_up(gossip);
}

void rollback_assess(struct coupling *c)
{
	struct status_view status;
	struct registry_row row;
	if (c->assessed || !c->started)
		return;
	gossip_status(c->gossip, &c->now, &status);
	c->rolled_back =
	    c->rolled_back || status.rolled_back; /* A seizure returns only the vote. */
	c->assessed = !c->rolled_back || coupling_ledger_current(c->gossip, &c->now);
	if (!c->rolled_back || !c->assessed)
		return;
	for (uint32_t cursor = 0; c->view.next_row(c, REGISTRY_OPERATION, &cursor, &row);) {
		if (row.operation->number > c->lost_up_to)
			c->lost_up_to = row.operation->number;
	}
}

uint64_t rollback_seized_at(void *context)
{
	const struct coupling *c = context;
	struct generation_view latest;
	bool seized = gossip_generation_at(c->gossip, 0, &latest) && !latest.restored;
	return seized && latest.dead_count > 0 ? latest.index : 0;
}

bool rollback_journal_lost(void *context, uint64_t operation)
{
	const struct coupling *c = context;
	return c->rolled_back && operation <= c->lost_up_to;
}
