/*
 * verb_vm_delete.h: `vm delete` undefines a machine, and makes a record of kept disks (disk_kept.h)
 * of what it alone uses. The operation renames the files. If the machine has volumes, it is the
 * first child of a workflow whose other children rename those.
 *
 * Invariants
 *   1. Nothing is deleted here. `volume confirm` does that, and checks again that nothing uses it.
 *   2. A disk stays if another machine may use it.
 */
#ifndef ESSAIM_VERB_VM_DELETE_H
#define ESSAIM_VERB_VM_DELETE_H

#include "actions/engine/verb.h"
#include "actions/storage/disk_list.h"

/* The disks and state that the plan would take. False: it would refuse. */
bool vm_delete_takes(const struct plan_context *context, struct disk_list *out);

#endif
