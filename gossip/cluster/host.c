#include "gossip/cluster/host.h"

#include "gossip/core.h"
#include "gossip/membership/addresses.h"

/* Peers greet a lost member every second, or each of them every 5 s in a larger cluster. */
#define LISTEN_FOR (5 * SECOND)

static bool conflict(uint64_t recorded, uint64_t present)
{
	return recorded != 0 && present != 0 && recorded != present;
}

bool host_differs(const struct gossip *g)
{
	bool same_boot =
	    g->settings.host.boot != 0 && g->settings.host.boot == g->durable.host.boot;
	return !WEAKENED(g, WEAK_HOST_IDENTITY) && !same_boot &&
	       (conflict(g->durable.host.hardware, g->settings.host.hardware) ||
	        conflict(g->durable.host.system, g->settings.host.system));
}

void host_record(struct gossip *g)
{
	g->durable.host.boot = g->settings.host.boot;
	if (g->settings.host.hardware != 0)
		g->durable.host.hardware = g->settings.host.hardware;
	if (g->settings.host.system != 0)
		g->durable.host.system = g->settings.host.system;
}

void host_moved(struct gossip *g)
{
	if (!g->life.other_host)
		return;
	g->durable.host = g->settings.host;
	g->durable.host_unsettled = true;
	life_restart(g);
}

static void look_at_address(struct gossip *g)
{
	struct address recorded;
	bool was_listed = g->host_wait.looked_index != 0;
	g->host_wait.looked_index = g->log.applied;
	g->host_wait.moved = addresses_moved(g, &recorded);
	if (!g->host_wait.moved || g->durable.host_unsettled)
		return;
	core_trace(g, RULE_HOST_UNSETTLED, g->self, 0, 0, 0, 0);
	g->durable.host_unsettled = true;
	persist_durable(g);
	/*
	 * The ledger has moved this node, so a copy has run, perhaps under the same incarnation
	 * number. Its facts would then hide ours for ever, including our address. A new incarnation
	 * ends them.
	 */
	if (was_listed)
		life_restart(g);
}

/* The latest moment at which the present master is known to have served this node. False: none. */
static bool served_at(const struct gossip *g, struct now *out)
{
	const struct permits *p = &g->permits;
	*out = g->now;
	if (!p->wanted || level_of(g) < PERMIT_LEVEL)
		return lease_master(g, &g->now) != 0 && gossip_caught_up(g);
	out->boot = p->until.boot - p->lasts;
	out->raw = p->until.raw - p->lasts;
	return p->live && g->log.applied >= p->index;
}

void host_tick(struct gossip *g)
{
	struct host_wait *w = &g->host_wait;
	struct now served;
	if (g->settings.copy_check && w->looked_index != g->log.applied)
		look_at_address(g);
	if (!g->durable.host_unsettled || !served_at(g, &served))
		return;
	if (w->epoch != g->ledger.epoch) {
		w->epoch = g->ledger.epoch;
		w->over = deadline_in(&g->now, permits_wait(g));
	}
	if (w->moved || !deadline_over(&w->over, &served) ||
	    !deadline_over(&g->permits.old_times_over, &served))
		return;
	w->epoch = 0;
	g->durable.host_unsettled = false;
	persist_durable(g);
}

bool gossip_may_start_machines(const struct gossip *g, const struct now *now)
{
	/* A sole voter needs nobody's consent, so only its peers' packets can show that its disk is
	 * old. */
	bool listens = g->settings.copy_check && g->durable.config.voter_count == 1 &&
	               !g->life.founding && now->boot - g->life.member_since < LISTEN_FOR;
	return g->standing == STANDING_MEMBER && !listens &&
	       (!g->durable.host_unsettled || WEAKENED(g, WEAK_HOST_WAIT));
}
