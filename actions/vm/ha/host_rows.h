/*
 * host_rows.h: what the ledger says of nodes as hosts of machines, as verbs look at it (proto/records/host.h).
 */
#ifndef ESSAIM_HOST_ROWS_H
#define ESSAIM_HOST_ROWS_H

#include "proto/records/host.h"
#include "actions/engine/verb.h"

/* Zeroed but for `node` if there is no row; its version then is REGISTRY_ABSENT. `version` may be NULL. */
void host_find(const struct engine_view *view, node_id node, struct host_row *out, uint64_t *version);
/* Puts the row, or deletes one that says nothing any more. False: no room. */
bool host_change(struct verb_changes *changes, const struct host_row *row, uint64_t expected);

/* 0, or -errno: it was declared dead and is not taken back yet, or it is evacuated: it is given no machine. */
int host_takes(const struct engine_view *view, const struct engine_member *node, struct step_why *why);

#endif
