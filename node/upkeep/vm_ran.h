/*
 * vm_ran.h: which of the machines that need a permit ran when this daemon last knew: for its next life.
 *
 * While there is no daemon the hand switches them off at the end of their permit, and nobody else could say that they ran.
 *
 *     DATA/vm.ran:  BOOT UNTIL
 *                   UUID ...
 *
 * Invariants
 *   1. A note of another boot is none: after a boot it is vm_boot.h that starts machines.
 *   2. So it need not be on the disk: what a power failure takes is of a boot that is over.
 */
#ifndef ESSAIM_VM_RAN_H
#define ESSAIM_VM_RAN_H

#include "actions/coupling/ha.h"

#define VM_RAN "vm.ran"

/* What cannot be read is an empty note. */
void vm_ran_read(const char *data, struct vm_ran *out);
/* False: it cannot be written. */
bool vm_ran_write(const char *data, const struct vm_ran *note);

#endif
