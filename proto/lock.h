/*
 * lock.h: the stored record of a client that holds a lock or waits for it, and the limits of locks.
 */
#ifndef ESSAIM_LOCK_H
#define ESSAIM_LOCK_H

#include "proto/words.h"

#define LOCK_NAME_MAX 128
#define LOCK_WAITERS_MAX 128  /* of one lock */
#define LOCK_TICKETS_MAX 1024 /* holders and waiters in the cluster */
#define LOCK_TTL_MIN SECOND
#define LOCK_TTL_DEFAULT (5 * SECOND)
#define LOCK_TTL_MAX (3600 * SECOND)
#define LOCK_ROW_MAX 256 /* bytes, encoded */
/* A client renews this often per TTL, so that most of the TTL is left when a master fails. */
#define LOCK_RENEWALS_PER_TTL 10

struct lock_row {
	uint64_t ticket; /* random; identifies the client's request */
	uint64_t order;  /* index of the entry that queued it */
	uint64_t fence;  /* 0 while it waits */
	node_id node;
	duration ttl;
	instant since_wall; /* when it began to wait, or to hold */
	char name[LOCK_NAME_MAX + 1];
	char who[WHO_MAX_SIZE + 1];
};

size_t lock_row_encode(const struct lock_row *in, uint8_t out[LOCK_ROW_MAX]);
bool lock_row_decode(struct bytes in, struct lock_row *out);

#endif
