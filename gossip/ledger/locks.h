/*
 * locks.h: users' locks. Each holder or waiter has a ticket, stored as the row 'l' + ticket.
 *
 *     ACQUIRE --> waiting --its turn comes, and a place is free--> holding --RELEASE--> gone
 *
 * ACQUIRE and RELEASE are log entries. RENEW is answered by the master under its lease and writes
 * nothing. The master itself proposes RELEASE for a ticket that was not renewed in time.
 *
 * A waiter asks for a short TTL, and CONFIRM gives the ticket its real one after the grant. A
 * waiter that is gone therefore holds the lock for seconds at most.
 *
 * Invariants
 *   1. A lock has at most `holders` holders. A fence is the position of the granting entry.
 *   2. A client counts the TTL from before it sent a RENEW that was answered with its fence. The
 *      master counts from answering, and adds the clocks' rate error and time to stop the work.
 *   3. A new master does not know the last renewals, so it restarts every timer, except those
 *      of idle tickets. IDLE records the time left, and every node counts that from applying it.
 *   4. A master that has proposed a ticket's expiry does not renew it any more.
 *   5. A ticket is not renewed from the proposal of IDLE until a second IDLE has revoked it.
 */
#ifndef ESSAIM_LOCKS_H
#define ESSAIM_LOCKS_H

#include "gossip/ledger/ledger.h"
#include "proto/records/lock.h"

/* Holders and waiters in no particular order; NULL after the last. */
const struct lock_row *gossip_lock_at(const struct gossip *g, uint32_t position);

/* The rest is for the core. */
void locks_init(struct gossip *g, struct carve *memory);
void locks_loaded(struct gossip *g);
enum outcome locks_apply(struct gossip *g, uint64_t index, const struct command *c);
/* At the acting master. The answer's version is the fence, or 0 for a waiter. */
void locks_renew(struct gossip *g, const struct command *c);
/* Handles the master's notice of a grant; false if the answer is something else. */
bool locks_on_notice(struct gossip *g, const struct answer *answer);
void locks_tick(struct gossip *g);
instant locks_deadline(const struct gossip *g);

#endif
