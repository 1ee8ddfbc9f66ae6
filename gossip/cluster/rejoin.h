/*
 * rejoin.h: `node rejoin` brings back a node whose ledger has diverged or whose disk was restored,
 * under its own key.
 *
 *     DIVERGED --forget the ledger and the journal--> restart without a vote --own request
 * applied--> votes again member with an old disk -----------------------/
 *
 * Invariant: the node votes again only after a majority without it has committed an entry that this
 * start asked for. It then holds every entry that it may have acknowledged before, and promises at
 * least that entry's ballot.
 */
#ifndef ESSAIM_REJOIN_H
#define ESSAIM_REJOIN_H

#include "gossip/gossip.h"

void rejoin_begin(struct gossip *g, bool force);
void rejoin_applied(struct gossip *g, const struct command *command);
void rejoin_tick(struct gossip *g);
/* Whether a snapshot of that index would make this node forget a member with a newer ledger. */
bool rejoin_awaits_newer(const struct gossip *g, uint64_t index);
/* A rolled-back node has founded a generation and votes in it, or follows one and rejoins. */
void rejoin_new_generation(struct gossip *g);

#endif
