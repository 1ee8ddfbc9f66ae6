/*
 * way_back.h: the commands that essaim advises lead back to a working cluster.
 *
 * While no fault is active and all daemons answer:
 *   1. Within WAY_BACK_BOUND there is a master, and no node needs a command any more, except for
 *      those that must be reset.
 *   2. No node is advised to erase committed entries that no other node keeps, unless they are
 *      damaged or on one side of a fork (restores.h).
 *
 * generations.h checks that a seizure keeps what its members had.
 */
#ifndef ESSAIM_CHECK_WAY_BACK_H
#define ESSAIM_CHECK_WAY_BACK_H

#include "proto/words.h"

#define WAY_BACK_BOUND (30 * SECOND)

struct world;

struct way_back {
	instant waits_since; /* 0: nothing is wrong, or a fault is active */
};

bool way_back_all_answer(const struct world *w);
/* Called whenever the administrator is about to look at the nodes. */
void way_back_check(struct world *w);

#endif
