/*
 * swarm_cores.h: a swarm whose daemons share one machine's processors, as a thousand in a bench do.
 *
 *     idle --something is due--> in line --a processor is free--> runs --nothing is left--> idle
 *                                  ^------- its turn is over -------/
 *
 * As on Linux, a daemon that gets its turn does all that came meanwhile, or as much as the turn allows: it reads
 * its letters late, but many at once. What no socket holds is lost.
 *
 * What a step costs was measured on daemons (signatures and keys are most of it); what matters is that
 * work takes time, so that a rule that answers lateness with more work makes all of them later.
 */
#ifndef ESSAIM_SIMULATOR_SWARM_CORES_H
#define ESSAIM_SIMULATOR_SWARM_CORES_H

#include "simulator/world/queue.h"

#define SWARM_CORES_MAX 64

struct swarm_machine;

struct swarm_core {
	instant free_at;
	struct swarm_machine *runs; /* whoever did last; its turn so far took: */
	duration turn;
};

struct swarm_cores {
	uint32_t count; /* 0: each daemon has a machine of its own, and steps take no time */
	struct swarm_core cores[SWARM_CORES_MAX];
	struct swarm_core *running; /* what is stepped now runs there */
	struct swarm_machine *first, *last; /* in line */
	uint64_t lost;     /* packets that found a full socket */
	int slower; /* other work on them: each step takes so many times its cost */
	duration busy;     /* processor time used, of all */
};

/* When the next step can be made of what waits; NEVER: nothing waits. */
instant swarm_cores_next_at(struct swarm_cores *c);
/* How long the first in line has waited. */
duration swarm_cores_behind(const struct swarm_cores *c, instant now);
/* False: its socket is full, the event is the caller's still. */
bool swarm_cores_wait(struct swarm_cores *c, struct swarm_machine *m, struct event *event, instant now);
/* Only so many of them are left. */
void swarm_cores_leave(struct swarm_cores *c, uint32_t left);
/* Nobody runs before that. */
void swarm_cores_stand_still(struct swarm_cores *c, instant until);
/* What waits and can be done first. */
struct event *swarm_cores_next(struct swarm_cores *c);
/* A step was made at `at`, and cost that much. */
void swarm_cores_used(struct swarm_cores *c, instant at, duration cost);

#endif
