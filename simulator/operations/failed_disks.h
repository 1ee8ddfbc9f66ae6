/*
 * failed_disks.h: both disks of a DRBD resource have failed under a guest with an open request.
 * The model tries the orders and times in which the disks and the Secondary's daemon come back.
 *
 * The decisions are those of actions/drbd/drbd_tasks.h. The kernel behaves as DRBD 8.4 does.
 *
 * Invariants
 *   1. The request ends if one disk works again. If DRBD has lost a generation, that takes
 *      `vm stop`, which the doctor advises.
 *   2. Every disk that works is attached in the end.
 */
#ifndef ESSAIM_OPERATIONS_FAILED_DISKS_H
#define ESSAIM_OPERATIONS_FAILED_DISKS_H

/* Prints a JSON line for the reconciler and for each weakened variant. Returns 0 if only those
 * fail. */
int failed_disks_explore(void);

#endif
