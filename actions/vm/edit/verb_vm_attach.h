/*
 * verb_vm_attach.h: `vm attach` and `vm detach`. The machine's host edits its definition
 * (node/hand/virt/edit/edit.h), and the ledger learns the result from `vm sync`.
 *
 * The memo has `change`, the JSON for essaim-virt's word `try`.
 *
 * Invariants
 *   1. A running guest gets a disk only after the ledger has it, and loses it before the ledger
 *      does. So a fail-over never starts it without a disk that it was using.
 *   2. A pending detach is in the running guest only, where the host's report keeps it in use.
 */
#ifndef ESSAIM_VERB_VM_ATTACH_H
#define ESSAIM_VERB_VM_ATTACH_H

#include "actions/engine/verb.h"

extern const struct verb verb_vm_attach, verb_vm_attach_new, verb_vm_detach;

/*
 * Plans the request, with a new disk as if it existed. The first target must then be asked `try`
 * with the memo's `uuid` and `change`. Returns 0, or -errno with the reason.
 */
int vm_device_plan(const struct plan_context *context, struct operation_plan *out,
                   struct step_why *why);

#endif
