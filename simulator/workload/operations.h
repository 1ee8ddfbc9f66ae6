/*
 * operations.h: people who start operations through any node, and cancel some of them.
 *
 *     OPERATE   begins: something is made on one node, or moved from one to another
 *               ends: in half of the cases it is cancelled, through another node
 */
#ifndef ESSAIM_OPERATIONS_H
#define ESSAIM_OPERATIONS_H

#include "simulator/workload/guests.h"
#include "simulator/faults/faults.h"
#include "gossip/prng.h"

struct machine;
struct answer;

#define OPERATIONS_CLIENT ((uint64_t)7 << 60) /* client numbers from here on are theirs: by fault */
#define OPERATIONS_KEPT 1024 /* that are told apart: of a longer list of faults some cancel another's */

struct operations {
	struct guests guests;
	struct prng dice;
	uint64_t numbers[OPERATIONS_KEPT]; /* by place, as all that follows; 0: not known to be taken on */
	bool answered[OPERATIONS_KEPT];
	uint64_t started, cancelled;
};

/* Asks through `m`, if it is a member that runs, for something to be made of `thing`. False: it is not. */
bool operations_make(struct world *w, struct machine *m, uint32_t place, const char *verb, uint32_t at,
                     uint32_t to, uint32_t thing, bool in_turns);

void operations_act(struct world *w, struct fault *f, bool begins);
void operations_answered(struct world *w, uint64_t client, const struct answer *answer);

#endif
