#include "simulator/checks/availability.h"

#include <string.h>

#include "actions/vm/ha/maintenance.h"
#include "actions/vm/ha/vm_failover.h"
#include "actions/vm/replicas/vm_replicas.h"
#include "actions/vm/vm_ready.h"
#include "proto/records/setting.h"
#include "proto/text/arguments.h"
#include "simulator/checks/harm.h"
#include "simulator/world/world.h"

/* The promised 42 s, and a start of up to five commands of 2 s each that may have to be requested
 * twice. */
#define IN_TIME (60 * SECOND)
#define ORDER_WAIT (60 * SECOND) /* for a start of a lower order that hangs */
#define ELECTION (10 * SECOND)
#define MASTER_GAP (2 * SECOND)   /* without a check: there was no master */
#define NOTICED (15 * SECOND)     /* Until then a host that has failed may still be chosen. */
#define STOP_TAKES (300 * SECOND) /* A stop may wait for a guest, or for a host, that long. */

static const struct machine *host_of(const struct world *w, uint32_t guest)
{
	for (uint32_t i = 0; i < w->count; i++) {
		if (w->machines[i].guest.runs >> guest & 1 && !w->machines[i].asleep)
			return &w->machines[i];
	}
	return NULL;
}

/* A guest that its user has paused stays paused on the target of a migration. */
static bool is_up(const struct world *w, uint32_t guest)
{
	for (const struct machine *m = w->machines; m < w->machines + w->count; m++) {
		if ((m->guest.received & m->guest.paused) >> guest & 1 && !m->asleep)
			return true;
	}
	const struct machine *host = host_of(w, guest);
	return host != NULL && !((mirrors_frozen(w, host) & w->mirrors.fast) >> guest & 1);
}

void availability_started(struct world *w, const struct machine *m, uint32_t guest)
{
	struct guest_watch *watch = &w->operations.guests.watches[guest];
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
	if (watch->lost_host != NULL && watch->lost_host != m)
		sometimes_met(&w->observe.sometimes, SOMETIMES_GUEST_MOVED);
	if (watch->promised_at != 0)
		sometimes_met(&w->observe.sometimes, SOMETIMES_GUEST_PROTECTED);
	if (watch->promised_at != 0 && mirrors_replicate(w, guest))
		sometimes_met(&w->observe.sometimes, SOMETIMES_MIRROR_PROTECTED);
	if (guest_is_renamed(m, guest))
		sometimes_met(&w->observe.sometimes, SOMETIMES_RENAMED_STARTED);
	watch->started_at = w->now;
	watch->ran_on = m;
	watch->ill_placed = false;
	availability_excuse(w, guest);
	sometimes_met(&w->observe.sometimes, SOMETIMES_GUEST_STARTED);
}

void availability_excuse(struct world *w, uint32_t guest)
{
	struct guest_watch *watch = &w->operations.guests.watches[guest];
	watch->due_since = w->now;
	watch->promised_at = 0;
	watch->lost_host = NULL;
}

void availability_stop_given(struct world *w, uint32_t guest)
{
	w->operations.guests.wanted &= ~(1U << guest);
	w->operations.guests.watches[guest].stop_given_at = w->now;
}

/* ---- the condition of the network and of each host ---- */

static bool is_active(const struct world *w, fault_set kinds, const struct machine *on)
{
	for (const struct fault *f = w->faults.list; f < w->faults.list + w->faults.count; f++) {
		if (f->begun && (kinds >> f->kind & 1) && (on == NULL || f->node == on->index))
			return true;
	}
	return false;
}

static bool all_links_suffer(const struct world *w)
{
	return is_active(w,
	                 1ULL << FAULT_LOSS | 1ULL << FAULT_DELAY | 1ULL << FAULT_FILTER |
	                     1ULL << FAULT_NETWORK,
	                 NULL);
}

static bool is_cut(struct world *w, const struct machine *a, const struct machine *b)
{
	return network_link(&w->network, a->index, b->index)->cut ||
	       network_link(&w->network, b->index, a->index)->cut;
}

