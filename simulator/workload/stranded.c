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

void stranded_repair(struct world *w, instant calm_since)
{
	if (w->now - calm_since < PATIENCE || w->observe.overlap.count == 0)
		return;
	const struct machine *master = &w->machines[w->observe.overlap.nodes[0]];
	for (struct machine *m = w->machines; m < w->machines + w->count; m++) {
		if (!machine_runs(master) || !is_stranded(w, m, master))
			continue;
		if (lists(w, master, m))
			administrator_remove(w, m);
		else
			reset_and_join(w, m, master);
	}
}
