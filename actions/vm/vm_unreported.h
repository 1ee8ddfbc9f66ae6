/*
 * vm_unreported.h: a guest that was just defined or moved may run before its host reports it.
 */
#ifndef ESSAIM_VM_UNREPORTED_H
#define ESSAIM_VM_UNREPORTED_H

#include "actions/vm/vm_rows.h"

/*
 * As vm_walk, followed by the ledger's guests that their host has not reported. Those have
 * the disks of their definition and the state "off", which may be wrong.
 */
bool vm_walk_with_unreported(const struct engine_view *view, vm_seen_by *seen, void *context);

#endif