static enum host_condition condition_of(struct world *w, const struct machine *master,
                                        const struct machine *m)
{
	const uint64_t damaging = 1ULL << FAULT_CLOG | 1ULL << FAULT_SWIZZLE |
	                          1ULL << FAULT_CLOG_MASTER | 1ULL << FAULT_BLACK_HOLE;
	struct status_view status;
	/* A copy of a dead host renews its permit in its place. */
	if (!operators_status(w, m, &status))
		return w->restores.copied == m && machine_runs(&w->machines[w->count])
		           ? HOST_HALF_BROKEN
		           : HOST_LOST;
	if (m->guest.has_lied || m->guest.broken || m->guest.shuts_down ||
	    is_active(w, damaging, m))
		return HOST_HALF_BROKEN;
	if (status.write_failed && m->disk.mood != DISK_STALLED)
		return HOST_CANNOT_WRITE;
	if (m->disk.mood != DISK_WELL || status.disk_failed)
		return HOST_HALF_BROKEN;
	return is_cut(w, master, m) ? HOST_CUT_OFF : HOST_SOUND;
}

static void watch_hosts(struct world *w, const struct machine *master)
{
	for (struct machine *m = w->machines; m < w->machines + w->count; m++) {
		m->guest.has_lied =
		    m->guest.has_lied || m->lies; /* Its false facts outlive the fault. */
		enum host_condition condition = condition_of(w, master, m);
		if (condition != m->guest.condition || m->life != m->guest.watched_life)
			m->guest.condition_since = w->now;
		m->guest.condition = condition;
		m->guest.watched_life = m->life;
		struct status_view status;
		if (!operators_status(w, m, &status) || !status.disk_failed)
			m->guest.disk_well_at = w->now;
	}
}

/* ---- progress ---- */

static bool has_host(struct world *w, const struct engine_view *view, const struct vm_row *row,
                     uint32_t guest, instant *out_since)
{
	struct engine_member member;
	*out_since = NEVER;
	for (uint32_t i = 0; view->member(view->context, i, &member); i++) {
		const struct machine *m = world_find(w, member.id);
		if (m != NULL && m->id == member.id && member.role != ROLE_WITNESS &&
		    ((vm_fails_over(row) && maintenance_id(view) == 0) || member.id == row->node) &&
		    m->guest.condition == HOST_SOUND && mirrors_has_copy(w, m, guest) &&
		    m->guest.condition_since < *out_since &&
		    !vm_replicas_outdated_on(view, vm_replicas_of(view, row), member.id))
			*out_since = m->guest.condition_since;
	}
	return *out_since != NEVER && view_member_by_id(view, row->node, &member);
}

static bool is_known_unable(struct world *w, node_id id)
{
	const struct machine *m = world_find(w, id);
	return m != NULL && w->now - m->guest.disk_well_at > NOTICED;
}

/* A host that the guest depends on restarts its time by failing or recovering, and so does the
 * choice of one that has only just failed. */
static void depend_on(struct world *w, struct guest_watch *watch, node_id id, uint64_t *hosts)
{
	const struct machine *m = world_find(w, id);
	if (m == NULL || (watch->ill_placed && id == watch->placed_on))
		return;
	uint64_t bit = 1ULL << m->index % 64;
	bool chosen_late = !(watch->hosts & bit) && w->now - m->guest.condition_since < NOTICED;
	if (m->guest.condition == HOST_HALF_BROKEN || chosen_late)
		watch->due_since = w->now;
	else if (m->guest.condition_since > watch->due_since)
		watch->due_since = m->guest.condition_since;
	*hosts |= bit;
}

/* A user's operation holds its lock until the disk is back, or the host gives up its permit. */
static bool waits_for_disk(struct world *w, const struct operation_row *operation, node_id target)
{
	const struct machine *m = world_find(w, target);
	return m != NULL && m->guest.condition == HOST_CANNOT_WRITE &&
	       (m->guest.runs | m->guest.received) != 0 &&
	       arguments_get(&operation->arguments, "if_wanted") == NULL;
}

