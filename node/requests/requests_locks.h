/*
 * requests_locks.h: the requests `lock acquire`, `renew`, `release` and `list`.
 *
 * While a client waits, the daemon renews its ticket, and releases it if the client goes away. A
 * holder renews by itself and the daemon keeps nothing about it, so a restart does not disturb it.
 */
#ifndef ESSAIM_REQUESTS_LOCKS_H
#define ESSAIM_REQUESTS_LOCKS_H

#include "node/control/control_client.h"

/* A waiter takes a connection and, without a master, one of the core's 64 pending requests. */
#define LOCK_WAITERS_PER_NODE 32

/* CHANGE_LOCK */
void lock_wait_wake(struct control *control, uint64_t ticket);
/* Frees `wait`, which may be NULL. Releases its ticket unless the client was sent the grant. */
void lock_wait_end(struct body *body, struct lock_wait *wait, bool answer_sent);

#endif
