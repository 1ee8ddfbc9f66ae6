#include "simulator/checks/way_back.h"

#include "simulator/world/world.h"

/* A daemon that has ended by itself is no excuse, or a loop of restarts would pass. */
bool way_back_all_answer(const struct world *w)
{
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++) {
		if (operators_may_return(m) &&
		    ((m->state != MACHINE_UP && m->ended == STANDING_BLANK) ||
		     !progress_clocks_agree(m)))
			return false;
	}
	return w->faults.active == 0 && w->network.choices.followed.count == 0 &&
	       !machine_runs(&w->machines[w->count]);
}

static bool is_to_erase(const struct world *w, const struct machine *m)
{
	struct status_view status;
	enum remedy remedy = administrator_advice(w, m);
	struct now now = machine_now(w, m);
	return remedy == REMEDY_RESET ||
	       (remedy == REMEDY_REJOIN && !operators_status(w, m, &status) &&
	        !(status.damaged && gossip_has_only_ledger(m->core, &now)));
}

static void check_erasure(struct world *w, const struct machine *m)
{
	struct status_view status;
	operators_status(w, m, &status);
	uint64_t needed = status.damaged || w->observe.violations.forked ? 1 : status.commit;
	for (const struct machine *other = w->machines; other < w->machines + w->count; other++) {
		if (operators_may_return(other) && !is_to_erase(w, other) &&
		    (other->core == NULL || gossip_last(other->core) >= needed))
			return;
	}
	world_violation(w, "way-back",
	                "'%s' is advised to erase its ledger, and no other node keeps entry %d",
	                m->name, (int)needed);
}

void way_back_check(struct world *w)
{
	instant *since = &w->observe.way_back.waits_since;
	const struct machine *waiting = NULL;
	bool has_master = false;
	if (!way_back_all_answer(w)) {
		*since = 0;
		return;
	}
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++) {
		struct status_view status;
		has_master |= operators_status(w, m, &status) && status.self_master;
		if (is_to_erase(w, m) && m != administrator_last_ledger(w))
			check_erasure(w, m);
		if (!administrator_gives_up(w, m) &&
		    (m->state != MACHINE_UP || status.rolled_back ||
		     (status.standing != STANDING_MEMBER && status.commit > 0)))
			waiting = m;
	}
	if (has_master && waiting == NULL)
		*since = 0;
	else if (*since < w->faults.changed_at)
		*since = w->now;
	else if (w->now - *since > WAY_BACK_BOUND)
		world_violation(w, "way-back",
		                "all nodes have answered for %d s, and the advised commands have "
		                "not brought back %s",
		                (int)(WAY_BACK_BOUND / SECOND),
		                has_master ? waiting->name : "a master");
}
