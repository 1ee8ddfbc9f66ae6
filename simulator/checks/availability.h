/*
 * availability.h: a guest never runs twice, never runs on a witness, and runs somewhere in time.
 *
 * The first holds unless clocks are beyond their bound. The last is demanded of a guest that no
 * user has stopped, also while links stay cut and hosts stay dead. Its time starts anew whenever
 *   - there is no master, or a new one;
 *   - a fault begins or ends, a command of libvirt misbehaves, or a fault is active that damages
 * messages or disks;
 *   - the master has no working link to a host that may take it: its own host, or any host if it is
 * armed;
 *   - its host keeps asking for permits, but no answer can reach it, directly or through a relay;
 *   - an operation on it waits for a node that is dead or cut off, or its host has left the
 * cluster.
 */
#ifndef ESSAIM_CHECK_AVAILABILITY_H
#define ESSAIM_CHECK_AVAILABILITY_H

#include <stdint.h>

struct machine;
struct world;

void availability_started(struct world *w, const struct machine *m, uint32_t guest);
void availability_excuse(struct world *w, uint32_t guest);
/* Called every second for the acting master. */
void availability_check(struct world *w, struct machine *master, uint64_t epoch);

#endif
