#include "simulator/checks/progress.h"

#include "simulator/world/world.h"

#define CHECK_EVERY (250 * MILLISECOND)
#define MACHINES_MAX 64
#define RATE_ACCEPTED_PPM 2500 /* Beyond it, voters may rightly refuse a master's clock. */

static bool is_calm(const struct world *w)
{
	const struct weather *weather = &w->network.weather;
	return weather->loss_ppm == 0 && weather->filter == MESSAGE_NONE &&
	       weather->tail_ppm == 0 && w->network.choices.followed.count == 0;
}

bool progress_clocks_agree(const struct machine *m)
{
	for (int clock = CLOCK_OF_BOOT; clock <= CLOCK_OF_RAW; clock++) {
		int64_t ppm = m->clocks[clock].ppm;
		if (ppm > RATE_ACCEPTED_PPM || ppm < -RATE_ACCEPTED_PPM)
			return false;
	}
	return true;
}

static bool is_healthy(const struct world *w, const struct machine *m)
{
	struct status_view status;
	return progress_clocks_agree(m) && operators_status(w, m, &status) && status.votes &&
	       status.moved_from.family == 0 && m->disk.mood == DISK_WELL && !m->lies &&
	       observe_in_latest(&w->observe.generations, m->index);
}

static bool reaches(struct world *w, uint32_t from, uint32_t to)
{
	const struct link *link = network_link(&w->network, from, to);
	return from == to || (!link->cut && link->cut_nets == 0 && link->size_limit == 0 &&
	                      link->clogged_until <= w->now &&
	                      gossip_key(w->machines[from].core, w->machines[to].id) != NULL);
}

static bool is_connected(struct world *w, uint64_t set)
{
	for (uint32_t from = 0; from < w->count; from++) {
		for (uint32_t to = 0; set >> from & 1 && to < w->count; to++) {
			if (set >> to & 1 && !reaches(w, from, to))
				return false;
		}
	}
	return true;
}

static struct config newest_config(const struct world *w)
{
	struct config newest = {0};
	struct status_view status;
	for (uint32_t i = 0; i < w->count; i++) {
		if (operators_status(w, &w->machines[i], &status) &&
		    observe_in_latest(&w->observe.generations, i) &&
		    config_compare(&status.config.ballot, status.config.version, &newest.ballot,
		                   newest.version) > 0)
			newest = status.config;
	}
	return newest;
}

/* Prefers `known`, so that faults outside it do not restart the wait. */
static uint64_t find_majority(struct world *w, uint64_t known)
{
	struct config config = newest_config(w);
	uint64_t healthy = 0;
	uint64_t found = 0;
	for (uint32_t i = 0; i < config.voter_count; i++) {
		const struct machine *m = world_find(w, config.voters[i]);
		if (m->id == config.voters[i] && is_healthy(w, m))
			healthy |= UINT64_C(1) << m->index;
	}
	for (uint64_t set = healthy; set != 0; set = (set - 1) & healthy) {
		if ((uint32_t)__builtin_popcountll(set) == config.voter_count / 2 + 1 &&
		    (found == 0 || set == known) && is_connected(w, set))
			found = set;
	}
	return found;
}

static bool has_progressed(struct world *w, struct progress *p)
{
	const struct overlap *acting = &w->observe.overlap;
	for (uint32_t i = 0; i < acting->count; i++) {
		const struct machine *m = &w->machines[acting->nodes[i]];
		struct now now = machine_now(w, m);
		uint64_t epoch = 0;
		if (m->state != MACHINE_UP || !gossip_acts(m->core, &now, &epoch))
			continue;
		uint64_t before = p->commit;
		p->commit = gossip_commit(m->core);
		return p->commit != before || p->commit == gossip_last(m->core) ||
		       (p->majority != 0 && !(p->majority >> m->index & 1));
	}
	return false;
}

void progress_check(struct world *w)
{
	struct progress *p = &w->observe.progress;
	if (w->now < p->check_at || !w->observe.settled || w->count >= MACHINES_MAX)
		return;
	bool watched = w->now - p->check_at < SECOND; /* Otherwise no process was running. */
	p->check_at = w->now + CHECK_EVERY;
	if (has_progressed(w, p)) {
		if (p->waiting && w->faults.active > 0)
			sometimes_met(&w->observe.sometimes, SOMETIMES_PROGRESS_JUDGED);
		p->waiting = false;
		p->since = w->now;
		return;
	}
	uint64_t majority = is_calm(w) ? find_majority(w, p->majority) : 0;
	if (majority == 0 || majority != p->majority || !watched)
		p->since = w->now;
	p->majority = majority;
	p->waiting = majority != 0;
	if (w->now - p->since > PROGRESS_BOUND)
		world_violation(w, "progress",
		                "the voters %#llx were a healthy, connected majority for %d s "
		                "without a master that commits",
		                (unsigned long long)majority, (int)(PROGRESS_BOUND / SECOND));
}
