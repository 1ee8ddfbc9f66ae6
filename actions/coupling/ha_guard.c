/*
 * ha_guard.c: a host's part of `ha = restart`.
 *
 *     rows placed here --> permits are requested --> the hand gets the list --> `vm arm`
 *
 * It also tells why a machine is off. One that stopped while the permit ran out, while the host
 * shut down, in a crash or during a move is interrupted. Any other was powered off on purpose.
 */
#include "actions/coupling/ha_internal.h"

#include <string.h>

#include "actions/vm/migration/migration.h"
#include "actions/vm/migration/vm_portable.h"
#include "proto/text/text.h"

#define WHO "its own host"
#define RETRY (10 * SECOND)
#define DISARM_AFTER (5 * SECOND) /* a restarted hand is back by then */
#define STABLE_AFTER                                                                               \
	(5 * SECOND)              /* A machine that runs for this long is no longer interrupted.   \
	                           */
#define HALT_TAKES (30 * SECOND)  /* A machine that is still seen running may be about to stop. */
#define HALT_HANGS (600 * SECOND) /* QEMU cannot end while its I/O is frozen. */
#define REPORT_LAG (5 * SECOND)   /* of libvirt's report behind an operation, on a loaded host */
#define FACT_DELAY (2 * SECOND)   /* until a new fact has reached the master */
#define CHECKS_PER_STEP 16        /* each parses a definition */

/* ---- the list ---- */

/* Returns `count` if the machine is not in the list. */
static uint32_t index_in(const struct ha_machine *list, uint32_t count, const struct vm_uuid *uuid)
{
	uint32_t i = 0;
	while (i < count && !vm_uuid_equal(&list[i].uuid, uuid))
		i++;
	return i;
}

struct ha_machine *ha_machine_of(struct ha *ha, const struct vm_uuid *uuid)
{
	uint32_t i = index_in(ha->guard.list, ha->guard.count, uuid);
	return i < ha->guard.count ? &ha->guard.list[i] : NULL;
}

/* Adds the machine in ha->kept. */
static void add(struct ha *ha, const struct engine_view *view,
                const struct operation_row *migration, uint32_t previous_count)
{
	const struct vm_row *row = &ha->kept.row;
	struct ha_guard *g = &ha->guard;
	struct ha_machine *m = &g->list[g->count++];
	uint32_t old = index_in(g->previous, previous_count, &row->uuid);
	if (old < previous_count) {
		*m = g->previous[old];
	} else {
		*m = (struct ha_machine){.uuid = row->uuid,
		                         .wanted = row->wanted,
		                         .exempt = row->fast && !vm_armed(row),
		                         .report_is_current = true,
		                         .ran = ha_listed(g->ran.list, g->ran.count, &row->uuid)};
		g->told = false;
	}
	memcpy(m->name, row->name, sizeof m->name);
	m->migrating = migration != NULL;
	m->in_transit = m->migrating && migration_has(migration->memo, MIGRATION_ACTIVE);
	g->any_migrating = g->any_migrating || m->migrating;
	bool leaving = !ha_is_self(ha, row->node) && !m->migrating;
	g->told = g->told && leaving == m->leaving;
	m->leaving = leaving;
	m->interrupted = m->interrupted || (leaving && ha->boot.state == HA_BOOT_STARTING);
	/* Without a wanted state, only the source knows that a machine which is off should run. */
	if (m->migrating && !m->in_transit && !ha_is_self(ha, row->node))
		m->interrupted = m->interrupted || vm_reported_interrupted(view, row);
	m->armed = vm_armed(row);
	if (m->fast != row->fast) {
		m->arm_at = m->check_at = 0;
		m->reported = false;
	}
	m->fast = row->fast;
	m->fast_armed = row->fast_armed;
	if (m->wanted != row->wanted) {
		m->wanted = row->wanted;
		m->report_is_current = m->powered_off = false;
		m->current_at = m->record_at = 0;
	}
	m->current_key = row->node == ha->self;
}

