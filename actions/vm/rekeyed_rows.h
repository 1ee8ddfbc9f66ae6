/*
 * rekeyed_rows.h: a node changed its key and with it its id (gossip/ledger/rekey.h), by which rows still name it.
 *
 *     `node rekey` is committed: the old id is a tombstone that names its successor
 *       --> whatever such a row is about is refused for a moment (rekeyed_refuse): neither started, changed nor lost
 *       --> the master asks itself for `node carry` (node/upkeep/rekeyed.h), some rows each time --> no row names the old id
 *
 * Invariants
 *   1. Rows go to the id that the ledger names as the successor, and to no other, whoever asks.
 *   2. They wait for open operations that have to do with the old id: what those write last is carried, too.
 *   3. Nobody guards a machine under the old id any more: none is armed by it (vm.h) afterwards.
 *
 * Storages, volumes, machines, and what was decided about hosts; a job's runs look the id up (engine_jobs.c).
 */
#ifndef ESSAIM_REKEYED_ROWS_H
#define ESSAIM_REKEYED_ROWS_H

#include "actions/engine/verb.h"

/* Does any row name the old id of a node that changed its key? */
bool rekeyed_left(const struct engine_view *view);

/* 0; or -EBUSY if that is the old id of such a node. */
int rekeyed_refuse(const struct engine_view *view, node_id node, struct step_why *why);

#endif
