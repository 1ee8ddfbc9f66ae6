/*
 * steps.h: each step of an operation has its effect at most once, whoever is master and whatever dies.
 *
 * What is undone is not done again: an operation that went back has ended. Only a node whose disk went back to an
 * earlier state, journal and all, does again what it was at: nothing there tells it that it had begun.
 * Source: actions/engine/engine.h, invariant 4.
 */
#ifndef ESSAIM_CHECK_STEPS_H
#define ESSAIM_CHECK_STEPS_H

#include "simulator/checks/violation.h"

#define STEPS_KEPT 8 /* of an operation */

struct steps_of {
	uint64_t operation;
	uint32_t times[STEPS_KEPT];
	bool there[STEPS_KEPT];
	uint32_t by[STEPS_KEPT]; /* the node that did it last */
};

struct steps {
	uint32_t count;
	struct steps_of *list;
};

void steps_finish(struct steps *s);

/* The effect of that step came about. */
void steps_done(struct steps *s, struct violations *v, instant at, uint32_t node,
                uint64_t operation, uint32_t step);
void steps_undone(struct steps *s, uint64_t operation, uint32_t step);

/* That node's disk went back. */
void steps_forget(struct steps *s, uint32_t node);

bool steps_there(const struct steps *s, uint64_t operation, uint32_t step);
/* How many are done and not undone. */
uint32_t steps_count(const struct steps *s, uint64_t operation);

#endif
