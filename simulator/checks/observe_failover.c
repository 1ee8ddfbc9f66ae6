#include "simulator/checks/observe_failover.h"

#include "simulator/world/world.h"

/* How long it may take with a majority up and no other fault near: the exclusion, then elections. */
static duration bound(const struct world *w)
{
	bool changes = faults_on(&w->faults, FAULT_SETTING); /* of the profile too */
	return w->settings.profile == PROFILE_LAN && !changes ? FAILOVER_BOUND_LAN : FAILOVER_BOUND_DEFAULT;
}

/* ---- who reaches whom ---- */

static bool linked(struct world *w, uint32_t a, uint32_t b)
{
	return a == b || (!network_link(&w->network, a, b)->cut && !network_link(&w->network, b, a)->cut);
}

/* As bits by machine; the config is that of some other machine, for `not_this` may be gone. */
static uint64_t voters_without(const struct world *w, const struct machine *not_this, uint32_t *needed)
{
	struct status_view status;
	uint64_t voters = 0;
	for (uint32_t i = 0; i < w->count && !voters; i++) {
		if (&w->machines[i] == not_this || !operators_status(w, &w->machines[i], &status))
			continue;
		for (uint32_t k = 0; k < status.config.voter_count; k++)
			voters |= (uint64_t)1 << world_find(w, status.config.voters[k])->index % 64;
		*needed = status.config.voter_count / 2 + 1;
	}
	return voters & ~((uint64_t)1 << not_this->index % 64);
}

static uint64_t linked_to(struct world *w, uint32_t node, uint64_t among)
{
	for (uint32_t i = 0; i < w->count; i++)
		if (!linked(w, node, i))
			among &= ~((uint64_t)1 << i % 64);
	return among;
}

/* Some of them are a majority, and each of these reaches the same ones. */
static bool majority_whole(struct world *w, uint64_t voters, uint32_t needed)
{
	for (uint32_t i = 0; i < w->count; i++) {
		uint64_t side = voters >> i % 64 & 1 ? linked_to(w, i, voters) : 0;
		bool whole = (uint32_t)__builtin_popcountll(side) >= needed;
		for (uint32_t k = 0; k < w->count && whole; k++)
			whole = !(side >> k % 64 & 1) || linked_to(w, k, voters) == side;
		if (whole)
			return true;
	}
	return false;
}

/* ---- losing ---- */

static duration quiet_before(const struct world *w)
{
	const struct faults *f = &w->faults;
	return f->active ? f->quiet : w->now - f->changed_at;
}

/* Only the fault that takes the master may be near, and others enough must be there. */
static bool undisturbed(struct world *w, const struct machine *lost)
{
	uint32_t needed = 0;
	/* A disk that went back, or a member that went, may have cost a vote. */
	if (w->copies.rollbacks || w->copies.clones || w->people.gone)
		return false;
	if (w->faults.active > 1 || quiet_before(w) < FAILOVER_QUIET ||
	    w->count < 3 || w->count > 64)
		return false;
	for (uint32_t i = 0; i < w->count; i++)
		if (w->machines[i].state != MACHINE_UP && &w->machines[i] != lost)
			return false;
	uint64_t voters = voters_without(w, lost, &needed);
	return needed && majority_whole(w, voters, needed);
}

static void master_lost(struct world *w, const struct machine *m)
{
	failover_lost(&w->observe.failover, w->now, m->index);
	if (undisturbed(w, m))
		w->observe.failover.judged_since = w->now;
}

void observe_lost(struct world *w, const struct machine *m)
{
	if (!m->foreign && overlap_has(&w->observe.overlap, m->index))
		master_lost(w, m);
}

void observe_cut(struct world *w)
{
	const struct overlap *acting = &w->observe.overlap;
	for (uint32_t i = 0; i < acting->count; i++) {
		const struct machine *m = &w->machines[acting->nodes[i]];
		uint32_t needed = 0;
		uint64_t others = linked_to(w, m->index, voters_without(w, m, &needed));
		if ((uint32_t)__builtin_popcountll(others) + 1 < needed)
			master_lost(w, m);
	}
}

void observe_disturbed(struct world *w)
{
	w->observe.failover.judged_since = NEVER;
}

void observe_recovered(struct world *w)
{
	struct failover *f = &w->observe.failover;
	uint64_t epoch;
	if (f->lost_at == NEVER || !overlap_has(&w->observe.overlap, f->lost))
		return;
	const struct machine *m = &w->machines[f->lost];
	struct now now = machine_now(w, m);
	if (m->state == MACHINE_UP && gossip_acts(m->core, &now, &epoch))
		f->lost_at = NEVER;
}

/* ---- finding another ---- */

void observe_master_found(struct world *w, const struct machine *m)
{
	struct failover *f = &w->observe.failover;
	if (f->judged_since != NEVER)
		sometimes_met(&w->observe.sometimes, SOMETIMES_FAILOVER_JUDGED);
	observe_failover(w);
	f->judged_since = NEVER;
	w->observe.master_since = w->now;
	failover_acts(f, w->now, m->index);
}

void observe_failover(struct world *w)
{
	if (w->copies.rollbacks) /* It is counted only after the crash that begins it. */
		observe_disturbed(w);
	failover_judge(&w->observe.failover, &w->observe.violations, w->now, bound(w));
}
