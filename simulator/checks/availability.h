/*
 * availability.h: what must hold for the guests of a run.
 *
 *   1. A guest never runs twice, unless clocks are beyond their bound, and never on a witness.
 *   2. The ledger says "off" only after a user or the guest has stopped it.
 *   3. An armed guest that is wanted runs within IN_TIME, if all that time there is the same master
 *      and a sound host with a current copy. Its time restarts only when a host that it is placed
 *      on or being started on fails or recovers, or the HA times are changed. It does not run while
 *      such a host is half broken, or while the whole network loses messages: docs/promises.md has
 *      these assumptions. A host that was known to be unable when it was chosen is no excuse,
 *      and neither is one whose writes fail, unless a user's operation waits there beside a
 *      running guest.
 *   4. A guest that was reported as protected runs again after its host has died, under all faults
 *      that the cluster has had time to learn of.
 */
#ifndef ESSAIM_CHECK_AVAILABILITY_H
#define ESSAIM_CHECK_AVAILABILITY_H

#include <stdint.h>

struct machine;
struct world;

void availability_started(struct world *w, const struct machine *m, uint32_t guest);
/* A user's command or a failing tool has taken the guest out of essaim's hands for now. */
void availability_excuse(struct world *w, uint32_t guest);
/* A user or the guest itself stops it. */
void availability_stop_given(struct world *w, uint32_t guest);
/* Called just before the host loses its power for good. */
void availability_host_dies(struct world *w, struct machine *host);
/* Called every second for each host that has power. */
void availability_check_promises(struct world *w);
/* Called every second for the acting master. */
void availability_check(struct world *w, struct machine *master, uint64_t epoch);
/* Was a guest that the faults had stopped still being brought back, in its time, after `since`? */
bool availability_recovers(const struct world *w, int64_t healed_at, int64_t since);

#endif