static void follow_hosts(struct world *w, const struct engine_view *view, const struct vm_row *row,
                         struct guest_watch *watch)
{
	struct registry_row open;
	uint64_t hosts = 0;
	depend_on(w, watch, row->node, &hosts);
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &open);) {
		const char *name = arguments_get(&open.operation->arguments, "name");
		bool same = name != NULL && strcmp(name, row->name) == 0;
		for (uint32_t i = 0; same && i < open.operation->target_count; i++) {
			node_id target = open.operation->targets[i];
			if (waits_for_disk(w, open.operation, target))
				watch->due_since = w->now;
			if (open.operation->state != OPERATION_QUEUED ||
			    !is_known_unable(w, target))
				depend_on(w, watch, target, &hosts);
		}
	}
	watch->hosts = hosts;
}

static bool tool_misbehaves(const struct world *w, uint32_t guest)
{
	for (uint32_t i = 0; i < w->count; i++) {
		for (uint32_t k = 0; k < RUNNING_MAX; k++) {
			const struct running *r = &w->machines[i].engine.running[k];
			if (r->run != 0 && r->word[0] != '\0' && r->guest == guest &&
			    r->behaviour != TOOL_WORKS)
				return true;
		}
	}
	return false;
}

static bool waits_for_hanging_start(const struct world *w, const struct machine *master,
                                    uint32_t order)
{
	struct vm_row other;
	for (uint32_t guest = 0; guest < guest_count(w); guest++) {
		if (tool_misbehaves(w, guest) && guest_row(master, guest, &other) &&
		    other.order != 0 && (order == 0 || other.order < order))
			return true;
	}
	return false;
}

static void check_wanted(struct world *w, const struct vm_row *row, uint32_t guest)
{
	struct guest_watch *watch = &w->operations.guests.watches[guest];
	bool stopped =
	    watch->stop_given_at != 0 && watch->stop_given_at + STOP_TAKES > watch->started_at;
	if (watch->recorded == VM_WANTED_RUNNING && row->wanted == VM_WANTED_OFF && !stopped &&
	    row->wanted != watch->recorded && w->operations.guests.generation == watch->generation)
		world_violation(w, "guests",
		                "'%s' is recorded as stopped, and nobody has stopped it",
		                guest_name(guest));
	if (vm_fails_over(row) != (watch->armed_at != 0))
		watch->armed_at = vm_fails_over(row) ? w->now : 0;
	watch->recorded = row->wanted;
	watch->generation = w->operations.guests.generation;
}

static void judge_placement(struct world *w, const struct vm_row *row, struct guest_watch *watch)
{
	const struct machine *m = world_find(w, row->node);
	if (row->node != watch->placed_on)
		watch->ill_placed = m != NULL && watch->ran_on != NULL && m != watch->ran_on &&
		                    is_known_unable(w, row->node);
	watch->placed_on = row->node;
}

static void check_guest(struct world *w, struct machine *master, uint32_t guest, bool undisturbed)
{
	struct guests *all = &w->operations.guests;
	struct guest_watch *watch = &all->watches[guest];
	struct now now = machine_now(w, master);
	const struct engine_view *view = coupling_view(master->engine.coupling, &now);
	struct vm_row row;
	instant host_since = 0;
	if (!guest_row(master, guest, &row))
		return;
	check_wanted(w, &row, guest);
	judge_placement(w, &row, watch);
	/* `vm set --ha restart` does not start a machine that is off. */
	if (!row.restart && !is_up(w, guest))
		all->wanted &= ~(1U << guest);
	bool wanted = row.wanted == VM_WANTED_UNKNOWN ? all->wanted >> guest & 1
	                                              : row.wanted == VM_WANTED_RUNNING;
	if (!undisturbed || !wanted || !row.restart || is_up(w, guest) ||
	    tool_misbehaves(w, guest) || vm_copy_in_doubt(view, &row, all->generation) ||
	    !has_host(w, view, &row, guest, &host_since)) {
		watch->due_since = w->now;
		return;
	}
	follow_hosts(w, view, &row, watch);
	const struct machine *own = world_find(w, row.node);
	if (own != NULL && own->guest.condition != HOST_SOUND)
		watch->lost_host = own;
	if (waits_for_hanging_start(w, master, row.order))
		watch->held_at = w->now;
	duration limit = IN_TIME + (watch->held_at > watch->due_since ? ORDER_WAIT : 0);
	if (w->now - watch->due_since > limit && w->now - host_since > limit)
		world_violation(
		    w, "availability",
		    "'%s' has run nowhere for %d s, though '%s' is master and has a host "
		    "for it (%s)",
		    guest_name(guest), (int)(limit / SECOND), master->name,
		    vm_status_name(vm_status_of(view, &row, master->id).status));
}

