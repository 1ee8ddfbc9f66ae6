/*
 * migration_model.c: `vm migrate` from n1 to n2, for every way in which a transfer can end.
 *
 * After every command and commit
 *   1. The machine has one placement, and at most one copy of it runs.
 *   2. Some copy of its disk has its last write. It never runs on another, or with stale memory.
 *   3. An armed machine is armed where it is placed.
 * In the end
 *   4. It is placed where its newest disk is, and does not run anywhere else.
 *   5. An operation that is done or undone has left nothing behind, and the guest runs if it did.
 *   6. The operation has not waited for a host whose permit has run out.
 *
 * `--verb all`, or the name of a case, also combines the rarer endings with every kind of mishap.
 */
#include <string.h>

#include "actions/vm/migration/migration.h"
#include "proto/text/text.h"
#include "simulator/operations/migration_hosts.h"

#define PERMIT_OVER (5 * SECOND)
#define REBOOT (2 * SECOND)
#define DEATH (20 * SECOND)
#define COMMON_CASES 2

static const struct migration_case cases[] = {
    {"live", .ending = {QEMU_MIGRATED, QEMU_RUNNING, true}, .moves = true},
    {"offline", .shutdown = true, .moves = true},
    {"armed", .armed = true, .ending = {QEMU_MIGRATED, QEMU_RUNNING, true}, .moves = true},
    {"off", .off = true, .moves = true},
    {"armed-offline", .armed = true, .shutdown = true, .moves = true},
    {"armed-frozen", .armed = true, .ending = {QEMU_FROZEN, QEMU_COMPLETE, false}, .moves = true},
    {"not-resumed", .ending = {QEMU_MIGRATED, QEMU_COMPLETE, true}, .moves = true},
    {"not-recorded", .ending = {QEMU_MIGRATED, QEMU_COMPLETE, false}, .moves = true},
    {"target-crashed", .ending = {QEMU_MIGRATED, QEMU_OFF, true}, .moves = true},
    {"frozen-complete", .ending = {QEMU_FROZEN, QEMU_COMPLETE, false}, .moves = true},
    {"frozen-incomplete", .ending = {QEMU_FROZEN, QEMU_INCOMPLETE, false}},
    {"frozen-absent", .ending = {QEMU_FROZEN, QEMU_OFF, false}},
    {"refused", .ending = {QEMU_RUNNING, QEMU_OFF, false}},
    {"broken-off", .ending = {QEMU_RUNNING, QEMU_INCOMPLETE, false}},
    {"answer-lost", .ending = {QEMU_RUNNING, QEMU_COMPLETE, false}},
    {"source-crashed", .ending = {QEMU_OFF, QEMU_COMPLETE, false}},
    {"both-crashed", .ending = {QEMU_OFF, QEMU_OFF, false}},
};
#define CASES (sizeof cases / sizeof cases[0])

/* ---- the world ---- */

static bool guarded(void *context, const uint8_t *uuid, struct step_why *why)
{
	const struct host *h = context;
	struct vm_uuid machine;
	memcpy(machine.bytes, uuid, sizeof machine.bytes);
	return migration_find(&h->world->views[h->index], &machine, host_id(h->index)) != NULL;
}

static duration permit_wait(void *context, node_id node)
{
	const struct hosts *w = ((const struct host *)context)->world;
	const struct host *h = &w->hosts[node - host_id(0)];
	return !h->up && w->now - h->died >= PERMIT_OVER ? 0 : PERMIT_OVER;
}

static void seed(struct hosts *w)
{
	static uint8_t value[VM_ROW_MAX];
	struct migration_world *m = w->state;
	for (m->scenario = cases; strcmp(m->scenario->name, w->plan->verb) != 0;)
		m->scenario++;
	m->writes = 1;
	m->hosts[MODEL_SOURCE] =
	    (struct migration_host){.qemu = m->scenario->off ? QEMU_OFF : QEMU_RUNNING,
	                            .defined = true,
	                            .has_disk = true,
	                            .memory = 1,
	                            .disk = 1};
	struct vm_row row = {.name = "web",
	                     .node = host_id(MODEL_SOURCE),
	                     .operation = 1,
	                     .restart = m->scenario->armed,
	                     .definition = text_bytes(migration_hosts_definition(m))};
	row.armed = row.restart ? row.node : 0;
	vm_uuid_parse(MODEL_UUID, &row.uuid);
	hosts_seed_row(w, REGISTRY_MACHINE, text_bytes("web"),
	               (struct bytes){value, vm_row_encode(&row, value, sizeof value)});
	for (uint32_t i = 0; i < HOSTS_MAX; i++) {
		w->views[i].guarded = guarded;
		w->views[i].permit_wait = permit_wait;
	}
}

static duration ask(struct hosts *w, uint32_t index, struct engine_request *out)
{
	const struct migration_world *m = w->state;
	say(out->noun, sizeof out->noun, "vm");
	say(out->verb, sizeof out->verb, "migrate");
	arguments_add(&out->arguments, "name", "web");
	arguments_add(&out->arguments, "to", "n2");
	if (m->scenario->shutdown)
		arguments_add(&out->arguments, "shutdown", "yes");
	return 0;
}

/* In a plan with `unreachable` the whole host loses its power, and otherwise only its daemon ends.
 */
static void crashed(struct host *h)
{
	struct migration_world *m = h->world->state;
	if (h->world->plan->unreachable)
		m->hosts[h->index].qemu = QEMU_OFF;
}

/* ---- the invariants ---- */

