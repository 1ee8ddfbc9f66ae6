/*
 * observe_failover.h: shows the check of fail-overs (checks/failover.h) when a master is lost, and whether
 * anything else is wrong.
 *
 * Lost is whoever acted and ended, stands still, or no longer reaches a majority of the voters both ways. It is
 * judged if one fault alone did that, after some quiet, and left a majority that is whole. If the fault
 * ends while it still holds its lease, there was no fail-over.
 */
#ifndef ESSAIM_OBSERVE_FAILOVER_H
#define ESSAIM_OBSERVE_FAILOVER_H

struct world;
struct machine;

/* The process of `m` ended, or stands still. */
void observe_lost(struct world *w, const struct machine *m);
/* Links were cut. */
void observe_cut(struct world *w);
/* A fault begins or ends: what is timed without faults is not timed any more. */
void observe_disturbed(struct world *w);
/* A fault has ended. */
void observe_recovered(struct world *w);
/* `m` begins to act. */
void observe_master_found(struct world *w, const struct machine *m);
/* Did it take too long? */
void observe_failover(struct world *w);

#endif
