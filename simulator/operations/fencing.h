/*
 * fencing.h: explores every reachable state of one machine on one per-disk DRBD resource.
 *
 * The decisions are those of actions/drbd/drbd_fence.h and drbd_tasks.h. DRBD 8.4 is modelled, with
 * link cuts that each side notices on its own, orderly disconnects, power cuts, live migration,
 * disks that fail or hold up a promotion, `drbd resume` and requests that commit after their sender
 * gave up. That the machine runs on one host at a time is assumed; the permits have their own
 * checks.
 *
 * Invariants
 *   1. No machine starts or arrives on a copy that lacks a completed write.
 *   2. DRBD's handler and the daemon never end the same freeze.
 *   3. A split brain that a late promotion causes is ended by its host, and no write is lost in it.
 */
#ifndef ESSAIM_OPERATIONS_FENCING_H
#define ESSAIM_OPERATIONS_FENCING_H

/* Prints a JSON line for the protocol and for each weakened variant. Returns 0 if only those fail.
 */
int fencing_explore(void);

#endif
