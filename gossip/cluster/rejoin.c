#include "gossip/cluster/rejoin.h"

#include "gossip/core.h"
#include "gossip/membership/member.h"
#include "proto/text/text.h"

#define LEDGER_HEARD_FOR (60 * SECOND)

/* Like a node that has just joined, it keeps only the members that it can ask for a snapshot. */
static void forget_ledger(struct gossip *g)
{
	struct durable *d = &g->durable;
	struct bytes key;
	struct bytes value;
	persist_rows_clear(g);
	for (uint32_t cursor = 0; rows_next(&g->rows, &cursor, &key, &value);) {
		/* A damaged level could mark the store as one of a later release. */
		if ((level_row(key) && !g->life.damaged) ||
		    (key.data[0] == 'm' && member_active(g, row_number(key.data + 1))))
			persist_row(g, key, value);
	}
	persist_cut_above(g, 0);
	persist_journal(g, text_bytes(""), (struct bytes){0});
	log_reset(&g->log, 0);
	d->applied = d->rows_checksum = d->applied_epoch = d->epoch_seen = 0;
	d->applied_ballot = d->config.ballot = (struct ballot){0};
	d->applied_claimant = d->claimant_seen = (struct owner){0};
	d->config.version = 0;
	d->standing = STANDING_MEMBER;
	for (int i = 0; i < VOTERS_MAX; i++)
		d->peers[i].stored = 0;
}

bool gossip_has_only_ledger(const struct gossip *g, const struct now *now)
{
	instant heard_at = g->life.ledger_heard_at;
	return heard_at == 0 || now->boot - heard_at > LEDGER_HEARD_FOR;
}

void rejoin_begin(struct gossip *g, bool force)
{
	struct durable *d = &g->durable;
	if (g->standing == STANDING_DIVERGED && gossip_has_only_ledger(g, &g->now) &&
	    g->life.damaged) {
		if (!force)
			return;
		d->rows_checksum = rows_checksum(&g->rows);
		d->standing = STANDING_MEMBER;
		life_restart(g);
		return;
	}
	if (g->standing == STANDING_DIVERGED)
		forget_ledger(g);
	else if (g->standing != STANDING_MEMBER || !d->old_self)
		return;
	d->old_self = d->rejoining = !WEAKENED(g, WEAK_REJOIN_WAIT);
	memset(d->starts, 0, sizeof d->starts);
	life_restart(g);
}

/* The records that it has kept may be damaged or of another history, so a master overrules them. */
bool rejoin_awaits_newer(const struct gossip *g, uint64_t index)
{
	if (!g->durable.rejoining || g->log.applied != 0 || lease_master(g, &g->now) != 0)
		return false;
	for (uint32_t i = 0; i < g->membership.count; i++) {
		const struct member *m = &g->membership.members[i];
		if (member_is_active(m) && m->admitted > index)
			return true;
	}
	return false;
}

static void vote_again(struct gossip *g)
{
	g->durable.rejoining = g->durable.old_self = false;
	g->rollback.has_voted = true;
	g->lease.mute_until = deadline_in(&g->now, g->durable.config.quarantine);
	core_trace(g, RULE_REJOINED, g->self, 0, 0, 0, 0);
}

void rejoin_new_generation(struct gossip *g)
{
	struct durable *d = &g->durable;
	if (!d->old_self)
		return;
	memset(d->starts, 0, sizeof d->starts);
	d->rejoining = true;
	if (g->generation.seized)
		vote_again(g);
}

void rejoin_applied(struct gossip *g, const struct command *command)
{
	struct durable *d = &g->durable;
	if (!d->rejoining || g->rejoin_ask_at == 0 || command->request.origin != g->self ||
	    command->request.incarnation != d->incarnation.number)
		return;
	vote_again(g);
	g->ledger.checkpoint_at = g->now.boot;
	persist_sync(g);
}

/* Any entry will do. This one changes no tag, and records the rejoin in the audit log. */
void rejoin_tick(struct gossip *g)
{
	struct durable *d = &g->durable;
	if (g->rejoin_ask_at != 0 && ballot_compare(&g->ledger.applied_ballot, &d->promised) > 0 &&
	    g->lease.mute) {
		d->promised = g->ledger.applied_ballot;
		persist_durable(g);
	}
	if (!d->rejoining || g->life.stop_persist != 0 || g->now.boot < g->rejoin_ask_at)
		return;
	node_id master = lease_master(g, &g->now);
	if (master == 0 || !gossip_caught_up(g))
		return;
	struct envelope e = {.kind = MESSAGE_REQUEST};
	e.request.patience = SECOND;
	e.request.command = (struct command){
	    .kind = COMMAND_MEMBER_TAGS,
	    .request = {g->self, d->incarnation.number, ++g->route.sequence},
	    .who = text_bytes("node rejoin"),
	    .if_version = NO_VERSION,
	    .subject = g->self,
	};
	g->rejoin_ask_at = g->now.boot + SECOND;
	core_send(g, master, &e);
}