static void read_rows(struct ha *ha, const struct engine_view *view)
{
	struct ha_guard *g = &ha->guard;
	uint32_t previous_count = g->count;
	const struct vm_row *row = &ha->kept.row;
	memcpy(g->previous, g->list, previous_count * sizeof *g->list);
	g->rows_changed = g->any_migrating = false;
	g->count = g->foreign_count = 0;
	/* Armed machines come first, so that a full list never drops one. */
	for (int armed = 1; armed >= 0; armed--) {
		for (uint32_t cursor = 0;
		     g->count < VMS_MAX && vm_next(view, &cursor, &ha->kept);) {
			if (!row->restart || vm_armed(row) != (armed == 1))
				continue;
			const struct operation_row *migration =
			    armed == 1 ? migration_find(view, &row->uuid, ha->self) : NULL;
			if (migration != NULL || ha_is_self(ha, row->node) ||
			    ha_is_self(ha, row->armed))
				add(ha, view, migration, previous_count);
			g->foreign_count += !ha_is_self(ha, row->node);
		}
	}
	g->told = g->told && g->count == previous_count;
	if (g->synced && previous_count == 0) { /* the hand's last answer was about an empty list */
		g->accepted = (struct deadline){0};
		g->answered = false;
	}
}

/* ---- machines that could not run elsewhere ---- */

static void check_movable(struct ha *ha, const struct engine_view *view, instant now)
{
	uint32_t checks = 0;
	for (uint32_t i = 0; i < ha->guard.count && checks < CHECKS_PER_STEP; i++) {
		struct ha_machine *m = &ha->guard.list[i];
		struct step_why why = {""};
		if (now < m->check_at || m->leaving || !vm_find(view, m->name, &ha->kept, NULL))
			continue;
		checks++;
		m->check_at = now + RETRY / 2 + ha->guard.count / CHECKS_PER_STEP * SECOND;
		if (!m->immovable)
			m->immovable_since = now;
		m->immovable = !vm_can_fail_over(view, &ha->kept.row, &why);
	}
}

/* A permit that was requested later proves that the ledger shows that operation or its result. */
bool ha_arming_is_over(const struct ha *ha, const struct engine_view *view,
                       const struct permit_view *permit, instant since)
{
	struct registry_row row;
	for (uint32_t cursor = 0;
	     view->next_row(view->context, REGISTRY_OPERATION, &cursor, &row);) {
		if (bytes_are(text_bytes(row.operation->verb), "arm") &&
		    ha_is_self(ha, row.operation->targets[0]))
			return false;
	}
	return permit->until.boot - permit->lasts > since;
}

/* A `vm arm` that passed its check before the machine became immovable may still commit. */
static void update_exempt(struct ha *ha, const struct engine_view *view,
                          const struct permit_view *permit)
{
	struct ha_guard *g = &ha->guard;
	for (struct ha_machine *m = g->list; m < g->list + g->count; m++) {
		bool stays = g->maintenance.may_release || m->fast ||
		             (m->immovable && (m->exempt || ha_arming_is_over(ha, view, permit,
		                                                              m->immovable_since)));
		bool exempt = stays && !m->armed;
		g->told = g->told && exempt == m->exempt;
		m->exempt = exempt;
		if (g->told_none && !exempt && !m->leaving) { /* The watchdog does not count yet. */
			g->accepted = (struct deadline){0};
			g->answered = g->good = g->released = false;
		}
	}
}

/* ---- the hand ---- */

static void tell_hand(struct ha_guard *g, const struct permit_view *permit,
                      struct ha_guard_effects *out)
{
	g->told = g->told && g->offered.boot == permit->until.boot;
	if (g->told || !g->synced || (g->count > 0 && !permit->live))
		return;
	for (uint32_t i = 0; i < g->count; i++) {
		if (!g->list[i].exempt && !g->list[i].leaving)
			g->guarded[out->count++] = g->list[i].uuid;
	}
	if (g->told_none != (out->count == 0)) {
		g->told_none = out->count == 0;
		g->outdated = g->unanswered;
		g->released = false;
	}
	g->unanswered++;
	out->machines = g->guarded;
	out->watchdog = permit->watchdog;
	out->until = g->offered = permit->until;
	out->tell = g->told = true;
}

