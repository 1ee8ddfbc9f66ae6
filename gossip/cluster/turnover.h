/*
 * turnover.h: members that come and go: the records of former members, `forget-after` and `node
 * replace`.
 *
 * Invariants, from level 6
 *   1. Only present members count against members_max. An admission or a departure deletes the
 * oldest records of former members beyond FORMER_MAX, so the table of members never needs more than
 * members_max + FORMER_MAX slots.
 *   2. A key without a record is a stranger's. A member that a snapshot does not list is therefore
 * gone.
 *   3. A member is replaced only while the ledger says that it is dead, and the master does not
 * hear it.
 */
#ifndef ESSAIM_TURNOVER_H
#define ESSAIM_TURNOVER_H

#include "gossip/gossip.h"
#include "proto/error.h"

#define TURNOVER_LEVEL 6
#define TOKEN_REPLACES                                                                             \
	"replace" /* as the key of COMMAND_TOKEN_CREATE: its subject is to be replaced */

struct turnover {
	instant look_at;
	uint64_t epoch;       /* in which this node was last master ... */
	instant master_since; /* ... and since when */
	uint32_t cursor;      /* the slot that was last considered for forget-after */
};

/* How many members count against members_max. */
uint32_t turnover_members(const struct gossip *g);
/* Part of applying the entry at `index`, which has changed the rows of members. */
void turnover_compact(struct gossip *g, uint64_t index);
/* Ends the members that the rows of a snapshot do not list. */
void turnover_installed(struct gossip *g);
/* Part of applying a replacement: nothing is known about the new host's DRBD copies. */
void turnover_outdate_copies(struct gossip *g, uint64_t index, node_id old);
/* At the master: may this command enter the log, if it adds or replaces a member? */
bool turnover_admits(struct gossip *g, const struct command *c, struct error *out_why);
void turnover_tick(struct gossip *g);

#endif
