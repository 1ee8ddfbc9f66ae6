#include "simulator/checks/harm.h"

#include "actions/vm/ha/maintenance.h"
#include "simulator/faults/host_changes.h"
#include "simulator/world/world.h"

/* A new daemon needs a session, the missing entries and a permit. Each may take a few retries. */
#define SERVED_WITHIN (15 * SECOND)
#define WATCH_GAP (2 * SECOND) /* Without a call of harm_watch() there was no master. */

void harm_watch(struct world *w, const struct machine *master, bool undisturbed)
{
	for (struct machine *m = w->machines; m < w->machines + w->count; m++) {
		struct status_view status;
		if (!undisturbed || m->guest.condition != HOST_SOUND ||
		    m->guest.condition_since == w->now || !operators_status(w, m, &status) ||
		    status.master != master->id)
			m->guest.served_since = w->now;
		if (m->guest.superseded != 0 && w->now - m->guest.served_since > SERVED_WITHIN)
			world_violation(w, "harm", "'%s' has a master, but keeps an old instance",
			                m->name);
	}
}

static bool confirms_maintenance(struct world *w, const struct machine *m)
{
	struct now now = machine_now(w, m);
	return machine_runs(m) && m->engine.coupling != NULL &&
	       maintenance_is_confirmed(coupling_view(m->engine.coupling, &now), m->id);
}

void harm_guard_halts(struct world *w, const struct machine *m)
{
	const struct guest *g = &m->guest;
	uint32_t stopped = g->runs & g->listed;
	if (stopped != 0 && confirms_maintenance(w, m))
		world_violation(w, "harm",
		                "'%s' stops a guest, though it has confirmed ha-maintenance",
		                m->name);
	if (stopped != 0 && g->served_since != 0 && w->now - g->served_since > SERVED_WITHIN &&
	    w->now - w->operations.guests.checked_at < WATCH_GAP)
		world_violation(
		    w, "harm",
		    "'%s' is stopped on '%s', which has been sound and had a master for %d s",
		    guest_name((uint32_t)__builtin_ctz(stopped)), m->name,
		    (int)((w->now - g->served_since) / SECOND));
}

static void judge_forgetting(struct world *w, const struct machine *m)
{
	duration acted = w->now - w->observe.master_since;
	bool served = m->guest.served_since != 0 && w->now - m->guest.served_since > SERVED_WITHIN;
	sometimes_met(&w->observe.sometimes, SOMETIMES_FORGOTTEN);
	/* A slewed clock gains up to 9 %. */
	if (acted < FORGET_AFTER_S * SECOND * 9 / 10 || served ||
	    (m->guest.runs != 0 && !m->asleep))
		world_violation(w, "harm",
		                "'%s' is needlessly forgotten by a master that has acted for %d s",
		                m->name, (int)(acted / SECOND));
}

void harm_traced(struct world *w, const struct machine *m, const struct trace *trace)
{
	if (trace->rule == RULE_FORGETTING && faults_on(&w->faults, FAULT_FORGET))
		judge_forgetting(w, world_find(w, trace->subject));
	if (trace->rule == RULE_OTHER_HOST && m->hardware_boot != 0 && m->hardware_boot != m->boot)
		return;
	/* A play with `rivals` forks the history on purpose, and one side has to stop. */
	bool excluded = trace->rule == RULE_DISK_IS_OLD || trace->rule == RULE_OLD_SELF ||
	                (trace->rule == RULE_DIVERGED && !w->settings.rivals) ||
	                trace->rule == RULE_ORIGINAL_RUNS || trace->rule == RULE_OTHER_HOST ||
	                trace->rule == RULE_STORE_DAMAGED;
	bool has_twin = w->restores.copied == m && w->restores.copy != NULL;
	if (excluded && trace->subject == m->id && m->index < w->count && !m->disk_altered &&
	    !has_twin)
		world_violation(
		    w, "harm",
		    "'%s' stops voting, though its disk was not restored, copied or damaged",
		    m->name);
}