void ha_guard_disconnected(struct ha *ha)
{
	ha->guard.unanswered = ha->guard.outdated = 0;
}

void ha_guard_answered(struct ha *ha, bool good, const char *why)
{
	struct ha_guard *g = &ha->guard;
	g->unanswered -= g->unanswered > 0;
	if (good && g->outdated > 0) {
		g->outdated--;
		return;
	}
	if (g->outdated > g->unanswered)
		g->outdated = g->unanswered;
	g->released = g->released || (good && g->told_none);
	g->answered = true;
	g->good = good;
	g->told = g->told && good;
	say(g->why, sizeof g->why, "%s", why);
	if (good)
		g->accepted = g->offered;
}

/* A `vm arm` that fails disarms the machine, and records why. */
static void arm(struct ha *ha, struct ha_machine *m, bool records, instant now)
{
	const struct ha_guard *g = &ha->guard;
	const struct ha_operation *open = ha_operation_on(ha, &m->uuid);
	bool possible = (g->good || m->fast) && !m->immovable;
	bool arriving = records && m->armed && !g->good && g->why[0] != '\0' && !m->ran &&
	                !m->migrating && open != NULL && open->starts;
	bool due = m->armed ? m->immovable || arriving || now >= g->good_at + DISARM_AFTER
	                    : possible || !m->reported;
	if (m->fast)
		due = m->fast_armed ? m->immovable : due || possible;
	if (!due || !(g->answered || m->fast) || !m->current_key || now < m->arm_at ||
	    now - FACT_DELAY < g->seen_since)
		return;
	m->reported = !possible;
	m->arm_at = now + RETRY;
	ha_request(
	    ha,
	    (struct ha_request){
		.who = WHO, .noun = "vm", .verb = "arm", .option = arriving ? "arriving" : NULL},
	    m->name, "yes");
}

/* ---- interrupted machines ---- */

void ha_host_shuts_down(struct ha *ha)
{
	ha->guard.shuts_down = true;
}

/* The hand's deadline counts, not the newest permit: the hand may not have received that one in
 * time. */
static bool hand_stops_machines(const struct ha_guard *g, const struct now *now)
{
	struct now soon = {.boot = now->boot + FACT_DELAY, .raw = now->raw + FACT_DELAY};
	return g->accepted.boot != 0 && deadline_due(&g->accepted, &soon);
}

/* The report counts once it has agreed with the wanted state, or has had the time to. */
static void judge_report(struct ha_machine *m, bool runs, bool locked, instant now)
{
	if (m->current_at == 0 || (locked && !m->report_is_current))
		m->current_at = now + REPORT_LAG;
	if (now >= m->current_at || m->wanted == VM_WANTED_UNKNOWN ||
	    runs == (m->wanted == VM_WANTED_RUNNING))
		m->report_is_current = true;
}

static void track(struct ha *ha, struct ha_machine *m, bool stopping, instant now)
{
	const struct ha_operation *open = ha_operation_on(ha, &m->uuid);
	bool runs = ha_listed(ha->alive, ha->alive_count, &m->uuid);
	bool off = ha_sees(ha, &m->uuid) && !runs;
	bool starts = open != NULL && open->starts;
	if (m->first_seen_at == 0)
		m->first_seen_at = now;
	m->report_is_current = m->report_is_current && !starts;
	judge_report(m, runs, open != NULL, now);
	if (runs && !m->ran && m->arm_at > now + SECOND)
		m->arm_at = now + SECOND; /* its start held the lock that `vm arm` needs */
	m->ran = m->ran || runs;
	if (m->ran &&
	    (stopping || (off && (starts || ha_listed(ha->failed, ha->failed_count, &m->uuid)))))
		m->interrupted = true;
	if (off)
		m->halted_by = 0;
	if (stopping || !runs || now < m->halted_by)
		m->stable_at = now + (off ? STABLE_AFTER : HALT_TAKES);
	if (now >= m->stable_at || (off && m->wanted == VM_WANTED_OFF))
		m->interrupted = false;
	if (off && !m->interrupted) {
		m->powered_off = m->powered_off || m->ran;
		m->ran = false;
	}
	if (runs || starts || m->wanted == VM_WANTED_OFF)
		m->powered_off = false;
}

