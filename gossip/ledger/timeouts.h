/*
 * timeouts.h: entries that a master proposes because it has not heard from a client or a member.
 *
 * An uncommitted entry can outlast the next master in one voter's log, and be committed by a later
 * one. The master in between may have heard from that client. So at wire version 6, such an
 * entry names its epoch in `if_version`, and has no effect in any other.
 * Later versions have one rule for all entries instead: see ENTRY_EPOCH_LEVEL.
 */
#ifndef ESSAIM_TIMEOUTS_H
#define ESSAIM_TIMEOUTS_H

#include "gossip/gossip.h"

/* At the acting master. Returns what master_propose() does. */
uint64_t timeout_propose(struct gossip *g, struct command *c);
bool timeout_is_void(const struct gossip *g, const struct command *c);

#endif
