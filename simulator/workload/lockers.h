/*
 * lockers.h: clients that compete for one lock, and the check of its promises.
 *
 * A locker keeps its ticket when its daemon dies, and sometimes renews late or just disappears. It
 * counts as holding until the latest true time at which a clock within the rate bound ends its TTL.
 *
 * Invariants checked within each generation
 *   1. No two tickets hold the lock at the same time.
 *   2. Each holder has a larger fence than all before it.
 */
#ifndef ESSAIM_LOCKERS_H
#define ESSAIM_LOCKERS_H

#include "gossip/gossip.h"
#include "gossip/prng.h"

#define LOCKERS 3
#define LOCKERS_CLIENT ((uint64_t)1 << 61) /* their client numbers begin here */

struct world;

struct locker {
	enum command_kind next;
	uint64_t number; /* of its request or timer; older ones are ignored */
	uint64_t ticket;
	uint32_t node;
	duration ttl;
	instant asked_at;
};

struct lock_holder {
	uint64_t ticket, fence, epoch;
	uint32_t generation, node;
	instant until; /* 0: released */
};

struct lockers {
	struct prng dice;
	struct locker list[LOCKERS];
	struct lock_holder holder;
};

void lockers_begin(struct world *w);
/* EVENT_CLIENT with a number. */
void lockers_due(struct world *w, uint64_t number);
void lockers_answered(struct world *w, uint64_t number, const struct answer *answer);

#endif