/* For a master that does not know the wanted state yet. After a boot every machine counts as
 * interrupted until it has been started. */
static void publish(struct ha *ha, const struct engine_view *view)
{
	struct ha_guard *g = &ha->guard;
	const struct ha_boot *boot = &ha->boot;
	g->interrupted_count = 0;
	for (uint32_t i = 0; i < g->count; i++) {
		const struct ha_machine *m = &g->list[i];
		if (m->wanted != VM_WANTED_UNKNOWN)
			continue;
		if (m->interrupted || m->in_transit ||
		    (boot->state == HA_BOOT_STARTING &&
		     !ha_listed(boot->started, boot->started_count, &m->uuid)))
			g->interrupted[g->interrupted_count++] = m->uuid;
	}
	struct bytes published = vm_fact_of(view, ha->self, FACT_KEY_VM_STOPPED);
	size_t size = g->interrupted_count * sizeof *g->interrupted;
	ha->fact_due = published.size != size ||
	               (size > 0 && memcmp(published.data, g->interrupted, size) != 0);
}

/* Returns whether the list has changed. The deadline stays in the past until every interrupted
 * machine runs again. */
static bool update_ran(struct ha_guard *g)
{
	uint32_t count = 0;
	bool changed = false;
	bool interrupted = false;
	for (uint32_t i = 0; i < g->count; i++) {
		const struct ha_machine *m = &g->list[i];
		bool stop_unrecorded = m->powered_off && m->wanted == VM_WANTED_RUNNING;
		if (!m->ran && !m->interrupted && !stop_unrecorded)
			continue;
		interrupted = interrupted || m->interrupted;
		changed = changed || count >= g->ran.count ||
		          !vm_uuid_equal(&g->ran.list[count], &m->uuid);
		g->ran.list[count++] = m->uuid;
	}
	changed = changed || count != g->ran.count;
	g->ran.count = count;
	if (!interrupted || g->ran.until == 0) {
		/* The saved deadline may be too early, but not too late after `ha-permit` is
		 * lowered. */
		instant until = g->offered.boot != 0 && g->offered.boot < g->accepted.boot
		                    ? g->offered.boot
		                    : g->accepted.boot;
		if (g->released)
			until = 0; /* The hand stops nothing. */
		changed = changed || (g->ran.until == 0 ? until != 0 : until < g->ran.until);
		g->ran.until = until;
	}
	return changed;
}

/* ---- the step ---- */

static void observe(struct ha *ha, const struct engine_view *view, const struct now *now)
{
	struct ha_guard *g = &ha->guard;
	bool stopping = hand_stops_machines(g, now);
	if (!ha_read_alive(ha, view))
		g->seen_since = NEVER;
	else if (g->seen_since == NEVER)
		g->seen_since = now->boot;
	/* A deadline from the saved note has no raw time, and may be much too early. */
	bool halts = stopping && g->accepted.raw != NEVER && deadline_due(&g->accepted, now) &&
	             g->halted_at != g->accepted.boot;
	if (halts)
		g->halted_at = g->accepted.boot;
	for (struct ha_machine *m = g->list; m < g->list + g->count; m++) {
		if (halts && m->ran && !m->exempt)
			m->halted_by = now->boot + HALT_HANGS;
		track(ha, m, g->shuts_down || (stopping && !m->exempt), now->boot);
	}
	if (!g->synced)
		g->synced_at = now->boot;
	if (now->boot > g->synced_at + PERMIT_LASTS && now->boot > g->accepted.boot + PERMIT_LASTS)
		g->accepted = (struct deadline){
		    0}; /* a hand that takes no new permit has long stopped what it guarded */
	publish(ha, view);
}

/* Needs a ledger that is as new as the permit: otherwise the list may hold a machine that was
 * placed elsewhere. */
