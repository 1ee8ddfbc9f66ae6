/*
 * harm.h: no safety mechanism may harm a healthy host.
 *
 *   1. The guard stops no guest on a sound host that has had a sound master for SERVED_WITHIN.
 *   2. A node whose disk was not restored, copied or damaged never loses its vote or its membership
 *      to the detection of those faults. New identifiers may idle it only after a reboot.
 *   3. forget-after drops a member only after one master has acted for that long, and never a
 *      member that runs a guest or that this master serves.
 */
#ifndef ESSAIM_CHECK_HARM_H
#define ESSAIM_CHECK_HARM_H

struct machine;
struct trace;
struct world;

/* Called every second for the acting master, after the hosts' conditions were updated. */
void harm_watch(struct world *w, const struct machine *master, bool undisturbed);
/* The permit of `m` has expired, and its guard is about to stop its guests. */
void harm_guard_halts(struct world *w, const struct machine *m);
void harm_traced(struct world *w, const struct machine *m, const struct trace *trace);

#endif
