/*
 * coupling_carries.c: after a node changed its key, the master has the rows that name its old id carried to the new one.
 */
#include "actions/coupling/coupling_inside.h"
#include "actions/vm/rekeyed_rows.h"

static bool any_changed(const struct gossip *g, const struct now *now)
{
	struct member_view member;
	for (uint32_t i = 0; gossip_member_at(g, now, i, &member); i++) {
		if (member.successor != 0)
			return true;
	}
	return false;
}

bool coupling_carries(struct coupling *c, const struct now *now, uint64_t *clean)
{
	struct status_view status;
	gossip_status(c->gossip, now, &status);
	if (!status.self_master || status.applied == *clean || !any_changed(c->gossip, now))
		return false;
	if (rekeyed_left(coupling_view(c, now)))
		return true;
	*clean = status.applied;
	return false;
}
