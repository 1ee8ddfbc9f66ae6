/*
 * history.h: members compare a running hash of the applied log, so that equal positions mean equal
 * contents.
 *
 * The hash begins with the first entry at level 6, from the keys and the registry as they are then.
 * It is a row of the ledger, so checkpoints and snapshots carry it. Of two members, the one that is
 * not behind compares: with its own hash at that index if it still has it, and otherwise with its
 * hash at the last change of master before that index.
 * From level 7 the checksum of the keys and the registry enters the hash regularly.
 *
 * Invariants
 *   1. No vote, entry or snapshot passes between two members that are known to differ.
 *   2. A node that differs from a majority of its voters ends as DIVERGED, with its store
 * unchanged. It answers every hello with that, so members report it after their own restarts too.
 *   3. A sole voter whose disk was restored yields: it stops at any difference, and makes no other
 * node stop.
 */
#ifndef ESSAIM_HISTORY_H
#define ESSAIM_HISTORY_H

#include "gossip/gossip.h"

#define HISTORY_LEVEL 6
#define HISTORY_STOPPED UINT64_MAX /* in FAREWELL_DIFFERS, instead of an index */
#define HISTORY_RECENT 1024        /* twice the entries that a node keeps for those who lag */

struct history {
	uint64_t first; /* The lowest index that `recent` has held; 0: the hash has not begun. */
	uint64_t recent[HISTORY_RECENT];
	bool doubt; /* Some member may differ. */
	instant ask_at;
};

void history_loaded(struct gossip *g);
void history_applied(struct gossip *g, const struct entry *entry, const struct command *command);
/* Adds this node's hash to an outgoing message, unless the receiver is known to agree. */
void history_attach(struct gossip *g, node_id to, struct envelope *e);
/* Compares the sender's hash. False: the message must be dropped. */
bool history_admits(struct gossip *g, node_id from, const struct envelope *e);
void history_differs(struct gossip *g, node_id peer, uint64_t index);
void history_tick(struct gossip *g);

#endif
