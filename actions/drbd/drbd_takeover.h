/*
 * drbd_takeover.h: how the Secondary of a per-disk resource replaces a Primary whose guest may
 * still exist. actions/vm/replicas/fast_failover.h does this for all volumes of a guest.
 *
 *     none --the master moves the guest--> pending --the new host claims--> done --resync--> none
 *                                             \--the start ends without a claim--> none
 *
 * Invariants
 *   1. The old copy is marked while a takeover is pending, so its claim fails.
 *   2. The master decides from reports, which can be old, and may mark the only current copy. Its
 *      mark is therefore withdrawn unless the new host has confirmed it from its kernel's state.
 *   3. The new host disconnects all volumes by force before it claims one. An orderly disconnect
 *      would let the old Primary write without a claim.
 *   4. It stays disconnected until the old host reports that it is no longer Primary.
 *
 * Model: simulator/operations/takeover.c.
 */
#ifndef ESSAIM_DRBD_TAKEOVER_H
#define ESSAIM_DRBD_TAKEOVER_H

#include "actions/drbd/drbd_fence.h"

#define DRBD_FAST_KEY "fast" /* in the answer to `essaim-drbd bring-up`: it knows such a guest */
/* `watch-guest` prints this key if the guest has a process, but no cgroup that can be frozen. */
#define DRBD_UNPAUSABLE_KEY "unpausable"

/* Another host may be taking this Primary's guest over. */
bool drbd_is_cut_off(const struct drbd_local *local);
/* `side` and `local` are the new host's. */
bool drbd_may_take_over(const struct drbd_row *row, int side, const struct drbd_local *local);

/* Only the master has marked this copy. A host that needs the mark must still ask for it. */
bool drbd_mark_is_provisional(const struct drbd_copy *copy);
/* `old` is the copy that the guest leaves, and `version` is its row's. */
void drbd_takeover_begin(struct drbd_copy *old, uint64_t version);
/* Ends a pending takeover. `claimed`: the new host has claimed any volume of the guest. */
void drbd_takeover_end(struct drbd_copy *old, bool claimed);

#endif
