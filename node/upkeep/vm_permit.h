/*
 * vm_permit.h: may libvirt start this machine here now? Asked by its hook (node/hand/hook.c), whoever wants the start.
 *
 *     none of ours                             yes
 *     ours, placed here, to be started elsewhere
 *     if its host dies, and not guarded here   no (vm_guard.h)
 *     an operation of ours is starting it      yes: its node was asked to
 *     it arrives by `vm migrate`               yes, once for each announcement by libvirt
 *     placed on another node                   no
 *     placed here, and a master is heard       that is asked (actions/vm/ha/verb_vm_permit.c): it may be about to leave, or
 *                                              this node's ledger may be behind
 *                  and none is                 no: it may run elsewhere by now; `vm start --without-master` is asked
 *                                              of a person
 *
 * When no daemon answers, the hook reads vm.notes beside the daemon's key: which machines are ours, each on a line,
 * "UUID NAME NODE", and VM_NOTE_ARMED (vm.h) behind one that must not run without a daemon. It is written whenever a
 * row of the ledger changes.
 */
#ifndef ESSAIM_VM_PERMIT_H
#define ESSAIM_VM_PERMIT_H

#include "node/body.h"

#define VM_NOTES "vm.notes"

struct vm_notes;

/* NULL: no memory. */
struct vm_notes *vm_notes_create(struct body *body);
void vm_notes_destroy(struct vm_notes *notes);
/* EFFECT_ROW, EFFECT_ROWS */
void vm_notes_changed(struct vm_notes *notes, const struct effect *effect);

#endif
