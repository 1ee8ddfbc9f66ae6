/*
 * crowd.h: a thousand operations in a cluster of three that runs all of it, mind, ledger and engines, while
 * masters are killed: `essaim-sim ops thousand`.
 *
 *     each person: asks through some node --taken on--> content
 *                                         \--no answer, or refused--> looks into the ledger, asks again
 *
 * Everything must be done in the end, and each step once (checks/).
 */
#ifndef ESSAIM_CROWD_H
#define ESSAIM_CROWD_H

#include "simulator/operations/hosts.h"

void crowd_thousand(uint64_t seed, uint32_t weakened, struct hosts_tally *out);

#endif
