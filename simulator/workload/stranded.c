#include "simulator/workload/stranded.h"

#include "proto/text/text.h"
#include "simulator/world/world.h"

/* The advice says a minute. A master with a restored disk has noticed that after 15 s. */
#define PATIENCE (16 * SECOND)

static bool find_record(const struct world *w, const struct machine *by, const struct machine *of,
                        struct member_view *out)
{
	struct now now = machine_now(w, by);
	return gossip_member(by->core, &now, of->id, out);
}

static bool lists(const struct world *w, const struct machine *by, const struct machine *of)
{
	struct member_view view;
	return find_record(w, by, of, &view) && view.state != GONE_LEFT &&
	       view.state != GONE_REMOVED;
}

static bool knows_address(const struct world *w, const struct machine *m,
                          const struct address *address)
{
	struct member_view view;
	for (const struct machine *peer = w->machines; peer < w->machines + w->count; peer++) {
		if (peer != m && find_record(w, m, peer, &view) &&
		    address_equal(&view.address, address))
			return true;
	}
	return false;
}

static bool can_learn_from(const struct world *w, const struct machine *m,
                           const struct machine *member)
{
	struct member_view view;
	if (!lists(w, m, member))
		return false;
	/* Only the restore of several disks may cost a member its record of another. */
	if (w->copies.rollbacks != 0 && faults_on(&w->faults, FAULT_MASS_RESTORE) &&
	    !find_record(w, member, m, &view))
		return false;
	/* It must know the founder of a new generation to believe in it. */
	struct generation_view latest;
	struct now now = machine_now(w, m);
	if (!lists(w, member, m) && gossip_generation_at(member->core, 0, &latest) &&
	    !gossip_member(m->core, &now, latest.by, &view))
		return false;
	/* Nobody looks for a removed node. */
	return lists(w, member, m) || knows_address(w, m, &member->address);
}

static bool is_stranded(const struct world *w, const struct machine *m,
                        const struct machine *master)
{
	struct status_view status;
	if (!operators_status(w, m, &status) || !remedy_may_be_stranger(&status))
		return false;
	for (const struct machine *peer = w->machines; peer < w->machines + w->count; peer++) {
		if (operators_status(w, peer, &status) && status.master_known &&
		    status.master == master->id && can_learn_from(w, m, peer))
			return false;
	}
	return true;
}

static void reset_and_join(struct world *w, struct machine *m, const struct machine *master)
{
	struct status_view own;
	struct status_view cluster;
	operators_status(w, m, &own);
	operators_status(w, master, &cluster);
	if (own.generation.number < cluster.generation.number)
		w->observe.converge.commit = 0; /* Its position counts another log. */
	operators_reinstall(w, m);
	observe_rolled_back(w, m);
	w->observe.shown[m->index] = 0;
	m->outcome_known = false;
	machine_start(w, m);
	people_join(w, m, false);
}

/* Without a ledger it cannot notice that addresses have changed, so it needs `join ADDRESS`. */
static void locate_members(struct world *w, struct machine *m)
{
	struct status_view status;
	if (!operators_status(w, m, &status) || status.applied != 0 ||
	    !remedy_may_be_stranger(&status))
		return;
	for (const struct machine *peer = w->machines; peer < w->machines + w->count; peer++) {
		if (peer != m && machine_runs(m) && lists(w, m, peer) &&
		    !knows_address(w, m, &peer->address))
			machine_input(w, m,
			              &(struct input){.kind = INPUT_LOCATE,
			                              .locate = {.address = peer->address}});
	}
}

static bool can_seize_with_more(const struct world *w, const struct machine *peer,
                                const struct status_view *own)
{
	struct status_view other;
	struct member_view self;
	bool member = operators_status(w, peer, &other) || other.standing == STANDING_STARTING;
	return member && other.commit > own->commit && !other.rolled_back &&
	       other.generation.number >= own->generation.number &&
	       find_record(w, peer, peer, &self) && self.role != ROLE_WITNESS;
}

bool stranded_is_overtaken(const struct world *w, const struct machine *m)
{
	struct status_view own;
	struct member_view view;
	if (!operators_status(w, m, &own))
		return false;
	for (const struct machine *peer = w->machines; peer < w->machines + w->count; peer++) {
		if (peer->life == 0 || !operators_may_return(peer) ||
		    find_record(w, m, peer, &view))
			continue;
		if (!machine_runs(peer) || can_seize_with_more(w, peer, &own))
			return true;
	}
	return false;
}

static bool knows_a_newer_ledger(const struct world *w, const struct machine *m)
{
	struct status_view status;
	for (const struct machine *peer = w->machines; peer < w->machines + w->count; peer++) {
		if (operators_status(w, peer, &status) && !stranded_is_overtaken(w, peer) &&
		    status.commit > 0 && can_learn_from(w, m, peer))
			return true;
	}
	return false;
}

/* They cannot consent to a seizure on the newest host, so they are powered off and named dead. */
static void power_off_the_overtaken(struct world *w)
{
	for (struct machine *m = w->machines; m < w->machines + w->count; m++) {
		if (operators_may_return(m) && m->life != 0 && !machine_runs(m))
			return; /* It is restarting. */
	}
	for (struct machine *m = w->machines; m < w->machines + w->count; m++) {
		if (stranded_is_overtaken(w, m) && !knows_a_newer_ledger(w, m)) {
			machine_crash(w, m);
			m->ended = STANDING_REMOVED;
		}
	}
}

void stranded_repair(struct world *w, instant calm_since)
{
	if (w->now - calm_since >= PATIENCE / 2 && w->observe.overlap.count == 0)
		power_off_the_overtaken(w);
	if (w->now - calm_since < PATIENCE || w->observe.overlap.count == 0)
		return;
	const struct machine *master = &w->machines[w->observe.overlap.nodes[0]];
	for (struct machine *m = w->machines; m < w->machines + w->count; m++) {
		locate_members(w, m);
		if (!machine_runs(master) || !is_stranded(w, m, master))
			continue;
		if (lists(w, master, m))
			administrator_remove(w, m);
		else
			reset_and_join(w, m, master);
	}
}
