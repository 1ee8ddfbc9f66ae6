/*
 * companion.h: the process `essaim-notice`, which tells the cluster that the daemon has exited.
 *
 * The daemon keeps its exit notices (gossip/membership/exit_notice.h) in a file in memory. The
 * companion sleeps on a pidfd of the daemon, then sends what the file holds and ends.
 *
 * Invariants
 *   1. Only the pidfd wakes it. That becomes readable when all of the daemon's threads have
 *      exited, and never for a process that is stopped, frozen or slow.
 *   2. It holds no key, lock or socket of the daemon, so it cannot hinder the next one.
 *   3. Any failure here costs only time: the voters then wait for the lease to expire.
 */
#ifndef ESSAIM_COMPANION_H
#define ESSAIM_COMPANION_H

#include "node/body.h"

#define COMPANION_NAME "essaim-notice"

struct companion;

/* Returns NULL, after a warning, if this host cannot run one. The other functions accept NULL. */
struct companion *companion_start(struct body *body);
/* Stores the notices that the core's last step has changed. */
void companion_update(struct companion *c);
/* Ends the process without a notice. */
void companion_stop(struct companion *c);

/* What essaimd runs when it is executed under COMPANION_NAME. */
[[noreturn]] void companion_main(void);

#endif
