/*
 * state_pool.h: stores one JSON object for a machine in a Ceph pool.
 *
 * The RADOS object essaim.state.UUID has a key for each generation, and the highest one counts. A
 * generation is the version of the machine's row in the ledger, so a former host that still writes
 * cannot replace what its successor has stored.
 *
 * `pool` is "rbd:POOL". All return 0 or an errno, which ceph_reason explains.
 */
#ifndef ESSAIM_STATE_POOL_H
#define ESSAIM_STATE_POOL_H

#include <jansson.h>
#include <stdint.h>

/* Reads the highest generation. *out is NULL if there is none. */
int state_pool_read(const char *pool, const char *uuid, json_t **out, uint64_t *out_generation);
int state_pool_write(const char *pool, const char *uuid, uint64_t generation, const json_t *record);
/* Removes the generations below that one. */
int state_pool_prune(const char *pool, const char *uuid, uint64_t generation);
int state_pool_remove(const char *pool, const char *uuid);

#endif
