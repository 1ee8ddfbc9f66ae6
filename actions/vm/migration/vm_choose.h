/*
 * vm_choose.h: which other node can take a machine? The one without any objection whose machines have the least memory.
 */
#ifndef ESSAIM_VM_CHOOSE_H
#define ESSAIM_VM_CHOOSE_H

#include "actions/vm/vm_plan.h"

/* Of the one that "name" means. 0, or -errno: why the one that was the best could not, or why it cannot leave. */
int vm_place_best(const struct plan_context *context, struct vm_place *out, struct step_why *why);
/* The same of place->row. */
int vm_choose(const struct plan_context *context, struct vm_place *place, struct step_why *why);

#endif
