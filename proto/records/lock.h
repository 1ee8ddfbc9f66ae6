/*
 * lock.h: the stored record of a client that holds a lock or waits for it, and the limits of locks.
 */
#ifndef ESSAIM_LOCK_H
#define ESSAIM_LOCK_H

#include "proto/words.h"

#define LOCK_NAME_MAX 128
#define LOCK_WAITERS_MAX 128  /* of one lock */
#define LOCK_HOLDERS_MAX 128  /* of one lock */
#define LOCK_TICKETS_MAX 1024 /* holders and waiters in the cluster */
#define LOCK_TTL_MIN SECOND
#define LOCK_TTL_DEFAULT (5 * SECOND)
#define LOCK_TTL_MAX (3600 * SECOND)
#define LOCK_ROW_MAX 256 /* bytes, encoded */
/* A client renews this often per TTL, so that most of the TTL is left when a master fails. */
#define LOCK_RENEWALS_PER_TTL 10
#define LOCK_RENEWAL_GAP_MAX SECOND /* of `lock run`, so that it soon notices a forced release */

struct lock_row {
	uint64_t ticket; /* random; identifies the client's request */
	uint64_t order;  /* index of the entry that queued it */
	uint64_t fence;  /* 0 while it waits */
	node_id node;
	duration ttl;       /* 0, only if kept: it never expires */
	uint32_t holders;   /* how many may hold the lock at once */
	bool kept;          /* by `lock acquire`, which no process outlives */
	bool idle;          /* the master has recorded that its renewals are overdue */
	instant since_wall; /* when it began to wait, or to hold */
	char name[LOCK_NAME_MAX + 1];
	char who[WHO_MAX_SIZE + 1];
};

static inline bool lock_ttl_legal(duration ttl, bool kept)
{
	return (ttl >= LOCK_TTL_MIN && ttl <= LOCK_TTL_MAX) || (kept && ttl == 0);
}

size_t lock_row_encode(const struct lock_row *in, uint8_t out[LOCK_ROW_MAX]);
bool lock_row_decode(struct bytes in, struct lock_row *out);

#endif
