/*
 * host_back.h: this node was declared dead, and is there: it asks to be taken back.
 *
 *     its ledger has the row that says so, and a master is heard --> `node back` --> the row is gone
 *
 * As its ledger has that row, it knows which machines were placed elsewhere until then. Before that it starts none:
 * the master gives it none (actions/vm/ha/host_rows.h), nor does it permit libvirt to start one (actions/vm/ha/verb_vm_permit.c).
 */
#ifndef ESSAIM_HOST_BACK_H
#define ESSAIM_HOST_BACK_H

#include "node/body.h"

struct host_back;

/* NULL: no memory. */
struct host_back *host_back_create(struct body *body);
void host_back_destroy(struct host_back *back);

#endif
