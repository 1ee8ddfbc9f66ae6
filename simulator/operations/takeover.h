/*
 * takeover.h: explores every reachable state of a fast fail-over from host a to host b, for a guest
 * with two disks.
 *
 * The decisions are those of actions/drbd/drbd_takeover.h and drbd_tasks.h. Host a keeps its guest
 * and has no permit to lose. The master may begin at any moment, so every verdict and report may be
 * false. Each disk's link breaks, returns or is closed in order on its own, a's disks may fail, and
 * the start may end at any step, even while b goes on with it.
 *
 * Invariants
 *   1. The old instance completes no write once b has promoted that disk, and b lacks none.
 *   2. Between attempts, no copy with writes of its own is marked, and the takeover has not left
 *      each host with a marked copy.
 *   3. Host a discards an instance whose disks b has claimed, and no other.
 */
#ifndef ESSAIM_OPERATIONS_TAKEOVER_H
#define ESSAIM_OPERATIONS_TAKEOVER_H

/* See state_search. */
int takeover_explore(void);

#endif
