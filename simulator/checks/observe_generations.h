/*
 * observe_generations.h: shows the check of generations (checks/generations.h) who founds one, from what, and
 * what clients were told.
 *
 * The last that was founded is the cluster from then on. What only those named dead had committed, or had told
 * a client, may be lost in it, and was paid for by whoever seized; everything else must hold again.
 */
#ifndef ESSAIM_OBSERVE_GENERATIONS_H
#define ESSAIM_OBSERVE_GENERATIONS_H

#include "simulator/checks/generations.h"

struct world;
struct machine;
struct now;

struct observe_generations {
	struct generations seen;
	uint32_t latest;
	uint32_t *of; /* per machine: the place of its generation */
};

void observe_generations_init(struct observe_generations *o, uint32_t nodes);
void observe_generations_finish(struct observe_generations *o);

/* `m` is a member of its generation from now on, or starts as one: its founder before all others. */
void observe_generation(struct world *w, const struct machine *m);

/*
 * Whoever seizes was given an input. True: what it founds is not durable yet, and may still be as if it had not
 * been. Once it is, it is taken note of before anything else is looked at.
 */
bool observe_founds(struct world *w, const struct machine *m, const struct now *now);

/* Is it in the cluster that goes on? What a founder had committed that was lost with it says nothing of that. */
static inline bool observe_in_latest(const struct observe_generations *o, uint32_t machine)
{
	return o->of[machine] == o->latest;
}

/* Every client's history is complete: searches each row's of each generation for an order. */
void observe_histories(struct world *w);

#endif
