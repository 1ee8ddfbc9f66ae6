/*
 * verb_vm_sync.h: `vm sync`, by which a host records a definition that was edited in its libvirt.
 *
 * Unlike `vm keep` it takes no lock, because a move holds the machine's lock while it waits for
 * this. It names the version of the row that the host saw before it read the definition instead.
 */
#ifndef ESSAIM_VERB_VM_SYNC_H
#define ESSAIM_VERB_VM_SYNC_H

#include "actions/engine/verb.h"
#include "proto/records/vm.h"

#define VM_SYNC_LEVEL 5
#define VM_SYNC_MEMO "sync" /* in the memo of an operation that waits for it */

extern const struct verb verb_vm_sync;

/* False while an operation may have left an outdated or tentative definition in libvirt. */
bool vm_sync_allowed(const struct engine_view *view, const struct vm_row *row);
/* Is it a definition of that machine within the ledger's limits? */
bool vm_sync_fits(const struct engine_view *view, const struct vm_row *row,
                  struct bytes definition);

#endif
