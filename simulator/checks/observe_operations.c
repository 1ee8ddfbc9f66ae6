#include "simulator/checks/observe_operations.h"

#include <string.h>

#include "proto/codec/codec_registry.h"
#include "simulator/checks/ends.h"
#include "simulator/workload/thing.h"
#include "simulator/world/world.h"

void observe_order(struct world *w, const struct machine *m, uint64_t operation, uint64_t epoch)
{
	orders_taken(&w->observe.orders, &w->observe.violations, w->now, m->index, operation, epoch);
}

void observe_acts(struct world *w, const struct machine *m, uint64_t operation)
{
	orders_acted(&w->observe.orders, m->index, operation);
}

void observe_effect(struct world *w, const struct machine *m, uint64_t operation, uint32_t step)
{
	steps_done(&w->observe.steps, &w->observe.violations, w->now, m->index, operation, step);
}

void observe_engine_hears(struct world *w, const struct machine *m, struct bytes message)
{
	static uint8_t memory[ENGINE_ARENA_SIZE];
	static struct engine_message heard; /* large, and one thread */
	struct arena arena = {memory, sizeof(memory), 0};
	if (engine_message_decode(message, &arena, &heard) && heard.kind == ENGINE_MESSAGE_DISPATCH)
		orders_given(&w->observe.orders, m->index, heard.epoch);
}

void observe_engine_traced(struct world *w, const struct machine *m, const struct engine_trace *trace)
{
	if (trace->rule == ENGINE_RULE_ADOPTED) {
		sometimes_met(&w->observe.sometimes, SOMETIMES_OPERATION_ADOPTED);
	} else if (trace->rule == ENGINE_RULE_OLD_EPOCH) {
		sometimes_met(&w->observe.sometimes, SOMETIMES_ORDER_OLD);
		orders_refused(&w->observe.orders, m->index);
	}
}

void observe_engine_turned(struct world *w, const struct machine *m)
{
	orders_seen(&w->observe.orders, &w->observe.violations, w->now, m->index);
}

/* ---- at the end ---- */

static bool targets_run(const struct world *w, const struct operation_row *row)
{
	for (uint32_t i = 0; i < row->target_count; i++) {
		const struct machine *m = world_find(w, row->targets[i]);
		if (!m || m->state != MACHINE_UP || m->id != row->targets[i])
			return false;
	}
	return true;
}

static void look_at_open(struct world *w, const struct machine *m, const struct operation_row *row)
{
	struct engine_progress p = {0};
	struct now now = machine_now(w, m);
	engine_progress_of(coupling_engine(m->engine.coupling), row->number, &now, &p);
	ends_open(&w->observe.violations, w->now, row->number, row->state, p.waits,
	          targets_run(w, row));
}

static void look_at_ended(struct world *w, const struct audit_row *row)
{
	const struct verb *verb = strcmp(row->verb, "make") ? &verb_thing_move : &verb_thing_make;
	uint64_t key = operation_key(row->number, row->id.sequence);
	if (row->ended_wall)
		ends_ended(&w->observe.violations, w->now, row, steps_count(&w->observe.steps, key),
		           verb->step_count);
}

void observe_operations(struct world *w)
{
	static uint8_t memory[ENGINE_ARENA_SIZE];
	static struct registry_room room; /* large, and one thread */
	struct arena arena = {memory, sizeof(memory), 0};
	const struct overlap *acting = &w->observe.overlap;
	const struct machine *m = acting->count ? &w->machines[acting->nodes[0]] : NULL;
	struct kv_view view;
	struct registry_row row;
	if (!m || !m->engine.coupling)
		return;
	uint32_t malformed = 0;
	for (uint32_t cursor = 0; gossip_registry_at(m->core, &cursor, &view);) {
		if (!registry_row_decode(view.key, view.value, &arena, &room, &row))
			malformed++;
		else if (row.operation && !strcmp(row.operation->noun, "thing"))
			look_at_open(w, m, row.operation);
		else if (row.audit && !strcmp(row.audit->noun, "thing"))
			look_at_ended(w, row.audit);
	}
	if (malformed > (w->administrator.accepted_damage ? 1 : 0))
		world_violation(w, "ends", "the ledger has a malformed row");
}
