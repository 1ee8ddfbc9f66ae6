/*
 * expiry.h: keys with a time to live.
 *
 * The row 'e' + key holds the wall-clock time at which the key expires. The master then proposes an
 * ordinary delete, conditional on the key's version, so a put that comes first wins. As for tokens,
 * the wall clock is used, because a TTL must not begin anew with each restart or change of master.
 */
#ifndef ESSAIM_EXPIRY_H
#define ESSAIM_EXPIRY_H

#include "gossip/gossip.h"

#define KEY_TTL_MIN SECOND
#define KEY_TTL_MAX (365 * 24 * 3600 * SECOND)

/* Returns 0 for a key without a TTL. */
instant gossip_kv_expiry(const struct gossip *g, struct bytes key);

/* The rest is for the core. A time of 0 removes the TTL. False if there is no room. */
bool expiry_set(struct gossip *g, struct bytes key, instant wall, bool dirty);
/* Lease renewals supply the ticks. */
void expiry_tick(struct gossip *g);

#endif