static uint32_t placement(struct hosts *w)
{
	static alignas(16) uint8_t memory[VM_ROW_ARENA];
	const struct kept_row *kept =
	    hosts_find(&w->committed, REGISTRY_MACHINE, text_bytes("web"));
	struct vm_row row = {0};
	if (kept == NULL ||
	    !vm_row_decode(kept->value->bytes, &(struct arena){memory, sizeof memory, 0}, &row) ||
	    (row.node != host_id(MODEL_SOURCE) && row.node != host_id(MODEL_TARGET)))
		hosts_wrong(w, "the machine is placed on neither host");
	else if (row.restart && !vm_armed(&row))
		hosts_wrong(w, "the machine has lost its protection");
	return row.node == host_id(MODEL_TARGET) ? MODEL_TARGET : MODEL_SOURCE;
}

static bool has_newest_disk(const struct migration_world *m, uint32_t host)
{
	return m->scenario->armed || (m->hosts[host].has_disk && m->hosts[host].disk == m->writes);
}

static void check(struct hosts *w)
{
	struct migration_world *m = w->state;
	bool source_runs = m->hosts[MODEL_SOURCE].qemu == QEMU_RUNNING;
	if (source_runs && m->hosts[MODEL_TARGET].qemu == QEMU_RUNNING)
		hosts_wrong(w, "the guest runs on both hosts");
	if (placement(w) == MODEL_TARGET && source_runs)
		hosts_wrong(w, "the guest runs on the source, and is placed on the target");
	if (!has_newest_disk(m, MODEL_SOURCE) && !has_newest_disk(m, MODEL_TARGET))
		hosts_wrong(w, "no complete copy of the disk is left");
	migration_hosts_write(m);
}

static void check_tidy(struct hosts *w, const struct migration_host *home,
                       const struct migration_host *other, bool done)
{
	const struct migration_world *m = w->state;
	const struct migration_case *c = m->scenario;
	bool live = !c->off && !c->shutdown;
	bool qemu_died =
	    w->plan->unreachable ||
	    (live && (c->ending.source == QEMU_OFF || (c->moves && c->ending.target == QEMU_OFF)));
	if (!home->defined || other->defined || other->qemu >= QEMU_RUNNING)
		hosts_wrong(w, "the machine is not defined on its own host alone");
	if (!c->armed && (other->has_disk != done ||
	                  (done && !other->disk_renamed && w->plan->tool_fault_count == 0)))
		hosts_wrong(w, "the other host's disk is neither kept aside nor removed");
	if (!qemu_died && ((home->qemu == QEMU_RUNNING) == c->off || (live && m->boots > 0)))
		hosts_wrong(w, "the guest does not run as it did before");
}

static bool waited_for_the_dead(const struct hosts *w)
{
	for (uint32_t i = 0; i < w->committed.count; i++) {
		const struct registry_row *row = w->committed.list[i].value;
		if (row->kind == REGISTRY_AUDIT &&
		    row->audit->ended_wall - row->audit->asked_wall > 2 * PERMIT_OVER)
			return true;
	}
	return false;
}

static void check_end(struct hosts *w, enum operation_state state)
{
	const struct migration_world *m = w->state;
	uint32_t placed = placement(w);
	const struct migration_host *home = &m->hosts[placed];
	const struct migration_host *other = &m->hosts[MODEL_SOURCE + MODEL_TARGET - placed];
	bool done = state == OPERATION_DONE, clean = done || state == OPERATION_UNDONE;
	bool death = w->plan->mishap_count > 0 && w->plan->mishaps[0].down == DEATH;
	if (!has_newest_disk(m, placed) || home->disk_renamed || other->qemu == QEMU_RUNNING)
		hosts_wrong(w, "the machine is not placed where its newest state is");
	if ((clean && done != (placed == MODEL_TARGET)) ||
	    (w->plan->mishap_count + w->plan->tool_fault_count == 0 &&
	     (!clean || done != m->scenario->moves)))
		hosts_wrong(w, "the migration is %s, and the machine is on n%u",
		            operation_state_name(state), placed);
	if (death &&
	    (waited_for_the_dead(w) || other->qemu >= QEMU_RUNNING || home->qemu > QEMU_RUNNING))
		hosts_wrong(w, "the migration stands in the way of a failover");
	if (clean && !death)
		check_tidy(w, home, other, done);
}

/* ---- the plans ---- */

static bool try_case(struct hosts_plan plan, const struct migration_case *c,
                     struct hosts_tally *tally)
{
	bool thorough = plan.verb != NULL || c < cases + COMMON_CASES;
	plan.verb = c->name;
	if (!hosts_try_tools(&plan, false, tally) || (thorough && !hosts_try_mishaps(&plan, tally)))
		return false;
	plan.unreachable = true;
	return hosts_try_mishap(&plan, MISHAP_CRASH, c->armed ? DEATH : REBOOT, tally);
}

static void enumerate(const struct hosts_plan *base, struct hosts_tally *tally)
{
	for (const struct migration_case *c = cases; c < cases + CASES; c++) {
		bool wanted = base->verb == NULL || strcmp(base->verb, "all") == 0 ||
		              strcmp(base->verb, c->name) == 0;
		if (wanted && !try_case(*base, c, tally))
			return;
	}
}

const struct hosts_model migration_model = {
    .name = "migration",
    .state_size = sizeof(struct migration_world),
    .enumerate = enumerate,
    .seed = seed,
    .ask = ask,
    .perform = migration_hosts_perform,
    .check_end = check_end,
    .check = check,
    .fact = migration_hosts_fact,
    .crashed = crashed,
};
