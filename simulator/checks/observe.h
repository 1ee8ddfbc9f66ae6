/*
 * observe.h: shows the checkers what happens, after every event and in true time.
 */
#ifndef ESSAIM_OBSERVE_H
#define ESSAIM_OBSERVE_H

#include "simulator/checks/budget.h"
#include "simulator/checks/converge.h"
#include "simulator/checks/epochs.h"
#include "simulator/checks/fact_contents.h"
#include "simulator/checks/failover.h"
#include "simulator/checks/observe_clocks.h"
#include "simulator/checks/observe_failover.h"
#include "simulator/checks/observe_generations.h"
#include "simulator/checks/observe_operations.h"
#include "simulator/checks/overlap.h"
#include "simulator/checks/prefix.h"
#include "simulator/checks/progress.h"
#include "simulator/checks/quorums.h"
#include "simulator/checks/removed.h"
#include "simulator/checks/sometimes.h"
#include "simulator/checks/strangers.h"
#include "simulator/checks/way_back.h"
#include "simulator/checks/writes.h"

struct world;
struct machine;
struct event;
struct trace;
struct now;

struct observe {
	struct violations violations;
	struct violations expected; /* of authority, in a run whose clocks drift beyond the bound */
	struct overlap overlap;
	struct epochs epochs;
	struct prefix prefix;
	struct writes writes;
	struct converge converge;
	struct removed removed;
	struct failover failover;
	struct progress progress;
	struct way_back way_back;
	instant master_since; /* when the last master began to act */
	struct quorums quorums;
	struct facts_check facts;
	struct observe_clocks clocks;
	struct sometimes sometimes;
	struct orders orders;
	struct steps steps;
	struct observe_generations generations; /* with the clients' histories */
	uint64_t stamp;     /* orders the histories' begins and ends */
	uint64_t undecided; /* histories too tangled to search */
	struct budget_window *budgets; /* per machine */
	instant executed_until;        /* Steps that began before the healing ran until then. */
	bool executions_ended;
	bool settled;       /* the founding is over */
	uint64_t *shown; /* per machine: committed entries up to here were compared */
};

/* Machines, and identities that they may have one after the other. */
void observe_init(struct observe *o, uint32_t nodes, uint32_t identities);
void observe_finish(struct observe *o);

void observe_started(struct world *w, struct machine *m);
void observe_ended(struct world *w, struct machine *m);
void observe_stepped(struct world *w, struct machine *m, const struct now *now);

void observe_traced(struct world *w, const struct machine *m, const struct trace *trace);

/* A packet is about to reach the core of `m`. */
void observe_hears(struct world *w, const struct machine *m, const struct event *event);

/* The disk of `m` went back in time: what it showed as committed may be gone there. */
void observe_rolled_back(struct world *w, const struct machine *m);

uint64_t observe_hash(struct bytes command);

/* The founding is over. */
void observe_founded(struct world *w);

/* Every client's history is complete: searches each for an order. */
void observe_end(struct world *w);

/* Slower checks, now and then; schedules its next one. */
void observe_look(struct world *w);

/* From now on everyone must come to agree. */
void observe_healed(struct world *w);
bool observe_is_healed(const struct world *w);

#endif