static void act(struct ha *ha, const struct engine_view *view, const struct permit_view *permit,
                instant now)
{
	struct ha_guard *g = &ha->guard;
	g->synced = true;
	check_movable(ha, view, now);
	if (g->maintenance.on)
		ha_maintenance_disarm(ha, view, permit, now);
	update_exempt(ha, view, permit);
	if (g->maintenance.on)
		return;
	if (permit->starts_wait)
		return; /* A copy must not arm what its original runs without a guard. */
	for (uint32_t i = 0; i < g->count && g->seen_since != NEVER && !g->shuts_down; i++)
		arm(ha, &g->list[i], view_level(view) >= VM_WANTED_LEVEL, now);
}

struct ha_guard_effects ha_guard_step(struct ha *ha, const struct engine_view *view,
                                      const struct now *now)
{
	struct ha_guard *g = &ha->guard;
	struct ha_guard_effects effects = {0};
	struct permit_view permit;
	ha_maintenance_notice(ha, view, now->boot);
	/* Even without machines, because one that arrives later must not be guarded. */
	bool needs_proof = g->maintenance.on && g->synced && !g->maintenance.may_release;
	bool idle = ha_guard_idle(ha) && !needs_proof;
	if (g->rows_changed)
		read_rows(ha, view);
	if (g->count > 0 || g->foreign_count > 0 || ha->boot.state == HA_BOOT_STARTING)
		ha_read_operations(ha, view);
	bool stands_by = g->foreign_count > 0 && view_level(view) >= VM_WANTED_LEVEL &&
	                 vm_libvirt_of(view, ha->self) == INVENTORY_SEEN;
	ha->permits_due = ha->permits_due || stands_by != g->stands_by;
	g->stands_by = stands_by;
	if (idle)
		return effects;
	bool wanted =
	    g->count > 0 || needs_proof || (!g->synced && (g->ran.count > 0 || g->wants_permits));
	ha->permits_due = ha->permits_due || wanted != g->wants_permits;
	g->wants_permits = wanted;
	gossip_permit(ha->gossip, now, &permit);
	g->good = g->good && !deadline_due(&g->accepted, now);
	if (g->good || !permit.live || !g->answered)
		g->good_at = now->boot;
	observe(ha, view, now);
	if (permit.live && permit.known)
		act(ha, view, &permit, now->boot);
	else if (g->maintenance.may_release)
		update_exempt(ha, view, &permit);
	tell_hand(g, &permit, &effects);
	effects.recheck = g->good && ha->operation_count > 0;
	effects.save = g->synced && update_ran(g);
	return effects;
}

const struct vm_ran *ha_ran(const struct ha *ha)
{
	return &ha->guard.ran;
}

bool ha_guards(const struct ha *ha, const struct now *now, const struct vm_uuid *uuid,
               const char **out_why)
{
	const struct ha_guard *g = &ha->guard;
	uint32_t i = index_in(g->list, g->count, uuid);
	struct permit_view permit;
	gossip_permit(ha->gossip, now, &permit);
	*out_why = "its host does not guard it yet";
	if (g->maintenance.on)
		*out_why = "ha-maintenance is on";
	else if (!permit.live)
		*out_why = "this host has no permit from the master";
	else if (!permit.known)
		*out_why = "this node's ledger is behind its master's, so the placement may be out "
			   "of date";
	else if (permit.starts_wait)
		*out_why = "this node may be a copy, and waits until earlier permits have expired";
	else if (!g->good && g->why[0] != '\0')
		*out_why = g->why;
	else if (i < g->count && (g->list[i].exempt || (g->list[i].immovable && !g->list[i].armed)))
		*out_why = "it could not run on another host";
	else
		return i < g->count && !g->list[i].leaving && g->good &&
		       !deadline_due(&g->accepted, now);
	return false;
}

bool ha_guard_idle(const struct ha *ha)
{
	const struct ha_guard *g = &ha->guard;
	return !g->rows_changed && !g->wants_permits && (g->told || !g->synced);
}
