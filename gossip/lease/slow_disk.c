/*
 * slow_disk.c: lets a short lease tolerate disks as slow as the longest lease does (V6, P10).
 *
 * A grant lives in memory, so renewing it needs no write. A voter whose replies are queued behind
 * the disk therefore sends an early reply, which renews the lease and says nothing about entries.
 */
#include "gossip/core.h"

#define EARLY_LEVEL 5                      /* an older master would take the reply for a gap */
#define DISK_PATIENCE (1500 * MILLISECOND) /* the lease of the profile `default` */
#define DISK_SLOW (50 * MILLISECOND)       /* healthy disks cause no extra packets */

static bool enabled(const struct gossip *g)
{
	return g->durable.config.lease < DISK_PATIENCE && level_of(g) >= EARLY_LEVEL &&
	       !g->settings.early_replies_off;
}

duration slow_disk_patience(const struct gossip *g)
{
	return enabled(g) ? DISK_PATIENCE : g->durable.config.lease;
}

/* After its writes, the candidate needs time for one more round. */
struct deadline slow_disk_election_deadline(const struct gossip *g)
{
	return deadline_in(&g->lease.origin,
	                   g->durable.config.lease + (enabled(g) ? DISK_PATIENCE : 0));
}

bool slow_disk_defers_candidacy(const struct gossip *g)
{
	return enabled(g) && (g->lease.waiting_count > 0 || g->now.boot < g->lease.rival_until);
}

void slow_disk_note_reply(struct gossip *g, const struct waiting_answer *reply)
{
	if (reply->kind == MESSAGE_ACCEPTED && reply->round != 0)
		g->lease.last_accepted = *reply;
	/* The candidate's own disk is probably as slow as this one. */
	if (reply->kind == MESSAGE_PROMISE && reply->to != g->self)
		g->lease.rival_until =
		    g->now.boot + instant_min(g->now.boot - reply->since, DISK_PATIENCE);
}

/* An earlier reply proves that the ballot, its configuration and the lease's length are stored. */
void slow_disk_reply_early(struct gossip *g, const struct accept *m)
{
	const struct lease *l = &g->lease;
	const struct waiting_answer *stored = &l->last_accepted;
	if (l->waiting_count == 0 || !enabled(g) || !voter_disk_well(g) ||
	    !ballot_equal(&stored->ballot, &m->ballot))
		return;
	duration waited = g->now.boot - l->waiting[l->waiting_first].since;
	if (waited < DISK_SLOW || waited > DISK_PATIENCE)
		return;
	struct envelope e = {.kind = MESSAGE_ACCEPTED};
	e.accepted = (struct accepted){.ballot = m->ballot,
	                               .round = m->round,
	                               .config_ballot = stored->config_ballot,
	                               .config_version = stored->config_version,
	                               .early = true};
	lease_send(g, m->owner.node, &e);
}

static bool is_current(const struct gossip *g, const struct ballot *ballot, uint64_t version)
{
	const struct config *c = &g->durable.config;
	return config_compare(ballot, version, &c->ballot, c->version) == 0;
}

/* The certificate stays the old one, so R2 allows no further change meanwhile. */
void slow_disk_renew_in_old_config(struct gossip *g, node_id from, const struct accepted *m)
{
	struct lease *l = &g->lease;
	const struct config *old = &l->certified;
	struct round *r = &l->rounds[m->round % ROUNDS_MAX];
	if (l->phase != PHASE_MASTER || is_current(g, &old->ballot, old->version))
		return;
	int position = config_position(old, from);
	if (position < 0 || m->round == 0 || r->number != m->round ||
	    !is_current(g, &r->config_ballot, r->config_version))
		return;
	r->old_accepted |= 1U << position;
	r->config_pending |= m->early && !is_current(g, &m->config_ballot, m->config_version);
	if (r->config_pending && quorum_reached(r->old_accepted, old->voter_count) &&
	    r->deadline.boot > l->authority.boot)
		l->authority = r->deadline;
}