/* After a change of these settings the master waits out the longest permit. */
static instant times_changed(const struct machine *master)
{
	struct setting_view permit = {0};
	struct setting_view watchdog = {0};
	gossip_setting_at(master->core, SETTING_HA_PERMIT, &permit);
	gossip_setting_at(master->core, SETTING_HA_WATCHDOG, &watchdog);
	return permit.changed_wall ^ watchdog.changed_wall;
}

void availability_check(struct world *w, struct machine *master, uint64_t epoch)
{
	struct guests *all = &w->operations.guests;
	struct status_view status;
	bool same_master = epoch == all->epoch && w->now - all->checked_at < MASTER_GAP;
	watch_hosts(w, master);
	if (operators_status(w, master, &status))
		all->generation = status.generation.number;
	bool same_times = all->times_changed == times_changed(master);
	all->times_changed = times_changed(master);
	bool undisturbed = same_master && same_times && master->guest.condition == HOST_SOUND &&
	                   !all_links_suffer(w);
	harm_watch(w, master, undisturbed);
	for (uint32_t guest = 0; guest <= all->more; guest++)
		check_guest(w, master, guest, undisturbed);
	all->epoch = epoch;
	all->checked_at = w->now;
}

/* ---- protection ---- */

void availability_host_dies(struct world *w, struct machine *host)
{
	struct guests *all = &w->operations.guests;
	struct status_view status;
	struct vm_row row;
	if (!operators_status(w, host, &status) || all_links_suffer(w) ||
	    w->faults.quiet < 2 * NOTICED)
		return;
	struct now now = machine_now(w, host);
	const struct engine_view *view = coupling_view(host->engine.coupling, &now);
	for (uint32_t guest = 0; guest <= all->more; guest++) {
		if (host->guest.runs >> guest & 1 &&
		    w->now - all->watches[guest].commanded_at > NOTICED &&
		    guest_row(host, guest, &row) &&
		    vm_status_of(view, &row, status.master).status == VM_STATUS_PROTECTED)
			all->watches[guest].promised_at = w->now;
	}
}

void availability_check_promises(struct world *w)
{
	struct guests *all = &w->operations.guests;
	for (uint32_t guest = 0; guest <= all->more; guest++) {
		struct guest_watch *watch = &all->watches[guest];
		if (w->faults.changed_at > watch->promised_at ||
		    watch->commanded_at > watch->promised_at)
			watch->promised_at = 0;
		if (watch->promised_at != 0 && w->now - watch->promised_at > ELECTION + IN_TIME)
			world_violation(
			    w, "protection",
			    "'%s' was reported as protected, and has not come back after its "
			    "host alone has died",
			    guest_name(guest));
	}
}

bool availability_recovers(const struct world *w, int64_t healed_at, int64_t since)
{
	for (uint32_t guest = 0; guest < guest_count(w); guest++) {
		const struct guest_watch *watch = &w->operations.guests.watches[guest];
		instant last =
		    watch->armed_at > watch->started_at ? watch->armed_at : watch->started_at;
		if (last + NOTICED > since && last < healed_at + IN_TIME)
			return true;
	}
	return false;
}
