/*
 * rate_limit.h: limits how often each of any number of keys may do something, in fixed memory. Keys
 * with the same hash share an allowance, so new keys cannot make the table forget an old one.
 */
#ifndef ESSAIM_RATE_LIMIT_H
#define ESSAIM_RATE_LIMIT_H

#include "proto/words.h"

#define RATE_LIMIT_SLOTS 1024

struct rate_limit {
	uint32_t burst;
	duration interval; /* after which one more is allowed */
	uint64_t seed;     /* random, so that nobody can choose keys that share a slot */
	instant repaid_at[RATE_LIMIT_SLOTS];
};

/* Returns 0 and counts one use, or returns the time until a use is allowed. */
duration rate_limit_take(struct rate_limit *limit, const char *key, instant now);
/* Takes back one use. */
void rate_limit_refund(struct rate_limit *limit, const char *key);

#endif
