#include "simulator/checks/availability.h"

#include <string.h>

#include "proto/arguments.h"
#include "simulator/world/world.h"

/* The promised 42 s, and a start of up to five commands of 2 s each that may have to be requested
 * twice. */
#define IN_TIME (60 * SECOND)
#define MASTER_GAP (2 * SECOND) /* without a check: there was no master */

static const struct machine *host_of(const struct world *w, uint32_t guest)
{
	for (uint32_t i = 0; i < w->count; i++) {
		if (w->machines[i].guest.runs >> guest & 1 && !w->machines[i].asleep)
			return &w->machines[i];
	}
	return NULL;
}

void availability_started(struct world *w, const struct machine *m, uint32_t guest)
{
	const struct machine *other = host_of(w, guest);
	struct now now = machine_now(w, m);
	struct member_view self;
	if (other != NULL && !w->settings.beyond)
		world_violation(w, "guests", "'%s' is started on '%s', and runs on '%s'",
		                guest_name(guest), m->name, other->name);
	if (gossip_member(m->core, &now, m->id, &self) && self.role == ROLE_WITNESS)
		world_violation(w, "guests", "'%s' is started on the witness '%s'",
		                guest_name(guest), m->name);
	w->operations.guests.started |= 1U << guest;
	w->operations.guests.wanted |= 1U << guest;
	availability_excuse(w, guest);
	sometimes_met(&w->observe.sometimes, SOMETIMES_GUEST_STARTED);
}

void availability_excuse(struct world *w, uint32_t guest)
{
	w->operations.guests.excused_at[guest] = w->now;
}

/* ---- excuses ---- */

static bool only_cuts_and_deaths(const struct world *w)
{
	const uint64_t plain = 1ULL << FAULT_PARTITION | 1ULL << FAULT_ONE_WAY |
	                       1ULL << FAULT_ISOLATE | 1ULL << FAULT_HALF_DEAF |
	                       1ULL << FAULT_BRIDGE | 1ULL << FAULT_CHAIN | 1ULL << FAULT_CRASH |
	                       1ULL << FAULT_KILL | 1ULL << FAULT_PAUSE | 1ULL << FAULT_STOP;
	for (uint32_t i = 0; i < w->faults.count; i++) {
		if (w->faults.list[i].begun && !(plain >> w->faults.list[i].kind & 1))
			return false;
	}
	return w->faults.changed_at < w->operations.guests.checked_at;
}

static bool has_link(struct world *w, const struct machine *master, node_id id)
{
	const struct machine *m = world_find(w, id);
	struct status_view status;
	return m != NULL && m->id == id && operators_status(w, m, &status) && !status.disk_failed &&
	       status.master_known && status.master == master->id &&
	       !network_link(&w->network, master->index, m->index)->cut &&
	       !network_link(&w->network, m->index, master->index)->cut;
}

static bool is_cut(struct world *w, uint32_t from, uint32_t to)
{
	return network_link(&w->network, from, to)->cut;
}

/* Each request for a permit starts the master's wait anew, even if the answer is lost. */
static bool answers_are_lost(struct world *w, const struct machine *master, node_id id)
{
	const struct machine *host = world_find(w, id);
	bool relays = !w->settings.relays_off && gossip_level(master->core) >= 5;
	if (host == NULL || host->state != MACHINE_UP || is_cut(w, host->index, master->index) ||
	    !is_cut(w, master->index, host->index))
		return false;
	for (uint32_t i = 0; relays && i < w->count; i++) {
		if (has_link(w, master, w->machines[i].id) && !is_cut(w, i, host->index) &&
		    !is_cut(w, host->index, i))
			return false;
	}
	struct status_view status;
	return operators_status(w, host, &status) && status.master_known;
}

static bool has_host(struct world *w, const struct machine *master, const struct engine_view *view,
                     const struct vm_row *row)
{
	struct engine_member member;
	if (!view_member_by_id(view, row->node, &member) || answers_are_lost(w, master, row->node))
		return false;
	for (uint32_t i = 0; view->member(view->context, i, &member); i++) {
		if (member.role != ROLE_WITNESS && (vm_armed(row) || member.id == row->node) &&
		    has_link(w, master, member.id))
			return true;
	}
	return false;
}

static bool operation_is_stuck(struct world *w, const struct machine *master,
                               const struct engine_view *view, uint32_t guest)
{
	struct registry_row row;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		const struct operation_row *open = row.operation;
		const char *name = arguments_get(&open->arguments, "name");
		for (uint32_t i = 0;
		     name != NULL && strcmp(name, guest_name(guest)) == 0 && i < open->target_count;
		     i++) {
			if (!has_link(w, master, open->targets[i]))
				return true;
		}
	}
	return false;
}

static bool libvirt_misbehaves(const struct world *w, uint32_t guest)
{
	for (uint32_t i = 0; i < w->count; i++) {
		if (w->machines[i].guest.broken)
			return true;
		for (uint32_t k = 0; k < RUNNING_MAX; k++) {
			const struct running *r = &w->machines[i].engine.running[k];
			if (r->run != 0 && r->word[0] != '\0' && r->guest == guest &&
			    r->behaviour != TOOL_WORKS)
				return true;
		}
	}
	return false;
}

static bool could_run(struct world *w, struct machine *master, uint32_t guest)
{
	struct now now = machine_now(w, master);
	const struct engine_view *view = coupling_view(master->engine.coupling, &now);
	struct vm_row row;
	return only_cuts_and_deaths(w) && !libvirt_misbehaves(w, guest) &&
	       guest_row(master, guest, &row) && row.restart && has_host(w, master, view, &row) &&
	       !operation_is_stuck(w, master, view, guest);
}

void availability_check(struct world *w, struct machine *master, uint64_t epoch)
{
	struct guests *all = &w->operations.guests;
	bool same_master = epoch == all->epoch && w->now - all->checked_at < MASTER_GAP;
	for (uint32_t guest = 0; guest <= all->more; guest++) {
		if (!same_master || !(all->wanted >> guest & 1) || host_of(w, guest) != NULL ||
		    !could_run(w, master, guest))
			availability_excuse(w, guest);
		else if (w->now - all->excused_at[guest] > IN_TIME)
			world_violation(w, "availability",
			                "'%s' has run nowhere for %d s, though '%s' is master and "
			                "has a host for it",
			                guest_name(guest), (int)(IN_TIME / SECOND), master->name);
	}
	all->epoch = epoch;
	all->checked_at = w->now;
}
