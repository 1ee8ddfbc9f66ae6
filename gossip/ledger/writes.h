/*
 * writes.h: the audit of writes: who asked for what, on which node, when, and what came of it.
 *
 * A record is made by applying the very entry that it is about: neither is ever there without the other.
 *
 *     'w' + ring          8 bytes: how many writes that ring has had
 *     'w' + ring + page   struct write_page: begun anew when the ring has come round
 *
 * Two rings, so that what programs put into the key-value store never pushes out who removed a member. What
 * the operation engine does has rows of its own (proto/records/registry.h).
 *
 * Invariants
 *   1. Below level 4 nothing is recorded: an older member would not, and its rows would differ.
 *   2. Names are kept, values and secrets never.
 *   3. Both rings together never take more than WRITES_ROOM: the ledger keeps that free (capacity.c), since what
 *      makes nothing grow is done in a full ledger, too.
 */
#ifndef ESSAIM_WRITES_H
#define ESSAIM_WRITES_H

#include "gossip/ledger/ledger.h"

#define WRITES_KEPT 512 /* of each ring, at least */
#define WRITES_PAGES (WRITES_KEPT / WRITES_PER_PAGE + 1)
#define WRITE_ROW_MAX 200 /* encoded */
#define WRITES_ROOM (2 * (WRITES_PAGES * (WRITES_PER_PAGE * WRITE_ROW_MAX + 32) + 64))

/* The entry `index` was applied. `epoch`: the ledger's before it. */
void writes_note(struct gossip *g, uint64_t index, const struct command *c, enum outcome outcome,
                 uint64_t epoch);

#endif
