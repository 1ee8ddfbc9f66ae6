/*
 * observe_operations.h: shows the checks of operations (orders, steps, ends) what engines do and what the
 * ledger says of it in the end.
 */
#ifndef ESSAIM_OBSERVE_OPERATIONS_H
#define ESSAIM_OBSERVE_OPERATIONS_H

#include "actions/engine/engine.h"
#include "simulator/checks/orders.h"
#include "simulator/checks/steps.h"

struct world;
struct machine;

/* Its number and its request's: after a seizure numbers may begin anew. */
static inline uint64_t operation_key(uint64_t number, uint64_t sequence)
{
	return number << 32 | (uint32_t)sequence;
}

/* `m` journals that it is at this operation by an order of that epoch; runs a command for it; it has its effect. */
void observe_order(struct world *w, const struct machine *m, uint64_t operation, uint64_t epoch);
void observe_acts(struct world *w, const struct machine *m, uint64_t operation);
void observe_effect(struct world *w, const struct machine *m, uint64_t operation, uint32_t step);

/* A message for the engine of `m`; what it decides; it has looked at all that it was told. */
void observe_engine_hears(struct world *w, const struct machine *m, struct bytes message);
void observe_engine_traced(struct world *w, const struct machine *m, const struct engine_trace *trace);
void observe_engine_turned(struct world *w, const struct machine *m);

/* Long after the healing: every operation, as the master has it. */
void observe_operations(struct world *w);

#endif
